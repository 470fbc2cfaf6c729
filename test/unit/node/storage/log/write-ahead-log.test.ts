import {
  closeSync,
  copyFileSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromUtf8, utf8 } from '../../../../../ledger/types/bytes.ts';
import type { FaultError } from '../../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../../ledger/types/ids.ts';
import { createLogFile, type LogFile } from '../../../../../node/storage/log/file.ts';
import {
  type LogOptions,
  readLog,
  startLog,
  type WriteAheadLog,
} from '../../../../../node/storage/log/write-ahead-log.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { GENESIS } from '../chain.ts';

const SUMMARY = 200;
const HEADER_BYTES = 56;

const entry = (text: string) => ({ type: 1, payload: utf8(text) });

/** Opens the log and returns its records, without the summaries with which each segment starts. */
async function openLog(directory: string, options: Partial<LogOptions> = {}) {
  const found: string[] = [];
  const content = await readLog(directory, GENESIS, ({ type, payload }) => {
    if (type !== SUMMARY) found.push(fromUtf8(payload)!);
  });
  const failures: Error[] = [];
  const log = await startLog(content, {
    summary: () => [{ type: SUMMARY, payload: utf8('summary') }],
    failed: fault => failures.push(fault),
    ...options,
  });
  return { log, found, failures, content };
}

async function append(log: WriteAheadLog, ...texts: string[]): Promise<void> {
  for (const text of texts) log.append(entry(text));
  await log.sync();
}

const indexOf = (bytes: Uint8Array, text: string) => Buffer.from(bytes).lastIndexOf(text);
/** Reads plain bytes, not a Buffer, whose `slice()` does not copy. */
const read = (path: string) => new Uint8Array(readFileSync(path));
const files = (directory: string) => readdirSync(directory).sort();
const only = (directory: string) => join(directory, files(directory).at(-1)!);

/**
 * Writes a log of one segment in which each group is synced separately. Returns its bytes, and the length of the file
 * after each group.
 */
async function written(groups: readonly (readonly string[])[]) {
  const directory = temporaryDirectory();
  const { log } = await openLog(directory);
  const lengths: number[] = [];
  for (const group of groups) {
    await append(log, ...group);
    lengths.push(readFileSync(only(directory)).length);
  }
  await log.close();
  const path = only(directory);
  return { name: path.slice(directory.length + 1), bytes: read(path), lengths };
}

/** Creates a directory that contains only this segment. */
function holding(name: string, bytes: Uint8Array): string {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, name), bytes);
  return directory;
}

const GROUPS = [['a'], ['b', 'ccc'], ['dd'], ['e', 'f', 'g']];
const ALL = GROUPS.flat();

describe('a log', () => {
  it('reads back all records in order, over many openings and segments', async () => {
    const directory = temporaryDirectory();
    const expected: string[] = [];
    for (let round = 0; round < 5; round++) {
      const { log, found } = await openLog(directory, { segmentBytesMax: 300 });
      expect(found).toEqual(expected);
      for (let i = 0; i < 20; i++) {
        expected.push(`${round}/${i}`);
        log.append(entry(`${round}/${i}`));
        if (i % 3 === 0) await log.sync();
      }
      await log.close();
    }
    expect(files(directory).length).toBeGreaterThan(5);
  });

  it('resolves all waiting callers with one sync, in order', async () => {
    let syncs = 0;
    const createFile = async (path: string): Promise<LogFile> => {
      const file = await createLogFile(path);
      const sync = () => {
        syncs++;
        return file.sync();
      };
      return { ...file, sync };
    };
    const { log } = await openLog(temporaryDirectory(), { createFile });
    const before = syncs;
    const done: number[] = [];
    await Promise.all(
      Array.from({ length: 100 }, async (_, i) => {
        log.append(entry(String(i)));
        await log.sync();
        done.push(i);
      }),
    );
    expect(done).toEqual(Array.from({ length: 100 }, (_, i) => i));
    expect(syncs - before).toBeLessThanOrEqual(2);
    await log.close();
  });

  it('creates a segment only when the previous one is durable', async () => {
    const written = new Set<string>();
    const lost: string[][] = [];
    const createFile = async (path: string): Promise<LogFile> => {
      lost.push([...written]);
      const file = await createLogFile(path);
      return {
        ...file,
        async write(chunks) {
          await file.write(chunks);
          written.add(path);
        },
        sync: () => file.sync().then(() => void written.delete(path)),
      };
    };
    const { log } = await openLog(temporaryDirectory(), { createFile, segmentBytesMax: 1 });
    await append(log, 'first', 'second', 'third');
    await log.close();
    expect(lost).toEqual([[], [], []]);
  });

  it('syncs nothing when nothing was appended', async () => {
    const directory = temporaryDirectory();
    const { log } = await openLog(directory);
    const { durable } = log;
    await log.sync();
    await log.sync();
    expect(log.durable).toBe(durable);
    await log.close();
  });

  it('removes the segments before a sequence number and no others', async () => {
    const directory = temporaryDirectory();
    const { log } = await openLog(directory, { segmentBytesMax: 100 });
    for (let i = 0; i < 30; i++) await append(log, `entry ${i}`);
    const before = files(directory);
    await log.trim(log.newest - 1);
    expect(files(directory)).toEqual(before.slice(-2));
    await log.trim(log.newest);
    expect(files(directory)).toEqual(before.slice(-1));
    expect(log.first).toBe(log.newest);
    await log.close();
    const { found, log: again } = await openLog(directory);
    expect(found.at(-1)).toBe('entry 29');
    await again.close();
  });

  it('is refused with another genesis', async () => {
    const directory = temporaryDirectory();
    const { log } = await openLog(directory);
    await log.close();
    const reading = readLog(directory, 'ab'.repeat(32) as Hash, () => {});
    await expect(reading).rejects.toMatchObject({ code: 'WRONG_GENESIS', data: { path: only(directory) } });
  });

  it('writes records again that may not be durable, as a second sync does not write what a failed one left behind', async () => {
    const { name, bytes } = await written([['a'], ['b']]);
    const mark = 25;
    const isWritten = async (content: Uint8Array) => {
      const directory = holding(name, content);
      const path = join(directory, name);
      utimesSync(path, 0, 0);
      await readLog(directory, GENESIS, () => {});
      expect(read(path)).toEqual(content);
      return statSync(path).mtimeMs > 0;
    };
    expect(await isWritten(bytes.subarray(0, -mark))).toBe(true);
    expect(await isWritten(bytes)).toBe(false);
  });

  it('removes a segment that was never completed', async () => {
    const directory = temporaryDirectory();
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, '0000000000000001.log.new'), 'half a head');
    const { log, found } = await openLog(directory);
    expect(found).toEqual([]);
    expect(files(directory)).toEqual(['0000000000000001.log']);
    await log.close();
  });
});

describe('a truncated log', () => {
  it('has, for a cut at any byte, a prefix of the records with all that were synced before', async () => {
    const { name, bytes, lengths } = await written(GROUPS);
    for (let length = HEADER_BYTES; length <= bytes.length; length++) {
      const { log, found } = await openLog(holding(name, bytes.subarray(0, length)));
      await log.close();
      expect(found, `cut at ${length}`).toEqual(ALL.slice(0, found.length));
      const synced = GROUPS.filter((_, i) => lengths[i]! <= length).flat();
      expect(found.length, `cut at ${length}`).toBeGreaterThanOrEqual(synced.length);
    }
  });

  it('is damaged if the cut is within a segment’s header, which is durable before the segment gets its name', async () => {
    const { name, bytes } = await written(GROUPS);
    for (let length = 0; length < HEADER_BYTES; length++) {
      const opening = openLog(holding(name, bytes.subarray(0, length)));
      await expect(opening).rejects.toMatchObject({ code: 'LOG_DAMAGED', data: { offset: 0 } });
    }
  });

  it('continues after the cut, and reads the same records again', async () => {
    const { name, bytes, lengths } = await written(GROUPS);
    const directory = holding(name, bytes.subarray(0, lengths[2]! + 10));
    const { log, found } = await openLog(directory);
    await append(log, 'after');
    await log.close();
    const again = await openLog(directory);
    expect(again.found).toEqual([...found, 'after']);
    await again.log.close();
  });

  it('is damaged if an earlier segment than the last is cut', async () => {
    const directory = temporaryDirectory();
    const { log } = await openLog(directory, { segmentBytesMax: 100 });
    for (let i = 0; i < 20; i++) await append(log, `entry ${i}`);
    await log.close();
    const path = join(directory, files(directory)[1]!);
    writeFileSync(path, readFileSync(path).subarray(0, -1));
    await expect(openLog(directory)).rejects.toMatchObject({ code: 'LOG_DAMAGED', data: { path } });
  });

  it('is damaged if a segment in the middle is missing', async () => {
    const directory = temporaryDirectory();
    const { log } = await openLog(directory, { segmentBytesMax: 100 });
    for (let i = 0; i < 20; i++) await append(log, `entry ${i}`);
    await log.close();
    const [first, , third] = files(directory);
    const kept = temporaryDirectory();
    for (const name of [first!, third!]) copyFileSync(join(directory, name), join(kept, name));
    await expect(openLog(kept)).rejects.toMatchObject({ code: 'LOG_DAMAGED', data: { path: join(kept, third!) } });
  });
});

describe('a log with a changed byte', () => {
  it('is damaged if the byte is in a synced record, and is not cut there', async () => {
    const { name, bytes } = await written(GROUPS);
    const mark = 25;
    for (let at = 0; at < bytes.length; at++) {
      const changed = bytes.slice();
      changed[at] = changed[at]! ^ (1 << (at % 8));
      const outcome = await openLog(holding(name, changed)).then(
        ({ log, found }) => log.close().then(() => found),
        (fault: FaultError) => fault.code,
      );
      // Only the trailing mark has no later record that states that it was durable. Cutting it loses nothing.
      expect(outcome, `byte ${at} of ${bytes.length}`).toEqual(at < bytes.length - mark ? 'LOG_DAMAGED' : ALL);
    }
  });

  it('names the file and the offset of the damaged record', async () => {
    const { name, bytes, lengths } = await written(GROUPS);
    const changed = bytes.slice();
    changed[lengths[1]! + 26]! ^= 1;
    const directory = holding(name, changed);
    const fault: FaultError = await openLog(directory).then(
      () => expect.unreachable(),
      error => error,
    );
    expect(fault.code).toBe('LOG_DAMAGED');
    expect(fault.data).toMatchObject({ path: join(directory, name) });
    expect(fault.data.offset).toBeGreaterThan(lengths[0]!);
    expect(fault.data.offset).toBeLessThanOrEqual(lengths[1]! + 26);
    expect(fault.message).toContain(name);
    expect(read(join(directory, name)), 'left as it was found').toEqual(changed);
  });
});

describe('a torn tail', () => {
  /** Unsynced records can reach the disk in any order: here the first is lost and the second is complete. */
  async function torn() {
    const { name, bytes, lengths } = await written([['a'], ['bbbb', 'cccc']]);
    // Removes the mark that states that the second group was synced.
    const unsynced = bytes.slice(0, indexOf(bytes, 'cccc') + 4);
    unsynced.fill(0, lengths[0]! + 25, indexOf(unsynced, 'cccc') - 25);
    return { name, unsynced };
  }

  it('with a complete record after a lost one is cut off, and not taken for damage', async () => {
    const { name, unsynced } = await torn();
    const { log, found } = await openLog(holding(name, unsynced));
    expect(found).toEqual(['a']);
    await log.close();
  });

  it('of zeros, as file systems leave them, is cut off', async () => {
    const { name, bytes } = await written([['a'], ['b']]);
    const { log, found } = await openLog(holding(name, Buffer.concat([bytes, Buffer.alloc(100_000)])));
    expect(found).toEqual(['a', 'b']);
    await log.close();
  });

  it('is not read again after later records with the same sequence numbers', async () => {
    const { name, unsynced } = await torn();
    const directory = holding(name, unsynced);
    const { log } = await openLog(directory);
    await append(log, 'dddd');
    await log.close();
    const path = only(directory);
    const stale = unsynced.subarray(indexOf(unsynced, 'cccc') - 25);
    for (const bytes of [stale, unsynced]) {
      const kept = temporaryDirectory();
      for (const each of files(directory)) copyFileSync(join(directory, each), join(kept, each));
      writeFileSync(join(kept, path.slice(directory.length + 1)), Buffer.concat([readFileSync(path), bytes]));
      const again = await openLog(kept);
      expect(again.found).toEqual(['a', 'dddd']);
      await again.log.close();
    }
  });

  it('of complete records from another log, with matching sequence numbers, is cut off', async () => {
    const other = await written([['a'], ['b'], ['c'], ['d']]);
    const { name, bytes } = await written([['x'], ['y']]);
    const stale = other.bytes.subarray(bytes.length);
    const { log, found } = await openLog(holding(name, Buffer.concat([bytes, stale])));
    expect(found).toEqual(['x', 'y']);
    await log.close();
  });

  it('of arbitrary bytes is cut off', async () => {
    const { name, bytes } = await written(GROUPS);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), async tail => {
        const { log, found } = await openLog(holding(name, Buffer.concat([bytes, tail])));
        await log.close();
        expect(found).toEqual(ALL);
      }),
      { numRuns: 100 },
    );
  });
});

describe('a log whose disk fails', () => {
  const failing = (step: 'write' | 'sync', call: number, code: string) => {
    let calls = 0;
    const createFile = async (path: string): Promise<LogFile> => {
      const file = await createLogFile(path);
      const fail = () => Promise.reject(Object.assign(new Error(`${code}: the disk says no`), { code }));
      return { ...file, [step]: (chunks: never) => (++calls === call ? fail() : file[step](chunks)) };
    };
    return { createFile, calls: () => calls };
  };

  it.each([
    ['sync', 'EIO', 'LOG_SYNC_FAILED'],
    ['write', 'EIO', 'LOG_WRITE_FAILED'],
    ['write', 'ENOSPC', 'DISK_FULL'],
    ['sync', 'ENOSPC', 'DISK_FULL'],
  ] as const)('in %s with %s fails permanently with %s, without a retry', async (step, cause, code) => {
    // Opening writes and syncs twice, the header and the summary. A mark is the third write.
    const disk = failing(step, step === 'write' ? 4 : 3, cause);
    const { log, failures } = await openLog(temporaryDirectory(), { createFile: disk.createFile });
    log.append(entry('promised'));
    const first = log.sync();
    log.append(entry('waiting'));
    const second = log.sync();
    await expect(first).rejects.toMatchObject({ code });
    await expect(second).rejects.toMatchObject({ code });
    const calls = disk.calls();
    await expect(log.sync()).rejects.toMatchObject({ code });
    expect(() => log.append(entry('more'))).toThrow(expect.objectContaining({ code }));
    await expect(log.close()).rejects.toMatchObject({ code });
    expect(disk.calls()).toBe(calls);
    expect(failures).toMatchObject([{ code }]);
  });

  it('while a segment is created closes each file only once, as its descriptor may be reused for another file', async () => {
    const closed: string[] = [];
    const createFile = async (path: string): Promise<LogFile> => {
      if (closed.length === 1) throw Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' });
      const file = await createLogFile(path);
      return { ...file, close: () => file.close().then(() => void closed.push(path)) };
    };
    const { log } = await openLog(temporaryDirectory(), { createFile, segmentBytesMax: 1 });
    await expect(append(log, 'first', 'second', 'third')).rejects.toMatchObject({ code: 'LOG_WRITE_FAILED' });
    await expect(log.close()).rejects.toMatchObject({ code: 'LOG_WRITE_FAILED' });
    expect(new Set(closed).size).toBe(2);
    expect(closed).toHaveLength(2);
  });

  it('with a full device reports DISK_FULL', async () => {
    const full = openSync('/dev/full', 'w');
    let devices = 0;
    const createFile = async (path: string): Promise<LogFile> => {
      const file = await createLogFile(path);
      const device = await createLogFile('/dev/full');
      return { ...file, write: chunks => (++devices > 3 ? device.write(chunks) : file.write(chunks)) };
    };
    const { log, failures } = await openLog(temporaryDirectory(), { createFile });
    await expect(append(log, 'promised')).rejects.toMatchObject({ code: 'DISK_FULL', data: { cause: 'ENOSPC' } });
    expect(failures).toHaveLength(1);
    closeSync(full);
  });
});

import { closeSync, cpSync, openSync, readdirSync, readFileSync, rmSync, truncateSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Bytes, fromUtf8, utf8 } from '../../../../../ledger/types/bytes.ts';
import type { FaultError } from '../../../../../ledger/types/errors.ts';
import { isDamage } from '../../../../../node/home/disk-faults.ts';
import { TRUST_MS } from '../../../../../node/storage/level/integrity/table.ts';
import { type Level, openLevel } from '../../../../../node/storage/level/level.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { interceptCompactions } from '../fixtures.ts';

type Changes = Readonly<Record<string, string | null>>;

const DAMAGED = { code: 'STORE_DAMAGED' };
const PREFIX = utf8('k');

const write = (level: Level, changes: Changes): Promise<void> =>
  level.write(batch => {
    for (const [key, value] of Object.entries(changes))
      value === null ? batch.delete(utf8(key)) : batch.put(utf8(key), utf8(value));
  }, true);

/** Creates a database with one table for each set of changes. */
async function create(tables: readonly Changes[], damaged?: (fault: FaultError) => void): Promise<Level> {
  const level = await openLevel(temporaryDirectory(), damaged);
  onTestFinished(() => level.close());
  await level.finishCreation();
  for (const changes of tables) {
    await write(level, changes);
    await level.flush();
  }
  return level;
}

const filesOf = (directory: string, pattern: RegExp): string[] =>
  readdirSync(directory)
    .filter(name => pattern.test(name))
    .sort();

/** Changes the file in place, as a disk would. */
function flip(path: string, at: number, bit = 0): void {
  const file = openSync(path, 'r+');
  writeSync(file, Uint8Array.of(readFileSync(path)[at]! ^ (1 << bit)), 0, 1, at);
  closeSync(file);
}

function copyOf(directory: string): string {
  const copy = temporaryDirectory();
  cpSync(directory, copy, { recursive: true });
  return copy;
}

/** Returns a function that lets time pass. */
function controlClock(): (ms: number) => void {
  let now = Math.ceil(performance.now());
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => spy.mockRestore());
  return ms => {
    now += ms;
  };
}

const asText = (entries: readonly (readonly [Bytes, Bytes])[]) =>
  Object.fromEntries(entries.map(([key, value]) => [fromUtf8(key), fromUtf8(value)]));

/** Returns whether `read` has reported damage. Otherwise it must give what is expected. */
async function isReported(read: () => unknown, expected: unknown): Promise<boolean> {
  try {
    expect(await read()).toEqual(expected);
    return false;
  } catch (error) {
    if (!isDamage(error)) throw error;
    return true;
  }
}

const OLDER: Changes = { ka: 'old', kb: 'deleted', kc: 'kept' };
const NEWER: Changes = { ka: 'new', kb: null, kd: 'added' };
const MERGED = { ka: 'new', kc: 'kept', kd: 'added' };

describe('a database that was killed', () => {
  const contentOf = async (directory: string) => {
    const level = await openLevel(directory);
    return asText(await level.page(PREFIX, null, 10).finally(() => level.close()));
  };

  async function killed(): Promise<string> {
    const level = await create([OLDER]);
    await write(level, NEWER);
    return copyOf(level.path);
  }

  it.each([/\.ldb$/, /\.log$/, /^MANIFEST/, /^CURRENT/])('reports a flipped bit in %s, or is whole', async pattern => {
    const directory = await killed();
    rmSync(join(directory, 'pinned'), { recursive: true });
    const [name] = filesOf(directory, pattern);
    const { length } = readFileSync(join(directory, name!));
    let copy = copyOf(directory);
    let reports = 0;
    for (let at = 0; at < length; at += 3) {
      flip(join(copy, name!), at, at % 8);
      if (await isReported(() => contentOf(copy), MERGED)) {
        reports++;
        // The attempt must have left the files as they were.
        flip(join(copy, name!), at, at % 8);
      } else copy = copyOf(directory);
    }
    expect(await contentOf(copy)).toEqual(MERGED);
    expect(reports).toBeGreaterThan(length / 6);
  });

  it('tells a log that has lost synced bytes from one with an unfinished write', async () => {
    const level = await create([OLDER]);
    await write(level, NEWER);
    const [log] = filesOf(level.path, /\.log$/);
    const synced = readFileSync(join(level.path, log!)).length;
    await level.write(batch => batch.put(utf8('kz'), new Uint8Array(100_000)));
    const cutAt = (length: number) => {
      const copy = copyOf(level.path);
      truncateSync(join(copy, log!), length);
      return contentOf(copy);
    };
    expect(await cutAt(synced + 50_000)).toEqual(MERGED);
    await expect(cutAt(synced - 1)).rejects.toMatchObject(DAMAGED);
  });
});

describe('an open database', () => {
  it('answers each read rightly or reports damage, whichever byte of a table has a flipped bit', async () => {
    // One table with both versions: so many look-ups would make LevelDB merge two.
    const level = await create([]);
    for (const changes of [OLDER, NEWER]) await write(level, changes);
    await level.flush();
    const pass = controlClock();
    const reads: readonly (readonly [read: () => unknown, expected: unknown])[] = [
      ...Object.entries(MERGED).map(([key, value]) => [() => level.get(utf8(key)), utf8(value)] as const),
      [() => level.get(utf8('kb')), null],
      [async () => asText(await level.page(PREFIX, null, 10)), MERGED],
      [async () => asText(await level.page(PREFIX, utf8('ka'), 1)), { kc: 'kept' }],
      [async () => asText((await Array.fromAsync(level.scan(PREFIX))).flat()), MERGED],
    ];
    const path = join(level.path, filesOf(level.path, /\.ldb$/)[0]!);
    for (let at = 0; at < readFileSync(path).length; at++) {
      flip(path, at, at % 8);
      pass(TRUST_MS);
      for (const [read, expected] of reads) await isReported(read, expected);
      flip(path, at, at % 8);
    }
    pass(TRUST_MS);
    for (const [read, expected] of reads) expect(await read()).toEqual(expected);
  });

  it('reports a damaged key of any length in any block, and reads the other blocks', async () => {
    const keys = Array.from(
      { length: 40 },
      (_, i) => `k${String.fromCharCode(0x30 + i)}${'é'.repeat(i >> 1)}${'.'.repeat(i % 2)}!`,
    );
    const level = await create([Object.fromEntries(keys.map(key => [key, 'v'.repeat(8_000)]))]);
    const path = join(level.path, filesOf(level.path, /\.ldb$/)[0]!);
    const pass = controlClock();
    for (const [i, key] of keys.entries()) {
      const stored = utf8(key).subarray(1);
      const at = readFileSync(path).indexOf(stored) + stored.length - 1;
      flip(path, at);
      pass(TRUST_MS);
      expect(() => level.get(utf8(key))).toThrow(/is not as it was written/);
      await expect(level.page(utf8(key), null, 10)).rejects.toMatchObject(DAMAGED);
      expect(level.get(utf8(keys[(i + 20) % keys.length]!))).toHaveLength(8_000);
      flip(path, at);
    }
  });

  it('does not end a list early because a key of a later table has moved before it', async () => {
    const level = await create([{ kb: 'first', kc: 'second' }, { ka: 'a', kd: 'd' }, { kx: 'x' }]);
    const path = join(level.path, filesOf(level.path, /\.ldb$/)[2]!);
    flip(path, readFileSync(path).indexOf('kx'));
    controlClock()(TRUST_MS);
    await expect(level.page(utf8('kd'), null, 10)).rejects.toMatchObject(DAMAGED);
  });

  it('finds damage that nobody reads', async () => {
    const { promise: found, resolve } = Promise.withResolvers<FaultError>();
    const level = await create([OLDER], resolve);
    flip(join(level.path, filesOf(level.path, /\.ldb$/)[0]!), 4);
    controlClock()(24 * 60 * 60 * 1_000);
    expect(await found).toMatchObject(DAMAGED);
  });
});

describe('a compaction', () => {
  it('leaves no link to the tables that it has merged, and closing leaves none at all', async () => {
    const level = await create([OLDER, NEWER]);
    await level.compact(utf8('k'), utf8('l'));
    expect(filesOf(join(level.path, 'pinned'), /^/)).toEqual(filesOf(level.path, /\.ldb$/));
    await level.close();
    expect(readdirSync(level.path)).not.toContain('pinned');
  });

  it('that takes a damaged value for a deletion is reported for good, also if the process is killed', async () => {
    const reported: FaultError[] = [];
    const level = await create([OLDER, { ka: 'new', kd: 'added' }], fault => reported.push(fault));
    const path = join(level.path, filesOf(level.path, /\.ldb$/)[1]!);
    // The byte after a key is 1 for a value, and 0 for a deletion.
    flip(path, readFileSync(path).indexOf('ka\x01') + 2);
    let killed = '';
    interceptCompactions(async compact => {
      await compact();
      killed = copyOf(level.path);
    });
    await expect(level.compact(utf8('k'), utf8('l'))).rejects.toMatchObject(DAMAGED);
    expect(reported).toMatchObject([DAMAGED]);
    expect(() => level.get(utf8('ka'))).toThrow(/merged a damaged table/);
    await level.close();
    for (const directory of [level.path, killed, killed])
      await expect(openLevel(directory)).rejects.toMatchObject(DAMAGED);
  });
});

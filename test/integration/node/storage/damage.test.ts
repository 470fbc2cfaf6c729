import { spawn } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { MODULE_APIS } from '../../../../app/api.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { indexesOf } from '../../../../node/rpc/module-api.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { openStore } from '../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { open, write } from '../../../unit/node/storage/fixtures.ts';
import { blocks, finals, readBack, tryOpen } from './read-damaged.ts';

const failed = () => {};

/**
 * Writes to `killed` the directory of a killed node: the first blocks are in tables, later ones in LevelDB's log, and
 * the last is only in the write-ahead log.
 */
async function useAndKill(killed: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-storage-'));
  const first = await open(directory, { segmentBytesMax: 200_000 });
  for (const final of finals.slice(0, 40)) await first.commit(final);
  await first.close();
  const store = await open(directory);
  for (const final of finals.slice(40, 50)) {
    await store.commit(final);
    await store.flush();
  }
  await store.persist([write('vote', '50')], [blocks[50]!]);
  cpSync(directory, killed, { recursive: true });
  await store.close();
  rmSync(directory, { recursive: true });
}

const filesIn = (directory: string, pattern: RegExp): string[] =>
  readdirSync(directory)
    .filter(name => pattern.test(name))
    .sort()
    .map(name => join(directory, name));

function flip(path: string, at: number): void {
  const bytes = new Uint8Array(readFileSync(path));
  bytes[at]! ^= 0x10;
  writeFileSync(path, bytes);
}

describe('a damaged database', () => {
  const used = temporaryDirectory();
  beforeAll(() => useAndKill(used));

  const damages: readonly [string, (level: string) => void][] = [
    ['an empty CURRENT', level => writeFileSync(join(level, 'CURRENT'), '')],
    ['no CURRENT', level => rmSync(join(level, 'CURRENT'))],
    ['a CURRENT that names another file', level => writeFileSync(join(level, 'CURRENT'), 'MANIFEST-999999\n')],
    [
      'a CURRENT that the disk cannot read',
      level => {
        rmSync(join(level, 'CURRENT'));
        // Reading address 0 of a process fails like reading a bad sector, with EIO.
        symlinkSync('/proc/self/mem', join(level, 'CURRENT'));
      },
    ],
    ['a truncated MANIFEST', level => truncateSync(filesIn(level, /^MANIFEST/)[0]!, 20)],
    ['no MANIFEST', level => rmSync(filesIn(level, /^MANIFEST/)[0]!)],
    ['a missing table', level => rmSync(filesIn(level, /\.ldb$/)[0]!)],
    ['an empty table', level => truncateSync(filesIn(level, /\.ldb$/)[0]!, 0)],
    ['a missing blob file', level => rmSync(filesIn(join(level, 'blobs'), /^blocks/)[0]!)],
    ['a truncated blob file', level => truncateSync(filesIn(join(level, 'blobs'), /^blocks/)[0]!, 100)],
    ['missing LevelDB logs', level => filesIn(level, /\.log$/).map(path => rmSync(path))],
    [
      'nothing left but CURRENT, MANIFEST and the lock',
      level => filesIn(level, /\.(log|ldb)$/).map(path => rmSync(path)),
    ],
  ];

  it.each(damages)(
    'with %s is reported with a hint, or repaired from the log, and never returns wrong data',
    async (_, damage) => {
      const directory = join(temporaryDirectory(), 'data');
      cpSync(used, directory, { recursive: true });
      damage(join(directory, 'level'));
      const result = await tryOpen(directory);
      if ('code' in result) {
        expect(result, result.message).toMatchObject({
          code: 'STORE_DAMAGED',
          data: { path: join(directory, 'level') },
        });
        expect(result.hint).toMatch(/move .*level to another place and start the node again/);
        return;
      }
      expect(['STORE_DAMAGED', 'whole']).toContain(await readBack(result));
    },
  );

  it('with a flipped bit anywhere is reported, or has all its data', async () => {
    const level = join(used, 'level');
    const files = [...filesIn(level, /\.(ldb|log)$|^MANIFEST/), ...filesIn(join(level, 'blobs'), /^/)];
    const outcomes = new Set<string>();
    for (const path of files) {
      const { length } = readFileSync(path);
      for (let i = 0; i < 8; i++) {
        const copy = join(temporaryDirectory(), 'data');
        cpSync(used, copy, { recursive: true });
        flip(join(copy, relative(used, path)), Math.floor((length * (i + 0.5)) / 8));
        const result = await tryOpen(copy);
        outcomes.add('code' in result ? result.code : await readBack(result));
        rmSync(copy, { recursive: true });
      }
    }
    expect(outcomes).toEqual(new Set(['STORE_DAMAGED', 'whole']));
  });

  it('that has lost a batch in the middle is detected by the missing block', async () => {
    const directory = join(temporaryDirectory(), 'data');
    cpSync(used, directory, { recursive: true });
    const level = await openLevel(join(directory, 'level'));
    const [key] = (await level.page(Uint8Array.of(1), null, 1000)).at(-4)!;
    await level.write(batch => batch.delete(key));
    await level.close();
    await expect(open(directory)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
  });

  it('without the record of its last block is detected', async () => {
    const directory = join(temporaryDirectory(), 'data');
    cpSync(used, directory, { recursive: true });
    const level = await openLevel(join(directory, 'level'));
    await level.write(batch => batch.delete(Uint8Array.of(0, ...Buffer.from('final'))));
    await level.close();
    await expect(open(directory)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
  });

  it('older than the oldest segment of the log is detected', async () => {
    const directory = temporaryDirectory();
    const early = temporaryDirectory();
    const store = await open(directory, { segmentBytesMax: 50_000 });
    for (const final of finals.slice(0, 10)) await store.commit(final);
    await store.flush();
    cpSync(join(directory, 'level'), early, { recursive: true });
    for (const final of finals.slice(10)) await store.commit(final);
    await store.close();
    const mixed = temporaryDirectory();
    cpSync(early, join(mixed, 'level'), { recursive: true });
    cpSync(join(directory, 'log'), join(mixed, 'log'), { recursive: true });
    await expect(open(mixed)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
  });
});

describe('a log that does not fit its database', () => {
  it.each([
    ['is missing', (log: string) => rmSync(log, { recursive: true })],
    ['is empty', (log: string) => filesIn(log, /\.log$/).map(path => rmSync(path))],
    ['ends too early', (log: string) => truncateSync(filesIn(log, /\.log$/).at(-1)!, 56)],
    ['has lost its newest segment', (log: string) => rmSync(filesIn(log, /\.log$/).at(-1)!)],
  ])('because it %s is reported as damaged, so that lost votes never go unnoticed', async (_, damage) => {
    const directory = join(temporaryDirectory(), 'data');
    await useAndKill(directory);
    damage(join(directory, 'log'));
    const hint = expect.stringMatching(/^move data\/log and data\/level\* .* keep the rest .* only once a quorum/);
    await expect(open(directory)).rejects.toMatchObject({ code: 'LOG_DAMAGED', hint });
  });

  it('because a vote is missing that was durable when the last block was written is reported as damaged', async () => {
    const directory = temporaryDirectory();
    const store = await open(directory);
    const committed = store.commit(finals[0]!);
    await store.persist([write('vote', '1')], []);
    await committed;
    await store.flush();
    const killed = join(temporaryDirectory(), 'data');
    cpSync(directory, killed, { recursive: true });
    await store.close();
    const [log] = filesIn(join(killed, 'log'), /\.log$/);
    truncateSync(log!, readFileSync(log!).lastIndexOf('vote'));
    await expect(open(killed)).rejects.toMatchObject({ code: 'LOG_DAMAGED' });
  });
});

describe('a data directory', () => {
  it('of another network is refused and left unchanged', async () => {
    const directory = temporaryDirectory();
    await (await open(directory)).close();
    const other = openStore(directory, { genesisId: 'ab'.repeat(32) as Hash, indexes: indexesOf(MODULE_APIS), failed });
    await expect(other).rejects.toMatchObject({ code: 'WRONG_GENESIS' });
    await (await open(directory)).close();
  });

  it.each([
    [99, 'FORMAT_TOO_NEW'],
    [3, 'FORMAT_TOO_OLD'],
  ])('of format %i is refused with %s', async (version, code) => {
    const directory = temporaryDirectory();
    await (await open(directory)).close();
    const level = await openLevel(join(directory, 'level'));
    const key = Uint8Array.of(0, ...Buffer.from('format'));
    await level.write(batch => batch.put(key, Uint8Array.of(version, ...level.get(key)!.subarray(1))));
    await level.close();
    await expect(open(directory)).rejects.toMatchObject({ code, data: { version } });
  });

  it('can be opened by one process at a time', async () => {
    const directory = temporaryDirectory();
    const store = await open(directory);
    const again = open(directory);
    await expect(again).rejects.toMatchObject({ code: 'DATA_DIRECTORY_IN_USE' });
    const script = join(import.meta.dirname, 'crashing-node.ts');
    const child = spawn(process.execPath, [script, directory, '3'], { stdio: ['ignore', 'ignore', 'pipe'] });
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', text => {
      errors += text;
    });
    expect(await new Promise(resolve => child.on('close', resolve))).toBe(1);
    expect(errors).toContain('DATA_DIRECTORY_IN_USE');
    await store.persist([write('vote', '1')], []);
    await store.close();
    await (await open(directory)).close();
  });

  it('can be opened after the creation of its database was interrupted, also beside the log of a deleted one', async () => {
    const directory = temporaryDirectory();
    const first = await open(directory);
    for (const final of finals.slice(0, 3)) await first.commit(final);
    await first.close();
    const interruptions = [
      async (path: string) => (await openLevel(path)).close(),
      async (path: string) => {
        await (await openLevel(path)).close();
        for (const name of readdirSync(path)) if (/^(CURRENT|\d+\.log)$/.test(name)) rmSync(join(path, name));
      },
      async (path: string) => {
        await (await openLevel(path)).close();
        // LevelDB has not synced this file, and a power failure has lost its content.
        truncateSync(filesIn(path, /^MANIFEST/)[0]!, 0);
      },
      async (path: string) => mkdirSync(path),
    ];
    for (const interrupt of interruptions) {
      const path = join(directory, 'level');
      rmSync(path, { recursive: true });
      await interrupt(path);
      const store = await open(directory);
      expect(store.recovered.final).toBeNull();
      for (const final of finals.slice(0, 3)) await store.commit(final);
      await store.close();
    }
  });
});

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { InvariantError } from '../../../../../ledger/types/assert.ts';
import { type Bytes, concatBytes, fromHex, utf8 } from '../../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../../ledger/types/errors.ts';
import { BUCKET, idKey, textKey } from '../../../../../node/storage/level/database-keys.ts';
import {
  BLOB_BYTES_MIN,
  type Level,
  openLevel,
  PAGE_ENTRIES_MAX,
  UNDO_BLOCKS,
} from '../../../../../node/storage/level/level.ts';
import { scratchAllocator } from '../../../../../node/storage/scratch.ts';
import { openStateJournal } from '../../../../../node/storage/state-journal.ts';
import { openStateStore, putState } from '../../../../../node/storage/state-store.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock } from '../chain.ts';
import { interceptCompactions } from '../fixtures.ts';

/** Values shorter and longer than the reusable buffer. */
const value = fc.uint8Array({ maxLength: 600 });
const keyText = fc.oneof(
  fc.string({ unit: 'grapheme-ascii', maxLength: 100 }),
  fc.string({ unit: 'grapheme', maxLength: 20 }),
  fc.constantFrom('x'.repeat(511), 'x'.repeat(512), 'x'.repeat(600), `${'x'.repeat(600)}é`),
);
const idText = fc.uint8Array({ minLength: 32, maxLength: 32 }).map(bytes => Buffer.from(bytes).toString('hex'));
const plain = (bytes: Bytes): Bytes => new Uint8Array(bytes);

describe('keys', () => {
  it('are the same in a reusable buffer as in an array of their own', async () => {
    const allocate = scratchAllocator();
    await fc.assert(
      fc.property(keyText, idText, (text, id) => {
        const ofText = concatBytes(Uint8Array.of(BUCKET.state), utf8(text));
        const ofId = concatBytes(Uint8Array.of(BUCKET.height), fromHex(id)!);
        expect(plain(textKey(BUCKET.state, text, allocate))).toEqual(ofText);
        expect(textKey(BUCKET.state, text)).toEqual(ofText);
        expect(idKey(BUCKET.height, id)).toEqual(ofId);
      }),
    );
    expect(() => idKey(BUCKET.height, 'zz')).toThrow(InvariantError);
  });
});

describe('a scan of keys that are text', () => {
  async function scanned(level: Level) {
    const entries = [];
    for await (const page of level.scanTexts(BUCKET.state)) entries.push(...page);
    return entries;
  }

  it('yields the entries of its bucket in order of their bytes, over several pages', async () => {
    const level = await openLevel(temporaryDirectory());
    const numbered = Array.from({ length: 2 * PAGE_ENTRIES_MAX }, (_, i) => `key/${10_000 + i}`);
    const keys = ['', '\0', 'a\0b', ...numbered, 'ключ', '\ufeffmark', '\ufffd', '😀'];
    await level.write(batch => {
      for (const key of keys) batch.put(textKey(BUCKET.state, key), utf8(key));
      for (const bucket of [BUCKET.height, BUCKET.undo]) batch.put(Uint8Array.of(bucket), utf8('other'));
    });
    expect(await scanned(level)).toEqual(keys.map(key => [key, utf8(key)]));
    // The next page is being read when this scan is given up.
    for await (const _ of level.scanTexts(BUCKET.state)) break;
    await level.close();
  });

  it('takes a key that is not UTF-8 for damage', async () => {
    const level = await openLevel(temporaryDirectory());
    await level.write(batch => batch.put(Uint8Array.of(BUCKET.state, 0xff), utf8('value')));
    await expect(scanned(level)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
    await level.close();
  });
});

describe('a batch', () => {
  it('copies keys and values when they are added', async () => {
    const level = await openLevel(temporaryDirectory());
    const write = fc.tuple(keyText, fc.option(value));
    await fc.assert(
      fc.property(fc.array(write, { maxLength: 30 }), async writes => {
        const [keys, values] = [scratchAllocator(), scratchAllocator()];
        await level.write(batch => {
          for (const [text, bytes] of writes) {
            const key = textKey(BUCKET.state, text, keys);
            if (bytes === null) batch.delete(key);
            else {
              const copy = values(bytes.length);
              copy.set(bytes);
              batch.put(key, copy);
            }
          }
        });
        for (const [text, bytes] of new Map(writes)) expect(level.get(textKey(BUCKET.state, text))).toEqual(bytes);
      }),
      { numRuns: 50 },
    );
    await level.close();
  });

  it('that fails while it is filled changes nothing, and the next one is written', async () => {
    const level = await openLevel(temporaryDirectory());
    const key = textKey(BUCKET.state, 'a');
    const broken = level.write(batch => {
      batch.put(key, Uint8Array.of(1));
      throw new InvariantError('broken');
    });
    await expect(broken).rejects.toThrow(InvariantError);
    expect(level.get(key)).toBeNull();
    await level.write(batch => batch.put(key, Uint8Array.of(2)), true);
    expect(level.get(key)).toEqual(Uint8Array.of(2));
    await level.close();
  });

  it('is not taken for durable if LevelDB could not write it to a table', async () => {
    const directory = temporaryDirectory();
    const level = await openLevel(directory);
    await level.write(batch => batch.put(textKey(BUCKET.state, 'a'), Uint8Array.of(1)));
    for (let i = 0; i < 20; i++) mkdirSync(join(directory, `${String(i).padStart(6, '0')}.ldb`));
    await expect(level.flush()).rejects.toMatchObject({ code: 'STORE_FAILED' });
    await level.close();
  });

  it('on a closed database is refused with a fault', async () => {
    const level = await openLevel(temporaryDirectory());
    await level.close();
    await expect(level.write(() => {})).rejects.toThrow(FaultError);
  });
});

describe('the state changes of blocks that are written together', () => {
  it('leave no undo record of a block that the last one makes too old', async () => {
    const level = await openLevel(temporaryDirectory());
    const undo = new Map([['a', new Uint8Array(BLOB_BYTES_MIN)]]);
    const effects = Array.from({ length: UNDO_BLOCKS + 2 }, (_, height) => ({ height, changes: new Map(), undo }));
    const journal = await openStateJournal(level);
    await level.write(batch => putState(batch, journal, effects));
    const state = openStateStore(level, journal);
    expect([0, 1, 2, UNDO_BLOCKS + 1].map(height => state.undo(height) !== null)).toEqual([false, false, true, true]);
    await level.close();
  });

  it('result in the same state as one by one, with an undo record for each block', async () => {
    const changes = fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'dé'), fc.option(value)), { maxLength: 6 });
    const shape = fc.array(changes, { minLength: 1, maxLength: 6 });
    await fc.assert(
      fc.property(shape, async blocks => {
        const level = await openLevel(temporaryDirectory());
        const expected = new Map<string, Bytes>();
        const effects = blocks.map((after, height) => ({
          height,
          ...finalize(makeBlock(height, GENESIS), expected, new Map(after)),
        }));
        const journal = await openStateJournal(level);
        await level.write(batch => putState(batch, journal, effects));
        const state = openStateStore(level, journal);
        expect(new Map(await state.list('', null, 100))).toEqual(expected);
        for (const { height, undo } of effects) expect(state.undo(height)).toEqual(undo);
        expect(state.undo(effects.length)).toBeNull();
        await level.close();
      }),
      { numRuns: 25 },
    );
  });
});

describe('a flush', () => {
  const tablesIn = (path: string): string[] => readdirSync(path).filter(name => name.endsWith('.ldb'));

  async function flushIgnored(times: number): Promise<string[]> {
    const path = join(temporaryDirectory(), 'level');
    const level = await openLevel(path);
    await level.write(batch => batch.put(textKey(BUCKET.state, 'key'), utf8('value')));
    let requests = 0;
    interceptCompactions(async compact => (++requests > times ? compact() : undefined));
    await level.flush().finally(() => level.close());
    return tablesIn(path);
  }

  it('writes a table although LevelDB drops requests, as it may during other writes', async () => {
    expect(await flushIgnored(3)).toHaveLength(1);
  });

  it('does not rewrite the tables of earlier flushes', async () => {
    const path = temporaryDirectory();
    const level = await openLevel(path);
    // The first two tables go to levels 2 and 1. LevelDB begins to merge by itself with four on level 0.
    for (let i = 0; i < 5; i++) {
      await level.write(batch => batch.put(textKey(BUCKET.state, 'key'), Uint8Array.of(i)));
      await level.flush();
    }
    await level.close();
    expect(tablesIn(path)).toHaveLength(5);
  });

  it('fails if LevelDB never writes one', async () => {
    await expect(flushIgnored(Number.POSITIVE_INFINITY)).rejects.toMatchObject({ code: 'STORE_FAILED' });
  });
});

it.each([3, 20_000])(
  'does not fill a page with old values of %d bytes if a newer table is unreadable',
  async length => {
    const path = temporaryDirectory();
    const [prefix, key] = [Uint8Array.of(BUCKET.state), textKey(BUCKET.state, 'key')];
    const written = await openLevel(path);
    for (const version of [1, 2]) {
      await written.write(batch => batch.put(key, new Uint8Array(length).fill(version)));
      await written.flush();
    }
    await written.close();
    const newest = join(
      path,
      readdirSync(path)
        .sort()
        .findLast(name => name.endsWith('.ldb'))!,
    );
    writeFileSync(newest, readFileSync(newest).fill(0));
    const level = await openLevel(path);
    onTestFinished(() => level.close());
    await expect(level.page(prefix, null, 1)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
    await expect(level.firstKey(prefix)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
  },
);

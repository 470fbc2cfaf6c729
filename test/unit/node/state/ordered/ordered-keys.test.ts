import { closeSync, fstatSync, ftruncateSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { sha256Hex } from '#crypto';
import type { Chain } from '../../../../../ledger/chain.ts';
import { emptyTree } from '../../../../../ledger/state/tree.ts';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { openKeyDatabase } from '../../../../../node/state/ordered/ordered-keys.ts';
import { openStateIndex, type StateIndex } from '../../../../../node/state/ordered/state-index.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { openUnnamedFile } from '../../storage/fixtures.ts';

const KIB = 1_024;

function open(initial: Iterable<string>, bytesMax = 1_024 * KIB) {
  const directory = temporaryDirectory();
  const failed = vi.fn();
  const database = openKeyDatabase(directory, bytesMax, failed);
  onTestFinished(() => database.close());
  const keys = database.createSet();
  for (const each of initial) keys.add(each);
  return { directory, failed, database, keys };
}

const longKeys = (length: number): string[] =>
  Array.from({ length }, (_, i) => sha256Hex(utf8(String(i))).padEnd(500, 'x'));

const listed = (keys: Iterable<string>, prefix: string, after: string | null, limit: number): string[] =>
  [...keys]
    .filter(key => key.startsWith(prefix) && (after === null || key > after))
    .sort((a, b) => (a < b ? -1 : 1))
    .slice(0, limit);

const listedBack = (keys: Iterable<string>, prefix: string, before: string | null, limit: number): string[] =>
  [...keys]
    .filter(key => key.startsWith(prefix) && (before === null || key < before))
    .sort((a, b) => (a < b ? 1 : -1))
    .slice(0, limit);

describe('ordered keys', () => {
  test('an empty set can grow and shrink again', () => {
    const { keys } = open([]);
    keys.delete('a');
    expect(keys.list('', null, 10)).toEqual([]);
    keys.add('a');
    keys.add('a');
    expect(keys.list('', null, 10)).toEqual(['a']);
    keys.delete('a');
    expect(keys.list('a', null, 10)).toEqual([]);
  });

  test('pages continue after the last key of the previous page', () => {
    const all = Array.from({ length: 5_000 }, (_, i) => `k/${String(i).padStart(5, '0')}`);
    const { keys } = open([...all.toReversed(), 'j', 'l']);
    const seen: string[] = [];
    for (let after: string | null = null; ; after = seen.at(-1)!) {
      const page = keys.list('k/', after, 7);
      seen.push(...page);
      if (page.length < 7) break;
    }
    expect(seen).toEqual(all);
  });

  test.for([
    { bytesMax: 64 * 1024 * 1024, padding: 0, numRuns: 100 },
    { bytesMax: 0, padding: 0, numRuns: 20 },
    { bytesMax: 64 * 1024, padding: 950, numRuns: 30 },
  ])('equal a plain set after any changes, in $bytesMax bytes of memory', ({ bytesMax, padding, numRuns }) => {
    const { database } = open([], bytesMax);
    // Many keys end with a hash, so that they fill several pages.
    const key = fc
      .tuple(fc.stringMatching(/^[ab]\/[a-d]{0,4}$/), fc.constantFrom('', '/', '/~'))
      .map(([name, end]) => (end === '/' ? `${name}/${sha256Hex(utf8(name))}${'x'.repeat(padding)}` : name + end));
    const change = fc.record({ key, present: fc.boolean() });
    const query = fc.record({
      prefix: fc.constantFrom('', 'a', 'a/', 'b/a', 'c', 'a/abc'),
      after: fc.option(fc.oneof(key, fc.string({ unit: 'binary' }), fc.string())),
      limit: fc.integer({ min: 1, max: 600 }),
    });
    fc.assert(
      fc.property(
        fc.uniqueArray(key),
        fc.array(change, { maxLength: 2_000, size: 'max' }),
        fc.array(query),
        (initial, changes, questions) => {
          const model = new Set(initial);
          const keys = database.createSet();
          for (const each of initial) keys.add(each);
          for (const each of changes) {
            if (each.present) model.add(each.key);
            else model.delete(each.key);
            if (each.present) keys.add(each.key);
            else keys.delete(each.key);
          }
          for (const { prefix, after, limit } of questions) {
            expect(keys.list(prefix, after, limit)).toEqual(listed(model, prefix, after, limit));
            expect(keys.listBack(prefix, after, limit)).toEqual(listedBack(model, prefix, after, limit));
          }
        },
      ),
      { numRuns },
    );
  });

  test('a failed write is reported, and does not keep a block from becoming final', async () => {
    const { database, failed } = open([]);
    const index: StateIndex = { type: 'state', name: 'all', prefix: '', listedKeys: key => [key] };
    const chain = { final: { tree: emptyTree } } as Pick<Chain, 'final'>;
    const { apply } = await openStateIndex(index, chain, { listState: async () => [] }, database);
    database.close();
    apply(new Map([['a/b', utf8('')]]));
    expect(failed.mock.calls).toMatchObject([[{ code: 'SWAP_WRITE_FAILED' }]]);
  });

  test('sets do not share their keys', () => {
    const { database } = open(['a']);
    expect(database.createSet().list('', null, Number.POSITIVE_INFINITY)).toEqual([]);
  });
});

describe.skipIf(process.platform !== 'linux')('the file of ordered keys', () => {
  function sizeOfFile(directory: string): number {
    const file = openUnnamedFile(directory);
    onTestFinished(() => closeSync(file));
    return fstatSync(file).size;
  }

  test('has no name, and stays empty while all keys fit into memory', () => {
    const { directory } = open(longKeys(1_000));
    expect([readdirSync(directory), sizeOfFile(directory)]).toEqual([[], 0]);
  });

  test('takes what exceeds the limit', () => {
    const all = longKeys(2_000);
    const { directory, database, keys } = open(all, 64 * KIB);
    expect(database.bytes).toBe(64 * KIB);
    expect(sizeOfFile(directory)).toBeGreaterThan(900 * KIB);
    expect(keys.list('', null, 2_000)).toEqual(all.sort());
  });

  test.for<[string, (file: number) => void]>([
    ['is cut off', file => ftruncateSync(file)],
    ['has a wrong byte', file => writeSync(file, 'y', readFileSync(file).indexOf('x'.repeat(400), 256 * KIB))],
  ])('is reported once if it %s, and no list is answered afterwards', ([, damage]) => {
    const { directory, failed, keys } = open(longKeys(2_000).sort(), 64 * KIB);
    const file = openUnnamedFile(directory);
    damage(file);
    closeSync(file);
    const fault = expect.objectContaining({ code: 'SWAP_READ_FAILED' });
    expect(() => keys.list('', null, 2_000)).toThrow(fault);
    expect(() => keys.list('none', null, 1)).toThrow(fault);
    expect(failed.mock.calls).toEqual([[fault]]);
  });
});

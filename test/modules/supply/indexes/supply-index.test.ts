import { expect, test, vi } from 'vitest';
import { sha256Hex } from '#crypto';
import type { Chain } from '../../../../ledger/chain.ts';
import { treeFrom, update } from '../../../../ledger/state/tree.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { supplyIndex } from '../../../../modules/supply/indexes/supply-index.ts';
import { uncountedPrefix } from '../../../../modules/supply/rules/recall/reader.ts';
import { openStateIndex } from '../../../../node/state/ordered/state-index.ts';
import { memoryInUse } from '../../../support/garbage-collection.ts';
import { entryLister } from '../../../unit/node/state/entry-lister.ts';
import { keyPagesInMemory } from '../../../unit/node/state/memory-swap.ts';

test('queries see the newest final state, at the start and after each block', async () => {
  const stored = Array.from({ length: 2_500 }, (_, i) => `supply/class/${String(i).padStart(4, '0')}`);
  const chain = { final: { tree: update(treeFrom([]), new Map(stored.map(key => [key, utf8(key)]))) } };
  const store = entryLister(stored, utf8);
  const lists = vi.spyOn(store, 'listState');
  const onProgress = vi.fn();
  const index = await openStateIndex(supplyIndex, chain as Pick<Chain, 'final'>, store, keyPagesInMemory(), onProgress);
  expect(onProgress.mock.calls.flat()).toEqual([1, 1_001, 2_001, 2_500]);
  expect(lists.mock.settledResults.map(each => each.value.length)).toEqual([1, 1_000, 1_000, 499, 0, 0]);
  expect(index.reader.list('supply/', 'supply/class/2497', 10).map(row => row.key)).toEqual(stored.slice(2_498));

  const changes = new Map<string, Bytes | null>([
    ['supply/class/2498', null],
    ['supply/class/2499', utf8('changed')],
    ['supply/class/9999', utf8('new')],
    ['tokens/token/QRT', utf8('another module')],
  ]);
  chain.final = { tree: update(chain.final.tree, changes) };
  index.apply(changes);
  const rows = index.reader.list('', 'supply/class/2497', 10);
  expect(rows.map(({ key, value }) => [key, Buffer.from(value).toString()])).toEqual([
    ['supply/class/2499', 'changed'],
    ['supply/class/9999', 'new'],
  ]);
  expect(index.reader.get('supply/class/2498')).toBeNull();

  const revisionAfter = (key: string) => {
    index.apply(new Map([[key, null]]));
    return index.reader.revision;
  };
  expect(['tokens/a', 'members/a', 'supply/event/a'].map(revisionAfter)).toEqual([1, 1, 2]);
  index.reader.get('members/b');
  expect(['tokens/a', 'members/a'].map(revisionAfter)).toEqual([2, 3]);
});

test('entries that queries never list are not in the lists, and are skipped at the start', async () => {
  const stored = ['alias', 'effects', 'event', 'history', 'item', 'stay'].flatMap(family =>
    Array.from({ length: 3_000 }, (_, i) => `supply/${family}/${String(i).padStart(4, '0')}`),
  );
  const get = vi.fn(utf8);
  const store = entryLister(stored, get);
  const chain = { final: { tree: treeFrom([]) } };
  const index = await openStateIndex(supplyIndex, chain as Pick<Chain, 'final'>, store, keyPagesInMemory());
  index.apply(new Map([['supply/item/new', utf8('')]]));
  const families = index.reader.list('supply/', null, stored.length).map(row => row.key.split('/')[1]);
  expect(families).toEqual(['alias', 'history', 'stay'].flatMap(family => new Array(3_000).fill(family)));
  expect(get).toHaveBeenCalledTimes(families.length + 3);
});

test('queries find lots without a quantity by place, at the start and after each block', async () => {
  const key = (lot: string) => `supply/moved/${lot}/transit/beta/acme/${'0'.repeat(64)}`;
  const store = entryLister([key('A')]);
  const chain = { final: { tree: update(treeFrom([]), new Map([[key('A'), utf8('')]])) } };
  const index = await openStateIndex(supplyIndex, chain as Pick<Chain, 'final'>, store, keyPagesInMemory());
  const prefix = uncountedPrefix('transit/beta');
  const lots = () => index.reader.list(prefix, null, 10).map(row => row.key.slice(prefix.length).split('/')[1]);
  expect(lots()).toEqual(['A']);
  index.apply(new Map([[key('B'), utf8('')]]));
  expect(lots()).toEqual(['A', 'B']);
  index.apply(new Map([[key('A'), null]]));
  expect(lots()).toEqual(['B']);
});

test('an event that names one item takes less than 64 bytes of memory', async () => {
  const none = { listState: async () => [] };
  const pages = keyPagesInMemory(Number.POSITIVE_INFINITY);
  const index = await openStateIndex(
    supplyIndex,
    { final: { tree: treeFrom([]) } } as Pick<Chain, 'final'>,
    none,
    pages,
  );
  const keysOf = (event: number): readonly string[] => {
    const hash = sha256Hex(utf8(String(event)));
    const time = String(1_769_860_795_000 + event * 37).padStart(15, '0');
    return [`supply/event/${hash}`, `supply/history/01~09521321123458~21~${1e8 + event}/${time}/${hash}`];
  };
  /** Returns the memory in use after these events. */
  const record = (from: number, until: number): number => {
    for (let event = from; event < until; event++) index.apply(new Map(keysOf(event).map(key => [key, utf8('')])));
    return memoryInUse();
  };
  const before = record(0, 20_000);
  expect((record(20_000, 80_000) - before) / 60_000).toBeLessThan(64);
  expect(index.reader.list('supply/history/', null, 1)).toHaveLength(1);
});

import { expect, onTestFinished, test, vi } from 'vitest';
import { registerPrefix } from '../../../../../ledger/system/members/prefixes.ts';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { supplySubjects } from '../../../../../modules/supply/api/subjects.ts';
import type { StateVersion } from '../../../../../node/rpc/ports.ts';
import { concernsFilter } from '../../../../../node/rpc/subscriptions/concerns-filter.ts';
import { type Filter, type Item, TOPICS } from '../../../../../node/rpc/subscriptions/topics.ts';
import { declared, inspect, pack, receive, sell, ship } from '../../../../modules/supply/rules/event-builders.ts';
import { BETA, DOCK, FOREIGN, PALLET, to } from '../../../../modules/supply/rules/ids.ts';
import { storedEvents } from '../../../../modules/supply/rules/stored-events.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { alice, bob, member } from '../../../ledger/fixtures.ts';

const filterOf = (concern: string, state: StateVersion) =>
  unwrap(concernsFilter(concern, [supplySubjects], { newest: () => state }));

test('a concerns filter matches supply events by item, lot, place, recording member and recipient', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const seen = inspect(2, [FOREIGN(2)], { readPoint: { id: DOCK } });
  const story = [inspect(1, [FOREIGN(1)]), seen, pack(3, PALLET(1), [FOREIGN(1)]), ship(4, [PALLET(1)], to(BETA))];
  expect(await ledger.capture([...story, declared(seen)])).toEqual(Array(5).fill('ok'));
  expect(await ledger.capture([inspect(6, [FOREIGN(3)])], bob)).toEqual(['ok']);
  // The second member records a copy of the sale before the seller does.
  const sold = sell(8, [FOREIGN(4)]);
  for (const [bytes, by] of [[receive(7, [FOREIGN(4)])], [sold, bob], [sold]] as const)
    expect(await ledger.capture([bytes], by)).toEqual(['ok']);

  const prefixes = new Map<string, Bytes | null>();
  const state = { get: (key: string) => prefixes.get(key) ?? null, set: prefixes.set.bind(prefixes) };
  registerPrefix(state, member('beta'), '4000001');
  const supply = { get: (key: string) => state.get(key) ?? ledger.supply.get(key) };
  const heights = (topic: 'events' | 'transactions', concerns: string) =>
    [1, 2, 3, 4, 5, 6, 7, 8, 9].filter(height =>
      [...TOPICS[topic].read(ledger.reader, height, 0, { concerns }, filterOf(concerns, supply))].some(Boolean),
    );
  for (const topic of ['events', 'transactions'] as const) {
    expect(heights(topic, FOREIGN(1))).toEqual([1, 3]);
    expect(heights(topic, '(01)10614141073464(21)2')).toEqual([2, 5]);
    expect(heights(topic, 'urn:epc:idpat:sgtin:0614141.107346.*')).toEqual([1, 2, 3, 5, 6, 7, 8, 9]);
    expect(heights(topic, FOREIGN(4))).toEqual([7, 8, 9]);
    expect(heights(topic, DOCK)).toEqual([2, 5]);
    expect(heights(topic, 'beta')).toEqual([4]);
    expect(['org0', 'org1', 'org2', 'QRT'].map(each => heights(topic, each))).toEqual([
      [1, 2, 3, 4, 5, 7, 8, 9],
      [6, 8],
      [],
      [],
    ]);
  }
  await ledger.close();
});

/** A ledger whose first block has six transactions, which inspect the items 0, 1, 2, 0, 1, 2. */
async function inspections() {
  const ledger = await storedEvents(temporaryDirectory());
  onTestFinished(ledger.close);
  await ledger.capture([[0, 1, 2, 3, 4, 5].map(i => inspect(1 + i, [FOREIGN(i % 3)]))]);
  await ledger.store.flush();
  const read = (
    concerns: string,
    from = 0,
    topic: 'events' | 'transactions' = 'transactions',
  ): Iterable<Item | undefined> =>
    TOPICS[topic].read(ledger.reader, 1, from, { concerns }, filterOf(concerns, ledger.supply));
  return { ledger, read };
}

const indexesIn = (steps: Iterable<Item | undefined>) => [...steps].flatMap(each => each?.index ?? []);
const readsIn = (steps: Iterable<Item | undefined>) => [...steps].filter(each => each === undefined).length;

test('after the first subscriber, the others read only the transactions that concern them', async () => {
  const { ledger, read } = await inspections();
  expect(readsIn(read(FOREIGN(0)))).toBe(6 + 2);
  const block = vi.spyOn(ledger.reader, 'block');
  expect(readsIn(read(FOREIGN(1)))).toBe(2);
  expect([...read(FOREIGN(7)), ...read(bob.address)]).toEqual([]);
  expect(block).not.toHaveBeenCalled();
});

test('a subscriber to an account leaves the EPCIS events to the first subscriber to an item', async () => {
  const { read } = await inspections();
  expect(indexesIn(read(alice.address))).toEqual([0, 1, 2, 3, 4, 5]);
  const steps = [...read(FOREIGN(0))];
  expect([readsIn(steps), indexesIn(steps)]).toEqual([6 + 2, [0, 3]]);
});

test('an event that a member has taken over concerns it, even if others have read its block before', async () => {
  const { ledger } = await inspections();
  const sold = sell(8, [FOREIGN(4)]);
  await ledger.capture([receive(7, [FOREIGN(4)])]);
  await ledger.capture([sold], bob);
  await ledger.store.flush();
  const read = (concerns: string) =>
    indexesIn(TOPICS.transactions.read(ledger.reader, 3, 0, {}, filterOf(concerns, ledger.supply)));
  expect(read('org0')).toEqual([]);
  await ledger.capture([sold]);
  expect(read('org0')).toEqual([0]);
});

test.each([1, 4, 7])(
  'subscribers get all their items if one pauses after %i steps, and the block is pruned',
  async steps => {
    const { ledger, read } = await inspections();
    const paused = Iterator.from(read(FOREIGN(0)));
    const first = Array.from({ length: steps }, () => paused.next().value as Item | undefined);
    expect(indexesIn(read(FOREIGN(2)))).toEqual([2, 5]);
    vi.spyOn(ledger.reader, 'block').mockReturnValue(null);
    expect(indexesIn([...first, ...paused])).toEqual([0, 3]);
  },
);

test('a cursor within a block counts all its items, not only those that match', async () => {
  const { ledger, read } = await inspections();
  expect(indexesIn(read(FOREIGN(1), 2))).toEqual([4]);
  const receipts = ledger.reader.receipts(1)!;
  const all = receipts.flatMap(each => each.events);
  const expected = [1, 4].map(at => all.indexOf(receipts[at]!.events.find(({ kind }) => kind === 'supply.recorded')!));
  expect(indexesIn(read(FOREIGN(1), 0, 'events'))).toEqual(expected);
  expect(indexesIn(read(FOREIGN(1), expected[0]! + 1, 'events'))).toEqual(expected.slice(1));
});

test('subscribers by prefix or kind share the reading of a block, and get the events that match', async () => {
  const { ledger } = await inspections();
  const read = (filter: Filter, from = 0) => TOPICS.events.read(ledger.reader, 1, from, filter, null);
  const all = ledger.reader.receipts(1)!.flatMap(each => each.events);
  const recorded = all.flatMap(({ kind }, index) => (kind === 'supply.recorded' ? index : []));
  const prefix = all[recorded[4]!]!.attributes.hash!.slice(0, 20);
  const paused = Iterator.from(read({ prefix }));
  expect([paused.next().value, paused.next().value]).toEqual([undefined, undefined]);
  expect(readsIn(read({ prefix: 'nothing' }))).toBe(6 - 2);
  expect([...read({ kind: 'kv.changed' })]).toEqual([]);
  expect(indexesIn(paused)).toEqual([recorded[4]]);
  expect(readsIn(read({ prefix }))).toBe(1);
  expect(indexesIn(read({ kind: 'supply.recorded' }, recorded[1]))).toEqual(recorded.slice(1));
  expect(indexesIn(read({ prefix: 'supply.recorded' }))).toEqual([]);
  const other = all[recorded[1]!]!.attributes.hash!;
  expect(indexesIn(read({ prefix: [prefix, 'nothing', other, prefix] }))).toEqual([recorded[1], recorded[4]]);
});

/** Timelines must change how much a query reads, and never what it finds. */

import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import type { Chain } from '../../../../ledger/chain.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { supplyIndex } from '../../../../modules/supply/indexes/supply-index.ts';
import { eventsOf } from '../../../../modules/supply/queries/events.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { nearestRecalls, recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import { followRecalls } from '../../../../modules/supply/queries/recall-reach.ts';
import { hasTimelines, keysByTime, keysDuring } from '../../../../modules/supply/queries/timelines.ts';
import { walkContainments } from '../../../../modules/supply/rules/recall/containments.ts';
import type { Period } from '../../../../modules/supply/rules/recall/periods.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { sortableTime } from '../../../../modules/supply/rules/record.ts';
import { segment } from '../../../../modules/supply/rules/state-keys.ts';
import { orderedKeys } from '../../../../node/state/ordered/ordered-keys.ts';
import { openStateIndex } from '../../../../node/state/ordered/state-index.ts';
import { sized } from '../../../support/long.ts';
import { entryLister } from '../../../unit/node/state/entry-lister.ts';
import { keyPagesInMemory } from '../../../unit/node/state/memory-swap.ts';
import { commission, declared, inspect, pack, unpack } from './event-builders.ts';
import { at, createSupplyLedger, uriOf } from './harness.ts';
import { amount, LOT, PALLET, PREFIXES, SERIAL } from './ids.ts';
import { crate, fullSearch, given, idIn, range, recallOf } from './recall-searches.ts';

/** A ledger with the index of a node. */
async function createIndexedLedger() {
  const { state, capture, dump } = createSupplyLedger(PREFIXES);
  const changes = new Map<string, Bytes | null>();
  const { set } = state;
  state.set = (key, value) => {
    changes.set(key, value);
    set(key, value);
  };
  function restart() {
    const keys = Object.keys(dump(/^supply\//));
    const chain = { final: { tree: { get: state.get } } } as Pick<Chain, 'final'>;
    return openStateIndex(supplyIndex, chain, entryLister(keys, state.get), keyPagesInMemory());
  }
  const index = await restart();
  return {
    reader: index.reader,
    restart,
    /** Records each event in a block of its own, and returns whether all were accepted. */
    record: (...events: readonly Bytes[]): boolean =>
      events.every(event => {
        changes.clear();
        const { ok } = capture('acme', event);
        if (ok) index.apply(changes);
        return ok;
      }),
  };
}

const withoutTimelines = (reader: Reader): Reader => ({
  ...reader,
  list: (prefix, ...rest) => (prefix.startsWith('timeline/') ? [] : reader.list(prefix, ...rest)),
});

const hours = (from: number, until: number): Period => [Date.parse(at(from)), Date.parse(at(until))];
const containments = (reader: Reader, id: string, direction: 'inside' | 'around', ...periods: Period[]) =>
  [...walkContainments(reader, new Map([[uriOf(id), periods]]), direction, { keys: keysByTime })].filter(
    each => each !== undefined,
  );
const fill = (hour: number, crate: string, lot: string) =>
  pack(hour, crate, [], { childQuantityList: [amount(lot, 1)] });

/** On day `day`, a new lot travels in the crates on a pallet. */
const trip = (day: number, crates: readonly string[], pallet = PALLET(day)): readonly Bytes[] => [
  commission(24 * day, [], { quantityList: [amount(LOT(`L${day}`), 99)] }),
  ...crates.map(crate => fill(24 * day + 1, crate, LOT(`L${day}`))),
  pack(24 * day + 2, pallet, crates),
  unpack(24 * day + 3, pallet, []),
  ...crates.map(crate => unpack(24 * day + 4, crate, [])),
];

it('answers as without timelines, while they grow and after a restart', async () => {
  const containers = [crate(1), crate(11), PALLET(0), PALLET(1)];
  const things = [...containers, SERIAL(1)];
  const ids = [...things, LOT('L0'), LOT('L1')];
  const step = fc.record({
    kind: fc.nat(5),
    parent: fc.constantFrom(...containers),
    thing: fc.constantFrom(...things),
    pause: fc.constantFrom(0, 0.001, 0.1, 1, 2.7, 30),
  });
  const story = fc.array(step, { minLength: 20, maxLength: 40 });
  const periods = range(30).map(i => hours(180 + 7 * i, 181 + 7 * i));
  const answers = (reader: Reader, search: (uri: string) => ReturnType<typeof given>) =>
    ids.map(id => [
      containments(reader, id, 'inside', ...periods),
      containments(reader, id, 'around', ...periods),
      runToCompletion(recall(reader, idIn(id)).page(null, 50)),
      runToCompletion(recallsOf(reader, idIn(id), search(uriOf(id))).page(null, 50)),
    ]);
  await fc.assert(
    fc.property(story, fc.constantFrom(...ids), async (steps, bad) => {
      const { record, reader, restart } = await createIndexedLedger();
      // The next packing of each gives it a timeline.
      const trips = range(8).flatMap(day => trip(day, containers.slice(0, 2), PALLET(0)));
      expect(record(commission(0, things), ...trips)).toBe(true);
      let hour = 200;
      for (const { kind, parent, thing, pause } of steps) {
        hour += pause;
        const [packed, unpacked] = [pack(hour, parent, [thing]), unpack(hour, parent, [])];
        const errors = [packed, unpacked].map(event => [event, declared(event)]);
        record(...[[packed], [packed], [unpacked], [fill(hour, parent, LOT('L1'))], ...errors][kind]!);
      }
      expect(record(recallOf(bad))).toBe(true);
      const expected = answers(withoutTimelines(reader), () => given({}));
      for (const each of [reader, (await restart()).reader])
        expect(answers(each, uri => fullSearch(each, [uri]))).toEqual(expected);
    }),
    { numRuns: sized(8, 30) },
  );
});

it('finds a lot in its crate again once the unpacking is declared an error', async () => {
  const { record, reader, restart } = await createIndexedLedger();
  const events = range(12).flatMap(day => trip(day, [crate(1)]));
  const later = (each: Reader) => containments(each, crate(1), 'inside', hours(900, 901));
  expect(record(...events)).toBe(true);
  expect(later(reader)).toEqual([]);
  expect(record(declared(events.at(-1)!))).toBe(true);
  for (const each of [reader, (await restart()).reader])
    expect(later(each)).toMatchObject([{ thing: uriOf(LOT('L11')) }]);
});

it('has room for containments with the longest ids', async () => {
  const [box, thing] = ['a', 'b'].map(name => `urn:${name}:${'~'.repeat(72)}${'x'.repeat(178)}`) as [string, string];
  const { record, reader } = await createIndexedLedger();
  const events = range(12).flatMap(i => [pack(2 * i + 1, box, [thing]), unpack(2 * i + 2, box, [])]);
  expect(record(commission(0, [box, thing]), ...events, declared(events.at(-1)!))).toBe(true);
  expect(containments(reader, box, 'inside', hours(900, 901))).toMatchObject([{ thing }]);
});

it('reads as much about a trip of old crates as of new ones, beside a recalled pallet', async () => {
  async function readsAfter(days: number) {
    const { record, reader } = await createIndexedLedger();
    const crates = range(6).map(crate);
    expect(record(...range(days).flatMap(day => trip(day, crates)), recallOf(PALLET(5)))).toBe(true);
    let reads = 0;
    const counting: Reader = {
      ...reader,
      list(...args) {
        const rows = reader.list(...args);
        reads += rows.length;
        return rows;
      },
    };
    const lot = idIn(LOT('L7'));
    expect(runToCompletion(eventsOf(counting, lot, null, 50, true)).items).toHaveLength(13);
    expect(runToCompletion(recall(counting, lot).page(null, 50))!.items).toHaveLength(8);
    const lots = ['L5', 'L7'].map(each => uriOf(LOT(each)));
    expect(runToCompletion(nearestRecalls(counting, lots))).toEqual(['wasIn', 'none']);
    const { unconcerned } = runToCompletion(fullSearch(counting, [uriOf(PALLET(7))]));
    expect([...unconcerned.keys()]).toEqual([lot.uri]);
    return reads;
  }
  expect(await readsAfter(60)).toBe(await readsAfter(20));
});

const timelineKeys = (reader: Reader) => reader.list('timeline/', null, 10_000).map(row => row.key);
const concernsOf = (reader: Reader, id: string) =>
  runToCompletion(recallsOf(reader, idIn(id), fullSearch(reader, [uriOf(id)])).page(null, 50))!.items.map(
    each => each.concern,
  );

/** A ledger on which these crates have made ten trips, by hour 240. */
async function createPool(...crates: readonly string[]) {
  const ledger = await createIndexedLedger();
  expect(ledger.record(...range(10).flatMap(day => trip(day, crates)))).toBe(true);
  return ledger;
}

it('derives the same keys at a start as block by block', async () => {
  const { reader, restart } = await createPool(crate(1));
  expect(timelineKeys(reader)).toHaveLength(2 + 4 * 10);
  expect(timelineKeys((await restart()).reader)).toEqual(timelineKeys(reader));
});

it('leaves nothing to do for a second declaration of an event, not even after a start', async () => {
  const { record, reader, restart } = await createPool(crate(1));
  const removal = unpack(241, PALLET(99), []);
  const ended = (index: Reader) => index.list('timeline/ended/', null, 99).length;
  const before = ended(reader);
  expect(record(pack(240, PALLET(99), [crate(1)]), removal, declared(removal))).toBe(true);
  expect([reader, (await restart()).reader].map(ended)).toEqual([before, before]);
});

it('spreads the reading of a long history over blocks, and answers correctly meanwhile', async () => {
  const { record, reader } = await createIndexedLedger();
  const bottles = range(50).map(SERIAL);
  const history = range(8).flatMap(i => [pack(2 * i + 1, crate(1), bottles), unpack(2 * i + 2, crate(1), [])]);
  expect(record(commission(0, bottles), ...history, pack(20, crate(1), [SERIAL(0)]))).toBe(true);
  expect(timelineKeys(reader).length).toBeLessThan(50);
  for (let hour = 21; hour < 30; hour++) {
    expect(containments(reader, crate(1), 'inside', hours(0, 19))).toHaveLength(400);
    expect(record(inspect(hour, bottles))).toBe(true);
  }
  expect(hasTimelines(reader, uriOf(crate(1)))).toBe(true);
});

it.each([
  ['two pallets', [PALLET(2), PALLET(7)], [2, 7]],
  ['more pallets than are followed by period', range(10).map(PALLET), range(10)],
])('finds the lots in a crate after the recall of %s', async (_, pallets, days) => {
  const { record, reader } = await createPool(crate(1));
  expect(record(...pallets.map(recallOf))).toBe(true);
  const { unconcerned } = runToCompletion(fullSearch(reader, [uriOf(crate(1))]));
  expect(range(10).filter(day => !unconcerned.has(uriOf(LOT(`L${day}`))))).toEqual(days);
});

it('follows the contents of a box only once, however often the box was packed', async () => {
  const { record, reader } = await createPool(crate(1));
  const journeys = range(30).flatMap(i => [pack(300 + i, PALLET(99), [crate(1)]), unpack(300.5 + i, PALLET(99), [])]);
  expect(
    record(commission(240, [SERIAL(1)]), pack(241, crate(1), [SERIAL(1)]), ...journeys, recallOf(PALLET(99))),
  ).toBe(true);
  const found: string[] = [];
  runToCompletion(followRecalls(reader, group => found.push(...group.ids())));
  expect(found.filter(id => id === uriOf(SERIAL(1)))).toHaveLength(1);
});

it('does not open the other crates of a pallet with a recalled bottle', async () => {
  const { record, reader } = await createPool(crate(1), crate(2));
  const filled = [1, 2].flatMap(i => [commission(240, [SERIAL(i)]), pack(241, crate(i), [SERIAL(i)])]);
  expect(record(...filled, pack(242, PALLET(99), [1, 2].map(crate)), recallOf(SERIAL(1)))).toBe(true);
  const list = vi.spyOn(reader, 'list');
  expect(concernsOf(reader, PALLET(99))).toEqual(['contains']);
  const isChecked = (i: number) =>
    list.mock.calls.some(([prefix]) => prefix === `supply/making/${segment(uriOf(SERIAL(i)))}/`);
  expect([1, 2].map(isChecked)).toEqual([true, false]);
});

it('finds what was put into a crate after its removal from a pallet was declared an error', async () => {
  const { record, reader } = await createPool(crate(1));
  const removal = unpack(241, PALLET(99), []);
  const events = [pack(240, PALLET(99), [crate(1)]), removal, declared(removal), fill(250, crate(1), LOT('L0'))];
  expect(record(...events, recallOf(LOT('L0')))).toBe(true);
  expect(concernsOf(reader, PALLET(99))).toEqual(['contains']);
});

it('leaves it to a query to read all keys if a period has very many', () => {
  const keys = orderedKeys(keyPagesInMemory());
  keys.add('timeline/complete/a:b/');
  for (const i of range(10_001)) keys.add(`timeline/guest/a:b/1/${sortableTime(i)}/0/${i}`);
  const rows = (found: string[]) => found.map(key => ({ key, value: EMPTY }));
  const reader: Reader = {
    get: () => null,
    list: (...args) => rows(keys.list(...args)),
    listBack: (...args) => rows(keys.listBack(...args)),
  };
  const during = (...periods: Period[]) => runToCompletion(keysDuring(reader, 'guest', 'a:b', periods));
  expect(during([1, 2], [3, 3], [5, 5])).toEqual(['1', '2', '3', '5']);
  expect(during([0, 10_000])).toBeNull();
});

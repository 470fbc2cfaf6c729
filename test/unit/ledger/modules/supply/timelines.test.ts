/** Timelines must change how much a query reads, and never what it finds. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Chain } from '../../../../../ledger/chain.ts';
import { walkContainments } from '../../../../../ledger/modules/supply/queries/containments.ts';
import { eventsOf } from '../../../../../ledger/modules/supply/queries/events.ts';
import type { Period } from '../../../../../ledger/modules/supply/queries/periods.ts';
import type { Reader } from '../../../../../ledger/modules/supply/queries/reader.ts';
import { recall } from '../../../../../ledger/modules/supply/queries/recall.ts';
import { nearestRecalls, recallsOf } from '../../../../../ledger/modules/supply/queries/recall-lookup.ts';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../../ledger/types/coroutine.ts';
import { createSupplyIndex } from '../../../../../node/state/supply-index.ts';
import { commission, declared, pack, unpack } from './event-builders.ts';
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
    return createSupplyIndex({ final: { tree: { get: state.get } } } as Pick<Chain, 'final'>, {
      listState: async (_, after, limit) =>
        keys
          .filter(key => key > (after ?? ''))
          .slice(0, limit)
          .map(key => [key, state.get(key)!] as const),
    });
  }
  const index = await restart();
  return {
    reader: index.newest(),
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
  [...walkContainments(reader, new Map([[uriOf(id), periods]]), direction)].filter(each => each !== undefined);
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
    fc.asyncProperty(story, fc.constantFrom(...ids), async (steps, bad) => {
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
      for (const each of [reader, (await restart()).newest()])
        expect(answers(each, uri => fullSearch(each, [uri]))).toEqual(expected);
    }),
    { numRuns: 30 },
  );
}, 120_000);

it('finds a lot in its crate again once the unpacking is declared an error', async () => {
  const { record, reader, restart } = await createIndexedLedger();
  const events = range(12).flatMap(day => trip(day, [crate(1)]));
  const later = (each: Reader) => containments(each, crate(1), 'inside', hours(900, 901));
  expect(record(...events)).toBe(true);
  expect(later(reader)).toEqual([]);
  expect(record(declared(events.at(-1)!))).toBe(true);
  for (const each of [reader, (await restart()).newest()])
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
    expect([...unconcerned]).toEqual([lot.uri]);
    return reads;
  }
  expect(await readsAfter(60)).toBe(await readsAfter(20));
}, 60_000);

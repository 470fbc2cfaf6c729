/** The search from the recalls must change how much a look-up reads, and never what it finds. */

import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { listedKeys } from '../../../../modules/supply/indexes/supply-index.ts';
import { nearestRecalls, recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import { findRecallCandidates } from '../../../../modules/supply/queries/recall-candidates.ts';
import { itemsOf } from '../../../../modules/supply/rules/recall/links.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { orderedKeys } from '../../../../node/state/ordered/ordered-keys.ts';
import { LONG } from '../../../support/long.ts';
import { keyPagesInMemory } from '../../../unit/node/state/memory-swap.ts';
import { attach, commission, declared, inspect, pack, transform, unpack } from './event-builders.ts';
import { captureAll, createSupplyLedger, type Ledger } from './harness.ts';
import { amount, LOT, PALLET, PREFIXES, SERIAL } from './ids.ts';
import { crate, fullSearch, given, idIn, ledgerWith, range, recallOf } from './recall-searches.ts';

const CLASS = 'urn:epc:idpat:sgtin:4012345.022222.*';
const CRATES = 'urn:epc:idpat:grai:4012345.55555.*';
const ofLot = (serial: number | string, lot: string) => `https://id.gs1.org/01/04012345222227/10/${lot}/21/${serial}`;
/** Lists keys as a node does, and counts the keys and values that are read. */
function readerOf(ledger: Ledger): Reader & { reads: number } {
  const keys = orderedKeys(keyPagesInMemory());
  for (const key of Object.keys(ledger.dump(/^supply\//)).flatMap(listedKeys)) keys.add(key);
  function rows(found: readonly string[]) {
    reader.reads += found.length;
    return found.map(key => ({ key, value: ledger.state.get(key)! }));
  }
  const reader: Reader & { reads: number } = {
    reads: 0,
    get: key => rows([key])[0]!.value,
    list: (...args) => rows(keys.list(...args)),
    listBack: (...args) => rows(keys.listBack(...args)),
  };
  return reader;
}

const readerAfter = (...events: readonly Bytes[]) => readerOf(ledgerWith(...events));

const nearest = (reader: Reader, texts: readonly string[]) =>
  runToCompletion(
    nearestRecalls(
      reader,
      texts.map(text => idIn(text).uri),
    ),
  );

// Some ids begin with others, and go on with a character that sorts before or after the `/` that ends an id in a key.
const LOT_NUMBERS = ['A', 'A-1', 'AB'];
const SERIALS = ['1', '1-1', '11', '2', '3', '4'];
const LOTS = LOT_NUMBERS.map(LOT);
const THINGS = [
  ...SERIALS.map((serial, i) => ofLot(serial, LOT_NUMBERS[i % 2]!)),
  ...[1, 2].flatMap(each => [SERIAL(each), PALLET(each)]),
  ...['-1', '1'].map(crate),
  ...['a', 'a-1', 'a/1'].map(name => `https://example.com/${name}`),
];
const thing = fc.constantFrom(...THINGS);
const bulk = fc.constantFrom(CLASS, ...LOTS);
const choices = fc.record({
  parent: thing,
  things: fc.uniqueArray(thing, { minLength: 1, maxLength: 3 }),
  bulk,
  quantity: fc.constantFrom(1, undefined),
  lot: fc.constantFrom(...LOT_NUMBERS),
  serial: fc.constantFrom(...SERIALS),
});
type Choices = typeof choices extends fc.Arbitrary<infer T> ? T : never;
const STEPS: readonly ((hour: number, choices: Choices) => Bytes)[] = [
  (hour, { parent, things }) => pack(hour, parent, things),
  (hour, { parent, things }) => attach(hour, parent, things),
  (hour, { parent, bulk, quantity }) => pack(hour, parent, [], { childQuantityList: [amount(bulk, quantity)] }),
  (hour, { parent, lot }) => pack(hour, parent, [ofLot(`0${lot}`, lot)]),
  (hour, { parent }) => unpack(hour, parent, []),
  (hour, { things, lot }) => transform(hour, things, [ofLot(`0${lot}`, lot)]),
  (hour, { things, lot }) => transform(hour, things, [], { outputQuantityList: [amount(LOT(lot), 1)] }),
  (hour, { bulk, lot }) => transform(hour, [], [ofLot(`0${lot}`, lot)], { inputQuantityList: [amount(bulk, 1)] }),
  (hour, { serial, lot }) => inspect(hour, [ofLot(serial, lot)]),
];
const anyStory = fc
  .array(fc.tuple(fc.constantFrom(...STEPS), choices), { minLength: 5, maxLength: 25 })
  .map(steps => steps.map(([step, chosen], i) => step(i + 1, chosen)));

it('finds the same recalls from the recalls as from each item and all contents', LONG, async () => {
  const bad = fc.uniqueArray(fc.oneof(thing, thing, bulk, fc.constant(CRATES)), { minLength: 1, maxLength: 2 });
  const ids = [...LOTS, ...THINGS].map(idIn);
  const uris = ids.map(({ uri }) => uri);
  const counts = { itemsOfIt: 0, contains: 0, unconcerned: 0 };
  await fc.assert(
    fc.property(anyStory, bad, fc.nat(20), (story, recalled, error) => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [['acme', commission(0, THINGS, { quantityList: LOTS.map(each => amount(each, 9)) })]]);
      const errors = story.slice(error, error + 1).map(each => declared(each));
      for (const each of [...story, ...errors, ...recalled.map(recallOf)]) ledger.capture('acme', each);
      const reader = readerOf(ledger);
      for (const id of ids) {
        const allItems = {
          [id.uri]: [...itemsOf(reader, id.uri, false)].flatMap(each => each?.id ?? []),
        };
        const [expected, found] = [given(allItems), fullSearch(reader, uris)].map(search => {
          const { items } = runToCompletion(recallsOf(reader, id, search).page(null, 50))!;
          return items.map(each => [each.concern, each.id] as const).sort();
        });
        expect(found).toEqual(expected);
        expect(found).toHaveLength(new Set(found!.map(([, each]) => each)).size);
        for (const [concern] of found!) if (concern === 'itemsOfIt' || concern === 'contains') counts[concern] += 1;
      }
      counts.unconcerned += runToCompletion(findRecallCandidates(reader, uris, 0)).unconcerned.size;
    }),
    { numRuns: 100 },
  );
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(10);
});

/** Pallets 0 and 1, each with two cases. Each case has `size` items of lot A. */
const warehouse = (size: number): readonly Bytes[] => [
  ...range(4).flatMap(i => {
    const bottles = range(size, i * size).map(serial => ofLot(serial, 'A'));
    return [commission(1, bottles), pack(2, PALLET(10 + i), bottles)];
  }),
  ...range(2).map(i => pack(3, PALLET(i), range(2, 10 + 2 * i).map(PALLET))),
];

it('reads as much for large lots and full pallets as for small ones, however many other goods are recalled', () => {
  const [small, large] = [40, 200].map(size => {
    const reader = readerAfter(
      ...warehouse(size),
      commission(1, [SERIAL('apple')]),
      transform(2, [SERIAL('apple')], range(size).map(crate)),
      recallOf(SERIAL('apple')),
    );
    expect(nearest(reader, [PALLET(0), PALLET(1), LOT('A')])).toEqual(['none', 'none', 'none']);
    return reader.reads;
  });
  expect(large).toBe(small);
});

it('does not read the history of reused crates, except for the pallets that are recalled', () => {
  const crates = range(20).map(crate);
  const reader = readerAfter(
    commission(0, crates, { quantityList: [amount(LOT('A'), 20)] }),
    ...range(20).flatMap(i => [pack(2 * i + 1, PALLET(i), crates), unpack(2 * i + 2, PALLET(i), [])]),
    ...crates.map(each => pack(41, each, [], { childQuantityList: [amount(LOT('A'), 1)] })),
    pack(42, PALLET(99), crates.slice(-1)),
    ...[3, 99].map(PALLET).map(recallOf),
  );
  const get = vi.spyOn(reader, 'get');
  const { items } = runToCompletion(recallsOf(reader, idIn(LOT('A'))).page(null, 50))!;
  expect(items).toMatchObject([{ concern: 'wasIn', id: idIn(PALLET(99)).uri }]);
  expect(get.mock.calls.filter(([key]) => key.startsWith('supply/stay/')).length).toBeLessThan(100);
});

it('opens only the case that has the recalled item', () => {
  const reader = readerAfter(...warehouse(40), recallOf(ofLot(41, 'A')));
  expect(nearest(reader, [PALLET(0), PALLET(1)])).toEqual(['contains', 'none']);
  const { unconcerned } = runToCompletion(findRecallCandidates(reader, [idIn(PALLET(0)).uri], 0));
  expect([...unconcerned.keys()]).toEqual([idIn(PALLET(10)).uri]);
});

it.each([
  [
    'holds an unknown amount of a recalled lot',
    [
      commission(1, [], { quantityList: [amount(LOT('BAD'))] }),
      pack(4, ofLot(7, 'A'), [], { childQuantityList: [amount(LOT('BAD'))] }),
      recallOf(LOT('BAD')),
    ],
  ],
  [
    'was in a crate of a recalled class, of which another crate is recalled too',
    [commission(1, [crate('-1')]), pack(4, crate('1'), [PALLET(0)]), recallOf(crate('-1')), recallOf(CRATES)],
  ],
])('finds an item of a large lot that %s', (_, events) => {
  expect(nearest(readerAfter(...warehouse(40), ...events), [LOT('A')])).toEqual(['itemsOfIt']);
});

it('checks things one by one if the recalls lead to too much', LONG, () => {
  const reader = readerAfter(...warehouse(40), recallOf(ofLot(41, 'A')));
  const row = { key: `supply/recalled/00~040123450000009996/0/${'0'.repeat(64)}`, value: new Uint8Array() };
  const endless: Reader = {
    ...reader,
    list: (prefix, ...rest) => (prefix === 'supply/recalled/' ? [row] : reader.list(prefix, ...rest)),
  };
  expect(nearest(endless, [PALLET(0), PALLET(1), LOT('A')])).toEqual(['contains', 'none', 'itemsOfIt']);

  const { isUnreached } = runToCompletion(findRecallCandidates(endless, []));
  expect(range(30_000).map(String).some(isUnreached)).toBe(false);
  const { reads } = reader;
  isUnreached('another');
  expect(reader.reads).toBe(reads);
});

it.each([1, 9])('finds admitted items that their maker has put into another lot, of %i recalled ones', count => {
  const ledger = createSupplyLedger(PREFIXES);
  const bottles = range(150).map(serial => ofLot(serial, 'A'));
  expect(ledger.admit('beta', 0, bottles).ok).toBe(true);
  const events = [
    commission(
      1,
      range(count).map(i => ofLot(i, `B${i}`)),
    ),
    ...range(count).map(i => recallOf(LOT(`B${i}`))),
    commission(
      1,
      range(150, 200).map(serial => ofLot(serial, 'C')),
    ),
    pack(2, PALLET(0), [bottles[0]!]),
    pack(2, PALLET(1), [ofLot(200, 'C')]),
    pack(2, PALLET(2), [ofLot(201, 'C')]),
    inspect(3, [ofLot(200, 'B0')]),
  ];
  captureAll(
    ledger,
    events.map(bytes => ['acme', bytes]),
  );
  const found = nearest(readerOf(ledger), [LOT('A'), LOT('C'), ...range(3).map(PALLET)]);
  expect(found).toEqual(['itemsOfIt', 'itemsOfIt', 'contains', 'contains', 'none']);
});

it('finds an unknown amount of a recalled lot in one case of a full pallet', () => {
  const reader = readerAfter(
    ...warehouse(40),
    commission(1, [], { quantityList: [amount(LOT('BAD'))] }),
    pack(4, crate('1'), [], { childQuantityList: [amount(LOT('BAD'))] }),
    pack(5, PALLET(0), [crate('1')]),
    recallOf(LOT('BAD')),
  );
  expect(nearest(reader, [PALLET(0), PALLET(1)])).toEqual(['contains', 'none']);
});

it('does not rule out a container that it came upon at the end of a long chain', () => {
  const chain = range(12, 100).flatMap((i, hour) => [
    pack(2 * hour + 1, PALLET(i), [PALLET(i + 1)]),
    unpack(2 * hour + 2, PALLET(i), []),
  ]);
  const pallets = range(13, 100).map(PALLET);
  const reader = readerAfter(commission(0, pallets), ...chain, recallOf(PALLET(112)));
  const { unconcerned } = runToCompletion(findRecallCandidates(reader, [idIn(PALLET(100)).uri], 0));
  expect([...unconcerned.keys()]).toEqual([]);
});

it('leaves out items that only their own recall concerns', () => {
  const { uri } = idIn(LOT('A'));
  const search = findRecallCandidates(readerAfter(...warehouse(40), recallOf(ofLot(41, 'A'))), [uri]);
  expect(runToCompletion(search).itemsByLot.get(uri)).toEqual([]);
});

it('reports an uncertain recall of a lot with more candidates than can be checked', () => {
  const lot = idIn(LOT('A'));
  const reader = readerAfter(
    commission(1, [crate('1'), ofLot(1, 'A')]),
    transform(2, [], [], { inputQuantityList: [amount(CRATES, 1)], outputQuantityList: [amount(LOT('A'), 1)] }),
    recallOf(crate('1')),
  );
  const search = given({ [lot.uri]: new Array(50_000).fill(idIn(ofLot(1, 'A')).uri) });
  expect(runToCompletion(recallsOf(reader, lot, search).page(null, 50))?.items).toMatchObject([{ concern: 'perhaps' }]);
});

it('does not rule out a packed lot of which an item is recalled', () => {
  const reader = readerAfter(
    commission(1, [ofLot(1, 'A')], { quantityList: [amount(LOT('A'), 1)] }),
    pack(2, PALLET(0), [], { childQuantityList: [amount(LOT('A'), 1)] }),
    recallOf(ofLot(1, 'A')),
  );
  expect(runToCompletion(fullSearch(reader, [idIn(PALLET(0)).uri])).unconcerned.has(idIn(LOT('A')).uri)).toBe(false);
});

const make = (hour: number, inputs: readonly string[], output: string): Bytes =>
  transform(hour, [], [], {
    inputQuantityList: inputs.map(each => amount(each, 1)),
    outputQuantityList: [amount(output, 999)],
  });
const stockUp = (lots: readonly string[]) =>
  commission(0, [SERIAL(1)], { quantityList: lots.map(each => amount(each, 999)) });

it.each([
  [SERIAL(1), 'none'],
  [LOT('farm99'), 'madeFrom'],
])('knows the status of 500 products of a large blend after the recall of %s', (recalled, status) => {
  const farms = range(100).map(i => LOT(`farm${i}`));
  const products = range(500).map(i => LOT(`loaf${i}`));
  const baked = products.map(each => make(2, [LOT('blend')], each));
  const reader = readerAfter(stockUp(farms), make(1, farms, LOT('blend')), ...baked, recallOf(recalled));
  expect(new Set(nearest(reader, products))).toEqual(new Set([status]));
});

it('does not follow a chain of reworked batches to which no recall leads', () => {
  const batch = (i: number) => LOT(`batch${i}`);
  const reworked = range(200).map(i => make(1, [batch(i)], batch(i + 1)));
  const reader = readerAfter(stockUp([batch(0)]), ...reworked, recallOf(SERIAL(1)));
  expect(nearest(reader, [batch(200)])).toEqual(['none']);
  expect(reader.reads).toBeLessThan(50);
});

it('checks the recalls of a class once, for the last time that it was used', () => {
  const runs = range(40).map(i => make(1 + i, [CRATES], LOT('A')));
  const made = [commission(39.5, [crate(1)]), commission(45, [crate(2)])];
  const reader = readerAfter(...runs, ...made, ...[1, 2].map(crate).map(recallOf));
  const get = vi.spyOn(reader, 'get');
  const { items } = runToCompletion(recallsOf(reader, idIn(LOT('A'))).page(null, 50))!;
  expect(items).toMatchObject([{ concern: 'perhaps', id: idIn(crate(1)).uri }]);
  expect(get.mock.calls.filter(([key]) => key.startsWith('supply/item/8003~040123455555542'))).toHaveLength(1);
});

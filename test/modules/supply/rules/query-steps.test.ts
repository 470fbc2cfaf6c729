/** Queries share the event loop with consensus: their steps must be short, and a block can come between any two. */
import { expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { eventsOf } from '../../../../modules/supply/queries/events.ts';
import { nearestRecalls } from '../../../../modules/supply/queries/recall-answers.ts';
import { findRecallCandidates } from '../../../../modules/supply/queries/recall-candidates.ts';
import { walk } from '../../../../modules/supply/queries/trace.ts';
import { stockOf } from '../../../../modules/supply/queries/whereabouts.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { commission, inspect, pack, transform, unpack } from './event-builders.ts';
import { captureAll, uriOf } from './harness.ts';
import { amount, LOT, PALLET, SERIAL } from './ids.ts';
import { idIn, ledgerWith, range, recallOf } from './recall-searches.ts';

/** The number of look-ups in each step of a query. */
function stepsOf(events: readonly Bytes[], query: (reader: Reader) => Iterable<unknown>): number[] {
  const { reader } = ledgerWith(...events);
  const steps = [0];
  const counted =
    <A extends unknown[], R>(read: (...args: A) => R) =>
    (...args: A) => {
      steps[steps.length - 1]! += 1;
      return read(...args);
    };
  for (const _ of query({ get: counted(reader.get), list: counted(reader.list), listBack: counted(reader.listBack) }))
    steps.push(0);
  return steps;
}

const bottles = range(200).map(SERIAL);
const flour = (quantity: number) => [amount(LOT('flour'), quantity)];
const milled = commission(0, [], { quantityList: flour(999) });
const upstream = (id: string) => (reader: Reader) => walk(reader, uriOf(id), 'upstream', 1_000);

it.each([
  [
    'links to things that were reached already',
    [
      milled,
      ...range(100).map(i =>
        transform(i, [], [], { inputQuantityList: flour(1), outputQuantityList: [amount(LOT('A'), 1)] }),
      ),
    ],
    upstream(LOT('A')),
  ],
  ['things without contents', [commission(0, bottles), pack(1, PALLET(0), bottles)], upstream(PALLET(0))],
  [
    'recalled lots without items',
    [
      commission(0, ['https://id.gs1.org/01/04012345222227/10/A/21/1'], {
        quantityList: range(200).map(i => amount(LOT(`B${i}`), 1)),
      }),
      inspect(1, [], { disposition: 'recalled', quantityList: range(200).map(i => amount(LOT(`B${i}`))) }),
    ],
    (reader: Reader) => findRecallCandidates(reader, [uriOf(LOT('A'))], 0),
  ],
])('yields among %s', (_, events, query) => {
  expect(Math.max(...stepsOf(events, query))).toBeLessThan(150);
});

const cases = range(40, 10).map(PALLET);
const packedOneByOne = [
  milled,
  ...cases.flatMap((each, i) => [pack(i, each, [], { childQuantityList: flour(1) }), pack(i, PALLET(0), [each])]),
];

it('reads the history of a pallet once for all cases of a lot', () => {
  const steps = stepsOf(packedOneByOne, reader => eventsOf(reader, idIn(LOT('flour')), null, 1, true));
  expect(steps.length).toBeLessThan(10 * cases.length);
});

it('looks up where a pallet is once for all cases of a lot', () => {
  const [lookups] = stepsOf(packedOneByOne, reader => [stockOf(reader, uriOf(LOT('flour')))]);
  expect(lookups).toBeLessThan(2 * cases.length);
});

it('finds a recall in a container that is unpacked after any step', () => {
  const few = bottles.slice(0, 3);
  for (let steps = 0; ; steps++) {
    const ledger = ledgerWith(commission(0, few), pack(1, PALLET(0), few), recallOf(SERIAL(0)));
    const search = nearestRecalls(ledger.reader, [uriOf(PALLET(0))]);
    if (range(steps).some(() => search.next().done)) return;
    captureAll(ledger, [['acme', unpack(60, PALLET(0), [])]]);
    expect(runToCompletion(search)[0]).toMatch(/^contain(s|ed)$/);
  }
});

import { expect, it, vi } from 'vitest';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { createLotHistory } from '../../../../modules/supply/api/lot-history.ts';
import { type EventAnswer, eventsOf } from '../../../../modules/supply/queries/events.ts';
import { segment } from '../../../../modules/supply/rules/state-keys.ts';
import { commission, inspect, pack } from '../rules/event-builders.ts';
import { captureAll, uriOf } from '../rules/harness.ts';
import { amount, LOT, PALLET } from '../rules/ids.ts';
import { idIn, ledgerWith, range } from '../rules/recall-searches.ts';

const flour = (quantity: number) => [amount(LOT('flour'), quantity)];
const lot = idIn(LOT('flour'));

/** A lot in 30 cases, with 61 events. */
function setup() {
  const ledger = ledgerWith(
    commission(0, [], { quantityList: flour(999) }),
    ...range(30).flatMap(i => [pack(1, PALLET(i), [], { childQuantityList: flour(1) }), inspect(3 + i, [PALLET(i)])]),
  );
  const listBack = vi.fn(ledger.reader.listBack);
  const history = createLotHistory({ ...ledger.reader, listBack });
  const page = (cursor: string | null, limit: number) => runToCompletion(history(lot, cursor, limit));
  function readAll(limits: readonly number[]): EventAnswer[] {
    const events: EventAnswer[] = [];
    for (let i = 0, cursor: string | null = null; i === 0 || cursor !== null; i++) {
      const { items, next } = page(cursor, limits[i % limits.length]!);
      events.push(...items);
      cursor = next;
    }
    return events;
  }
  const expected = () => runToCompletion(eventsOf(ledger.reader, lot, null, 500, true)).items;
  const firstCase = `supply/history/${segment(uriOf(PALLET(0)))}/`;
  const walks = () => listBack.mock.calls.filter(([prefix]) => prefix === firstCase).length;
  return { ledger, page, readAll, expected, walks };
}

it.each([[1], [2], [60], [61], [1, 1, 16], [1, 1, 15], [3, 1, 40]])('lists every event once, case %#', (...limits) => {
  const { readAll, expected } = setup();
  expect(expected()).toHaveLength(61);
  expect(readAll(limits)).toEqual(expected());
});

it('walks the containers less often the more a reader has read', () => {
  const { readAll, walks } = setup();
  readAll([2]);
  expect(walks()).toBe(5);
});

it('a page can be read again, and after other readers have displaced what was read ahead', () => {
  const { page, expected, walks } = setup();
  const fourthPage = () => page(page(page(null, 2).next, 2).next, 2).next;
  const cursors = range(17).map(fourthPage);
  const before = walks();
  for (const i of [16, 16, 0]) expect(page(cursors[i]!, 2).items).toEqual(expected().slice(6, 8));
  expect(walks() - before).toBe(2);
});

it('a reader does not get what was read ahead for an earlier one', () => {
  const { ledger, page, readAll, expected } = setup();
  page(page(page(null, 5).next, 20).next, 5);
  captureAll(ledger, [['acme', inspect(2, [PALLET(1)])]]);
  expect(expected()).toHaveLength(62);
  expect(readAll([10])).toEqual(expected());
});

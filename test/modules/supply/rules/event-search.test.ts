import { expect, it, vi } from 'vitest';
import type { FoundEvent } from '../../../../client/api.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import {
  ALWAYS,
  type EventQuery,
  type SearchPosition,
  searchEvents,
} from '../../../../modules/supply/api/event-search.ts';
import { findEvents } from '../../../../modules/supply/api/find-events.ts';
import { foundEventRow } from '../../../../modules/supply/cli/format.ts';
import { eventIndex } from '../../../../modules/supply/indexes/event-index.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { alice, bob, transaction } from '../../../unit/ledger/fixtures.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import { declared, inspect, ship, transform } from './event-builders.ts';
import { at, event } from './harness.ts';
import { ACME, amount, BETA, DOCK, FOREIGN, FOREIGN_LOT, from, to } from './ids.ts';
import { captureOf, type StoredEvents, storedEvents } from './stored-events.ts';

const ANYTHING: EventQuery = {
  terms: [],
  conditions: [],
  happened: ALWAYS,
  recorded: ALWAYS,
  heights: null,
  declarations: false,
};
const ITEM = FOREIGN(1);
const hourOf = (time: number): number => (time - Date.parse(at(0))) / 3_600_000;
const order = (id: string) => ({
  bizTransactionList: [{ type: 'po', bizTransaction: `https://orders.example/${id}` }],
});

/** The hours of the events on a page, and the cursor of the next page. */
async function page(
  { reader }: StoredEvents,
  question: Partial<EventQuery>,
  limit = 500,
  next: SearchPosition | null = null,
) {
  const found = unwrap(
    await searchEvents(reader, { ...ANYTHING, ...question }, limit, next, event => event, unlimited),
  );
  return { hours: found.items.map(each => hourOf(each.content.time)), next: found.next };
}

async function all(ledger: StoredEvents, question: Partial<EventQuery>, limit = 500, between = async () => {}) {
  const hours: number[] = [];
  let next: SearchPosition | null = null;
  do {
    const found = await page(ledger, question, limit, next);
    hours.push(...found.hours);
    next = found.next;
    await between();
  } while (next !== null);
  return hours;
}

/** Records blocks with one event, with several, and with several events in one transaction. */
async function recordHours(ledger: StoredEvents): Promise<void> {
  await ledger.capture([inspect(1, [ITEM]), [inspect(2, [ITEM]), inspect(3, [ITEM]), inspect(4, [ITEM])]]);
  await ledger.record([transaction(alice, captureOf(...[5, 6, 7].map(hour => inspect(hour, [ITEM]))))]);
  await ledger.capture([[inspect(8, [ITEM]), inspect(9, [ITEM])]]);
}

it('runs few searches of a caller at a time, lets others pass, and ends those that are cancelled', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  await recordHours(ledger);
  const { promise: isReleased, resolve: release } = Promise.withResolvers<void>();
  const transactionsAt = vi.fn<typeof ledger.reader.transactionsAt>(async (...position) => {
    await isReleased;
    return ledger.reader.transactionsAt(...position);
  });
  const gone = new AbortController();
  const context = { ...unlimited, caller: 'greedy', signal: gone.signal, isCancelled: false };
  const searches = Array.from({ length: 50 }, () =>
    searchEvents({ ...ledger.reader, transactionsAt }, ANYTHING, 500, null, event => event, context),
  );
  await waitUntil(() => transactionsAt.mock.calls.length >= 2);
  expect(await all(ledger, {})).toHaveLength(9);
  context.isCancelled = true;
  gone.abort();
  release();
  expect((await Promise.all(searches)).filter(each => each.ok)).toEqual([]);
  expect(transactionsAt).toHaveBeenCalledTimes(2);
});

it('returns each event once in pages of any size, while new ones are recorded, and after a restart', async () => {
  const directory = temporaryDirectory();
  let ledger = await storedEvents(directory);
  await recordHours(ledger);
  const hours = [9, 8, 7, 6, 5, 4, 3, 2, 1];
  for (const limit of [1, 2, 3, 4, 9, 10]) expect(await all(ledger, {}, limit), `pages of ${limit}`).toEqual(hours);
  let hour = 9;
  expect(await all(ledger, {}, 2, async () => void (await ledger.capture([inspect(++hour, [ITEM])])))).toEqual(hours);
  const first = await page(ledger, {}, hour - 5);
  await ledger.close();
  ledger = await storedEvents(directory, ledger);
  expect((await page(ledger, {}, 500, first.next)).hours).toEqual([5, 4, 3, 2, 1]);
  await ledger.close();
});

it('finds events with a term of each list, even if they are far apart', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const events: Bytes[] = [];
  for (let hour = 1; hour <= 60; hour++) {
    const more = hour % 20 === 0 ? order(`PO-${hour}`) : {};
    events.push(inspect(hour, [FOREIGN(hour % 7)], more));
  }
  await ledger.capture(events);
  const thing = (serial: number) => `thing https://id.gs1.org/01/10614141073464/21/${serial}`;
  expect(await all(ledger, { terms: [['order PO-40']] })).toEqual([40]);
  expect(await all(ledger, { terms: [['order PO-40', 'order PO-20', 'order https://orders.example/PO-60']] })).toEqual([
    60, 40, 20,
  ]);
  expect(
    await all(ledger, {
      terms: [
        ['order PO-40', 'order PO-20'],
        [thing(6), thing(0)],
      ],
    }),
  ).toEqual([20]);
  expect(await all(ledger, { terms: [[thing(3)], [thing(4)]] })).toEqual([]);
  expect(await all(ledger, { terms: [['disposition x']] })).toEqual([]);
  const between = [Date.parse(at(10)), Date.parse(at(13))] as const;
  expect(await all(ledger, { happened: between })).toEqual([12, 11, 10]);
  expect(await all(ledger, { terms: [[thing(4)]], happened: between })).toEqual([11]);
  await ledger.close();
});

it('finds lots of any product by their number alone', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const lots = (number: string) => ['1', '2'].map(kind => `urn:epc:class:lgtin:0614141.00000${kind}.${number}`);
  const seen = (hour: number, epcClass: string) => event(hour, { quantityList: [amount(epcClass)] });
  const [first, second] = lots('A%2F1');
  await ledger.capture([seen(1, first!), seen(2, second!), seen(3, lots('A')[0]!)]);
  expect(await all(ledger, { terms: [['lot A/1']] })).toEqual([2, 1]);
  await ledger.close();
});

it('stops after a limited amount of work, and returns a cursor to continue', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  await recordHours(ledger);
  const recorded = vi.spyOn(ledger.reader, 'transactionsAt');
  for (const [size, last] of [
    [300, 501],
    [1024 * 1024, 1_492],
  ]) {
    const many = { transaction: { ...transaction(alice, []), size }, receipt: { succeeded: false } };
    recorded.mockImplementationOnce(
      async height => Array.from({ length: 1_500 }, (_, i) => ({ ...many, height, index: 1_500 - i })) as never,
    );
    expect(await page(ledger, {}), `transactions of ${size} bytes`).toEqual({ hours: [], next: [4, last, 0] });
  }
  // A long chain in which each block has an entry, but no event within the time range.
  const cursor = () => async (height: number) => ({ height, read: () => [] });
  vi.spyOn(ledger.reader, 'index').mockReturnValue({ from: 0, async written() {}, cursor });
  vi.spyOn(ledger.reader, 'status').mockReturnValue({ ...ledger.reader.status(), finalHeight: 9_999 });
  vi.spyOn(ledger.reader, 'heightAtTime').mockImplementation((time, low, high) => (time === 0 ? low : high));
  const empty = await page(ledger, {});
  expect(empty).toEqual({ hours: [], next: expect.any(Array) });
  expect(empty.next![0]).toBeGreaterThan(1);
  await ledger.close();
});

it('fills a page by the size of its events, however many were captured together', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const note = { 'example:note': 'x'.repeat(4_000) };
  const hours = Array.from({ length: 300 }, (_, i) => i + 1);
  const events = hours.map(hour => inspect(hour, [ITEM], note));
  for (let i = 0; i < events.length; i += 25)
    await ledger.record([transaction(alice, captureOf(...events.slice(i, i + 25)))]);
  expect((await page(ledger, {})).hours.length).toBeCloseTo((1024 * 1024) / events[0]!.length, -1);
  expect(await all(ledger, {})).toEqual(hours.toReversed());
  await ledger.close();
});

it('searches once for a repeated term', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  await recordHours(ledger);
  const events = ledger.store.index(eventIndex);
  const cursor = vi.spyOn(events, 'cursor');
  vi.spyOn(ledger.reader, 'index').mockReturnValue(events);
  const { hours } = await page(ledger, { terms: [Array<string>(64).fill('eventType ObjectEvent')] });
  expect(hours).toEqual([9, 8, 7, 6, 5, 4, 3, 2, 1]);
  expect(cursor).toHaveBeenCalledOnce();
  await ledger.close();
});

it('finds recalls without reading later events', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  await ledger.capture([
    inspect(1, [ITEM], { disposition: 'recalled' }),
    inspect(2, [ITEM], { persistentDisposition: { set: 'recalled' } }),
    inspect(3, [ITEM], { persistentDisposition: { unset: ['recalled'], set: ['damaged'] } }),
    ...[4, 5, 6, 7].map(hour => inspect(hour, [ITEM], { disposition: 'active' })),
  ]);
  const recorded = vi.spyOn(ledger.reader, 'transactionsAt');
  const recalled = ['disposition', 'persistentDisposition_set'].map(
    name => `${name} https://ref.gs1.org/cbv/Disp-recalled`,
  );
  expect(await all(ledger, { terms: [recalled] })).toEqual([2, 1]);
  expect(recorded).toHaveBeenCalledTimes(2);
  await ledger.close();
});

it('finds events by read point, by business location, or by either', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const [readPoint, bizLocation] = [{ id: DOCK }, { id: DOCK }];
  await ledger.capture([inspect(1, [ITEM], { readPoint }), inspect(2, [ITEM], { bizLocation }), inspect(3, [ITEM])]);
  const hours = async (filter: object) => {
    const answer = await findEvents(ledger.reader, ledger.supply).call({ epc: ITEM, ...filter }, unlimited);
    if (!answer.ok) throw new Error(answer.error.message);
    return (answer.value as { items: { eventTime: string }[] }).items.map(each => hourOf(Date.parse(each.eventTime)));
  };
  expect(await hours({ place: DOCK })).toEqual([2, 1]);
  expect(await hours({ readPoint: DOCK })).toEqual([1]);
  expect(await hours({ bizLocation: DOCK })).toEqual([2]);
  await ledger.close();
});

it('fills a page with the events of a member, or with void ones, although others are newer', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const wrong = inspect(2, [ITEM]);
  await ledger.capture([inspect(1, [ITEM]), wrong, declared(wrong)]);
  await ledger.capture([inspect(3, [ITEM]), inspect(4, [ITEM])], bob);
  const newest = async (filter: object) => {
    const answer = await findEvents(ledger.reader, ledger.supply).call({ ...filter, limit: 1 }, unlimited);
    if (!answer.ok) throw new Error(answer.error.message);
    return (answer.value as { items: FoundEvent[] }).items.map(each => hourOf(Date.parse(each.eventTime)));
  };
  expect(await newest({})).toEqual([4]);
  expect(await newest({ member: 'org0' })).toEqual([2]);
  expect(await newest({ void: true })).toEqual([2]);
  expect(await newest({ member: 'org0', void: false })).toEqual([1]);
  await ledger.close();
});

it('tells from whom and to whom things were shipped', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  await ledger.capture([ship(1, [ITEM], { ...from(ACME), ...to(BETA) })]);
  const answer = await findEvents(ledger.reader, ledger.supply).call({ bizStep: 'shipping' }, unlimited);
  const type = 'https://ref.gs1.org/cbv/SDT-possessing_party';
  expect(answer).toMatchObject({
    value: {
      items: [
        {
          sources: [{ type, id: 'https://id.gs1.org/417/4012345000054' }],
          destinations: [{ type, id: 'https://id.gs1.org/417/4000001000050' }],
        },
      ],
    },
  });
  await ledger.close();
});

it('tells what went into a transformation from what came out, even if that are thousands of things', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const bottles = Array.from({ length: 100 }, (_, i) => FOREIGN(i));
  const filled = transform(1, [], bottles, { inputQuantityList: [amount(FOREIGN_LOT('WINE'), 75, 'LTR')] });
  // Nobody can commission these ids, so the event is recorded without effect.
  await ledger.capture([declared(filled), filled]);
  const answer = await findEvents(ledger.reader, ledger.supply).call({ type: 'TransformationEvent' }, unlimited);
  const [found] = answer.ok ? (answer.value as { items: FoundEvent[] }).items : [];
  expect(found!.things.map(each => `${each.role} ${each.quantity}`)).toEqual([
    ...Array.from({ length: 9 }, () => 'output null'),
    'input 75',
  ]);
  expect(found!.thingsCount).toBe(101);
  expect(foundEventRow(found!)[2]).toMatch(/^\S+\/21\/0 from \S+\/10\/WINE 75 LTR and 99 more$/);
  await ledger.close();
});

it('ends a page of small events that each have many corrections', async () => {
  const ledger = await storedEvents(temporaryDirectory());
  const eventID = 'urn:example:correction';
  await ledger.capture(Array.from({ length: 100 }, (_, i) => inspect(1, [ITEM + i], { eventID })));
  const wrong = Array.from({ length: 200 }, (_, i) => inspect(100 + i, [ITEM]));
  await ledger.capture(wrong.map(each => [each, declared(each, { correctiveEventIDs: [eventID] })]));
  const answer = await findEvents(ledger.reader, ledger.supply).call({ void: true, limit: 500 }, unlimited);
  const { items, next } = unwrap(answer) as { items: FoundEvent[]; next: string | null };
  expect(items[0]!.correctedBy).toHaveLength(100);
  expect(items.length).toBeLessThan(wrong.length);
  expect(next).not.toBeNull();
  await ledger.close();
});

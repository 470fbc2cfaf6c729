import * as v from 'valibot';
import type { Page } from '../../../client/api.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import {
  type CallContext,
  consistencyParam,
  createPageLimiter,
  encodeCursor,
  findMember,
  type Method,
  memberIdText,
  method,
  PAGE_ITEMS_MAX,
  type PageRequest,
  pageObject,
  pageParams,
} from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { hashText, oneOf, text, type ValueOf } from '../../../server/schemas.ts';
import { type ConnectedStep, trace } from '../queries/connected-trace.ts';
import { eventsOf, eventsUnderId } from '../queries/events.ts';
import { contentsPage, inbound, inventory } from '../queries/inventory.ts';
import { countItems, type ItemAnswer, itemOf, type LotAnswer } from '../queries/item.ts';
import { thingsOfClass } from '../queries/keys.ts';
import { itemsWith, lotsNumbered, lotsWith } from '../queries/label-numbers.ts';
import { nearestRecalls } from '../queries/recall-answers.ts';
import { classUriOf, type Id } from '../rules/epcis/epc-id.ts';
import { issuerOf } from '../rules/items/registration.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { createLotHistory } from './lot-history.ts';
import { recallMethods, runLookup } from './recalls.ts';
import { epcText, eventObject, idText, itemObject, lotObject, stockLine, traceStep } from './schemas.ts';
import { chargeFor, LIST_COST, parseEpc, parseRecordedEpc, presentEvent, stateless } from './things.ts';
import {
  createWalkPager,
  createWalkPorts,
  WALK_COST,
  WALK_ERRORS,
  WALK_NOTE,
  WALKS,
  type WalkPorts,
} from './walk-pager.ts';

export function supplyMethods(reader: Reader): Method[] {
  const walks = createWalkPorts(reader, epc => parseRecordedEpc(reader, epc));
  return [
    getItem(reader),
    getEvents(reader),
    traceItem(reader, walks),
    ...recallMethods(walks),
    listItems(reader),
    listOfProduct(reader),
    findLots(reader),
    findItems(reader),
  ];
}

function presentItem(answer: ItemAnswer | LotAnswer): ValueOf<typeof itemObject> | ValueOf<typeof lotObject> {
  const alerts = answer.alerts.map(alert => ({ ...alert, time: formatTimestamp(alert.time) }));
  if (answer.type === 'lot') return { ...answer, alerts };
  const lastChange = { ...answer.lastChange, time: formatTimestamp(answer.lastChange.time) };
  return { ...answer, changedAt: formatTimestamp(answer.changedAt), lastChange, alerts };
}

const ITEMS_PER_CALL = 1_000;

/** A lot that only its items name. Nobody has commissioned it. */
const lotOfItems = ({ uri: id }: Id): LotAnswer => ({
  id,
  type: 'lot',
  origin: 'external',
  stock: [],
  stockIncomplete: false,
  alerts: [],
});

function getItem(reader: Reader): Method {
  return method({
    name: 'supply_getItem',
    summary:
      'Returns the state of an item or lot: where it is, which member is responsible for it, and which containers ' +
      'it is in.',
    cost: `1, and 1 more for every ${ITEMS_PER_CALL} items that are counted`,
    params: { epc: epcText, consistency: consistencyParam, includeItems: v.optional(v.boolean()) },
    result: v.union([itemObject, lotObject]),
    errors: ['NOT_FOUND', 'BAD_ID', 'BAD_CHECK_DIGIT', 'RATE_LIMITED'],
    work: 'call',
    *handler({ epc, includeItems }, context) {
      const id = parseEpc(epc);
      if (!id.ok) return id;
      const answer = itemOf(reader, id.value);
      if (!includeItems || id.value.level !== 'lot') return answer ? ok(presentItem(answer)) : err(stateless(id.value));
      const counted = yield* countItems(reader, id.value.uri);
      const count = counted.items.reduce((sum, { count }) => sum + count, 0);
      const limited = context.charge(Math.floor(count / ITEMS_PER_CALL));
      if (limited) return err(limited);
      if (answer === null && count === 0) return err(stateless(id.value));
      return ok({ ...presentItem(answer ?? lotOfItems(id.value)), ...counted });
    },
  });
}

function getEvents(reader: Reader): Method {
  const lotHistory = createLotHistory(reader);
  return method({
    name: 'supply_getEvents',
    summary:
      'Lists every event that names an id, newest first by event time, including void ones. With ' +
      '`includeContainers`, also lists what was observed of the containers that an item or lot was in at the time.',
    notes: [
      'The list is empty if no event names the id: there is no `NOT_FOUND`.',
      'Events that are recorded after the first page was read may be missing from the later pages.',
    ],
    cost: `1, or ${WALK_COST} for a lot with its containers`,
    params: { epc: epcText, includeContainers: v.optional(v.boolean()), ...pageParams },
    result: pageObject(eventObject),
    errors: ['BAD_ID', 'BAD_CHECK_DIGIT', 'RATE_LIMITED'],
    work: 'call',
    *handler({ epc, includeContainers, limit, cursor = null }, context) {
      const id = parseEpc(epc);
      if (!id.ok) return id;
      // A lot can have been in thousands of containers.
      const isWalk = includeContainers && id.value.level === 'lot';
      const limited = isWalk ? context.charge(WALK_COST - 1) : null;
      if (limited) return err(limited);
      const found = yield* isWalk
        ? lotHistory(id.value, cursor, limit)
        : eventsOf(reader, id.value, cursor, limit, includeContainers, createPageLimiter());
      return ok({ items: found.items.map(presentEvent), next: found.next && encodeCursor(found.next) });
    },
  });
}

function traceItem(reader: Reader, walks: WalkPorts): Method {
  const present = (step: ConnectedStep) => {
    const id = parseEpc(step.id);
    return { ...step, issuer: id.ok ? issuerOf(reader, id.value) : null };
  };
  const pages = {
    upstream: createWalkPager(walks, WALKS.backward, (reader, id) => trace(reader, id, 'upstream'), present),
    downstream: createWalkPager(walks, WALKS.forward, (reader, id) => trace(reader, id, 'downstream'), present),
  };
  return method({
    name: 'supply_trace',
    summary:
      'Lists what an item or lot was made of (upstream) or made into (downstream). Each thing follows the one that ' +
      'led to it.',
    notes: [
      '**The list is complete only if `next` is null.** A page ends after two seconds, even if it is empty. If ' +
        'there is more to search than a node does for one answer, the next page is refused with ' +
        '`RESPONSE_TOO_LARGE`: ask for the listed things one by one.',
      'Each thing is listed once. A pallet leads to its former contents in both directions. A machine leads to its ' +
        'parts upstream, and a part to the machines that it was in downstream.',
      WALK_NOTE,
    ],
    cost: String(WALK_COST),
    params: { epc: epcText, direction: oneOf('upstream', 'downstream'), ...pageParams },
    result: pageObject(traceStep),
    errors: WALK_ERRORS,
    handler: ({ direction, ...request }, context) => pages[direction](request, context),
  });
}

function listItems(reader: Reader): Method {
  return method({
    name: 'supply_listItems',
    summary:
      'Lists what a member holds (`holder`), what is in transit to it (`addressee`), or what is directly inside a ' +
      '`container`. Exactly one of them must be given. With `includeRecalls`, also says how the most direct recall ' +
      'concerns each thing.',
    notes: [
      '**A lot with the `quantity` null may be there in any amount, or not at all:** events moved some of it there ' +
        'without stating how much. The ledger cannot tell when all of it has left, so it stays in the list. Such ' +
        'lots come last, and a lot can be in both parts.',
      'Such a lot is no longer in transit to a member that has recorded a receipt of it without a quantity: it is ' +
        'then among what the member holds.',
    ],
    cost: `1, or ${WALK_COST} with recalls unless the page is empty`,
    example: { addressee: 'org0' },
    params: {
      holder: v.optional(memberIdText),
      addressee: v.optional(memberIdText),
      container: v.optional(epcText),
      includeRecalls: v.optional(v.boolean()),
      ...pageParams,
    },
    result: pageObject(stockLine),
    errors: ['NOT_FOUND', 'BAD_ID', 'BAD_CHECK_DIGIT', 'RATE_LIMITED'],
    async handler({ holder, addressee, container, includeRecalls, limit, cursor = null }, context) {
      const lists = { held: holder, transit: addressee, inside: container };
      const given = Object.entries(lists).filter(([, id]) => id !== undefined);
      const [place, id] = given[0] ?? [];
      if (given.length !== 1)
        return err(fault('INVALID_PARAMS', 'give exactly one of holder, addressee and container'));
      const page = listPage(reader, place as keyof typeof lists, id!, cursor, limit);
      if (!page.ok) return page;
      const { items } = page.value;
      const next = page.value.next && encodeCursor(page.value.next);
      if (!includeRecalls || items.length === 0) return ok({ items, next });
      const ids = items.map(item => item.id);
      const nearest = await runLookup(nearestRecalls(reader, ids), context);
      return nearest.ok
        ? ok({ items: items.map((item, i) => ({ ...item, recall: nearest.value[i]! })), next })
        : nearest;
    },
  });
}

/** Returns a page of what a member holds, of what is in transit to it, or of what is inside a container. */
function listPage(
  reader: Reader,
  place: 'held' | 'transit' | 'inside',
  memberOrContainer: string,
  cursor: string | null,
  limit: number,
): Result<Page<ValueOf<typeof stockLine>>, Fault> {
  if (place === 'inside') {
    const id = parseRecordedEpc(reader, memberOrContainer);
    return id.ok ? ok(contentsPage(reader, id.value.uri, cursor, limit)) : id;
  }
  const member = findMember(reader, memberOrContainer);
  const list = place === 'held' ? inventory : inbound;
  return member.ok ? ok(list(reader, member.value, cursor, limit)) : member;
}

function listOfProduct(reader: Reader): Method {
  return method({
    name: 'supply_listOfProduct',
    summary: 'Lists the lots of a product, and then its items.',
    example: { epc: 'urn:epc:idpat:sgtin:4012345.011111.*' },
    params: { epc: epcText, ...pageParams },
    result: pageObject(idText),
    errors: ['NOT_FOUND', 'BAD_ID', 'BAD_CHECK_DIGIT'],
    handler({ epc, limit, cursor = null }) {
      const id = parseRecordedEpc(reader, epc);
      if (!id.ok) return id;
      const found = [...thingsOfClass(reader, classUriOf(id.value.uri), cursor).take(limit + 1)];
      return ok({ items: found.slice(0, limit), next: found.length > limit ? encodeCursor(found[limit - 1]!) : null });
    },
  });
}

function findLots(reader: Reader): Method {
  return method({
    name: 'supply_findLots',
    summary:
      'Lists the lots of all products whose number contains a text, in any case and with any punctuation, for labels that are damaged; or ' +
      'with `exact`, those with exactly this number. A page can be short or empty without being the last.',
    cost: String(WALK_COST),
    example: { number: '0901' },
    params: { number: text('a part of a lot number', /^.{1,20}$/su), exact: v.optional(v.boolean()), ...pageParams },
    result: pageObject(idText),
    errors: ['RATE_LIMITED'],
    work: 'call',
    *handler(params, context) {
      return yield* searchByNumber(reader, params.exact ? lotsNumbered : lotsWith, params, context);
    },
  });
}

function findItems(reader: Reader): Method {
  return method({
    name: 'supply_findItems',
    summary:
      'Lists the items of all products that have exactly this serial number. A page can be short or empty without ' +
      'being the last.',
    cost: String(WALK_COST),
    example: { number: '9' },
    params: { number: text('a serial number', /^[!-~]{1,20}$/), ...pageParams },
    result: pageObject(idText),
    errors: ['RATE_LIMITED'],
    work: 'call',
    *handler(params, context) {
      return yield* searchByNumber(reader, itemsWith, params, context);
    },
  });
}

function* searchByNumber(
  reader: Reader,
  search: typeof lotsWith,
  { number, limit, cursor }: PageRequest & { readonly number: string },
  context: CallContext,
): Coroutine<Result<Page<string>, Fault>> {
  const limited = context.charge(WALK_COST - 1);
  if (limited) return err(limited);
  const { items, next } = yield* search(reader, number, cursor ?? null, limit);
  return ok({ items, next: next && encodeCursor(next) });
}

export function checkEventIds(reader: Reader): Method {
  return method({
    name: 'supply_checkEventIds',
    summary:
      'Returns for each of up to 500 `eventIDs` the hashes of the events that a member has captured under it, and ' +
      'has not taken back. A divided event has several.',
    cost: LIST_COST,
    example: { member: 'org0', eventIDs: ['urn:uuid:6f1c2b7e-0d54-4c1a-9a55-3f0e8b1d7c42'] },
    params: {
      member: memberIdText,
      eventIDs: v.pipe(
        v.array(text('an eventID', /^[!-~]{1,257}$/)),
        v.maxLength(PAGE_ITEMS_MAX),
        v.description('a list of at most 500 eventIDs'),
      ),
    },
    result: v.array(v.array(hashText)),
    errors: ['NOT_FOUND', 'RATE_LIMITED'],
    work: 'call',
    *handler({ member, eventIDs }, context) {
      const found = findMember(reader, member);
      if (!found.ok) return found;
      const limited = chargeFor(eventIDs, context);
      if (limited) return err(limited);
      const answers: (readonly Hash[])[] = [];
      for (const eventId of eventIDs) answers.push(yield* eventsUnderId(reader, found.value, eventId));
      return ok(answers);
    },
  });
}

import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { fault, refusalFault } from '../../../node/errors.ts';
import { createPageLimiter, formatTimestamp } from '../../../node/json.ts';
import { findMember, memberIdText } from '../../../node/rpc/accounts.ts';
import { type CallContext, type Method, method } from '../../../node/rpc/method.ts';
import {
  encodeCursor,
  PAGE_ITEMS_MAX,
  type PageRequest,
  pageObject,
  pageParams,
} from '../../../node/rpc/pagination.ts';
import { oneOf, text, type ValueOf } from '../../../node/rpc/schemas.ts';
import { runInTurn, runSteps } from '../../../node/rpc/work.ts';
import { parseScannedId } from '../rules/epcis/barcode.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { issuerOf } from '../rules/items/registration.ts';
import { type ConnectedStep, trace } from '../rules/queries/connected-trace.ts';
import { type EventAnswer, eventsOf } from '../rules/queries/events.ts';
import { contentsPage, inbound, inventory } from '../rules/queries/inventory.ts';
import { type ItemAnswer, isRecorded, itemOf, type LotAnswer } from '../rules/queries/item.ts';
import { itemsWith, lotsNumbered } from '../rules/queries/label-numbers.ts';
import { lotsWith } from '../rules/queries/lots.ts';
import type { Page, Reader } from '../rules/queries/reader.ts';
import { recall } from '../rules/queries/recall.ts';
import { nearestRecalls, type RecallAnswer, recallsOf } from '../rules/queries/recall-lookup.ts';
import { createLotHistory } from './lot-history.ts';
import {
  epcText,
  eventObject,
  idText,
  itemObject,
  lotObject,
  nearestRecall,
  recallObject,
  recallStep,
  stockLine,
  traceStep,
} from './schemas.ts';
import { createWalkPager, createWalkPorts, WALK_COST, WALK_ERRORS, type WalkPorts } from './walk-pager.ts';

const WALK_NOTE =
  'A node keeps a limited number of these lists between their pages. If it has to begin one again, or gets the ' +
  'cursor of another node, and events have changed the earlier pages, it answers `LIST_CHANGED`: discard those ' +
  'pages and begin again. `everyItem` of the client library does that up to twice.';

export function supplyMethods(reader: Reader): Method[] {
  const walks = createWalkPorts(reader, epc => parseRecordedEpc(reader, epc));
  return [
    getItem(reader),
    getEvents(reader),
    traceItem(reader, walks),
    recallItem(walks),
    getRecalls(walks),
    checkRecalls(reader),
    listItems(reader),
    findLots(reader),
    findItems(reader),
  ];
}

function presentItem(answer: ItemAnswer | LotAnswer): ValueOf<typeof itemObject> | ValueOf<typeof lotObject> {
  const alerts = answer.alerts.map(alert => ({ ...alert, time: formatTimestamp(alert.time) }));
  return answer.type === 'lot'
    ? { ...answer, alerts }
    : { ...answer, changedAt: formatTimestamp(answer.changedAt), alerts };
}

function getItem(reader: Reader): Method {
  return method({
    name: 'supply_getItem',
    summary:
      'Returns the state of an item or lot: where it is, which member is responsible for it, and which containers ' +
      'it is in.',
    params: { epc: epcText },
    result: v.union([itemObject, lotObject]),
    errors: ['NOT_FOUND', 'BAD_ID', 'BAD_CHECK_DIGIT'],
    handler({ epc }) {
      const id = parseEpc(epc);
      if (!id.ok) return id;
      const answer = itemOf(reader, id.value);
      return answer ? ok(presentItem(answer)) : err(stateless(id.value));
    },
  });
}

/** The form of a lot number, apart from characters that a shell interprets. */
const LOT_NUMBER = /^[\w./+-]{1,20}$/;

/** Parses an id in any spelling; BAD_ID or BAD_CHECK_DIGIT if it is not valid. */
function parseEpc(epc: string) {
  const id = parseScannedId(epc);
  if (id.ok) return id;
  const refused = refusalFault(id.error);
  if (refused.code !== 'BAD_ID') return err(refused);
  const lots = LOT_NUMBER.test(epc) ? `if it is a lot number, quorate supply lots ${epc} finds the id; otherwise ` : '';
  return err({
    ...refused,
    message: `${epc} is not an EPC, a GS1 Digital Link or the text of a label`,
    hint: lots + refused.hint,
  });
}

export const unrecorded = ({ uri }: Pick<Id, 'uri'>): Fault => fault('NOT_FOUND', `nothing is recorded of ${uri}`);

/** A NOT_FOUND fault for an id that has no state. A class has none: only its lots and items are somewhere. */
const stateless = (id: Id): Fault =>
  id.level === 'class'
    ? fault('NOT_FOUND', `${id.uri} is a class of products: only its lots and items have records`, {
        hint: 'ask for one of its lots or items: supply_recall, or quorate supply recall, lists them',
      })
    : unrecorded(id);

/**
 * Parses an id, and returns NOT_FOUND if nothing is recorded about it. Without this check, a mistyped id would get an
 * empty list.
 */
function parseRecordedEpc(reader: Reader, epc: string): Result<Id, Fault> {
  const id = parseEpc(epc);
  return !id.ok || isRecorded(reader, id.value) ? id : err(unrecorded(id.value));
}

export const presentEvent = ({
  alias: clientEventID,
  void: voidedBy,
  ...event
}: EventAnswer): ValueOf<typeof eventObject> => ({
  ...event,
  clientEventID,
  voidedBy,
  eventTime: formatTimestamp(event.eventTime),
  recordTime: formatTimestamp(event.recordTime),
});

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
    upstream: createWalkPager(walks, 'backwardWalk', (reader, id) => trace(reader, id, 'upstream'), present),
    downstream: createWalkPager(walks, 'forwardWalk', (reader, id) => trace(reader, id, 'downstream'), present),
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

function recallItem(walks: WalkPorts): Method {
  return method({
    name: 'supply_recall',
    summary:
      'Lists everything that a bad item, lot, class or container affects, and where it is now: what was made from ' +
      'it, belongs to it, was in it or was packed with it.',
    notes: [
      '**The list is complete only if `next` is null.** A page ends after two seconds, even if it is empty. If the ' +
        'next page is refused with `RESPONSE_TOO_LARGE`, more things may be affected: ask for the recall of each ' +
        'listed lot.',
      '**Recall** what has the reason `bad` (the thing that you asked about), `madeFrom` (a bad thing), ' +
        '`belongsTo` (a bad lot or class) or `wasIn` (a bad container). Everything that follows from these is ' +
        'listed.',
      '**Inspect** what has the reason `contained` (a container that a bad thing was in, one around that at the ' +
        'time, or a product that it is a part of), `packedWith` (in the same container at the same time) or ' +
        '`perhapsMadeFrom` (made from the class of a bad thing after that existed, by an event that names no lot). ' +
        'These are not followed: if one is bad too, ask for its own recall.',
      '`perhapsStandsFor` is the class that such an event names instead of the bad thing. It only shows why things ' +
        'are listed.',
      'If a member declares an input of a transformation an error, the products that it had recorded by then ' +
        'remain in the recall, because they may have been delivered. They become `void` once an administrator of ' +
        'another member declares the same error.',
      'An amount of a lot cannot be told from the rest. If some of it was in a bad container, all of it is listed. ' +
        'A reusable crate brings in everything that was ever in it.',
      'For things that are bad only because they were in a bad container, nothing is listed as `contained` or ' +
        '`packedWith`.',
      'If a member made more than 10,000 things that would be `perhapsMadeFrom` one class, only the recall of the ' +
        'class itself lists them. `stockIncomplete` of the class is then true.',
      'For a bad lot, unverified claims come after everything else that is bad: items that were admitted to the ' +
        'lot, and products of members that never had any of the lot, as far as is recorded.',
      WALK_NOTE,
    ],
    cost: String(WALK_COST),
    params: { epc: epcText, ...pageParams },
    result: pageObject(recallStep),
    errors: WALK_ERRORS,
    handler: createWalkPager(walks, 'wideWalk', recall, step => step),
  });
}

function getRecalls(walks: WalkPorts): Method {
  const present = ({ event, ...recall }: RecallAnswer) => {
    const { container: _, ...shown } = presentEvent(event);
    return { ...recall, event: shown };
  };
  return method({
    name: 'supply_getRecalls',
    summary:
      'Lists every recall that concerns an item or lot: of the thing itself, its lot or class, its containers, ' +
      'contents or ingredients, and for a lot also of its items. An empty list means that no recall is recorded.',
    notes: [
      '**An empty answer means that no recall is recorded only if `next` is null.** If there is more to search ' +
        'than a node does for one answer, it returns `RESPONSE_TOO_LARGE`. Events that are recorded after the first ' +
        'page has begun may be missing: ask again without a cursor.',
      '`concern` says what the recalled thing is to yours: `itself`, `itsLot` or `itsClass`; `wasIn`, a container ' +
        'that it was in at any time; or `madeFrom`, something that it was made from in any number of steps, or the ' +
        'lot or a container of that. These cover everything for which `supply_recall` of the recalled thing lists ' +
        'yours as bad.',
      '`contains`: something that is in it or built into it now, at any depth, or that concerns such a thing in ' +
        'one of those ways. A lot that was packed without a quantity counts as being in it, even if it was unpacked ' +
        'since. `contained`: the same for what was packed into it in the past. `itemsOfIt`: something that concerns ' +
        'an item of your lot.',
      '`perhaps`: a lot or item of the class that you asked about; or of a class that the thing was made from, if ' +
        'no event names the lot that was used and the recalled thing existed by then. These come last.',
      'Recalls that are `unconfirmed` follow all others.',
      'An event recalls a thing if its `disposition` is `recalled`, or if it sets `recalled` as a ' +
        '`persistentDisposition`, whoever recorded it and whichever disposition the thing had later.',
      'The recall ends if the member that recorded the event declares it an error, or records one with a later ' +
        '`eventTime` that unsets `recalled` as `persistentDisposition` of the same item, lot or class. If several ' +
        'members recorded the event, each ends the recall only for itself. An administrator who declares it an error ' +
        'ends it for all.',
      'You can ask about a lot that no event names, such as the lot number on a bottle, if its items are recorded. ' +
        'The search starts from the recalls, so the size of the lot rarely matters. It fails if recalls concern ' +
        'more than about 5,000 of its items one by one (those found by then are returned first), if 50,000 items of ' +
        'the product were recalled one by one, or after 300,000 steps.',
      'That search takes a few steps for each container, ingredient and transformation to which any recall leads, ' +
        'even an ended one, for each such item of the same product, and for each item of the lot that has contents. ' +
        'If other lots of the product are recalled, it also takes one for each item of those or of this lot, ' +
        'whichever are fewer.',
      'A search also fails after 50,000 steps through what a thing was made from and packed in. Inputs, ' +
        'transformations and containers to which no recall leads count an eighth, and those behind them not at all, ' +
        'as long as following all recalls takes at most 100,000 steps. So it can miss a recall that is many ' +
        'thousands of reworked batches back, and says so with the same error.',
      'Of a reused crate or pallet, only the trips with the goods are read. A crate itself is concerned by all ' +
        'that it has held, so its search follows each such lot to which a recall leads into all its other crates. ' +
        'Once a crate has been in recalled containers more than eight times, those are all its lots.',
      WALK_NOTE,
    ],
    cost: String(WALK_COST),
    params: { epc: epcText, ...pageParams },
    result: pageObject(recallObject),
    errors: WALK_ERRORS,
    // Callers take an empty page for the answer that nothing is recalled.
    handler: createWalkPager(walks, 'check', recallsOf, present, Number.POSITIVE_INFINITY),
  });
}

/** Charges the caller for a look-up of recalls, and runs that in its turn. */
async function runLookup<T>(steps: Coroutine<T>, context: CallContext): Promise<Result<T, Fault>> {
  const limited = context.charge(WALK_COST - 1);
  return limited ? err(limited) : runInTurn('check', context, () => runSteps('check', context, steps));
}

function checkRecalls(reader: Reader): Method {
  function* check(epcs: readonly string[]): Coroutine<ValueOf<typeof nearestRecall>[]> {
    const uris: (string | null)[] = [];
    for (const epc of epcs) {
      const id = parseRecordedEpc(reader, epc);
      uris.push(id.ok ? id.value.uri : null);
      yield;
    }
    const recorded = uris.filter(uri => uri !== null);
    const nearest = (yield* nearestRecalls(reader, recorded)).values();
    return uris.map(uri => (uri === null ? 'unknown' : nearest.next().value!));
  }
  return method({
    name: 'supply_checkRecalls',
    summary: 'Says for each of up to 500 items or lots how the most direct recall concerns it, in the order of `epcs`.',
    notes: [
      'Each answer is the first `concern` that `supply_getRecalls` would return, `unconfirmed` if that ' +
        'recall rests on a flagged event, `none` or `unknown`. **Only `none` means that no recall is recorded.**',
      'The things share the search effort of one answer. `unknown` means that a thing needs more, such as the ' +
        'hundredth full pallet of a product that is partly recalled, or that its id is wrong or not recorded: ask ' +
        'for its recalls alone.',
    ],
    cost: String(WALK_COST),
    params: { epcs: v.pipe(v.array(epcText), v.maxLength(PAGE_ITEMS_MAX), v.description('a list of at most 500 ids')) },
    result: v.array(nearestRecall),
    errors: ['RATE_LIMITED'],
    handler: ({ epcs }, context) => runLookup(check(epcs), context),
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

function findLots(reader: Reader): Method {
  return method({
    name: 'supply_findLots',
    summary:
      'Lists the lots of all products whose number contains a text, in any case, for labels that are damaged; or ' +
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

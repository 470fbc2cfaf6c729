/** The methods about recalls: what one affects, and which concern a thing. */

import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import {
  type CallContext,
  consistencyParam,
  type Method,
  method,
  PAGE_ITEMS_MAX,
  pageObject,
  pageParams,
  runInTurn,
  runSteps,
} from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { note, text, type ValueOf } from '../../../server/schemas.ts';
import { recall, recallByEvent } from '../queries/recall.ts';
import {
  type EndedRecall,
  endedRecallsOf,
  nearestRecalls,
  type RecallAnswer,
  recallsOf,
} from '../queries/recall-answers.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { hashUri, parseEventHash } from '../rules/epcis/event-hash.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { endedRecallObject, epcText, nearestRecall, recallObject, recallStep } from './schemas.ts';
import { parseRecordedEpc, presentRecord } from './things.ts';
import { createWalkPager, WALK_COST, WALK_ERRORS, WALK_NOTE, WALKS, type WalkPorts } from './walk-pager.ts';

export const recallMethods = (walks: WalkPorts): Method[] => [
  recallItem(walks),
  getRecalls(walks),
  getEndedRecalls(walks),
  checkRecalls(walks.reader),
];

function recallItem(walks: WalkPorts): Method {
  const ofThing = createWalkPager(walks, WALKS.wide, recall, step => step);
  function parse(text: string): Result<Pick<Id, 'uri'>, Fault> {
    const hash = parseEventHash(text);
    if (hash !== null && eventRecords.get(walks.reader, hash) !== null) return ok({ uri: hashUri(hash) });
    return err(fault('NOT_FOUND', `no event has the hash ${text}`));
  }
  const begin = (reader: Reader, { uri }: Pick<Id, 'uri'>) => recallByEvent(reader, parseEventHash(uri)!);
  const ofEvent = createWalkPager({ ...walks, parse }, WALKS.wide, begin, step => step);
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
    example: { epc: 'urn:epc:id:sgtin:4012345.011111.9' },
    params: {
      epc: v.optional(epcText),
      ...pageParams,
      consistency: consistencyParam,
      event: v.optional(
        note(
          'Instead of `epc`: all things that this event recalls are bad, except those whose recall has ended.',
          text('the hash of an event, or its URI', /^.{1,512}$/su),
        ),
      ),
    },
    result: pageObject(recallStep),
    errors: WALK_ERRORS,
    handler({ epc, event, ...request }, context) {
      if ((epc === undefined) === (event === undefined))
        return err(fault('INVALID_PARAMS', 'give exactly one of epc and event'));
      return (event === undefined ? ofThing : ofEvent)({ ...request, epc: event ?? epc! }, context);
    },
  });
}

function getRecalls(walks: WalkPorts): Method {
  const present = (recall: RecallAnswer) => ({ ...recall, event: presentRecord(recall.event) });
  return method({
    name: 'supply_getRecalls',
    summary:
      'Lists every recall that concerns an item, lot or product: of the thing itself, its lot or class, its containers, ' +
      'contents or ingredients, and also of its items or lots. An empty list means that no recall is in force.',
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
        'an item of your lot, or a lot or item of your product. `allItems`: the same, if the maker of your lot has ' +
        'recorded it as items, and recalls concern each of them. For tens of thousands of items, that can remain `itemsOfIt`.',
      '`perhaps`: a lot or item of a class that the thing was made from, if ' +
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
    handler: createWalkPager(walks, WALKS.check, recallsOf, present, Number.POSITIVE_INFINITY),
  });
}

function getEndedRecalls(walks: WalkPorts): Method {
  const present = ({ event, end, ...recall }: EndedRecall): ValueOf<typeof endedRecallObject> => ({
    ...recall,
    event: presentRecord(event),
    end: { ...end, time: formatTimestamp(end.time) },
  });
  return method({
    name: 'supply_getEndedRecalls',
    summary:
      'Lists the recalls that `supply_getRecalls` would return if they had not ended or been declared errors, each ' +
      'with its end.',
    notes: [WALK_NOTE],
    cost: String(WALK_COST),
    params: { epc: epcText, ...pageParams },
    result: pageObject(endedRecallObject),
    errors: WALK_ERRORS,
    handler: createWalkPager(walks, WALKS.check, endedRecallsOf, present, Number.POSITIVE_INFINITY),
  });
}

/** Charges the caller for a look-up of recalls, and runs that in its turn. */
export async function runLookup<T>(steps: Coroutine<T>, context: CallContext): Promise<Result<T, Fault>> {
  const limited = context.charge(WALK_COST - 1);
  return limited ? err(limited) : runInTurn(WALKS.check, context, () => runSteps(WALKS.check, context, steps));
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

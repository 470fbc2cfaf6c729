/** The values of the `supply_…` methods. */
import * as v from 'valibot';
import { memberText } from '../../../node/module.ts';
import {
  annotated,
  countNumber,
  extended,
  hashText,
  heightNumber,
  named,
  note,
  nullable,
  oneOf,
  showing,
  text,
  textLike,
  timeText,
  transactionIdText,
} from '../../../server/schemas.ts';
import { REASONS } from '../queries/recall.ts';
import { CONCERNS } from '../queries/recall-answers.ts';
import { ORIGINS } from '../rules/items/item.ts';

export const epcText = showing(
  'urn:epc:id:sgtin:4012345.011111.9',
  text('an id as a URN or GS1 Digital Link', /^.{1,512}$/su),
);
/** The canonical URI of a thing or a place. */
export const idText = annotated(v.string(), { kind: 'id', example: 'https://id.gs1.org/01/04012345111118/21/9' });
export const textOrNull = nullable(v.string());
export const idOrNull = showing(null, nullable(idText));
const eventOrNull = showing(null, nullable(hashText));

const whereaboutsObject = named(
  'Whereabouts',
  'Where a thing is. At which of its places a member keeps it is only in the events, as `bizLocation`.',
  v.object({
    status: note(
      '`leftNetwork`: it has left the supply chain, such as by a sale. `unknown`: its GS1 prefix belongs to no ' +
        'member, and no member has stated to have received it.',
      oneOf('held', 'inside', 'transit', 'leftNetwork', 'consumed', 'decommissioned', 'unknown'),
    ),
    member: note('The member that is responsible for it.', nullable(memberText)),
    to: note('The recipient, while it is in transit.', showing(null, nullable(memberText))),
    container: idOrNull,
  }),
);

const stockObject = named(
  'Stock',
  'An amount of a lot in one place. Each container is a place of its own.',
  extended(whereaboutsObject, {
    quantity: note(
      'A decimal number. null where events brought some of the lot without stating how much, or sold more than was ' +
        'there: nobody knows how much is left, and whoever has passed it on is still listed.',
      textOrNull,
    ),
    unit: note('null for pieces.', textOrNull),
  }),
);

const alertObject = named(
  'SupplyAlert',
  'A possible error that was noticed when an event was recorded.',
  v.object({
    reason: note('docs/reference/modules/supply.md lists the reasons.', v.string()),
    member: note('The member to ask about it.', memberText),
    event: note('The event that raised the alert.', hashText),
    time: note('When that event was recorded.', timeText),
  }),
);

const alerts = note(
  'The last alert for each reason and member, newest first, without those of events that were declared errors.',
  showing([], v.array(alertObject)),
);

export const itemObject = named(
  'ItemState',
  'The state of an item.',
  v.object({
    id: idText,
    type: v.literal('item'),
    origin: oneOf(...ORIGINS),
    where: whereaboutsObject,
    containers: note('The containers around it, the innermost first.', showing([], v.array(idText))),
    lot: idOrNull,
    lastEvent: note('The event that last changed its state.', hashText),
    changedAt: timeText,
    lastChange: note(
      'The last change of the item, or of a `container` around it, with which it has moved.',
      v.object({ event: hashText, time: timeText, container: idOrNull }),
    ),
    alerts,
  }),
);

export const lotObject = named(
  'LotState',
  'The state of a lot.',
  v.object({
    id: idText,
    type: v.literal('lot'),
    origin: oneOf(...ORIGINS),
    stock: v.array(stockObject),
    stockIncomplete: note(
      'Whether the lot is or was in more than about 1,000 places, so that there may be more of it in others. ' +
        'Containers are read last: everybody who has, used or sold some of it outside of containers is listed.',
      v.boolean(),
    ),
    items: v.optional(
      note(
        'With `includeItems`: who has how many of its items. These are not in `stock`.',
        v.array(extended(whereaboutsObject, { count: countNumber })),
      ),
    ),
    itemsIncomplete: v.optional(
      note('Whether only the first 20,000 items were counted. `supply_recall` lists all.', v.boolean()),
    ),
    alerts,
  }),
);

export const eventRecordObject = named(
  'SupplyEventRecord',
  'An EPCIS event, and what the ledger records about it.',
  v.object({
    hash: hashText,
    eventID: note('The URI of the hash (RFC 6920); null for opening stock, which is not an event.', textOrNull),
    type: textLike('ObjectEvent'),
    action: showing('OBSERVE', textOrNull),
    bizStep: showing('https://ref.gs1.org/cbv/BizStep-shipping', textOrNull),
    disposition: textOrNull,
    eventTime: timeText,
    recordTime: timeText,
    member: note('The member that recorded the event.', memberText),
    height: heightNumber,
    transaction: transactionIdText,
    clientEventID: note('The `eventID` that the event was captured with, if that is not its hash.', textOrNull),
    voidedBy: note('The declaration that the event is an error; null if it counts.', eventOrNull),
    correctedBy: note('The events that replace this one, if it is void.', showing([], v.array(hashText))),
    attestedBy: note('Other members that recorded the same event.', showing([], v.array(memberText))),
    unconfirmed: note(
      'Whether it is flagged: only a claim of the member, which has moved no custody and no quantity. In a ' +
        'history, also whether the thing was in `container` only according to a flagged event.',
      v.boolean(),
    ),
    conflict: note(
      'The refusal that a flagged event would have got.',
      showing(null, nullable(v.object({ code: textLike('NOT_SHIPPED'), concerns: v.string() }))),
    ),
  }),
);

export const eventObject = named(
  'SupplyEvent',
  'An event in the history of a thing.',
  extended(eventRecordObject, {
    container: note('The container that the event names instead of the thing itself.', idOrNull),
  }),
);

const isVoid = note(
  'Whether only events that were declared errors lead to the thing. It is then listed at the end, and not followed.',
  v.boolean(),
);

const unconfirmed = note(
  'Whether the way to the thing has a flagged event, which is only the claim of a member.',
  v.boolean(),
);

export const traceStep = named(
  'TraceStep',
  'One thing in a trace of what something was made of, or made into.',
  v.object({
    id: idText,
    issuer: note('The member whose GS1 prefix the id has: it made the thing, or had it made.', nullable(memberText)),
    depth: note('The number of steps from the thing that the trace started with.', showing(0, countNumber)),
    reachedFrom: note('The thing that led to this one.', idOrNull),
    alsoReachedFrom: note(
      'Other things on the same page that lead to it directly, such as several ingredients of one product. If ' +
        'things on the page were made from thousands of others, some may be missing.',
      showing([], v.array(idText)),
    ),
    relation: note(
      'How `reachedFrom` leads to it. `transformed`: by a transformation. `lot`: as an item of a lot, a lot or ' +
        'item of a class, or upstream the lot of an item. `inside`: it was in the other thing. `around`: the other ' +
        'was built into it, by an AssociationEvent.',
      oneOf('start', 'transformed', 'lot', 'inside', 'around'),
    ),
    transformation: textOrNull,
    event: eventOrNull,
    void: isVoid,
    unconfirmed,
  }),
);

export const recallStep = named(
  'RecallStep',
  'One thing that a recall concerns, and where it is.',
  v.object({
    id: idText,
    reason: note(
      'How it is related to `reachedFrom`. The notes of `supply_recall` say what follows from that.',
      oneOf(...REASONS),
    ),
    reachedFrom: note('The thing that brought this one into the recall; null for the recalled thing itself.', idOrNull),
    event: eventOrNull,
    void: isVoid,
    unconfirmed,
    lot: note(
      'The lot of an item, which has to be on the recall notice; null if it is not known, or this is no item.',
      idOrNull,
    ),
    where: note('Where an item is; null for a lot.', nullable(whereaboutsObject)),
    stock: note('Where how much of a lot is; empty for an item.', showing([], v.array(stockObject))),
    stockIncomplete: note(
      'As in `LotState`. For a class: whether more was perhaps made from it than is listed.',
      v.boolean(),
    ),
  }),
);

export const recallObject = named(
  'Recall',
  'A recall, and how it concerns the thing that was asked about.',
  v.object({
    id: note('The recalled thing.', idText),
    concern: note('How the two are related. The notes of `supply_getRecalls` explain each.', oneOf(...CONCERNS)),
    members: note(
      'The members that still state that it is recalled, the owner of its GS1 prefix first.',
      v.array(memberText),
    ),
    event: note('The event in which the first of these members recalled it.', eventRecordObject),
    unconfirmed: note(
      'Whether that event is flagged, or every way from the recalled thing to yours has a flagged event.',
      v.boolean(),
    ),
  }),
);

export const endedRecallObject = named(
  'EndedRecall',
  'A recall that has ended, and how it concerned the thing that was asked about.',
  v.object({
    id: note('The thing that was recalled.', idText),
    concern: oneOf(...CONCERNS),
    event: note('The last event that recalled it.', eventRecordObject),
    end: v.object({
      how: note('`declaredError`: that event was declared an error.', oneOf('ended', 'declaredError')),
      member: memberText,
      time: note('The event time of the end, or when the declaration was recorded.', timeText),
      transaction: transactionIdText,
    }),
  }),
);

export const nearestRecall = oneOf('none', 'unknown', 'unconfirmed', ...CONCERNS);

export const stockLine = named(
  'StockLine',
  'An item, or an amount of a lot, in a list of stock.',
  v.object({
    id: idText,
    type: oneOf('item', 'lot'),
    quantity: note('null for an item, and for a lot of which nobody knows how much is there.', textOrNull),
    unit: textOrNull,
    contents: note('How many things are directly inside an item, if it is a container.', showing(0, countNumber)),
    from: v.optional(note('The member that shipped it, if it is in transit.', memberText)),
    to: v.optional(note('The member that it was shipped to; null if any member may receive it.', nullable(memberText))),
    recall: v.optional(note('With `includeRecalls`: what `supply_checkRecalls` says of it.', nearestRecall)),
  }),
);

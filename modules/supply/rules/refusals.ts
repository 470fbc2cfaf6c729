import type { LedgerModule } from '../../../ledger/module/module.ts';
import { type Refusal, refuse } from '../../../ledger/module/operation.ts';

/**
 * Every code with which this module refuses an operation, and what it means. The codes are part of the protocol: codes
 * can be added, but not renamed.
 */
export const REFUSALS = {
  NOT_YET_SUPPORTED: 'commitments are reserved for a later version; capture the event itself',
  EVENT_TOO_LARGE:
    'the event is longer than limits.eventBytesMax, changes too much at once, or repeats a long namespace in many ' +
    'values: split its lists into several events with the same time, or use a shorter namespace',
  BAD_JSON: 'not strict JSON: see the reason and its offset',
  UNKNOWN_CONTEXT:
    'a context or prefix that is not built in: define its terms inside @context, which must also include the EPCIS ' +
    'context',
  BAD_CONTEXT: 'an inline context in a form that is not supported, or one that redefines a GS1 name',
  BAD_IGNORE_FIELD: 'only namespaced fields outside the GS1 vocabularies may be left out of the hash',
  UNKNOWN_EVENT_TYPE: 'not one of the five event types of EPCIS 2.0',
  BAD_EVENT:
    'a field is missing, unknown, or has the wrong form; a field of your own needs a prefix that is declared in ' +
    '@context',
  BAD_TIME: 'not an RFC 3339 time with a time zone, from 1970 on',
  BAD_ID:
    'not a URI of at most 256 ASCII characters (400 if % and ~ count as three), not a valid GS1 key, or a class ' +
    'where an instance is required',
  BAD_CHECK_DIGIT: 'the check digit of the key is wrong',
  BAD_QUANTITY: 'the number is negative, too large, or has too many decimal places',
  EVENT_IN_FUTURE: 'eventTime is more than five minutes after the time of the block',
  EVENT_ID_TAKEN:
    'the member has recorded another event under this eventID: to correct that one, first declare it an error, ' +
    'unchanged (quorate supply retract); if this is a further event, give it an eventID of its own',
  EVENT_OUT_OF_ORDER:
    'eventTime is before the last change of the item, or before any of the lot was there; the named event made ' +
    'that change',
  NOT_AUTHORISED: 'the account lacks the role "commission"',
  NOT_YOUR_PREFIX:
    'the id is not under a prefix that belongs to the member or is delegated to it: compare its digits with the label',
  ALREADY_COMMISSIONED: 'the id was already commissioned or admitted',
  NOT_COMMISSIONED:
    "the id is under a member's prefix, but was never commissioned or admitted: first its maker must commission " +
    'it, or the member that held it before must admit it',
  DECOMMISSIONED: 'the id was decommissioned: it can still be observed, but not changed',
  CONSUMED: 'the id was used up in a transformation: it can still be observed, but not changed',
  NOT_HOLDER: 'the id is in the custody of another member, which has to ship it first',
  IN_TRANSIT: 'the id was shipped and not yet received: receive it, or cancel the shipment with void_shipping',
  SOLD: 'the id was sold: only its seller or its maker can receive it back; if it turns up elsewhere, it may be a copy',
  NOT_ADDRESSED_TO_YOU: 'the id was shipped to another member',
  NOT_SHIPPED:
    'the id is not in transit: it was never shipped, or was already received; capture this event again after the ' +
    'holder has recorded the shipment',
  AMBIGUOUS_DESTINATION: 'the event names two destinations of the same type: name only the one that receives the goods',
  INSIDE_CONTAINER: 'the id is inside a container: act on the container, or take the id out first',
  NOT_INSIDE: 'the id is not inside this parent',
  CONTAINER_NOT_EMPTY: 'the id still has contents: take them out first',
  CONTAINER_FULL: 'the container has the maximum number of members: use nested containers',
  CONTAINER_TOO_DEEP: 'too many containers would be nested inside each other',
  CONTAINER_CYCLE: 'a container cannot be inside itself',
  INSUFFICIENT_QUANTITY:
    'the event moves more of the lot than is there: check the place, the unit, and whether the amount was recorded ' +
    'before; a receipt from outside the network must name its source',
  TOO_MANY_SHIPPERS:
    '256 members have shipped some of the lot to one receiver, and it is still in transit: receive it, or cancel ' +
    'shipments with void_shipping',
  NOT_RECORDER: 'only the recording member or an administrator may declare the event an error',
  ALREADY_ADMITTED:
    'a transaction can admit stock only once: put all of it into one operation, or the rest into another transaction',
  LOT_ADMITTED:
    'the member has admitted this lot before: to correct the amount, retract that admission first; admit further ' +
    'stock of the lot in a file of its own, with a name in --once',
  NOT_ADMITTED: 'the transaction with this id admitted no opening stock',
  EVENT_HAS_DEPENDANTS: 'later events depend on this one: declare those errors first, newest first',
  MASTER_DATA_TOO_LARGE:
    'a member can record 32 KiB of master data for an id, with up to 1,000 attributes and 1,000 children: leave out ' +
    'some, or replace what is recorded',
} as const satisfies Record<string, string>;

export type RefusalCode = keyof typeof REFUSALS;

/** What `concerns` holds, for the codes where it is not the id in its canonical form. ⟨…⟩ is a placeholder. */
const CONCERNS: Readonly<Record<string, string>> = {
  NOT_YET_SUPPORTED: 'the commitment',
  EVENT_TOO_LARGE:
    '`⟨its bytes⟩ of ⟨eventBytesMax⟩ bytes`; `more than ⟨524,288 + 28 for each byte⟩ characters to sort`; `⟨n⟩ ' +
    'changes`, n entries that `supply/effects` would have; `more than 1000 things of others`; or `more than 10000 ' +
    'pairs of lots and parties`',
  BAD_JSON: '`⟨fault⟩ at ⟨offset⟩`: see SPEC.md',
  UNKNOWN_CONTEXT: 'the URL or the name; `@context is missing`; `the EPCIS context is missing`',
  BAD_CONTEXT: 'see modules/supply/spec/refusals.md',
  BAD_IGNORE_FIELD: 'the field',
  UNKNOWN_EVENT_TYPE: 'the type; nothing where it is no text',
  BAD_EVENT: 'see modules/supply/spec/refusals.md',
  BAD_TIME: '`⟨at⟩: ⟨text⟩`',
  BAD_ID: '`⟨at⟩: ⟨id as written⟩`, `⟨at⟩: ⟨id⟩ names a class`, `⟨at⟩: ⟨id⟩ names an instance`',
  BAD_CHECK_DIGIT: 'the id as written',
  BAD_QUANTITY: '`⟨at⟩`; in `supply.admit` the quantity as written',
  EVENT_IN_FUTURE: 'the event hash; in `supply.admit` the transaction id',
  EVENT_ID_TAKEN: 'the hash of the other event',
  EVENT_OUT_OF_ORDER: 'the hash of the record that changed it last',
  ALREADY_COMMISSIONED: 'the id; in `supply.admit` also the lot that an instance names',
  NOT_SHIPPED: 'the id; where void_shipping finds nothing to cancel, the first that the event names, or nothing',
  AMBIGUOUS_DESTINATION: 'the second of them in ascending order',
  CONTAINER_FULL: 'the container',
  CONTAINER_TOO_DEEP: 'what is put in',
  CONTAINER_CYCLE: 'what is put in',
  NOT_RECORDER: 'the event hash',
  ALREADY_ADMITTED: 'the transaction id',
  NOT_ADMITTED: 'the id',
  EVENT_HAS_DEPENDANTS:
    'their hashes with a space between, in the order in which `supply/effects` has what they changed',
  NOT_AUTHORISED: "the id; in `supply.admit` the sender's address",
} satisfies Partial<Record<RefusalCode, string>>;

export const refusals: LedgerModule['refusals'] = Object.fromEntries(
  Object.entries(REFUSALS).map(([code, text]) => [
    code,
    { text, concerns: CONCERNS[code] ?? 'the id in its canonical form' },
  ]),
);

/**
 * The reasons of `supply.alert` events, which report what looks wrong about an event that is recorded all the same. A
 * code of {@link REFUSALS} is also used as a reason, if a change of the thing would have been refused with it.
 */
export const ALERTS = {
  OTHER_LOT:
    'the id was already known to belong to another lot: check the label; if its maker named this lot, a recall of ' +
    'either lot finds the id',
  TOO_EARLY: 'according to the records, less of the lot was there at the time of the event: check the event times',
  FROM_OUTSIDE:
    'the id had been shipped to a party outside the network: ask the member that shipped it whether it was passed on',
  DISPUTED:
    'two members report having the id, and nobody has registered its prefix: look for the item itself, because one ' +
    'may be a copy; the member that does not have it should declare its receipt an error',
  ADMITTED:
    'the id, or some of the lot, was admitted as opening stock by a member other than its maker: ask that member ' +
    'where it came from; if the admission is wrong, an administrator can retract it',
  RECALLED: 'that member recalled the id, its lot or its class: quorate supply item shows the event',
  STOLEN: 'that member reported the id as stolen: ask before you trade it',
  DESTROYED: 'that member reported the id as destroyed: this may be a copy',
  EXPIRED: 'the expiration date of the id has passed, or that member reported it as expired',
  NO_DESTINATION:
    'the shipment names no destination, so any member can receive it: cancel it with void_shipping, and ship again ' +
    'to a possessing party',
  MISSING:
    'the receipt does not list everything that the container is known to hold, but all of it counts as received: ' +
    'take out what did not arrive, and ask the member that packed it',
  IN_PIECES:
    'the lot is there in pieces, because a quantity without a unit was recorded: if it has a unit, retract that ' +
    'event and this one, and capture both again: that one with its unit, this one with a more precise eventTime',
  SURPLUS: 'more of the lot was received than was shipped, by at most a twentieth: compare the scales',
} as const satisfies Record<string, string>;

export type AlertReason = RefusalCode | keyof typeof ALERTS;

/** Maximum number of characters in `concerns`, which must fit into `CONCERNS_BYTES_MAX` of a receipt. */
const CONCERNS_MAX = 1_000;

/** Refuses an operation. `concerns` is hashed with the receipt, so never change the texts that callers pass. */
export const refusal = (code: RefusalCode, concerns: string): Refusal => refuse(code, concerns.slice(0, CONCERNS_MAX));

/** Calls `check` for each item in order, and returns the first refusal. Null if there is none. */
export function firstRefusal<T>(items: Iterable<T>, check: (item: T) => Refusal | null): Refusal | null {
  for (const item of items) {
    const refused = check(item);
    if (refused !== null) return refused;
  }
  return null;
}

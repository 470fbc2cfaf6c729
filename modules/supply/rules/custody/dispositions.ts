/**
 * Warnings about things that should not be traded: recalled, stolen, destroyed or expired. A member that ships,
 * receives or sells such a thing gets an alert, but its event is recorded.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { Context, ModuleState } from '../../../../ledger/module/operation.ts';
import { TRANSACTION_WEIGHT_LIMITED } from '../../../../ledger/rules-version.ts';
import { bool, list, oneOf, option, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, memberId, timestamp } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { classUriOf, digitsOf, type Id } from '../epcis/epc-id.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { destroyed, expired, recalled, stolen } from '../epcis/vocabulary.ts';
import { contentsOf, eachContent } from '../items/contents.ts';
import { itemLot, items, outermostPlace } from '../items/item.ts';
import { custodianOf } from '../items/place.ts';
import { issuerOf, statedLot, withStatedLot } from '../items/registration.ts';
import { isVoid, vouchesFor } from '../record.ts';
import { segment, thingOfPath } from '../state-keys.ts';
import { dispositionSubjects } from './recalls.ts';

const REASONS = ['RECALLED', 'STOLEN', 'DESTROYED', 'EXPIRED'] as const;
type Reason = (typeof REASONS)[number];

const DISPOSITIONS: readonly (readonly [disposition: string, reason: Reason])[] = [
  [recalled, 'RECALLED'],
  [stolen, 'STOLEN'],
  [destroyed, 'DESTROYED'],
  [expired, 'EXPIRED'],
];

/** What a member states about a thing in an event. */
interface Statement {
  readonly reason: Reason;
  readonly member: MemberId;
  readonly event: Hash;
  /** Whether the member asserts the reason; false: it withdraws an earlier statement. */
  readonly isAsserted: boolean;
}

interface Condition {
  /** When the expiration date has passed, in UTC, and the event that stated the date. */
  readonly expires: { readonly at: Millis; readonly event: Hash } | null;
  /** Oldest first. */
  readonly statements: readonly Statement[];
}

/** Statements kept per thing. Beyond this the oldest is dropped, but none by its maker or custodian. */
const STATEMENTS_MAX = 32;
const UNKNOWN: Condition = { expires: null, statements: [] };

/** The condition of an item, a lot or a class. */
export const conditions = entry(
  struct<Condition>({
    expires: option(struct<{ at: Millis; event: Hash }>({ at: timestamp, event: hash })),
    statements: list(
      struct<Statement>({ reason: oneOf(REASONS), member: memberId, event: hash, isAsserted: bool }),
      STATEMENTS_MAX,
    ),
  }),
  (uri: string) => `supply/condition/${segment(uri)}`,
);

const reasonsIn = (dispositions: readonly (string | null)[]): readonly Reason[] =>
  DISPOSITIONS.filter(([word]) => dispositions.includes(word)).map(([, reason]) => reason);

/** The warnings that the event itself states. */
const statedReasons = ({ disposition, persistentDisposition: { set } }: EpcisEvent): readonly Reason[] =>
  reasonsIn([disposition, ...set]);

export function storeDispositions({ state, sender: { member } }: Context, event: EpcisEvent): void {
  const stated = statedReasons(event);
  const withdrawn = reasonsIn(event.persistentDisposition.unset).filter(reason => !stated.includes(reason));
  if (stated.length + withdrawn.length === 0) return;
  for (const uri of dispositionSubjects(event)) {
    const known = conditions.get(state, uri) ?? UNKNOWN;
    let { statements } = known;
    for (const reason of [...stated, ...withdrawn]) {
      const own = statements.filter(statement => statement.member === member && statement.reason === reason);
      // Keep the previous statement of this member: it counts again if this event is declared an error.
      const before = own.findLast(statement => vouchesFor(state, member, statement.event));
      const isAsserted = stated.includes(reason);
      if (own.some(statement => statement.event === event.hash) || (!isAsserted && before === undefined)) continue;
      const others = statements.filter(statement => statement === before || !own.includes(statement));
      statements = [...others, { reason, member, event: event.hash, isAsserted }];
    }
    if (statements !== known.statements)
      conditions.set(state, { ...known, statements: withoutOldest(state, uri, statements) }, uri);
  }
}

/** Drops statements beyond the limit, see {@link STATEMENTS_MAX}. */
function withoutOldest(state: ModuleState, uri: string, statements: readonly Statement[]): readonly Statement[] {
  if (statements.length <= STATEMENTS_MAX) return statements;
  const place = items.get(state, uri)?.place;
  const protectedMembers = [
    issuerOf(state, { digits: digitsOf(uri) }),
    place === undefined ? null : custodianOf(outermostPlace(state, place)),
  ];
  const others = statements.filter(({ member }) => !protectedMembers.includes(member));
  const oldest = others.slice(0, statements.length - STATEMENTS_MAX);
  return statements.filter(statement => !oldest.includes(statement));
}

/**
 * Stores the expiration date of the things in an event, as their maker states it. Under an unregistered prefix, where
 * anybody may state one, the first counts.
 */
export function storeExpiry(state: ModuleState, event: EpcisEvent): void {
  const { expires: at } = event;
  if (at === null) return;
  const things = [...event.epcs, ...event.outputs].map(id => statedLot(id, event) ?? id.uri);
  const amounts = [...event.quantities, ...event.outputQuantities].map(
    quantity => withStatedLot(quantity, event).class.uri,
  );
  for (const uri of new Set([...things, ...amounts])) {
    const known = conditions.get(state, uri) ?? UNKNOWN;
    const isKnown = known.expires !== null && !isVoid(state, known.expires.event);
    if (isKnown && issuerOf(state, { digits: digitsOf(uri) }) === null) continue;
    conditions.set(state, { ...known, expires: { at, event: event.hash } }, uri);
  }
}

interface Warning {
  readonly reason: Reason;
  /** The member that states it; undefined: the expiration date. */
  readonly member: MemberId | undefined;
}

/** The warnings that apply to a thing: the latest valid statement of each member, and the expiration date. */
function warningsIn({ state, eventTime }: SupplyContext, { expires, statements }: Condition): readonly Warning[] {
  const decided = new Set<string>();
  const found: Warning[] = [];
  for (const { reason, member, event, isAsserted } of statements.toReversed()) {
    const key = `${reason} ${member}`;
    if (decided.has(key) || !vouchesFor(state, member, event)) continue;
    decided.add(key);
    if (isAsserted) found.push({ reason, member });
  }
  // Oldest first, so that the alert names the member that stated it first. Otherwise a member could make itself the
  // contact by repeating a statement.
  found.reverse();
  const hasExpired = expires !== null && eventTime >= expires.at && !isVoid(state, expires.event);
  return hasExpired ? [...found, { reason: 'EXPIRED', member: undefined }] : found;
}

/** Logistic units and returnable assets, which serve as containers. */
const CONTAINER = /^https:\/\/id\.gs1\.org\/(?:00|8003)\//;

/** What was last put into a container. Null: the id is no container, or it is empty. */
function lastIn({ state }: SupplyContext, container: string): string | null {
  const first = CONTAINER.test(container) ? contentsOf(state, container).first : null;
  return first === null ? null : thingOfPath(first).uri;
}

/** Bounds what one event reads: it can name full containers in a few bytes. */
const CONTENTS_CHECKED_MAX = 100;
/**
 * Alerts per reason and member about things inside containers. Each changes the state, and any member can state
 * something about all of them: without a limit, the event would be refused because it changes too much.
 */
const CONTENTS_ALERTS_MAX = 10;
/**
 * No further contents are checked after this many statements about them. Other members decide how many there are and
 * what their events weigh: without a limit, they could make a container too heavy to move.
 */
const CONTENTS_STATEMENTS_MAX = 4_000;

/**
 * The things that were last put into the named containers, an equal number for each, and on each level what was last
 * put into those: most cartons hold a single lot.
 */
function* contentsToCheck(context: SupplyContext, named: readonly string[]): Generator<string, void> {
  const containers = named.filter(uri => CONTAINER.test(uri));
  const share = Math.ceil(CONTENTS_CHECKED_MAX / containers.length);
  for (const container of containers)
    for (const { uri } of eachContent(context.state, container).take(share))
      for (let thing: string | null = uri; thing !== null; thing = lastIn(context, thing)) yield thing;
}

/**
 * Raises an alert for each warning that applies to what an event moves: to a named thing, its lot or its class, and to
 * things inside the containers among them. Inside containers, one thing stands for all of its lot.
 */
export function alertConditions(context: SupplyContext, event: EpcisEvent, named: readonly Id[]): void {
  // Other members decide how much this reads, and whether there is a trial. Twice as much could exceed the limit.
  if (context.isTrial) return;
  const stated = statedReasons(event);
  let statementCount = 0;
  function warningsOf(uri: string): readonly Warning[] {
    const condition = conditions.get(context.state, uri) ?? UNKNOWN;
    statementCount += condition.statements.length;
    return warningsIn(context, condition);
  }
  const warningsByKind = new Map<string, readonly Warning[]>();
  const ofKind = (uri: string): readonly Warning[] => {
    const found = warningsByKind.get(uri) ?? warningsOf(uri);
    warningsByKind.set(uri, found);
    return found;
  };
  const kindsOf = (thing: string, lotInLink: string | null): readonly string[] =>
    [itemLot(context.state, thing), lotInLink, classUriOf(thing)].filter(uri => uri !== null);
  /** The first warning for each reason: about the thing itself, its lot, or its class. */
  function warningsFor(thing: string, kinds: readonly string[]): readonly Warning[] {
    const all = [...warningsOf(thing), ...kinds.flatMap(ofKind)];
    const firsts = REASONS.map(reason => all.find(statement => statement.reason === reason));
    return firsts.filter(first => first !== undefined && !stated.includes(first.reason)) as readonly Warning[];
  }

  const checked = new Set<string>();
  for (const { uri, lot } of [...named, ...event.quantities.map(quantity => quantity.class)]) {
    checked.add(uri);
    for (const { reason, member } of warningsFor(uri, kindsOf(uri, lot))) context.alert(uri, reason, member);
  }
  const alertsByOrigin = new Map<string, number>();
  const isLimited = context.rulesVersion >= TRANSACTION_WEIGHT_LIMITED;
  statementCount = 0;
  for (const thing of contentsToCheck(context, [...checked])) {
    if (isLimited && statementCount >= CONTENTS_STATEMENTS_MAX) return;
    if (checked.has(thing)) continue;
    const kinds = kindsOf(thing, null).filter(kind => !checked.has(kind));
    for (const each of [thing, ...kinds]) checked.add(each);
    for (const { reason, member } of warningsFor(thing, kinds)) {
      const origin = `${reason} ${member}`;
      const count = alertsByOrigin.get(origin) ?? 0;
      alertsByOrigin.set(origin, count + 1);
      if (count < CONTENTS_ALERTS_MAX) context.alert(thing, reason, member);
    }
  }
}

/**
 * Error declarations. An event with an `errorDeclaration` voids the event with the same hash and reverts its effects.
 * It is refused while later records depend on them.
 */

import { entry } from '../../../ledger/module/entry.ts';
import type { Context, ModuleState, Refusal } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId } from '../../../ledger/types/ids.ts';
import { addDecimals, type Decimal, subtractDecimals, ZERO } from './epcis/decimal.ts';
import type { EpcisEvent } from './epcis/event.ts';
import { item } from './items/item.ts';
import { type JournalEntry, journalEntries } from './journal.ts';
import { pendingAcceptance } from './lots/acceptance.ts';
import { total } from './lots/arrivals.ts';
import { balance, updateShippers } from './lots/balances.ts';
import { revertAdded } from './lots/surplus.ts';
import { declarationRecords, type EventRecord, eventRecords, recordMetadata } from './record.ts';
import { refusal } from './refusals.ts';
import { thingOfPath } from './state-keys.ts';

/**
 * Declarations that were recorded before their event, by the member whose event they void. `*`: declared by an
 * administrator, which voids the event of any member.
 */
export const declared = entry(hash, (event: Hash, member: MemberId | '*') => `supply/declared/${event}/${member}`);

/** The declaration that voids an event of this member even before it is recorded; null: none. */
export const declaredBefore = (state: StateReader, event: Hash, member: MemberId): Hash | null =>
  declared.get(state, event, '*') ?? declared.get(state, event, member);

/**
 * Whether an event was declared an error by its recorder but by no administrator. For other members that recorded the
 * same event, it still happened.
 */
export function isVoidedByRecorder(state: StateReader, event: Hash): boolean {
  const declaration = eventRecords.get(state, event)?.void ?? null;
  return declaration !== null && declarationRecords.get(state, event, declaration)?.administrator === false;
}

/** Applies the sender's declaration of `event`, whose record is `original`. For `passOn` see {@link voidRecord}. */
export function applyDeclaration(
  context: Context,
  event: EpcisEvent,
  original: EventRecord | null,
  passOn: () => boolean,
): Refusal | null {
  const { state, sender } = context;
  const declaration = event.declaration!.hash;
  const administrator = sender.roles.includes('administer');
  if (original === null) {
    declared.set(state, declaration, event.hash, administrator ? '*' : sender.member);
    return null;
  }
  return voidRecord(context, original, event.hash, declaration, passOn);
}

/**
 * Voids a record and reverts its effects, if the sender recorded it or is an administrator. An administrator's
 * declaration replaces that of the recorder.
 *
 * `passOn` hands the event over to another member that recorded the same, and returns whether there is one. The event
 * is then not void: only its first recorder has withdrawn it.
 */
export function voidRecord(
  context: Context,
  original: EventRecord,
  record: Hash,
  declaration: Hash,
  passOn = (): boolean => false,
): Refusal | null {
  const { state, sender, emit } = context;
  const administrator = sender.roles.includes('administer');
  if (original.member !== sender.member && !administrator) return refusal('NOT_RECORDER', record);
  const refused = original.void === null ? revert(state, record) : null;
  if (refused !== null) return refused;
  if (original.void === null && !administrator && passOn()) return null;
  if (original.void === null || administrator) eventRecords.set(state, { ...original, void: declaration }, record);
  if (original.void === null) emit('supply.voided', { hash: record, declaration });
  return null;
}

export function storeDeclaration(context: Context, event: EpcisEvent): void {
  const { hash: declaration, correctives } = event.declaration!;
  const administrator = context.sender.roles.includes('administer');
  declarationRecords.set(
    context.state,
    { ...recordMetadata(context), administrator, correctives },
    event.hash,
    declaration,
  );
}

/** A refusal names at most this many dependent records. Declaring those errors reveals the next ones. */
const DEPENDANTS_SHOWN_MAX = 10;

/**
 * The record that last changed a state entry. Null for entries that always change together with one that has this
 * information.
 */
function changedBy(key: string, value: Uint8Array): Hash | null {
  if (key.startsWith('supply/item/')) return decodeTrusted(item, value).changed;
  if (key.startsWith('supply/balance/')) return decodeTrusted(balance, value).changed;
  if (key.startsWith('supply/toAccept/')) return decodeTrusted(pendingAcceptance, value).changed;
  if (key.startsWith('supply/uncounted/')) return decodeTrusted(hash, value);
  return null;
}

/** Reverts the effects of a record, or refuses and names the later records that have changed the same state entries. */
function revert(state: ModuleState, record: Hash): Refusal | null {
  const effects = journalEntries.get(state, record) ?? [];
  const dependants = new Set<Hash>();
  for (const { key } of effects) {
    const value = state.get(key);
    const changer = value === null ? null : changedBy(key, value);
    if (changer !== null && changer !== record) dependants.add(changer);
  }
  if (dependants.size > 0) {
    return refusal('EVENT_HAS_DEPENDANTS', [...dependants].slice(0, DEPENDANTS_SHOWN_MAX).join(' '));
  }
  for (const [path, added] of addedBy(state, effects)) revertAdded(state, thingOfPath(path), added, record);
  for (const { key, before } of effects) {
    state.set(key, before);
    const refused = restoreShipper(state, key, before);
    if (refused !== null) return refused;
  }
  journalEntries.set(state, null, record);
  return null;
}

const BALANCE = /^supply\/balance\/([^/]+\/[^/]+)\/(.+)$/;

/**
 * How much a record added to the sum of a lot's balances over all places, for each stock that it moved, by the path of
 * the stock.
 */
function addedBy(state: ModuleState, effects: readonly JournalEntry[]): ReadonlyMap<string, Decimal> {
  const amountIn = (value: Uint8Array | null) =>
    value === null ? ZERO : total(decodeTrusted(balance, value).arrivals);
  const moved = effects.flatMap(({ key, before }) => {
    const path = BALANCE.exec(key)?.[1];
    return path === undefined ? [] : [{ path, now: amountIn(state.get(key)), before: amountIn(before) }];
  });
  const added = new Map<string, Decimal>();
  for (const { path, now } of moved) added.set(path, addDecimals(added.get(path) ?? ZERO, now));
  for (const { path, before } of moved) added.set(path, subtractDecimals(added.get(path)!, before)!);
  return added;
}

/** The list of shippers is derived from the balances, so it is updated with them. */
function restoreShipper(state: ModuleState, key: string, before: Uint8Array | null): Refusal | null {
  const [, path, place] = BALANCE.exec(key) ?? [];
  if (path === undefined) return null;
  const stock = thingOfPath(path);
  assert(stock.type === 'lot', 'a balance of an item');
  const present = before !== null && decodeTrusted(balance, before).arrivals.length > 0;
  return updateShippers(state, stock, place!, present);
}

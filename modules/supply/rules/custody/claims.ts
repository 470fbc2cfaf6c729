/**
 * Claims of members to items that the ledger records as held by another member.
 *
 * Nobody can vouch for an item whose prefix no member has registered. If a second member reports having received such
 * an item, it gets a claim: both members may act on the item from then on, and an alert informs each of them. So a
 * member that has the item is not locked out by another that merely copied its number. In the same way, the maker of an
 * item gets a claim if another member had admitted the item as opening stock.
 *
 * A claim can be used once. Otherwise its owner could take back what it has sold.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import { option, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, memberId } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { digitsOf, type Id } from '../epcis/epc-id.ts';
import { type Item, outermostPlace } from '../items/item.ts';
import { custodianOf, isSold } from '../items/place.ts';
import { issuerOf } from '../items/registration.ts';
import { isVoid } from '../record.ts';
import { segment } from '../state-keys.ts';

/** A member's claim to an item that another member has. It does not count once `record` is void. */
interface Claim {
  readonly record: Hash;
  /** The record in which the owner used the claim. Null: still open; also open again if that record is void. */
  readonly ended: Hash | null;
}

export const claims = entry(
  struct<Claim>({ record: hash, ended: option(hash) }),
  (uri: string, member: MemberId) => `supply/claim/${segment(uri)}/${member}`,
);

/** The member that admitted an item as opening stock. */
export const admitters = entry(memberId, (uri: string) => `supply/admitter/${segment(uri)}`);

/** Records a claim of `member`, by default the signer. */
export const claim = (context: SupplyContext, uri: string, member: MemberId = context.member): void =>
  claims.set(context.state, { record: context.recordHash, ended: null }, uri, member);

/** Whether a member has claimed an item, in a record that is still valid. Includes claims that are used up. */
export function hasClaimed(state: StateReader, member: MemberId, uri: string): boolean {
  const found = claims.get(state, uri, member);
  return found !== null && !isVoid(state, found.record);
}

/**
 * Whether the signer has an open claim to an item. Items that were commissioned on this ledger cannot be claimed. Under
 * a registered prefix, only members that may issue its ids have claims.
 */
export function hasOpenClaim(context: SupplyContext, { uri, digits }: Id, { origin }: Item): boolean {
  if (origin === 'commissioned' || !hasClaimed(context.state, context.member, uri)) return false;
  const { ended } = claims.get(context.state, uri, context.member)!;
  if (ended !== null && !isVoid(context.state, ended)) return false;
  return (
    issuerOf(context.state, { digits }) === null || mayIssue(context.state, context.member, digits!, context.blockTime)
  );
}

/** Marks the signer's claim as used by this record. */
export const endClaim = (context: SupplyContext, uri: string): void =>
  claims.set(
    context.state,
    { ...claims.get(context.state, uri, context.member)!, ended: context.recordHash },
    uri,
    context.member,
  );

/**
 * The member whose records contradict that the signer receives an item under an unregistered prefix: it holds, sold,
 * consumed or decommissioned the item, or shipped it to a third member. Null: there is no such member.
 */
export function conflictingHolder(context: SupplyContext, id: Id, { origin, place }: Item): MemberId | null {
  if (origin === 'commissioned' || issuerOf(context.state, id) !== null) return null;
  if (place.type === 'left' && !isSold(place)) return null;
  const outermost = outermostPlace(context.state, place);
  if (outermost.type === 'transit' && (outermost.to === null || outermost.to === context.member)) return null;
  const member = custodianOf(outermost);
  return member === context.member ? null : member;
}

/** Gives `claimant` a claim to an item that `other` has, or had until this record, and raises an alert. */
export function dispute(
  context: SupplyContext,
  uri: string,
  other: MemberId,
  claimant: MemberId = context.member,
): void {
  claim(context, uri, claimant);
  context.alert(uri, 'DISPUTED', other);
}

/**
 * Raises an alert if an item is known only because another member admitted it, that member may not issue such ids, and
 * the maker has not claimed the item.
 */
export function alertIfAdmitted(context: SupplyContext, uri: string, { origin }: Item): void {
  if (origin !== 'admitted') return;
  const admitter = admitters.get(context.state, uri);
  const digits = digitsOf(uri);
  const maker = issuerOf(context.state, { digits });
  if (admitter === null || admitter === context.member || maker === null) return;
  if (!mayIssue(context.state, admitter, digits!, context.blockTime) && !hasClaimed(context.state, maker, uri))
    context.alert(uri, 'ADMITTED', admitter);
}

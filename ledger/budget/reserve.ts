/** What a member can still do once its budget is spent: suspend, vote and replace keys. */

import type { OperationDefinition, Sender } from '../module/operation.ts';
import { isRepresentative } from '../system/members/permissions.ts';
import { decodeInPlace } from '../types/codec.ts';
import type { Operation } from '../types/transaction.ts';
import type { DailyUse } from './use.ts';

/** For each account and day, so that a stolen key can use up only its own. */
export const ACCOUNT_RESERVE_BYTES = 64 * 1024;
/** For all accounts of a member, which can have any number of them. */
export const MEMBER_RESERVE_BYTES = 16 * 1024 * 1024;

/**
 * Ordinary accounts, such as those of customers, stop at half, so that any number of them cannot keep a manager out. A
 * manager can add accounts like its own, so an administrator, which only a vote makes, does not depend on the total.
 */
function memberReserveFor(roles: Sender['roles']): number {
  if (roles.includes('administer')) return Number.POSITIVE_INFINITY;
  return isRepresentative(roles) ? MEMBER_RESERVE_BYTES : MEMBER_RESERVE_BYTES / 2;
}

export const hasReserveLeft = (use: DailyUse, { address, member, roles }: Sender): boolean =>
  use.ofMember(member).reserveBytes < memberReserveFor(roles) && use.reserveBytesOf(address) < ACCOUNT_RESERVE_BYTES;

/** Whether all operations may use the reserve, except for an idempotency key in front of them. */
export function mayUseReserve(
  definitions: ReadonlyMap<string, OperationDefinition>,
  operations: readonly Operation[],
  { address }: Sender,
): boolean {
  const usesReserve = ({ kind }: Operation): boolean => definitions.get(kind)?.usesReserve === true;
  const first = operations[0]!;
  if (!operations.slice(1).every(usesReserve)) return false;
  if (usesReserve(first)) return true;
  const definition = definitions.get(first.kind);
  if (operations.length === 1 || definition?.isIdempotencyKey === undefined) return false;
  const payload = decodeInPlace(definition.schema, first.payload);
  return payload.ok && definition.isIdempotencyKey(payload.value, address);
}

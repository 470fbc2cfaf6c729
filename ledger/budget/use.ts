/** What members have made every node store on a day (docs/protocol/transactions.md, "The budget"). */

import { entry } from '../module/entry.ts';
import type { ModuleState, OperationDefinition, Sender } from '../module/operation.ts';
import type { StateReader } from '../state/overlay.ts';
import { isRepresentative } from '../system/members/permissions.ts';
import type { Address } from '../types/address.ts';
import { decodeInPlace, struct, uint } from '../types/codec.ts';
import type { MemberId, Millis } from '../types/ids.ts';
import type { Operation } from '../types/transaction.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

/** The number of the UTC day. */
const dayOf = (time: Millis): number => Math.floor(time / DAY_MS);

/** When the day after that of `time` begins. */
export const nextDayAt = (time: Millis): Millis => (dayOf(time) + 1) * DAY_MS;

export interface MemberUse {
  readonly day: number;
  readonly bytes: number;
  /** What its accounts have drawn from the reserve. It is no part of `bytes`. */
  readonly reserveBytes: number;
}

interface AccountUse {
  readonly day: number;
  readonly reserveBytes: number;
}

export const MEMBER_USE_PREFIX = 'transactions/use/';

export const memberUses = entry(
  struct<MemberUse>({ day: uint(), bytes: uint(), reserveBytes: uint() }),
  (member: MemberId) => MEMBER_USE_PREFIX + member,
);

const accountUses = entry(
  struct<AccountUse>({ day: uint(), reserveBytes: uint() }),
  (account: Address) => `transactions/reserve/${account}`,
);

/** The use on one day, as a state has it, and as the transactions of a block on top of it add to it. */
export class DailyUse {
  readonly #state: StateReader;
  readonly #day: number;
  readonly #members = new Map<MemberId, { bytes: number; reserveBytes: number; isChanged: boolean }>();
  /** Only the accounts that have drawn on the reserve in this block. */
  #accounts: Map<Address, number> | null = null;

  /** `state` must not change, and must not be the block's overlay, where reads have a weight. */
  constructor(state: StateReader, time: Millis) {
    this.#state = state;
    this.#day = dayOf(time);
  }

  ofMember(member: MemberId): Omit<MemberUse, 'day'> {
    return this.#totalsOf(member);
  }

  reserveBytesOf(account: Address): number {
    const counted = this.#accounts?.get(account);
    if (counted !== undefined) return counted;
    const stored = accountUses.get(this.#state, account);
    return stored?.day === this.#day ? stored.reserveBytes : 0;
  }

  /** Counts a recorded transaction: against the budget while something is left of it, otherwise against the reserve. */
  charge({ member, address }: Sender, bytes: number, bytesPerDay: number): void {
    const totals = this.#totalsOf(member);
    totals.isChanged = true;
    if (totals.bytes < bytesPerDay) {
      totals.bytes += bytes;
      return;
    }
    totals.reserveBytes += bytes;
    this.#accounts ??= new Map();
    this.#accounts.set(address, this.reserveBytesOf(address) + bytes);
  }

  /** Writes what was charged, once for the whole block. */
  writeTo(state: ModuleState): void {
    const day = this.#day;
    for (const [member, { bytes, reserveBytes, isChanged }] of this.#members)
      if (isChanged) memberUses.set(state, { day, bytes, reserveBytes }, member);
    for (const [account, reserveBytes] of this.#accounts ?? []) accountUses.set(state, { day, reserveBytes }, account);
  }

  #totalsOf(member: MemberId) {
    const known = this.#members.get(member);
    if (known !== undefined) return known;
    const stored = memberUses.get(this.#state, member);
    const today = stored?.day === this.#day ? stored : null;
    const totals = { bytes: today?.bytes ?? 0, reserveBytes: today?.reserveBytes ?? 0, isChanged: false };
    this.#members.set(member, totals);
    return totals;
  }
}

// What a member can still do once its budget is spent: suspend, vote and replace keys.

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

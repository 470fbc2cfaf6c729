/**
 * Flagged events: those that the custody rules refuse, recorded as claims of their senders. Such an event has a record
 * like any other, so that queries find it. The rules must treat it as if it had none.
 */
import { entry } from '../../../../ledger/module/entry.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { bool, list, struct, text } from '../../../../ledger/types/codec.ts';
import {
  type Hash,
  type Height,
  hash,
  height,
  type MemberId,
  type Millis,
  memberId,
  type TransactionId,
  timestamp,
} from '../../../../ledger/types/ids.ts';

/** Members that can claim one event at a time. */
export const CLAIMANTS_MAX = 16;
export const PARTIES_MAX = 8;

/** One member's claim that an event happened, and what contradicts it. */
export interface Conflict {
  readonly member: MemberId;
  readonly height: Height;
  readonly recordTime: Millis;
  readonly transaction: TransactionId;
  /** The refusal that the event would have got when it was last captured. */
  readonly code: string;
  readonly concerns: string;
  /** The other members that it involves. */
  readonly parties: readonly MemberId[];
}

/** Exists for as long as the event is unconfirmed. Empty if all its claims were withdrawn. */
export const conflicts = entry(
  list(
    struct<Conflict>({
      member: memberId,
      height,
      recordTime: timestamp,
      transaction: hash,
      code: text(32),
      concerns: text(1_000),
      parties: list(memberId, PARTIES_MAX),
    }),
    CLAIMANTS_MAX,
  ),
  (event: Hash) => `supply/conflict/${event}`,
);

/** `party` is `*` in the list of all conflicts. */
export const conflictsPrefix = (party: MemberId | '*'): string => `supply/conflicts/${party}/`;

export const conflictsByParty = entry(
  bool,
  (party: MemberId | '*', at: Height, event: Hash, member: MemberId) =>
    `${conflictsPrefix(party)}${String(at).padStart(15, '0')}/${event}/${member}`,
);

export const isUnconfirmed = (state: StateReader, event: Hash): boolean => state.get(conflicts.path(event)) !== null;

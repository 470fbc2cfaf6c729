import type { Context, ModuleState, Role } from '../../../ledger/module/operation.ts';
import type { Hash, Height, MemberId, Millis } from '../../../ledger/types/ids.ts';
import { storeAlert } from './alerts.ts';
import { createJournal, type Journal } from './journal.ts';
import type { AlertReason } from './refusals.ts';

/** The record that is being applied, as the rules of this module see it. */
export interface SupplyContext {
  /** Journals all changes to items, lots and containers, so that an error declaration can revert them. */
  readonly state: ModuleState;
  readonly journal: Journal;
  readonly member: MemberId;
  readonly roles: readonly Role[];
  /** Identifies the record: the event hash, or the transaction id of an admission. */
  readonly recordHash: Hash;
  /** When the event happened, as the record states. */
  readonly eventTime: Millis;
  /** Block time. */
  readonly blockTime: Millis;
  readonly height: Height;
  readonly rulesVersion: number;
  /** Ids that the record affects without naming them. The event is added to their histories. */
  readonly affectedIds: Set<string>;
  /** Whether the record is applied only to see what it would change. Its alerts are discarded. */
  readonly isTrial: boolean;
  /** Emits `supply.alert` and stores the alert. `member` is the one to ask about it, by default the signer. */
  alert(uri: string, reason: AlertReason, member?: MemberId): void;
}

/**
 * Alerts per reason and member in one record. A receipt has room for 2,000 events; this keeps one kind of alert from
 * filling it, and from hiding alerts about another member's things.
 */
const ALERTS_MAX = 100;

export function createSupplyContext(context: Context, recordHash: Hash, eventTime: Millis): SupplyContext {
  const { sender, state, emit } = context;
  const journal = createJournal(state);
  const raised = new Map<string, number>();
  return {
    state: journal.state,
    journal,
    member: sender.member,
    roles: sender.roles,
    recordHash,
    eventTime,
    blockTime: context.time,
    height: context.height,
    rulesVersion: context.rulesVersion,
    affectedIds: new Set(),
    isTrial: false,
    alert(uri, reason, member = sender.member) {
      const kind = `${reason} ${member}`;
      const count = raised.get(kind) ?? 0;
      if (count >= ALERTS_MAX) return;
      raised.set(kind, count + 1);
      emit('supply.alert', { id: uri, reason, hash: recordHash, member });
      storeAlert(state, uri, { reason, member, event: recordHash, time: context.time });
    },
  };
}

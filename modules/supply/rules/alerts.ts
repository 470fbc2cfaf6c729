/** The most recent alerts of each item, lot or class, kept in the state so that they can be queried. */

import { entry } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { list, struct, text } from '../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, memberId, timestamp } from '../../../ledger/types/ids.ts';
import { segment } from './state-keys.ts';

export interface Alert {
  readonly reason: string;
  /** The member to ask about it. */
  readonly member: MemberId;
  /** The record that raised the alert. The alert is dropped from answers once that record is void. */
  readonly event: Hash;
  /** Block time of that record. */
  readonly time: Millis;
}

/**
 * Alerts kept per id. Each pair of reason and member takes one place, so a member that raises the same alert repeatedly
 * does not displace the others.
 */
const ALERTS_MAX = 8;

export const alerts = entry(
  list(struct<Alert>({ reason: text(32), member: memberId, event: hash, time: timestamp }), ALERTS_MAX),
  (uri: string) => `supply/alerts/${segment(uri)}`,
);

/** Stores an alert in front of the others of its id. It replaces an earlier one with the same reason and member. */
export function storeAlert(state: ModuleState, uri: string, alert: Alert): void {
  const others = (alerts.get(state, uri) ?? []).filter(
    ({ reason, member }) => reason !== alert.reason || member !== alert.member,
  );
  alerts.set(state, [alert, ...others].slice(0, ALERTS_MAX), uri);
}

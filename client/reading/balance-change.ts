/** Tells how the events of a receipt change the balances of accounts. */

import type { ReceiptEvent } from '../api.ts';
import { HOLDING_CHANGES } from '../declared.ts';
import type { HoldingChange, HoldingPart } from '../module.ts';

export const holdingChangesOf = (kind: string): readonly HoldingChange[] => HOLDING_CHANGES.get(kind) ?? [];

/** Returns 1 if an event adds its `amount` to this part of what `account` has, -1 if it takes it, and otherwise 0. */
export function holdingDirection(account: string, { kind, attributes }: ReceiptEvent, part: HoldingPart): number {
  let direction = 0;
  for (const [attribute, changed, sign] of holdingChangesOf(kind))
    if (changed === part && attributes[attribute] === account) direction += sign;
  return direction;
}

/**
 * Returns 1 if `account` received the event's `amount`, -1 if it paid it, and 0 if its balance did not change, as when
 * an account pays itself.
 */
export function balanceDirection(account: string, event: ReceiptEvent): number {
  return holdingDirection(account, event, 'balance');
}

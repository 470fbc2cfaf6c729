/** Describes ledger events from the point of view of an account. */

import type { ReceiptEvent } from '../../client/api.ts';
import type { Modules } from '../module-cli.ts';
import { moduleOf } from '../module-cli.ts';
import { pairsText } from './layout.ts';

/**
 * Describes an event: briefly if it increased (`sign` 1) or decreased (`sign` -1) the account's balance, and in full
 * otherwise (`sign` 0).
 */
export function eventDescription(event: ReceiptEvent, sign: number, modules: Modules): string {
  const { kind, attributes } = event;
  const { amount, ...others } = attributes;
  return moduleOf(modules, kind)?.eventText?.(event, sign) ?? `${kind} ${pairsText(sign === 0 ? attributes : others)}`;
}

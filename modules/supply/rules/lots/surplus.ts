/**
 * Limits how much more of a lot receipts may report than was shipped. Scales differ, by at most one part in twenty,
 * which is the tolerance that trade allows (UCP 600, article 30 b). All surpluses of a lot together must stay within
 * that part of everything ever brought in. Otherwise 100 kg that are shipped back and forth would become a ton.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../../ledger/module/operation.ts';
import { struct } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import {
  addDecimals,
  covers,
  type Decimal,
  decimal,
  isZero,
  multiply,
  subtractDecimals,
  ZERO,
} from '../epcis/decimal.ts';
import { type Thing, thingPath } from '../state-keys.ts';

const SURPLUS_PART = 20n;

/** Everything that was ever added to a lot in one unit. */
interface Added {
  readonly broughtIn: Decimal;
  /** What receipts reported beyond what was shipped. */
  readonly surplus: Decimal;
}

const NOTHING: Added = { broughtIn: ZERO, surplus: ZERO };

/** A stock to which nothing was added has no entry. */
export const sums = entry(
  struct<Added>({ broughtIn: decimal, surplus: decimal }),
  (stock: Thing) => `supply/added/${thingPath(stock)}`,
);

/**
 * The surplus that one record added. It cannot be derived later, because it depends on whether the lot's prefix was
 * registered at the time.
 */
export const surpluses = entry(decimal, (stock: Thing, record: Hash) => `supply/surplus/${thingPath(stock)}/${record}`);

/** Whether scales may differ by this much. */
export const isWithinTolerance = (expected: Decimal, surplus: Decimal): boolean =>
  covers(expected, multiply(surplus, SURPLUS_PART));

export function addBroughtIn(state: ModuleState, stock: Thing, amount: Decimal): void {
  const sum = sums.get(state, stock) ?? NOTHING;
  sums.set(state, { ...sum, broughtIn: addDecimals(sum.broughtIn, amount) }, stock);
}

/** Adds a surplus to the stock. Returns false, and adds nothing, if that exceeds what receipts may add. */
export function tryAddSurplus({ state, recordHash: record }: SupplyContext, stock: Thing, amount: Decimal): boolean {
  const { broughtIn, surplus } = sums.get(state, stock) ?? NOTHING;
  const sum = addDecimals(surplus, amount);
  if (!isWithinTolerance(broughtIn, sum)) return false;
  sums.set(state, { broughtIn, surplus: sum }, stock);
  surpluses.set(state, addDecimals(surpluses.get(state, stock, record) ?? ZERO, amount), stock, record);
  return true;
}

/** Reverts {@link addBroughtIn} and {@link tryAddSurplus} for a record that added `amount` in total. */
export function revertAdded(state: ModuleState, stock: Thing, amount: Decimal, record: Hash): void {
  const sum = sums.get(state, stock) ?? NOTHING;
  const ownSurplus = surpluses.get(state, stock, record) ?? ZERO;
  const broughtIn = subtractDecimals(sum.broughtIn, subtractDecimals(amount, ownSurplus)!)!;
  const surplus = subtractDecimals(sum.surplus, ownSurplus)!;
  sums.set(state, isZero(broughtIn) && isZero(surplus) ? null : { broughtIn, surplus }, stock);
  surpluses.set(state, null, stock, record);
}

export const hasBroughtIn = (state: ModuleState, stock: Thing): boolean =>
  !isZero((sums.get(state, stock) ?? NOTHING).broughtIn);

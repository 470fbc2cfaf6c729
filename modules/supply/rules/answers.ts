/** What rules can find out about goods by reading a few keys. Each function returns its answer, or throws {@link Unanswered}. */
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { custodyOf, DELIVERIES_MAX } from './custody/deliveries.ts';
import { type Id, parseId } from './epcis/epc-id.ts';
import { items, outermostPlace, placeOf } from './items/item.ts';
import type { Place } from './items/place.ts';
import { amountAt } from './lots/balances.ts';

/** Amounts have as many as ether. */
const DECIMALS = 18n;
const AMOUNT_MAX = 2n ** 256n - 1n;

export type UnansweredCode =
  'BAD_ID' | 'BAD_NAME' | 'NOT_AN_ITEM' | 'RECALL_UNCERTAIN' | 'SUPPLY_NOT_INDEXED' | 'TOO_MUCH_HISTORY';

/** A question has no certain answer. The message is the code. */
export class Unanswered extends Error {
  constructor(code: UnansweredCode) {
    super(code);
  }
}

export function askedId(text: string): Id {
  const id = parseId(text);
  if (!id.ok) throw new Unanswered('BAD_ID');
  return id.value;
}

/** A unit or a member, which becomes part of a state key. */
export function askedName(name: string): string {
  if (!/^[\w-]{0,64}$/.test(name)) throw new Unanswered('BAD_NAME');
  return name;
}

export function holderIn(state: StateReader, { uri }: Id): MemberId | null {
  const item = items.get(state, uri);
  const place = item && outermostPlace(state, item.place);
  return place?.type === 'held' ? place.holder : null;
}

/** With 18 decimals, rounded down. */
export function amountIn(state: StateReader, { uri }: Id, unit: string, at: Place): bigint {
  const { units, scale } = amountAt(state, { type: 'lot', uri, unit }, at);
  const amount = (units * 10n ** DECIMALS) / 10n ** BigInt(scale);
  return amount > AMOUNT_MAX ? AMOUNT_MAX : amount;
}

export function wasDeliveredIn(
  state: StateReader,
  { uri, level }: Id,
  member: string,
  fromHeight: number | bigint,
): boolean {
  if (level !== 'instance') throw new Unanswered('NOT_AN_ITEM');
  const recent = custodyOf(state, placeOf, uri).deliveries.filter(({ height }) => height >= fromHeight);
  const isFound = recent.some(each => each.member === member);
  if (!isFound && recent.length === DELIVERIES_MAX) throw new Unanswered('TOO_MUCH_HISTORY');
  return isFound;
}

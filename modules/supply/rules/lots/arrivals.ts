/**
 * The amounts of a lot that are present at one place, by the time they arrived. A withdrawal should be covered by what
 * had arrived by its event time.
 */
import { type Codec, list, struct } from '../../../../ledger/types/codec.ts';
import { type Millis, timestamp } from '../../../../ledger/types/ids.ts';
import { addDecimals, type Decimal, decimal, isZero, lesserOf, subtractDecimals, ZERO } from '../epcis/decimal.ts';

export interface Arrival {
  readonly since: Millis;
  readonly amount: Decimal;
}

/**
 * Bounds the list of a place where some of the lot arrives every minute. Beyond this the two oldest arrivals are
 * merged, at the earlier time.
 */
const ARRIVALS_MAX = 8;

/** In ascending order of time. Each time occurs once, and no amount is zero. */
export const arrivals: Codec<readonly Arrival[]> = list(
  struct<Arrival>({ since: timestamp, amount: decimal }),
  ARRIVALS_MAX,
);

export const total = (arrivals: readonly Arrival[]): Decimal =>
  arrivals.reduce((sum, { amount }) => addDecimals(sum, amount), ZERO);

export function addArrival(arrivals: readonly Arrival[], since: Millis, amount: Decimal): readonly Arrival[] {
  const same = arrivals.find(arrival => arrival.since === since);
  const sum = addDecimals(same?.amount ?? ZERO, amount);
  const all = [...arrivals.filter(arrival => arrival !== same), { since, amount: sum }].sort(
    (a, b) => a.since - b.since,
  );
  if (all.length <= ARRIVALS_MAX) return all;
  const [first, second, ...others] = all as [Arrival, Arrival, ...Arrival[]];
  return [{ since: first.since, amount: addDecimals(first.amount, second.amount) }, ...others];
}

export interface Withdrawal {
  readonly left: readonly Arrival[];
  /** Whether part of the withdrawn amount arrived only after the time of the withdrawal. */
  readonly isEarly: boolean;
}

/**
 * Withdraws `amount`, of which the caller has checked that enough is present.
 *
 * The latest arrival at or before `time` is used first, which leaves older ones for events that are recorded later with
 * an earlier time. Arrivals after `time` are used last. Earlier withdrawals are not matched again when an older arrival
 * is recorded after them.
 */
export function withdraw(arrivals: readonly Arrival[], time: Millis, amount: Decimal): Withdrawal {
  const arrivedByThen = arrivals.filter(({ since }) => since <= time);
  const left: Arrival[] = [];
  let remaining = amount;
  let isEarly = false;
  for (const { since, amount } of [...arrivedByThen.toReversed(), ...arrivals.slice(arrivedByThen.length)]) {
    const taken = lesserOf(remaining, amount);
    remaining = subtractDecimals(remaining, taken)!;
    isEarly ||= since > time && !isZero(taken);
    const rest = subtractDecimals(amount, taken)!;
    if (!isZero(rest)) left.push({ since, amount: rest });
  }
  return { left: left.sort((a, b) => a.since - b.since), isEarly };
}

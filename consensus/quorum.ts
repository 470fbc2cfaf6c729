/**
 * Functions that add up voting power. The quorum thresholds are defined in `ledger/types/validator.ts`, because
 * certificates need them too.
 */

import type { CertificateRule } from '../ledger/types/certificate.ts';
import type { NodeId } from '../ledger/types/ids.ts';
import { byzantineQuorum, crashQuorum, totalPower, type ValidatorSet } from '../ledger/types/validator.ts';

export { byzantineQuorum, crashQuorum };

/**
 * The lowest power that is certain to include an honest validator: more than the power that a live network can do
 * without (f + 1 in PBFT's terms).
 */
export function weakQuorum(total: number, quorum: number): number {
  return total - quorum + 1;
}

/** The total power of the validators for which `counts` returns true. */
export function powerOf(validators: ValidatorSet, counts: (key: NodeId) => boolean): number {
  let power = 0;
  for (const validator of validators) if (counts(validator.key)) power += validator.power;
  return power;
}

/**
 * Returns the highest number n such that validators with at least `power` in total have a number of n or more. Returns
 * null if validators with less than `power` have a number at all.
 */
export function highestReachedBy(
  validators: ValidatorSet,
  power: number,
  numberOf: (key: NodeId) => number | undefined,
): number | null {
  // Fast path: in almost every step too few validators have a number.
  if (powerOf(validators, key => numberOf(key) !== undefined) < power) return null;
  const reached: { readonly number: number; readonly power: number }[] = [];
  for (const validator of validators) {
    const number = numberOf(validator.key);
    if (number !== undefined) reached.push({ number, power: validator.power });
  }
  reached.sort((a, b) => b.number - a.number);
  let sum = 0;
  for (const each of reached) {
    sum += each.power;
    if (sum >= power) return each.number;
  }
  return null;
}

/** Whether the vote of `self` alone decides a block. */
export const isQuorumAlone = (self: NodeId, validators: ValidatorSet, rule: CertificateRule | null): boolean =>
  rule !== null && powerOf(validators, key => key === self) >= rule.quorum(totalPower(validators));

/**
 * Finds the validator set changes that lead from the genesis set to the set that decided a block. Sets usually change
 * little at a time, so most members of a set still sign long afterwards, and can vouch for a later set directly. This
 * is the *skipping verification* of Tendermint's light client, here with more than half of the power as the trust
 * level. The size of a proof therefore grows with the power that has changed hands, not with the number of changes.
 */

import { validatorSetHash } from '../crypto/ids.ts';
import { assert } from '../types/assert.ts';
import { isUnsigned } from '../types/certificate.ts';
import type { Epoch } from '../types/epoch.ts';
import type { Hash } from '../types/ids.ts';
import type { Coroutine } from '../types/support/coroutine.ts';
import type { ValidatorSet } from '../types/validator.ts';
import { type FinalHeader, SET_CHANGES_MAX, type SetChange } from './bundle.ts';
import { hasMajorityOf } from './certificate.ts';

/**
 * The set changes below a target, in order: either all of them, or those of an existing bundle followed by all later
 * ones. If there was a succession, the last one must come first.
 */
export interface SetHistory {
  readonly length: number;
  /** Reads a change, possibly from storage. */
  at(index: number): DecidedSetChange;
}

export interface DecidedSetChange extends SetChange {
  readonly deciders: ValidatorSet;
}

/** A set that is proven to belong to the chain. */
interface ProvenSet {
  readonly validators: ValidatorSet;
  readonly epoch: Epoch | null;
  readonly hash: Hash;
}

interface Step extends ProvenSet {
  readonly change: SetChange;
}

/**
 * Returns the changes that a bundle needs to lead from `genesis`, the first set, to the set that decided `target`.
 * Returns null if they are more than `SET_CHANGES_MAX`. Yields after reading each change. A succession is trusted like
 * genesis, so the path starts from there.
 */
export function* findSkippingPath(
  history: SetHistory,
  genesis: ValidatorSet,
  { parent: { chainId, nextValidatorsHash: targetSetHash } }: FinalHeader,
): Coroutine<readonly SetChange[] | null> {
  const first = history.length > 0 ? history.at(0) : null;
  const start = first && isUnsigned(first.certificate) ? [{ ...first, deciders: null }] : [];
  const validators = start[0]?.validators ?? genesis;
  const epoch = start[0]?.epoch ?? null;
  const origin: ProvenSet = { validators, epoch, hash: validatorSetHash(chainId, validators, epoch) };
  const path: Step[] = [];
  const currentSet = (): ProvenSet => path.at(-1) ?? origin;

  /**
   * Returns whether a set decided the block of a change itself, or has a majority among the signers of that block and
   * is of the same epoch.
   */
  const leadsTo = ({ parent, certificate, deciders }: DecidedSetChange, set: ProvenSet): boolean =>
    set.hash === parent.nextValidatorsHash ||
    (hasMajorityOf(set.validators, certificate, deciders) &&
      validatorSetHash(chainId, deciders, set.epoch) === parent.nextValidatorsHash);

  function* read(index: number): Coroutine<DecidedSetChange | null> {
    if (index >= history.length) return null;
    const change = history.at(index);
    yield;
    return leadsTo(change, currentSet()) ? change : null;
  }

  /**
   * Returns the last change that the current set leads to. Tries the last change of all first, and then searches with
   * steps that double until one fails, and then halve. The search may miss a later change if there are changes in
   * between that the set does not lead to.
   */
  function* findLastReachable(from: number): Coroutine<readonly [index: number, change: DecidedSetChange]> {
    const last = yield* read(history.length - 1);
    if (last) return [history.length - 1, last];
    const next = yield* read(from);
    assert(next, 'a change of the validator set is missing');
    let index = from;
    let change = next;
    for (let step = 1, grows = true; step >= 1; step = grows ? 2 * step : step / 2) {
      const further = yield* read(index + step);
      if (further) [index, change] = [index + step, further];
      else grows = false;
    }
    return [index, change];
  }

  function append(change: DecidedSetChange): void {
    const hash = validatorSetHash(chainId, change.validators, change.epoch);
    const indexOf = (set: Hash): number => [origin, ...path].findIndex(step => step.hash === set);
    // If a set returns, the changes since it was last in force are not needed.
    const repeated = indexOf(hash);
    const deciders = indexOf(change.parent.nextValidatorsHash);
    if (repeated >= 0) {
      path.length = repeated;
      return;
    }
    if (deciders >= 0) path.length = deciders;
    else while (path.length > 0 && leadsTo(change, path.at(-2) ?? origin)) path.pop();
    const added = deciders >= 0 ? { ...change, deciders: null } : change;
    path.push({ validators: change.validators, epoch: change.epoch, hash, change: added });
  }

  let nextIndex = start.length;
  while (currentSet().hash !== targetSetHash) {
    if (start.length + path.length === SET_CHANGES_MAX) return null;
    const [index, change] = yield* findLastReachable(nextIndex);
    append(change);
    nextIndex = index + 1;
  }
  return [...start, ...path.map(step => step.change)];
}

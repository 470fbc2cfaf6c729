/** A vote on the engine. consensus/handover/README.md argues why the change is safe. */

import { type Context, done, type Outcome, refuse } from '../../module/operation.ts';
import { CERTIFICATE_RULES, quorumForEngine } from '../../types/certificate.ts';
import { isVotableEngine, type VotableEngine } from '../../types/epoch.ts';
import { activeSet, putActiveSet } from './active-set.ts';
import { EPOCHS_MAX, epochs } from './voted.ts';

export interface EngineChange {
  readonly type: 'engine';
  readonly engine: VotableEngine;
}

export const ENGINE_REFUSALS: readonly string[] = ['ENGINE_FIXED', 'TOO_MANY_EPOCHS'];

/** Whether the network would no longer withstand a dishonest validator. */
export const toleratesLess = (from: string, to: string): boolean =>
  CERTIFICATE_RULES.get(from)?.faultModel === 'byzantine' && CERTIFICATE_RULES.get(to)?.faultModel === 'crash';

/**
 * The power that decides a move: a quorum of each of the two engines, so that those in favour can run the new one.
 * Nobody has to trust the others without having agreed to it.
 */
export const powerToMove = (from: string, to: string, total: number): number =>
  toleratesLess(from, to) ? total : Math.max(quorumForEngine(from)(total), quorumForEngine(to)(total));

export function checkEngineChange({ state, config }: Context, { engine }: EngineChange): Outcome {
  if (!isVotableEngine(config.engine)) return refuse('ENGINE_FIXED', config.engine);
  if (engine === config.engine) return refuse('NOTHING_TO_CHANGE', engine);
  return (epochs.get(state)?.length ?? 0) < EPOCHS_MAX ? done : refuse('TOO_MANY_EPOCHS', String(EPOCHS_MAX));
}

/** Makes this block the last one of its engine. To proofs that is a change of the validator set. */
export function changeEngine(context: Context, change: EngineChange): Outcome {
  const { state, height } = context;
  const { since, validators } = activeSet.get(state)!;
  if (since === height) return refuse('ALREADY_CHANGED', String(height));
  const outcome = checkEngineChange(context, change);
  if (!outcome.ok) return outcome;
  epochs.set(state, [...(epochs.get(state) ?? []), { engine: change.engine, after: height }]);
  putActiveSet(state, { since: height, validators });
  return done;
}

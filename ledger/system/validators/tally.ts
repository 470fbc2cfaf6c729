import type { StateReader } from '../../state/overlay.ts';
import { quorumForEngine } from '../../types/certificate.ts';
import type { MemberId } from '../../types/ids.ts';
import { totalPower } from '../../types/validator.ts';
import { hasValidator } from '../members/permissions.ts';
import { activeSet, powerOf } from './active-set.ts';
import type { Change } from './change.ts';
import { powerToMove } from './engine-change.ts';

export interface Tally {
  /** The members in favour that still have a validator. */
  readonly votes: readonly MemberId[];
  /** The power of these members, and the power needed for a decision. */
  readonly inFavour: number;
  readonly needed: number;
}

/**
 * Counts the votes of the members in `voted`. Members that have lost all their validators since they voted do not
 * count.
 */
export function tallyOf(state: StateReader, engine: string, change: Change, voted: readonly MemberId[]): Tally {
  const { validators } = activeSet.get(state)!;
  // This also bounds the list by the size of the set, however many members came and went.
  const votes = voted.filter(member => hasValidator(state, member));
  const inFavour = powerOf(validators, each => votes.includes(each.member));
  const total = totalPower(validators);
  const needed = change.type === 'engine' ? powerToMove(engine, change.engine, total) : quorumForEngine(engine)(total);
  return { votes, inFavour, needed };
}

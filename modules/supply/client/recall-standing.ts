/** Tells whether the list of `supply_recall` is that of a real recall. */

import type { FoundEvent, Recall } from '../../../client/api.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { type Call, fetchRecallStatus, type RecallStatus } from './recalls.ts';

export interface Standing {
  /** Of the first thing of the list. */
  readonly recalls: RecallStatus;
  /** The event that recalls it. Undefined if there is none, or the node no longer has it; null if it has not answered. */
  readonly recorded: FoundEvent | undefined | null;
  /** Whether nobody has confirmed a recall from which the list follows; null if that is not known. */
  readonly isHypothetical: boolean | null;
}

/** With these, all that follows from a thing is affected too. */
const PASSED_ON: readonly Recall['concern'][] = ['itself', 'itsLot', 'itsClass', 'madeFrom', 'allItems'];

async function fetchEvent(call: Call, hash: string | undefined): Promise<Standing['recorded']> {
  if (hash === undefined) return undefined;
  const answer = await call('supply_findEvents', { event: hash, limit: 1 });
  if (!answer.ok) return isUnanswered(answer.error) ? null : undefined;
  return answer.value.items[0];
}

async function wasAlwaysEmpty(call: Call, epc: string): Promise<boolean> {
  const trace = await call('supply_trace', { epc, direction: 'upstream', limit: 500 });
  return trace.ok && trace.value.next === null && trace.value.items.every(({ relation }) => relation !== 'inside');
}

/** `id` is the first thing of the list, and `event` the hash of the event whose list it is, if any. */
export async function fetchStanding(
  call: Call,
  id: string,
  event: string | undefined,
  itemsMax?: number,
): Promise<Standing> {
  const recalls = await fetchRecallStatus(call, id, itemsMax);
  const { items, recalled } = recalls;
  const recorded = await fetchEvent(call, event ?? items.find(({ concern }) => concern === 'itself')?.event.hash);
  if (recalled === null && items.length === 0) return { recalls, recorded, isHypothetical: null };
  // Another event may have recalled the first thing, but not the others.
  const isFlagged = event !== undefined && recorded?.unconfirmed === true;
  const concerns = items.filter(({ unconfirmed }) => !unconfirmed).map(({ concern }) => concern);
  // A crate that was in a bad pallet has held other goods at other times.
  const isPassedOn =
    concerns.some(each => PASSED_ON.includes(each)) || (concerns.includes('wasIn') && (await wasAlwaysEmpty(call, id)));
  return { recalls, recorded, isHypothetical: isFlagged || !isPassedOn };
}

/** What the page and the spreadsheet of a recall begin with: a thing, or all that an event recalls. */

import type { FoundEvent, Methods, RecallStep } from '../../../../client/api.ts';
import { PAGE_SIZE } from '../../../../explorer/components.ts';
import type { Query, RpcCall } from '../../../../explorer/page-handler.ts';
import {
  fetchRecallEvent,
  fetchRecallStatus,
  isPassedOn,
  ownRecallOf,
  type RecallStatus,
} from '../../client/recalls.ts';

export const subjectIn = ({ id = '', event }: Query): Pick<Methods['supply_recall']['params'], 'epc' | 'event'> =>
  event === undefined ? { epc: id } : { event };

export const startsIn = (steps: readonly RecallStep[]): readonly RecallStep[] =>
  steps.filter(({ reason }) => reason === 'bad');

export interface Standing {
  /** Of the first thing. */
  readonly recalls: RecallStatus;
  /** The event that recalls it, if the node has one. */
  readonly recorded: FoundEvent | undefined;
  /** Whether nobody has confirmed a recall from which the list follows. */
  readonly isHypothetical: boolean;
}

/** `id` is the first thing of the list. */
export async function fetchStanding(call: RpcCall, id: string, event: string | undefined): Promise<Standing> {
  const recalls = await fetchRecallStatus(call, id, PAGE_SIZE);
  const recorded = (await fetchRecallEvent(call, event ?? ownRecallOf(recalls))) ?? undefined;
  // Another event may have recalled the first thing, but not the others.
  return {
    recalls,
    recorded,
    isHypothetical: !isPassedOn(recalls) || (event !== undefined && recorded?.unconfirmed === true),
  };
}

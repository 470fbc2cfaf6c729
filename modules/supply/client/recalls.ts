/** Tells whether an item or lot was recalled, and why. */

import type { FoundEvent, MethodName, Methods, Recall, RecallStep, StockLine } from '../../../client/api.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { UNDECIDED } from '../rules/queries/recall-lookup.ts';

export interface RecallStatus {
  /**
   * null if it is not known for certain: the lookup failed, a recall may concern the thing, or only some items of a lot
   * were recalled. `items` then has the details.
   */
  readonly recalled: boolean | null;
  /** Whether it is recalled only according to flagged events. */
  readonly unconfirmed?: true;
  /** Why the answer is missing or incomplete; null if it is complete. */
  readonly incompleteReason: string | null;
  /** Time of the newest block when the recalls were looked up, RFC 3339. null if the node did not answer. */
  readonly asOf: string | null;
  /** The recalls that concern the thing, the most direct ones first, 25 at most. */
  readonly items: readonly Recall[];
}

/** Calls an RPC method. */
type Call = <M extends MethodName>(
  method: M,
  params: Methods[M]['params'],
) => Promise<Result<Methods[M]['result'], Fault>>;

const ITEMS_MAX = 25;

/** Looks up whether an item or lot is recalled. Never fails: if a call does, `incompleteReason` says so. */
export async function fetchRecallStatus(call: Call, epc: string): Promise<RecallStatus> {
  const newest = await call('chain_getBlock', {});
  const asOf = newest.ok ? newest.value.header.time : null;
  const answer = await call('supply_getRecalls', { epc, limit: ITEMS_MAX });
  if (!answer.ok) return { recalled: null, incompleteReason: answer.error.message, asOf, items: [] };
  const { items, next } = answer.value;
  // Confirmed recalls come first.
  const decisive = items.find(({ concern }) => !UNDECIDED.includes(concern));
  const recalled = decisive !== undefined || null;
  const incompleteReason = next === null ? null : 'there is more to look through than is shown here';
  if (next !== null || items.length > 0)
    return { recalled, ...(decisive?.unconfirmed && { unconfirmed: true }), incompleteReason, asOf, items };
  return newest.ok
    ? { recalled: false, incompleteReason: null, asOf, items }
    : { recalled, incompleteReason: newest.error.message, asOf, items };
}

/**
 * Whether further recalls would not change the answer. Recalls of single items come after all others that concern their
 * lot.
 */
export const isConclusive = ({ recalled, items }: Pick<RecallStatus, 'recalled' | 'items'>): boolean =>
  recalled !== null || items.some(({ concern }) => concern === 'itemsOfIt');

/**
 * The documents that the recall of the thing itself refers to, such as a test result. Empty if the thing itself was not
 * recalled, or the node no longer has the event; null if it has not answered.
 */
export async function fetchRecallDocuments(call: Call, { items }: RecallStatus): Promise<FoundEvent['orders'] | null> {
  const itself = items.find(({ concern }) => concern === 'itself');
  if (itself === undefined) return [];
  const answer = await call('supply_findEvents', { epc: itself.id, disposition: 'recalled', limit: ITEMS_MAX });
  if (!answer.ok && isUnanswered(answer.error)) return null;
  const event = answer.ok ? answer.value.items.find(({ hash }) => hash === itself.event.hash) : undefined;
  return event?.orders ?? [];
}

/** Describes how a recall concerns the queried thing. */
export const RECALL_WORDS: Readonly<Record<Exclude<Recall['concern'], 'perhaps'>, string>> = {
  itself: 'Recalled',
  itsLot: 'Its lot was recalled',
  itsClass: 'All of its kind were recalled',
  wasIn: 'It was in something that was recalled',
  madeFrom: 'Made from what was recalled',
  contains: 'Something in it was recalled',
  contained: 'Something that was in it was recalled',
  itemsOfIt: 'Some items of it are affected by a recall',
};

/** What lists say of a thing that is not cleared of recalls. */
export type ListedConcern = Exclude<NonNullable<StockLine['recall']>, 'none'>;

/** A short form for lists. */
export function recallText(concern: ListedConcern): string {
  if (concern === 'unconfirmed') return 'Affected by a recall according to an unconfirmed event';
  return concern === 'unknown' || concern === 'perhaps' ? 'not known whether it is recalled' : RECALL_WORDS[concern];
}

/** Explains `perhaps`: nothing records which lot of a class it was. */
export const PERHAPS_WORDS = 'the lot that it belongs to, or was made from, is not recorded';

/** Reasons that are shown in other words than the API uses. */
const REASON_WORDS: Partial<Readonly<Record<RecallStep['reason'], string>>> = {
  bad: 'starting point',
  perhapsStandsFor: 'may include',
  perhapsMadeFrom: 'may have been made from',
};

/** Says why a thing is part of a recall. Read the text together with the id in `reachedFrom`. */
export const recallReasonText = (reason: RecallStep['reason']): string => REASON_WORDS[reason] ?? wordsOf(reason);

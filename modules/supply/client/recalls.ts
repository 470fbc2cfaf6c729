/** Tells whether an item or lot was recalled, and why. */

import type {
  EndedRecall,
  FoundEvent,
  MethodName,
  Methods,
  Page,
  PageRequest,
  Recall,
  RecallStep,
  StockLine,
} from '../../../client/api.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { parseScannedId } from '../rules/epcis/barcode.ts';
import { UNDECIDED } from '../rules/queries/recall-lookup.ts';

export interface RecallStatus {
  /**
   * null if it is not known for certain: the lookup failed, a recall may concern the thing, or only some items of a lot
   * or product were recalled. `items` then has the details.
   */
  readonly recalled: boolean | null;
  /** Whether it is recalled only according to flagged events. */
  readonly unconfirmed?: true;
  /** Why the answer is missing or incomplete; null if it is complete. */
  readonly incompleteReason: string | null;
  /** Time of the newest block when the recalls were looked up, RFC 3339. null if the node did not answer. */
  readonly asOf: string | null;
  /** The recalls that concern the thing, the most direct ones first. */
  readonly items: readonly Recall[];
  /** If it is not recalled: the recalls that concerned it, and have ended. */
  readonly ended: readonly EndedRecall[];
}

/** Calls an RPC method. */
type Call = <M extends MethodName>(
  method: M,
  params: Methods[M]['params'],
) => Promise<Result<Methods[M]['result'], Fault>>;

const PAGE_ITEMS_MAX = 500;

/** Says that there are further recalls. */
export const MORE_RECALLS = 'there is more to look through than is shown here';

/**
 * Looks up whether an item, lot or product is recalled, with up to `itemsMax` recalls. Never fails: if a call does,
 * `incompleteReason` says so.
 */
export async function fetchRecallStatus(
  call: Call,
  epc: string,
  itemsMax = Number.POSITIVE_INFINITY,
): Promise<RecallStatus> {
  const newest = await call('chain_getBlock', {});
  const asOf = newest.ok ? newest.value.header.time : null;
  const { items, incompleteReason } = await collect(page => call('supply_getRecalls', { epc, ...page }), itemsMax);
  // Confirmed recalls come first.
  const decisive = items.find(({ concern }) => !UNDECIDED.includes(concern));
  const recalled = decisive !== undefined || null;
  if (incompleteReason !== null || items.length > 0)
    return { recalled, ...(decisive?.unconfirmed && { unconfirmed: true }), incompleteReason, asOf, items, ended: [] };
  if (!newest.ok) return { recalled, incompleteReason: newest.error.message, asOf, items, ended: [] };
  const ended = await collect(page => call('supply_getEndedRecalls', { epc, ...page }), itemsMax);
  return { recalled: false, incompleteReason: ended.incompleteReason, asOf, items, ended: ended.items };
}

async function collect<T>(
  fetchPage: (page: PageRequest) => Promise<Result<Page<T>, Fault>>,
  itemsMax: number,
): Promise<{ readonly items: readonly T[]; readonly incompleteReason: string | null }> {
  const items: T[] = [];
  for (let cursor: string | undefined; ; ) {
    const page = await fetchPage({ limit: Math.min(itemsMax, PAGE_ITEMS_MAX), cursor });
    if (!page.ok) return { items, incompleteReason: page.error.message };
    items.push(...page.value.items);
    if (page.value.next === null) return { items, incompleteReason: null };
    if (itemsMax <= Math.max(items.length, PAGE_ITEMS_MAX)) return { items, incompleteReason: MORE_RECALLS };
    cursor = page.value.next;
  }
}

/** The words for a thing that is not recalled. */
export const clearedText = ({ ended, incompleteReason }: RecallStatus): string =>
  ended.length === 0 && incompleteReason === null ? 'No recall is recorded' : 'No recall is in force';

export const endText = ({ end }: EndedRecall): string => (end.how === 'ended' ? 'ended' : 'was declared an error');

/** With these, all that follows from a thing is affected too. What was in a bad pallet may have been bad for a day. */
const PASSED_ON: readonly Recall['concern'][] = ['itself', 'itsLot', 'itsClass', 'madeFrom'];

/** Whether what `supply_recall` lists as bad for this thing is recalled. Otherwise that list is hypothetical. */
export const isPassedOn = ({ items }: Pick<RecallStatus, 'items'>): boolean =>
  items.some(({ concern, unconfirmed }) => !unconfirmed && PASSED_ON.includes(concern));

/**
 * Whether further recalls would not change the answer. Recalls of single items come after all others that concern their
 * lot.
 */
export const isConclusive = ({ recalled, items }: Pick<RecallStatus, 'recalled' | 'items'>): boolean =>
  recalled !== null || items.some(({ concern }) => concern === 'itemsOfIt');

/**
 * The event with this hash, which has the documents that a recall refers to, such as a test result. Undefined if the
 * node no longer has it; null if it has not answered.
 */
export async function fetchRecallEvent(call: Call, hash: string | undefined): Promise<FoundEvent | undefined | null> {
  if (hash === undefined) return undefined;
  const answer = await call('supply_findEvents', { event: hash, limit: 1 });
  if (!answer.ok) return isUnanswered(answer.error) ? null : undefined;
  return answer.value.items[0];
}

/** The hash of the event that recalls the thing itself, if one does. */
export const ownRecallOf = ({ items }: RecallStatus): string | undefined =>
  items.find(({ concern }) => concern === 'itself')?.event.hash;

/** Describes how a recall concerns the queried thing. */
const RECALL_WORDS: Readonly<Record<Exclude<Recall['concern'], 'perhaps'>, string>> = {
  itself: 'Recalled',
  itsLot: 'Its lot was recalled',
  itsClass: 'All of its kind were recalled',
  wasIn: 'It was in something that was recalled',
  madeFrom: 'Made from what was recalled',
  contains: 'Something in it was recalled',
  contained: 'Something that was in it was recalled',
  itemsOfIt: 'Some items of it are affected by a recall',
  allItems: 'All its items are affected by a recall',
};

/** `id` is the thing that was asked about. */
export const concernText = (concern: keyof typeof RECALL_WORDS, id: string): string =>
  concern === 'itemsOfIt' && isProduct(id)
    ? 'Some of its lots or items are affected by a recall'
    : RECALL_WORDS[concern];

function isProduct(text: string): boolean {
  const id = parseScannedId(text);
  return id.ok && id.value.level === 'class';
}

/** Whether only a lot or serial number can tell if what somebody has of this product is recalled. */
export const needsNumber = ({ recalled, items }: RecallStatus, id: string): boolean =>
  recalled === null && items.some(({ concern }) => concern === 'itemsOfIt') && isProduct(id);

/** What lists say of a thing that is not cleared of recalls. */
export type ListedConcern = Exclude<NonNullable<StockLine['recall']>, 'none'>;

/** A short form for lists. */
export function recallText(concern: ListedConcern, id: string): string {
  if (concern === 'unconfirmed') return 'Affected by a recall according to an unconfirmed event';
  return concern === 'unknown' || concern === 'perhaps' ? 'not known whether it is recalled' : concernText(concern, id);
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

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
import { joinPages } from '../../../client/reading/pages.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { parseScannedId } from '../queries/barcode.ts';
import { isUndecided } from '../rules/recall/search.ts';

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
  /** Whether there are more recalls than were asked for. */
  readonly hasMore?: true;
  /** Time of the newest block when the recalls were looked up, RFC 3339. null if the node did not answer. */
  readonly asOf: string | null;
  /** The recalls that concern the thing, the most direct ones first. */
  readonly items: readonly Recall[];
  /** If it is not recalled: the recalls that concerned it, and have ended. */
  readonly ended: readonly EndedRecall[];
}

/** Calls an RPC method. */
export type Call = <M extends MethodName>(
  method: M,
  params: Methods[M]['params'],
) => Promise<Result<Methods[M]['result'], Fault>>;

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
  const found = await collect(page => call('supply_getRecalls', { epc, ...page }), itemsMax);
  // Confirmed recalls come first.
  const decisive = found.items.find(({ concern }) => !isUndecided(concern));
  const status = { recalled: decisive !== undefined || null, ...found, asOf, ended: [] };
  if (found.incompleteReason !== null || found.items.length > 0)
    return { ...status, ...(decisive?.unconfirmed && { unconfirmed: true }) };
  if (!newest.ok) return { ...status, incompleteReason: newest.error.message };
  const { items: ended, ...rest } = await collect(page => call('supply_getEndedRecalls', { epc, ...page }), itemsMax);
  return { ...status, ...rest, recalled: false, ended };
}

/** Unlike {@link joinPages} alone, it keeps what it has read if a later page fails. */
async function collect<T>(
  fetchPage: (page: PageRequest) => Promise<Result<Page<T>, Fault>>,
  itemsMax: number,
): Promise<Pick<RecallStatus, 'incompleteReason' | 'hasMore'> & { readonly items: readonly T[] }> {
  let items: readonly T[] = [];
  const joined = await joinPages(async request => {
    const page = await fetchPage(request);
    if (page.ok) items = request.cursor === undefined ? page.value.items : [...items, ...page.value.items];
    return page;
  }, itemsMax);
  if (!joined.ok) return { items, incompleteReason: joined.error.message };
  if (joined.value.next === null) return { items, incompleteReason: null };
  return { items, incompleteReason: 'there is more to look through than is shown here', hasMore: true };
}

/** The words for a thing that is not recalled. */
export const clearedText = ({ ended, incompleteReason }: RecallStatus): string =>
  ended.length === 0 && incompleteReason === null ? 'No recall is recorded' : 'No recall is in force';

/** Says that the recall in an event has ended, also for some of its things; null if it has not. */
export function recallEndText({ recall, voidedBy }: FoundEvent): string | null {
  if (!recall?.endedAt || voidedBy !== null) return null;
  const which = recall.inForce === 0 ? '' : ` for ${recall.ended} of its ${recall.ended + recall.inForce} things`;
  return `the recall has ended${which}: ${recall.endedAt.slice(0, 16).replace('T', ' ')} UTC`;
}

export const endText = ({ end }: EndedRecall): string => (end.how === 'ended' ? 'ended' : 'was declared an error');

/**
 * Whether further recalls would not change the answer. Recalls of single items come after all others that concern their
 * lot.
 */
export const isConclusive = ({ recalled, items }: Pick<RecallStatus, 'recalled' | 'items'>): boolean =>
  recalled !== null || items.some(({ concern }) => concern === 'itemsOfIt');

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

export function isProduct(text: string): boolean {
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

export const unconfirmedMark = (of: { readonly unconfirmed?: boolean }): string =>
  of.unconfirmed ? ' (unconfirmed)' : '';

export function recallLine({ id, concern, members, event, unconfirmed }: Recall, thing: string): string {
  const by = `by ${members.join(', ')}, ${event.eventTime}${unconfirmedMark({ unconfirmed })}`;
  if (concern === 'perhaps') return `May be affected by the recall of ${id} ${by}: ${PERHAPS_WORDS}`;
  return `${concernText(concern, thing)}${concern === 'itself' ? '' : `: ${id},`} ${by}`;
}

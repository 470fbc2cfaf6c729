/**
 * What the rules of other modules can ask about goods, from version 7 on. Contracts get the same answers. An id is an EPC
 * URN or a Digital Link. Where there is no certain answer, the result is a refusal that concerns the id.
 */
import { type ModuleState, type Outcome, refuse, weigh } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { amountIn, askedId, askedName, holderIn, Unanswered, type UnansweredCode, wasDeliveredIn } from './answers.ts';
import { ID_BYTES_MAX, type Id } from './epcis/epc-id.ts';
import { heldBy } from './items/place.ts';
import { isRecalledIn } from './recall/recall-verdict.ts';

export type Answer<T> = Outcome<{ readonly value: T }>;

export const QUESTION_REFUSALS: Readonly<Record<string, string>> = {
  BAD_ID: 'the id is not a valid EPC URN, GS1 Digital Link or other URI',
  BAD_NAME: 'a unit or a member has up to 64 letters, digits, underscores and hyphens',
  NOT_AN_ITEM: 'the id is that of a lot or a product, not of an item or a container',
  RECALL_UNCERTAIN: 'the ledger cannot tell for certain whether a recall concerns the id',
  SUPPLY_NOT_INDEXED: 'an administrator has yet to index the goods that were recorded before version 7 of the rules',
  TOO_MUCH_HISTORY: 'the id has more history than a transaction can search',
} satisfies Record<UnansweredCode, string>;

/** Any text can be asked about, but a receipt takes only short and well-formed text. */
const concernsOf = (id: string): string => id.slice(0, ID_BYTES_MAX).replace(/[^ -~]/g, '?');

function answer<T>(id: string, find: (parsed: Id) => T): Answer<T> {
  try {
    return { ok: true, value: find(askedId(id)) };
  } catch (error) {
    if (error instanceof Unanswered) return refuse(error.message, concernsOf(id));
    throw error;
  }
}

/** Who holds an item or a container, also inside another. Null if it is unknown, in transit, sold or gone. */
export const holderOf = (state: StateReader, id: string): Answer<MemberId | null> =>
  answer(id, parsed => holderIn(state, parsed));

/** How much of a lot a member holds outside of containers, with 18 decimals. `unit` is empty for pieces. */
export const amountHeld = (state: StateReader, lot: string, unit: string, member: string): Answer<bigint> =>
  answer(lot, parsed => amountIn(state, parsed, askedName(unit), heldBy(askedName(member) as MemberId)));

/** Whether an item or a container came into the member's custody from somebody else, at that height or later. */
export const wasDelivered = (
  state: StateReader,
  id: string,
  member: string,
  fromHeight: number | bigint,
): Answer<boolean> => answer(id, parsed => wasDeliveredIn(state, parsed, member, fromHeight));

/** Whether a recall concerns the id. Counts only the recalls of `member`, unless that is null. */
export function isRecalled(state: ModuleState, id: string, member: string | null): Answer<boolean> {
  const charge = (weight: number): void => weigh({ state }, weight);
  return answer(id, ({ uri }) => isRecalledIn(state, charge, uri, () => member));
}

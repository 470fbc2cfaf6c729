/**
 * Narrows down a block for the `prefix` and `kind` filters of events. Every lock that is waited for and every watch of
 * keys is such a subscription. So a block is read once, into a list of texts that all of them share and search.
 */
import type { Coroutine } from '../../ledger/types/coroutine.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';

/** Texts that are searched in one step, which counts like reading one transaction. */
const TEXTS_PER_STEP = 256;

interface EventTexts {
  /** The kinds of the events, and the values of their attributes. */
  readonly texts: string[];
  /** For each text, the index of its transaction. */
  readonly indexes: number[];
  /** How many transactions have been read. */
  read: number;
}

/** By the receipts of their block. A list lasts while the store or a subscription has these in memory. */
const lists = new WeakMap<readonly Receipt[], EventTexts>();

/**
 * Returns the indexes of the transactions that have an event whose kind, or one of whose attributes, begins with
 * any of `prefixes`. Yields after each transaction that no subscription has read yet, and after each step of the search.
 */
export function* transactionsWithText(
  receipts: readonly Receipt[],
  prefixes: readonly string[],
): Coroutine<ReadonlySet<number>> {
  const list = lists.get(receipts) ?? { texts: [], indexes: [], read: 0 };
  lists.set(receipts, list);
  const { texts, indexes } = list;
  // Several subscriptions may be here at the same time: they share the work.
  while (list.read < receipts.length) {
    for (const { kind, attributes } of receipts[list.read]!.events) texts.push(kind, ...Object.values(attributes));
    while (indexes.length < texts.length) indexes.push(list.read);
    list.read++;
    yield;
  }
  const found = new Set<number>();
  for (const prefix of prefixes)
    for (let at = 0; at < texts.length; at++) {
      if (texts[at]!.startsWith(prefix)) found.add(indexes[at]!);
      if (at % TEXTS_PER_STEP === TEXTS_PER_STEP - 1) yield;
    }
  return found;
}

/**
 * Narrows down a block for the `prefix` and `kind` filters of events. Every lock that is waited for and every watch of
 * keys is such a subscription. So a block is read once, into sorted runs of texts that all of them share and search.
 */
import { compareText } from '../../../ledger/types/bytes.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';

/** Texts that are sorted in one step. */
const RUN_LENGTH = 1_024;
/** Comparisons of a search in one step, which counts like reading one transaction. */
const COMPARISONS_PER_STEP = 256;

/** The kind of an event, or the value of an attribute, with the index of its transaction. */
interface EventText {
  readonly text: string;
  readonly at: number;
}

interface EventTexts {
  readonly runs: EventText[][];
  /** How many transactions have been read, and how many runs sorted. */
  read: number;
  sorted: number;
}

/** By the receipts of their block. They last while the store or a subscription has these in memory. */
const textsOfBlocks = new WeakMap<readonly Receipt[], EventTexts>();

/**
 * Returns the indexes of the transactions that have an event whose kind, or one of whose attributes, begins with
 * any of `prefixes`. Yields after each transaction that no subscription has read yet, and after each step of sorting or
 * searching.
 */
export function* transactionsWithText(
  receipts: readonly Receipt[],
  prefixes: readonly string[],
): Coroutine<ReadonlySet<number>> {
  const found = new Set<number>();
  let comparisons = 0;
  for (const run of yield* sortedRuns(receipts))
    for (const prefix of prefixes) {
      const first = lowerBound(run.length, i => run[i]!.text < prefix);
      let end = first;
      while (end < run.length && run[end]!.text.startsWith(prefix)) found.add(run[end++]!.at);
      comparisons += Math.log2(run.length) + end - first;
      for (; comparisons >= COMPARISONS_PER_STEP; comparisons -= COMPARISONS_PER_STEP) yield;
    }
  return found;
}

/** Several subscriptions may be here at the same time: they share the work. */
function* sortedRuns(receipts: readonly Receipt[]): Coroutine<readonly EventText[][]> {
  const texts = textsOfBlocks.getOrInsertComputed(receipts, () => ({ runs: [], read: 0, sorted: 0 }));
  const { runs } = texts;
  while (texts.read < receipts.length) {
    const at = texts.read++;
    for (const { kind, attributes } of receipts[at]!.events)
      for (const text of [kind, ...Object.values(attributes)]) {
        if (runs.length === 0 || runs.at(-1)!.length === RUN_LENGTH) runs.push([]);
        runs.at(-1)!.push({ text, at });
      }
    yield;
  }
  while (texts.sorted < runs.length) {
    runs[texts.sorted++]!.sort((a, b) => compareText(a.text, b.text));
    if (texts.sorted < runs.length) yield;
  }
  return runs;
}

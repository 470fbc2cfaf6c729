/** Merges runs, so that a search has few to read: at most seven of each size, where sizes differ by a factor of 8. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { ENTRY_BYTES, orderAt, PAGE_ENTRIES, type Run, type RunWriter } from './run.ts';

export const FANOUT = 8;
/** All runs below `FANOUT` times this count as equally small, or a quiet node would have seven of many tiny sizes. */
const SMALL_ENTRIES = 512;
/** Longer runs are not merged. A merge needs the space of its result, so at most 2 GB. */
const MERGED_ENTRIES_MAX = 2 ** 24;

const tierOf = ({ count }: Run): number =>
  Math.max(0, Math.floor(Math.log2(count / SMALL_ENTRIES) / Math.log2(FANOUT)));

/** Returns the groups of neighbours that are due. A small run between larger ones counts as one of those. */
export function dueMerges(runs: readonly Run[]): Run[][] {
  const groups: Run[][] = [];
  for (let rest = runs.slice(runs.findLastIndex(run => run.count >= MERGED_ENTRIES_MAX) + 1); rest.length > 0;) {
    const tier = rest.reduce((highest, run) => Math.max(highest, tierOf(run)), 0);
    const length = rest.findLastIndex(run => tierOf(run) === tier) + 1;
    if (length >= FANOUT) groups.push(rest.slice(0, FANOUT));
    rest = rest.slice(length);
  }
  return groups;
}

/** Stands for the next entry of a run that has no more. */
const ENDED = 2 ** 32;

/** Adds the entries of `runs`, which are in order of height, to `writer`. Yields after each page of them. */
export function* mergeRuns(
  runs: readonly Run[],
  read: (run: Run, page: number) => DataView,
  writer: RunWriter,
): Coroutine<void> {
  const pages = runs.map(run => read(run, 0));
  const taken = new Uint32Array(runs.length);
  const orders = Float64Array.from(pages, page => orderAt(page, 0));

  function moveEntry(): void {
    // Of equal ones the first wins, which has the lower positions.
    let from = 0;
    for (let i = 1; i < orders.length; i++) if (orders[i]! < orders[from]!) from = i;
    writer.add(pages[from]!, ENTRY_BYTES * (taken[from]! % PAGE_ENTRIES));
    const next = ++taken[from]!;
    const hasEnded = next === runs[from]!.count;
    if (!hasEnded && next % PAGE_ENTRIES === 0) pages[from] = read(runs[from]!, next / PAGE_ENTRIES);
    orders[from] = hasEnded ? ENDED : orderAt(pages[from]!, ENTRY_BYTES * (next % PAGE_ENTRIES));
  }

  for (let left = runs.reduce((sum, run) => sum + run.count, 0); left > 0; left -= PAGE_ENTRIES) {
    for (let i = Math.min(left, PAGE_ENTRIES); i > 0; i--) moveEntry();
    yield;
  }
  writer.finish();
}

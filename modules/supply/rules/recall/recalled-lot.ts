/** Contracts run this too, so what it reads and yields is a rule of the ledger: change that only in a new version. */
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { lots } from '../items/item.ts';
import { segment } from '../state-keys.ts';
import { isListed, keysUnder, type Reader } from './reader.ts';
import type { RecallCandidates } from './recall-candidates.ts';
import { type FoundRecall, findings, UNDECIDED } from './recall-lookup.ts';
import { lotEdges } from './trace.ts';

/** Events that made one item. Of an item with more, nothing is concluded about others. */
const MAKINGS_MAX = 4;

/** Whether confirmed events lead to each item of a lot from a recall that `counts`. */
export function* isEveryItemRecalled(
  reader: Reader,
  lot: string,
  candidates: RecallCandidates,
  counts: (found: FoundRecall) => boolean = () => true,
): Coroutine<boolean> {
  // Only its maker knows all items of a lot.
  if (lots.get(reader, lot)?.origin !== 'commissioned' || !isListed(reader, 'lot', lot)) return false;
  // Items that the same events have made share their ingredients.
  const badMakings = new Set<string>();
  function* isRecalled(id: string): Coroutine<boolean> {
    const makings = [...keysUnder(reader, `supply/making/${segment(id)}/`).take(MAKINGS_MAX)];
    if (badMakings.has(makings.join())) return true;
    for (const found of findings(reader, id, candidates, { hasSkipped: false })) {
      yield;
      if (found === undefined || UNDECIDED.includes(found.concern) || !counts(found)) continue;
      if (found.concern === 'madeFrom' && makings.length > 0 && makings.length < MAKINGS_MAX)
        badMakings.add(makings.join());
      return true;
    }
    return false;
  }
  for (const trust of ['verified', 'unverified'] as const)
    for (const edge of lotEdges(reader, lot, 'downstream', trust)) {
      if (edge === undefined) continue;
      yield;
      if (!edge.unconfirmed && !(yield* isRecalled(edge.id))) return false;
    }
  return true;
}

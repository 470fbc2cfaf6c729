/**
 * Decides how many events are sent at once. Each batch takes at least a round of consensus, so larger ones are faster
 * between distant validators. But on a slow network their last events would expire, and their outcomes come late.
 */
import type { Millis } from '../../../ledger/types/ids.ts';

const SIZE_MIN = 100;
const SIZE_MAX = 400;
/** A batch that takes longer makes the next one smaller. */
const PROMPT_MS = 2_000;

/** Returns a function to call before each batch, when the one before is final. */
export function adaptiveBatchSize(now: () => Millis): () => number {
  let size = SIZE_MIN;
  let beganAt = Number.NEGATIVE_INFINITY;
  return () => {
    size = now() - beganAt < PROMPT_MS ? Math.min(2 * size, SIZE_MAX) : Math.max(size / 2, SIZE_MIN);
    beganAt = now();
    return size;
  };
}

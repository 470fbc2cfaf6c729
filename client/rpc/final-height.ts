/** The header `Quorate-Final-Height`, which says how recent an answer is (docs/rpc.md). */
import type { Height } from '../../ledger/types/ids.ts';

export interface FinalHeights {
  /** The final height when the call arrived. The answer covers everything up to it. */
  readonly received: Height;
  /** The final height when the call was answered. */
  readonly answered: Height;
  readonly isReady: boolean;
  /** Whether the node became ready only during the call, so that it may have a better answer now. */
  readonly hasCaughtUp: boolean;
}

/** Without a valid header, an answer cannot be seen to be old, nor to cover any height. */
export function parseFinalHeight(header: string | null): FinalHeights {
  const [, received, answered, mark] = /^(\d{1,15}) (\d{1,15})(?: (not-ready|caught-up))?$/.exec(header ?? '') ?? [];
  return {
    received: Number(received ?? Number.POSITIVE_INFINITY),
    answered: Number(answered ?? 0),
    isReady: mark !== 'not-ready',
    hasCaughtUp: mark === 'caught-up',
  };
}

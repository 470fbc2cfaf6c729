/** Finds out whether this node knows that its state may be old. Unless it was paused, it asks nobody. */
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../../server/errors.ts';
import { PAUSED, type UnreadyReason } from '../agreement/readiness.ts';
import type { Pauses } from '../read-index/pause-watch.ts';
import type { CallContext } from './call-context.ts';
import type { ChainReader, NodeReader } from './ports.ts';

/** With these, blocks may be final that this node does not have. With the others, it only cannot do its part. */
const OUT_OF_TOUCH: readonly UnreadyReason['code'][] = [
  'FORKED',
  'NO_PEERS',
  'NO_QUORUM',
  'DISK_STALLED',
  'FETCHING_BLOCKS',
  'AWAITING_BLOCKS',
  'VOTES_LOST',
];

/** How long a finding is reused. A check costs as much as many calls. */
const CURRENT_CACHE_MS = 100;
const LAGGING_CACHE_MS = 10;
/** How long a read waits for missing blocks. A busy node is often a few blocks behind for a moment. */
const CATCH_UP_MS = 1_000;

export interface Lag extends Pick<Pauses, 'confirmation'> {
  /** Holds only once the `confirmation` is over. */
  isCurrent(): boolean;
  /** Waits briefly for the blocks that this node knows of. Returns NOT_CURRENT if it lacks them, or is cut off. */
  awaitCurrent(context: Pick<CallContext, 'signal' | 'caller'>): Promise<Fault | null>;
}

export function watchLag(
  chain: Pick<ChainReader, 'syncStatus' | 'finalHeight' | 'waitForBlock'>,
  node: Pick<NodeReader, 'unreadyReasons'>,
  pauses: Pauses,
): Lag {
  let validUntil = Number.NEGATIVE_INFINITY;
  let isCurrent = true;
  let outOfTouch: UnreadyReason | undefined;

  function check(): boolean {
    const now = performance.now();
    if (now < validUntil) return isCurrent;
    outOfTouch = node.unreadyReasons().find(({ code }) => OUT_OF_TOUCH.includes(code));
    // A node that keeps up may lack a block that was just made. The last block of one that catches up may be old.
    isCurrent = outOfTouch === undefined && chain.syncStatus().blocksBehind <= (isCurrent ? 1 : 0);
    validUntil = now + (isCurrent ? CURRENT_CACHE_MS : LAGGING_CACHE_MS);
    return isCurrent;
  }

  const refusal = (reason: UnreadyReason['code'], text: string): Fault =>
    fault('NOT_CURRENT', `this node may lack the blocks after height ${chain.finalHeight}: ${text}`, {
      data: { reason, finalHeight: chain.finalHeight },
    });

  return {
    confirmation: pauses.confirmation,
    isCurrent: () => check() && !pauses.isStale(),
    async awaitCurrent({ signal, caller }) {
      check();
      // A pause that begins while this call waits does not concern it.
      if (outOfTouch === undefined && !((await pauses.confirmation()) ?? !pauses.isStale()))
        return refusal('PAUSED', PAUSED);
      if (check()) return null;
      if (outOfTouch !== undefined) return refusal(outOfTouch.code, outOfTouch.message);
      const endsAt = performance.now() + CATCH_UP_MS;
      for (let behind = chain.syncStatus().blocksBehind; behind > 0;) {
        const target = chain.finalHeight + behind;
        const leftMs = Math.ceil(endsAt - performance.now());
        if (leftMs > 0) await chain.waitForBlock(target, leftMs, signal, caller);
        if (chain.finalHeight < target) return refusal('BEHIND', `it is ${target - chain.finalHeight} blocks behind`);
        // At the start of a long replay, a node learns only gradually how far it is behind.
        const stillBehind = chain.syncStatus().blocksBehind;
        behind = stillBehind > behind ? stillBehind : 0;
      }
      return null;
    },
  };
}

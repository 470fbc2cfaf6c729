/** Health checks for load balancers, supervisors, and clients that can switch to another node. */
import type { UnreadyReason } from '../../agreement/readiness.ts';
import type { ChainReader, NodeReader } from '../ports.ts';

const BLOCKS_BEHIND_DEFAULT = 1;

export interface Readiness {
  readonly ready: boolean;
  /** Why the node is not ready; empty if it is. */
  readonly reasons: readonly UnreadyReason[];
  readonly height: number;
  readonly blocksBehind: number;
  readonly syncing: boolean;
}

/** Checks whether this node is ready and at most `maxBlocksBehind` blocks behind. */
export function readiness(
  chain: ChainReader,
  node: NodeReader,
  maxBlocksBehind: number = BLOCKS_BEHIND_DEFAULT,
): Readiness {
  const { height } = chain.status();
  const { blocksBehind, syncing } = chain.syncStatus();
  const reasons = [...node.unreadyReasons()];
  if (blocksBehind > maxBlocksBehind)
    // A node that is unready for another reason may not be able to fetch blocks either.
    reasons.push({
      code: 'BEHIND',
      message:
        `${blocksBehind} blocks behind, ${maxBlocksBehind} ` +
        `allowed${reasons.length === 0 ? ': it catches up by itself' : ''}`,
    });
  return { ready: reasons.length === 0, reasons, height, blocksBehind, syncing };
}

/**
 * How long readiness is cached. It goes into the header of every response, and checking it costs as much as many calls.
 */
const READY_CACHE_MS = 1_000;
/** Short, so that clients do not avoid a node that `/health/ready` has just called ready. */
const UNREADY_CACHE_MS = 10;

/**
 * Returns a function to call when a request arrives. Once it is answered, the function that this returns creates the
 * `Quorate-Final-Height` header (see docs/rpc.md). Both moments count: the answer may be from the first, although the
 * node has caught up since.
 */
export function finalHeightHeader(chain: ChainReader, node: NodeReader): () => () => string {
  let checkedAt = Number.NEGATIVE_INFINITY;
  let checkedTime = 0;
  let wasReady = false;
  function isReady(): boolean {
    // Both clocks: the monotonic one stands still while the machine is suspended.
    const ageMs = Math.max(performance.now() - checkedAt, Date.now() - checkedTime);
    if (ageMs < (wasReady ? READY_CACHE_MS : UNREADY_CACHE_MS)) return wasReady;
    checkedAt = performance.now();
    checkedTime = Date.now();
    // A node that keeps up may lack a block that was just made. The last block of one that catches up may be old.
    wasReady = readiness(chain, node, wasReady ? BLOCKS_BEHIND_DEFAULT : 0).ready;
    return wasReady;
  }
  return () => {
    const from = chain.finalHeight;
    const wasReadyAtArrival = isReady();
    return () => {
      const heights = `${from} ${chain.finalHeight}`;
      if (!isReady()) return `${heights} not-ready`;
      return wasReadyAtArrival || from === chain.finalHeight ? heights : `${heights} caught-up`;
    };
  };
}

/** Parses the query parameter `maxBlocksBehind`; null if it is not a number. */
export function parseMaxBlocksBehind(text: unknown): number | null {
  if (text === undefined) return BLOCKS_BEHIND_DEFAULT;
  return typeof text === 'string' && /^\d{1,9}$/.test(text) ? Number(text) : null;
}

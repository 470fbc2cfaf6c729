/**
 * Measures how long validators wait for blocks whose time is in the future. Validators do not vote for a block while
 * its time is more than `driftMs` ahead of their clocks. A proposer can therefore delay the network by almost a view
 * timeout in each of its turns. No other metric shows that, because no view times out and no validator is missing.
 */
import type { Params } from '../../consensus/core.ts';
import type { Chain } from '../../ledger/chain.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Millis } from '../../ledger/types/ids.ts';

export interface FutureBlocks {
  /** To be called when the engine receives a block. */
  observe(id: BlockId, header: Pick<Header, 'parent' | 'time'>): void;
  /** How long the engine had to wait for the time of a final block because of its proposer. */
  waitedMs(id: BlockId): Millis;
}

export function createFutureBlocks(
  chain: Pick<Chain, 'final'>,
  params: Pick<Params, 'driftMs'>,
  now: () => Millis,
): FutureBlocks {
  /**
   * The latest block that the engine has received. If another block is decided, that is an older one that was proposed
   * again, and nobody has to wait for its time any more.
   */
  let last: { readonly id: BlockId; readonly waitMs: Millis } | null = null;
  return {
    observe(id, { parent, time }) {
      if (last?.id === id) return;
      // A block's time must be after that of its parent. If the parent's time is in the future, an honest proposer has
      // no choice.
      const isForced = parent === chain.final.id && time === chain.final.header.time + 1;
      last = { id, waitMs: isForced ? 0 : Math.max(0, time - params.driftMs - now()) };
    },
    waitedMs: id => (last?.id === id ? last.waitMs : 0),
  };
}

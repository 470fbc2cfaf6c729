/** Watches how long blocks take and how they are dated, for the log and the metrics. */

import type { Event, Params } from '../../consensus/core.ts';
import type { Chain } from '../../ledger/chain.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Millis } from '../../ledger/types/ids.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import type { AgreementPorts, BlockTimes } from './ports.ts';
import { validatorNames } from './registered-validators.ts';

export interface BlockTimer {
  /** Must see each event of the engine. */
  observe(event: Event<unknown>): void;
  /** A block was executed to build, validate or import it. */
  executed(block: BlockId, durationMs: Millis): void;
  /** The ledger has a new head. */
  applied(): void;
  /** The times of a block that has just become final. Warns if the validators had to wait for its time. */
  timesOf(block: IdentifiedBlock): BlockTimes;
}

/** `now` is the engine's clock. */
export function createBlockTimer({ inForce, chain, log }: AgreementPorts, now: () => Millis): BlockTimer {
  const futureBlocks = createFutureBlocks(chain, inForce.params, now);
  const shouldLog = createLogThrottle();
  const executionMs = new Map<BlockId, Millis>();
  /** When the first message or pending transaction of the current height arrived. */
  let activeSince: number | null = null;

  return {
    observe(event) {
      if (event.type === 'block') futureBlocks.observe(event.id, event.header);
      if (event.type === 'message' || (event.type === 'work' && event.since !== null))
        activeSince ??= performance.now();
    },
    executed: (id, durationMs) => void executionMs.set(id, durationMs),
    applied() {
      activeSince = null;
      // Keep the times of blocks that are not final yet: some engines finalise a block long after it was executed.
      for (const id of executionMs.keys()) if (!chain.candidate(id)) executionMs.delete(id);
    },
    timesOf({ id, header }) {
      const decisionMs = activeSince === null ? null : performance.now() - activeSince;
      const waitedMs = futureBlocks.waitedMs(id);
      const proposer = validatorNames(chain.final, [header.proposer]) || 'a former validator';
      if (waitedMs > 0 && shouldLog(proposer))
        log.warn(
          { proposer, waitedMs },
          'a validator sets the time of its blocks in the future, and the other validators have to wait: ' +
            'check its clock',
        );
      return { decisionMs, executionMs: executionMs.get(id) ?? 0, proposer, waitedMs };
    },
  };
}

/**
 * Measures how long validators wait for blocks whose time is in the future. Validators do not vote for a block while
 * its time is more than `driftMs` ahead of their clocks. A proposer can therefore delay the network by almost a view
 * timeout in each of its turns. No other metric shows that, because no view times out and no validator is missing.
 */
interface FutureBlocks {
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

/**
 * Warns while the time of the ledger is ahead of `now`, the network clock. Nothing else shows that: blocks become final
 * as usual, each dated 1 ms after the last, so nothing expires. Call the result with the time of each final block.
 */
export function watchLedgerTime(
  params: Pick<Params, 'driftMs'>,
  now: () => Millis,
  log: Pick<Log, 'info' | 'warn'>,
): (time: Millis) => void {
  const shouldLog = createLogThrottle();
  let hasWarned = false;
  return time => {
    const aheadMs = time - now();
    // The clocks of two validators may differ by twice the drift.
    if (aheadMs > 2 * params.driftMs && shouldLog('ahead')) {
      hasWarned = true;
      log.warn(
        { code: 'LEDGER_TIME_AHEAD', aheadMs },
        'the time of the ledger is ahead of the clocks, and nothing on it expires until they reach it: ' +
          'check the clocks, and see "A ledger whose time is ahead" in docs/recovery.md',
      );
    } else if (hasWarned && aheadMs <= 0) {
      hasWarned = false;
      log.info({}, 'the time of the ledger agrees with the clocks again');
    }
  };
}

/** Measures how long blocks take to be decided and executed, for the log and the metrics. */
import type { Event } from '../../consensus/core.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { BlockId, Millis } from '../../ledger/types/ids.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { createFutureBlocks } from './future-blocks.ts';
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

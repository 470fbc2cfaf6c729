/**
 * Builds the blocks that this node proposes. Transactions from the pool are executed in time slices. Then the block is
 * mined if the engine uses proof of work. If validators trust each other to verify clients' signatures, the builder
 * verifies those that this node has not verified yet. Each job ends with exactly one `built` event, unless it is
 * cancelled.
 */

import type { Effect, Event, JobId, Params } from '../../consensus/core.ts';
import type { BlockState } from '../../ledger/block-state.ts';
import {
  type BuildRequest,
  type BuiltBlock,
  buildBlock,
  sourceOf,
  type TransactionSource,
} from '../../ledger/build.ts';
import type { Candidate, Chain } from '../../ledger/chain.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { BlockId, Millis } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { runInSlices } from '../../server/scheduling/scheduler.ts';
import { nextBlockTime } from '../clock.ts';
import { MEMBER_EXECUTION_SHARE } from '../limits.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle, PEER_LINES_MAX } from '../log/log-throttle.ts';
import { canTrustMembers, verifyPooled } from '../signatures/client-signatures.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { Signer } from '../signer/signer.ts';
import type { StateCache } from '../state/state-cache.ts';
import { type BuildBudget, buildTimeRule } from './build-budget.ts';
import { createLateBlocks } from './late-blocks.ts';
import { MemberTime } from './member-time.ts';
import type { Miner } from './miner.ts';
import { mayStop, type QuorumGuard } from './quorum-guard.ts';
import { select } from './selection.ts';
import { signatureBudgetRule } from './signature-budget.ts';
import { createWorkTimer } from './work-timer.ts';

/**
 * Delay before an empty block while transactions wait that it cannot have. Without it, the leader produces empty blocks
 * without a pause. Must stay well below the view timeout.
 */
export const EMPTY_BLOCK_DELAY_MS = 250;
/** During that delay, new transactions cause another attempt at most this often. They may have to wait too. */
const POOL_POLL_MS = 10;

type BuildEffect = Extract<Effect<never>, { type: 'build' }>;

export interface BuilderPorts {
  readonly rule: CertificateRule | null;
  readonly params: Params;
  /** null for an observer, which builds no blocks. */
  readonly signer: Pick<Signer, 'self'> | null;
  readonly chain: Chain;
  readonly cache: Pick<StateCache, 'reads'>;
  readonly pool: Mempool;
  readonly held: { keep(block: IdentifiedBlock): void };
  readonly verifier: Verifier;
  readonly miner: Miner;
  readonly budget: BuildBudget;
  readonly quorumGuard: Pick<QuorumGuard, 'firstStopping'>;
  readonly log: Log;
  /** The network clock. */
  now(): Millis;
  post(event: Event<never>): void;
  executed(block: BlockId, durationMs: Millis): void;
  isStopped(): boolean;
  fatal(error: unknown): void;
}

export interface Builder {
  build(effect: BuildEffect): void;
  cancel(job: JobId): void;
  /** A block has become final, whoever has built it. */
  finalised(block: IdentifiedBlock): void;
}

/** The rules by which this node chooses the transactions of its blocks. */
function createSelector({ rule: certificate, params, chain, cache, pool, budget }: BuilderPorts) {
  // Engines that tolerate only crashes keep one leader, which builds every block. Under the others each validator
  // builds and measures only its share of the blocks, so the members' quota is divided.
  const builders = () => (canTrustMembers(certificate) ? 1 : chain.head.validators.length);
  const timer = createWorkTimer(cache);
  const lateBlocks = createLateBlocks(params);
  const memberTime = new MemberTime(chain, () => MEMBER_EXECUTION_SHARE / builders(), lateBlocks);

  /** Returns whether the block has used up its time. */
  function selectFor(
    parent: BlockId,
    take: Parameters<TransactionSource['selectTransactions']>[0],
  ): Coroutine<boolean> {
    const signatureBudget = signatureBudgetRule(pool, { params, certificate });
    const buildTime = buildTimeRule(budget.ms(), pool.memberOf);
    const rules = [signatureBudget, memberTime, lateBlocks.ruleFor(parent), buildTime];
    return buildTime.limit(select(pool, rules, timer, take));
  }

  return { memberTime, selectFor };
}

/** Drops a transaction that would stop the network. Later ones that could do so wait: their results may differ now. */
function keepingQuorum(
  { quorumGuard, pool, chain }: BuilderPorts,
  built: BuiltBlock | Candidate,
  parent: BlockState,
  request: BuildRequest,
): IdentifiedBlock | null {
  const { block } = built;
  const at = quorumGuard.firstStopping(parent, 'executed' in built ? built.executed.receipts : built.receipts);
  if (at < 0) return block;
  pool.drop(block.transactions[at]!.id);
  const others = block.transactions.filter((transaction, i) => i < at || !mayStop(transaction));
  return chain.build(sourceOf(others), request)?.block ?? null;
}

export function createBuilder(ports: BuilderPorts): Builder {
  const { signer, chain, pool, held, verifier, miner, budget, log, post } = ports;
  /** Jobs whose block is not complete yet. */
  const pending = new Set<JobId>();
  const shouldLog = createLogThrottle(PEER_LINES_MAX);
  const { memberTime, selectFor } = createSelector(ports);

  /** `emptyFrom`: the time from which the block may be empty although transactions are waiting. */
  function build(effect: BuildEffect, emptyFrom = performance.now() + EMPTY_BLOCK_DELAY_MS): void {
    const { job, parent, seal, work } = effect;
    if (pending.has(job)) return;
    const parentState = chain.stateOf(parent);
    if (!parentState || !signer) {
      answerBuilt(job, null);
      return;
    }
    pending.add(job);
    const since = performance.now();
    const { ready } = pool;
    const hadSpareTime = memberTime.hasSpareTime();
    const mayFindMore = (): boolean => pool.ready !== ready || (!hadSpareTime && memberTime.hasSpareTime());
    let isFull = false;
    const source: TransactionSource = {
      *selectTransactions(take) {
        isFull = yield* selectFor(parent, take);
      },
    };
    const time = Math.max(nextBlockTime(parentState, ports.now), work?.earliest ?? 0);
    const request = { parent, time, proposer: signer.self, seal };
    runInSlices<BuiltBlock | Candidate | null>({
      // Mining changes the block's id, so the chain must not keep the block as a candidate before that.
      steps: work ? buildBlock(chain.rules, parentState, source, request) : chain.buildInSteps(source, request),
      isWanted: () => pending.has(job) && !ports.isStopped(),
      onDone(built, durationMs) {
        const block = built && keepingQuorum(ports, built, parentState, request);
        if (block === null) return answerBuilt(job, null);
        // A miner must not wait: its pool keeps what is not final yet, and its job may be renewed before `emptyFrom`.
        if (!work && since < emptyFrom && block.transactions.length === 0 && pool.oldestWaitingSince() !== null)
          return retry(effect, emptyFrom, mayFindMore);
        ports.executed(block.id, durationMs);
        budget.built(block.header.height, since, isFull);
        if (work) mine(job, block, work.target).catch(ports.fatal);
        // Also under an engine without trust: the pool may have transactions from before it took over.
        else if (!block.transactions.every(transaction => pool.hasVerified(transaction)))
          verifyBuilt(job, block, request).catch(ports.fatal);
        else answerBuilt(job, block);
      },
    }).catch(ports.fatal);
  }

  /** Builds again at `emptyFrom`, or as soon as another attempt may find transactions. */
  function retry(effect: BuildEffect, emptyFrom: Millis, mayFindMore: () => boolean): void {
    setTimeout(() => {
      if (!mayFindMore() && performance.now() < emptyFrom) retry(effect, emptyFrom, mayFindMore);
      else if (pending.delete(effect.job)) build(effect, emptyFrom);
    }, POOL_POLL_MS).unref();
  }

  /**
   * Verifies the signatures of the transactions that other nodes have accepted from clients, then reports the block as
   * built. No other validator will check them. If some are invalid, the block is built again without their
   * transactions.
   */
  async function verifyBuilt(job: JobId, block: IdentifiedBlock, request: BuildRequest): Promise<void> {
    const falsified = await verifyPooled(pool, verifier, chain, block.transactions, 'proposal');
    // The engine has cancelled the job.
    if (!pending.has(job)) return;
    if (falsified === null) return answerBuilt(job, null);
    if (falsified.size === 0) return answerBuilt(job, block);
    if (shouldLog('falsified'))
      log.warn({ transactions: [...falsified] }, 'another node relayed transactions with invalid signatures');
    const valid = block.transactions.filter(({ id }) => !falsified.has(id));
    // The new build also leaves out transactions that depended on an invalid one.
    answerBuilt(job, chain.build(sourceOf(valid), request)?.block ?? null);
  }

  function answerBuilt(job: JobId, block: IdentifiedBlock | null): void {
    pending.delete(job);
    if (block) held.keep(block);
    post({ type: 'built', job, block: block && { id: block.id, header: block.header } });
  }

  async function mine(job: JobId, { header, transactions }: IdentifiedBlock, target: bigint): Promise<void> {
    const mined = await miner.search(job, header, target);
    // null: the engine has cancelled the job or replaced it by another one.
    if (mined) answerBuilt(job, { ...mined, transactions });
  }

  return {
    build,
    finalised({ header, transactions }) {
      budget.finalised(header.height, performance.now());
      memberTime.finalised(transactions);
    },
    cancel(job) {
      pending.delete(job);
      miner.cancel(job);
    },
  };
}

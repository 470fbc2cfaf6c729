/**
 * Implements the ports of `rpc/ports.ts`, through which the API sees the node, with the chain, the store and the pool.
 * All of them only read, except {@link Submitter}.
 */

import type { OutcomeOf } from '../../client/transactions/outcome.ts';
import type { Evidence } from '../../consensus/core.ts';
import { finalityDepthOf } from '../../consensus/own-params.ts';
import type { Rules } from '../../ledger/admission.ts';
import type { BlockState } from '../../ledger/block-state.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { BlockExecution } from '../../ledger/execute.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { MEMPOOL_LIMITS } from '../../ledger/mempool/limits.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import { createSenderCache } from '../../ledger/sender-cache.ts';
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Hash, Height, Millis, NodeId, PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import type { FinalReceipt, Receipt } from '../../ledger/types/receipt.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { fault } from '../../server/errors.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import type { Agreement } from '../agreement/agreement.ts';
import { type Unwritable, unreadyReasons } from '../agreement/readiness.ts';
import { registeredValidators } from '../agreement/registered-validators.ts';
import { type NetworkClock, nextBlockTime } from '../clock.ts';
import { finalityText } from '../engines.ts';
import type { FinalityWaiters } from '../intake/finality-waiters.ts';
import type { Intake } from '../intake/intake.ts';
import { MEMBER_EXECUTION_SHARE } from '../limits.ts';
import { chargedMs, createTimeShare } from '../proposer/member-time.ts';
import { createWorkTimer } from '../proposer/work-timer.ts';
import type { InForce } from '../state/in-force.ts';
import type { OpenStateIndex, StateIndex } from '../state/ordered/state-index.ts';
import { pastVersions } from '../state/past-versions.ts';
import type { StateCache } from '../state/state-cache.ts';
import type { StateVersions } from '../state/state-versions.ts';
import type { TokenNames } from '../state/token-names.ts';
import { heightAtTime } from '../storage/block-store.ts';
import { recentValues } from '../storage/recent-blocks.ts';
import type { Store } from '../storage/store.ts';
import type { ChainReader, NodeReader, PoolReader, RecordedTransaction, StateReader, Submitter } from './ports.ts';

export interface ChainPorts {
  readonly outcomeOf: OutcomeOf;
  readonly chain: Chain;
  readonly store: Store;
  readonly agreement: Pick<Agreement, 'blocksBehind'>;
  readonly inForce: InForce;
  readonly genesis: Genesis;
  readonly genesisId: Hash;
  readonly waiters: FinalityWaiters;
  readonly scheduler: Scheduler;
  /** The time of the network clock. */
  now(): Millis;
}

/** The memory of an id as a string in an array. */
const ID_TEXT_BYTES = 88;

export function chainReader(ports: ChainPorts): ChainReader {
  const { chain, store, agreement, inForce, genesis, genesisId, waiters, scheduler, now, outcomeOf } = ports;
  const { own } = genesis.consensus;
  const idsAt = recentValues(
    height => {
      const ids = store.receiptIds(height);
      return ids && Array.from({ length: ids.length }, (_, i) => ids.at(i)!);
    },
    ids => ids.length * ID_TEXT_BYTES,
  );
  return {
    outcomeOf,
    get oldestHeight() {
      return store.oldest;
    },
    get finalHeight() {
      return chain.final.header.height;
    },
    genesis,
    firstConfig: chain.rules,
    history: store.history,
    nonEmptyHeights: store.nonEmptyHeights,
    index: store.index,
    heightAtTime: (time, low, high) => heightAtTime(store, time, low, high),
    syncStatus() {
      const blocksBehind = agreement.blocksBehind();
      return { syncing: blocksBehind > 1, blocksBehind };
    },
    status() {
      const { head, final } = chain;
      const spec = inForce.spec();
      const { consensus, limits } = configAfter(chain.rules, head);
      return {
        chainId: final.header.chainId,
        genesisId,
        engine: spec.name,
        faultModel: spec.certificate?.faultModel ?? 'none',
        finalityDescription: finalityText(spec, own),
        finalityDepth: finalityDepthOf(spec, own),
        height: head.header.height,
        finalHeight: final.header.height,
        head: head.id,
        time: head.header.time,
        now: nextBlockTime(head, now),
        validators: final.validators.length,
        rulesVersion: final.rulesVersion,
        driftMs: consensus.driftMs,
        limits,
        successions: genesis.successions.map(({ height, block }) => ({ height, block })),
      };
    },
    block(at) {
      const block = store.block(at);
      // Blocks up to a snapshot have no receipts here, so they are served as headers only.
      if (block === null || block.header.height < store.oldest) return null;
      return { block, certificate: store.certificate(block.header.height) };
    },
    blockSummary(at) {
      const stored = store.header(at);
      if (stored === null || stored.header.height < store.oldest) return null;
      const transactions = idsAt(stored.header.height);
      return transactions && { ...stored, transactions, certificate: store.certificate(stored.header.height) };
    },
    waitForBlock: waiters.waitForBlock,
    header: height => store.header(height),
    receipts: height => store.receipts(height),
    transaction(id) {
      const position = store.transactionPosition(id);
      return position && (recordedAt(store, position.height, [position.index])[0] ?? null);
    },
    lazyTransactions: height => store.lazyTransactions(height),
    transactionsAt: (height, indexes, waiter) =>
      scheduler.runStep('call', () => (waiter.signal?.aborted ? [] : recordedAt(store, height, indexes)), waiter),
    included: id => includedIn(chain, id),
  };
}

function includedIn(chain: Chain, id: TransactionId): ReturnType<ChainReader['included']> {
  for (const { block, receipts } of chain.blocksAboveFinal()) {
    const index = block.transactions.findIndex(transaction => transaction.id === id);
    if (index < 0) continue;
    const { height, time } = block.header;
    const transaction = block.transactions[index]!;
    const depth = chain.head.header.height - height;
    return { transaction, receipt: receipts[index]!, height, index, block: block.id, time, depth };
  }
  return null;
}

function recordedAt(store: Store, height: Height, indexes: readonly number[]): readonly RecordedTransaction[] {
  const stored = store.header(height);
  const transactions = store.lazyTransactions(height);
  const receipts = store.lazyReceipts(height);
  if (!stored || !transactions || !receipts) return [];
  const { id, header } = stored;
  return indexes.flatMap(index => {
    const transaction = transactions.at(index);
    const receipt = receipts.at(index);
    return transaction && receipt ? [{ transaction, receipt, height, index, block: id, time: header.time }] : [];
  });
}

/** Returns the receipt of a recorded transaction and its position; null if the store does not have it. */
export function finalReceipt(store: Store, id: TransactionId): FinalReceipt | null {
  const position = store.transactionPosition(id);
  const receipt = position && store.lazyReceipts(position.height)?.at(position.index);
  return position && receipt ? { receipt, height: position.height, index: position.index } : null;
}

/**
 * Returns the times of the first and the last final block that the store has with its transactions. If it has all
 * blocks, the first time is -Infinity, because no earlier block could contain a transaction.
 */
export function blockTimeRange({ oldest, header }: Store, final: BlockState): { from: Millis; until: Millis } {
  const until = final.header.time;
  // Right after a snapshot the first such block may not exist yet.
  return { from: oldest === 0 ? Number.NEGATIVE_INFINITY : (header(oldest)?.header.time ?? until), until };
}

export function stateReader(
  versions: StateVersions,
  store: Store,
  names: TokenNames,
  indexes: ReadonlyMap<StateIndex, OpenStateIndex>,
): StateReader {
  return {
    range: () => ({ oldest: versions.oldest, newest: versions.newest }),
    at: versions.at,
    newest: () => versions.final,
    past: pastVersions(versions, store.past),
    list: store.listState,
    tokens: names.names,
    index: index => indexes.get(index)!.reader,
  };
}

export function poolReader(pool: Mempool): PoolReader {
  const { transactionsMax, bytesMax } = MEMPOOL_LIMITS;
  return {
    status: () => ({
      transactions: pool.transactions,
      bytes: pool.bytes,
      transactionsMax,
      bytesMax,
      oldestSince: pool.oldestWaitingSince(),
    }),
    get: id => pool.get(id),
    envelopes: pool.envelopes,
  };
}

export interface SubmitterPorts {
  readonly cache: Pick<StateCache, 'reads'>;
  readonly rules: Rules;
  readonly chain: Chain;
  readonly pool: Pick<Mempool, 'get'>;
  readonly intake: Intake;
  readonly waiters: FinalityWaiters;
  readonly scheduler: Scheduler;
  /** The time of the network clock. */
  now(): Millis;
}

export function submitter({ rules, chain, cache, pool, intake, waiters, scheduler, now }: SubmitterPorts): Submitter {
  const timeShare = createTimeShare(chain, () => MEMBER_EXECUTION_SHARE);
  const timer = createWorkTimer(cache);

  function execute(transaction: IdentifiedTransaction): Result<Receipt, Fault> {
    const retryAfterMs = Math.ceil(timeShare.pauseMs(transaction.body.sender));
    if (retryAfterMs > 0)
      return err(
        fault('BUSY', 'simulations for this member have taken too much time lately', { data: { retryAfterMs } }),
      );
    // An account that a simulation changes must not be left out of the cache of real blocks.
    const parent = { ...chain.head, senders: createSenderCache() };
    const execution = new BlockExecution(rules, parent, nextBlockTime(parent, now));
    timer.start();
    const recorded = execution.applyTransaction(transaction);
    // A simulation does not update the state tree.
    const work = { ...execution.lastWork(), changes: 0 };
    timeShare.charge(transaction.body.sender, chargedMs(timer.usedMs(), transaction.size, work));
    return recorded.ok ? recorded : err(intake.outcomes.explain(transaction, recorded.error));
  }

  return {
    submit: (transactions, caller) => intake.submit(transactions, caller),
    submitEnvelope: (signature, wrap, caller) => intake.submitEnvelope(signature, wrap, caller),
    async wait(id, timeoutMs, signal, caller) {
      const pooled = pool.get(id);
      const current = intake.outcomes.outcomeOf(id, pooled);
      if (current.type !== 'admitted') return current;
      const outcome = await waiters.waitForTransaction(id, timeoutMs, signal, caller);
      if (outcome === 'busy')
        return { type: 'refused', fault: fault('BUSY', 'too many calls wait already', { data: { id } }) };
      if (outcome !== 'timeout') return { type: 'final', final: outcome };
      // One block can drop thousands of transactions, each of which is then looked up in the database.
      return scheduler.runStep('call', () => intake.outcomes.outcomeOf(id, pooled), { caller });
    },
    async simulate(bytes, caller) {
      const checked = await intake.check(bytes, caller);
      return checked.ok ? scheduler.runStep('call', () => execute(checked.value), { caller }) : checked;
    },
  };
}

export interface NodeParts {
  readonly nodeKey: PublicKey;
  readonly validator: { readonly self: NodeId } | null;
  readonly chain: Pick<Chain, 'final'>;
  readonly store: Pick<Store, 'writeWaitMs'>;
  readonly inForce: Pick<InForce, 'rule'>;
  readonly agreement: Pick<
    Agreement,
    'status' | 'network' | 'membership' | 'standby' | 'heightOf' | 'forkReason' | 'signerFault' | 'pauses'
  >;
  readonly evidence: readonly Evidence[];
  readonly clock: Pick<NetworkClock, 'now' | 'aheadMs'>;
  /** How long a block has been overdue. */
  overdueMs(): Millis;
  /** How many API calls have failed on damaged data in the store. */
  damageFound(): number;
  unwritable(): Unwritable | null;
}

export function nodeReader(parts: NodeParts): NodeReader {
  const { nodeKey, validator, chain, inForce, agreement, evidence, clock, overdueMs } = parts;
  const startedAt = clock.now();
  return {
    standby: agreement.standby,
    info: () => ({
      nodeKey,
      validatorKey: validator?.self ?? null,
      startedAt,
      clockAheadMs: clock.aheadMs(),
      consensus: agreement.status(),
    }),
    peers: () =>
      agreement.network.peers().map(({ key, address, direction, hello, since }) => ({
        nodeKey: key,
        address,
        direction,
        validatorKey: hello.validator?.key ?? null,
        height: agreement.heightOf(key) ?? hello.height,
        rulesVersionMax: hello.rulesVersionMax,
        connectedAt: Math.round(clock.now() - (performance.now() - since)),
      })),
    members: agreement.membership.members,
    evidence: () => evidence,
    unreadyReasons: () =>
      unreadyReasons({
        ...agreement.status(),
        self: agreement.standby?.role === 'standby' ? null : (validator?.self ?? null),
        validators: chain.final.validators,
        registered: () => registeredValidators(chain.final),
        rule: inForce.rule,
        forkReason: agreement.forkReason(),
        signerFault: agreement.signerFault(),
        peers: agreement.network.peers().map(peer => peer.hello.validator?.key ?? null),
        reached: agreement.membership.reachedValidators(),
        abstaining: agreement.membership.abstainingValidators(),
        known: agreement.membership.knownValidators,
        // At most the uptime of this process: a clock that was set forward must not look like a long silence.
        idleMs: Math.min(performance.now(), clock.now() - chain.final.header.time),
        overdueMs: overdueMs(),
        writeWaitMs: parts.store.writeWaitMs(),
        isDamaged: parts.damageFound() > 0,
        unwritable: parts.unwritable(),
        isStale: agreement.pauses.isStale(),
      }),
  };
}

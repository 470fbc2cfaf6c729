/** Builds proof bundles from stored blocks. Under proof of work they also contain the blocks above the final one. */

import type { CoreSpec } from '../../consensus/core.ts';
import { finalityDepthOf } from '../../consensus/own-params.ts';
import type { Chain } from '../../ledger/chain.ts';
import { historyLeaf } from '../../ledger/crypto/ids.ts';
import { completeNodes, inclusionOf } from '../../ledger/crypto/merkle.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import {
  blockTrees,
  buildStateProof,
  buildTransactionProof,
  type ChainEvidence,
  type FinalityEvidence,
  type WorkEvidence,
} from '../../ledger/proof/build.ts';
import {
  type FinalHeader,
  SET_CHANGES_MAX,
  type SetChange,
  STATE_VALUE_BYTES_MAX,
  WORK_HEADERS_MAX,
} from '../../ledger/proof/bundle.ts';
import { findSkippingPath, type SetHistory } from '../../ledger/proof/skipping-path.ts';
import {
  formerSetHeight,
  SET_HISTORY_PREFIX,
  setHistory,
  toValidatorSet,
} from '../../ledger/system/validators/active-set.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type CertificateRule, isUnsigned } from '../../ledger/types/certificate.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Hash, Height } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { cancelled, fault } from '../errors.ts';
import { Quota } from '../scheduling/quota.ts';
import type { Scheduler, Waiter } from '../scheduling/scheduler.ts';
import type { StateVersions } from '../state/state-versions.ts';
import { recentValues } from '../storage/recent-blocks.ts';
import type { StateEntry } from '../storage/state-store.ts';
import type { Store } from '../storage/store.ts';
import { notFoundFault } from './methods/chain.ts';
import type { Prover } from './ports.ts';

export interface ProverPorts {
  readonly genesis: Genesis;
  readonly spec: CoreSpec;
  readonly chain: Pick<Chain, 'final' | 'blocksAboveFinal'>;
  readonly versions: StateVersions;
  readonly store: Store;
  readonly scheduler: Scheduler;
}

/** Headers read from the store at a time. */
const PAGE = 1_000;
/** Validator sets read at a time; each takes up to 10 KB. */
const SETS_PAGE = 100;
/** Cached leaves of the history tree. */
const LEAVES_KEPT = 4_096;
/** The fewest blocks whose Merkle trees are cached. Clients prove what they sent together. */
const TREES_KEPT = 8;
const TREE_BYTES_PER_TRANSACTION = 128;
/** Work proofs that wait while another is built, as a fair share among callers. Each takes many megabytes. */
const WORK_PROOFS_WAITING_MAX = 8;
const WORK_PROOF_RETRY_MS = 1_000;

/** `height` must be that of a final block, and at least 1. */
type EvidenceOf = (height: Height, waiter?: Waiter) => Promise<Result<ChainEvidence, Fault>>;

export function prover(ports: ProverPorts): Prover {
  const { spec, versions, store, scheduler } = ports;
  const gather = spec.certificate === null ? collectWorkEvidence(ports) : certifiedEvidence(ports, spec.certificate);
  const evidence: EvidenceOf = async (height, waiter) =>
    height > 0
      ? gather(height, waiter)
      : err(
          fault('NOT_FOUND', 'block 0 has no proof: everyone computes it from genesis', {
            hint: 'ask for a height from 1 on',
          }),
        );
  const treesAt = recentValues(
    height => blockTrees(store.block(height)!.transactions, store.receipts(height)!),
    (_, height) => store.receipts(height)!.length * TREE_BYTES_PER_TRANSACTION,
    TREES_KEPT,
  );
  return {
    async transaction(id, waiter) {
      const notRecorded = () => err(notFoundFault(`transaction ${id} is not recorded here`, store.oldest));
      const position = store.transactionPosition(id);
      if (!position) return notRecorded();
      const { height, index } = position;
      const chainEvidence = await evidence(height, waiter);
      if (!chainEvidence.ok) return chainEvidence;
      const build = (): Result<Bytes, Fault> => {
        if (waiter?.signal?.aborted) return err(cancelled());
        // The block may have been deleted meanwhile.
        if (height < store.oldest) return notRecorded();
        const transaction = store.lazyTransactions(height)!.at(index)!;
        const receipt = store.lazyReceipts(height)!.at(index)!;
        return ok(buildTransactionProof(chainEvidence.value, treesAt(height)!, { transaction, receipt, index }));
      };
      return scheduler.runStep('call', build, waiter);
    },
    async state(key, height, waiter) {
      const tree = await versions.at(height);
      if (!tree) return err(fault('PRUNED', `the state of block ${height} is no longer held`));
      const chainEvidence = await evidence(height, waiter);
      if (!chainEvidence.ok) return chainEvidence;
      const build = (): Result<Bytes, Fault> => {
        if ((tree.get(key)?.length ?? 0) > STATE_VALUE_BYTES_MAX)
          return err(
            fault('RESPONSE_TOO_LARGE', `a proof holds a value of at most ${STATE_VALUE_BYTES_MAX} bytes`, {
              hint: 'prove the transaction that wrote it instead, with tx_getProof',
            }),
          );
        return ok(buildStateProof(chainEvidence.value, tree, key));
      };
      return scheduler.runStep('call', build, waiter);
    },
  };
}

/** Returns a function that collects the evidence of a block's finality, for heights from 1 on. */
export function certifiedEvidence(
  { genesis, versions, store, scheduler }: Pick<ProverPorts, 'genesis' | 'versions' | 'store' | 'scheduler'>,
  rule: CertificateRule,
): (height: Height, waiter?: Waiter) => Promise<Result<FinalityEvidence, Fault>> {
  /** By height. Proofs of consecutive set changes need the same leaves. */
  const leaves = new Map<Height, Hash>();
  function leafAt(height: Height): Hash {
    const cachedLeaf = leaves.get(height);
    if (cachedLeaf !== undefined) return cachedLeaf;
    const leaf = historyLeaf(store.header(height)!.id);
    if (leaves.size === LEAVES_KEPT) leaves.clear();
    leaves.set(height, leaf);
    return leaf;
  }
  const nodes = completeNodes(leafAt, store.blockHistory.node);

  /**
   * Saves the nodes that the store has yet to catch up on, which takes ten seconds for a million blocks if the node
   * is idle. A proof would hash them in one step.
   */
  async function saveNodesBelow(height: Height, waiter?: Waiter): Promise<void> {
    // They are computed from the headers in the database.
    if (!store.blockHistory.hasNodesBelow(height)) await store.flush();
    const slices = scheduler.slicesOf('call');
    while (!store.blockHistory.hasNodesBelow(height))
      if (slices.shouldYield()) await slices.nextSlice(waiter);
      else await store.blockHistory.saveNextNodes();
  }

  const validators = toValidatorSet(genesis.validators);
  /**
   * Changes of the validator set: all above the snapshot from which the node started, and below it those whose
   * certificates came with the snapshot.
   */
  const changes: { readonly height: Height; readonly before: Height }[] = [];
  /** The key of the last stored validator set that was examined. */
  let lastKey: string | null = null;
  /** `changes` is complete up to this height. */
  let listedHeight: Height = -1;
  /**
   * The last path through the changes, with the number of changes below its target. Most proofs reuse it, as most
   * blocks were decided by the same set.
   */
  let lastPath: { readonly length: number; readonly leading: readonly SetChange[] | null } | null = null;

  function finalHeader(height: Height): FinalHeader | null {
    const certificate = store.certificate(height);
    const header = store.header(height)?.header;
    const parent = store.header(height - 1)?.header;
    return certificate && header && parent ? { header, parent, certificate } : null;
  }

  /** Adds the newest changes to `changes`. */
  async function listChanges(): Promise<void> {
    const { height: finalHeight } = store.final!;
    for (let page: readonly StateEntry[] | null = null; page === null || page.length === SETS_PAGE; ) {
      page = await store.listState(SET_HISTORY_PREFIX, lastKey, SETS_PAGE, finalHeight);
      for (const [key] of page) {
        // A concurrent proof may have added this change already.
        if (lastKey !== null && key <= lastKey) continue;
        const height = formerSetHeight(key);
        if (lastKey !== null && (height >= store.oldest || store.certificate(height) !== null))
          changes.push({ height, before: formerSetHeight(lastKey) });
        lastKey = key;
      }
    }
    listedHeight = Math.max(listedHeight, finalHeight);
  }

  const setAfter = (height: Height): ValidatorSet => toValidatorSet(setHistory.get(versions.final, height)!.validators);

  async function findPath(target: FinalHeader, waiter?: Waiter): Promise<readonly SetChange[] | null> {
    const length = changes.findLastIndex(change => change.height < target.header.height) + 1;
    if (lastPath?.length === length) return lastPath.leading;
    const earlier = changes.slice(0, length);
    // Begin with the last succession: nothing before it shows on which branch the target is.
    const start = earlier.findLastIndex(({ height }) =>
      genesis.successions.some(succession => succession.height === height),
    );
    const since = earlier.slice(Math.max(0, start));
    const history: SetHistory = {
      length: since.length,
      at(index) {
        const { height, before } = since[index]!;
        return { ...finalHeader(height)!, deciders: setAfter(before), validators: setAfter(height) };
      },
    };
    const path = await scheduler.run('call', findSkippingPath(history, validators, target), waiter);
    lastPath = { length, leading: path };
    return path;
  }

  return async (height, waiter): Promise<Result<FinalityEvidence, Fault>> => {
    const target = finalHeader(height);
    const origin = store.header(0)?.header;
    if (!target || !origin)
      return err(fault('NOT_FOUND', `block ${height} has no certificate, so nothing can be proven with it`));
    if (height > listedHeight) await listChanges();
    const path = isUnsigned(target.certificate) ? [] : await findPath(target, waiter);
    if (path === null)
      return err(
        fault(
          'RESPONSE_TOO_LARGE',
          `a proof of block ${height} would hold more than ${SET_CHANGES_MAX} validator sets`,
          { hint: 'ask for an earlier block' },
        ),
      );
    await saveNodesBelow(height, waiter);
    const ancestry = (at: Height) => inclusionOf(at, height, nodes).path;
    return ok({ engine: genesis.consensus.engine, rule, validators, origin, ancestry, changes: path, target });
  };
}

/** Returns a function that collects all headers from block 1 to the head, up to the number that a bundle holds. */
function collectWorkEvidence({ genesis, spec, chain, store, scheduler }: ProverPorts): EvidenceOf {
  const heightMax = WORK_HEADERS_MAX - finalityDepthOf(spec, genesis.consensus.own);
  const waiting = new Quota();

  /** Builds one proof at a time. Otherwise a client that requests many at once has them all in memory. */
  return async (height, { caller = null } = {}): Promise<Result<WorkEvidence, Fault>> => {
    if (waiting.availableTo(caller, WORK_PROOFS_WAITING_MAX) === 0)
      return err(
        fault('BUSY', 'too many proofs of work are requested at once', {
          hint: 'request them one after the other',
          data: { retryAfterMs: WORK_PROOF_RETRY_MS },
        }),
      );
    waiting.add(caller, 1);
    const evidence = scheduler.withPermit('workProof', { caller }, () => gather(height));
    // Never null, as nothing cancels it.
    return (await evidence.finally(() => waiting.add(caller, -1)))!;
  };

  async function gather(height: Height): Promise<Result<WorkEvidence, Fault>> {
    if (height > heightMax)
      return err(
        fault(
          'RESPONSE_TOO_LARGE',
          `a proof of work of block ${height} would hold more than ${WORK_HEADERS_MAX} headers`,
          {
            hint: `it holds all headers from the first block on, so that blocks above ${heightMax} have none`,
            data: { heightMax },
          },
        ),
      );
    const headers: Header[] = [];
    // Blocks may become final while pages are read. Those left after the last page are above the final block.
    while (headers.length < Math.min(chain.final.header.height, WORK_HEADERS_MAX)) {
      const limit = Math.min(PAGE, chain.final.header.height - headers.length);
      const page = await store.headers(headers.length + 1, limit);
      assert(page.length > 0, 'a final block that is not stored');
      for (const { header } of page) headers.push(header);
    }
    headers.push(...chain.blocksAboveFinal().map(executed => executed.block.header));
    return ok({ headers: headers.slice(0, WORK_HEADERS_MAX), height });
  }
}

/** Builds proof bundles from stored blocks. Under proof of work they also contain the blocks above the final one. */

import type { CoreSpec } from '../../consensus/core.ts';
import { finalityDepthOf } from '../../consensus/own-params.ts';
import type { Chain } from '../../ledger/chain.ts';
import {
  blockTrees,
  buildStateProof,
  buildTransactionProof,
  type ChainEvidence,
  type WorkEvidence,
} from '../../ledger/proof/build.ts';
import { STATE_VALUE_BYTES_MAX, WORK_HEADERS_MAX } from '../../ledger/proof/bundle.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { cancelled, fault } from '../../server/errors.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import type { Waiter } from '../../server/scheduling/scheduler.ts';
import type { EvidencePorts } from '../state/finality-evidence.ts';
import { certifiedEvidence } from '../state/finality-evidence.ts';
import { recentValues } from '../storage/recent-blocks.ts';
import { notFoundFault } from './methods/chain.ts';
import type { Prover } from './ports.ts';

export interface ProverPorts extends EvidencePorts {
  readonly spec: CoreSpec;
  readonly chain: Pick<Chain, 'final' | 'blocksAboveFinal'>;
}

/** Headers read from the store at a time. */
const PAGE = 1_000;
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
      await scheduler.run('call', tree.prepareNodes(), waiter);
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

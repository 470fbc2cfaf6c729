import { historyLeaf } from '../../ledger/crypto/ids.ts';
import { completeNodes, inclusionOf } from '../../ledger/crypto/merkle.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import type { FinalityEvidence } from '../../ledger/proof/build.ts';
import { type FinalHeader, SET_CHANGES_MAX, type SetChange } from '../../ledger/proof/bundle.ts';
import { findSkippingPath, type SetHistory } from '../../ledger/proof/skipping-path.ts';
import {
  formerSetHeight,
  SET_HISTORY_PREFIX,
  setHistory,
  toValidatorSet,
} from '../../ledger/system/validators/active-set.ts';
import { epochs } from '../../ledger/system/validators/voted.ts';
import { type CertificateRule, isUnsigned } from '../../ledger/types/certificate.ts';
import { epochAbove } from '../../ledger/types/epoch.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Hash, Height } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { fault } from '../../server/errors.ts';
import type { Scheduler, Waiter } from '../../server/scheduling/scheduler.ts';
import type { StateEntry } from '../storage/state-values.ts';
import type { Store } from '../storage/store.ts';
import type { StateVersions } from './state-versions.ts';

/** Validator sets read at a time; each takes up to 10 KB. */
const SETS_PAGE = 100;
/** Cached leaves of the history tree. */
const LEAVES_KEPT = 4_096;

export interface EvidencePorts {
  readonly genesis: Genesis;
  readonly versions: StateVersions;
  readonly store: Store;
  readonly scheduler: Scheduler;
}

/** Returns a function that prepares the paths from earlier blocks to the one at `height` in the history tree. */
function createAncestry({
  store,
  scheduler,
}: EvidencePorts): (height: Height, waiter?: Waiter) => Promise<FinalityEvidence['ancestry']> {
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

  return async (height, waiter) => {
    // The store may have yet to save the upper nodes, which takes ten seconds for a million blocks if the node is idle.
    // A proof would hash them in one step. They are computed from the headers in the database, hence the flush.
    if (!store.blockHistory.hasNodesBelow(height)) await store.flush();
    const slices = scheduler.slicesOf('call');
    while (!store.blockHistory.hasNodesBelow(height))
      if (slices.shouldYield()) await slices.nextSlice(waiter);
      else await store.blockHistory.saveNextNodes();
    return at => inclusionOf(at, height, nodes).path;
  };
}

/** Returns a function that collects the evidence of a block's finality, for heights from 1 on. */
export function certifiedEvidence(
  ports: EvidencePorts,
  rule: CertificateRule,
): (height: Height, waiter?: Waiter) => Promise<Result<FinalityEvidence, Fault>> {
  const { genesis, versions, store, scheduler } = ports;
  const ancestryOf = createAncestry(ports);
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
    for (let page: readonly StateEntry[] | null = null; page === null || page.length === SETS_PAGE;) {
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
        const epoch = epochAbove(epochs.get(versions.final) ?? [], height);
        return { ...finalHeader(height)!, deciders: setAfter(before), validators: setAfter(height), epoch };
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
    if (path === null) {
      const message = `a proof of block ${height} would hold more than ${SET_CHANGES_MAX} validator sets`;
      return err(fault('RESPONSE_TOO_LARGE', message, { hint: 'ask for an earlier block' }));
    }
    const ancestry = await ancestryOf(height, waiter);
    return ok({ engine: genesis.consensus.engine, rule, validators, origin, ancestry, changes: path, target });
  };
}

/**
 * Connects snapshots to the node: the snapshot that it offers to peers, and the download of one when the node is far
 * behind.
 */

import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { memberOfNode } from '../../ledger/sender-cache.ts';
import { assert } from '../../ledger/types/assert.ts';
import { HIGHEST_BLOCK_LIMITS } from '../../ledger/types/block.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { AgreementPorts } from '../agreement/ports.ts';
import { diskSpace } from '../home/resources.ts';
import { SNAPSHOT_AGE_MS_MAX, SNAPSHOT_CLAIM_PAUSE_MS, SNAPSHOT_PAUSE_MS_MAX } from '../limits.ts';
import { createProgressLog } from '../log/progress-log.ts';
import type { Network } from '../network/network.ts';
import { discardStage, withStage } from '../storage/snapshot-stage.ts';
import type { SyncClient } from '../sync/client.ts';
import { fetchSnapshot } from '../sync/snapshot/fetch.ts';
import { createSnapshotOffer, type SnapshotOffer } from '../sync/snapshot/offer.ts';
import {
  createSnapshotSync,
  type SnapshotSearch,
  type SnapshotSync,
  type SnapshotSyncPorts,
} from '../sync/snapshot/sync.ts';

/** Disk space that a snapshot leaves free. Without it, a peer's request could fill the disk, which stops the node. */
export const SNAPSHOT_DISK_FREE_BYTES = 1024 * 1024 * 1024;
/** The greatest age of an offered snapshot, and as long again for its download. */
const RECENT_SNAPSHOT_MS = 2 * SNAPSHOT_AGE_MS_MAX;
/** What each block adds to that: twice the time to download and hash its header. */
const RECENT_MS_PER_BLOCK = 0.25;

type OfferPorts = Pick<AgreementPorts, 'home' | 'module' | 'store' | 'versions' | 'scheduler' | 'recordError'>;
type FetchPorts = Pick<AgreementPorts, 'home' | 'networkId' | 'module' | 'chain' | 'log'>;

/** Returns the check that `bytes` more would not nearly fill the disk. It rejects with SNAPSHOT_NO_ROOM. */
const spaceCheck =
  (directory: string, measure: typeof diskSpace) =>
  async (bytes = 0): Promise<void> => {
    if ((await measure(directory)).freeBytes - bytes >= SNAPSHOT_DISK_FREE_BYTES) return;
    throw new FaultError({
      code: 'SNAPSHOT_NO_ROOM',
      message: `a snapshot would leave less than ${SNAPSHOT_DISK_FREE_BYTES} bytes free on the disk of ${directory}`,
      hint:
        'free space on the disk that holds the data directory: ' +
        'until then this node neither offers nor downloads snapshots',
      data: { path: directory },
    });
  };

/** null if the engine makes no certificates, because a snapshot could not be verified then. */
export function snapshotOffer(ports: OfferPorts): SnapshotOffer | null {
  const { home, module, store, versions, scheduler, recordError } = ports;
  const { genesis, dataDirectory } = home;
  const rule = module.spec.certificate;
  return (
    rule &&
    createSnapshotOffer({
      genesis,
      rule,
      store,
      versions,
      scheduler,
      dataDirectory,
      checkSpace: spaceCheck(dataDirectory, diskSpace),
      now: () => performance.now(),
      failed: error => recordError('snapshot', error),
    })
  );
}

/** Wraps block sync, so that a node that is far behind starts from a snapshot instead. */
export function snapshotSync(ports: AgreementPorts, blocks: SyncClient, request: Network['request']): SnapshotSync {
  const { home, module, chain, store, clock } = ports;
  const behindMs = () => clock.now() - chain.final.header.time;
  return createSnapshotSync({
    blocks,
    headStartMs: SNAPSHOT_CLAIM_PAUSE_MS,
    pauseMsMax: SNAPSHOT_PAUSE_MS_MAX,
    replayBlocksMax: module.spec.certificate === null ? null : home.config.sync.replayBlocksMax,
    height: () => chain.final.header.height,
    // Otherwise the network would lose its history, one outage of a node after the other.
    keepsBlocks: () => store.hasCaughtUp && behindMs() <= home.config.storage.retention,
    hasRecentSnapshot: () =>
      !store.hasCaughtUp && store.oldest > 0 && behindMs() <= RECENT_SNAPSHOT_MS + store.oldest * RECENT_MS_PER_BLOCK,
    fetchSnapshot: snapshotFetcher(ports, request),
    discardUnfinished: () => discardStage(home.dataDirectory),
    fetched: ports.restart,
    fatal: ports.fatal,
  });
}

/**
 * Returns the function that downloads a snapshot. It resolves to false if no peer has provided one or the disk cannot
 * store it. Only for engines that make certificates.
 */
export function snapshotFetcher(
  { home, networkId, module, chain, log }: FetchPorts,
  request: Network['request'],
  measure = diskSpace,
): SnapshotSyncPorts['fetchSnapshot'] {
  const { genesis, dataDirectory } = home;
  /** The free space from which on another download is worth a try. Without it, the same one would fail repeatedly. */
  let enoughBytes = 0;

  function download(search: SnapshotSearch): Promise<Height | null> {
    const rule = module.spec.certificate;
    assert(rule, 'a snapshot needs an engine that makes certificates');
    return withStage(dataDirectory, networkId, stage =>
      fetchSnapshot({
        genesis: trustedGenesis(genesis),
        rule,
        limits: { ...HIGHEST_BLOCK_LIMITS, windowMs: chain.rules.limits.windowMs },
        ...search,
        stage,
        request,
        checkSpace: spaceCheck(dataDirectory, measure),
        memberOf: peer => memberOfNode(chain.final.senders, chain.final.tree, peer),
        progress: {
          chunks: createProgressLog(log, 'downloading a snapshot, 1 of 3: pieces of the state'),
          headers: createProgressLog(log, 'downloading a snapshot, 2 of 3: headers'),
          bodies: createProgressLog(log, 'downloading a snapshot, 3 of 3: recent blocks'),
        },
        peerFailed: failure => log.warn(failure, 'a peer failed during snapshot download'),
      }),
    );
  }

  return async search => {
    const { freeBytes } = await measure(dataDirectory);
    if (freeBytes < enoughBytes) return false;
    const least = search.heightMin();
    log.info({ least }, 'far behind: downloading a snapshot instead of replaying all blocks');
    try {
      const height = await download(search);
      if (search.signal.aborted) return false;
      if (height === null) log.warn({ least }, 'no peer provided a snapshot: replaying all blocks');
      else log.info({ height }, 'downloaded a snapshot: continuing from its height');
      return height !== null;
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      log.error({ error }, 'failed to store a snapshot: replaying all blocks');
      // Free space always varies a little.
      if (error.code === 'SNAPSHOT_NO_ROOM') enoughBytes = freeBytes + SNAPSHOT_DISK_FREE_BYTES;
      return false;
    }
  };
}

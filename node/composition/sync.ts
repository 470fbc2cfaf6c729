/** Connects block sync, snapshot sync and the feed to the node, with what they learn about the chains of peers. */

import { isValidator } from '../../consensus/state.ts';
import { isModuleFault } from '../../ledger/module/installed.ts';
import { memberOfNode } from '../../ledger/sender-cache.ts';
import { nodes } from '../../ledger/system/members/network-node.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Height, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import type { BlockTimer } from '../agreement/block-times.ts';
import type { Engine } from '../agreement/engine.ts';
import type { Finality } from '../agreement/finality.ts';
import type { Outages } from '../agreement/outages.ts';
import type { AgreementPorts } from '../agreement/ports.ts';
import { registeredValidators, validatorNames } from '../agreement/registered-validators.ts';
import { createFeed, type Feed } from '../feed/feed.ts';
import { STALL_HEARTBEATS } from '../limits.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { createProgressLog } from '../log/progress-log.ts';
import type { Network } from '../network/network.ts';
import type { Verdict } from '../network/transport.ts';
import { createBlockImport } from '../sync/block-import.ts';
import { createSyncClient, type SyncClient } from '../sync/client.ts';
import { createForkDetector, type ForkDetector } from '../sync/fork-detection.ts';
import { OVERDUE_TIMEOUTS, startHeightPolling } from '../sync/height-polling.ts';
import type { CertifiedBlock } from '../sync/messages.ts';
import { createNetworkHeight, type NetworkHeight } from '../sync/network-height.ts';
import type { SnapshotSync } from '../sync/snapshot/sync.ts';
import type { ApplyVerdict } from '../sync/state.ts';
import { type WeakQuorumMax, weakQuorumMax } from '../sync/weak-quorum.ts';
import { snapshotSync } from './snapshots.ts';

export interface Syncing {
  readonly client: SnapshotSync;
  readonly networkHeight: NetworkHeight;
  readonly forkDetector: ForkDetector;
  readonly feed: Feed;
  /** How often a peer was asked for its height. */
  polls(): number;
  /** Takes a batch of transactions from a peer. */
  takeBatch(batch: Bytes, from: PublicKey): Promise<Verdict>;
  /**
   * Starts block sync towards the height that a peer claims. Without certificates a downloaded block proves nothing, so
   * engines that make none fetch and compare blocks themselves.
   */
  claimHeight(peer: PublicKey, height: Height): void;
  peerDown(peer: PublicKey): void;
  stop(): Promise<void>;
}

export interface SyncParts {
  readonly network: Network;
  readonly outages: Pick<Outages, 'areUnconnectedDown'>;
  readonly finality: Finality;
  readonly engine: Pick<Engine, 'self' | 'isStopped'>;
  readonly timer: Pick<BlockTimer, 'executed'>;
}

/** Follows what peers claim. Only what a weak quorum of validators claims is believed. */
function watchClaims(
  { inForce, store, chain, clock, log }: AgreementPorts,
  network: Network,
): Pick<Syncing, 'networkHeight' | 'forkDetector'> {
  const { rule, params } = inForce;
  /** The validators of the member that runs the node `key`, if it is a validator's node. */
  const validatorsOfMember = (key: PublicKey): NodeId[] => {
    const node = nodes.get(chain.final.tree, key);
    if (node?.role !== 'validator') return [];
    return registeredValidators(chain.final)
      .filter(({ member }) => member === node.member)
      .map(validator => validator.key);
  };
  const connectedQuorumMax: WeakQuorumMax = numberOf =>
    rule && weakQuorumMax(chain.final.validators, rule, network.peers(), numberOf, validatorsOfMember);
  const validatorsOf = (peers: Pick<ReadonlySet<PublicKey>, 'has'>): NodeId[] =>
    network.peers().flatMap(({ key, hello }) => (peers.has(key) ? (hello.validator?.key ?? []) : []));
  const forkDetector = createForkDetector({
    chain,
    finalAt: height => (height === chain.final.header.height ? chain.final.id : (store.header(height)?.id ?? null)),
    get stalledMs() {
      return STALL_HEARTBEATS * params.heartbeatMs;
    },
    now: clock.now,
    weakQuorumMax: connectedQuorumMax,
    namesOf: peers => validatorNames(chain.final, validatorsOf(peers)) || 'all connected observers',
    warn: (block, reason) => log.warn({ code: 'UNKNOWN_SUCCESSION', ...block }, reason),
  });
  return { networkHeight: createNetworkHeight(connectedQuorumMax), forkDetector };
}

export function setUpSync(ports: AgreementPorts, { network, outages, finality, engine, timer }: SyncParts): Syncing {
  const { chain, log, fatal } = ports;
  const { rule, params, limitsAbove } = ports.inForce;
  const { networkHeight, forkDetector } = watchClaims(ports, network);
  const shouldLog = createLogThrottle();
  const importBlock = createBlockImport({
    chain,
    rule: ports.module.spec.certificate,
    adopt: finality.adopt,
    scheduler: ports.scheduler,
    executed: timer.executed,
    isStopped: engine.isStopped,
    fatal,
    unknownSuccession: forkDetector.unknownSuccession,
  });

  /** A missing version of a module is fatal only if the search for a snapshot fails: one would skip its blocks. */
  async function failUnlessSkipped(error: unknown): Promise<never> {
    if (error instanceof FaultError && isModuleFault(error)) await client.withoutSnapshot();
    throw error;
  }

  async function apply(certified: CertifiedBlock, from: PublicKey): Promise<ApplyVerdict> {
    const { header } = certified.block;
    forkDetector.observe(from, header);
    const verdict = await importBlock(certified, from).catch(failUnlessSkipped);
    if (verdict === 'ok') networkHeight.blockDelivered(from, header.height);
    return verdict;
  }

  /** A node that replays blocks ignores batches: their transactions come again, in those blocks or in a rebroadcast. */
  const takeBatch = async (batch: Bytes, from: PublicKey): Promise<Verdict> =>
    networkHeight.isReplaying(chain.final.header.height) ? 'ignore' : ports.intake.takeBatch(batch, from);
  const blockSync = createSyncClient({
    peers: () => network.peers().map(peer => peer.key),
    memberOf: peer => memberOfNode(chain.final.senders, chain.final.tree, peer),
    limitsAbove,
    request: network.request,
    height: () => chain.final.header.height,
    apply,
    progress: createProgressLog(log, 'catching up on blocks'),
    peerFailed({ peer, outcome, at }) {
      const claim = forkDetector.claimOf(peer);
      const reason = claim === null ? outcome : `claims ${claim}`;
      if (shouldLog(`${peer} ${reason}`)) log.warn({ peer, outcome: reason, at }, 'a peer failed during block sync');
    },
    fatal,
  });
  const client = snapshotSync(ports, blockSync, network.request);
  const claimHeight: SyncClient['setPeerHeight'] = (peer, height) => {
    if (rule !== null) client.setPeerHeight(peer, height);
  };
  const feed = createFeed({
    network,
    chain,
    store: ports.store,
    rule,
    isOutside: () =>
      !isValidator(chain.head, engine.self()) &&
      network.validatorPeers().length < chain.head.validators.length &&
      !outages.areUnconnectedDown(),
    importBlock: apply,
    takeBatch,
    claimHeight,
  });
  let polls = 0;
  const stopPolling = startHeightPolling({
    network,
    claimHeight,
    fatal,
    finalHeight: () => chain.final.header.height,
    mayMissBlocks: () =>
      rule !== null && (ports.overdueMs() > OVERDUE_TIMEOUTS * params.viewTimeoutMs || feed.isMissing()),
    polled: () => void polls++,
  });

  return {
    client,
    networkHeight,
    forkDetector,
    feed,
    polls: () => polls,
    takeBatch,
    claimHeight,
    peerDown(peer) {
      client.peerDown(peer);
      networkHeight.peerDown(peer);
      forkDetector.peerDown(peer);
    },
    stop() {
      stopPolling();
      feed.stop();
      return client.stop();
    },
  };
}

/**
 * Configures the network for this node: which nodes are admitted, the contents of the hello, and where incoming
 * messages and requests go.
 */

import { publicKeyOf } from '#crypto';
import type { BlockState } from '../../ledger/block-state.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { memberOfNode } from '../../ledger/sender-cache.ts';
import { nodes } from '../../ledger/system/members/network-node.ts';
import { block as blockCodec } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { isDatabaseFault } from '../../server/errors.ts';
import type { Engine } from '../agreement/engine.ts';
import type { HeldBlocks } from '../agreement/held-blocks.ts';
import type { Incoming, Publisher } from '../agreement/incoming.ts';
import { createOutages, type Outages } from '../agreement/outages.ts';
import type { AgreementPorts } from '../agreement/ports.ts';
import { otherValidators, registeredValidators } from '../agreement/registered-validators.ts';
import { STALL_HEARTBEATS } from '../limits.ts';
import { type ClockSync, clockPeersOf, startClockSync } from '../membership/clock-sync.ts';
import { createMembership, type Membership } from '../membership/membership.ts';
import { createPeerExchange, type PeerExchange } from '../membership/peer-exchange.ts';
import type { Topic } from '../network/gossip.ts';
import { PROTOCOL_VERSION } from '../network/hello.ts';
import { createNetwork, type Network } from '../network/network.ts';
import { openAddressBook } from '../network/peers/address-book.ts';
import type { PeerGroup } from '../network/peers/gate.ts';
import type { NetworkHandlers, Peer } from '../network/ports.ts';
import type { Verdict } from '../network/transport.ts';
import type { Pauses } from '../read-index/pause-watch.ts';
import { progress } from '../read-index/read-index.ts';
import { canTrustMembers } from '../signatures/client-signatures.ts';
import { answerSync, type BlockSource, isBulk } from '../sync/server.ts';
import type { SnapshotOffer } from '../sync/snapshot/offer.ts';
import { snapshotOffer } from './snapshots.ts';
import type { Syncing } from './sync.ts';

/** The network, and the protocols that keep this node connected to the others and informed about them. */
export interface Peers {
  readonly network: Network;
  readonly membership: Membership;
  readonly outages: Outages;
  readonly clockSync: ClockSync;
  readonly exchange: PeerExchange;
  readonly offer: SnapshotOffer | null;
}

export interface PeerParts {
  readonly engine: Pick<Engine, 'post' | 'signer' | 'self' | 'progress' | 'isRecoveryBlocked'>;
  readonly held: HeldBlocks;
  /** These need the network, so they are created later. They are not asked for before its start. */
  incoming(): Incoming;
  sync(): Syncing;
  pauses(): Pauses;
}

type NetworkBindings = Pick<NetworkHandlers, 'peerUp' | 'peerDown'> &
  Required<Pick<BlockSource, 'peersAnswer' | 'snapshots'>> &
  Pick<Outages, 'areUnconnectedDown'> & { membership(): Membership };

/**
 * The connection quota of a node. A member can register any number of nodes, and an administrator any number of
 * members. Connections are therefore reserved for the nodes of validators, and for one further node of each member that
 * runs a validator.
 */
export function peerGroupOf(state: BlockState, key: PublicKey): PeerGroup {
  const node = nodes.get(state.tree, key);
  if (node === null) return { name: key, reserved: 0 };
  const { member, role } = node;
  const validators = registeredValidators(state).filter(validator => validator.member === member).length;
  return { name: `${role} ${member}`, reserved: role === 'validator' ? validators : Math.min(validators, 1) };
}

const isValidatorNode = ({ tree }: BlockState, key: PublicKey): boolean => nodes.get(tree, key)?.role === 'validator';

/** Returns what this node serves to each peer. */
function blockSources(ports: AgreementPorts, { engine, held, pauses }: PeerParts, bindings: NetworkBindings) {
  const { store, chain } = ports;
  const source: BlockSource = {
    blockBytes(at) {
      // Blocks that came with a snapshot are stored, but most of them without the certificate that block sync needs.
      if (typeof at === 'number' && at < store.oldest) return null;
      const proposed = typeof at === 'string' ? held.get(at) : null;
      return proposed ? encode(blockCodec, proposed) : store.blockBytes(at);
    },
    // Older blocks may have to be decoded, which would cost this node far more than a request costs the peer.
    recentBlock: id => (id === chain.final.id ? store.block(id) : held.get(id)),
    certificate: store.certificate,
    peersAnswer: bindings.peersAnswer,
    finalHeight: () => chain.final.header.height,
    progressAnswer() {
      const own = engine.progress();
      return own && encode(progress, own);
    },
    snapshots: bindings.snapshots,
  };
  // An observer that was paused with this node must not take its old height for the present. Validators are told it:
  // they ask a quorum, and would otherwise wait for each other.
  return (peer: PublicKey): BlockSource => {
    const isUnsure = pauses().confirmation() !== null || pauses().isStale();
    return isUnsure && !isValidatorNode(chain.final, peer) ? { ...source, finalHeight: undefined } : source;
  };
}

function configureNetwork(ports: AgreementPorts, parts: PeerParts, bindings: NetworkBindings): Network {
  const { home, networkId, chain, log, fatal } = ports;
  const { genesis, config, nodeKey } = home;
  const { engine, incoming, sync } = parts;
  const sourceFor = blockSources(ports, parts, bindings);
  const memberOf = (key: PublicKey): string => memberOfNode(chain.final.senders, chain.final.tree, key);

  async function handleMessage(
    kind: Topic | 'members',
    bytes: Bytes,
    from: Peer,
    publisher: Publisher,
  ): Promise<Verdict> {
    try {
      if (kind === 'votes') return await incoming().receiveVote(bytes, from.key, publisher);
      if (kind === 'blocks') return incoming().receiveBlock(bytes, from, publisher);
      if (kind === 'members') return bindings.membership().receive(bytes, from.key);
      return await (kind === 'feed' ? sync().feed.receive : sync().takeBatch)(bytes, from.key);
    } catch (error) {
      fatal(error);
      return 'ignore';
    }
  }

  const network = createNetwork({
    nodeKey,
    listen: config.network.listen,
    peers: config.network.peers,
    tls: config.network.tls,
    dissemination: config.network.dissemination,
    hello: () => ({
      protocolVersion: PROTOCOL_VERSION,
      chainId: genesis.chainId,
      genesisId: networkId,
      engine: genesis.consensus.engine,
      height: chain.final.header.height,
      rulesVersionMax: RULES_VERSION_MAX,
      validator: engine.signer?.binding ?? null,
    }),
    validators: () => otherValidators(chain.head, engine.self() ?? undefined),
    get trustsValidators() {
      return canTrustMembers(ports.inForce.rule);
    },
    areUnconnectedDown: bindings.areUnconnectedDown,
    peerGroupOf: key => peerGroupOf(chain.final, key),
    isListed: key => nodes.get(chain.final.tree, key) !== null,
    isLedgerStale: () =>
      ports.clock.now() - chain.final.header.time > STALL_HEARTBEATS * ports.inForce.params.heartbeatMs,
    handlers: {
      gossip: (topic, bytes, from) => handleMessage(topic, bytes, from, 'anyone'),
      async direct(channel, bytes, from) {
        const kind = channel === 'vote' ? 'votes' : channel;
        const verdict = await handleMessage(kind, bytes, from, 'peer');
        if (verdict === 'reject') network.disconnect(from.key, 'MESSAGE_INVALID');
        else if (verdict === 'accept' && kind !== 'members') sync().feed.forward(kind, bytes);
      },
      request: (question, { key }, signal) =>
        ports.answerForService?.(question, key) ??
        answerSync(sourceFor(key), question, signal, ports.scheduler, memberOf(key)),
      isBulk,
      requestFailed(error) {
        if (isDatabaseFault(error)) ports.recordError('sync', error);
        else fatal(error);
      },
      peerUp: bindings.peerUp,
      peerDown: bindings.peerDown,
    },
    log,
  });
  return network;
}

/** Creates the network without starting it. */
export function setUpPeers(ports: AgreementPorts, parts: PeerParts): Peers {
  const { home, chain, clock, log, fatal } = ports;
  const { rule, params } = ports.inForce;
  const { engine, sync } = parts;
  const self = home.validator?.self ?? null;
  const outages = createOutages({
    rule,
    self: engine.self,
    validators: () => chain.head.validators,
    peers: () => network.peers(),
    reachedValidators: () => membership.reachedValidators(),
    now: () => performance.now(),
    post: engine.post,
  });
  const offer = snapshotOffer(ports);
  const network: Network = configureNetwork(ports, parts, {
    snapshots: offer,
    peersAnswer: () => exchange.answer(),
    areUnconnectedDown: outages.areUnconnectedDown,
    membership: () => membership,
    peerUp(peer) {
      membership.peerUp(peer);
      outages.peerUp(peer);
      sync().claimHeight(peer.key, peer.hello.height);
      sync().networkHeight.noteClaim(peer.key, peer.hello.height);
      void exchange.queryPeer(peer);
      clockSync.syncNow();
    },
    peerDown(peer) {
      membership.peerDown(peer);
      if (outages.peerDown(peer)) exchange.discoverSoon();
      sync().peerDown(peer.key);
    },
  });
  const membership = createMembership({
    chainId: home.genesis.chainId,
    nodeKey: home.nodeKey,
    seed: ports.seed,
    chain,
    listState: ports.store.listState,
    network,
    binding: () => (engine.isRecoveryBlocked() ? null : (engine.signer?.binding ?? null)),
  });
  const clockSync = startClockSync({
    peers: clockPeersOf(network, fatal),
    clock,
    self,
    params,
    rule,
    validators: () => chain.final.validators,
  });
  const exchange = createPeerExchange({
    network,
    self: publicKeyOf(home.nodeKey),
    announce: home.config.network.announce,
    noteClaim: (peer, height) => sync().networkHeight.noteClaim(peer, height),
    addressBook: openAddressBook(home.dataDirectory, log),
    height: () => chain.final.header.height,
    isValidatorNode: key => isValidatorNode(chain.final, key),
  });
  return { network, membership, outages, clockSync, exchange, offer };
}

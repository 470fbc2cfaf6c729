/**
 * The gossip topic `feed`, which brings final blocks and transactions to nodes outside the validators' mesh. Only those
 * subscribe to it, so a network without them sends nothing. Each node that has such a peer publishes what it got in
 * another way (docs/decisions/dissemination.md).
 */

import type { Chain } from '../../ledger/chain.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { byteViews, decode, decodeTrusted, encode, struct, type TypeOf, union } from '../../ledger/types/codec.ts';
import { type Height, height, type PublicKey } from '../../ledger/types/ids.ts';
import { TokenBucket } from '../../server/scheduling/limiter.ts';
import { createTransactionBatches, transactionBatch } from '../intake/transaction-batches.ts';
import { DIRECT_MESSAGE_BYTES_MAX, KIB } from '../limits.ts';
import type { Topic } from '../network/gossip.ts';
import type { Network } from '../network/network.ts';
import type { Verdict } from '../network/transport.ts';
import type { Store } from '../storage/store.ts';
import { type CertifiedBlock, certifiedBlockBytes, expectedCertifiedBlock } from '../sync/messages.ts';
import type { ApplyVerdict } from '../sync/state.ts';

/** A larger block is only announced, and fetched from one peer instead of arriving from each. */
const BLOCK_BYTES_MAX = 256 * KIB;
/** Below what a peer relays (`gossip-guard.ts`). A node that catches up makes far more blocks final. */
const BLOCKS_PER_SECOND_MAX = 150;
const BYTES_PER_TOKEN = 32 * KIB;
const CHECK_MS = 250;
/** How long a subscription may take to have an effect on a peer. */
const SETTLE_MS = 2_000;

const feedMessage = union({
  /** A final block with its certificate. */
  block: [1, struct({ bytes: byteViews(BLOCK_BYTES_MAX) })],
  /** The sender has final blocks up to here. It is not relayed: each node announces what it has itself. */
  height: [2, struct({ height })],
  transactions: [3, struct({ batch: byteViews(DIRECT_MESSAGE_BYTES_MAX) })],
});

export interface FeedPorts {
  readonly network: Pick<Network, 'peers' | 'publish' | 'subscribe' | 'hasSubscribers'>;
  readonly chain: Pick<Chain, 'final'>;
  readonly store: Pick<Store, 'blockBytes' | 'certificate'>;
  readonly rule: CertificateRule | null;
  /** Whether this node is no validator, and lacks a connection with one that is up. */
  isOutside(): boolean;
  /** Verifies a block, and makes it final. */
  importBlock(block: CertifiedBlock, from: PublicKey): Promise<ApplyVerdict>;
  takeBatch(batch: Bytes, from: PublicKey): Promise<Verdict>;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
}

export interface Feed {
  /** Must be called after the start of the network. */
  start(): void;
  receive(bytes: Bytes, from: PublicKey): Promise<Verdict>;
  /** The block at this height has become final, and is in the store. */
  finalised(height: Height): void;
  /** A valid message has arrived on a direct stream, which nobody relays. */
  forward(topic: Topic, bytes: Bytes): void;
  /** Whether this node needs the feed, and cannot rely on it yet. */
  isMissing(): boolean;
  stop(): void;
}

/** Applies gossiped blocks in the order of their arrival. `onImport` is called before one may become final. */
function createBlockReceiver(
  { chain, importBlock, claimHeight }: FeedPorts,
  onImport: (height: Height | null) => void,
) {
  // A node that is behind does not know the limits of the block.
  const decoder = expectedCertifiedBlock(() => true);
  let previous: Promise<unknown> = Promise.resolve();

  async function apply(bytes: Bytes, from: PublicKey): Promise<Verdict> {
    const certified = decode(decoder, bytes);
    if (!certified.ok) return 'reject';
    const { height } = certified.value.block.header;
    if (height !== chain.final.header.height + 1) {
      if (height > chain.final.header.height) claimHeight(from, height);
      return 'ignore';
    }
    onImport(height);
    const verdict = await importBlock(certified.value, from);
    onImport(null);
    return verdict === 'ok' ? 'accept' : verdict === 'bad' ? 'reject' : 'ignore';
  }

  return (bytes: Bytes, from: PublicKey): Promise<Verdict> => {
    const verdict = previous.then(() => apply(bytes, from));
    previous = verdict;
    return verdict;
  };
}

export function createFeed(ports: FeedPorts): Feed {
  const { network, chain, store, rule } = ports;
  const tokens = new TokenBucket({ perSecond: BLOCKS_PER_SECOND_MAX, burst: BLOCKS_PER_SECOND_MAX });
  let subscribedAt: number | null = null;
  let hasSubscribers = false;
  /** The height that subscribers were told of last. */
  let published = chain.final.header.height;
  /** The height of the gossiped block that is being applied. Gossip relays that one itself. */
  let importing: Height | null = null;

  const publish = (message: TypeOf<typeof feedMessage>): void =>
    void network.publish('feed', encode(feedMessage, message));
  // The batches of all validators together are more messages than a peer relays.
  const batches = createTransactionBatches(
    batch => publish({ type: 'transactions', batch }),
    () => Number.POSITIVE_INFINITY,
  );
  const receiveBlock = createBlockReceiver(ports, height => {
    importing = height;
  });

  function publishBlock(height: Height): void {
    const bytes = certifiedBlockBytes(store.blockBytes(height)!, store.certificate(height));
    const fits = bytes.length <= BLOCK_BYTES_MAX;
    tokens.take(fits ? Math.ceil(bytes.length / BYTES_PER_TOKEN) : 1);
    publish(fits ? { type: 'block', bytes } : { type: 'height', height });
    published = height;
  }

  function check(): void {
    const isOutside = ports.isOutside();
    if (isOutside !== (subscribedAt !== null)) {
      subscribedAt = isOutside ? performance.now() : null;
      network.subscribe('feed', isOutside);
    }
    hasSubscribers = network.hasSubscribers('feed');
    const { height } = chain.final.header;
    if (hasSubscribers && rule !== null && published < height) publish({ type: 'height', height });
    published = height;
  }

  let timer: NodeJS.Timeout | undefined;
  return {
    start() {
      timer = setInterval(check, CHECK_MS).unref();
    },
    async receive(bytes, from) {
      if (subscribedAt === null) return 'ignore';
      const decoded = decode(feedMessage, bytes);
      if (!decoded.ok) return 'reject';
      const message = decoded.value;
      if (message.type === 'block') return receiveBlock(message.bytes, from);
      if (message.type === 'transactions') return ports.takeBatch(message.batch, from);
      if (message.height > chain.final.header.height) ports.claimHeight(from, message.height);
      return 'ignore';
    },
    finalised(height) {
      if (height === importing) published = height;
      else if (hasSubscribers && rule !== null && tokens.hasToken()) publishBlock(height);
    },
    forward(topic, bytes) {
      if (!hasSubscribers) return;
      if (topic === 'transactions')
        for (const transaction of decodeTrusted(transactionBatch, bytes)) batches.add(transaction);
      // Without certificates, a node has to follow the engine's own messages.
      else if (rule === null) network.publish(topic, bytes);
    },
    isMissing() {
      if (subscribedAt === null) return false;
      const settledBefore = performance.now() - SETTLE_MS;
      return subscribedAt > settledBefore || network.peers().some(peer => peer.since > settledBefore);
    },
    stop() {
      clearInterval(timer);
      batches.stop();
    },
  };
}

/**
 * A Byzantine validator, controlled by a test. It joins the network of real nodes with the keys of the fourth
 * validator, and sends whatever the test tells it to. It follows the chain with its own ledger, so that its messages
 * refer to the current state.
 */
import { publicKeyOf } from '#crypto';
import { MODULES } from '../../app/rules.ts';
import { pause } from '../../client/rpc/timer.ts';
import type { Message } from '../../consensus/bft/messages.ts';
import { pbft } from '../../consensus/pbft/core.ts';
import { leaderOf } from '../../consensus/pbft/leader.ts';
import { sourceOf, type TransactionSource } from '../../ledger/build.ts';
import { type Chain, createChain } from '../../ledger/chain.ts';
import { blockId, identify } from '../../ledger/crypto/ids.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { rulesOf } from '../../ledger/genesis/genesis.ts';
import { identifyBlock } from '../../ledger/transactions-root.ts';
import { type Block, block as blockCodec, type IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import { compactBlock } from '../../ledger/types/compact-block.ts';
import type { BlockId, Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, leavesOf } from '../../ledger/types/transaction.ts';
import { createEnvelopes, type Envelopes } from '../../node/agreement/envelope.ts';
import { PROTOCOL_VERSION, validatorBinding } from '../../node/network/hello.ts';
import { createNetwork, type Network } from '../../node/network/network.ts';
import { certifiedBlock, certifiedBlockBytes, syncQuestion } from '../../node/sync/messages.ts';
import { parseEndpoint } from '../../server/endpoint.ts';
import { sealed } from '../support/sealed.ts';
import type { Cluster, Node } from './cluster.ts';

/** A message that an honest validator sent to the adversary. */
export interface ReceivedMessage {
  readonly from: PublicKey;
  readonly message: Message;
  readonly signature: Bytes;
}

export interface Adversary {
  readonly network: Network;
  /** The adversary's own ledger. */
  readonly chain: Chain;
  /** The messages received for heights above the head, in order of arrival. */
  readonly received: readonly ReceivedMessage[];
  readonly envelopes: Envelopes<Message>;
  /** The blocks that became final while the adversary followed the chain. */
  readonly finals: ReadonlySet<BlockId>;
  /** A transaction from the latest block that contained one. */
  readonly lastTransaction: IdentifiedTransaction | null;
  /** Whether the adversary leads `view` at the next height. */
  isLeader(view: number): boolean;
  /** Signs a message, by default with the adversary's validator key, and sends it to one node. */
  send(to: Node, message: Message, key?: SecretKey): void;
  broadcast(message: Message): void;
  /** Builds a block by the adversary on the head, with the transactions of `source`. */
  build(source?: TransactionSource, time?: Millis): IdentifiedBlock;
  /** Announces a block to all nodes. Nodes that request its body get it. */
  publish(block: Block): void;
  stop(): Promise<void>;
}

export interface AdversaryOptions {
  /** Answers block sync requests. By default it serves the published blocks by id. */
  readonly answer?: (question: Bytes, from: PublicKey, signal: AbortSignal) => AsyncIterable<Bytes>;
  /** The height in its hello messages; by default the real one. */
  readonly height?: () => Height;
  /** Whether to follow the chain; true by default. */
  readonly follow?: boolean;
  readonly peers?: readonly Node[];
  /** Whether to connect only to `peers`. */
  readonly only?: boolean;
  /** The address to listen on, instead of the one that the other nodes know. */
  readonly listen?: string;
}

const FOLLOW_MS = 10;
const RECEIVED_MAX = 1_000;

export async function startAdversary(cluster: Cluster, options: AdversaryOptions = {}): Promise<Adversary> {
  const { genesis, adversary, nodes } = cluster;
  const { chainId, consensus } = genesis;
  const chain = createChain(rulesOf(genesis, MODULES), genesisBlock(genesis).state);
  const signing = createEnvelopes<Message>(chainId, pbft, { claims: () => [] } as never);
  const binding = validatorBinding(
    adversary.validatorKey,
    adversary.validator,
    chainId,
    publicKeyOf(adversary.nodeKey),
  );
  const stopped = new AbortController();
  const finals = new Set<BlockId>();
  const published = new Map<BlockId, Block>();
  let lastTransaction: IdentifiedTransaction | null = null;
  let received: ReceivedMessage[] = [];

  const network = createNetwork({
    nodeKey: adversary.nodeKey,
    listen: parseEndpoint(options.listen ?? adversary.listen)!,
    peers: (options.peers ?? nodes).map(each => each.address),
    hello: () => ({
      protocolVersion: PROTOCOL_VERSION,
      chainId,
      genesisId: cluster.genesisId,
      engine: consensus.engine,
      height: options.height?.() ?? chain.final.header.height,
      rulesVersionMax: 1,
      validator: binding,
    }),
    isLedgerStale: () => false,
    areUnconnectedDown: () => false,
    validators: () => [],
    trustsValidators: false,
    peerGroupOf: name => ({ name, reserved: 0 }),
    isListed: key => !options.only || (options.peers ?? nodes).some(each => each.nodeKey === key),
    handlers: {
      gossip: async () => 'ignore',
      direct(channel, bytes) {
        const opened = channel === 'vote' ? signing.open(bytes) : 'malformed';
        if (typeof opened === 'string') return;
        const { from, message, signature } = opened;
        if (message.height > chain.final.header.height && received.length < RECEIVED_MAX)
          received.push({ from, message, signature });
      },
      async *request(question, from, signal) {
        if (options.answer) return yield* options.answer(question, from.key, signal);
        const request = decode(syncQuestion, question);
        const block = request.ok && request.value.type === 'block' ? published.get(request.value.id) : null;
        if (block) yield certifiedBlockBytes(encode(blockCodec, block), null);
      },
      requestFailed(error) {
        throw error;
      },
      peerUp() {},
      peerDown() {},
    },
    log: { info() {}, warn() {} },
  });
  await network.start();

  /** Imports new blocks from an honest node, without verifying their certificates. */
  async function catchUp(node: Node): Promise<void> {
    const question = encode(syncQuestion, { type: 'range', from: chain.final.header.height + 1, count: 100 });
    for await (const frame of network.request(node.nodeKey, question, stopped.signal)) {
      const decoded = frame.ok ? decode(certifiedBlock, frame.value) : null;
      const block = decoded?.ok ? identifyBlock(decoded.value.block) : null;
      if (!block?.ok || !chain.validate(block.value).ok) return;
      const { height } = block.value.header;
      chain.adopt(block.value.id, height);
      finals.add(block.value.id);
      lastTransaction = block.value.transactions[0] ?? lastTransaction;
      received = received.filter(each => each.message.height > height);
    }
  }

  async function follow(): Promise<void> {
    for (let i = 0; !stopped.signal.aborted; i++) {
      await catchUp(nodes[i % nodes.length]!);
      await pause(FOLLOW_MS);
    }
  }
  const following = options.follow === false ? null : follow();

  const send: Adversary['send'] = (to, message, key = adversary.validatorKey) => {
    network.sendTo(to.nodeKey, 'vote', sealed(signing, message, key));
  };
  return {
    network,
    chain,
    get received() {
      return received;
    },
    envelopes: signing,
    finals,
    get lastTransaction() {
      return lastTransaction;
    },
    isLeader: view => leaderOf(chain.final.validators, chain.final.header.proposer, view) === adversary.validator,
    send,
    broadcast(message) {
      for (const node of nodes) send(node, message);
    },
    build(source = sourceOf([]), time = Math.max(Date.now(), chain.final.header.time + 1)) {
      const seal = new Uint8Array(0);
      return chain.build(source, { parent: chain.final.id, time, proposer: adversary.validator, seal })!.block;
    },
    publish(block) {
      const leaves = leavesOf(block.transactions.map(identify));
      published.set(blockId(block.header), block);
      network.publish('blocks', encode(compactBlock, { header: block.header, leaves }));
    },
    async stop() {
      stopped.abort();
      await following;
      await network.stop();
    },
  };
}

/** Whether the adversary is connected to a node. */
export const isConnected = (adversary: Adversary, node: Node): boolean =>
  adversary.network.peers().some(each => each.key === node.nodeKey);

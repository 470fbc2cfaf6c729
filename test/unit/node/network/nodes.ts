/** Starts real nodes on loopback for the tests in this folder. */

import { publicKeyOf, sha256 } from '#crypto';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId, Hash, PublicKey } from '../../../../ledger/types/ids.ts';
import type { FrameReader } from '../../../../node/network/framing.ts';
import type { Topic } from '../../../../node/network/gossip.ts';
import { type Hello, PROTOCOL_VERSION, validatorBinding } from '../../../../node/network/hello.ts';
import { createNetwork, type Network } from '../../../../node/network/network.ts';
import type { NetworkHandlers, NetworkOptions, Peer } from '../../../../node/network/ports.ts';
import type { Channel, DisconnectReason } from '../../../../node/network/session.ts';
import { parseEndpoint } from '../../../../server/endpoint.ts';

export const CHAIN = 'test-network' as ChainId;
export const GENESIS = '11'.repeat(32) as Hash;

export const secretOf = (name: string): SecretKey => ({ type: 'ed25519', secret: sha256(utf8(name)) });
export const keyOf = (name: string): PublicKey => publicKeyOf(secretOf(name));

export interface TestNode {
  readonly key: PublicKey;
  readonly validator: PublicKey;
  readonly network: Network;
  readonly address: string;
  readonly ups: Peer[];
  readonly downs: { key: PublicKey; reason: DisconnectReason }[];
  readonly gossiped: { topic: Topic; bytes: Bytes; from: PublicKey }[];
  readonly direct: { channel: Channel; bytes: Bytes; from: PublicKey }[];
  readonly log: { code?: unknown; message: string }[];
}

export interface TestNodeOptions {
  readonly peers?: readonly string[];
  /** `host:port`. */
  readonly listen?: string;
  readonly hello?: Partial<Hello>;
  readonly admit?: (key: PublicKey) => boolean;
  readonly isLedgerStale?: () => boolean;
  readonly handlers?: Partial<NetworkHandlers>;
  readonly network?: Partial<NetworkOptions>;
}

const running = new Set<Network>();

/** Starts a node whose keys are derived from `name`. */
export async function startNode(name: string, options: TestNodeOptions = {}): Promise<TestNode> {
  const nodeKey = secretOf(name);
  const key = publicKeyOf(nodeKey);
  const validatorSecret = secretOf(`${name} validator`);
  const validator = publicKeyOf(validatorSecret);
  const hello: Hello = {
    protocolVersion: PROTOCOL_VERSION,
    chainId: CHAIN,
    genesisId: GENESIS,
    engine: 'pbft',
    height: 0,
    rulesVersionMax: 1,
    validator: validatorBinding(validatorSecret, validator, CHAIN, key),
    ...options.hello,
  };
  const lists = { ups: [], downs: [], gossiped: [], direct: [], log: [] } as Pick<
    TestNode,
    'ups' | 'downs' | 'gossiped' | 'direct' | 'log'
  >;
  const network = createNetwork({
    nodeKey,
    listen: parseEndpoint(options.listen ?? '127.0.0.1:0')!,
    peers: options.peers ?? [],
    hello: () => hello,
    isListed: options.admit ?? (() => true),
    validators: () => [],
    areUnconnectedDown: () => false,
    trustsValidators: false,
    peerGroupOf: name => ({ name, reserved: 0 }),
    isLedgerStale: options.isLedgerStale ?? (() => false),
    handlers: {
      async gossip(topic, bytes, from) {
        lists.gossiped.push({ topic, bytes, from: from.key });
        return 'accept';
      },
      direct: (channel, bytes, from) => void lists.direct.push({ channel, bytes, from: from.key }),
      async *request(question) {
        yield question;
      },
      requestFailed: error => {
        throw error;
      },
      peerUp: peer => void lists.ups.push(peer),
      peerDown: (peer, reason) => void lists.downs.push({ key: peer.key, reason }),
      ...options.handlers,
    },
    log: {
      info: (data, message) => void lists.log.push({ ...data, message }),
      warn: (data, message) => void lists.log.push({ ...data, message }),
    },
    ...options.network,
  });
  running.add(network);
  await network.start();
  return { key, validator, network, address: network.addresses()[0]!, ...lists };
}

export async function stopNode(node: TestNode): Promise<void> {
  running.delete(node.network);
  await node.network.stop();
}

/** Stops all nodes that the test has started. For `afterEach`. */
export async function stopAll(): Promise<void> {
  const all = [...running];
  running.clear();
  await Promise.all(all.map(network => network.stop()));
}

/** Pushes `chunk` and returns all messages that are now complete. */
export function messagesOf(reader: FrameReader, chunk: Bytes): Bytes[] {
  const messages: Bytes[] = [];
  reader.push(chunk);
  for (let message = reader.next(); message; message = reader.next()) messages.push(message);
  return messages;
}

export const wait = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms));

/**
 * Waits until gossip works after nodes have connected. Counts turns of the event loop, so that a pause of the machine
 * does not shorten the wait.
 */
export async function waitForGossip(): Promise<void> {
  for (let i = 0; i < 20; i++) await wait(10);
}

export const connected = (a: TestNode, b: TestNode): boolean =>
  a.network.peers().some(peer => peer.key === b.key) && b.network.peers().some(peer => peer.key === a.key);

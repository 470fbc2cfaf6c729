import { once } from 'node:events';
import { mkdirSync, rmdirSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { decodeTrusted, encode, type TypeOf } from '../../../../../ledger/types/codec.ts';
import { ok } from '../../../../../ledger/types/errors.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { createLog } from '../../../../../node/log/log.ts';
import { createPeerExchange, type PeerExchange, peersAnswer } from '../../../../../node/membership/peer-exchange.ts';
import { addressKey, peerAddress, tcpEndpoint } from '../../../../../node/network/multiaddr.ts';
import type { Network } from '../../../../../node/network/network.ts';
import { type AddressBook, openAddressBook } from '../../../../../node/network/peers/address-book.ts';
import type { Peer } from '../../../../../node/network/ports.ts';
import { answerSync } from '../../../../../node/sync/server.ts';
import type { Endpoint } from '../../../../../server/endpoint.ts';
import { testScheduler } from '../../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { connected, keyOf, startNode, stopAll, type TestNode, wait } from '../../../../unit/node/network/nodes.ts';

afterEach(stopAll);

interface ExchangingNode extends TestNode {
  readonly exchange: PeerExchange;
  /** The heights that other nodes have claimed. */
  readonly heights: Map<PublicKey, number>;
  readonly addressBook: AddressBook;
}

const warnings: string[] = [];
const log = createLog({ level: 'warn', destination: { write: line => warnings.push(line) } });
const newBook = (): AddressBook => openAddressBook(temporaryDirectory(), log);

/** Starts a node that answers `peers` requests, with `response` if it is given. */
async function start(
  name: string,
  peers: readonly string[],
  isValidatorNode = (_key: PublicKey) => true,
  response: Uint8Array | null = null,
  addressBook = newBook(),
  announce: Endpoint | null = null,
): Promise<ExchangingNode> {
  let exchange: PeerExchange | null = null;
  const source = { blockBytes: () => null, certificate: () => null, peersAnswer: () => response ?? exchange!.answer() };
  const handlers = {
    request: (question: Uint8Array, _from: unknown, signal: AbortSignal) =>
      answerSync(source, question, signal, testScheduler()),
  };
  const node = await startNode(name, { peers, handlers });
  const heights = new Map<PublicKey, number>();
  exchange = createPeerExchange({
    network: node.network,
    self: node.key,
    announce,
    addressBook,
    height: () => name.length,
    isValidatorNode,
    noteClaim: (peer, height) => void heights.set(peer, height),
  });
  exchange.stop();
  return { ...node, exchange, heights, addressBook };
}

test('two nodes that know only a third one find each other through it', async () => {
  const middle = await start('middle', []);
  // Both have dialled `middle`, which therefore does not know their listen ports before it asks them.
  const [a, b] = await Promise.all([start('a', [middle.address]), start('b', [middle.address])]);
  await eventually('both are connected to the middle node', () => connected(a, middle) && connected(b, middle));
  await a.exchange.discoverPeers();
  expect(connected(a, b)).toBe(false);
  await Promise.all(middle.network.peers().map(middle.exchange.queryPeer));
  expect([...middle.heights]).toEqual(expect.arrayContaining([a, b].map(({ key }) => [key, 1])));
  await a.exchange.discoverPeers();
  await eventually('they are connected', () => connected(a, b));
});

test('a node passes on the address that a peer announces, instead of the one that it sees', async () => {
  const middle = await start('middle', []);
  const announce = { host: 'a.example', port: 17_400 };
  const a = await start('a', [middle.address], undefined, null, undefined, announce);
  await eventually('they are connected', () => connected(a, middle));
  await Promise.all(middle.network.peers().map(middle.exchange.queryPeer));
  expect(decodeTrusted(peersAnswer, middle.exchange.answer()).peers).toEqual([{ node: a.key, ...announce }]);
});

test('connected nodes in an answer are not looked up on the ledger', async () => {
  const peers = Array(100).fill({ node: keyOf('b'), host: '127.0.0.1', port: 1 });
  const b = await start('b', [], undefined, encode(peersAnswer, { height: 0, port: 1, peers }));
  const isValidatorNode = vi.fn(() => true);
  const a = await start('a', [b.address], isValidatorNode);
  await eventually('they are connected', () => connected(a, b));
  await a.exchange.discoverPeers();
  expect(a.heights.has(b.key)).toBe(true);
  expect(isValidatorNode, 'only for the address book').toHaveBeenCalledOnce();
});

/** Discovery for a node with one scripted peer for each port. They name `missing` there, in this order. */
function hintedDiscovery(missing: PublicKey, ports: readonly number[], dial: Network['dial']): () => Promise<void> {
  const named = new Map(ports.map((port, i) => [keyOf(`peer${i}`), { node: missing, host: '127.0.0.1', port }]));
  const peers = [...named.keys()].map(key => ({ key, address: '/ip4/127.0.0.1/tcp/1', direction: 'outbound' }) as Peer);
  const { discoverPeers, stop } = createPeerExchange({
    network: {
      addresses: () => [],
      peers: () => peers,
      dial,
      async *request(peer) {
        yield ok(encode(peersAnswer, { height: 1, port: 1, peers: [named.get(peer)!] }));
      },
    },
    addressBook: newBook(),
    self: keyOf('self'),
    height: () => 1,
    isValidatorNode: () => true,
    noteClaim() {},
  });
  stop();
  return discoverPeers;
}

test.each([
  ['the same address', () => 2, 1],
  ['different addresses', (_: unknown, i: number) => 2 + i, 4],
])('bounds the dials of each discovery if twenty peers name %s', async (_, portOf, dials) => {
  const dial = vi.fn(async () => {});
  const discover = hintedDiscovery(keyOf('b'), Array.from({ length: 20 }, portOf), dial);
  await discover();
  await discover();
  expect(dial).toHaveBeenCalledTimes(2 * dials);
});

test('peers that always answer first cannot hide a node behind false addresses', async ({ onTestFinished }) => {
  const [a, b] = await Promise.all([startNode('a'), startNode('b')]);
  const decoys = Array.from({ length: 4 }, () => createServer(socket => socket.destroy()).listen(0, '127.0.0.1'));
  for (const each of decoys) onTestFinished(() => void each.close());
  await Promise.all(decoys.map(each => once(each, 'listening')));
  const ports = [...decoys.map(each => (each.address() as AddressInfo).port), tcpEndpoint(b.address)!.port];
  const discover = hintedDiscovery(b.key, ports, a.network.dial);
  // Each one leaves out the true address with a probability of a quarter.
  for (let i = 0; i < 20; i++) await discover();
  await eventually('they are connected', () => connected(a, b));
});

test('an outdated address in the book does not make the current one wait for a silent peer', async () => {
  const b = await start('b', []);
  const [hub, silent] = await Promise.all([start('hub', [b.address]), start('silent', [])]);
  const a = await start('a', [hub.address, silent.address]);
  await eventually('they are connected', () => connected(hub, b) && connected(a, hub) && connected(a, silent));
  a.addressBook.replace([peerAddress(b.key, '127.0.0.1', 1)]);
  const { request } = a.network;
  vi.spyOn(a.network, 'request').mockImplementation(async function* (node, ...rest) {
    if (node === silent.key) await eventually('the moved node is found', () => connected(a, b));
    yield* request(node, ...rest);
  });
  await a.exchange.discoverPeers();
  expect(connected(a, b)).toBe(true);
});

test('a discovery that is due during another one follows that one', async () => {
  const b = await start('b', []);
  const a = await start('a', [b.address]);
  await eventually('they are connected', () => connected(a, b));
  const request = vi.spyOn(a.network, 'request');
  await Promise.all([a.exchange.discoverPeers(), a.exchange.discoverPeers(), a.exchange.discoverPeers()]);
  expect(request).toHaveBeenCalledTimes(2);
});

test('a missing node is not dialled at the address of a connected one', async () => {
  const b = await start('b', []);
  const a = await start('a', [b.address]);
  await eventually('they are connected', () => connected(a, b));
  const dial = vi.spyOn(a.network, 'dial');
  a.addressBook.replace([b.address.replace(/[^/]+$/, (await start('moved', [])).address.split('/').at(-1)!)]);
  await a.exchange.discoverPeers();
  expect(dial).not.toHaveBeenCalled();
});

test('a node that starts again without the one that it was told to dial finds the others', async () => {
  const hub = await start('hub', []);
  const data = temporaryDirectory();
  const a = await start('a', [hub.address], undefined, null, openAddressBook(data, log));
  const b = await start('b', [hub.address]);
  await eventually('both are connected to the hub', () => connected(a, hub) && connected(b, hub));
  await Promise.all(hub.network.peers().map(hub.exchange.queryPeer));
  await a.exchange.discoverPeers();
  await eventually('they are connected', () => connected(a, b));
  await a.exchange.discoverPeers();
  expect(a.addressBook.addresses.map(addressKey).toSorted()).toEqual([hub.key, b.key].toSorted());

  await Promise.all([a, hub].map(each => each.network.stop()));
  const again = await start('a', [hub.address], undefined, null, openAddressBook(data, log));
  await again.exchange.discoverPeers();
  await eventually('they are connected again', () => connected(again, b));
  expect(again.addressBook.addresses, 'the hub may come back').toHaveLength(2);

  const expelling = await start('c', [], key => key !== hub.key, null, again.addressBook);
  await expelling.exchange.discoverPeers();
  await eventually('it has found the other node', () => connected(expelling, b));
  await expelling.exchange.discoverPeers();
  expect(expelling.addressBook.addresses.map(addressKey)).toEqual([b.key]);
});

test('a node that cannot keep the addresses says so, goes on, and tries again', () => {
  const data = temporaryDirectory();
  mkdirSync(join(data, 'peers'));
  const book = openAddressBook(data, log);
  book.replace(['/ip4/10.0.0.1/tcp/7400']);
  expect(book.addresses).toHaveLength(1);
  book.replace(book.addresses);
  expect(warnings).toHaveLength(2);
  rmdirSync(join(data, 'peers'));
  book.replace(book.addresses);
  expect(openAddressBook(data, log).addresses).toEqual(book.addresses);
});

test('writes addresses to the disk now and then, whatever ports a peer names, and not after the network has stopped', async () => {
  let writes = 0;
  let port = 1;
  let isStopped = false;
  const peer = { key: keyOf('a'), address: '/ip4/10.0.0.1/tcp/40000', direction: 'inbound' } as unknown as Peer;
  const { queryPeer, discoverPeers, stop } = createPeerExchange({
    network: {
      addresses: () => [],
      peers: () => (isStopped ? [] : [peer]),
      dial: async () => {},
      async *request() {
        yield ok(encode(peersAnswer, { height: 1, port: port++, peers: [] }));
      },
    },
    addressBook: { addresses: [], replace: () => void writes++ },
    self: keyOf('self'),
    height: () => 1,
    isValidatorNode: () => true,
    noteClaim() {},
  });
  stop();
  for (let i = 0; i < 10; i++) await queryPeer(peer);
  expect(writes).toBe(0);
  await discoverPeers();
  expect(writes).toBe(1);
  const discovering = discoverPeers();
  isStopped = true;
  await discovering;
  expect(writes).toBe(1);
});

test('dials one address per node, and no loopback address from a peer on another machine', async () => {
  const dialled: string[] = [];
  const at = (host: string, port = 1) => ({ node: keyOf('b'), host, port });
  const dialledFor = async (source: string, peers: readonly object[]) => {
    const peer = { key: keyOf('a'), address: `/ip4/${source}/tcp/7400`, direction: 'outbound' } as unknown as Peer;
    const answer = encode(peersAnswer, { height: 1, port: 1, peers } as TypeOf<typeof peersAnswer>);
    const { discoverPeers, stop } = createPeerExchange({
      network: {
        addresses: () => [],
        peers: () => [peer],
        dial: async address => void dialled.push(address),
        async *request() {
          yield ok(answer);
        },
      },
      ...{
        self: keyOf('self'),
        addressBook: newBook(),
        height: () => 1,
        isValidatorNode: () => true,
        noteClaim() {},
      },
    });
    stop();
    await discoverPeers();
    return dialled.splice(0).map(each => each.replace(/\/p2p.*/, ''));
  };
  expect(await dialledFor('10.0.0.1', [at('10.0.0.2', 1), at('10.0.0.2', 2), at('10.0.0.2', 3)])).toHaveLength(1);
  for (const host of ['127.0.0.2', '0.0.0.0', '::', '::1', '::ffff:127.0.0.1', 'localhost', 'a.localhost'])
    expect(await dialledFor('10.0.0.1', [at(host)]), host).toEqual([]);
  expect(await dialledFor('127.0.0.1', [at('127.0.0.2')])).toEqual(['/ip4/127.0.0.2/tcp/1']);
});

test('ignores unlisted nodes, invalid addresses and nodes that cannot prove their key', async () => {
  const b = await start('b', []);
  const { host, port } = { host: '127.0.0.1', port: Number(/tcp\/(\d+)/.exec(b.address)![1]) };
  const location = (node: PublicKey, at = host) => ({ node, host: at, port });
  const p256 = `02${'02'.repeat(33)}` as PublicKey;
  const peers = [location(keyOf('c')), location(b.key, '127.0.0.1/tcp/1/ws'), location(p256), location(b.key)];
  const liar = await start('liar', [], undefined, encode(peersAnswer, { height: 9, port: 1, peers }));
  const strict = await start('strict', [liar.address], key => key !== b.key);
  await eventually('connected to the dishonest node', () => connected(strict, liar));
  await strict.exchange.discoverPeers();
  await wait(100);
  expect(strict.network.peers().map(each => each.key)).toEqual([liar.key]);
  expect(strict.heights.get(liar.key)).toBe(9);
  const easy = await start('easy', [peerAddress(liar.key, host, Number(/tcp\/(\d+)/.exec(liar.address)![1]))]);
  await eventually('connected to the dishonest node', () => connected(easy, liar));
  await easy.exchange.discoverPeers();
  await eventually('the listed node is found', () => connected(easy, b));
  expect(easy.network.peers()).toHaveLength(2);
});

import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId, Hash, PublicKey } from '../../../../ledger/types/ids.ts';
import { DIRECT_MESSAGE_BYTES_MAX, GOSSIP_MESH_MAX, GOSSIP_MESSAGE_BYTES_MAX } from '../../../../node/limits.ts';
import { GOSSIP_VOTE_REPEAT_MS } from '../../../../node/network/gossip.ts';
import { validatorBinding } from '../../../../node/network/hello.ts';
import { addressKey, peerAddress, peerIdText, tcpEndpoint } from '../../../../node/network/multiaddr.ts';
import { REDIAL_MS_MAX } from '../../../../node/network/peers/dialer.ts';
import { BURST_MS } from '../../../../node/network/time-budget.ts';
import type { Verdict } from '../../../../node/network/transport.ts';
import { endpointText } from '../../../../server/endpoint.ts';
import { eventually } from '../../../support/wait-until.ts';
import {
  CHAIN,
  connected,
  keyOf,
  secretOf,
  startNode,
  stopAll,
  stopNode,
  type TestNode,
  wait,
  waitForGossip,
} from '../../../unit/node/network/nodes.ts';

afterEach(stopAll);

async function startPair(): Promise<[TestNode, TestNode]> {
  const a = await startNode('a');
  const b = await startNode('b', { peers: [a.address] });
  await eventually('a and b are connected', () => connected(a, b));
  return [a, b];
}

describe('admission', () => {
  it('identifies a peer by its node key and by the validator it acts for', async () => {
    const [a, b] = await startPair();
    expect(addressKey(a.address)).toBe(keyOf('a'));
    expect(a.network.peers()[0]).toMatchObject({ key: keyOf('b'), direction: 'inbound' });
    expect(b.network.peers()[0]).toMatchObject({ key: keyOf('a'), direction: 'outbound' });
    expect(a.network.peerOf(b.validator)?.key).toBe(b.key);
    expect(a.network.peerOf(keyOf('nobody'))).toBeNull();
  });

  it('refuses a node that the ledger does not list before any stream is open', async () => {
    const a = await startNode('a', { admit: key => key === keyOf('b') });
    const stranger = await startNode('stranger', { peers: [a.address] });
    const b = await startNode('b', { peers: [a.address] });
    await eventually('b is connected', () => connected(a, b));
    await eventually('the unlisted node was refused', () => a.log.some(each => each.code === 'NOT_ADMITTED'));
    expect(a.network.peers().map(peer => peer.key)).toEqual([b.key]);
    expect(stranger.ups).toEqual([]);
    expect(a.log).toContainEqual(expect.objectContaining({ code: 'NOT_ADMITTED', node: stranger.key }));
  });

  it('admits configured peers that the ledger does not list only as long as its own ledger is out of date', async () => {
    let isStale = true;
    const unlisted = { admit: () => false, isLedgerStale: () => isStale };
    const a = await startNode('a', { ...unlisted, peers: [peerAddress(keyOf('b'), '127.0.0.1', 1)] });
    const b = await startNode('b', { ...unlisted, peers: [a.address] });
    const c = await startNode('c', { ...unlisted, peers: [a.address] });
    await eventually('a and b are connected', () => connected(a, b));
    await eventually('c was refused', () => a.log.some(each => each.code === 'NOT_ADMITTED'));
    expect(c.ups).toEqual([]);
    isStale = false;
    a.network.disconnectUnadmitted();
    await eventually('b is disconnected', () => a.network.peers().length === 0);
  });

  it('admits the node at a configured address only as long as its own ledger is out of date', async () => {
    let isLedgerStale = true;
    const b = await startNode('b');
    const a = await startNode('a', {
      admit: () => false,
      isLedgerStale: () => isLedgerStale,
      peers: [b.address.replace(/\/p2p\/.*/, '')],
    });
    const stranger = await startNode('stranger', { peers: [a.address] });
    await eventually('b is connected', () => connected(a, b));
    a.network.disconnectUnadmitted();
    await eventually('the unlisted node was refused', () => a.log.some(each => each.code === 'NOT_ADMITTED'));
    expect(a.network.peers().map(peer => peer.key)).toEqual([b.key]);
    await eventually('the unlisted node logs the possible reasons', () =>
      stranger.log.some(each => /ledger does not list the key/.test(each.message)),
    );
    expect(a.log.filter(each => each.code === 'NOT_ADMITTED')).toHaveLength(1);
    isLedgerStale = false;
    a.network.disconnectUnadmitted();
    await eventually('b is disconnected', () => a.network.peers().length === 0);
  });

  it('disconnects a node when the ledger stops listing it', async () => {
    const listed = new Set<PublicKey>([keyOf('b'), keyOf('c')]);
    const a = await startNode('a', { admit: key => listed.has(key) });
    const b = await startNode('b', { peers: [a.address] });
    const c = await startNode('c', { peers: [a.address] });
    await eventually('both are connected', () => connected(a, b) && connected(a, c));
    listed.delete(b.key);
    a.network.disconnectUnadmitted();
    await eventually('b is disconnected', () => b.network.peers().length === 0);
    expect(a.downs).toEqual([{ key: b.key, reason: 'NOT_ADMITTED' }]);
    await wait(500);
    expect(a.network.peers().map(peer => peer.key)).toEqual([c.key]);
    listed.add(b.key);
    await eventually('b is connected again', () => connected(a, b));
  });
});

describe('hello', () => {
  const other = secretOf('someone else');
  const cases: { title: string; hello: Parameters<typeof startNode>[1]; code: string }[] = [
    { title: 'another genesis', hello: { hello: { genesisId: '22'.repeat(32) as Hash } }, code: 'GENESIS_MISMATCH' },
    { title: 'another chain', hello: { hello: { chainId: 'other' as ChainId } }, code: 'GENESIS_MISMATCH' },
    { title: 'another engine', hello: { hello: { engine: 'raft' } }, code: 'ENGINE_MISMATCH' },
    { title: 'another protocol version', hello: { hello: { protocolVersion: 2 } }, code: 'PROTOCOL_MISMATCH' },
    {
      title: 'a validator key that authorises another node',
      hello: { hello: { validator: validatorBinding(other, keyOf('someone else'), CHAIN, keyOf('x')) } },
      code: 'VALIDATOR_BINDING_INVALID',
    },
    {
      title: 'a validator key that authorises the node on another chain',
      hello: {
        hello: { validator: validatorBinding(other, keyOf('someone else'), 'other' as ChainId, keyOf('b')) },
      },
      code: 'VALIDATOR_BINDING_INVALID',
    },
  ];
  it.each(cases)('with $title is refused with $code', async ({ hello, code }) => {
    const isMismatch = code !== 'VALIDATOR_BINDING_INVALID';
    const a = await startNode('a');
    const b = await startNode('b', { peers: [a.address], ...hello });
    await eventually('a has disconnected b', () =>
      a.log.some(line => line.code === code && line.message === 'peer cut'),
    );
    expect(a.ups).toEqual([]);
    // A peer that does not match learns the reason. A peer with a false binding only sees that the connection is
    // closed.
    if (isMismatch)
      await eventually('b has logged the reason', () =>
        b.log.some(line => line.code === code && line.message === 'peer cut'),
      );
    else await eventually('b is disconnected', () => b.network.peers().length === 0);
    if (isMismatch) expect(b.ups).toEqual([]);
  });

  it('of an observer has no validator', async () => {
    const a = await startNode('a');
    const b = await startNode('b', { peers: [a.address], hello: { validator: null } });
    await eventually('connected', () => connected(a, b));
    expect(a.network.peers()[0]?.hello.validator).toBeNull();
    expect(a.network.peerOf(b.validator)).toBeNull();
  });
});

describe('connections', () => {
  it('are reduced to one per pair when nodes dial each other at the same time', async () => {
    const listen = async (): Promise<string> => {
      const server = createServer().listen(0, '127.0.0.1');
      await new Promise(resolve => server.once('listening', resolve));
      const { port } = server.address() as { port: number };
      await new Promise(resolve => server.close(resolve));
      return `127.0.0.1:${port}`;
    };
    const names = ['a', 'b', 'c', 'd'];
    const listens = await Promise.all(names.map(listen));
    const probes = await Promise.all(names.map((name, i) => startNode(name, { listen: listens[i]! })));
    const peers = probes.map(node => node.address);
    await stopAll();
    const nodes = await Promise.all(names.map((name, i) => startNode(name, { listen: listens[i]!, peers })));
    const full = (): boolean => nodes.every(node => node.network.peers().length === names.length - 1);
    // Wait until no node connects or disconnects any more.
    const changes = (): number => nodes.reduce((sum, { ups, downs }) => sum + ups.length + downs.length, 0);
    for (let before = -1; changes() !== before;) {
      await eventually('everyone is connected', full);
      before = changes();
      await wait(1_500);
    }
    expect(full()).toBe(true);
    const sent = nodes.flatMap(from =>
      nodes.filter(to => to !== from).map(to => from.network.sendTo(to.key, 'vote', utf8('x'))),
    );
    expect(sent.every(Boolean)).toBe(true);
    await eventually('every vote arrived', () => nodes.every(node => node.direct.length === 3));
  });

  it('are restored after a node has restarted', async () => {
    const [a, b] = await startPair();
    const listen = endpointText(tcpEndpoint(a.address)!);
    await stopNode(a);
    await eventually('b has noticed the disconnect', () => b.network.peers().length === 0);
    const again = await startNode('a', { listen });
    await eventually('b is connected again', () => connected(again, b));
    again.network.publish('blocks', utf8('after the restart'));
    await eventually('gossip flows again', () => b.gossiped.length === 1);
  });

  it('are made with a node that has another key than the configured address, but only if the ledger is current', async () => {
    const a = await startNode('a');
    const formerAddress = a.address.replace(peerIdText(a.key), peerIdText(keyOf('former a')));
    let isLedgerStale = true;
    const b = await startNode('b', { peers: [formerAddress], isLedgerStale: () => isLedgerStale });
    await wait(2 * REDIAL_MS_MAX);
    expect(b.ups).toEqual([]);
    isLedgerStale = false;
    await eventually('a and b are connected', () => connected(a, b));
  });

  it('replace a half-open connection when the peer dials again', async () => {
    const a = await startNode('a');
    const b = await startNode('b', { peers: [a.address] });
    await eventually('connected', () => connected(a, b));
    // A second node with the same key, as after a crash that `a` has not noticed.
    const twin = await startNode('b', { peers: [a.address] });
    await eventually('the new connection is accepted', () => twin.network.peers().length === 1 && a.ups.length >= 2);
    // Both nodes keep dialling, and each connection replaces the other.
    expect(a.network.peers().length).toBeLessThanOrEqual(1);
  });

  it('last when a peer dials another node at the same address, and hangs up as it sees the wrong key', async () => {
    const [a, b] = await startPair();
    // The data arrives at once, and the end of a connection a little later, as it would from another process.
    const proxy = createServer(near => {
      const far = connect(tcpEndpoint(a.address)!);
      near.on('data', data => far.write(data));
      far.on('data', data => near.write(data));
      near.on('error', () => {}).on('close', () => setTimeout(() => far.resetAndDestroy(), 10));
      far.on('error', () => {}).on('close', () => near.destroy());
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void proxy.close());
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    await b.network.dial(peerAddress(keyOf('another'), '127.0.0.1', port));
    await wait(200);
    expect([...a.downs, ...b.downs]).toEqual([]);
  });

  it('fail with PORT_IN_USE if the port is in use', async () => {
    const a = await startNode('a');
    const listen = endpointText(tcpEndpoint(a.address)!);
    await expect(startNode('b', { listen })).rejects.toMatchObject({ code: 'PORT_IN_USE', data: { endpoint: listen } });
  });

  it.each(['192.0.2.1:7400', 'nowhere.invalid:7400'])('fail with ADDRESS_NOT_HERE for %s', async listen => {
    await expect(startNode('a', { listen })).rejects.toMatchObject({
      code: 'ADDRESS_NOT_HERE',
      message: `${listen} is no address of this machine`,
    });
  });
});

describe('direct messages', () => {
  it('arrive complete, in order and with their sender', async () => {
    const [a, b] = await startPair();
    const messages = Array.from({ length: 100 }, (_, i) => new Uint8Array(i * 185).fill(i));
    for (const message of messages) expect(a.network.sendTo(b.key, 'vote', message)).toBe(true);
    expect(b.network.sendTo(a.key, 'transactions', utf8('batch'))).toBe(true);
    await eventually('all have arrived', () => b.direct.length === messages.length && a.direct.length === 1);
    expect(b.direct.map(each => each.bytes)).toEqual(messages);
    expect(b.direct.every(each => each.from === a.key && each.channel === 'vote')).toBe(true);
    expect(a.direct[0]).toEqual({ channel: 'transactions', bytes: utf8('batch'), from: b.key });
  });

  it('are replaced by gossip if a validator is not connected or the message is too large', async () => {
    const validators = [keyOf('b validator')];
    const a = await startNode('a', { network: { validators: () => validators } });
    const b = await startNode('b', { peers: [a.address] });
    await eventually('a and b are connected', () => connected(a, b));
    await waitForGossip();
    a.network.broadcast('transactions', utf8('batch'));
    a.network.broadcast('blocks', utf8('block'));
    await eventually('both have arrived', () => b.direct.length === 2);
    expect(b.direct.map(({ channel, bytes }) => [channel, bytes])).toEqual([
      ['transactions', utf8('batch')],
      ['blocks', utf8('block')],
    ]);
    expect(b.gossiped).toEqual([]);
    a.network.broadcast('blocks', new Uint8Array(DIRECT_MESSAGE_BYTES_MAX + 1));
    validators.push(keyOf('nobody'));
    a.network.broadcast('transactions', utf8('for all'));
    await eventually('both messages have been relayed', () => b.gossiped.length === 2);
    expect(b.direct).toHaveLength(2);
  });

  it('are not replaced by gossip for validators that are down', async () => {
    const a = await startNode('a', {
      network: { validators: () => [keyOf('nobody')], areUnconnectedDown: () => true },
    });
    const b = await startNode('b', { peers: [a.address] });
    await eventually('a and b are connected', () => connected(a, b));
    a.network.broadcast('transactions', utf8('batch'));
    await eventually('the batch has arrived', () => b.direct.length === 1);
    expect(a.network.counters.gossipPublished).toBe(0);
  });

  it('carry rebroadcast transactions that were published while no peer was connected', async () => {
    const a = await startNode('a', { network: { validators: () => [keyOf('b validator'), keyOf('nobody')] } });
    const b = await startNode('b', { peers: [a.address] });
    a.network.broadcast('transactions', utf8('batch'));
    await eventually('a and b are connected', () => connected(a, b));
    a.network.rebroadcast(utf8('batch'));
    await eventually('b has received it', () => b.direct.length === 1);
    expect(b.direct[0]).toEqual({ channel: 'transactions', bytes: utf8('batch'), from: a.key });
  });

  it('cannot be sent to a node that is not connected', async () => {
    const a = await startNode('a');
    expect(a.network.sendTo(keyOf('b'), 'vote', utf8('x'))).toBe(false);
  });
});

describe('gossip', () => {
  /** a – b – c: a and c are not connected. */
  async function startLine(
    verdict: (bytes: Bytes) => Verdict = () => 'accept',
  ): Promise<[TestNode, TestNode, TestNode]> {
    const b = await startNode('b', { handlers: { gossip: async (_topic, bytes) => verdict(bytes) } });
    const a = await startNode('a', { peers: [b.address] });
    const c = await startNode('c', { peers: [b.address] });
    await eventually('b is connected to a and c', () => connected(a, b) && connected(c, b));
    await waitForGossip();
    return [a, b, c];
  }

  it('relays votes between validators that are not connected, and each transmission once', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    onTestFinished(() => clock.mockRestore());
    const [a, b, c] = await startLine();
    expect(a.network.sendTo(c.key, 'vote', utf8('vote'))).toBe(false);
    a.network.publish('votes', utf8('vote'));
    await eventually('c has received the vote', () => c.gossiped.length === 1);
    expect(c.gossiped[0]).toEqual({ topic: 'votes', bytes: utf8('vote'), from: b.key });
    // An engine that has not decided yet sends its vote again. It must arrive again, but not immediately.
    a.network.publish('votes', utf8('vote'));
    await wait(100);
    expect(c.gossiped).toHaveLength(1);
    clock.mockReturnValue(performance.now() + GOSSIP_VOTE_REPEAT_MS);
    a.network.publish('votes', utf8('vote'));
    await eventually('c has received the vote again', () => c.gossiped.length === 2);
  });

  it('relays votes between validators even if observers came first and fill the mesh', async () => {
    const b = await startNode('b', { network: { validators: () => [keyOf('a validator'), keyOf('c validator')] } });
    const observers = await Promise.all(
      Array.from({ length: GOSSIP_MESH_MAX + 1 }, (_, i) => startNode(`observer ${i}`, { peers: [b.address] })),
    );
    await eventually('the observers are connected', () => observers.every(each => connected(each, b)));
    // The mesh changes once a second.
    await wait(1_500);
    const a = await startNode('a', { peers: [b.address] });
    const c = await startNode('c', { peers: [b.address] });
    await eventually('b is connected to a and c', () => connected(a, b) && connected(c, b));
    await waitForGossip();
    a.network.publish('votes', utf8('vote'));
    await eventually('c has received the vote', () => c.gossiped.length === 1);
  });

  it('relays votes to every validator even if many nodes act for one of them', async () => {
    const names = ['a', 'c', 'mallory'];
    const b = await startNode('b', { network: { validators: () => names.map(name => keyOf(`${name} validator`)) } });
    const secret = secretOf('mallory validator');
    const observers = await Promise.all(
      Array.from({ length: GOSSIP_MESH_MAX + 4 }, (_, i) => {
        const validator = validatorBinding(secret, keyOf('mallory validator'), CHAIN, keyOf(`observer ${i}`));
        return startNode(`observer ${i}`, { peers: [b.address], hello: { validator } });
      }),
    );
    await eventually('the observers are connected', () => observers.every(each => connected(each, b)));
    await wait(1_500);
    const a = await startNode('a', { peers: [b.address] });
    const c = await startNode('c', { peers: [b.address] });
    await eventually('b is connected to a and c', () => connected(a, b) && connected(c, b));
    await waitForGossip();
    for (let i = 0; i < 20; i++) a.network.publish('votes', utf8(`vote ${i}`));
    await eventually('c has received all votes', () => c.gossiped.length === 20);
  });

  it('delivers a message once, however many peers relay it', async () => {
    const a = await startNode('a');
    const b = await startNode('b', { peers: [a.address] });
    const c = await startNode('c', { peers: [a.address, b.address] });
    const d = await startNode('d', { peers: [a.address, b.address, c.address] });
    const nodes = [a, b, c, d];
    await eventually('all are connected', () => nodes.every(node => node.network.peers().length === 3));
    await waitForGossip();
    for (let i = 0; i < 20; i++) {
      nodes[i % 4]!.network.publish('transactions', new Uint8Array(20_000).fill(i));
      nodes[i % 4]!.network.publish('transactions', new Uint8Array(20_000).fill(i));
    }
    await eventually('every node has received the messages of the others', () =>
      nodes.every(node => node.gossiped.length === 15),
    );
    await wait(300);
    expect(nodes.map(node => node.gossiped.length)).toEqual([15, 15, 15, 15]);
  });

  it('carries messages up to the size limit, and returns false for larger ones', async () => {
    const [a, b] = await startPair();
    await waitForGossip();
    expect(a.network.publish('blocks', new Uint8Array(GOSSIP_MESSAGE_BYTES_MAX + 1))).toBe(false);
    expect(a.network.publish('blocks', new Uint8Array(GOSSIP_MESSAGE_BYTES_MAX).fill(7))).toBe(true);
    await eventually('the block is received', () => b.gossiped.length === 1);
    expect(b.gossiped[0]!.bytes).toHaveLength(GOSSIP_MESSAGE_BYTES_MAX);
  });

  it.each(['ignore', 'reject'] as const)('does not relay messages with the verdict %s', async verdict => {
    const [a, , c] = await startLine(bytes => (bytes[0] === 1 ? verdict : 'accept'));
    a.network.publish('blocks', Uint8Array.of(1));
    a.network.publish('blocks', Uint8Array.of(2));
    await eventually('the accepted message is relayed', () => c.gossiped.length === 1);
    await wait(200);
    expect(c.gossiped.map(each => each.bytes)).toEqual([Uint8Array.of(2)]);
  });

  it('disconnects a peer whose messages keep being rejected, and still receives from others', async () => {
    let isReceived = false;
    const [a, b, c] = await startLine(bytes => {
      isReceived ||= bytes[0] === 2;
      return bytes[0] === 1 ? 'reject' : 'accept';
    });
    for (let i = 0; i < 40; i++) a.network.publish('blocks', Uint8Array.of(1, i));
    await eventually('a is disconnected', () =>
      b.downs.some(down => down.key === a.key && down.reason === 'GOSSIP_INVALID'),
    );
    c.network.publish('blocks', Uint8Array.of(2));
    await eventually('the message of c is received', () => isReceived);
    expect(b.network.peers().map(peer => peer.key)).toEqual([c.key]);
  });
});

it('gives the nodes of a member one budget of time, and its validator another', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const [costly, sibling, validator] = await Promise.all([
    startNode('costly'),
    startNode('sibling'),
    startNode('voter'),
  ]);
  const senders: PublicKey[] = [];
  const victim = await startNode('victim', {
    network: { validators: () => [validator.validator], peerGroupOf: () => ({ name: 'acme', reserved: 0 }) },
    handlers: {
      direct(_channel, _bytes, { key }) {
        senders.push(key);
        if (key === costly.key) clock.mockReturnValue(performance.now() + 2 * BURST_MS);
      },
    },
  });
  for (const each of [costly, sibling, validator]) {
    await each.network.dial(victim.address);
    await eventually('the node is connected', () => connected(victim, each));
  }
  const vote = ({ network }: TestNode) => network.sendTo(victim.key, 'vote', utf8('vote'));
  for (const count of [1, 2]) {
    vote(costly);
    await eventually('the share, then the spare is used up', () => senders.length === count);
  }
  vote(sibling);
  await wait(200);
  vote(validator);
  await eventually('the validator is read', () => senders.includes(validator.key));
  expect(senders).not.toContain(sibling.key);
  clock.mockReturnValue(performance.now() + 1_000);
  await eventually('the other node is read', () => senders.includes(sibling.key));
});

import crypto from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import os, { type NetworkInterfaceInfo } from 'node:os';
import { queryObjects } from 'node:v8';
import { publicKeyToProtobuf } from '@libp2p/crypto/keys';
import type { Libp2p } from '@libp2p/interface';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { LengthPrefixedDecoder } from '@libp2p/utils';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Bytes, utf8 } from '../../../../../ledger/types/bytes.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { STREAM_WINDOW_BYTES } from '../../../../../node/limits.ts';
import * as guard from '../../../../../node/network/libp2p/handshake-guard.ts';
import { createLibp2pTransport } from '../../../../../node/network/libp2p/libp2p.ts';
import * as noiseRecords from '../../../../../node/network/libp2p/noise-records.ts';
import { peerAddress, tcpEndpoint } from '../../../../../node/network/multiaddr.ts';
import type { Connection, Stream, Transport, TransportHandlers } from '../../../../../node/network/transport.ts';
import { parseEndpoint } from '../../../../../server/endpoint.ts';
import { startHostilePeer, wireOf } from '../../../../support/hostile-peer.ts';
import { LONG } from '../../../../support/long.ts';
import { timeoutsOf } from '../../../../support/timers.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { field, lengthPrefixed } from '../../../../unit/node/network/libp2p/gossip-frame.ts';
import { keyOf, secretOf, wait } from '../../../../unit/node/network/nodes.ts';

const PROTOCOL = '/test/1';
const transports: Pick<Transport, 'stop'>[] = [];
afterEach(async () => {
  await Promise.all(transports.splice(0).map(each => each.stop()));
});

async function startTransport(
  name: string,
  handlers: Partial<TransportHandlers>,
  listen = '127.0.0.1:0',
): Promise<Transport> {
  const transport = createLibp2pTransport({
    nodeKey: secretOf(name),
    listen: parseEndpoint(listen)!,
    protocols: new Map([[PROTOCOL, 8]]),
    topics: new Map(),
    handlers: {
      admit: () => true,
      connected: () => {},
      stream: () => {},
      readFailed: () => {},
      gossip: async () => 'ignore',
      budgetOf: () => step => step(),
      relayPeers: () => [],
      ...handlers,
    },
  });
  transports.push(transport);
  await transport.start();
  return transport;
}

it('does not start if the library lacks a method that is replaced', async () => {
  const { prototype } = LengthPrefixedDecoder;
  const { decode } = prototype;
  Reflect.deleteProperty(prototype, 'decode');
  onTestFinished(() => void Object.assign(prototype, { decode }));
  await expect(startTransport('a', {})).rejects.toThrow('the decoder of Noise has no method decode');
});

it('writes each record in one piece', async () => {
  const written: unknown[] = [];
  const { joinSentRecords } = noiseRecords;
  using _ = vi.spyOn(noiseRecords, 'joinSentRecords').mockImplementation(socket => {
    const send = socket.send.bind(socket);
    socket.send = data => {
      written.push(data);
      return send(data);
    };
    joinSentRecords(socket);
  });
  const [a, b] = await Promise.all([startTransport('a', {}), startTransport('b', {})]);
  await a.dial(b.addresses()[0]!);
  expect(written).not.toEqual([]);
  expect(written.filter(data => !(data instanceof Uint8Array))).toEqual([]);
});

it('keeps nothing that a peer says about itself but the protocols that both have', async () => {
  const guarded = vi.spyOn(guard, 'guardHandshakes');
  onTestFinished(() => guarded.mockRestore());
  const victim = await startTransport('victim', {});
  const { events } = Reflect.get(guarded.mock.lastCall![0], 'components');
  const peer = await startHostilePeer(secretOf('mallory'), false, 'Noise');
  onTestFinished(() => peer.stop());
  const answer = lengthPrefixed(
    field(1, publicKeyToProtobuf(peer.peerId.publicKey!)),
    field(2, multiaddr('/ip4/10.0.0.1/tcp/1').bytes),
    ...['/invented/1', PROTOCOL].map(each => field(3, utf8(each))),
  );
  await peer.unhandle('/ipfs/id/1.0.0');
  await peer.handle('/ipfs/id/1.0.0', stream => {
    stream.send(answer);
    return stream.close();
  });
  const [[{ detail }]] = await Promise.all([
    once(events, 'peer:identify'),
    peer.dial(multiaddr(victim.addresses()[0])),
  ]);
  expect(detail).toMatchObject({ protocols: [PROTOCOL], listenAddrs: [] });
});

describe('on the IPv6 address for all', () => {
  it('listens for IPv4 as well, on the same port', async () => {
    const addresses = (await startTransport('both', {}, '[::]:0')).addresses();
    for (const start of ['/ip4/127.0.0.1/', '/ip6/::1/'])
      expect(addresses.filter(each => each.startsWith(start))).toHaveLength(1);
    expect(new Set(addresses.map(each => tcpEndpoint(each)!.port)).size).toBe(1);
  });

  it.each(['0.0.0.0', '::'])('does not start if the port is in use on %s only', async host => {
    const other = createServer().listen({ host, port: 0, ipv6Only: true });
    onTestFinished(() => void other.close());
    await once(other, 'listening');
    const { port } = other.address() as AddressInfo;
    await expect(startTransport('half', {}, `[::]:${port}`)).rejects.toMatchObject({ code: 'PORT_IN_USE' });
  });
});

it('aborts and reports a stream whose reader throws, and keeps the other streams', async () => {
  const failures: { error: unknown; from: PublicKey }[] = [];
  const read: Bytes[] = [];
  const reader = await startTransport('reader', {
    readFailed: (error, from) => void failures.push({ error, from }),
    stream: (_protocol, stream) =>
      stream.read({
        bytes(chunk) {
          if (chunk[0] === 0) throw new RangeError('a fault in reading');
          read.push(chunk);
        },
        end: () => {},
      }),
  });
  const { promise: opened, resolve } = Promise.withResolvers<(protocol: string) => Promise<Stream>>();
  const writer = await startTransport('writer', { connected: connection => resolve(connection.open) });
  await writer.dial(reader.addresses()[0]!);
  const open = await opened;
  const [bad, good] = [await open(PROTOCOL), await open(PROTOCOL)];
  bad.send(Uint8Array.of(0));
  await bad.closed;
  expect(failures).toEqual([{ error: new RangeError('a fault in reading'), from: keyOf('writer') }]);
  good.send(utf8('data'));
  await eventually('the other stream is read', () => read.length === 1);
  expect(read).toEqual([utf8('data')]);
});

it('delivers a short frame without the memory of the frames that arrived with it', async () => {
  const read: Bytes[] = [];
  const reader = await startTransport('reader', {
    stream: (_protocol, stream) => stream.read({ bytes: chunk => void read.push(chunk), end: () => {} }),
  });
  const { promise: connected, resolve } = Promise.withResolvers<Connection>();
  await (await startTransport('writer', { connected: resolve })).dial(reader.addresses()[0]!);
  const { open } = await connected;
  const [short, padding] = [await open(PROTOCOL), await open(PROTOCOL)];
  padding.send(new Uint8Array(10_000));
  short.send(Uint8Array.of(1));
  await eventually('the byte is read', () => read.some(each => each[0] === 1));
  expect(read.find(each => each[0] === 1)!.buffer.byteLength).toBe(1);
});

it('keeps nothing of a wait for the write buffer, and ends one when the stream ends', LONG, async () => {
  const WAITS = 1_000;
  const reader = await startTransport('reader', {
    stream: (_protocol, stream) => stream.read({ bytes: () => {}, end: () => {} }),
  });
  const { promise: connected, resolve } = Promise.withResolvers<Connection>();
  await (await startTransport('writer', { connected: resolve })).dial(reader.addresses()[0]!);
  const stream = await (await connected).open(PROTOCOL);
  function fillAndWait(): Promise<void> {
    while (stream.writable) stream.send(new Uint8Array(64 * 1024));
    return stream.drained();
  }
  const promises = () => queryObjects(Promise, { format: 'count' });
  const before = promises();
  await Promise.all(Array.from({ length: WAITS }, fillAndWait));
  await wait(0);
  expect(promises() - before).toBeLessThan(WAITS / 2);
  const waiting = fillAndWait();
  stream.abort('ended');
  await waiting;
});

it('knows its public addresses, which libp2p does not report before they are verified', async () => {
  const address = { address: '8.8.8.8', family: 'IPv4' } as NetworkInterfaceInfo;
  const interfaces = vi.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0: [address] });
  onTestFinished(() => interfaces.mockRestore());
  const transport = await startTransport('a', {}, '0.0.0.0:0');
  expect(transport.addresses()).toEqual([expect.stringMatching(/^\/ip4\/8\.8\.8\.8\/tcp\/\d+\/p2p\/12D3/)]);
});

it('leaves no timer behind that would keep the process running', async () => {
  const { started, uncleared } = await timeoutsOf(async () => (await startTransport('stopped', {})).stop());
  expect(started).not.toEqual([]);
  expect(uncleared.filter(ms => ms >= 500)).toEqual([]);
});

it('resolves to null if it dials a node that it does not admit, or itself', async () => {
  const [a, b] = [await startTransport('a', { admit: () => false }), await startTransport('b', {})];
  expect(await a.dial(b.addresses()[0]!)).toBeNull();
  expect(await b.dial(b.addresses()[0]!.replace(/\/p2p\/.*/, ''))).toBeNull();
});

it('dials the second address of a node if the first never answers', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const [a, b] = [await startTransport('a', {}), await startTransport('b', {})];
  const { port } = silent.address() as AddressInfo;
  // As two peers name different addresses at the same time.
  const dials = [peerAddress(keyOf('b'), '127.0.0.1', port), b.addresses()[0]!].map(a.dial);
  expect(await Promise.all(dials)).toEqual([keyOf('b'), keyOf('b')]);
});

it('sends and receives long records without creating a cipher of Node for each', async () => {
  const ciphers = [vi.spyOn(crypto, 'createCipheriv'), vi.spyOn(crypto, 'createDecipheriv')];
  onTestFinished(() => void vi.restoreAllMocks());
  const sent = crypto.randomBytes(100_000);
  const received: Bytes[] = [];
  const { promise: connected, resolve } = Promise.withResolvers<Connection>();
  const sender = await startTransport('sender', { connected: resolve });
  const reader = await startTransport('reader', {
    stream: (_protocol, stream) => stream.read({ bytes: each => void received.push(each), end: () => {} }),
  });
  await sender.dial(reader.addresses()[0]!);
  (await (await connected).open(PROTOCOL)).send(sent);
  await eventually('it has arrived unchanged', () => Buffer.concat(received).equals(sent));
  for (const each of ciphers) expect(each).not.toHaveBeenCalled();
});

it('keeps no padding in memory with a record that arrived amid it', async () => {
  const peer = await startHostilePeer(secretOf('peer'), false, 'Noise');
  transports.push({ stop: async () => peer.stop() });
  const wire = wireOf(await peer.dial(multiaddr((await startTransport('a', {})).addresses()[0]!)));
  noiseRecords.joinReceivedRecords(wire);
  const { decoder } = wire as unknown as { decoder: { decode(read: Bytes): Iterable<Bytes> } };
  // A record of 18 bytes, followed by empty ones.
  const records = [...decoder.decode(new Uint8Array(4_096).with(1, 18))];
  expect(records.map(each => [each.length, each.buffer.byteLength])).toEqual([[18, 18]]);
});

describe('a peer with the default settings of libp2p', () => {
  async function startPeer(): Promise<Libp2p> {
    const peer = await createLibp2p({
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    });
    transports.push({ stop: async () => peer.stop() });
    return peer;
  }

  it('is not sent more than its window of 256 KiB while it does not read', async () => {
    const BYTES = 2 ** 20;
    const sender = await startTransport('sender', {
      stream: (_protocol, stream) =>
        stream.read({ bytes: () => void stream.send(new Uint8Array(BYTES)), end: () => {} }),
    });
    const connection = await (await startPeer()).dial(multiaddr(sender.addresses()[0]!));
    const stream = await connection.newStream(PROTOCOL);
    let received = 0;
    stream.addEventListener('message', ({ data }) => {
      received += data.byteLength;
    });
    stream.pause();
    stream.send(utf8('?'));
    await wait(300);
    expect(stream.status).toBe('open');
    stream.resume();
    await eventually('everything has arrived', () => received === BYTES);
  });

  it('is read without an error at the end of each record', async () => {
    let received = 0;
    const bytes = ({ length }: Bytes) => {
      received += length;
    };
    const reader = await startTransport('reader', {
      stream: (_protocol, stream) => stream.read({ bytes, end: () => {} }),
    });
    const connection = await (await startPeer()).dial(multiaddr(reader.addresses()[0]!));
    const stream = await connection.newStream(PROTOCOL);
    const apply = vi.fn(Reflect.apply);
    vi.stubGlobal('RangeError', new Proxy(RangeError, { apply }));
    onTestFinished(() => void vi.unstubAllGlobals());
    for (let sent = 1; sent <= 20; sent++) {
      stream.send(utf8('?'));
      await eventually('it has arrived', () => received === sent);
    }
    // The peer, which runs in this process too, creates one for each of its few reads.
    expect(apply.mock.calls.length).toBeLessThan(received);
  });

  it('may send STREAM_WINDOW_BYTES on a stream as soon as it is open', async () => {
    const peer = await startPeer();
    const windows: number[] = [];
    await peer.handle(PROTOCOL, stream => {
      windows.push((stream as unknown as { sendWindowCapacity: number }).sendWindowCapacity);
    });
    const { promise: connected, resolve } = Promise.withResolvers<Connection>();
    const opener = await startTransport('opener', { connected: resolve });
    await opener.dial(peer.getMultiaddrs()[0]!.toString());
    await (await connected).open(PROTOCOL);
    // The negotiation of the protocol has used some of it.
    expect(windows[0]).toBeGreaterThan(STREAM_WINDOW_BYTES - 100);
  });
});

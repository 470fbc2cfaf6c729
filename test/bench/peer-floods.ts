/** What a dishonest member's nodes can send within the limits of a single connection, and what strangers can. */

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Connection, Stream } from '@libp2p/interface';
import { encode } from '../../ledger/types/codec.ts';
import { encodeFrames } from '../../node/network/framing.ts';
import { REQUEST_PROTOCOL } from '../../node/network/requests.ts';
import { syncQuestion } from '../../node/network/sync-messages.ts';
import { DATA, SYN, WINDOW_UPDATE } from '../../node/network/yamux-frame.ts';
import { type Encryption, sendEmptyRecords, wireOf } from '../hostile-peer.ts';
import { certificateWithNames, shakeHands, TLS_PROPOSAL } from '../hostile-stranger.ts';
import { emptyControls, idontwant, lengthPrefixed } from '../unit/node/network/gossip-frame.ts';
import { yamuxFrame } from '../unit/node/network/yamux-frame.ts';

export const ROUND_MS = 100;

interface PeerFlood {
  readonly encryption: Encryption;
  /** Sends what one node sends in {@link ROUND_MS}. */
  round(connection: Connection, gossip: Stream): unknown;
}

const RESET = 8;
const UNUSED_STREAM = 1_000_001;

function repeatFrame(count: number, frame: Uint8Array): PeerFlood {
  const bytes = Buffer.alloc(count * frame.length, frame);
  return { encryption: 'TLS', round: connection => wireOf(connection).send(bytes) };
}

const gossipFrames = (count: number, content: () => Uint8Array): PeerFlood => ({
  encryption: 'TLS',
  round(_, gossip) {
    for (let i = 0; i < count && !gossip.writableNeedsDrain; i++) gossip.send(lengthPrefixed(content()));
  },
});

async function requestBlocks(connection: Connection): Promise<void> {
  const stream = await connection.newStream(REQUEST_PROTOCOL);
  stream.send(encodeFrames([encode(syncQuestion, { type: 'range', from: 1, count: 512 })]));
  await stream.close();
  for await (const _ of stream);
}

export const PEER_FLOODS: Readonly<Record<string, PeerFlood>> = {
  none: { encryption: 'TLS', round: () => {} },
  'empty frames': repeatFrame(900, yamuxFrame(DATA, 0, UNUSED_STREAM, 0)),
  'long frames': repeatFrame(16, yamuxFrame(DATA, 0, UNUSED_STREAM, 65_536, new Uint8Array(65_536))),
  'new streams': repeatFrame(45, yamuxFrame(WINDOW_UPDATE, SYN | RESET, UNUSED_STREAM, 0)),
  'empty gossip': { encryption: 'TLS', round: (_, gossip) => gossip.send(new Uint8Array(450)) },
  'gossip controls': gossipFrames(1, () => emptyControls(2_000)),
  'gossip ids': gossipFrames(50, () => idontwant(randomBytes(4_000))),
  'empty records': { encryption: 'Noise', round: connection => sendEmptyRecords(connection, 2_000) },
  'requests for blocks': { encryption: 'TLS', round: requestBlocks },
};

interface StrangerFlood {
  /** Each address opens as many sockets as it may. */
  readonly addresses: number;
  send(socket: Socket): unknown;
}

function handshakes(addresses: number, names: number): StrangerFlood {
  const certificate = certificateWithNames(names);
  return { addresses, send: socket => shakeHands(socket, certificate) };
}

export const STRANGER_FLOODS: Readonly<Record<string, StrangerFlood>> = {
  'long certificates': handshakes(1, 4_500),
  handshakes: handshakes(32, 100),
  'abandoned handshakes': {
    addresses: 32,
    send: socket => socket.once('data', () => socket.end()).write(TLS_PROPOSAL),
  },
};

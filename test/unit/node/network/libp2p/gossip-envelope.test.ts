import { RPC } from '@libp2p/gossipsub/message';
import { expect, it } from 'vitest';
import { concatBytes } from '../../../../../ledger/types/bytes.ts';
import { GOSSIP_MESSAGE_BYTES_MAX } from '../../../../../node/limits.ts';
import { envelopeBytes } from '../../../../../node/network/libp2p/gossip-streams.ts';
import { gossipMessage } from './gossip-frame.ts';

it.each([0, 127, 128, 2 ** 14, GOSSIP_MESSAGE_BYTES_MAX])(
  'leaves out %d bytes of data that the library sends',
  length => {
    const control = { ihave: [], iwant: [], graft: [{ topicID: 'topic' }], prune: [], idontwant: [] };
    const frame = RPC.encode({ messages: [{ topic: 'topic', data: new Uint8Array(length) }], control });
    expect(envelopeBytes(frame)).toBe(frame.length - length);
  },
);

const message = gossipMessage(new Uint8Array(1_000));

it.each([
  ['an empty frame', new Uint8Array()],
  ['a message that is cut short', message.subarray(0, 500)],
  ['a message behind an empty one, which looks like its data', concatBytes(Uint8Array.of(0x12, 0), message)],
  ['a length that never ends', new Uint8Array(100).fill(0xff).with(0, 0x12)],
])('counts all of %s', (_, frame) => expect(envelopeBytes(frame)).toBe(frame.length));

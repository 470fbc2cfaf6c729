import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { concatBytes } from '../../../../../ledger/types/bytes.ts';
import { STREAM_OPENING_FRAMES } from '../../../../../node/limits.ts';
import { frameCost } from '../../../../../node/network/libp2p/yamux-frame.ts';
import { yamuxFrame } from './yamux-frame.ts';

const data = (length: number) => yamuxFrame(0, 0, 1, length, new Uint8Array(length).fill(255));

it('accepts data frames up to the limit, in any chunks, and ignores the length field of other frames', async () => {
  const others = [1, 2, 3].map(type => fc.nat().map(length => yamuxFrame(type, 0, 0, length)));
  const frame = fc.oneof(fc.nat(40).map(data), ...others);
  await fc.assert(
    fc.property(fc.array(frame), fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 }), (frames, cuts) => {
      const whole = concatBytes(...frames, data(41));
      const allowed = whole.length - 41;
      const costOf = frameCost(40);
      let cost = 0;
      for (let at = 0, i = 0; at < allowed; i++) {
        const end = Math.min(whole.length, at + cuts[i % cuts.length]!);
        const added = costOf(whole.subarray(at, end));
        // The frame is refused with the last byte of its header.
        expect(added === null).toBe(end >= allowed);
        cost += added ?? 0;
        at = end;
        if (end < allowed && end > allowed - 12) expect(cost).toBe(frames.length);
      }
    }),
  );
});

it('counts a frame that opens a stream as many', () => {
  const [opening, ping] = [yamuxFrame(1, 1, 3, 0), yamuxFrame(2, 1, 0, 0)];
  expect(frameCost(40)(concatBytes(opening, ping, data(3)))).toBe(STREAM_OPENING_FRAMES + 2);
});

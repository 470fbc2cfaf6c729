import { expect, it } from 'vitest';
import { concatBytes } from '../../../../../ledger/types/bytes.ts';
import { SLICE_BYTES_MAX, sliceFrame } from '../../../../../node/network/libp2p/yamux-frame.ts';
import { yamuxFrame } from './yamux-frame.ts';

const [SYN, ACK, FIN] = [1, 2, 4];
const bytes = Uint8Array.from({ length: 3 * SLICE_BYTES_MAX }, (_, i) => i % 251);
const data = (flags: number, from: number, to: number) => yamuxFrame(0, flags, 7, to - from, bytes.subarray(from, to));

it('returns short frames and frames without data unchanged', () => {
  for (const frame of [data(0, 0, 0), data(SYN, 0, SLICE_BYTES_MAX), yamuxFrame(1, 0, 7, 9 * SLICE_BYTES_MAX)])
    expect(sliceFrame(frame)).toBe(frame);
});

it('splits a long frame; the first slice opens the stream and the last one closes it', () => {
  const end = 2 * SLICE_BYTES_MAX + 1;
  expect(sliceFrame(data(SYN | ACK | FIN, 0, end))).toEqual(
    concatBytes(
      data(SYN | ACK, 0, SLICE_BYTES_MAX),
      data(0, SLICE_BYTES_MAX, 2 * SLICE_BYTES_MAX),
      data(FIN, 2 * SLICE_BYTES_MAX, end),
    ),
  );
  expect(sliceFrame(data(0, 0, 2 * SLICE_BYTES_MAX))).toEqual(
    concatBytes(data(0, 0, SLICE_BYTES_MAX), data(0, SLICE_BYTES_MAX, 2 * SLICE_BYTES_MAX)),
  );
});

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  CREDIT_BYTES_MIN,
  CREDITED_STREAMS_MAX,
  coalesceWindowUpdates,
} from '../../../../../node/network/libp2p/yamux-frame.ts';
import { yamuxFrame } from './yamux-frame.ts';

const credit = (stream: number, bytes: number) => yamuxFrame(1, 0, stream, bytes);

it('returns all frames other than plain window updates unchanged', () => {
  const transform = coalesceWindowUpdates();
  const frames = [
    yamuxFrame(0, 0, 3, 2, [7, 8]),
    yamuxFrame(0, 4, 3, 0),
    yamuxFrame(1, 1, 5, 100),
    yamuxFrame(1, 2, 5, 0),
    yamuxFrame(1, 8, 5, 0),
    yamuxFrame(2, 1, 0, 9),
    yamuxFrame(3, 0, 0, 0),
  ];
  for (const each of frames) expect(transform(each)).toBe(each);
});

it('sends the collected credit of a stream once it is large enough', () => {
  const transform = coalesceWindowUpdates();
  expect(transform(credit(1, CREDIT_BYTES_MIN - 1))).toBeNull();
  expect(transform(credit(3, CREDIT_BYTES_MIN - 1))).toBeNull();
  expect(transform(credit(1, 2))).toEqual(credit(1, CREDIT_BYTES_MIN + 1));
  expect(transform(credit(1, 1))).toBeNull();
  expect(transform(credit(3, CREDIT_BYTES_MIN))).toEqual(credit(3, 2 * CREDIT_BYTES_MIN - 1));
});

it('loses no credit, and withholds a limited amount from a limited number of streams', async () => {
  const one = fc.record({ stream: fc.integer({ min: 1, max: 100 }), bytes: fc.integer({ min: 1, max: 40_000 }) });
  await fc.assert(
    fc.property(fc.array(one, { maxLength: 400 }), updates => {
      const transform = coalesceWindowUpdates();
      const withheld = new Map<number, number>();
      for (const { stream, bytes } of updates) {
        withheld.set(stream, (withheld.get(stream) ?? 0) + bytes);
        const sent = transform(credit(stream, bytes));
        if (sent === null) continue;
        const view = new DataView(sent.buffer);
        const of = view.getUint32(4);
        // The frame carries all withheld credit of its stream.
        expect(view.getUint32(8)).toBe(withheld.get(of));
        withheld.delete(of);
      }
      for (const bytes of withheld.values()) expect(bytes).toBeLessThan(CREDIT_BYTES_MIN);
      expect(withheld.size).toBeLessThanOrEqual(CREDITED_STREAMS_MAX);
    }),
  );
});

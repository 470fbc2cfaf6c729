import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Bytes, concatBytes } from '../../../../ledger/types/bytes.ts';
import { createFrameReader, encodeFrames } from '../../../../node/network/framing.ts';
import { collectGarbage } from '../../../support/garbage-collection.ts';
import { messagesOf } from './nodes.ts';

describe('framing', () => {
  it('prefixes each message with its length as a big-endian u32', () => {
    expect(encodeFrames([Uint8Array.of(7, 8), new Uint8Array(0)])).toEqual(Uint8Array.of(0, 0, 0, 2, 7, 8, 0, 0, 0, 0));
  });

  it('reads all messages, however the stream is split into chunks', async () => {
    const message = fc.uint8Array({ maxLength: 40 });
    await fc.assert(
      fc.property(fc.array(message, { maxLength: 8 }), fc.array(fc.nat(12), { minLength: 1 }), (messages, cuts) => {
        const whole = encodeFrames(messages);
        const reader = createFrameReader(40);
        const read: Bytes[] = [];
        for (let at = 0, i = 0; at < whole.length; i++) {
          const length = Math.max(cuts[i % cuts.length]!, 1);
          read.push(...messagesOf(reader, whole.subarray(at, at + length)));
          at += length;
        }
        expect(read).toEqual(messages);
        expect(reader.bufferedBytes).toBe(0);
      }),
    );
  });

  it('returns copies that do not change with the received buffer', () => {
    const chunk = encodeFrames([Uint8Array.of(1, 2, 3)]);
    const [message] = messagesOf(createFrameReader(8), chunk);
    chunk.fill(0);
    expect(message).toEqual(Uint8Array.of(1, 2, 3));
  });

  it('accepts a message of the maximum length, and stops for good at a longer one', () => {
    const reader = createFrameReader(8);
    expect(messagesOf(reader, encodeFrames([new Uint8Array(8)]))).toHaveLength(1);
    expect(reader.isTooLarge).toBe(false);
    for (const bytes of [Uint8Array.of(0, 0, 0, 9), encodeFrames([Uint8Array.of(1)])]) {
      expect(messagesOf(reader, bytes)).toEqual([]);
      expect([reader.isTooLarge, reader.bufferedBytes]).toEqual([true, 0]);
    }
  });

  it('allocates nothing for an announced length', () => {
    const reader = createFrameReader(2 ** 31);
    const before = process.memoryUsage().arrayBuffers;
    expect(messagesOf(reader, concatBytes(Uint8Array.of(0x7f, 0, 0, 0), new Uint8Array(10)))).toEqual([]);
    expect(reader.bufferedBytes).toBe(14);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1024 * 1024);
  });

  it('splits off only the message that is requested', () => {
    const reader = createFrameReader(8);
    reader.push(new Uint8Array(1_000_000));
    expect(reader.next()).toEqual(new Uint8Array(0));
    expect(reader.bufferedBytes).toBe(999_996);
  });

  it('reads a large message in many chunks in linear time', () => {
    const reader = createFrameReader(16 * 1024 * 1024);
    const whole = encodeFrames([new Uint8Array(8 * 1024 * 1024).fill(5)]);
    const cost = (work: () => void): number => {
      // Otherwise the garbage of earlier tests may be collected during the work.
      collectGarbage();
      const since = process.cpuUsage();
      work();
      return process.cpuUsage(since).user;
    };
    const room = new Uint8Array(whole.length);
    const copies = cost(() => {
      for (let i = 0; i < 100; i++) room.set(whole);
    });
    let read = 0;
    const reading = cost(() => {
      for (let at = 0; at < whole.length; at += 1_000)
        read += messagesOf(reader, whole.subarray(at, at + 1_000)).length;
    });
    expect(read).toBe(1);
    // Copying the buffer for each chunk would cost as much as 4,000 copies of the whole message.
    expect(reading).toBeLessThan(8 * copies);
  });
});

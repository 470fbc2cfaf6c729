import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { DIRECT_QUEUE_BYTES_MAX, DIRECT_QUEUE_MESSAGES_MAX } from '../../../../node/limits.ts';
import { createFrameReader } from '../../../../node/network/framing.ts';
import { DIRECT_WRITE_BYTES, Outbox } from '../../../../node/network/outbox.ts';
import type { SendWindow } from '../../../../node/network/send-window.ts';
import { collectGarbage } from '../../../support/garbage-collection.ts';
import { messagesOf, wait } from './nodes.ts';

/** An outbox over a fake stream. `stall` makes its peer stop reading, `read` makes it continue. */
function setup(window?: SendWindow) {
  const reader = createFrameReader(DIRECT_QUEUE_BYTES_MAX);
  const writes: Bytes[] = [];
  const messages: Bytes[] = [];
  let open = true;
  let drain: () => void = () => {};
  let drained: Promise<void> = Promise.resolve();
  let dropped = 0;
  const outbox = new Outbox(
    {
      get writable() {
        return open;
      },
      send(bytes) {
        writes.push(bytes);
        messages.push(...messagesOf(reader, bytes));
        return open;
      },
      drained: () => drained,
    },
    { sent: () => {}, dropped: () => void dropped++ },
    window,
  );
  return {
    outbox,
    writes,
    messages,
    stall() {
      open = false;
      drained = new Promise(resolve => {
        drain = resolve;
      });
    },
    read() {
      open = true;
      drain();
    },
    dropped: () => dropped,
  };
}

const numbered = (i: number, length = 8): Bytes => {
  const bytes = new Uint8Array(length);
  new DataView(bytes.buffer).setUint32(0, i);
  return bytes;
};
const numberOf = (bytes: Bytes): number => new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);

describe('outbox', () => {
  it('holds back what does not fit into the send window', async () => {
    let confirmation = Promise.withResolvers<void>();
    let size = 250;
    const { outbox, messages } = setup({
      get capacity(): number {
        return size - 100 * messages.length;
      },
      confirmed: () => confirmation.promise,
    });
    for (let i = 0; i < 10; i++) outbox.put(numbered(i, 100));
    await wait(1);
    expect([messages.length, outbox.queuedBytes]).toEqual([3, 700]);
    size = 500;
    confirmation.resolve();
    confirmation = Promise.withResolvers();
    await wait(1);
    expect(messages.map(numberOf)).toEqual([0, 1, 2, 3, 4]);
  });

  it('sends the messages of one tick in one write', async () => {
    const { outbox, writes, messages } = setup();
    for (let i = 0; i < 100; i++) outbox.put(numbered(i));
    expect(writes).toHaveLength(0);
    await Promise.resolve();
    expect(writes).toHaveLength(1);
    expect(messages.map(numberOf)).toEqual(Array.from({ length: 100 }, (_, i) => i));
    outbox.put(numbered(100));
    await wait(0);
    expect(writes).toHaveLength(2);
  });

  it('splits large queues into several writes', async () => {
    const { outbox, writes, messages } = setup();
    for (let i = 0; i < 40; i++) outbox.put(numbered(i, 50_000));
    await wait(0);
    expect(messages).toHaveLength(40);
    expect(Math.max(...writes.map(each => each.length))).toBeLessThan(DIRECT_WRITE_BYTES + 50_000 + 1_000);
  });

  it('keeps the newest messages while the peer does not read, and counts the dropped ones', async () => {
    const { outbox, messages, stall, read, dropped } = setup();
    stall();
    const total = DIRECT_QUEUE_MESSAGES_MAX + 1_000;
    for (let i = 0; i < total; i++) outbox.put(numbered(i));
    expect(outbox.queueLength).toBe(DIRECT_QUEUE_MESSAGES_MAX);
    expect(dropped()).toBe(1_000);
    read();
    await wait(5);
    expect(messages.map(numberOf)).toEqual(Array.from({ length: DIRECT_QUEUE_MESSAGES_MAX }, (_, i) => i + 1_000));
    expect(outbox.queueLength).toBe(0);
  });

  it('limits the bytes in the queue', () => {
    const { outbox, stall, dropped } = setup();
    stall();
    for (let i = 0; i < 100; i++) outbox.put(numbered(i, 1024 * 1024));
    expect(outbox.queueLength).toBe(DIRECT_QUEUE_BYTES_MAX / (1024 * 1024));
    expect(dropped()).toBe(92);
  });

  it('releases sent messages for garbage collection', async () => {
    const { outbox, messages } = setup();
    const sent = [1, 2, 3].map(i => {
      const message = numbered(i);
      outbox.put(message);
      return new WeakRef(message);
    });
    await wait(0);
    expect(messages).toHaveLength(3);
    collectGarbage();
    expect(sent.map(each => each.deref())).toEqual([undefined, undefined, undefined]);
  });

  it('sends everything in order when the peer stops reading repeatedly', async () => {
    const { outbox, messages, stall, read } = setup();
    for (let round = 0; round < 50; round++) {
      stall();
      outbox.put(numbered(round));
      await wait(0);
      read();
      await wait(0);
    }
    expect(messages.map(numberOf)).toEqual(Array.from({ length: 50 }, (_, i) => i));
  });

  it('sends nothing after close', async () => {
    const { outbox, messages } = setup();
    outbox.put(numbered(1));
    outbox.close();
    outbox.put(numbered(2));
    await wait(0);
    expect(messages).toEqual([]);
  });
});

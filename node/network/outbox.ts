/**
 * The send queue of one stream. Messages that are queued in the same tick are sent in one write. While the peer does
 * not read, messages stay in the queue. When it is full, the oldest message is dropped, because newer votes supersede
 * older ones.
 */

import { type Bytes, EMPTY } from '../../ledger/types/bytes.ts';
import { DIRECT_QUEUE_BYTES_MAX, DIRECT_QUEUE_MESSAGES_MAX } from '../limits.ts';
import type { NetworkCounters } from './counters.ts';
import { encodeFrames } from './framing.ts';
import type { SendWindow } from './send-window.ts';
import type { Stream } from './transport.ts';

/** Messages of one tick are written together, in writes of about this size. */
export const DIRECT_WRITE_BYTES = 256 * 1024;

const UNLIMITED: SendWindow = { capacity: Number.POSITIVE_INFINITY, async confirmed() {} };

type Writable = Pick<Stream, 'send' | 'writable' | 'drained'>;

export class Outbox {
  queuedBytes = 0;
  readonly #stream: Writable;
  readonly #counters: Pick<NetworkCounters, 'sent' | 'dropped'>;
  readonly #window: SendWindow;
  #queue: Bytes[] = [];
  /** Index of the oldest message. `Array.shift` for each message would take time proportional to the queue. */
  #first = 0;
  #isScheduled = false;
  #isClosed = false;

  /** With a `window`, messages also stay in the queue while that is full. */
  constructor(stream: Writable, counters: Pick<NetworkCounters, 'sent' | 'dropped'>, window = UNLIMITED) {
    this.#stream = stream;
    this.#counters = counters;
    this.#window = window;
  }

  get queueLength(): number {
    return this.#queue.length - this.#first;
  }

  put(message: Bytes): void {
    if (this.#isClosed) return;
    this.#queue.push(message);
    this.queuedBytes += message.length;
    while (this.queueLength > DIRECT_QUEUE_MESSAGES_MAX || this.queuedBytes > DIRECT_QUEUE_BYTES_MAX) {
      this.#shift();
      this.#counters.dropped();
    }
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => void this.#run());
  }

  /** Discards all queued messages and sends nothing any more. */
  close(): void {
    this.#isClosed = true;
    this.#queue = [];
    this.#first = 0;
    this.queuedBytes = 0;
  }

  async #run(): Promise<void> {
    while (this.queueLength > 0) {
      if (!this.#stream.writable) await this.#stream.drained();
      else if (this.#window.capacity <= 0) await this.#window.confirmed();
      else this.#write();
    }
    this.#isScheduled = false;
  }

  #write(): void {
    const batch: Bytes[] = [];
    let bytes = 0;
    while (this.queueLength > 0 && bytes < Math.min(DIRECT_WRITE_BYTES, this.#window.capacity)) {
      const message = this.#shift();
      batch.push(message);
      bytes += message.length;
    }
    const frames = encodeFrames(batch);
    this.#stream.send(frames);
    this.#counters.sent(frames.length);
  }

  #shift(): Bytes {
    const message = this.#queue[this.#first]!;
    // Release the message for garbage collection.
    this.#queue[this.#first] = EMPTY;
    this.#first += 1;
    this.queuedBytes -= message.length;
    if (this.#first > 1_024 && this.#first * 2 > this.#queue.length) {
      this.#queue = this.#queue.slice(this.#first);
      this.#first = 0;
    }
    return message;
  }
}

/**
 * Limits how many messages of one stream are processed per second, and how many concurrently. A long message counts as
 * several. The limits are above what an honest node sends. They bound the work that a single peer can cause, so that
 * the votes of other peers are processed in time.
 */
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { createTokenBucket } from '../token-bucket.ts';
import type { Stream } from './transport.ts';

/**
 * Messages of one peer on one channel that are validated at a time. Without it, one peer's messages delay all votes.
 */
export const DIRECT_VALIDATING_MAX = 32;
/**
 * Rate limit of one peer on one channel, and its burst: several times what fifty blocks a second need. Without it, one
 * peer can occupy this node with its messages.
 */
export const DIRECT_MESSAGES_PER_SECOND_MAX = 500;
export const DIRECT_BURST_MAX = 1_000;

/** Minimum delay for a peer above its rate. A timer for each message would cost more than the message. */
const WAIT_MS_MIN = 10;

export interface MessageThrottle {
  /** To be called when messages may have arrived. Processes as many as the limits allow now, and the rest later. */
  pump(): void;
  /** Processes no further messages. */
  close(): void;
}

/**
 * `next` returns the next message that has arrived, or null. `handle` processes a message and resolves when that is
 * done. While messages wait, the stream is paused, so that at most one chunk of it is buffered. A message takes one
 * token per `bytesPerToken()` bytes, and at least one.
 */
export function createMessageThrottle(
  stream: Pick<Stream, 'pause' | 'resume'>,
  next: () => Bytes | null,
  handle: (message: Bytes) => Promise<void> | void,
  now: () => Millis,
  bytesPerToken: () => number,
): MessageThrottle {
  let waiting: Bytes | null = null;
  let closed = false;
  let pending = 0;
  const bucket = createTokenBucket(DIRECT_MESSAGES_PER_SECOND_MAX, DIRECT_BURST_MAX, now());
  let paused = false;
  let timer: NodeJS.Timeout | null = null;

  function dispatch(message: Bytes): void {
    bucket.take(Math.max(1, message.length / bytesPerToken()));
    const handled = handle(message);
    if (!handled) return;
    pending += 1;
    void handled.finally(() => {
      pending -= 1;
      pump();
    });
  }

  function pump(): void {
    if (closed) return;
    waiting ??= next();
    while (waiting && bucket.left(now()) >= 1 && pending < DIRECT_VALIDATING_MAX) {
      dispatch(waiting);
      waiting = next();
    }
    // If too many messages are being processed, the next one that is done calls this function again.
    if (waiting && pending < DIRECT_VALIDATING_MAX) scheduleRetry();
    const mustPause = waiting !== null;
    if (mustPause === paused) return;
    paused = mustPause;
    if (mustPause) stream.pause();
    else stream.resume();
  }

  function scheduleRetry(): void {
    timer ??= setTimeout(
      () => {
        timer = null;
        pump();
      },
      Math.max(WAIT_MS_MIN, bucket.nextTokenMs()),
    ).unref();
  }

  return {
    pump,
    close() {
      closed = true;
      if (timer) clearTimeout(timer);
      timer = null;
    },
  };
}

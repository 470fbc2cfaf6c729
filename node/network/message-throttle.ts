/**
 * Limits how many messages of one stream are processed per second, and how many concurrently. A long message counts as
 * several. The limits are above what an honest node sends. They bound the work that a single peer can cause, so that
 * the votes of other peers are processed in time.
 */
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { type Rate, TokenBucket } from '../../server/scheduling/limiter.ts';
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
export const DIRECT_RATE: Rate = { perSecond: DIRECT_MESSAGES_PER_SECOND_MAX, burst: DIRECT_BURST_MAX };

/** What a short message takes of a shared rate, so that many honest nodes can each send small batches. */
export const SHARED_TOKENS_MIN = 1 / 4;

export interface MessageThrottle {
  /** To be called when messages may have arrived. Processes as many as the limits allow now, and the rest later. */
  pump(): void;
  /** Processes no further messages. */
  close(): void;
}

/**
 * `next` returns the next message that has arrived, or null. `handle` processes a message and resolves when that is
 * done. While messages wait, the stream is paused, so that at most one chunk of it is buffered. A message takes one
 * token per `bytesPerToken()` bytes, and at least one. It also takes from `sharedBucket()`, or a member would
 * get the rate of one peer for each of its nodes.
 */
export function createMessageThrottle(
  stream: Pick<Stream, 'pause' | 'resume'>,
  next: () => Bytes | null,
  handle: (message: Bytes) => Promise<void> | void,
  now: () => Millis,
  bytesPerToken: () => number,
  sharedBucket: () => TokenBucket,
): MessageThrottle {
  let waiting: Bytes | null = null;
  let closed = false;
  let pending = 0;
  const own = new TokenBucket(DIRECT_RATE, now);
  let paused = false;
  let isWaitingForToken = false;

  /** Takes a message's tokens. If it returns false, {@link pump} is called when there may be tokens. */
  function takeTokens(message: Bytes): boolean {
    if (own.left() < 1) return waitFor(own);
    const shared = sharedBucket();
    if (!shared.hasToken()) return waitFor(shared);
    const tokens = message.length / bytesPerToken();
    shared.take(Math.max(SHARED_TOKENS_MIN, tokens));
    own.take(Math.max(1, tokens));
    return true;
  }

  function waitFor(bucket: TokenBucket): false {
    if (!isWaitingForToken) bucket.wait(retry);
    isWaitingForToken = true;
    return false;
  }

  function retry(): void {
    isWaitingForToken = false;
    pump();
  }

  function dispatch(message: Bytes): void {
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
    // If too many messages are being processed, the next one that is done calls this function again.
    while (waiting && pending < DIRECT_VALIDATING_MAX && takeTokens(waiting)) {
      dispatch(waiting);
      waiting = next();
    }
    const mustPause = waiting !== null;
    if (mustPause === paused) return;
    paused = mustPause;
    if (mustPause) stream.pause();
    else stream.resume();
  }

  return {
    pump,
    close() {
      closed = true;
    },
  };
}

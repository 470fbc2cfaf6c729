/**
 * Requests and responses. Each request uses its own stream. The request is a single frame, the response any number of
 * frames. An empty frame marks the end of the response, so that a lost connection is not mistaken for it.
 */
import { withTimeout } from '../../client/rpc/timer.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, ok, type Result } from '../../ledger/types/errors.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import {
  NETWORK_MESSAGE_BYTES_MAX,
  REQUESTS_MAX,
  RESPONSE_BYTES_MAX,
  STREAM_TIMEOUT_MS,
  STREAM_WINDOW_BYTES_MAX,
  SYNC_RANGE_BLOCKS_MAX,
} from '../limits.ts';
import { createFrameReader, encodeFrames } from './framing.ts';
import type { SendWindow } from './send-window.ts';
import type { Connection, Stream } from './transport.ts';

/** The longest request. Without it, a peer could make this node buffer a request of any length before it answers. */
export const REQUEST_BYTES_MAX = 4 * 1024;
/**
 * A response is aborted when the peer has not read from it for this long; without it, idle responses take every place.
 * On a link of 256 kbit/s an honest reader can be this late, as a window of every other stream goes first.
 */
const RESPONSE_READ_TIMEOUT_MS = 60_000;

/** What a paced response sends in a round trip even without capacity, so that other senders cannot starve it. */
export const PACED_BYTES_MIN = 32 * 1024;

export const REQUEST_PROTOCOL = '/quorate/request/1';

export type RequestFailure =
  /** The peer is not connected, or does not accept another stream. */
  | 'REQUEST_REFUSED'
  /** This node already has `REQUESTS_PER_PEER_MAX` pending requests to the peer. */
  | 'REQUEST_BUSY'
  /** The stream ended before the response was complete. */
  | 'REQUEST_CUT'
  /** A frame or the whole response is above its limit. */
  | 'RESPONSE_TOO_LARGE'
  /** The caller aborted the request. */
  | 'REQUEST_ABORTED';

const END = new Uint8Array(0);

/** Frames that are read ahead: a range of blocks and its end. Tiny ones take many times their size in memory. */
const FRAMES_AHEAD_MAX = SYNC_RANGE_BLOCKS_MAX + 1;

/**
 * Called when `bytes` more of a response have arrived. `frameCount` is the number of frames in the whole response once
 * its end has been read ahead, and undefined before.
 */
export type OnBytes = (bytes: number, frameCount?: number) => void;

/** Resolves to the next frame or the failure; null at the end of the response. */
type ReadFrame = () => Promise<Result<Bytes, RequestFailure> | null>;

/**
 * Reads the frames of a response, up to a window ahead of the consumer. Then the stream is paused, so that the peer has
 * to wait (backpressure). Resuming takes a round trip, during which the consumer works on what was read ahead.
 */
function readResponse(stream: Stream, signal: AbortSignal, onBytes: OnBytes, bytesMax: number): ReadFrame {
  const reader = createFrameReader(NETWORK_MESSAGE_BYTES_MAX);
  const waiting: Bytes[] = [];
  let waitingBytes = 0;
  let frameCount = 0;
  let isComplete = false;
  let failure: RequestFailure | null = null;
  let received = 0;
  /** Wakes the consumer when data or a failure arrives. */
  let notify: () => void = () => {};

  function fail(reason: RequestFailure): void {
    failure ??= reason;
    notify();
  }

  function fillWaiting(): void {
    while (!isComplete && waiting.length < FRAMES_AHEAD_MAX) {
      const frame = reader.next();
      if (reader.isTooLarge) fail('RESPONSE_TOO_LARGE');
      isComplete = frame?.length === 0;
      if (frame === null || isComplete) return;
      waiting.push(frame);
      waitingBytes += frame.length;
      frameCount += 1;
    }
  }

  const isWindowAhead = (): boolean =>
    waiting.length > 0 && waitingBytes - waiting[0]!.length + reader.bufferedBytes >= STREAM_WINDOW_BYTES_MAX;
  const shouldPause = (): boolean => failure !== null || isWindowAhead();

  stream.read({
    bytes(chunk) {
      received += chunk.length;
      if (received > bytesMax) fail('RESPONSE_TOO_LARGE');
      else reader.push(chunk);
      fillWaiting();
      if (shouldPause()) stream.pause();
      onBytes(chunk.length, isComplete ? frameCount : undefined);
      notify();
    },
    end: () => fail('REQUEST_CUT'),
  });
  signal.addEventListener('abort', () => fail('REQUEST_ABORTED'), { once: true });
  if (signal.aborted) fail('REQUEST_ABORTED');

  return async () => {
    for (;;) {
      if (failure === 'REQUEST_ABORTED') return err(failure);
      const frame = waiting.shift();
      if (frame) {
        waitingBytes -= frame.length;
        fillWaiting();
        if (!shouldPause()) stream.resume();
        return ok(frame);
      }
      if (isComplete) return null;
      if (failure) return err(failure);
      await new Promise<void>(resolve => {
        notify = resolve;
      });
    }
  };
}

/**
 * Sends a request and yields the frames of the response. A failure is the last item. Never throws. There is no timeout,
 * because only the caller knows how long a response may take: abort `signal` to give up. `bytesMax` limits all frames
 * together.
 */
export async function* sendRequest(
  connection: Connection,
  question: Bytes,
  signal: AbortSignal,
  onBytes: OnBytes,
  bytesMax = RESPONSE_BYTES_MAX,
): AsyncGenerator<Result<Bytes, RequestFailure>, void> {
  let stream: Stream;
  try {
    stream = await connection.open(REQUEST_PROTOCOL, signal);
  } catch {
    yield err(signal.aborted ? 'REQUEST_ABORTED' : 'REQUEST_REFUSED');
    return;
  }
  try {
    const readFrame = readResponse(stream, signal, onBytes, bytesMax);
    stream.send(encodeFrames([question]));
    for (let item = await readFrame(); item; item = await readFrame()) {
      yield item;
      if (!item.ok) return;
    }
    stream.close();
  } finally {
    // Also reached if the caller stops iterating early. The peer then does not send the rest.
    stream.abort('response read');
  }
}

export interface Response {
  readonly frames: AsyncIterable<Bytes>;
  /** The send window of the connection, if the response can wait for it. */
  readonly window: SendWindow | null;
}

/** Answers a request. `signal` aborts when the requesting peer has disconnected. */
export type Answerer = (question: Bytes, signal: AbortSignal) => Response;

export interface RequestServer {
  /**
   * Serves the request on a stream that a peer has opened. `group`: the peer's group; the groups share
   * {@link REQUESTS_MAX} fairly. `isFirst`: the peer has no other pending request. Such a request is always served.
   * `excess` is called when the request is longer than {@link REQUEST_BYTES_MAX} or more data follows it; it must close
   * the connection. Rejects only when `answer` throws.
   */
  serve(stream: Stream, group: string, isFirst: boolean, answer: Answerer, excess: () => void): Promise<void>;
}

/**
 * Reads the request; null if the stream ends before it is complete. Calls `excess` if the request is too long, or if
 * more data follows it, even after it has been read.
 */
function readQuestion(stream: Stream, excess: () => void): Promise<Bytes | null> {
  const reader = createFrameReader(REQUEST_BYTES_MAX);
  let question: Bytes | null = null;
  return new Promise(resolve => {
    stream.read({
      bytes(chunk) {
        reader.push(chunk);
        question ??= reader.next();
        if (reader.isTooLarge || (question && reader.bufferedBytes > 0)) excess();
        else if (question) resolve(question);
      },
      end: () => resolve(null),
    });
  });
}

/**
 * Returns a function that sends bytes, in pieces that fit into `window`, and waits until the stream takes more. It
 * resolves to false if the peer does not read.
 */
function createWriter(
  stream: Stream,
  window: SendWindow | null,
  signal: AbortSignal,
): (bytes: Bytes) => Promise<boolean> {
  /** What is left of {@link PACED_BYTES_MIN} in this round trip. */
  let credit = PACED_BYTES_MIN;
  const allowed = (): number => Math.max(credit, window?.capacity ?? Number.POSITIVE_INFINITY);
  const isInTime = async (event: Promise<void>): Promise<boolean> =>
    (await withTimeout(event, RESPONSE_READ_TIMEOUT_MS)) !== null;
  return async bytes => {
    for (let sent = 0; sent < bytes.length && !signal.aborted;) {
      if (window && allowed() <= 0) {
        if (!(await isInTime(window.confirmed()))) return false;
        credit = PACED_BYTES_MIN;
      }
      const piece = bytes.subarray(sent, sent + Math.ceil(allowed()));
      stream.send(piece);
      sent += piece.length;
      credit -= piece.length;
      while (!stream.writable && !signal.aborted) if (!(await isInTime(stream.drained()))) return false;
    }
    return true;
  };
}

export function createRequestServer(on: { sent(bytes: number): void }): RequestServer {
  /** The requests that are being served. */
  const shares = new Quota();

  async function reply(stream: Stream, { frames, window }: Response, signal: AbortSignal): Promise<void> {
    const write = createWriter(stream, window, signal);
    for await (const frame of frames) {
      if (signal.aborted || frame.length === 0) break;
      if (!(await write(encodeFrames([frame])))) return stream.abort('peer does not read');
      on.sent(frame.length);
    }
    stream.send(encodeFrames([END]));
    stream.close();
  }

  const serve: RequestServer['serve'] = async (stream, group, isFirst, answer, excess) => {
    // A few peers that read slowly must not block all others.
    if (!isFirst && shares.availableTo(group, REQUESTS_MAX) === 0) return stream.abort('too many requests');
    shares.add(group, 1);
    const disconnected = new AbortController();
    void stream.closed.then(() => disconnected.abort());
    try {
      const question = await withTimeout(readQuestion(stream, excess), STREAM_TIMEOUT_MS);
      if (question === null) return;
      await reply(stream, answer(question, disconnected.signal), disconnected.signal);
      // The peer closes the stream when it has read the response. If it never does, the timeout frees the slot.
      await withTimeout(stream.closed, RESPONSE_READ_TIMEOUT_MS);
    } finally {
      stream.abort('answered');
      shares.add(group, -1);
    }
  };

  return { serve };
}

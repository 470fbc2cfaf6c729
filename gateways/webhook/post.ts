/** Posts to the receiver of a webhook, and says when to try again. */
import { once } from 'node:events';
import { type Agent, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { finished } from 'node:stream/promises';
import { type Backoff, createDeadline, withTimeout } from '../../client/rpc/timer.ts';
import { VERSION } from '../../server/version.ts';

export interface Post {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly signal: AbortSignal;
  /** Without one, each request has its own connection. */
  readonly agent?: Agent;
}

/** The receiver has not answered with a status of success. */
export class NotTaken extends Error {
  /** Null without an answer. */
  readonly status: number | null;
  /** How long it has asked to be left alone. */
  readonly retryAfterMs: number;
  /** It may take a smaller request. */
  readonly hasTimedOut: boolean;

  constructor({ host }: URL, reason: string, response?: IncomingMessage) {
    super(`${host} did not take the events: ${reason}`);
    this.status = response?.statusCode ?? null;
    this.retryAfterMs = retryAfterMsOf(response?.headers['retry-after'] ?? '');
    this.hasTimedOut = reason === NO_ANSWER || TIMEOUT_STATUSES.includes(this.status ?? 0);
  }
}

const NO_ANSWER = 'no answer in time';
/** Of the receiver, of a proxy before it, and of Cloudflare. */
const TIMEOUT_STATUSES: readonly number[] = [408, 504, 524];
export const CONTENT_TOO_LARGE = 413;
const ANSWER_MS = 30_000;
/** The body of an answer is read only so that the connection can be used again. */
const BODY_MS = 100;
/** A mistake in the header must not stop deliveries for years. */
const RETRY_AFTER_MS_MAX = 3_600_000;

/** The header has seconds or a date. */
function retryAfterMsOf(header: string): number {
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now();
  return ms > 0 ? Math.min(ms, RETRY_AFTER_MS_MAX) : 0;
}

/**
 * Throws {@link NotTaken}. Follows no redirect, which could lead to any host. Does not use `fetch`, which would show the
 * receiver the certificate that is meant for nodes.
 */
export async function postWebhook(post: Post): Promise<void> {
  const { url, body, signal, agent = false } = post;
  // Common firewalls refuse a request without it.
  const headers = { 'user-agent': `Quorate/${VERSION}`, ...post.headers };
  const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, { method: 'POST', agent, headers });
  const deadline = createDeadline(ANSWER_MS, signal);
  let response: IncomingMessage;
  try {
    request.on('error', () => {}).end(body);
    [response] = await once(request, 'response', { signal: deadline.signal });
    if (agent) await withTimeout(finished(response.resume()), BODY_MS).catch(() => {});
  } catch (error) {
    signal.throwIfAborted();
    const { message, code } = error as NodeJS.ErrnoException;
    // A receiver may close an idle connection just when it is used again.
    if (request.reusedSocket && code === 'ECONNRESET') return postWebhook(post);
    throw new NotTaken(url, deadline.hasPassed() ? NO_ANSWER : message || String(code));
  } finally {
    deadline.release();
    request.destroy();
  }
  const { statusCode = 0 } = response;
  const size = statusCode === CONTENT_TOO_LARGE ? `; let it take ${Buffer.byteLength(body)} bytes` : '';
  if (statusCode < 200 || statusCode > 299) throw new NotTaken(url, `status ${statusCode}${size}`, response);
}

export const WEBHOOK_BACKOFF: Backoff = {
  firstMs: 500,
  msMax: 60_000,
  askedMsOf: error => (error instanceof NotTaken ? error.retryAfterMs : 0),
};

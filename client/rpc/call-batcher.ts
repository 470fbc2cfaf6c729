/**
 * Sends simultaneous calls to one node as a JSON-RPC batch, because an HTTP request costs both sides several times as
 * much as a small call (docs/decisions/client.md). While no request is under way, calls are sent
 * at once.
 */
import type { Post, Reply } from './http-post.ts';
import { objectOf } from './untrusted-json.ts';

/** As many as a node executes in parallel, so that calls which wait for a block do not wait one after the other. */
export const JOINED_CALLS_MAX = 128;
/**
 * Characters of the calls of a batch. Whatever one of them contains, it cannot exceed a node's limits for the others.
 */
const BATCH_LENGTH_MAX = 48_000;
/** Requests under way. Each takes a connection. */
export const BATCH_REQUESTS_MAX = 16;

/**
 * How long calls are gathered, by the number of requests under way. It settles at 4 requests and 4 ms if an answer
 * takes 16 ms, and at the maximum and 64 ms if it takes a second.
 */
const gatherMs = (requests: number): number => requests ** 2 / 4;

/** The JSON of a call without its id. */
export type UnnumberedCall = string;

export const unnumberedCall = (method: string, params: unknown): UnnumberedCall =>
  JSON.stringify({ jsonrpc: '2.0', method, params });

export const callText = (call: UnnumberedCall, id: number): string => `${call.slice(0, -1)},"id":${id}}`;
export const batchText = (calls: readonly UnnumberedCall[]): string => `[${calls.map(callText).join(',')}]`;

/**
 * Returns a function that finds the response to each call of {@link batchText}, with the id 0, as if the call had been
 * sent alone. The refusal of a whole batch is the response to each of its calls.
 */
export function responsesIn(json: unknown): (id: number) => unknown {
  if (!Array.isArray(json)) return () => (objectOf(json).id === null ? json : undefined);
  const byId = new Map(json.map(response => [objectOf(response).id, { ...objectOf(response), id: 0 }]));
  return id => byId.get(id);
}

interface Waiter extends PromiseWithResolvers<Reply> {
  readonly call: UnnumberedCall;
  /** null while the call is in the queue. */
  request: { wanted: number; readonly controller: AbortController } | null;
}

/** All calls of a batch are answered together, so give a batcher only calls that take about equally long. */
export class Batcher {
  readonly #post: Post;
  readonly #queue = new Set<Waiter>();
  #requests = 0;
  #isGathering = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(post: Post) {
    this.#post = post;
  }

  /** Like {@link Post}, for one call. A call whose `signal` is aborted before its batch leaves is not sent. */
  async call(call: UnnumberedCall, signal: AbortSignal): Promise<Reply> {
    signal.throwIfAborted();
    const waiter: Waiter = { call, request: null, ...Promise.withResolvers<Reply>() };
    const onAbort = () => this.#cancel(waiter, signal.reason);
    signal.addEventListener('abort', onAbort);
    this.#queue.add(waiter);
    if (!this.#isGathering) this.#gather();
    return waiter.promise.finally(() => signal.removeEventListener('abort', onAbort));
  }

  /** Equal calls are sent once. Each of them was made before the request, so its answer is not too old for any. */
  #takeBatch(): Map<UnnumberedCall, Waiter[]> {
    const batch = new Map<UnnumberedCall, Waiter[]>();
    let length = 0;
    for (const waiter of this.#queue) {
      const equal = batch.get(waiter.call);
      if (equal === undefined) length += callText(waiter.call, batch.size).length;
      if (batch.size === JOINED_CALLS_MAX || (batch.size > 0 && length > BATCH_LENGTH_MAX)) break;
      if (equal === undefined) batch.set(waiter.call, [waiter]);
      else equal.push(waiter);
      this.#queue.delete(waiter);
    }
    return batch;
  }

  async #send(batch: ReadonlyMap<UnnumberedCall, readonly Waiter[]>): Promise<void> {
    const calls = [...batch.keys()];
    const groups = [...batch.values()];
    const waiters = groups.flat();
    const request = { wanted: waiters.length, controller: new AbortController() };
    for (const waiter of waiters) waiter.request = request;
    this.#requests++;
    try {
      const text = calls.length === 1 ? callText(calls[0]!, 0) : batchText(calls);
      const reply = await this.#post(text, request.controller.signal);
      const responseTo = calls.length === 1 ? () => reply.json : responsesIn(reply.json);
      // Callers may change their results.
      for (const [id, group] of groups.entries())
        for (const [i, waiter] of group.entries())
          waiter.resolve({ ...reply, json: i === 0 ? responseTo(id) : structuredClone(responseTo(id)) });
    } catch (error) {
      for (const waiter of waiters) waiter.reject(error);
    }
    this.#requests--;
    // Browsers delay the timers of hidden pages, so do not rely on the timer once there is no reason to gather.
    if (this.#requests === 0 || !this.#isGathering) this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#isGathering = false;
    while (this.#queue.size > 0 && this.#requests < BATCH_REQUESTS_MAX) void this.#send(this.#takeBatch());
  }

  #gather(): void {
    this.#isGathering = true;
    if (this.#requests === 0) queueMicrotask(() => this.#flush());
    else this.#timer = setTimeout(() => this.#flush(), gatherMs(this.#requests));
  }

  #cancel(waiter: Waiter, reason: unknown): void {
    waiter.reject(reason);
    if (waiter.request === null) this.#queue.delete(waiter);
    else if (--waiter.request.wanted === 0) waiter.request.controller.abort();
  }
}

/**
 * Sends simultaneous calls to one node as a JSON-RPC batch, because an HTTP request costs both sides several times as
 * much as a small call (docs/decisions/0034-batch-simultaneous-calls.md). A call on its own is sent at once.
 */
import type { Post, Reply } from './http-post.ts';
import { objectOf } from './untrusted-json.ts';

/** As many as a node executes in parallel, so that calls which wait for a block do not wait one after the other. */
export const BATCHED_CALLS_MAX = 128;
/** Characters of the calls of a batch. Whatever one of them contains, it cannot exceed a node's limits for the others. */
const BATCH_LENGTH_MAX = 48_000;
/** Requests under way. Each takes a connection. */
export const BATCH_REQUESTS_MAX = 32;
/**
 * How long calls are gathered, for each request that is under way. If an answer takes t ms, this settles at √t requests
 * and a delay of √t ms.
 */
const GATHER_MS = 1;

/** A call without its id: the members of its JSON object, without the braces. */
export type UnnumberedCall = string;

export const unnumberedCall = (method: string, params: unknown): UnnumberedCall =>
  JSON.stringify({ jsonrpc: '2.0', method, params }).slice(1, -1);

export const callText = (call: UnnumberedCall, id: number): string => `{${call},"id":${id}}`;
export const batchText = (calls: readonly UnnumberedCall[]): string => `[${calls.map(callText).join(',')}]`;

/**
 * Returns a function that finds the response to each call of {@link batchText}, with the id 0, as if the call had been
 * sent alone. The refusal of a whole batch is the response to each of its calls.
 */
export function responsesIn(json: unknown): (id: number) => unknown {
  if (!Array.isArray(json)) return () => (objectOf(json).id === null ? json : undefined);
  const byId = new Map(json.map(each => [objectOf(each).id, { ...objectOf(each), id: 0 }]));
  return id => byId.get(id);
}

interface Waiter {
  readonly call: UnnumberedCall;
  resolve(reply: Reply): void;
  reject(reason: unknown): void;
  /** Tells the queue or the request that has this call that nobody waits for it any more. */
  leave(): void;
}

/** Like {@link Post}, for one call. A call whose `signal` is aborted before its batch leaves is not sent. */
export type Batcher = (call: UnnumberedCall, signal: AbortSignal) => Promise<Reply>;

/** All calls of a batch are answered together, so give a batcher only calls that take about equally long. */
export function createBatcher(post: Post): Batcher {
  const queue = new Set<Waiter>();
  let requests = 0;
  let isGathering = false;
  let timer: ReturnType<typeof setTimeout> | undefined;

  /** Equal calls are sent once. Each of them was made before the request, so its answer is not too old for any. */
  function takeBatch(): Map<UnnumberedCall, Waiter[]> {
    const batch = new Map<UnnumberedCall, Waiter[]>();
    let length = 0;
    for (const waiter of queue) {
      const equal = batch.get(waiter.call);
      if (equal === undefined) length += callText(waiter.call, batch.size).length;
      if (batch.size === BATCHED_CALLS_MAX || (batch.size > 0 && length > BATCH_LENGTH_MAX)) break;
      if (equal === undefined) batch.set(waiter.call, [waiter]);
      else equal.push(waiter);
      queue.delete(waiter);
    }
    return batch;
  }

  async function send(batch: ReadonlyMap<UnnumberedCall, readonly Waiter[]>): Promise<void> {
    const [calls, groups] = [[...batch.keys()], [...batch.values()]];
    const waiters = groups.flat();
    const unwanted = new AbortController();
    let wanted = waiters.length;
    for (const each of waiters) each.leave = () => --wanted === 0 && unwanted.abort();
    requests++;
    try {
      const reply = await post(calls.length === 1 ? callText(calls[0]!, 0) : batchText(calls), unwanted.signal);
      const responseTo = calls.length === 1 ? () => reply.json : responsesIn(reply.json);
      // Callers may change their results.
      for (const [id, group] of groups.entries())
        for (const [i, each] of group.entries())
          each.resolve({ ...reply, json: i === 0 ? responseTo(id) : structuredClone(responseTo(id)) });
    } catch (error) {
      for (const each of waiters) each.reject(error);
    }
    requests--;
    // Browsers delay the timers of hidden pages, so do not rely on the timer once there is no reason to gather.
    if (requests === 0 || !isGathering) flush();
  }

  function flush(): void {
    clearTimeout(timer);
    isGathering = false;
    while (queue.size > 0 && requests < BATCH_REQUESTS_MAX) void send(takeBatch());
  }

  function gather(): void {
    isGathering = true;
    if (requests === 0) queueMicrotask(flush);
    else timer = setTimeout(flush, requests * GATHER_MS);
  }

  return (call, signal) =>
    new Promise<Reply>((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => {
        waiter.leave();
        reject(signal.reason);
      };
      const settling =
        <T>(settle: (value: T) => void) =>
        (value: T) => {
          signal.removeEventListener('abort', abort);
          settle(value);
        };
      const waiter: Waiter = {
        call,
        resolve: settling(resolve),
        reject: settling(reject),
        leave: () => queue.delete(waiter),
      };
      signal.addEventListener('abort', abort);
      queue.add(waiter);
      if (!isGathering) gather();
    });
}

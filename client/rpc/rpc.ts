/**
 * JSON-RPC 2.0 client over HTTP for one or more nodes of the same network.
 *
 * Every call can safely be repeated, including `tx_submit` of the same bytes. So if a node does not answer, or is
 * stale, the call goes to the next one. A client that has once seen that something is final therefore finds it again,
 * whichever node answers, or gets NOT_CURRENT.
 */

import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { MethodName, Methods } from '../api.ts';
import type { ModuleClients } from '../module.ts';
import { type Consistency, familyOf, readsLedger } from './consistency.ts';
import { createFailover, type FailoverCall, isAnswer, retryDelayOf } from './failover.ts';
import { createClientHeights, Freshness } from './freshness.ts';
import type { Reply } from './http-post.ts';
import { batchCall, type Lane, type Message, type Node, nodeAt, singleCall } from './messages.ts';
import { NetworkPin } from './network-pin.ts';
import { accessFault, isNodeSpecific, isTransient, ORIGIN_HINT, unreachableFault } from './node-faults.ts';
import { type AuthOptions, parseNodeUrls, tlsNeededFault } from './node-url.ts';
import { createDeadline, pause } from './timer.ts';
import { createTurns } from './turns.ts';
import { objectOf } from './untrusted-json.ts';

export interface RpcOptions extends AuthOptions {
  /**
   * URLs of the nodes, at least one, with user name and password if a proxy requires them. The first call goes to the
   * first node, later calls to the node that answered last.
   */
  readonly urls: readonly string[];
  /** Timeout of a request to one node, in ms; 10,000 by default. `longPollMs` of a call is added to it. */
  readonly timeoutMs?: number;
  /**
   * How long a call is retried while nodes are busy or none answers, in ms; 5,000 by default. With 0, each node is
   * asked once.
   */
  readonly retryTimeoutMs?: number;
  /**
   * Applies to every read of the ledger whose parameters do not name one; `current` by default. With `local`, the client
   * also disregards what other clients of this process have seen.
   */
  readonly consistency?: Consistency | undefined;
  /**
   * Keeps the client on the first network that the pin has seen. Nodes of any other give OTHER_NETWORK. Without it, the
   * client keeps to a network once it has submitted a transaction there.
   */
  readonly pin?: NetworkPin | undefined;
  /** Whether simultaneous calls may share a request; true by default. Some proxies refuse JSON-RPC batches. */
  readonly shouldBatch?: boolean;
  /** Sends the requests. By default `globalThis.fetch` does, or under Node the faster `node:http` for `http:` URLs. */
  readonly fetch?: typeof globalThis.fetch;
}

export interface CallOptions {
  /** Is sent in place of the client's `consistency`, unless the parameters name one. */
  readonly consistency?: Consistency;
  /** How long the call asks the node to wait before it answers, in ms. It is added to the timeout of the request. */
  readonly longPollMs?: number;
  /**
   * Overrides `retryTimeoutMs` of the client. It also waits that long for a silent node if the others lack the data.
   */
  readonly retryTimeoutMs?: number;
  /**
   * Time limit for the whole call including retries, in ms. It is divided among the nodes, so that each of them is
   * asked.
   */
  readonly totalTimeoutMs?: number;
  /** Cancels the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /**
   * Starts with another node than the one that answered last, which may be cut off from the network without noticing.
   */
  readonly shouldSwitchNode?: boolean;
  /**
   * The answer must cover the blocks up to this height, such as the height of an event that a subscription has
   * delivered. If no node gets there in time, the call returns NOT_CURRENT.
   */
  readonly minHeight?: Height;
  /** Takes an answer although it is older than what was seen before. `minHeight` still applies. */
  readonly mayGoBack?: boolean;
  /** Called for each answer, used or not, with the height that it covers (0 if not said) and the node's URL. */
  readonly onAnswer?: (height: Height, url: string) => void;
  /** Called each time a node may have executed the call although its answer was lost or rejected. */
  readonly onResponseLost?: () => void;
  /** Called each time no node could serve the call, and it will be tried again. */
  readonly onRetry?: (fault: Fault) => void;
}

export interface Rpc {
  /**
   * Calls a method. Returns its result, or a fault: the node's error, with its word in `code` and its JSON-RPC number
   * in `data.number`, or UNREACHABLE if no node answers. It only rejects if `signal` is aborted.
   * Simultaneous submissions, and simultaneous reads of accounts, keys and the status, share HTTP requests.
   */
  call<M extends MethodName>(
    method: M,
    params: Methods[M]['params'],
    options?: CallOptions,
  ): Promise<Result<Methods[M]['result'], Fault>>;
  /**
   * Sends calls of one method in batches of up to {@link BATCH_CALLS_MAX}. Returns their results in the order of
   * `params`. If the request of a batch fails as a whole, each of its results is that fault. `options` apply to each
   * batch. Except for long polls, a call that the node could not serve is repeated singly, within the time of its
   * batch.
   */
  callMany<M extends MethodName>(
    method: M,
    params: readonly Methods[M]['params'][],
    options?: CallOptions,
  ): Promise<Result<Methods[M]['result'], Fault>[]>;
}

/** The most calls in one batch. */
export const BATCH_CALLS_MAX = 1_000;

/** Defaults of {@link RpcOptions}. */
const TIMEOUT_MS = 10_000;
export const RETRY_TIMEOUT_MS = 5_000;
/** How long to look for a current answer once a node has given a stale one that may be returned. */
const STALE_RETRY_MS_MAX = 2_000;
/** How long nodes may stay below a height that was seen before the client doubts that height, and doubts it again. */
const DOUBT_AFTER_MS = 500;

/** Whether a node may have executed the call, and then failed or had no capacity for the result. */
const mayHaveExecuted = ({ code, data }: Fault): boolean =>
  ['INTERNAL_ERROR', 'STORE_DAMAGED', 'STORE_FAILED', 'DISK_FULL'].includes(code) || data?.executed === true;

/** Whether a call of a batch may have an answer if it is sent alone. */
const isCrowdedOut = ({ code }: Fault): boolean => code === 'RESPONSE_TOO_LARGE';

/** Errors that occur before a connection exists. After any other error, the node may have received the call. */
const CONNECT_ERRORS = [
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
];

const ONE_NETWORK_HINT = 'give a client only nodes of one network, and create a new client for a new network';

/**
 * Creates a client. `modules` must include the client of every module that has one and whose methods it will call:
 * they say what is private, and how results are checked. Throws a `FaultError` with the code BAD_URL if a URL is invalid.
 */
export function createRpc(options: RpcOptions, modules: ModuleClients): Rpc {
  const { timeoutMs = TIMEOUT_MS, retryTimeoutMs = RETRY_TIMEOUT_MS, shouldBatch = true } = options;
  let { pin } = options;
  let lastGenesisId: string | null = null;
  const nodes = parseNodeUrls(options.urls, options.authToken).map(address => nodeAt(address, options.fetch));
  const inTurn = createTurns(shouldBatch, timeoutMs);
  const failOver = createFailover(nodes);
  const { consistency = 'current' } = options;
  const heights = createClientHeights(consistency === 'local');

  async function tryNodes<T>(call: Call<T>, lane: Lane | null): Promise<Result<T, Fault>> {
    if (nodes.length === 0) return err(unreachableFault('no node', 'no address was given'));
    call.transient = null;
    return failOver(call, async (node, cancelled) => {
      const result = await send(node, call, lane, cancelled);
      lastGenesisId = node.genesisId ?? lastGenesisId;
      if (!result.ok && isTransient(result.error)) call.transient = result.error;
      return result;
    });
  }

  /** Tries the nodes again until one answers or the time is up. */
  async function callWithRetries<T>(message: Message<T>, callOptions: CallOptions): Promise<Result<T, Fault>> {
    let leftMs = callOptions.retryTimeoutMs ?? retryTimeoutMs;
    const endsAt = performance.now() + (callOptions.totalTimeoutMs ?? Number.POSITIVE_INFINITY);
    const freshness = new Freshness(heights, message, callOptions);
    const mayRetry = leftMs > 0;
    const call: Call<T> = {
      ...callOptions,
      timeoutMs,
      pin,
      message,
      endsAt,
      mayRetry,
      freshness,
      transient: null,
    };
    let answer: Result<T, Fault> = err(NOT_SENT);
    let doubtsAt = performance.now() + DOUBT_AFTER_MS;
    /** Only once, or a faulty node could keep the call going by conceding one height at a time. */
    let hasRefuted = false;
    for (;;) {
      const attempt = await inTurn(call, lane => tryNodes(call, lane));
      // Without another permit, the last fault of a node still tells the most.
      if (attempt !== null) answer = attempt.answer;
      if (answer.ok || isAnswer(answer)) return answer;
      const pauseMs = retryDelayOf(answer.error);
      if (freshness.hasUsableAnswer) leftMs = Math.min(leftMs, STALE_RETRY_MS_MAX);
      // A node that accepts connections and never answers uses up most of the time by itself. The time that it was
      // asked to wait does not count.
      leftMs -= Math.max(0, (attempt?.ms ?? 0) - (callOptions.longPollMs ?? 0)) + pauseMs;
      const awaitsAll = call.retryTimeoutMs !== undefined && !freshness.hasUsableAnswer;
      const reason = isTransient(answer.error) ? answer.error : awaitsAll ? call.transient : null;
      const isOver = reason === null || leftMs < 0 || performance.now() + pauseMs >= endsAt;
      if (!hasRefuted && freshness.hasStaleAnswer && (isOver || performance.now() >= doubtsAt)) {
        const began = performance.now();
        hasRefuted = await refuteSeenHeights(call);
        if (hasRefuted) continue;
        leftMs -= performance.now() - began;
        doubtsAt = performance.now() + DOUBT_AFTER_MS;
      }
      if (isOver) return freshness.settle() ?? answer;
      callOptions.onRetry?.(reason);
      await pause(pauseMs, callOptions.signal);
    }
  }

  function prepare<P>(method: MethodName, params: P, { consistency: wanted = consistency }: CallOptions): P {
    // A retry that reached another network with the same chain id would pay there too.
    if (lastGenesisId !== null && method.startsWith('tx_submit'))
      pin ??= new NetworkPin(ONE_NETWORK_HINT, { genesisId: lastGenesisId });
    const isSet = wanted !== 'current' && readsLedger(method, familyOf(method, modules));
    return isSet ? withConsistency(params, wanted) : params;
  }

  return {
    call: (method, params, callOptions = {}) =>
      callWithRetries(singleCall(method, prepare(method, params, callOptions), modules), callOptions),
    callMany(method, params, callOptions = {}) {
      const prepared = params.map(callParams => prepare(method, callParams, callOptions));
      return callInBatches(callWithRetries, nodes.length > 1, method, prepared, callOptions, modules);
    },
  };
}

/** Sends a call to one node. `cancelled` is aborted once another node has answered. */
async function send<T>(
  node: Node,
  call: Call<T>,
  lane: Lane | null,
  cancelled: AbortSignal,
): Promise<Result<T, Fault>> {
  const { url } = node;
  if (node.isPlain && call.message.isPrivate) return err(tlsNeededFault(url, 'private values'));
  const leftMs = Math.max(0, call.endsAt - performance.now());
  const limitMs = Math.ceil(Math.min(call.timeoutMs + (call.longPollMs ?? 0), leftMs));
  const deadline = createDeadline(limitMs, cancelled, call.signal);
  try {
    // A network with the same chain id would execute a transaction before its answer is rejected.
    const { pin } = call;
    const unfit = pin && node.genesisId !== pin.genesisId ? await identify(node, pin, lane, deadline.signal) : null;
    if (unfit !== null) return err(unfit);
    const reply = await call.message.send(node, deadline.signal, lane);
    node.genesisId = reply.genesisId ?? node.genesisId;
    const foreign = pin?.check(url, reply.genesisId) ?? null;
    if (foreign !== null) return err(foreign);
    const answer = call.message.parse(url, reply.json);
    if (!answer.ok && mayHaveExecuted(answer.error)) call.onResponseLost?.();
    if (lane !== null && !answer.ok && isCrowdedOut(answer.error)) return await send(node, call, null, cancelled);
    if (answer.ok || answer.error.code !== 'BAD_ANSWER') return acceptIfCurrent(answer, node, reply, call);
    node.genesisId = null;
    const refusal = accessFault(url, reply.status);
    if (refusal !== null) return err(refusal);
    // This may be a proxy's error page, and the node behind it may have executed the call.
    call.onResponseLost?.();
    return answer;
  } catch (error) {
    node.genesisId = null;
    // If the caller has cancelled the call, the node is not to blame.
    call.signal?.throwIfAborted();
    if (!CONNECT_ERRORS.includes(reasonOf(error))) call.onResponseLost?.();
    if (deadline.hasPassed()) return err(unreachableFault(url, 'no answer in time'));
    return err(unreachableFault(url, reasonOf(error), hasNoReason(error) ? ORIGIN_HINT : undefined));
  } finally {
    deadline.release();
  }
}

/** Returns a fault unless the node says that it is of the pinned network. */
async function identify(node: Node, pin: NetworkPin, lane: Lane | null, signal: AbortSignal): Promise<Fault | null> {
  const message = singleCall('chain_getStatus', {}, []);
  const reply = await message.send(node, signal, lane && message.lane);
  const status = message.parse(node.url, reply.json);
  if (!status.ok) return (status.error.code === 'BAD_ANSWER' && accessFault(node.url, reply.status)) || status.error;
  node.genesisId = status.value.genesisId;
  return pin.check(node.url, node.genesisId);
}

function acceptIfCurrent<T>(answer: Result<T, Fault>, node: Node, reply: Reply, call: Call<T>): Result<T, Fault> {
  // NOT_FINAL_YET after a wait is an answer, even from a node that is stale. Whether to wait on another node is for
  // the caller to decide.
  if (!isAnswer(answer) || (!answer.ok && answer.error.code === 'NOT_FINAL_YET')) return answer;
  return call.freshness.judge(answer, node, reply);
}

async function refuteSeenHeights<T>({ freshness, timeoutMs, endsAt, signal }: Call<T>): Promise<boolean> {
  const deadline = createDeadline(Math.ceil(Math.max(0, Math.min(timeoutMs, endsAt - performance.now()))), signal);
  try {
    return await freshness.refuteSeenHeights(deadline.signal);
  } finally {
    deadline.release();
  }
}

async function callInBatches<M extends MethodName>(
  call: <T>(message: Message<T>, options: CallOptions) => Promise<Result<T, Fault>>,
  hasOtherNodes: boolean,
  method: M,
  params: readonly Methods[M]['params'][],
  options: CallOptions,
  modules: ModuleClients,
): Promise<Result<Methods[M]['result'], Fault>[]> {
  if (params.length === 1) return [await call(singleCall(method, params[0], modules), options)];
  const results: Result<Methods[M]['result'], Fault>[] = [];
  const endsAt = performance.now() + (options.totalTimeoutMs ?? Number.POSITIVE_INFINITY);
  const withTimeLeft = () => ({ ...options, totalTimeoutMs: endsAt - performance.now() });
  for (let from = 0; from < params.length; from += BATCH_CALLS_MAX) {
    const batch = params.slice(from, from + BATCH_CALLS_MAX);
    const isOver = performance.now() >= endsAt;
    const answers = isOver ? err(NOT_SENT) : await call(batchCall(method, batch, modules), withTimeLeft());
    if (answers.ok && options.longPollMs === undefined)
      await repeatUnserved(answers.value, hasOtherNodes, i =>
        call(singleCall(method, batch[i], modules), withTimeLeft()),
      );
    results.push(...(answers.ok ? answers.value : batch.map(() => answers)));
  }
  return results;
}

/** Calls that are repeated at the same time. With many more, a node that limits the rate would refuse them all again. */
const REPEATED_CALLS_MAX = 4;

/** Replaces answers that a later call can improve on. Stops once one has run out of time, as the others would too. */
async function repeatUnserved<R extends Result<unknown, Fault>>(
  answers: R[],
  hasOtherNodes: boolean,
  repeat: (index: number) => Promise<R>,
): Promise<void> {
  const isUnserved = (fault: Fault) =>
    isTransient(fault) || isCrowdedOut(fault) || (hasOtherNodes && isNodeSpecific(fault));
  const mayPass = (answer: R) => !answer.ok && isTransient(answer.error);
  const unserved = answers.flatMap((answer, i) => (!answer.ok && isUnserved(answer.error) ? [i] : []));
  /** A node that is busy or down may have what the first one lacks, so the fault of that one must not look final. */
  function giveUp(indexes: readonly number[], reason: R): void {
    for (const i of indexes) if (!mayPass(answers[i]!)) answers[i] = reason;
  }
  async function work(): Promise<void> {
    for (let i = unserved.shift(); i !== undefined; i = unserved.shift()) {
      const answer = await repeat(i);
      if (mayPass(answer)) giveUp([i, ...unserved.splice(0)], answer);
      else answers[i] = answer;
    }
  }
  await Promise.all(Array.from({ length: REPEATED_CALLS_MAX }, work));
}

/** Returns a client whose calls end when `leftMs` returns 0 or `signal` is aborted, if not before. */
export function withTimeLimit(rpc: Rpc, leftMs: () => number, signal?: AbortSignal): Rpc {
  const limit = (options: CallOptions = {}): CallOptions => ({
    ...options,
    ...(signal && { signal }),
    totalTimeoutMs: Math.min(leftMs(), options.totalTimeoutMs ?? Number.POSITIVE_INFINITY),
  });
  return {
    call: (method, params, options) => rpc.call(method, params, limit(options)),
    callMany: (method, params, options) => rpc.callMany(method, params, limit(options)),
  };
}

/** Parameters that are given by position stay as they are. */
const withConsistency = <P>(params: P, consistency: Consistency): P =>
  Array.isArray(params) ? params : { ...params, consistency: objectOf(params).consistency ?? consistency };

/**
 * Returns a client that also gets answers from a node that is cut off, though none older than what it has seen. It is
 * for values that never change, and for building transactions, which the ledger checks itself.
 */
export const readingLocally = (rpc: Rpc): Rpc => ({
  call: (method, params, options) => rpc.call(method, params, { ...options, consistency: 'local' }),
  callMany: (method, params, options) => rpc.callMany(method, params, { ...options, consistency: 'local' }),
});

/** A call while it is tried on one node after another. */
interface Call<T> extends CallOptions, FailoverCall {
  readonly timeoutMs: number;
  readonly pin: NetworkPin | undefined;
  readonly message: Message<T>;
  readonly freshness: Freshness<T>;
  /** From the latest attempt, the fault of a node that may serve the call later. */
  transient: Fault | null;
}

/** The time limit of a call has passed before its turn. */
const NOT_SENT: Fault = {
  code: 'UNREACHABLE',
  message: 'no node was asked in time, because too many other calls were waiting',
  hint: 'make fewer calls at a time, or allow them more time',
};

/**
 * Browsers do not tell a page why a request failed. A node that refuses the page's origin looks like one that is down.
 */
const hasNoReason = (error: unknown): boolean => error instanceof TypeError && error.cause === undefined;
/** Why a request failed. `fetch` puts the reason of a failed connection into the error's cause. */
function reasonOf(error: unknown): string {
  const { cause, message } = error as Error;
  const { code, message: inner } = (cause ?? {}) as { code?: string; message?: string };
  return code ?? inner ?? message;
}

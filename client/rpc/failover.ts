/** Decides which node a call goes to, and when to ask another one beside it: Dean and Barroso's hedged requests. */
import type { Fault, Result } from '../../ledger/types/errors.ts';
import { isNodeSpecific, isTransient } from './node-faults.ts';
import { backoffMs, pause, withTimeout } from './timer.ts';

/** If a node has not answered for this long, it may have frozen: the next node is asked as well. */
const FAILOVER_MS = 3_000;
/** The same for a node that has been silent since then, even in a long poll. */
const SILENT_FAILOVER_MS = 500;
/** After this time a silent node gets the whole head start again. A distant one might otherwise never answer first. */
const SILENCE_KEPT_MS = 30_000;
/**
 * Why requests to further nodes are cancelled. Without a reason, each call would create an error with a stack trace.
 */
const ANSWERED = 'another node has answered';
/** Delay before the nodes are tried again. */
export const RETRY_INTERVAL_MS = 250;
/** Longest delay that a node can request with `retryAfterMs`. */
const RETRY_AFTER_MS_MAX = 10_000;

/** The optional fields are those of `CallOptions`. */
export interface FailoverCall {
  /** When the time limit of the call ends, in ms of `performance.now()`. */
  readonly endsAt: number;
  /** Whether a node may be asked more than once. */
  readonly mayRetry: boolean;
  readonly longPollMs?: number;
  readonly shouldSwitchNode?: boolean;
  readonly onResponseLost?: () => void;
  readonly onRetry?: (fault: Fault) => void;
}

/**
 * Returns a function that asks the nodes, which must be at least one, beginning with the one that answered last. It
 * moves on to the next node if one cannot serve the call, and asks the next one in parallel if one is silent. The first
 * answer counts, and a refusal by the node is an answer. `cancelled` is aborted once the function returns.
 */
export function createFailover<N>(nodes: readonly N[]) {
  let preferred = 0;
  const silentUntil = nodes.map(() => 0);

  return async <T>(
    call: FailoverCall,
    send: (node: N, cancelled: AbortSignal) => Promise<Result<T, Fault>>,
  ): Promise<Result<T, Fault>> => {
    const first = preferred + (call.shouldSwitchNode ? 1 : 0);
    const done = new AbortController();
    /** The faults of nodes that have replied that they are busy or behind. */
    const recovering = new Map<number, Fault>();
    const pending = new Set<number>();
    const overdue = new Set<number>();
    let repeated: Promise<Result<T, Fault>> | undefined;

    async function ask(index: number): Promise<Result<T, Fault>> {
      pending.add(index);
      const result = await send(nodes[index]!, done.signal);
      pending.delete(index);
      if (!result.ok && result.error.code === 'UNREACHABLE') return result;
      silentUntil[index] = 0;
      if (isAnswer(result) && !done.signal.aborted) preferred = index;
      if (call.mayRetry && !result.ok && isTransient(result.error)) recovering.set(index, result.error);
      return result;
    }

    /** Asks the busy nodes again meanwhile. Waiting for a silent node would use up the time for retries. */
    async function askRecovering(): Promise<Result<T, Fault>> {
      for (let retries = 0; ;) {
        const due = [...recovering];
        recovering.clear();
        if (due[0]) call.onRetry?.(due[0][1]);
        const delayMs = backoffMs(retries, RETRY_INTERVAL_MS, FAILOVER_MS);
        await pause(Math.max(delayMs, ...due.map(([, fault]) => retryDelayOf(fault))), done.signal);
        if (due.length > 0) retries++;
        for (const [index] of due) {
          const result = await ask(index);
          if (isAnswer(result) || done.signal.aborted) return result;
        }
      }
    }

    async function tryFrom(i: number): Promise<Result<T, Fault>> {
      const index = (first + i) % nodes.length;
      const answer = ask(index);
      const isLast = i === nodes.length - 1;
      if (isLast && recovering.size === 0) return answer;
      const { longPollMs = 0 } = call;
      const shareMs = (call.endsAt - performance.now() - longPollMs) / Math.max(2, nodes.length - i);
      const headStartMs = longPollMs + Math.min(FAILOVER_MS, shareMs);
      const wasSilent = performance.now() < silentUntil[index]!;
      const early = await withTimeout(answer, wasSilent ? Math.min(SILENT_FAILOVER_MS, headStartMs) : headStartMs);
      if (done.signal.aborted) return answer;
      if (early !== null) return isLast || isAnswer(early) ? early : moreTelling(early, await tryFrom(i + 1));
      if (!wasSilent) overdue.add(index);
      repeated ??= askRecovering();
      return Promise.race([isLast ? answer : firstAnswer(answer, tryFrom(i + 1)), repeated]);
    }

    try {
      return await tryFrom(0);
    } finally {
      if (pending.size > 0) call.onResponseLost?.();
      // Only a node that another has overtaken counts as silent. If all are slow, asking more of them does not help.
      for (const index of overdue) if (pending.has(index)) silentUntil[index] = performance.now() + SILENCE_KEPT_MS;
      done.abort(ANSWERED);
    }
  };
}

/** Whether a result settles the call, so that no other node has to be asked. */
export const isAnswer = <T>(result: Result<T, Fault>): boolean =>
  result.ok || !(isTransient(result.error) || isNodeSpecific(result.error));

/**
 * Ranks results by how much they tell the caller: an answer, then that a node will serve soon, then that a node cannot
 * serve, then that none answered.
 */
function rankOf<T>(result: Result<T, Fault>): number {
  if (result.ok || isAnswer(result)) return 3;
  return result.error.code === 'UNREACHABLE' ? 0 : isTransient(result.error) ? 2 : 1;
}

const moreTelling = <T>(one: Result<T, Fault>, other: Result<T, Fault>): Result<T, Fault> =>
  rankOf(other) > rankOf(one) ? other : one;

/** The first of two results that is an answer; without one, the more telling result. */
async function firstAnswer<T>(
  one: Promise<Result<T, Fault>>,
  other: Promise<Result<T, Fault>>,
): Promise<Result<T, Fault>> {
  const answers = [one, other].map(async pending => {
    const result = await pending;
    return isAnswer(result) ? result : Promise.reject(result);
  });
  return Promise.any(answers).catch(async () => moreTelling(await one, await other));
}

/** How long to wait before a retry, in ms: what the node asked for, within bounds. */
export function retryDelayOf({ data }: Fault): number {
  const retryAfterMs = data?.retryAfterMs;
  return typeof retryAfterMs === 'number' && retryAfterMs >= 0
    ? Math.min(retryAfterMs, RETRY_AFTER_MS_MAX)
    : RETRY_INTERVAL_MS;
}

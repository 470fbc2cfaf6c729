/** Limits how many calls a client makes at a time, and decides whether they share requests. */
import type { Fault, Result } from '../../ledger/types/errors.ts';
import { isAnswer } from './failover.ts';
import { BRIEF_POLL_MS, forEachLane, type Lane, type Message } from './messages.ts';
import { createSemaphore } from './semaphore.ts';

/**
 * How many calls a client makes at a time; the others wait. Each of them takes a connection, and a node accepts about
 * 500 from one address. Calls that ask the node to wait have a limit of their own, so that they do not hold up the
 * others. So have those that wait only briefly, such as the one that submits a transaction: it must not expire while
 * many others wait to become final. The batches of the lanes need up to 48 connections more.
 */
const CALLS_MAX = 64;
const BRIEF_POLLS_MAX = 128;
const LONG_POLLS_MAX = 256;
/**
 * The calls of a lane share connections, so up to this many can be under way. That is allowed only while answers take
 * less than {@link PROMPT_MS}, and a quarter of the timeout: with little bandwidth, all would time out together.
 */
const LANE_CALLS_MAX = 1_024;
const PROMPT_MS = 1_000;
/**
 * How long calls are sent one by one after the rate limit of all nodes was exceeded. A batch overdraws it, so that
 * other callers with the same address would hardly get a turn, such as one that has to renew a lock.
 */
const UNBATCHED_MS = 10_000;

interface WaitingCall {
  readonly message: Message<unknown>;
  readonly endsAt: number;
  readonly longPollMs?: number;
  readonly signal?: AbortSignal;
}

/** Waits for a permit, then makes an attempt. Returns null if the time was up before. `ms` is without the wait. */
type InTurn = <T>(
  call: WaitingCall,
  attempt: (lane: Lane | null) => Promise<Result<T, Fault>>,
) => Promise<{ readonly answer: Result<T, Fault>; readonly ms: number } | null>;

export function createTurns(shouldBatch: boolean, timeoutMs: number): InTurn {
  const lanes = forEachLane(lane =>
    createSemaphore(lane === 'submitAndWait' ? BRIEF_POLLS_MAX : CALLS_MAX, LANE_CALLS_MAX),
  );
  const calls = createSemaphore(CALLS_MAX);
  const briefPolls = createSemaphore(BRIEF_POLLS_MAX);
  const longPolls = createSemaphore(LONG_POLLS_MAX);
  const semaphoreFor = (lane: Lane | null, waitMs: number) =>
    lane !== null ? lanes[lane] : waitMs > BRIEF_POLL_MS ? longPolls : waitMs > 0 ? briefPolls : calls;
  let unbatchedUntil = 0;
  const laneNow = ({ lane }: Message<unknown>) => (shouldBatch && performance.now() >= unbatchedUntil ? lane : null);

  const inTurn: InTurn = async (call, attempt) => {
    const lane = laneNow(call.message);
    const semaphore = semaphoreFor(lane, call.longPollMs ?? 0);
    const release = await semaphore.acquire(call.endsAt - performance.now(), call.signal);
    if (release === null) return null;
    // The rate limit was exceeded during the wait.
    if (lane !== null && laneNow(call.message) === null) {
      release(false);
      return inTurn(call, attempt);
    }
    const began = performance.now();
    let wasPrompt = false;
    try {
      const answer = await attempt(lane);
      const now = performance.now();
      if (!answer.ok && answer.error.code === 'RATE_LIMITED') unbatchedUntil = now + UNBATCHED_MS;
      wasPrompt = isAnswer(answer) && now - began < Math.min(PROMPT_MS, timeoutMs / 4);
      return { answer, ms: now - began };
    } finally {
      release(wasPrompt);
    }
  };
  return inTurn;
}

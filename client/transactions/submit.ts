/**
 * Submits a signed transaction and waits for its outcome: final, refused for good, or expired. Until then the same
 * bytes are submitted again, to any node. That is always safe, because the ledger records a transaction id only once.
 * Success is only reported once a node says that the transaction is final.
 */
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { FinalReceipt, Inclusion } from '../api.ts';
import { BRIEF_POLL_MS } from '../rpc/messages.ts';
import { isTransient } from '../rpc/node-faults.ts';
import { isResultOf } from '../rpc/result-check.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { pause } from '../rpc/timer.ts';
import { forgetAttempt } from './attempts.ts';
import { transactionText } from './transaction-file.ts';

export interface SubmitOptions {
  /**
   * How long to try, in ms, regardless of the transaction's `validUntil`. By default until a node reports that the
   * transaction has expired, or until a minute after that time if no node reports an outcome. With the default validity
   * of `signOperations`, that is six minutes.
   */
  readonly timeoutMs?: number;
  /** Stops waiting: the call rejects with the signal's reason. The transaction may still take effect. */
  readonly signal?: AbortSignal;
  /**
   * Set this if the transaction may have been submitted before. The refusal of one node is then not reported as the
   * outcome, since another node may have accepted the transaction.
   */
  readonly wasSent?: boolean;
  /**
   * When the transaction was signed, by the clock of a node. With it, a node that has dropped older blocks can still
   * tell that the transaction has expired.
   */
  readonly signedAt?: Millis;
  /**
   * Called while the transaction is in a block that is not final yet, each time that more blocks follow it. Only
   * happens on networks where finality takes depth. null: the block was dropped, and the transaction waits for another
   * one.
   */
  readonly onIncluded?: (inclusion: Inclusion | null) => void;
}

/**
 * The first attempt submits and waits in a single call, for this long, or for an eighth of the time that is left. On
 * most networks that is enough. Later attempts submit and wait in separate calls: a node that does not answer the first
 * of them at once has frozen, and one that is cut off from the network says so.
 */
const SINGLE_CALL_MS = BRIEF_POLL_MS;
/** How long one `tx_wait` asks a node to wait: long enough to need few calls, short enough to notice a frozen node. */
export const LONG_POLL_MS = 10_000;
/** The same if the caller wants to know about inclusion. */
const INCLUSION_POLL_MS = 1_000;
/** How much longer than a wait its answer may take, and the time until the call is sent if there are many others. */
const WAIT_GRACE_MS = 10_000;
/** Delay between attempts while no node can serve them. */
const PAUSE_MS = 500;
/** The delay doubles up to this while nodes refuse what they had accepted, as after its account was suspended. */
const REFUSED_PAUSE_MS_MAX = 8_000;
/** How long to wait for an outcome after `validUntil` has passed by the local clock. */
export const OUTCOME_GRACE_MS = 60_000;
/** If less time than this is left, no further call is made. */
export const LEFT_MS_MIN = 100;

/**
 * Submits a transaction and returns its final receipt. Check `succeeded`: a final transaction can have failed, and then
 * had no effect.
 *
 * Returns a fault if there is no receipt: EXPIRED, the code with which a node refused the transaction, or
 * OUTCOME_UNKNOWN if no node reported the outcome in time. After OUTCOME_UNKNOWN the transaction may have taken effect,
 * or may still do so: submit the same transaction again rather than signing a new one. After any other fault it never
 * takes effect. If nodes accept it and then drop it, OUTCOME_UNKNOWN comes at once, with OVER_BUDGET or
 * QUORUM_AWAY as `data.lastError`.
 */
export async function submitUntilFinal(
  rpc: Rpc,
  transaction: IdentifiedTransaction,
  options: SubmitOptions = {},
): Promise<Result<FinalReceipt, Fault>> {
  const { id } = transaction;
  const tx = transactionText(transaction);
  const { timeoutMs = Math.max(transaction.body.validUntil - Date.now(), 0) + OUTCOME_GRACE_MS } = options;
  // `performance.now()` rather than the time of day, which may be corrected meanwhile.
  const deadline = performance.now() + timeoutMs;
  const leftMs = () => Math.max(0, deadline - performance.now());
  const { signal } = options;
  const cancellation = signal === undefined ? {} : { signal };
  const watch = createWatch(options);
  let shouldSwitchNode = false;
  /** When a node first accepted the transaction, in ms of `performance.now()`. No earlier block contains it. */
  let admittedAt: number | null = null;
  let mayHaveArrived = options.wasSent === true;
  const onResponseLost = () => {
    mayHaveArrived = true;
  };
  const callOptions = () => ({ ...cancellation, onResponseLost, shouldSwitchNode, totalTimeoutMs: leftMs() });

  async function submitAndWait(waitMs: Millis): Promise<Result<FinalReceipt, Fault>> {
    const longPoll = { ...callOptions(), longPollMs: waitMs };
    const answer = await rpc.call('tx_submitAndWait', { tx, timeoutMs: waitMs }, longPoll);
    if (answer.ok) return answer.value.transaction === id ? answer : err(foreignReceipt(id));
    return duplicateReceipt(answer.error, id);
  }

  async function submitThenPoll(waitMs: Millis): Promise<Result<FinalReceipt, Fault>> {
    const sent = await rpc.call('tx_submit', { tx }, callOptions());
    if (sent.ok) {
      admittedAt ??= performance.now();
      return pollReceipt(rpc, id, waitMs, watch, { totalLeftMs: leftMs });
    }
    if (admittedAt === null || sent.error.code !== 'BUSY') return duplicateReceipt(sent.error, id);
    // An overloaded node refuses even what it has recorded. Wait only briefly: the node that accepted it may be gone.
    return pollReceipt(rpc, id, Math.min(waitMs, PAUSE_MS), watch, { totalLeftMs: leftMs });
  }

  let lastFault: Fault | null = null;
  let pauseMs = PAUSE_MS;
  for (let isFirst = true; ; isFirst = false) {
    const startedAt = performance.now();
    // A single call could not report an inclusion before it ends.
    const isSingleCall = isFirst && options.onIncluded === undefined;
    // Use only a part of the time that is left. The rest is for the response to arrive, and for other nodes if this one
    // has frozen.
    const waitMs = isSingleCall
      ? Math.min(SINGLE_CALL_MS, Math.floor(leftMs() / 8))
      : Math.min(LONG_POLL_MS, Math.floor(leftMs() / 2));
    const answer = isSingleCall ? await submitAndWait(waitMs) : await submitThenPoll(waitMs);
    if (answer.ok) return answer;
    if (isAccepted(answer.error, id)) admittedAt ??= startedAt;
    if (answer.error.code === 'EXPIRED') return answer;
    if (answer.error.code === 'PRUNED') {
      // Compare the time of the blocks with the clock of a node: the local one may be wrong by hours.
      const status = await rpc.call('chain_getStatus', {}, { ...cancellation, totalTimeoutMs: leftMs() });
      const aheadMs = status.ok ? performance.now() - Date.parse(status.value.now) : Number.NaN;
      const since = options.signedAt ?? (admittedAt === null ? null : admittedAt - aheadMs);
      const isExpired = since !== null && hasAllBlocksSince(answer.error, since);
      return err(isExpired ? expired(id) : unknownOutcome(id, answer.error));
    }
    const isRefused = !isTransient(answer.error) && answer.error.code !== 'NOT_FINAL_YET';
    // Once a node has accepted the transaction, the refusal of another one only shows that the two are at different
    // heights.
    if (admittedAt === null && isRefused) return mayHaveArrived ? err(unknownOutcome(id, answer.error)) : answer;
    // These hold on every node until the next day or until somebody acts, so waiting would only hide them.
    if (['OVER_BUDGET', 'QUORUM_AWAY'].includes(answer.error.code)) return err(unknownOutcome(id, answer.error));
    // A timeout explains less than the fault before it.
    if (lastFault === null || answer.error.code !== 'UNREACHABLE') lastFault = answer.error;
    if (!isRefused) pauseMs = PAUSE_MS;
    if (isEarly(answer.error, startedAt, waitMs)) await pause(Math.min(pauseMs, leftMs()), signal);
    if (isRefused) pauseMs = Math.min(2 * pauseMs, REFUSED_PAUSE_MS_MAX, Math.max(PAUSE_MS, leftMs() / 2));
    if (leftMs() < LEFT_MS_MIN) return err(unknownOutcome(id, lastFault));
    shouldSwitchNode = true;
  }
}

/** More than the clocks of the nodes differ. */
export const CLOCK_SKEW_MS = 60_000;

/** Whether a node that has dropped old blocks still has every block that could contain the transaction. */
const hasAllBlocksSince = ({ data }: Fault, admittedAt: Millis): boolean =>
  Date.parse(String(data?.oldestTime)) < admittedAt - CLOCK_SKEW_MS;

/** Whether a node has accepted the transaction, whose outcome is still open. */
const isAccepted = ({ code, data }: Fault, id: string): boolean => code === 'NOT_FINAL_YET' && data?.id === id;

const expired = (id: string): Fault => ({
  code: 'EXPIRED',
  message: `transaction ${id} was not recorded in time`,
  hint: 'build and sign the transaction anew with a later validUntil',
  data: { id },
});

/**
 * Returns the receipt that comes with a DUPLICATE error: the transaction was already recorded, which is a success for
 * the caller. Any other fault is returned as it is. Returns BAD_ANSWER if the receipt is missing or belongs to another
 * transaction.
 */
export function duplicateReceipt(fault: Fault, id: string): Result<FinalReceipt, Fault> {
  if (fault.code !== 'DUPLICATE') return err(fault);
  const receipt = fault.data?.receipt;
  return isResultOf('tx_wait', receipt, []) && receipt.transaction === id ? ok(receipt) : err(foreignReceipt(id));
}

/**
 * Waits for the final receipt of a transaction that was submitted before, for `timeoutMs` (10,000 by default). Returns
 * NOT_FINAL_YET if it is not final by then, or another fault of the node. If no node answers, or too many other calls
 * are waiting, it returns UNREACHABLE at most ten seconds later.
 *
 * With the receipt, the outcome is known: `sendOperations` with the same operations then makes a new transaction.
 */
export async function waitUntilFinal(
  rpc: Rpc,
  id: string,
  { timeoutMs = LONG_POLL_MS, ...options }: Pick<SubmitOptions, 'timeoutMs' | 'signal' | 'onIncluded'> = {},
): Promise<Result<FinalReceipt, Fault>> {
  const watch = createWatch(options);
  const deadline = performance.now() + timeoutMs;
  const totalLeftMs = () => Math.max(0, deadline + WAIT_GRACE_MS - performance.now());
  // Switch nodes after each attempt. A node that is cut off from the network would never see the transaction.
  for (let shouldSwitchNode = false; ; shouldSwitchNode = true) {
    const startedAt = performance.now();
    const waitMs = Math.min(LONG_POLL_MS, Math.max(0, deadline - startedAt));
    const answer = await pollReceipt(rpc, id, waitMs, watch, { shouldSwitchNode, totalLeftMs });
    if (answer.ok) forgetAttempt(id);
    if (answer.ok || answer.error.code !== 'NOT_FINAL_YET' || performance.now() >= deadline) return answer;
    if (isEarly(answer.error, startedAt, waitMs)) await pause(PAUSE_MS, options.signal);
  }
}

/**
 * Whether the node answered with another fault, or before the requested wait was over. Without a pause, such a node
 * would be asked in a busy loop.
 */
const isEarly = ({ code }: Fault, startedAt: number, waitMs: number): boolean =>
  code !== 'NOT_FINAL_YET' || performance.now() - startedAt < waitMs;

/** The callbacks of a caller, and the inclusion that was last reported to it. */
interface Watch {
  readonly signal: AbortSignal | undefined;
  readonly onIncluded: SubmitOptions['onIncluded'];
  lastReported: Inclusion | null;
}

const createWatch = ({ signal, onIncluded }: SubmitOptions): Watch => ({ signal, onIncluded, lastReported: null });

interface PollOptions {
  /** Whether to begin with another node than the last call. */
  readonly shouldSwitchNode?: boolean;
  /** Returns how much time the caller has left for the whole submission. */
  readonly totalLeftMs: () => Millis;
}

/** Polls for the receipt for `pollMs`. Returns the last fault if there is none by then, or the node answered early. */
async function pollReceipt(
  rpc: Rpc,
  id: string,
  pollMs: number,
  watch: Watch,
  { shouldSwitchNode = false, totalLeftMs }: PollOptions,
): Promise<Result<FinalReceipt, Fault>> {
  const { signal, onIncluded } = watch;
  const deadline = performance.now() + pollMs;
  // Stay with the same node: a transaction that is not final yet may be in another block on the next one.
  for (let isFirst = true; ; isFirst = false) {
    const startedAt = performance.now();
    const leftMs = Math.max(0, Math.round(deadline - startedAt));
    const waitMs = onIncluded === undefined ? leftMs : Math.min(INCLUSION_POLL_MS, leftMs);
    const callOptions = {
      longPollMs: waitMs,
      totalTimeoutMs: totalLeftMs(),
      shouldSwitchNode: shouldSwitchNode && isFirst,
      ...(signal && { signal }),
    };
    const answer = await rpc.call('tx_wait', { id, timeoutMs: waitMs }, callOptions);
    if (answer.ok) return answer.value.transaction === id ? answer : err(foreignReceipt(id));
    if (answer.error.code === 'NOT_FINAL_YET') reportInclusion(watch, includedIn(answer.error));
    if (isEarly(answer.error, startedAt, waitMs) || performance.now() >= deadline) return answer;
  }
}

/** Reports an inclusion to the caller, if it has changed. */
function reportInclusion(watch: Watch, inclusion: Inclusion | null): void {
  const { lastReported, onIncluded } = watch;
  if (lastReported?.height === inclusion?.height && lastReported?.depth === inclusion?.depth) return;
  watch.lastReported = inclusion;
  onIncluded?.(inclusion);
}

/** The inclusion in a NOT_FINAL_YET error; null if the transaction is not in a block. */
function includedIn({ data }: Fault): Inclusion | null {
  const { height, depth, finalityDepth } = (data?.included ?? {}) as Partial<Inclusion>;
  return typeof height === 'number' && typeof depth === 'number' && typeof finalityDepth === 'number'
    ? { height, depth, finalityDepth }
    : null;
}

function foreignReceipt(id: string): Fault {
  return {
    code: 'BAD_ANSWER',
    message: `a node answered without the receipt of ${id}, or with a different one`,
    hint: 'ask another node',
    data: { id },
  };
}

function unknownOutcome(id: string, lastFault: Fault): Fault {
  return {
    code: 'OUTCOME_UNKNOWN',
    message: `no node reported the outcome of transaction ${id} (last error: ${lastFault.code}: ${lastFault.message})`,
    hint:
      lastFault.code === 'PRUNED'
        ? lastFault.hint
        : 'it may still take effect until it expires: submit the same transaction again, or look it up by its id',
    data: {
      id,
      lastError: lastFault.code,
      included: includedIn(lastFault),
      ...(lastFault.code === 'OVER_BUDGET' && { resumesAt: lastFault.data?.resumesAt }),
    },
  };
}

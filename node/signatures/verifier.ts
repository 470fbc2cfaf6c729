/**
 * Verifies many signatures without blocking the event loop: a slice at a time, in order of priority. Votes decide the
 * next block, and a vote needs the transactions of the proposal verified; of two proposals the later one is voted on.
 * Transactions from other nodes come before those of this node's own clients: blocks will name them soon, and making
 * clients wait keeps a network from admitting more than it can record.
 *
 * If there are verification threads, they verify transactions. Votes are few and are verified here, so that they never
 * wait for a thread.
 *
 * In slices and queues a signature counts with its cost, which is 1 for ed25519 (`ledger/types/signature-cost.ts`).
 */

import { type SignatureClaim as Claim, canJoinBatch, type RecoverableSignature } from '../../ledger/crypto/port.ts';
import { assert } from '../../ledger/types/assert.ts';
import { type Bytes, pooledCopy } from '../../ledger/types/bytes.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { costOfSignature } from '../../ledger/types/signature-cost.ts';
import { lowerBound } from '../../ledger/types/support/lower-bound.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import { noteShortStep } from '../../server/scheduling/scheduler.ts';
import { type CheckResult, checkClaims, recoveryClaim } from './claims.ts';
import type { VerificationPool } from './verification-pool.ts';

/** Signatures verified before the event loop runs again while many wait: 2 to 4 ms. */
export const VERIFY_SLICE = 32;
/** The same while few wait: about 1 ms. More slices cost more, but a vote that arrives meanwhile is verified sooner. */
export const VERIFY_SLICE_SHORT = 8;
/** The number of waiting signatures above which slices are long. */
export const VERIFY_BACKLOG = VERIFY_SLICE;
/** What a signature takes of a slice if it can join a batch, instead of its cost. */
export const BATCHED_COST = 1 / 8;
/**
 * Share of a slice for every priority class. The most urgent takes the rest; without it, endless votes stop all other
 * work.
 */
const VERIFY_SHARE = 1 / 8;
/**
 * Claims of one class examined for a slice. Without it, skipping a long queue of stale claims blocks the event loop.
 */
const VERIFY_SCAN_MAX = 16 * VERIFY_SLICE;
/**
 * Signatures waiting in one priority class before callers are refused: seconds of work. Without it, a flood fills
 * the memory.
 */
export const VERIFY_QUEUE_MAX = 40_000;
/**
 * The highest cost of a job. A call with more cost becomes several jobs, because nothing of its priority overtakes a
 * job that is due.
 */
export const VERIFY_JOB_COST = 8 * VERIFY_SLICE;
/**
 * How long the signatures of a client wait for their turn at most. Clients come last, and each has a share of the
 * queue, so its length does not bound that time. The client library must have time left to try again.
 */
export const CLIENT_WAIT_MS_MAX = 3_000;
/**
 * One invalid signature makes its whole batch fail, and refusing it by the cofactored rule takes long. So after one,
 * the signatures of its caller are judged by the strict rule for this long, each alone. That refuses no signature that
 * was made as RFC 8032 says.
 */
export const SUSPECTED_MS = 2_000;
assert(4 * VERIFY_SHARE < 1, 'the most urgent signatures would get nothing of a slice');
assert(VERIFY_SHARE * VERIFY_SLICE_SHORT >= 1, 'the least urgent signatures would get nothing of a short slice');

/**
 * `peer`: transactions that other members' nodes have admitted. `client`: transactions that clients ask this node to
 * admit.
 */
export type Priority = 'vote' | 'proposal' | 'peer' | 'client';

export interface SignatureClaim extends Claim {
  /** Whether the verdict is no longer needed. Read when the claim's turn comes; undefined means that it is needed. */
  readonly isStale?: boolean;
}

/** Whether a signature is valid; null if it was not checked because the claim was stale or has waited too long. */
export type SignatureVerdict = boolean | null;

/** null if a claim was not checked. */
type CheckResults = readonly (CheckResult | null)[];

interface Job {
  readonly queue: JobQueue;
  readonly caller: CallerId;
  readonly claims: readonly SignatureClaim[];
  readonly since: Millis;
  /** The virtual time by which it should be done. Queues are in this order, except that of proposals. */
  readonly due: number;
  /** Number of claims that are checked or being checked. */
  taken: number;
  readonly verdicts: (CheckResult | null)[];
  /** The cost of the claims whose verdicts are still missing. */
  left: number;
  resolve(verdicts: CheckResults | null): void;
}

/** The claim of a job at the index `at`, whose turn has come. */
interface Taken {
  readonly job: Job;
  readonly at: number;
  readonly cost: number;
  readonly isSuspect: boolean;
}

interface Piece {
  readonly claims: readonly SignatureClaim[];
  readonly cost: number;
}

/** Splits claims into pieces, each of which ends when its cost has reached `upTo`. */
function split(claims: readonly SignatureClaim[], upTo: number): Piece[] {
  const pieces: Piece[] = [];
  for (let at = 0; at < claims.length;) {
    const from = at;
    let cost = 0;
    while (at < claims.length && cost < upTo) cost += costOfSignature(claims[at++]!.key);
    pieces.push({ claims: claims.slice(from, at), cost });
  }
  return pieces;
}

function claimOf({ job, at, isSuspect }: Taken): SignatureClaim {
  const claim = job.claims[at]!;
  return isSuspect ? { key: claim.key, message: pooledCopy(claim.message), signature: claim.signature } : claim;
}

function takeNext(job: Job, isSuspect = false): Taken {
  const at = job.taken++;
  return { job, at, cost: costOfSignature(job.claims[at]!.key), isSuspect };
}

/**
 * Keeps the waiting claims of one priority, and decides which are next. No `FairQueue`, in which a caller with a single
 * signature would wait for a turn of each that has thousands.
 */
class JobQueue {
  readonly jobs: Job[] = [];
  readonly shares = new Quota();
  /** A single signature can cost more than the share of a slice. The excess is deducted from the next shares. */
  overdrawn = 0;
  /** The newest job of each caller, until it is resolved. The caller's next job must not overtake it. */
  readonly #newest = new Map<CallerId, Job>();
  /**
   * As in fair queueing: the cost that each caller would have had verified if they took turns. Small jobs overtake a
   * large one only until it is due. The clock runs at half speed, so that newcomers rarely find overdue jobs.
   */
  #virtualTime = 0;
  /** See {@link SUSPECTED_MS}. In the order in which the suspicions end. */
  readonly #suspectedUntil = new Map<CallerId, Millis>();
  readonly #unresolved = new Set<Job>();
  /** No queued job is older. */
  #oldestSince = performance.now();

  enqueue({ claims, cost }: Piece, caller: CallerId, isAtFront: boolean): Promise<CheckResults | null> {
    const { jobs, shares } = this;
    shares.add(caller, cost);
    const due = Math.max(this.#newest.get(caller)?.due ?? 0, this.#virtualTime + shares.usedBy(caller));
    const position = isAtFront ? 0 : lowerBound(jobs.length, at => jobs[at]!.due <= due);
    const { promise, resolve } = Promise.withResolvers<CheckResults | null>();
    const verdicts = claims.map(() => false);
    const job = { queue: this, caller, claims, since: performance.now(), due, taken: 0, verdicts, left: cost, resolve };
    this.#unresolved.add(job);
    this.#newest.set(caller, job);
    jobs.splice(position, 0, job);
    return promise;
  }

  /** Adds the next claims to `taken` until their cost reaches `upTo`, and returns that cost. Settles stale ones. */
  fill(taken: Taken[], upTo: number): number {
    const { jobs } = this;
    let cost = 0;
    for (let scanned = 0; cost < upTo && scanned < VERIFY_SCAN_MAX && jobs.length > 0; scanned++) {
      const job = jobs[0]!;
      const next = takeNext(job, this.#isSuspect(job.caller));
      const claim = job.claims[next.at]!;
      if (job.taken === job.claims.length) jobs.shift();
      // Stale claims count too, or jobs full of them would hold the clock back and keep overtaking.
      this.#virtualTime += next.cost / this.shares.callers / 2;
      if (claim.isStale) this.settle(next, null);
      else {
        taken.push(next);
        cost += canJoinBatch(claim) && !next.isSuspect ? BATCHED_COST : next.cost;
      }
    }
    return cost;
  }

  settle({ job, at, cost }: Taken, verdict: CheckResult | null): void {
    if (verdict === false && canJoinBatch(job.claims[at]!)) {
      this.#suspectedUntil.delete(job.caller);
      this.#suspectedUntil.set(job.caller, performance.now() + SUSPECTED_MS);
    }
    job.verdicts[at] = verdict;
    job.left -= cost;
    this.shares.add(job.caller, -cost);
    if (job.left > 0) return;
    this.#unresolved.delete(job);
    if (this.#newest.get(job.caller) === job) this.#newest.delete(job.caller);
    job.resolve(job.verdicts);
  }

  /** Gives up the claims that have waited for `waitMsMax`. Those that are being verified still get a verdict. */
  expire(waitMsMax: Millis): void {
    const cutoff = performance.now() - waitMsMax;
    if (cutoff < this.#oldestSince) return;
    this.#oldestSince = performance.now();
    for (const job of this.jobs.splice(0)) {
      if (job.since > cutoff) {
        this.jobs.push(job);
        this.#oldestSince = Math.min(this.#oldestSince, job.since);
      } else while (job.taken < job.claims.length) this.settle(takeNext(job), null);
    }
  }

  /** Answers all jobs with null. */
  clear(): void {
    for (const { caller, left, resolve } of this.#unresolved) {
      this.shares.add(caller, -left);
      resolve(null);
    }
    this.#unresolved.clear();
    this.jobs.length = 0;
  }

  #isSuspect(caller: CallerId): boolean {
    if (this.#suspectedUntil.size === 0) return false;
    const now = performance.now();
    for (const [each, until] of this.#suspectedUntil) {
      if (until > now) break;
      this.#suspectedUntil.delete(each);
    }
    return this.#suspectedUntil.has(caller);
  }
}

const hasWaiting = (queues: readonly JobQueue[]): boolean => queues.some(({ jobs }) => jobs.length > 0);
const waitingIn = (queues: readonly JobQueue[]): number => queues.reduce((sum, { shares }) => sum + shares.total, 0);
const settle = (taken: Taken, verdict: CheckResult): void => taken.job.queue.settle(taken, verdict);

export interface Verifier {
  /**
   * Returns a verdict for each claim, in order. Returns null if too many are waiting, so that the caller has to try
   * later, or if the verifier has stopped. `caller` is the party that sent the claims. The queue of a priority is
   * shared fairly among callers, and callers with few waiting claims come first: one that sends thousands, valid or
   * not, delays the others by one job at a time.
   */
  verify(
    claims: readonly SignatureClaim[],
    priority: Priority,
    caller?: CallerId,
  ): Promise<readonly SignatureVerdict[] | null>;
  /** Returns the signer of a client's signature: false if it is invalid, and null if the client has to try later. */
  recover(signature: RecoverableSignature, caller: CallerId): Promise<Bytes | false | null>;
  /** How the waiting claims of each priority are shared among callers. */
  readonly shares: Readonly<Record<Priority, Pick<Quota, 'availableTo' | 'availableToNewcomer' | 'usedBy'>>>;
  /** The cost of the signatures that are waiting for a verdict, of one priority or of all. */
  waiting(priority?: Priority): number;
  /** Stops verifying. All waiting calls resolve with null. */
  stop(): void;
}

export interface VerifierOptions {
  /**
   * Verifies everything but votes; null verifies everything on this thread. The pool's owner has to stop it, after the
   * verifier.
   */
  readonly pool?: VerificationPool | null;
  /** Verifies signatures on this thread. */
  readonly verifyEach?: typeof checkClaims;
}

export function createVerifier(options: VerifierOptions = {}): Verifier {
  const { pool = null, verifyEach = checkClaims } = options;
  const queues = { vote: new JobQueue(), proposal: new JobQueue(), peer: new JobQueue(), client: new JobQueue() };
  const { vote, proposal, peer, client } = queues;
  /** From most to least urgent. */
  const all = [vote, proposal, peer, client];
  const local = pool ? [vote] : all;
  const pooled = all.filter(queue => !local.includes(queue));
  /** Set while a slice has been used in this turn of the event loop, and the next one is scheduled. */
  let scheduled: NodeJS.Immediate | null = null;
  let stopped = false;

  /** Takes the next claims until their cost reaches `upTo`: first a share of each priority, then the most urgent. */
  function take(from: readonly JobQueue[], upTo: number): Taken[] {
    client.expire(CLIENT_WAIT_MS_MAX);
    const taken: Taken[] = [];
    let cost = 0;
    for (const queue of from) {
      const share = upTo * VERIFY_SHARE - queue.overdrawn;
      const used = queue.fill(taken, share);
      queue.overdrawn = Math.max(0, used - share);
      cost += used;
    }
    for (const queue of from) cost += queue.fill(taken, upTo - cost);
    return taken;
  }

  /** Hands as many batches to the threads as they take, and more as soon as they answer. */
  function feedPool(): void {
    while (pool && pool.freeSlots() > 0 && hasWaiting(pooled)) {
      const taken = take(pooled, VERIFY_SLICE);
      if (taken.length === 0) {
        // All examined claims were stale, and there may be more of them.
        scheduled ??= setImmediate(next);
        return;
      }
      pool.verify(taken.map(claimOf), verdicts => {
        if (stopped) return;
        for (const [i, claim] of taken.entries()) settle(claim, verdicts[i]!);
        feedPool();
      });
    }
  }

  function slice(): void {
    noteShortStep();
    const isLong = waitingIn(local) > VERIFY_BACKLOG;
    const taken = take(local, isLong ? VERIFY_SLICE : VERIFY_SLICE_SHORT);
    for (const [i, verdict] of verifyEach(taken.map(claimOf)).entries()) settle(taken[i]!, verdict);
    // Also after the last claim: another call in the same turn has to wait for the next slice.
    scheduled = setImmediate(next);
  }

  function next(): void {
    scheduled = null;
    feedPool();
    if (hasWaiting(local)) slice();
  }

  function check(
    claims: readonly SignatureClaim[],
    priority: Priority,
    caller: CallerId,
  ): Promise<CheckResults | null> {
    if (claims.length === 0) return Promise.resolve([]);
    const pieces = split(claims, priority === 'proposal' ? Number.POSITIVE_INFINITY : VERIFY_JOB_COST);
    const cost = pieces.reduce((sum, piece) => sum + piece.cost, 0);
    const queue = queues[priority];
    if (stopped || cost > queue.shares.availableTo(caller, VERIFY_QUEUE_MAX)) return Promise.resolve(null);
    // A new proposal goes first: what an earlier leader proposed may be anything, and must not delay the current one.
    const answers = pieces.map(piece => queue.enqueue(piece, caller, priority === 'proposal'));
    // Claims for the threads wait until the end of this turn, to go in one batch with others.
    if (pooled.includes(queue)) scheduled ??= setImmediate(next);
    else if (!scheduled) slice();
    if (answers.length === 1) return answers[0]!;
    return Promise.all(answers).then(parts => (parts.every(verdicts => verdicts !== null) ? parts.flat() : null));
  }

  return {
    shares: { vote: vote.shares, proposal: proposal.shares, peer: peer.shares, client: client.shares },
    verify(claims, priority, caller = null) {
      return check(claims, priority, caller) as Promise<readonly SignatureVerdict[] | null>;
    },
    async recover(signature, caller) {
      const results = await check([recoveryClaim(signature)], 'client', caller);
      return results && (results[0] as Bytes | false | null);
    },
    waiting: priority => (priority ? queues[priority].shares.total : waitingIn(all)),
    stop() {
      stopped = true;
      if (scheduled) clearImmediate(scheduled);
      for (const queue of all) queue.clear();
    },
  };
}

/**
 * Runs long work in slices, between which the rest of the process gets its turn, and bounds how much of it runs at a
 * time. `work.ts` lists the classes of work. Building and validating blocks has slices of its own.
 */
import { setImmediate } from 'node:timers/promises';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import type { CallerId } from './caller.ts';
import { FairQueue } from './fair-queue.ts';
import { type Bounds, type SlicesName, WORK, type WorkClass } from './work.ts';

/** Length of a slice for clients' and peers' requests. */
const SLICE_MS = 5;
/** Length of a slice for building or validating a block. */
const BLOCK_SLICE_MS = 8;

let turnEnd: Promise<void> | null = null;

/**
 * Resolves once the event loop has handled everything that has already arrived. Send small responses after it: sending
 * one wakes up its receiver, which can take longer than the call, and responses that are sent together wake it up once.
 */
export function endOfTurn(): Promise<void> {
  turnEnd ??= setImmediate().then(() => {
    turnEnd = null;
  });
  return turnEnd;
}

/**
 * The time of one slice in each turn of the event loop, for work that is usually too short to be worth a wait. Once it
 * is spent, that work must use a scheduler.
 */
export function createTurnBudget() {
  let spentMs: number | null = null;
  const renew = (): void => {
    spentMs = null;
  };
  return {
    isSpent: (): boolean => spentMs !== null && spentMs > SLICE_MS,
    spend(ms: number): void {
      if (spentMs === null) void endOfTurn().then(renew);
      spentMs = (spentMs ?? 0) + ms;
    },
  };
}

/** Resolves once the work that was just started or resumed has run up to its next asynchronous wait. */
const endOfTick = (): Promise<void> => new Promise(resolve => process.nextTick(resolve));

let shortSteps = 0;

/**
 * Call it for each step of work that gets only one short step in each turn of the event loop, such as verifying
 * signatures. Between whole slices for clients it would otherwise get a tenth of the time.
 */
export function noteShortStep(): void {
  shortSteps++;
}

/** Lets the event loop run once, and for up to `limitMs` while each of its turns has a short step. */
export async function pauseForShortSteps(limitMs: number): Promise<void> {
  const until = performance.now() + limitMs;
  let before: number;
  do {
    before = shortSteps;
    await setImmediate();
  } while (shortSteps > before && performance.now() < until);
}

/** Whom a piece of work is for. */
export interface Waiter {
  /**
   * Identifies the caller, all of whose work shares one place in the queue. Without it, work has a place of its own:
   * leave it out only for bounded work that other callers may be waiting for, such as that under a shared mutex.
   */
  readonly caller?: CallerId | undefined;
  /**
   * If it is aborted during a wait, that ends at once and leaves nothing in the queue. Pass it wherever the waiters are
   * bounded only by a quota that ends with their connection.
   */
  readonly signal?: AbortSignal;
  /**
   * Background work has a queue of its own, which goes first in every other slice. A block can wake up all subscribers,
   * and a call would otherwise wait for the turns of hundreds.
   */
  readonly isBackground?: boolean;
}

/**
 * The slices that some classes of work share. Only code that cannot afford a promise for each piece of work uses them
 * directly, right before that piece: `while (slices.shouldYield()) await slices.nextSlice();`
 */
export interface Slices {
  /** Whether other work has to run first. */
  shouldYield(): boolean;
  /**
   * Resolves in a later slice. Another waiter may have used up that slice already, so check {@link shouldYield} again.
   */
  nextSlice(waiter?: Waiter): Promise<void>;
}

const createQueue = (): FairQueue<() => void> => new FairQueue({ onDrop: resume => resume() });

/**
 * Creates slices whose callers take turns, so that one with much work delays the others no more than one with
 * little (docs/decisions/fairness.md). The work of each caller runs in order of arrival. `pause` comes
 * before each slice, with the length of the previous one if work was left after that, and otherwise with 0.
 */
export function createSlices(pause: (usedMs: number) => Promise<void> = () => setImmediate()): Slices {
  const foreground = createQueue();
  const background = createQueue();
  let began = performance.now();
  let isPause = false;
  let isServing = false;

  const shouldYield = (): boolean => isPause || performance.now() - began > SLICE_MS;

  async function serve(): Promise<void> {
    isServing = true;
    // They change places before each slice, so calls have the first.
    let queue = background;
    let other = foreground;
    for (let usedMs = 0; queue.size + other.size > 0; usedMs = performance.now() - began) {
      isPause = true;
      await pause(usedMs);
      isPause = false;
      began = performance.now();
      if (other.size > 0) [queue, other] = [other, queue];
      const opener = queue.turn;
      // At least one, however late it is.
      do {
        (queue.shiftInTurn() ?? other.shiftInTurn())?.();
        await endOfTick();
      } while (queue.size + other.size > 0 && !shouldYield());
      // A caller that had only the rest of this slice keeps its place. It might otherwise never get more than that.
      if (queue.turn === opener) queue.endTurn();
    }
    isServing = false;
  }

  return {
    shouldYield,
    nextSlice({ caller, signal, isBackground } = {}) {
      const { promise, resolve } = Promise.withResolvers<void>();
      // A loop around a wait that ended at once would block the event loop.
      (isBackground ? background : foreground).push(caller, resolve, signal?.aborted ? undefined : signal);
      if (!isServing) void serve();
      return promise;
    },
  };
}

/**
 * Creates slices for work that belongs together, such as the calls of a batch: it waits in `slices` like a single
 * piece, and continues together. All of it must pass the same caller and signal.
 */
export function createGroup(slices: Slices): Slices {
  let next: Promise<void> | null = null;
  return {
    shouldYield: () => next !== null || slices.shouldYield(),
    nextSlice(waiter) {
      next ??= slices.nextSlice(waiter).finally(() => {
        next = null;
      });
      return next;
    },
  };
}

/** Who asks for a piece of work. */
export interface Requester {
  /** Identifies it. Different callers take turns. */
  readonly caller: CallerId;
  /** Takes the work out of the queue. Without it, a client could leave any amount there by reconnecting. */
  readonly signal?: AbortSignal;
  /** Whether it no longer waits for the result. This can be true before `signal` is aborted. */
  readonly isCancelled?: boolean;
}

/** Runs `work` when it is its turn. Returns null without running it if it is cancelled before. */
export type Permits = <T>(requester: Requester, work: () => Promise<T>) => Promise<T | null>;

/** Runs up to `total` pieces of work at a time, and up to `perCaller` of each caller. */
export function createPermits({ total, perCaller }: Bounds): Permits {
  const queue = new FairQueue<(hasPermit: boolean) => void>({ runningMax: perCaller, onDrop: resume => resume(false) });
  let free = total;

  function acquire({ caller, signal }: Requester): boolean | Promise<boolean> {
    if (signal?.aborted) return false;
    if (free === 0 || !queue.tryStart(caller)) return new Promise(resume => queue.push(caller, resume, signal));
    free--;
    return true;
  }

  function release(caller: CallerId): void {
    queue.finish(caller);
    const resume = queue.start();
    if (resume) resume(true);
    else free++;
  }

  return async (requester, work) => {
    const { caller, signal } = requester;
    // Always pauses, so that work never begins before the call has returned.
    if (!(await acquire(requester))) return null;
    try {
      return signal?.aborted || requester.isCancelled ? null : await work();
    } finally {
      release(caller);
    }
  };
}

/** Shares the main thread of a node, or of another process with a server, among the classes of work. */
export interface Scheduler {
  /** Runs `task` once the bounds of its class allow it. Returns null without running it if it is cancelled before. */
  withPermit<T>(work: WorkClass, requester: Requester, task: () => Promise<T>): Promise<T | null>;
  /** Runs `steps` to the end, the first at once. Other work can run wherever they yield. */
  run<T>(work: WorkClass, steps: Coroutine<T>, waiter?: Waiter): Promise<T>;
  /** Runs a single step as soon as a slice has time for it. */
  runStep<T>(work: WorkClass, step: () => T | Promise<T>, waiter?: Waiter): Promise<T>;
  slicesOf(work: WorkClass): Slices;
}

export function createScheduler(): Scheduler {
  const all: Record<SlicesName, Slices> = {
    clients: createSlices(pauseForShortSteps),
    input: createSlices(pauseForShortSteps),
    peers: createSlices(),
    peerMessages: createSlices(),
    peerBatches: createSlices(),
    import: createSlices(),
  };
  const slicesOf = (work: WorkClass): Slices => all[typeof work === 'string' ? WORK[work].slices : 'clients'];
  const permits = new Map<string, Permits>();
  for (const [work, row] of Object.entries(WORK)) if ('total' in row) permits.set(work, createPermits(row));

  function permitsOf(work: WorkClass): Permits | undefined {
    if (typeof work === 'string') return permits.get(work);
    if (!permits.has(work.name)) permits.set(work.name, createPermits(work));
    return permits.get(work.name);
  }

  return {
    slicesOf,
    withPermit: (work, requester, task) => permitsOf(work)?.(requester, task) ?? task(),
    async run(work, steps, waiter) {
      const slices = slicesOf(work);
      for (;;) {
        const step = steps.next();
        if (step.done) return step.value;
        while (slices.shouldYield()) await slices.nextSlice(waiter);
      }
    },
    async runStep(work, step, waiter) {
      const slices = slicesOf(work);
      while (slices.shouldYield()) await slices.nextSlice(waiter);
      return step();
    },
  };
}

/** Work on a block: building or validating it. */
export interface Task<T> {
  readonly steps: Coroutine<T>;
  /** Checked before each step; false abandons the task. */
  isWanted(): boolean;
  /** Called synchronously with the result, and with the time the task ran, without the pauses. */
  onDone(value: T, durationMs: number): void;
}

/** Runs a task to the end or until it is not wanted, and lets the event loop run after each {@link BLOCK_SLICE_MS}. */
export async function runInSlices<T>({ steps, isWanted, onDone }: Task<T>): Promise<void> {
  let durationMs = 0;
  for (let since = performance.now(); isWanted();) {
    const step = steps.next();
    const elapsedMs = performance.now() - since;
    if (step.done) return onDone(step.value, durationMs + elapsedMs);
    if (elapsedMs < BLOCK_SLICE_MS) continue;
    durationMs += elapsedMs;
    await setImmediate();
    since = performance.now();
  }
}

/** The same for steps that are always wanted. */
export const completeInSlices = <T>(steps: Coroutine<T>): Promise<T> =>
  new Promise((onDone, reject) => void runInSlices({ steps, isWanted: () => true, onDone }).catch(reject));

/**
 * The least time between two yields. Shorter steps are joined: each yield resumes several coroutines, and reads the
 * clock twice more.
 */
const JOINED_STEPS_MS = 0.25;

/** Runs `steps` for at most `limitMs`, not counting pauses, then abandons them. Returns whether they have ended. */
export function* withTimeLimit(steps: Coroutine<void>, limitMs: number): Coroutine<boolean> {
  for (let leftMs = limitMs; leftMs > 0;) {
    const since = performance.now();
    let usedMs = 0;
    for (; usedMs < Math.min(leftMs, JOINED_STEPS_MS); usedMs = performance.now() - since)
      if (steps.next().done) return true;
    leftMs -= usedMs;
    yield;
  }
  return false;
}

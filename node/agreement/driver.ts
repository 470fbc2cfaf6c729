/**
 * The event loop around a consensus core: passes one event at a time to `step` and performs its effects in order.
 *
 * Invariant: an effect is performed only after all earlier persist effects are durable, including those of earlier
 * steps. While a write is pending, the core continues to handle events, and their effects wait in the outbox. Only
 * timers are set immediately: they promise nothing to other nodes, and a timer that the core has cancelled must not
 * fire.
 */

import type { ConsensusCore, Effect, Event, Resume, TimerId } from '../../consensus/core.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { PROCESS_TIMERS, type Timers } from '../../server/scheduling/timers.ts';

export type PersistEffect = Extract<Effect<never>, { type: 'persist' }>;
/** The effects that the host performs. The driver handles persists and timers itself. */
export type HostEffect<M> = Exclude<Effect<M>, { type: 'persist' | 'timer' }>;

export interface DriverPorts<M> {
  readonly core: ConsensusCore<M>;
  /** The engine's clock. Must not decrease. */
  now(): Millis;
  /**
   * Prepares a write and returns the function that performs it. `persist` is called immediately, to collect the data:
   * block sync may remove it from memory before it is the write's turn. The returned function is called when all
   * earlier effects are done. It resolves when the data is durable; a rejection is fatal.
   */
  persist(effect: PersistEffect): () => PromiseLike<void>;
  /** Performs an effect. It may call {@link Driver.post}, immediately or later. An exception is fatal. */
  perform(effect: HostEffect<M>): void;
  /** An invariant is broken or the disk has failed: the node must stop. Called at most once. */
  fatal(error: unknown): void;
  /** `setTimeout` by default. */
  readonly timers?: Timers;
}

export interface Driver<M> {
  /**
   * Starts the core. Events that were posted earlier are handled afterwards. `applied` events before the start are
   * dropped, because `resume` already includes those blocks.
   */
  start(resume: Resume): void;
  post(event: Event<M>): void;
  /** Stops for good: handles no further event and performs no further effect. */
  stop(): void;
  /** The number of events and effects that are waiting. */
  readonly queueLength: number;
}

/** Whether two events report the same thing, so that only the later one matters to a core that has not started. */
const isOutdatedBy = <M>(earlier: Event<M>, later: Event<M>): boolean =>
  'validator' in earlier && 'validator' in later
    ? earlier.validator === later.validator
    : earlier.type === 'work' && later.type === 'work';

export function createDriver<M>(ports: DriverPorts<M>): Driver<M> {
  const { core, now, persist, perform, fatal, timers: clock = PROCESS_TIMERS } = ports;
  const events: Event<M>[] = [];
  const outbox: (HostEffect<M> | { readonly type: 'persist'; readonly write: () => PromiseLike<void> })[] = [];
  /** The cancel function of each timer. */
  const timers = new Map<TimerId, () => void>();
  let started = false;
  let running = false;
  let persisting = false;
  let stopped = false;

  function stop(): void {
    stopped = true;
    events.length = 0;
    outbox.length = 0;
    for (const clear of timers.values()) clear();
    timers.clear();
  }

  function fail(error: unknown): void {
    if (stopped) return;
    stop();
    fatal(error);
  }

  function setTimer(timer: TimerId, after: Millis | null): void {
    timers.get(timer)?.();
    timers.delete(timer);
    if (after === null) return;
    const clear = clock.set(after, () => {
      timers.delete(timer);
      post({ type: 'timeout', timer });
    });
    timers.set(timer, clear);
  }

  function enqueue(effects: readonly Effect<M>[]): void {
    for (const effect of effects) {
      if (effect.type === 'timer') setTimer(effect.timer, effect.after);
      else if (effect.type === 'persist') outbox.push({ type: 'persist', write: persist(effect) });
      else outbox.push(effect);
    }
  }

  function release(): void {
    while (!persisting && !stopped) {
      const effect = outbox.shift();
      if (!effect) return;
      if (effect.type === 'persist') {
        persisting = true;
        effect.write().then(() => {
          persisting = false;
          run();
        }, fail);
      } else {
        perform(effect);
      }
    }
  }

  /**
   * Handles all queued events, and performs their effects up to the next pending write. Events that `perform` posts
   * meanwhile join the queue.
   */
  function run(): void {
    if (running || stopped || !started) return;
    running = true;
    try {
      release();
      for (let event = events.shift(); event && !stopped; event = events.shift()) {
        enqueue(core.step(now(), event));
        release();
      }
    } catch (error) {
      fail(error);
    } finally {
      running = false;
    }
  }

  function post(event: Event<M>): void {
    if (stopped || (!started && event.type === 'applied')) return;
    // A node may wait for its start for any time, and the queue must not grow meanwhile.
    const outdated = started ? -1 : events.findIndex(queued => isOutdatedBy(queued, event));
    if (outdated >= 0) events.splice(outdated, 1);
    events.push(event);
    run();
  }

  return {
    start(resume) {
      if (stopped) return;
      started = true;
      enqueue(core.start(now(), resume));
      run();
    },
    post,
    stop,
    get queueLength() {
      return events.length + outbox.length;
    },
  };
}

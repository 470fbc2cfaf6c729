/** Starts, restarts and stops the parts of a node, and stops them if one of them fails. */
import type { Log } from './log/log.ts';

type StopPart = () => Promise<void> | void;

/** What the function that starts the parts is given. */
export interface Lifecycle {
  /**
   * Registers a part that has started. Parts stop one after the other, the last one first. Throws the cause if the node
   * has failed meanwhile, so that no further part is started; this part is still stopped.
   */
  onStop(stopPart: StopPart): void;
  /** Stops all parts and starts them again. Waits for a start in progress; does nothing once the node stops. */
  restart(): void;
  /** Stops the parts that are registered, also while a start is in progress. The first error is the cause. */
  fatal(error: unknown): void;
}

export interface LifecyclePorts<T> {
  start(lifecycle: Lifecycle): Promise<T>;
  /** Called after each start, unless the node is stopping by then. */
  started(): void;
  /** Called at most once, with the cause, without waiting for the parts to stop. */
  failed(cause: unknown): void;
  readonly log: Pick<Log, 'error'>;
}

export interface Running<T> {
  /** What the last successful start has returned. */
  readonly current: T;
  /** Resolves when the node has stopped on request; rejects with the cause if it has failed before or meanwhile. */
  readonly stopped: Promise<void>;
  /** Resolves when `stopped` settles. */
  stop(): Promise<void>;
}

/** Starts the parts. If that fails, it stops those that have started, and then rejects with the cause. */
export async function startLifecycle<T>({ start, started, failed, log }: LifecyclePorts<T>): Promise<Running<T>> {
  const { promise: stopped, resolve, reject } = Promise.withResolvers<void>();
  stopped.catch(() => {});
  const parts: StopPart[] = [];
  let current: T;
  let failure: { readonly cause: unknown } | null = null;
  let stopping: Promise<void> | null = null;
  let tearingDown = Promise.resolve();

  function tearDown(): Promise<void> {
    tearingDown = tearingDown.then(async () => {
      for (let stopPart = parts.pop(); stopPart; stopPart = parts.pop()) {
        try {
          await stopPart();
        } catch (error) {
          log.error({ error }, 'a part did not stop cleanly');
        }
      }
    });
    return tearingDown;
  }

  const settle = (): void => (failure ? reject(failure.cause) : resolve());

  function fail(cause: unknown): void {
    if (failure) return;
    failure = { cause };
    failed(cause);
    const tornDown = tearDown();
    stopping ??= tornDown.then(settle);
  }

  const lifecycle: Lifecycle = {
    onStop(stopPart) {
      parts.push(stopPart);
      if (failure) throw failure.cause;
    },
    restart() {
      starting = starting.then(tearDown).then(startParts).catch(lifecycle.fatal);
    },
    fatal(error) {
      if (failure && failure.cause === error) return;
      log.error({ error }, 'the node stops, because it could otherwise lose acknowledged data or contradict its votes');
      fail(error);
    },
  };

  async function startParts(): Promise<void> {
    if (stopping) return;
    try {
      current = await start(lifecycle);
      if (!stopping) started();
    } finally {
      // These parts did not exist yet when the node failed.
      if (failure) await tearDown();
    }
  }

  // The error of a first start is not logged, as the caller reports it.
  // It begins only once `starting` exists, which `restart` needs.
  let starting = Promise.resolve().then(startParts).catch(fail);
  await starting;
  if (stopping) await stopped;
  return {
    get current() {
      return current;
    },
    stopped,
    stop() {
      stopping ??= starting.then(tearDown).then(settle);
      return stopping;
    },
  };
}

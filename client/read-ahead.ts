/**
 * Yields what `read` returns for each item of a stream, in order. Up to `max()` items are read at the same time, so that
 * the rate is not one item for each round trip to a node. An error is thrown after the results of all earlier items.
 *
 * `open` and `read` get a signal that is aborted with `signal`, or when the caller stops iterating.
 */
export async function* readAhead<Item, T>(
  open: (signal: AbortSignal) => AsyncGenerator<Item, void>,
  read: (item: Item, signal: AbortSignal) => Promise<T>,
  max: () => number,
  signal?: AbortSignal,
): AsyncGenerator<T, void> {
  const stopped = new AbortController();
  const ended = signal ? AbortSignal.any([signal, stopped.signal]) : stopped.signal;
  const items = open(ended);

  /** A generator serves overlapping calls of `next` in order. */
  async function readNext(): Promise<{ readonly result: T } | null> {
    const { done, value } = await items.next();
    return done ? null : { result: await read(value, ended) };
  }

  const pending: ReturnType<typeof readNext>[] = [];
  try {
    for (;;) {
      while (pending.length < max()) {
        pending.push(readNext());
        // It may fail before its turn.
        pending.at(-1)!.catch(() => {});
      }
      const next = await pending.shift();
      ended.throwIfAborted();
      if (!next) return;
      yield next.result;
    }
  } finally {
    stopped.abort();
    await items.return();
  }
}

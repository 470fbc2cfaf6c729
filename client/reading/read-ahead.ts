/**
 * Yields what `read` returns for each item of a stream, in order. Up to `max()` items are read at the same time, so
 * that the rate is not one item for each round trip to a node. An error is thrown after the results of all earlier
 * items. A read that has failed is repeated once if it began before its turn: it may have used up its time while the
 * caller was busy.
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
  let begun = 0;
  let yielded = 0;

  /** Returns a function that gives the result when it is its turn. A generator serves calls of `next` in order. */
  async function readNext(): Promise<(() => Promise<T>) | null> {
    const index = begun++;
    const { done, value } = await items.next();
    if (done) return null;
    const result = handled(read(value, ended));
    return index === yielded ? () => result : () => result.catch(() => read(value, ended));
  }

  const pending: ReturnType<typeof readNext>[] = [];
  try {
    for (;;) {
      while (pending.length < max()) pending.push(handled(readNext()));
      const resultOfNext = await pending.shift();
      if (!resultOfNext) return;
      const result = await resultOfNext();
      ended.throwIfAborted();
      yield result;
      yielded++;
    }
  } finally {
    stopped.abort();
    await items.return();
  }
}

/** Keeps a promise that rejects before it is awaited from ending the process. */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

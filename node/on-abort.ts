import { appendLink, type Link, type LinkedList, remove } from '../ledger/linked-list.ts';
import { assert } from '../ledger/types/assert.ts';

type Listeners = LinkedList<Link<() => void>>;

const listenersBySignal = new WeakMap<AbortSignal, Listeners>();

function listenersOf(signal: AbortSignal): Listeners {
  const known = listenersBySignal.get(signal);
  if (known) return known;
  const listeners: Listeners = { first: null, last: null };
  listenersBySignal.set(signal, listeners);
  const callAll = () => {
    while (listeners.first !== null) listeners.first.member();
  };
  signal.addEventListener('abort', callAll, { once: true });
  return listeners;
}

/**
 * Calls `listener`, which must not throw, when `signal` is aborted, which it must not be yet. Returns a function that
 * removes the listener, and tells whether it was still there.
 *
 * For signals that many calls share: `addEventListener` and `removeEventListener` search all listeners. A signal of
 * `AbortSignal.any` stays in memory from here on until it is aborted.
 */
export function onAbort(signal: AbortSignal, listener: () => void): () => boolean {
  assert(!signal.aborted, 'a listener of an aborted signal would never be called');
  const listeners = listenersOf(signal);
  let link: Listeners['first'] = appendLink(listeners, () => {
    stopListening();
    listener();
  });
  function stopListening(): boolean {
    if (link === null) return false;
    remove(listeners, link);
    link = null;
    return true;
  }
  return stopListening;
}

import type { Socket } from 'node:net';
import { onAbort } from '../../ledger/types/support/on-abort.ts';

/**
 * Returns a function that gives each connection one signal, which is aborted with `closing` or when the connection
 * closes. Over HTTP/1.1 that is the only way to cancel a request, and a signal for each request is costly.
 */
export function createConnectionSignals(closing: AbortSignal): (socket: Socket) => AbortSignal {
  const signals = new WeakMap<Socket, AbortSignal>();

  function createSignal(socket: Socket): AbortSignal {
    if (closing.aborted || socket.destroyed) return AbortSignal.abort();
    const controller = new AbortController();
    // Without a reason it would create an error with a stack trace.
    const abort = () => controller.abort('closed');
    const stopListening = onAbort(closing, abort);
    socket.once('close', () => {
      stopListening();
      abort();
    });
    return controller.signal;
  }

  return socket => {
    if (!signals.has(socket)) signals.set(socket, createSignal(socket));
    return signals.get(socket)!;
  };
}

/**
 * A broken invariant: a bug in this program, never caused by a peer or a client alone. It is thrown in production too
 * and stops the node, because a node that continues might sign a false statement.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Throws {@link InvariantError} unless `condition` holds. Never use it to check input from outside the process. The
 * message is evaluated even if the condition holds: code that runs for every transaction, and has to compose its
 * message, throws by itself instead.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** Marks a switch as exhaustive: the compiler reports a missing case. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${String(value)}`);
}

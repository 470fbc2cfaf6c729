/**
 * A value or an error with data. Input from peers and clients never causes exceptions; invalid input results in an
 * error value.
 */
export type Result<T, E> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: E };

export function ok<T>(value: T): { readonly ok: true; readonly value: T } {
  return { ok: true, value };
}

export function err<E>(error: E): { readonly ok: false; readonly error: E } {
  return { ok: false, error };
}

/**
 * An error to show to a person or a program. `code` is a stable upper-case identifier, `message` says what happened,
 * and `hint` says what to do next. `data` identifies what the fault concerns.
 */
export interface Fault {
  readonly code: string;
  readonly message: string;
  readonly hint: string;
  readonly data?: Readonly<Record<string, unknown>>;
}

/** A {@link Fault} as an exception. For the command line and the start of a node, never for input from peers. */
export class FaultError extends Error implements Fault {
  override readonly name = 'FaultError';
  readonly code: string;
  readonly hint: string;
  readonly data: Readonly<Record<string, unknown>>;

  constructor(fault: Fault) {
    super(fault.message);
    this.code = fault.code;
    this.hint = fault.hint;
    this.data = fault.data ?? {};
  }

  /** The plain fault. JSON would otherwise leave out the message, as it does for every `Error`. */
  toJSON(): Fault {
    return { code: this.code, message: this.message, hint: this.hint, data: this.data };
  }
}

/** Returns the value of a result, or throws its fault. */
export function unwrap<T>(result: Result<T, Fault>): T {
  if (!result.ok) throw new FaultError(result.error);
  return result.value;
}

/** Returns null if `attempt` throws. For what may be missing, damaged or denied, where the reason does not matter. */
export function orNull<T>(attempt: () => T): T | null {
  try {
    return attempt();
  } catch {
    return null;
  }
}

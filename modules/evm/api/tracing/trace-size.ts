/** A trace is in memory as a whole, and has to fit into a response. */
const TRACE_BYTES_MAX = 15 * 1024 * 1024;

export class TraceTooLarge extends Error {}

/** Counts about the bytes that a trace takes in JSON. */
export class TraceSize {
  bytes = 0;
  readonly #advice: string;

  constructor(advice: string) {
    this.#advice = advice;
  }

  /** Call it before the work. */
  add(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > TRACE_BYTES_MAX) throw new TraceTooLarge(`the trace has more than 15 MiB; ${this.#advice}`);
  }
}

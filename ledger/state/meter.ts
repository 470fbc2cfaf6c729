/** Counts what a transaction does with the state (docs/decisions/0041-count-state-accesses.md). */

/** The work of one transaction. It is the same on every node, whatever is cached there. */
export interface Work {
  /** Reads and writes, including repeated ones and those that were rolled back. */
  readonly accesses: number;
  /** Entries that the state tree has to update, without those of operations that write only a few. */
  readonly changes: number;
}

/** Thrown by the access that exceeds the limit. Only the caller of the operation may catch it. */
export class AccessLimitError extends Error {}

export class Meter implements Work {
  accesses = 0;
  changes = 0;
  /** Null: no limit. */
  accessesMax: number | null = null;

  start(accessesMax: number | null): void {
    this.accesses = 0;
    this.changes = 0;
    this.accessesMax = accessesMax;
  }

  /** Lifts the limit, and keeps the counts. */
  stop(): void {
    this.accessesMax = null;
  }

  countAccess(): void {
    this.accesses++;
    if (this.accessesMax !== null && this.accesses > this.accessesMax) throw new AccessLimitError();
  }
}

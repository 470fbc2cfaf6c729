/**
 * Counts what a transaction does with the state (docs/decisions/0041-count-state-accesses.md,
 * docs/decisions/0047-weight-of-a-block.md).
 */

/** A write also updates the state tree and the database, which takes about as long as this many reads. */
const WRITE_WEIGHT = 8;
/** Each full multiple of this length of a value weighs as much as a read: it stays in memory with the block. */
export const BYTES_PER_WEIGHT = 128;
/** For each byte of a payload with signatures. The slowest curve then takes as long as the slowest accesses. */
const SIGNED_BYTE_WEIGHT = 2;

const weightOfBytes = (length: number): number => Math.floor(length / BYTES_PER_WEIGHT);

/** The work of one transaction. It is the same on every node, whatever is cached there. */
export interface Work {
  /** Reads and writes of its operations, including repeated ones and those that were rolled back. */
  readonly accesses: number;
  /** Stands for the time and memory of these, of those that keep its id, and of the signatures in its payloads. */
  readonly weight: number;
  /** Entries that the state tree has to update, without those of operations that write only a few. */
  readonly changes: number;
}

/** Thrown by the access that exceeds the limit. Only the caller of the operation may catch it. */
export class AccessLimitError extends Error {}

export class Meter implements Work {
  accesses = 0;
  weight = 0;
  changes = 0;
  /** Null: no limit. */
  accessesMax: number | null = null;

  startTransaction(): void {
    this.weight = 0;
    this.changes = 0;
  }

  /** Accesses before this have a weight, but do not count towards the limit. */
  startOperations(accessesMax: number | null): void {
    this.accesses = 0;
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

  weighRead(length: number): void {
    this.weight += 1 + weightOfBytes(length);
  }

  weighWrite(replacedLength: number, length: number): void {
    this.weight += WRITE_WEIGHT + weightOfBytes(replacedLength) + weightOfBytes(length);
  }

  weighSignatures(payloadBytes: number): void {
    this.weight += SIGNED_BYTE_WEIGHT * payloadBytes;
  }
}

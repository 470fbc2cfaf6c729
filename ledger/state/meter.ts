/**
 * Counts what a transaction does with the state (docs/decisions/metering.md).
 */

/** A write also updates the state tree and the database, which takes about as long as this many reads. */
const WRITE_WEIGHT = 8;
/** Each full multiple of this length of a value or key weighs as much as a read: it stays in memory with the block. */
export const BYTES_PER_WEIGHT = 128;
/** For each byte of a payload with signatures. The slowest curve then takes as long as the slowest accesses. */
const SIGNED_BYTE_WEIGHT = 2;

const weightOfBytes = (length: number): number => Math.floor(length / BYTES_PER_WEIGHT);

/** The work of one transaction. It is the same on every node, whatever is cached there. */
export interface Work {
  /** Reads and writes of its operations, including repeated ones and those that were rolled back. */
  readonly accesses: number;
  /** Stands for the time, memory and disk space of these, of those that keep its id, and of reading its payloads. */
  readonly weight: number;
  /** Entries that the state tree has to update, without those of operations that write only a few. */
  readonly changes: number;
}

/** Thrown by the access or the weight that exceeds a limit. Only the caller of the operation may catch it. */
export class AccessLimitError extends Error {}

export class Meter implements Work {
  accesses = 0;
  weight = 0;
  changes = 0;
  /** Null: no limit. */
  accessesMax: number | null = null;
  /** Null: no limit, and neither keys nor {@link weighExtra} count. These came with the limit. */
  #weightMax: number | null = null;
  #allowance = 0;

  startTransaction(): void {
    this.weight = 0;
    this.changes = 0;
  }

  /** Accesses before this have a weight, but do not count towards the limits. */
  startOperations(accessesMax: number | null, weightMax: number | null = null): void {
    this.accesses = 0;
    this.accessesMax = accessesMax;
    this.#weightMax = weightMax === null ? null : this.weight + weightMax;
    this.#allowance = 0;
  }

  /** Raises the transaction's limit on weight to so much above the usual one. Repeating it adds nothing. */
  allow(weight: number): void {
    if (this.#weightMax === null || weight <= this.#allowance) return;
    this.#weightMax += weight - this.#allowance;
    this.#allowance = weight;
  }

  /** Lifts the limits, and keeps the counts. */
  stop(): void {
    this.accessesMax = null;
    this.#weightMax = null;
  }

  countAccess(): void {
    this.accesses++;
    if (this.accessesMax !== null && this.accesses > this.accessesMax) throw new AccessLimitError();
  }

  weighRead(length: number, keyLength = 0): void {
    this.weight += 1 + weightOfBytes(length);
    this.weighExtra(weightOfBytes(keyLength));
  }

  weighWrite(replacedLength: number, length: number, keyLength = 0): void {
    this.weight += WRITE_WEIGHT + weightOfBytes(replacedLength) + weightOfBytes(length);
    this.weighExtra(weightOfBytes(keyLength));
  }

  weighSignatures(payloadBytes: number): void {
    this.weight += SIGNED_BYTE_WEIGHT * payloadBytes;
    this.weighExtra(0);
  }

  /** Adds a weight that counts only where the weight is limited, and throws beyond the limit. */
  weighExtra(weight: number): void {
    if (!this.tryWeighExtra(weight)) throw new AccessLimitError();
  }

  /** Like {@link weighExtra}, but returns whether the weight is within the limit. */
  tryWeighExtra(weight: number): boolean {
    if (this.#weightMax === null) return true;
    const total = this.weight + weight;
    // Nobody is charged for the work beyond the limit, which is not done.
    this.weight = Math.min(total, this.#weightMax);
    return total <= this.#weightMax;
  }
}

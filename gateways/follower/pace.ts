/**
 * Finds out how much a target takes in time, as TCP does for a network: batches begin small, double while they are
 * quick, and shrink after a failure. Targets do not tell a timeout from an outage reliably, so both count.
 */
import { backoffMs } from '../../client/rpc/timer.ts';

/** Bounds the memory, but for one block. Larger batches are hardly faster. */
const BYTES_MAX = 4 * 1024 * 1024;
const FIRST_BYTES = 64 * 1024;
/** About one event, or one row. */
const BYTES_MIN = 256;
/** Twice this is still far from the 30 seconds after which Kafka aborts a transaction. */
const QUICK_MS = 4_000;
/** Beyond half the size that has failed, batches grow by this factor, as each further failure costs a timeout. */
const CAUTIOUS_GROWTH = 1.05;
const PAUSE_MS = 500;
const PAUSE_MS_MAX = 30_000;

export class Pace {
  #bytes = FIRST_BYTES;
  #ceiling = BYTES_MAX;
  #pauses = 0;

  /** The size at which a batch is full. */
  get bytes(): number {
    return this.#bytes;
  }

  committed(bytes: number, ms: number): void {
    this.#pauses = 0;
    if (ms > QUICK_MS) return;
    this.#ceiling = Math.min(CAUTIOUS_GROWTH * this.#ceiling, BYTES_MAX);
    this.#bytes = Math.max(this.#bytes, Math.min(2 * bytes, this.#ceiling));
  }

  failed(bytes: number): void {
    this.#ceiling = Math.max(Math.min(bytes, this.#bytes) / 2, BYTES_MIN);
    this.#bytes = Math.max(this.#ceiling / 2, BYTES_MIN);
  }

  /** Doubles with each call until a batch is committed, because every attempt reads its blocks again. */
  nextPauseMs(): number {
    return backoffMs(this.#pauses++, PAUSE_MS, PAUSE_MS_MAX);
  }
}

import { FaultError } from '../../../ledger/types/errors.ts';
import type { ServicePorts } from '../../../node/module.ts';
import { type Database, openDatabase } from './database.ts';
import { openReaders, type Readers } from './readers.ts';

/** The database of a replica and its readers, which are opened at their first use: most nodes have no collection. */
export class LazyStore {
  /** These are there once {@link open} has resolved, unless the node has stopped before. */
  database!: Database;
  readers!: Readers;
  readonly #ports: ServicePorts;
  readonly #signal: AbortSignal;
  readonly #report: (error: unknown) => void;
  #opening: Promise<Database> | null = null;
  #loading: Promise<Readers> | null = null;

  constructor(ports: ServicePorts, signal: AbortSignal, report: (error: unknown) => void) {
    this.#ports = ports;
    this.#signal = signal;
    this.#report = report;
  }

  exists(): boolean {
    return this.#opening !== null || this.#ports.store.exists();
  }

  /** The next call tries again if, for example, the disk was full. */
  async open(): Promise<void> {
    if (!this.#signal.aborted)
      this.#opening ??= openDatabase(this.#ports.store, this.#report).catch(error => {
        const isDamage = error instanceof FaultError && error.code === 'STORE_DAMAGED';
        if (!isDamage) this.#opening = null;
        throw error;
      });
    this.database = (await this.#opening)!;
    if (!this.#signal.aborted)
      this.#loading ??= openReaders(this.#ports, this.database, this.#signal).catch(error => {
        this.#loading = null;
        throw error;
      });
    this.readers = (await this.#loading)!;
  }

  async close(): Promise<void> {
    await this.#opening?.then(database => database.close(), this.#report);
  }
}

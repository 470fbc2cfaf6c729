/** Runs the tasks of replication in a node, and performs their effects. */
import { KEYS_ASKED_TOGETHER } from '../../../ledger/rules-version.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { ServicePorts } from '../../../node/module.ts';
import { cancelled } from '../../../server/errors.ts';
import type { Effect, Task } from '../replication/replica.ts';
import { type Database, openDatabase } from './database.ts';
import { withGroups } from './grouping.ts';
import { openReaders, type Readers } from './readers.ts';
import { type Asker, createAsker } from './requests.ts';

export class Runner {
  /** These are opened for the first task, unless the node has stopped before: most nodes have no collection. */
  database!: Database;
  readers!: Readers;
  readonly #ports: ServicePorts;
  readonly #signal: AbortSignal;
  readonly #ask: Asker;
  readonly #running = new Set<Promise<unknown>>();
  #opening: Promise<Database> | null = null;
  #loading: Promise<Readers> | null = null;

  constructor(ports: ServicePorts, signal: AbortSignal) {
    this.#ports = ports;
    this.#signal = signal;
    const knowsCurrents = (): boolean => rulesVersionOf(ports.state.newest()) >= KEYS_ASKED_TOGETHER;
    this.#ask = withGroups(createAsker(ports, signal), knowsCurrents);
  }

  /** Records an error. Returns what a task that has failed returns. */
  readonly report = (error: unknown): false => {
    if (!this.#signal.aborted) this.#ports.recordError('private collections', error);
    return false;
  };

  hasStore(): boolean {
    return this.#opening !== null || this.#ports.store.exists();
  }

  run<T>(task: Task<T>): Promise<T> {
    const done = this.#drive(task);
    this.#running.add(done);
    return done.finally(() => this.#running.delete(done));
  }

  /** Call it once the signal is aborted. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#running);
    await this.#opening?.then(database => database.close(), this.report);
  }

  /** The next call tries again if, for example, the disk was full. */
  async #open(): Promise<void> {
    if (!this.#signal.aborted)
      this.#opening ??= openDatabase(this.#ports.store, this.report).catch(error => {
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

  async #drive<T>(task: Task<T>): Promise<T> {
    await this.#open();
    for (let result: unknown; ;) {
      await this.#ports.scheduler.runStep('peerDownload', () => {});
      await this.database.ready();
      if (this.#signal.aborted) throw new FaultError(cancelled());
      const step = task.next(result);
      if (step.done) return step.value;
      result = await this.#perform(step.value);
    }
  }

  #perform(effect: Effect): Promise<unknown> {
    switch (effect.type) {
      case 'list':
        return this.database.list(effect.prefix, effect.after, effect.limit);
      case 'commit':
        return this.database.commit(effect.change);
      case 'shred':
        return this.database.shred(effect.prefixes).then(this.#ports.removeCopies);
      case 'ask':
        return this.#ask(effect);
      case 'gather':
        return this.#gather(effect.tasks, effect.enough);
    }
  }

  #gather(tasks: readonly Task<boolean>[], enough: number): Promise<readonly number[]> {
    const { promise, resolve } = Promise.withResolvers<readonly number[]>();
    const succeeded: number[] = [];
    const all = tasks.map(async (task, at) => {
      if (!(await this.run(task).catch(this.report))) return;
      succeeded.push(at);
      if (succeeded.length >= enough) resolve([...succeeded]);
    });
    if (enough <= 0) resolve([]);
    void Promise.all(all).then(() => resolve(succeeded));
    return promise;
  }
}

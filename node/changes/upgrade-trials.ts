/** Goes through all that a module has stored, and then follows what it writes, to try its next version on that. */

import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import type { VersionCheck } from '../rpc/module-api.ts';
import type { StateReader } from '../rpc/ports.ts';

/** A value can have 512 KiB, so a page is small. */
const PAGE_ENTRIES = 64;
/** A trial that nobody has asked for in this time is dropped. */
const KEPT_MS = 10 * 60_000;
/** Written keys that wait for their trial. With more, it begins anew. */
const UNTRIED_MAX = 1_000_000;

export interface TrialPorts {
  readonly chain: Pick<Chain, 'final'>;
  readonly state: Pick<StateReader, 'list'>;
  readonly scheduler: Pick<Scheduler, 'run'>;
  /** A trial has got further. */
  advanced(): void;
  failed(error: unknown): void;
}

export class UpgradeTrial {
  /** The last block up to which everything stored was tried; null before the first. */
  triedUpTo: Height | null = null;
  problem: string | null;
  askedAt: Millis = performance.now();
  /** Its result says nothing any more. */
  isOver = false;
  /** Resolves when it has tried all that it knows of. */
  running: Promise<void> | null = null;
  readonly #ports: TrialPorts;
  readonly #prefix: string;
  readonly #check: VersionCheck;
  readonly #written = new Set<string>();
  #failedKey: string | null = null;
  #height: Height;

  constructor(ports: TrialPorts, name: string, check: VersionCheck) {
    this.#ports = ports;
    this.#prefix = `${name}/`;
    this.#check = check;
    this.#height = ports.chain.final.header.height;
    this.problem = check.problem;
    this.#start(() => this.#scan());
  }

  finalised({ block, changes }: FinalBlock): void {
    const { height } = block.header;
    if (height <= this.#height) return;
    const isMended = this.#failedKey !== null && changes.has(this.#failedKey);
    const isForgotten = performance.now() - this.askedAt > KEPT_MS;
    this.isOver ||= height > this.#height + 1 || isMended || isForgotten || this.#written.size > UNTRIED_MAX;
    this.#height = height;
    if (!this.#goesOn()) return;
    for (const key of changes.keys()) if (key.startsWith(this.#prefix)) this.#written.add(key);
    if (this.running === null) this.#start(async () => {});
  }

  #goesOn(): boolean {
    return !this.isOver && this.problem === null;
  }

  #start(first: () => Promise<void>): void {
    const run = async (): Promise<void> => {
      await first();
      while (this.#written.size > 0 && this.#goesOn()) await this.#tryWritten();
      if (this.#goesOn()) this.triedUpTo = this.#height;
      this.running = null;
      this.#ports.advanced();
    };
    this.running = run().catch(error => {
      if (!this.isOver) this.#ports.failed(error);
      this.isOver = true;
    });
  }

  async #scan(): Promise<void> {
    const height = this.#height;
    for (let after: string | null = null; this.#goesOn();) {
      const page = await this.#ports.state.list(this.#prefix, after, PAGE_ENTRIES, this.#height);
      if (page.length === 0) break;
      await this.#ports.scheduler.run('list', this.#tryEach(page), { isBackground: true });
      await this.#tryWritten();
      after = page.at(-1)![0];
    }
    if (this.#goesOn()) this.triedUpTo = height;
  }

  #tryWritten(): Promise<void> {
    const keys = [...this.#written];
    this.#written.clear();
    const { chain, scheduler } = this.#ports;
    const entries = keys.values().map(key => [key, chain.final.tree.get(key)] as const);
    return scheduler.run('list', this.#tryEach(entries), { isBackground: true });
  }

  *#tryEach(entries: Iterable<readonly [string, Uint8Array | null]>): Coroutine<void> {
    for (const [key, value] of entries) {
      if (!this.#goesOn()) return;
      // One that was written since is tried with its new value.
      this.problem = value === null || this.#written.has(key) ? null : this.#check.problemOf(key, value);
      if (this.problem !== null) this.#failedKey = key;
      yield;
    }
  }
}

/**
 * The runs of a database, which cover its blocks without overlap. Each batch of blocks brings one, and they are merged
 * in the background. Whatever takes several writes is marked as incomplete meanwhile, and is deleted after a crash.
 */

import { LRUCache } from 'lru-cache';
import { bool, decode, encode, struct, uint } from '../../../ledger/types/codec.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { completeInSlices } from '../../../server/scheduling/scheduler.ts';
import { isDamage, storeDamaged } from '../../home/disk-faults.ts';
import { BUCKET } from '../level/database-keys.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import {
  type Direction,
  ENTRY_BYTES,
  heightsOf,
  orderAt,
  PAGE_ENTRIES,
  pageCount,
  pageKey,
  positionsIn,
  type Run,
  RunWriter,
  readPage,
  runKey,
  type Tag,
} from './run.ts';

/** Pages that are written, or deleted, in one batch: 2 MB. */
export const BATCH_PAGES = 512;
const CACHED_PAGES = 2_048;

const description = struct({ count: uint(), isComplete: bool });

type Pages = ReadonlyMap<number, DataView>;

const describe = (batch: LevelBatch, run: Run, isComplete: boolean): void =>
  batch.put(runKey(run), encode(description, { count: run.count, isComplete }));

function putPages(batch: LevelBatch, run: Run, pages: Pages): void {
  for (const [number, page] of pages) batch.put(pageKey(run, number), new Uint8Array(page.buffer, 0, page.byteLength));
}

export function putRun(batch: LevelBatch, run: Run, pages: Pages): void {
  putPages(batch, run, pages);
  describe(batch, run, true);
}

/** Deletes the pages from `from` on, and the description with the first. */
function deleteFrom(batch: LevelBatch, run: Run, from: number, until = pageCount(run)): void {
  for (let page = from; page < until; page++) batch.delete(pageKey(run, page));
  if (from === 0) batch.delete(runKey(run));
}

async function deleteRun(database: Level, run: Run): Promise<void> {
  if (pageCount(run) > BATCH_PAGES) await database.write(batch => describe(batch, run, false), true);
  for (let until = pageCount(run); until > 0; until -= BATCH_PAGES)
    await database.write(batch => deleteFrom(batch, run, Math.max(0, until - BATCH_PAGES), until));
}

export interface RunEvents {
  /** A write has failed. */
  failed(error: Error): void;
  /** A merge has met damage, and is not tried again until the next start. */
  damaged?: ((error: unknown) => void) | undefined;
}

export async function openRuns(database: Level, events: RunEvents): Promise<RunSet> {
  const complete: Run[] = [];
  const garbage: Run[] = [];
  for await (const page of database.scan(Uint8Array.of(BUCKET.run)))
    for (const [key, value] of page) {
      const stored = decode(description, value);
      if (!stored.ok) throw storeDamaged(database.path, 'the description of a run does not decode');
      (stored.value.isComplete ? complete : garbage).push({ ...heightsOf(key), count: stored.value.count });
    }
  // A power failure can undo a merge, and keep a later one that covers the same blocks.
  const runs: Run[] = [];
  for (const run of complete.sort((a, b) => a.first - b.first || b.last - a.last))
    (run.first > (runs.at(-1)?.last ?? -1) ? runs : garbage).push(run);
  for (const run of garbage) await deleteRun(database, run);
  return new RunSet(database, runs, events);
}

export class RunSet {
  readonly #database: Level;
  readonly #events: RunEvents;
  readonly #cache = new LRUCache<string, DataView>({ max: CACHED_PAGES });
  /** Runs that are being merged, or whose merge has met damage. */
  readonly #taken = new Set<Run>();
  readonly #merges = new Set<Promise<void>>();
  /** The pages of merged runs whose write has not ended. */
  readonly #unwritten = new Map<Run, Pages>();
  #runs: readonly Run[];
  #isStopped = false;

  constructor(database: Level, runs: readonly Run[], events: RunEvents) {
    this.#database = database;
    this.#runs = runs;
    this.#events = events;
  }

  /** In order of height. */
  get runs(): readonly Run[] {
    return this.#runs;
  }

  /** Takes the next run, once the batch of {@link putRun} is written. */
  add(run: Run): void {
    this.#runs = [...this.#runs, run];
    this.#startMerges();
  }

  /** As `positionsIn`. Use the result at once: a merge deletes the pages. */
  positions(run: Run, tag: Tag, bound: number, direction: Direction): Generator<number> {
    return positionsIn(run, tag, bound, direction, number => {
      const name = `${run.first} ${run.last} ${number}`;
      const page = this.#cache.get(name) ?? this.#read(run, number);
      this.#cache.set(name, page);
      return page;
    });
  }

  /** Deletes the runs that end below `height`. Those that are being merged have their turn in a later call. */
  async removeBelow(height: Height): Promise<void> {
    const old = this.#runs.filter(run => run.last < height && (this.#merges.size === 0 || !this.#taken.has(run)));
    this.#runs = this.#runs.filter(run => !old.includes(run));
    for (const run of old) await deleteRun(this.#database, run);
  }

  /** Resolves when no merge is running. */
  async settled(): Promise<void> {
    while (this.#merges.size > 0) await Promise.all(this.#merges);
  }

  /** Abandons long merges. Resolves when no write is in progress. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.settled();
  }

  #read(run: Run, page: number): DataView {
    return this.#unwritten.get(run)?.get(page) ?? readPage(this.#database, run, page);
  }

  #startMerges(): void {
    const free = this.#runs.slice(this.#runs.findLastIndex(run => this.#taken.has(run)) + 1);
    for (const inputs of this.#isStopped ? [] : dueMerges(free)) {
      for (const run of inputs) this.#taken.add(run);
      const merge: Promise<void> = this.#merge(inputs)
        .catch((error: Error) => (isDamage(error) ? this.#events.damaged?.(error) : this.#events.failed(error)))
        .finally(() => {
          this.#merges.delete(merge);
          this.#startMerges();
        });
      this.#merges.add(merge);
    }
  }

  async #merge(inputs: readonly Run[]): Promise<void> {
    const count = inputs.reduce((sum, run) => sum + run.count, 0);
    const merged = { first: inputs[0]!.first, last: inputs.at(-1)!.last, count };
    const writer = new RunWriter(merged);
    const steps = mergeRuns(inputs, (run, page) => this.#read(run, page), writer);
    this.#taken.add(merged);
    if (pageCount(merged) <= BATCH_PAGES) await this.#mergeAtOnce(inputs, merged, steps, writer);
    else await this.#mergeInBatches(inputs, merged, steps, writer);
    for (const run of [...inputs, merged]) this.#taken.delete(run);
  }

  async #mergeAtOnce(inputs: readonly Run[], merged: Run, steps: Coroutine<void>, { pages }: RunWriter): Promise<void> {
    await completeInSlices(steps);
    // Another thread applies the batch, so the inputs can be gone before it resolves.
    this.#unwritten.set(merged, pages);
    this.#replace(inputs, merged);
    await this.#database.write(batch => {
      putRun(batch, merged, pages);
      for (const run of inputs) deleteFrom(batch, run, 0);
    });
    this.#unwritten.delete(merged);
  }

  async #mergeInBatches(
    inputs: readonly Run[],
    merged: Run,
    steps: Coroutine<void>,
    { pages }: RunWriter,
  ): Promise<void> {
    const database = this.#database;
    await database.write(batch => describe(batch, merged, false), true);
    for (let hasEnded = false; !hasEnded; pages.clear()) {
      if (this.#isStopped) return;
      hasEnded = await completeInSlices(someOf(steps, BATCH_PAGES));
      await database.write(batch => putPages(batch, merged, pages));
    }
    await database.flush();
    await database.write(batch => {
      describe(batch, merged, true);
      for (const run of inputs) describe(batch, run, false);
    }, true);
    this.#replace(inputs, merged);
    for (const run of inputs) await deleteRun(database, run);
  }

  #replace(inputs: readonly Run[], merged: Run): void {
    this.#runs = this.#runs.toSpliced(this.#runs.indexOf(inputs[0]!), inputs.length, merged);
  }
}

/** Runs at most `count` of the steps. Returns whether they have ended. */
function* someOf(steps: Coroutine<void>, count: number): Coroutine<boolean> {
  for (let i = 0; i < count; i++) {
    if (steps.next().done) return true;
    yield;
  }
  return false;
}

// Merges runs, so that a search has few to read: at most seven of each size, where sizes differ by a factor of 8.

export const FANOUT = 8;
/** All runs below `FANOUT` times this count as equally small, or a quiet node would have seven of many tiny sizes. */
const SMALL_ENTRIES = 512;
/** Longer runs are not merged. A merge needs the space of its result, so at most 2 GB. */
const MERGED_ENTRIES_MAX = 2 ** 24;

const tierOf = ({ count }: Run): number =>
  Math.max(0, Math.floor(Math.log2(count / SMALL_ENTRIES) / Math.log2(FANOUT)));

/** Returns the groups of neighbours that are due. A small run between larger ones counts as one of those. */
export function dueMerges(runs: readonly Run[]): Run[][] {
  const groups: Run[][] = [];
  for (let rest = runs.slice(runs.findLastIndex(run => run.count >= MERGED_ENTRIES_MAX) + 1); rest.length > 0;) {
    const tier = rest.reduce((highest, run) => Math.max(highest, tierOf(run)), 0);
    const length = rest.findLastIndex(run => tierOf(run) === tier) + 1;
    if (length >= FANOUT) groups.push(rest.slice(0, FANOUT));
    rest = rest.slice(length);
  }
  return groups;
}

/** Stands for the next entry of a run that has no more. */
const ENDED = 2 ** 32;

/** Adds the entries of `runs`, which are in order of height, to `writer`. Yields after each page of them. */
function* mergeRuns(
  runs: readonly Run[],
  read: (run: Run, page: number) => DataView,
  writer: RunWriter,
): Coroutine<void> {
  const pages = runs.map(run => read(run, 0));
  const taken = new Uint32Array(runs.length);
  const orders = Float64Array.from(pages, page => orderAt(page, 0));

  function moveEntry(): void {
    // Of equal ones the first wins, which has the lower positions.
    let from = 0;
    for (let i = 1; i < orders.length; i++) if (orders[i]! < orders[from]!) from = i;
    writer.add(pages[from]!, ENTRY_BYTES * (taken[from]! % PAGE_ENTRIES));
    const next = ++taken[from]!;
    const hasEnded = next === runs[from]!.count;
    if (!hasEnded && next % PAGE_ENTRIES === 0) pages[from] = read(runs[from]!, next / PAGE_ENTRIES);
    orders[from] = hasEnded ? ENDED : orderAt(pages[from]!, ENTRY_BYTES * (next % PAGE_ENTRIES));
  }

  for (let left = runs.reduce((sum, run) => sum + run.count, 0); left > 0; left -= PAGE_ENTRIES) {
    for (let i = Math.min(left, PAGE_ENTRIES); i > 0; i--) moveEntry();
    yield;
  }
  writer.finish();
}

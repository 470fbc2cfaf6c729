/**
 * Verifies the checksums that LevelDB writes and, in this library, never reads (docs/decisions/storage.md).
 *
 * - Before LevelDB opens a database: its manifest, its logs, and its newest tables.
 * - With each read: the blocks of tables that the read depends on.
 * - After a compaction: the tables that it has merged, as its output has fresh checksums whatever it read. Every table
 *   is pinned by a hard link until then, also across a crash.
 * - In the background: every table once after the start, and then once a day.
 */
import { existsSync, linkSync, mkdirSync, readdirSync, renameSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { FaultError } from '../../../../ledger/types/errors.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { runInSlices } from '../../../../server/scheduling/scheduler.ts';
import { isDamage, storeDamaged } from '../../../home/disk-faults.ts';
import { keyOf } from './encoding.ts';
import { followManifest, type Manifest, type TableFile } from './manifest.ts';
import { checkLogs } from './synced-log.ts';
import { Table } from './table.ts';
import { createTableSet, isGone } from './table-set.ts';

/** The folder of the hard links. It exists while the database is open, and after a crash. */
export const PINNED = 'pinned';
/** A damaged table that LevelDB has merged into others, and that is kept so that the database never opens again. */
const MERGED_DAMAGE = 'damaged';

/** Bytes of tables that are verified before a database opens. Verifying all would make a start take minutes. */
const OPENING_BYTES_MAX = 256 * 1024 * 1024;
const ROUND_MS = 1_000;
/** After so much of a round, no further table is verified in the background. */
const SCRUB_MS = 20;
const SCRUB_INTERVAL_MS = 24 * 60 * 60 * 1_000;

type FoundTable = readonly [file: TableFile, verifiedAt: Millis];

interface Guarded {
  file: TableFile;
  readonly table: Table;
  /** Whether it has left the manifest. Until it is verified, reads still check it: its damage would be in others. */
  isMerged: boolean;
  verifiedAt: Millis;
}

/** Verifies a table without holding up other work. Resolves with its damage; null if it has none. */
async function findDamage(directory: string, table: Table): Promise<FaultError | null> {
  try {
    await runInSlices({ steps: table.checkAll(), isWanted: () => true, onDone() {} });
    return null;
  } catch (error) {
    if (isDamage(error)) return error;
    if (isGone(error)) return null;
    const { code, message } = error as NodeJS.ErrnoException;
    // The disk has a bad sector.
    if (code === 'EIO') return storeDamaged(directory, `${basename(table.path)}: ${message}`);
    throw error;
  }
}

const mergedDamage = (directory: string): FaultError =>
  storeDamaged(directory, 'LevelDB has merged a damaged table into others');

/** Removes the pin of a table that has left the manifest. Resolves with false, and keeps the file, if it is damaged. */
async function unpin(directory: string, name: string): Promise<boolean> {
  const path = join(directory, PINNED, name);
  const bytes = statSync(path, { throwIfNoEntry: false })?.size;
  if (bytes === undefined) return true;
  const isIntact = (await findDamage(directory, new Table(directory, path, bytes))) === null;
  if (isIntact) await rm(path);
  else renameSync(path, join(directory, MERGED_DAMAGE));
  return isIntact;
}

/** Removes all pins, also those that a crash has left. */
async function unpinAll(directory: string, listed: Manifest['tables']): Promise<void> {
  const folder = join(directory, PINNED);
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder))
    if (!listed.has(name) && !(await unpin(directory, name))) throw mergedDamage(directory);
  await rm(folder, { recursive: true });
}

/** Verifies a closed database, and returns its tables, with when each was verified. */
async function checkClosed(directory: string): Promise<FoundTable[]> {
  if (existsSync(join(directory, MERGED_DAMAGE))) throw mergedDamage(directory);
  const manifest = followManifest(directory);
  manifest.update();
  checkLogs(directory, manifest.oldestLog);
  await unpinAll(directory, manifest.tables);
  const found: FoundTable[] = [];
  let bytes = 0;
  // The low levels first: LevelDB merges them soonest.
  for (const file of [...manifest.tables.values()].sort((a, b) => a.level - b.level)) {
    const isDue = bytes < OPENING_BYTES_MAX;
    const damage = isDue
      ? await findDamage(directory, new Table(directory, join(directory, file.name), file.bytes))
      : null;
    if (damage !== null) throw damage;
    found.push([file, isDue ? performance.now() : Number.NEGATIVE_INFINITY]);
    bytes += file.bytes;
  }
  return found;
}

/** Returns the path under which a table is read: its pin, unless the file system has refused that. */
function pin(directory: string, name: string): string {
  const path = join(directory, PINNED, name);
  try {
    mkdirSync(join(directory, PINNED), { recursive: true, mode: 0o700 });
    linkSync(join(directory, name), path);
    return path;
  } catch {
    return join(directory, name);
  }
}

/**
 * Must be called before LevelDB opens the database, which no other process may have open. `damaged` is called with
 * damage that is found in the background.
 */
export async function guardDatabase(
  directory: string,
  isNew: boolean,
  damaged: (fault: FaultError) => void,
): Promise<Guard> {
  return new Guard(directory, isNew ? [] : await checkClosed(directory), damaged);
}

/** Follows the tables of an open database, and verifies them. Checks throw STORE_DAMAGED, or an error of the system. */
export class Guard {
  readonly #directory: string;
  readonly #damaged: (fault: FaultError) => void;
  readonly #guarded = new Map<string, Guarded>();
  readonly #tables = createTableSet();
  #manifest: Manifest | null = null;
  #timer: NodeJS.Timeout | undefined;
  #closing: Promise<void> | null = null;
  #lastJob: Promise<unknown> = Promise.resolve();
  /** Nobody can tell which entries are wrong after such damage, so it fails every read. */
  #hasMergedDamage = false;

  constructor(directory: string, found: readonly FoundTable[], damaged: (fault: FaultError) => void) {
    this.#directory = directory;
    this.#damaged = damaged;
    for (const [file, verifiedAt] of found) this.#add(file, verifiedAt);
  }

  /** Must be called as soon as LevelDB has opened the database. */
  start(): void {
    this.#manifest = followManifest(this.#directory);
    this.#follow();
    this.#scheduleRound();
  }

  checkKey(key: Bytes): void {
    this.#refuseMergedDamage();
    this.#tables.checkKey(keyOf(key));
  }

  /** Both bounds are included. */
  checkRange(from: Bytes, to: Bytes): void {
    this.#refuseMergedDamage();
    this.#tables.checkRange(keyOf(from), keyOf(to));
  }

  /** Verifies the tables that LevelDB has merged, and removes their pins. */
  async release(): Promise<void> {
    await this.#inTurn(() => this.#releaseMerged());
    this.#refuseMergedDamage();
  }

  /** Must be called after LevelDB has closed the database. Rejects if it finds damage. */
  close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#closing ??= this.#inTurn(async () => {
      this.#manifest!.update();
      await unpinAll(this.#directory, this.#manifest!.tables);
    });
    return this.#closing;
  }

  #add(file: TableFile, verifiedAt: Millis): void {
    const table = new Table(this.#directory, pin(this.#directory, file.name), file.bytes);
    this.#guarded.set(file.name, { file, table, isMerged: false, verifiedAt });
  }

  #arrange(): void {
    this.#tables.arrange(
      [...this.#guarded.values()].map(({ file: { level, smallest, largest }, table, isMerged }) => ({
        level: isMerged ? 0 : level,
        smallest,
        largest,
        table,
      })),
    );
  }

  #follow(): void {
    if (!this.#manifest?.update()) return;
    for (const [name, each] of this.#guarded) {
      const file = this.#manifest.tables.get(name);
      each.isMerged = file === undefined;
      each.file = file ?? each.file;
    }
    for (const [name, file] of this.#manifest.tables) if (!this.#guarded.has(name)) this.#add(file, performance.now());
    this.#arrange();
  }

  async #releaseMerged(): Promise<void> {
    this.#follow();
    const merged = [...this.#guarded].filter(([, { isMerged }]) => isMerged);
    for (const [name] of merged) {
      if (!(await unpin(this.#directory, name))) {
        this.#hasMergedDamage = true;
        this.#damaged(mergedDamage(this.#directory));
      }
      this.#guarded.delete(name);
    }
    if (merged.length > 0) this.#arrange();
  }

  async #scrub(): Promise<void> {
    const began = performance.now();
    for (const each of this.#guarded.values()) {
      if (began - each.verifiedAt < SCRUB_INTERVAL_MS) continue;
      const damage = await findDamage(this.#directory, each.table);
      each.verifiedAt = began;
      if (damage !== null) this.#damaged(damage);
      if (performance.now() - began >= SCRUB_MS) return;
    }
  }

  #inTurn(job: () => Promise<void>): Promise<void> {
    const done = this.#lastJob.then(job);
    this.#lastJob = done.catch(() => {});
    return done;
  }

  #scheduleRound(): void {
    const round = (): Promise<void> =>
      this.#releaseMerged()
        .then(() => this.#scrub())
        .finally(() => this.#timer?.refresh());
    // What fails for another reason than damage, such as a lack of file descriptors, is left to the next round.
    this.#timer = setTimeout(() => this.#inTurn(round).catch(() => {}), ROUND_MS).unref();
  }

  #refuseMergedDamage(): void {
    if (this.#hasMergedDamage) throw mergedDamage(this.#directory);
  }
}

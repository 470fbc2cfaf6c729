/** Finds the positions of a name in the blocks of the database. All kinds of names share the same runs. */

import { randomBytes } from 'node:crypto';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import type { TransactionPosition } from '../block-store.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import { putMeta, readMeta, TAG_SECRET, TAG_SECRET_BYTES } from '../metadata.ts';
import { entriesOf, type Names, numberOf, positionOf } from './names.ts';
import { checkAt, DOWN, ENTRY_BYTES, orderAt, positionAt, type Run, RunWriter, type Tag, UP } from './run.ts';
import { openRuns, putRun, type RunEvents, type RunSet } from './run-set.ts';

export async function openNameIndex(database: Level, events: RunEvents): Promise<NameIndex> {
  const runs = await openRuns(database, events);
  const stored = readMeta(database, TAG_SECRET);
  if (stored === null && runs.runs.length > 0) throw storeDamaged(database.path, 'its entry "tags" is missing');
  const secret = stored ?? new Uint8Array(randomBytes(TAG_SECRET_BYTES));
  if (stored === null) await database.write(batch => putMeta(batch, TAG_SECRET, secret), true);
  return new NameIndex(database, runs, secret);
}

export interface BlockNames {
  readonly height: Height;
  readonly names: readonly Names[];
}

export class NameIndex {
  readonly runs: RunSet;
  readonly secret: Bytes;
  readonly #database: Level;

  constructor(database: Level, runs: RunSet, secret: Bytes) {
    this.#database = database;
    this.runs = runs;
    this.secret = secret;
  }

  /** The height after the last run. After a power failure the database can lack blocks below it. */
  get next(): Height {
    return (this.runs.runs.at(-1)?.last ?? -1) + 1;
  }

  /** Writes the names of the next blocks, in one batch with what `fill` adds. */
  async write(blocks: readonly BlockNames[], fill: (batch: LevelBatch) => void, sync = false): Promise<void> {
    const added = blocks.filter(({ height }) => height >= this.next);
    const entries = entriesOf(added.flatMap(block => block.names));
    if (entries.byteLength === 0) return this.#database.write(fill, sync);
    const run: Run = { first: added[0]!.height, last: added.at(-1)!.height, count: entries.byteLength / ENTRY_BYTES };
    const writer = new RunWriter(run);
    for (let at = 0; at < entries.byteLength; at += ENTRY_BYTES) writer.add(entries, at);
    writer.finish();
    await this.#database.write(batch => {
      fill(batch);
      putRun(batch, run, writer.pages);
    }, sync);
    this.runs.add(run);
  }

  /** Yields the positions of a tag that are older than `after` and not below the height `from`, the newest first. */
  *before(tag: Tag, after: TransactionPosition, from: Height): Generator<TransactionPosition> {
    for (const run of this.runs.runs.toReversed()) {
      if (run.last < from || run.first > after.height) continue;
      for (const number of this.runs.positions(run, tag, numberOf(after), DOWN)) {
        const position = positionOf(number);
        if (position.height < from) return;
        yield position;
      }
    }
  }

  /** Yields the positions of a tag in the blocks from `from` to `to`, the oldest first. */
  *between(tag: Tag, from: Height, to: Height): Generator<TransactionPosition> {
    for (const run of this.runs.runs) {
      if (run.last < from || run.first > to) continue;
      for (const number of this.runs.positions(run, tag, numberOf({ height: from, index: 0 }), UP)) {
        const position = positionOf(number);
        if (position.height > to) return;
        yield position;
      }
    }
  }

  /** Returns how many distinct entries the names of a block have, and whether the runs have all of them. */
  check(height: Height, names: Names): { readonly count: number; readonly isComplete: boolean } {
    const entries = entriesOf([names]);
    const run = this.runs.runs.find(({ first, last }) => first <= height && height <= last);
    let isComplete = true;
    for (let at = 0; at < entries.byteLength && isComplete; at += ENTRY_BYTES) {
      const tag = { order: orderAt(entries, at), check: checkAt(entries, at) };
      const position = positionAt(entries, at);
      isComplete = run !== undefined && this.runs.positions(run, tag, position, UP).next().value === position;
    }
    return { count: entries.byteLength / ENTRY_BYTES, isComplete };
  }
}

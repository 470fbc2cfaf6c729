/** Finds the transactions of the database by id, and by what they concern. Both are entries of the same runs. */
import { randomBytes } from 'node:crypto';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Height, TransactionId } from '../../../ledger/types/ids.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import type { TransactionPosition } from '../block-store.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import { putMeta, readMeta, TAG_SECRET, TAG_SECRET_BYTES } from '../metadata.ts';
import { ENTRY_BYTES, type Run, RunWriter, type Tag } from '../runs/run.ts';
import { openRuns, putRun, type RunEvents, type RunSet } from '../runs/run-set.ts';
import { entriesOf, type HistoryIndex, type IndexedBlock, idTag, numberOf, positionOf } from './transaction-entries.ts';

export async function openTransactionIndex(
  database: Level,
  histories: readonly HistoryIndex[],
  events: RunEvents,
): Promise<TransactionIndex> {
  const runs = await openRuns(database, events);
  const stored = readMeta(database, TAG_SECRET);
  if (stored === null && runs.runs.length > 0) throw storeDamaged(database.path, 'its entry "tags" is missing');
  const secret = stored ?? new Uint8Array(randomBytes(TAG_SECRET_BYTES));
  if (stored === null) await database.write(batch => putMeta(batch, TAG_SECRET, secret), true);
  return new TransactionIndex(runs, secret, histories);
}

export class TransactionIndex {
  readonly runs: RunSet;
  readonly secret: Bytes;
  readonly histories: readonly HistoryIndex[];

  constructor(runs: RunSet, secret: Bytes, histories: readonly HistoryIndex[]) {
    this.runs = runs;
    this.secret = secret;
    this.histories = histories;
  }

  /** The height after the last indexed transaction. After a power failure the database can lack blocks below it. */
  get next(): Height {
    return (this.runs.runs.at(-1)?.last ?? -1) + 1;
  }

  /** Writes the entries of the next blocks, in one batch with what `fill` adds. */
  async write(
    database: Level,
    blocks: readonly IndexedBlock[],
    hasHistory: boolean,
    fill: (batch: LevelBatch) => void,
    sync = false,
  ): Promise<void> {
    const added = blocks.filter(({ block }) => block.header.height >= this.next && block.transactions.length > 0);
    if (added.length === 0) return database.write(fill, sync);
    const entries = entriesOf(this.secret, hasHistory ? this.histories : null, added);
    const [first, last] = [added[0]!, added.at(-1)!].map(({ block }) => block.header.height) as [Height, Height];
    const run: Run = { first, last, count: entries.byteLength / ENTRY_BYTES };
    const writer = new RunWriter(run);
    for (let at = 0; at < entries.byteLength; at += ENTRY_BYTES) writer.add(entries, at);
    writer.finish();
    await database.write(batch => {
      fill(batch);
      putRun(batch, run, writer.pages);
    }, sync);
    this.runs.add(run);
  }

  /** Yields the positions with a tag that are older than `after` and not below `from`, the newest first. */
  *positions(tag: Tag, after: TransactionPosition, from: Height): Generator<TransactionPosition> {
    for (const run of this.runs.runs.toReversed()) {
      if (run.last < from) return;
      if (run.first > after.height) continue;
      for (const number of this.runs.positions(run, tag, numberOf(after))) {
        const position = positionOf(number);
        if (position.height < from) return;
        yield position;
      }
    }
  }

  /** `idAt` reads the id from a block, because different ids can have the same tag. */
  find(
    id: TransactionId,
    from: Height,
    idAt: (position: TransactionPosition) => string | null,
  ): TransactionPosition | null {
    const candidates = this.positions(idTag(this.secret, id), { height: this.next, index: 0 }, from);
    return candidates.find(position => idAt(position) === id) ?? null;
  }
}

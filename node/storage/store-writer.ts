/** The writing half of the store. `Store` in store.ts says what its methods promise. */

import type { Write } from '../../consensus/core.ts';
import type { FinalBlock } from '../../ledger/chain.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { KeyHistory } from '../home/key-use.ts';
import { putBlock } from './block-store.ts';
import { type GrowingBlockHistory, putFrontier } from './indexes/block-history.ts';
import { type BlockEntries, computeEntries, putEntries } from './indexes/block-index.ts';
import type { StoredIndexes } from './indexes/module-indexes.ts';
import { transactionNames } from './indexes/transaction-names.ts';
import type { Level } from './level/level.ts';
import type { BlockRef } from './log/recovery.ts';
import type { LogState } from './log/state.ts';
import type { WriteAheadLog } from './log/write-ahead-log.ts';
import { CAUGHT_UP, CHECKPOINT, FINAL, putMeta, readMeta } from './metadata.ts';
import type { PastState } from './past/past-state.ts';
import type { Retention } from './retention.ts';
import type { NameIndex } from './runs/name-index.ts';
import type { StateJournal } from './state-journal.ts';
import { putState } from './state-store.ts';
import { type UnwrittenBlock, WriteBehind } from './write-behind.ts';

/** A final block with its receipts and its changes of the state. */
export interface CommittedBlock extends Omit<FinalBlock, 'failures'> {
  /** null for block 0, and under engines without certificates. */
  readonly certificate: Certificate | null;
}

export interface WriterParts {
  readonly level: Level;
  readonly log: WriteAheadLog;
  readonly logState: LogState;
  readonly keyHistory: KeyHistory;
  readonly names: NameIndex;
  /** The height from which on the history of accounts is kept; null if it is off. */
  readonly historyStart: Height | null;
  readonly blockHistory: GrowingBlockHistory;
  readonly retention: Retention;
  readonly past: PastState;
  readonly journal: StateJournal;
}

export class StoreWriter {
  readonly writeBehind: WriteBehind;
  /** The last committed block. */
  committed: BlockRef | null;
  hasCaughtUp: boolean;
  readonly #parts: WriterParts;
  readonly #indexes: StoredIndexes;
  readonly #failed: (error: Error) => void;
  /** The height of the last block in the database; -1 if it has none. */
  #written: Height;
  #checkpointing: Promise<void> | null = null;

  constructor(parts: WriterParts, indexes: StoredIndexes, failed: (error: Error) => void) {
    const stored = readMeta(parts.level, FINAL);
    this.writeBehind = new WriteBehind({ log: parts.log, write: blocks => this.#write(blocks), failed });
    parts.past.unwritten = () => this.writeBehind.queue;
    this.committed = stored && { height: stored.height, id: stored.id };
    this.hasCaughtUp = readMeta(parts.level, CAUGHT_UP) !== null;
    this.#parts = parts;
    this.#indexes = indexes;
    this.#failed = failed;
    this.#written = stored?.height ?? -1;
  }

  async persist(writes: readonly Write[], blocks: readonly IdentifiedBlock[]): Promise<void> {
    const { log, logState, keyHistory } = this.#parts;
    const hadRecord = logState.records.size > 0;
    logState.persist(log.append, writes, blocks);
    const beginsRecord = !hadRecord && logState.records.size > 0;
    const since = performance.now();
    await log.sync();
    this.writeBehind.voteSynced(performance.now() - since);
    await keyHistory.markUsed(beginsRecord);
    this.checkpointIfDue().catch(this.#failed);
  }

  clearRecords(): Promise<void> {
    const deletions = [...this.#parts.logState.records.keys()].map(key => ({ key, value: null }));
    return this.persist(deletions, []);
  }

  commit(final: CommittedBlock): Promise<void> {
    const { log, logState } = this.#parts;
    const { id, header } = final.block;
    const last = this.committed;
    assert(
      last === null || (header.height === last.height + 1 && header.parent === last.id),
      `block ${header.height} does not follow the last one committed`,
    );
    const encoded = logState.decide(log.append, final.block, final.certificate);
    this.committed = { height: header.height, id };
    return this.writeBehind.add({ ...final, encoded });
  }

  flush(): Promise<void> {
    return this.writeBehind.flush(true).finally(() => this.#checkpointing);
  }

  async recordCatchUp(): Promise<void> {
    if (this.hasCaughtUp) return;
    this.hasCaughtUp = true;
    await this.#parts.level.write(batch => putMeta(batch, CAUGHT_UP, { height: this.committed!.height }), true);
  }

  /** Makes a checkpoint once the log has started a new segment and the database has all that was decided before it. */
  async checkpointIfDue(): Promise<void> {
    const { log, logState } = this.#parts;
    if (log.first === log.newest) return;
    // The write calls this method again.
    if (this.#written < logState.base) return this.writeBehind.flush();
    // A checkpoint that has failed is never repeated.
    this.#checkpointing ??= this.#checkpoint().then(() => {
      this.#checkpointing = null;
    });
    await this.#checkpointing;
  }

  async close(): Promise<void> {
    const { level, log, retention, names } = this.#parts;
    try {
      await retention.stop();
      await names.runs.stop();
      await this.flush();
      await this.#checkpoint();
    } finally {
      await log.close().finally(() => level.close());
    }
  }

  /** Writes consecutive blocks to the database in one batch, with their index entries and their changes of the state. */
  async #write(blocks: readonly UnwrittenBlock[]): Promise<void> {
    const { log, journal, names, historyStart, blockHistory, retention, past } = this.#parts;
    const { id, header } = blocks.at(-1)!.block;
    const indexed: BlockEntries[] = [];
    for (const { block, receipts } of blocks)
      indexed.push(...(await computeEntries(this.#indexes.blocks, block, receipts)));
    const records = blocks.map(block => past.recordsOf(block));
    const histories = historyStart === null ? null : this.#indexes.histories;
    const named = blocks.map((each, i) => ({
      height: each.block.header.height,
      names: [...transactionNames(names.secret, histories, each), records[i]!.names],
    }));
    const diffs = blocks.map(({ block, changes, undo }) => ({ height: block.header.height, changes, undo }));
    await names.write(named, batch => {
      for (const each of blocks) putBlock(batch, each);
      for (const entries of indexed) putEntries(batch, entries);
      for (const [key, value] of records.flatMap(({ pages }) => pages)) batch.put(key, value);
      putState(batch, journal, diffs);
      putMeta(batch, FINAL, { height: header.height, id, logged: log.durable });
    });
    this.#written = header.height;
    await blockHistory.append(blocks.map(({ block }) => block.header));
    retention.advance(header).catch(this.#failed);
    // The next blocks do not wait for a checkpoint, which may have to wait for a compaction.
    this.checkpointIfDue().catch(this.#failed);
  }

  /**
   * Makes the database durable, and removes the segments of the log that are no longer needed. They are needed until
   * the database has all that was decided in them, which it may lack when the node stops during its start.
   */
  async #checkpoint(): Promise<void> {
    const { level, log, logState, blockHistory } = this.#parts;
    const needed = this.#written < logState.base ? log.first : log.newest;
    const height = Math.max(this.#written, 0);
    const { frontier } = blockHistory;
    await log.sync();
    await level.flush();
    await level.write(batch => {
      putMeta(batch, CHECKPOINT, { height });
      putFrontier(batch, frontier);
    }, true);
    await log.trim(needed);
  }
}

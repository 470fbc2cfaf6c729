/** The rows of consecutive blocks, which are written in one database transaction together with the cursors. */
import { isDeepStrictEqual } from 'node:util';
import type { AskNode, Recorded, Table } from '../../client/module-tables.ts';
import type { FullBlock } from '../../client/reading/block-stream.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Cursor, type Cursors, readCursors, writeCursors } from './cursors.ts';
import { type Database, UNAVAILABLE } from './database.ts';
import { PendingRows } from './pending-rows.ts';

/** Bounds the memory, but for one block. Larger batches are hardly faster. */
const BYTES_MAX = 4 * 1024 * 1024;
/** About the memory of an event that waits to be looked up. */
const EVENT_BYTES = 500;
/** How long rows wait for more while the export catches up. */
const AGE_MS_MAX = 1_000;

export class Batch {
  /** As they are after its blocks. */
  readonly cursors: Map<string, Cursor>;
  transactions = 0;
  readonly #before: Cursors;
  readonly #genesis: Genesis;
  readonly #rows: ReadonlyMap<Table, PendingRows>;
  /** What waits for {@link lookUp}. */
  readonly #wanted = new Map<Table, Recorded[]>();
  #wantedBytes = 0;
  readonly #began = performance.now();

  constructor(tables: readonly Table[], genesis: Genesis, before: Cursors) {
    this.cursors = new Map(before);
    this.#before = before;
    this.#genesis = genesis;
    this.#rows = new Map(tables.map(table => [table, new PendingRows(table)]));
  }

  get isDue(): boolean {
    const bytes = this.#rows.values().reduce((sum, rows) => sum + rows.bytes, this.#wantedBytes);
    return bytes >= BYTES_MAX || performance.now() - this.#began >= AGE_MS_MAX;
  }

  /** Adds a block to the tables that lack it. Throws OTHER_HISTORY unless it follows their last one. */
  add(block: FullBlock): void {
    const { height, parent } = block.header;
    const recorded = recordedIn(block);
    for (const [table, rows] of this.#rows) {
      const cursor = this.cursors.get(table.name)!;
      if (cursor.height >= height) continue;
      if (cursor.block_id !== parent) throw otherHistory(cursor, parent);
      if (height === 0) table.atGenesis?.(rows, this.#genesis);
      table.onBlock?.(rows, block);
      for (const each of recorded) table.onTransaction?.(rows, each, this.#genesis);
      for (const each of recorded) if (table.lookUp?.wants(each)) this.#keep(table, each);
      this.cursors.set(table.name, { ...cursor, height, block_id: block.id });
    }
    this.transactions += recorded.length;
  }

  #keep(table: Table, recorded: Recorded): void {
    if (!this.#wanted.has(table)) this.#wanted.set(table, []);
    this.#wanted.get(table)!.push(recorded);
    this.#wantedBytes += recorded.transaction.bytes + EVENT_BYTES * recorded.receipt.events.length;
  }

  /** Adds the rows that need a node. Call it once, before {@link write}. */
  async lookUp(call: AskNode): Promise<void> {
    for (const [table, recorded] of this.#wanted) await table.lookUp!.fill(this.#rows.get(table)!, recorded, call);
  }

  write(db: Database): Promise<void> {
    return db.transaction(async () => {
      if (!isDeepStrictEqual(await readCursors(db, [...this.#rows.keys()]), this.#before)) throw overtaken();
      for (const rows of this.#rows.values()) await rows.write(db);
      await writeCursors(db, this.cursors);
    });
  }
}

const recordedIn = ({ header: { height, time }, transactions }: FullBlock): Recorded[] =>
  transactions.map((transaction, index) => {
    const { receipt } = transaction;
    if (receipt !== null) return { height, time, index, transaction, receipt };
    throw new FaultError({
      code: 'PRUNED',
      message: `the node no longer has the receipts of block ${height}`,
      hint: 'use --rpc with a node that keeps more',
    });
  });

/** Like an outage, it makes the exporter read the cursors again. */
const overtaken = (): FaultError =>
  new FaultError({
    code: UNAVAILABLE,
    message: 'another export writes to the same tables',
    hint: 'one is enough: stop the other',
  });

const otherHistory = ({ height, block_id }: Cursor, parent: string): FaultError =>
  new FaultError({
    code: 'OTHER_HISTORY',
    message: `the database has the block ${block_id} at height ${height}, but the node has ${parent}`,
    hint:
      'compare that block with other members; ' +
      'if the network has continued from an earlier one, export into a new database or --schema',
    data: { height },
  });

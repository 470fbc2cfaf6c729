/** The rows of consecutive blocks, which are written in one database transaction together with the cursors. */
import { isDeepStrictEqual } from 'node:util';
import type { AskNode, Recorded, Table } from '../../client/module-tables.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { PartBatch } from '../follower/batches.ts';
import { checkContinues, type FinalBlock } from '../follower/follower.ts';
import { type Cursor, type Cursors, readCursors, writeCursors } from './cursors.ts';
import { type Database, UNAVAILABLE } from './database.ts';
import { PendingRows } from './pending-rows.ts';

/** About the memory of an event that waits to be looked up. */
const EVENT_BYTES = 500;

export class Batch implements PartBatch<FinalBlock> {
  /** As they are after its blocks. */
  readonly cursors: Map<string, Cursor>;
  transactions = 0;
  readonly #before: Cursors;
  readonly #genesis: Genesis;
  readonly #rows: ReadonlyMap<Table, PendingRows>;
  /** What waits for {@link lookUp}. */
  readonly #wanted = new Map<Table, Recorded[]>();
  #wantedBytes = 0;

  constructor(tables: readonly Table[], genesis: Genesis, before: Cursors) {
    this.cursors = new Map(before);
    this.#before = before;
    this.#genesis = genesis;
    this.#rows = new Map(tables.map(table => [table, new PendingRows(table)]));
  }

  get bytes(): number {
    return this.#rows.values().reduce((sum, rows) => sum + rows.bytes, this.#wantedBytes);
  }

  /** Adds a block to the tables that lack it. Throws OTHER_HISTORY unless it follows their last one. */
  add(block: FinalBlock): void {
    const { height } = block.header;
    const recorded = recordedIn(block);
    for (const [table, rows] of this.#rows) {
      const cursor = this.cursors.get(table.name)!;
      if (cursor.height >= height) continue;
      checkContinues({ height, index: 0, lastBlock: cursor.block_id }, block);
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

  /** A block is never divided among transactions, but its rows are among statements of about `statementBytes`. */
  write(db: Database, statementBytes: number): Promise<void> {
    return db.transaction(async () => {
      if (!isDeepStrictEqual(await readCursors(db, [...this.#rows.keys()]), this.#before)) throw overtaken();
      for (const rows of this.#rows.values()) await rows.write(db, statementBytes);
      await writeCursors(db, this.cursors);
    });
  }
}

const recordedIn = ({ header: { height, time }, transactions }: FinalBlock): Recorded[] =>
  transactions.map((transaction, index) => ({ height, time, index, transaction, receipt: transaction.receipt }));

/** Like an outage, it makes the exporter read the cursors again. */
const overtaken = (): FaultError =>
  new FaultError({
    code: UNAVAILABLE,
    message: 'another export writes to the same tables',
    hint: 'one is enough: stop the other',
  });

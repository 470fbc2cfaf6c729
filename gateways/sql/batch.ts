/** The rows of consecutive blocks, which are written in one database transaction together with the cursors. */
import { isDeepStrictEqual } from 'node:util';
import type { AskNode, Recorded, Row, Rows, Table } from '../../client/module-tables.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { PartBatch } from '../follower/batches.ts';
import { checkContinues, type FinalBlock } from '../follower/follower.ts';
import { type Cells, cellsOf } from './cells.ts';
import { type Cursor, type Cursors, readCursors, writeCursors } from './cursors.ts';
import { type Database, UNAVAILABLE } from './database.ts';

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
    this.#wanted.getOrInsert(table, []).push(recorded);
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

type Step = (before: Row | null) => Row | null;

interface Change {
  readonly key: Cells;
  /** Whether the steps begin with the row in the database. */
  readonly readsRow: boolean;
  readonly steps: Step[];
}

/** About the memory of a row or a step, besides its texts and bytes. */
const ROW_BYTES = 200;

const idOf = (key: Cells): string => key.join('\0');
const sizeOf = (values: readonly unknown[]): number =>
  values.reduce<number>((sum, value) => sum + ((value as { length?: number } | null)?.length ?? 0), ROW_BYTES);

/** Each has at least one row, and ends with the row that reaches `bytesMax`. */
function* chunksOf(rows: readonly Cells[], bytesMax: number): Generator<readonly Cells[]> {
  for (let start = 0, end = 0; start < rows.length; start = end) {
    for (let bytes = 0; end < rows.length && bytes < bytesMax; end++) bytes += sizeOf(rows[end]!);
    yield rows.slice(start, end);
  }
}

/** Collects what blocks do to one table, until it is written. A row that changes often is written once. */
class PendingRows implements Rows {
  /** An estimate of the memory that it holds. */
  bytes = 0;
  readonly #table: Table;
  readonly #inserted: Cells[] = [];
  readonly #changes = new Map<string, Change>();

  constructor(table: Table) {
    this.#table = table;
  }

  insert(row: Row): void {
    const cells = cellsOf(this.#table, row);
    this.#inserted.push(cells);
    this.bytes += sizeOf(cells);
  }

  put(row: Row): void {
    const key = this.#keyOf(row);
    this.#changes.set(idOf(key), { key, readsRow: false, steps: [() => row] });
    this.bytes += sizeOf(Object.values(row));
  }

  change(key: Cells, next: Step): void {
    this.#changes.getOrInsertComputed(idOf(key), () => ({ key, readsRow: true, steps: [] })).steps.push(next);
    this.bytes += ROW_BYTES;
  }

  async write(db: Database, statementBytes: number): Promise<void> {
    const table = this.#table;
    for (const rows of chunksOf(this.#inserted, statementBytes)) await db.insert(table, rows, 'fail');
    const wanted = [...this.#changes.values()].filter(({ readsRow }) => readsRow).map(({ key }) => key);
    const before = new Map<string, Row>();
    for (const keys of chunksOf(wanted, statementBytes))
      for (const row of await db.select(table, keys)) before.set(idOf(this.#keyOf(row)), row);
    const replaced: Cells[] = [];
    const deleted: Cells[] = [];
    for (const [id, { key, steps }] of this.#changes) {
      const row = steps.reduce<Row | null>((current, step) => step(current), before.get(id) ?? null);
      if (row === null) deleted.push(key);
      else replaced.push(cellsOf(table, row));
    }
    for (const rows of chunksOf(replaced, statementBytes)) await db.insert(table, rows, 'replace');
    for (const keys of chunksOf(deleted, statementBytes)) await db.delete(table, keys);
  }

  #keyOf(row: Row): Cells {
    return this.#table.key.map(name => row[name] as string);
  }
}

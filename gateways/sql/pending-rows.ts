/** Collects what blocks do to one table, until it is written. A row that changes often is written once. */

import type { Row, Rows, Table } from '../../client/module-tables.ts';
import { type Cells, cellsOf } from './cells.ts';
import type { Database } from './database.ts';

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

export class PendingRows implements Rows {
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
    const id = idOf(key);
    const earlier = this.#changes.get(id);
    if (earlier) earlier.steps.push(next);
    else this.#changes.set(id, { key, readsRow: true, steps: [next] });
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

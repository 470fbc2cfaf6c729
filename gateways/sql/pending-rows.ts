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

  async write(db: Database): Promise<void> {
    const table = this.#table;
    if (this.#inserted.length > 0) await db.insert(table, this.#inserted, 'fail');
    const wanted = [...this.#changes.values()].filter(({ readsRow }) => readsRow).map(({ key }) => key);
    const stored = wanted.length > 0 ? await db.select(table, wanted) : [];
    const before = new Map(stored.map(row => [idOf(this.#keyOf(row)), row]));
    const replaced: Cells[] = [];
    const deleted: Cells[] = [];
    for (const [id, { key, steps }] of this.#changes) {
      const row = steps.reduce<Row | null>((current, step) => step(current), before.get(id) ?? null);
      if (row === null) deleted.push(key);
      else replaced.push(cellsOf(table, row));
    }
    if (replaced.length > 0) await db.insert(table, replaced, 'replace');
    if (deleted.length > 0) await db.delete(table, deleted);
  }

  #keyOf(row: Row): Cells {
    return this.#table.key.map(name => row[name] as string);
  }
}

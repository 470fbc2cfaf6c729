/** Turns the pages of a list into the rows of a spreadsheet. */

import { type Cell, type PageResponse, type RpcCall, utcText } from '../../../../explorer/module.ts';
import { type Fault, ok, type Result, unwrap } from '../../../../ledger/types/errors.ts';
import { fetchMasterNames, nameText } from './master-names.ts';

/** The name that master data gives to an id. */
export type NameOf = (id: string) => string | null;

export interface SheetColumn<T> {
  readonly name: string;
  /** Whether the cells contain decimal numbers. */
  readonly isNumber?: boolean;
  readonly cell: (row: T, nameOf: NameOf) => string | null;
}

export interface Spreadsheet<T, Row> {
  /** The name of the file, without extension. */
  readonly name: string;
  readonly columns: readonly SheetColumn<Row>[];
  /** A fault ends them. */
  readonly pages: AsyncIterable<Result<readonly T[], Fault>>;
  readonly rowsOf: (item: T) => readonly Row[];
  /** The ids whose names the cells of a row ask for. */
  readonly idsOf?: (row: Row) => readonly string[];
  /** Called after the last page. Returns the text of a last row that says what is missing; null if nothing is. */
  readonly missing?: () => string | null;
}

/** Writes all pages of a list to a spreadsheet. If one fails, the file is not completed: nobody would miss its rows. */
export async function spreadsheet<T, Row>(
  call: RpcCall,
  content: Spreadsheet<T, Row>,
): Promise<Result<PageResponse, Fault>> {
  // Read before the list, which may miss what is recorded meanwhile.
  const status = await call('chain_getStatus', {});
  if (!status.ok) return status;
  // The name of a sheet may not contain a colon.
  const title = `As of ${utcText(status.value.time).slice(0, 16).replace(':', '.')} UTC`;
  const sheet = { title, columns: content.columns.map(({ name }) => name), rows: cellsOf(call, content) };
  return ok({ type: 'spreadsheet', name: `${content.name}.xlsx`, sheet });
}

/** Rows whose names are fetched together. */
const BATCH_ROWS = 200;

function* batches<T, Row>(items: readonly T[], rowsOf: (item: T) => readonly Row[]): Generator<readonly Row[]> {
  let batch: Row[] = [];
  for (const item of items)
    for (const row of rowsOf(item)) {
      if (batch.push(row) < BATCH_ROWS) continue;
      yield batch;
      batch = [];
    }
  yield batch;
}

async function* cellsOf<T, Row>(
  call: RpcCall,
  { columns, pages, rowsOf, idsOf = () => [], missing }: Spreadsheet<T, Row>,
): AsyncGenerator<readonly Cell[], void> {
  for await (const page of pages)
    for (const rows of batches(unwrap(page), rowsOf)) {
      const names = unwrap(await fetchMasterNames(call, rows.flatMap(idsOf)));
      const nameOf: NameOf = id => (names.has(id) ? nameText(names.get(id)!) : null);
      for (const row of rows)
        yield columns.map(({ cell, isNumber }) => {
          const text = cell(row, nameOf);
          return isNumber && text !== null ? Number(text) : text;
        });
    }
  const remark = missing?.();
  if (remark) yield [remark];
}

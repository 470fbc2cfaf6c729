/**
 * Writes spreadsheets as Office Open XML workbooks (ECMA-376). In a CSV file, spreadsheet programs would drop the
 * leading zeros of a GTIN and read a lot such as `09-03` as a date.
 */

import { Readable } from 'node:stream';
import { writeXlsxStream } from 'hucre/xlsx';
import { printable } from '../../../explorer/html.ts';
import type { Cell, Sheet } from '../../../explorer/page-handler.ts';
import type { CallContext } from '../method.ts';

/** Spreadsheet programs report a file with longer text in a cell as damaged. */
const CELL_LENGTH_MAX = 32_767;
const CUT = '… (the rest does not fit into a cell)';

/** Rows that are made before anything is sent. Until then, a fault can still be the response. */
const ROWS_AHEAD = 500;

function cellValue(cell: Cell): Cell {
  if (typeof cell !== 'string') return cell;
  const text = cell.length > CELL_LENGTH_MAX ? cell.slice(0, CELL_LENGTH_MAX - CUT.length).toWellFormed() + CUT : cell;
  // Spreadsheet programs read `_x0041_` as `A`, unless its first underscore is escaped (ST_Xstring).
  return printable(text).replace(/_(?=x[0-9a-f]{1,4}_)/gi, '_x005F_');
}

/** Other work runs between the rows. */
async function* inSlices(rows: Sheet['rows'], context: CallContext): AsyncGenerator<Cell[], void> {
  const slices = context.scheduler.slicesOf('call');
  for await (const row of rows) {
    yield row.map(cellValue);
    while (slices.shouldYield()) await slices.nextSlice(context);
  }
}

/**
 * Streams a workbook while its rows are made. More rows than a sheet can have go on in the next. Throws the fault of an
 * early row; that of a later one breaks the stream off.
 */
export async function workbook({ title, columns, rows }: Sheet, context: CallContext): Promise<Readable> {
  const made = inSlices(rows, context);
  const ahead: Cell[][] = [];
  while (ahead.length < ROWS_AHEAD) {
    const { done, value } = await made.next();
    if (done) break;
    ahead.push(value);
  }
  async function* all(): AsyncGenerator<Cell[], void> {
    yield* ahead.splice(0);
    yield* made;
  }
  const options = { name: title, columns: columns.map(header => ({ header, width: 25 })), freezePane: { rows: 1 } };
  return Readable.from(writeXlsxStream(all(), options), { objectMode: false, highWaterMark: 0 });
}

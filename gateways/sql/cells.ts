/** Converts rows to values that both databases accept, whatever members have put into the ledger, and back. */

import type { ColumnType, Row, Table } from '../../client/module-tables.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';

export type Cell = string | number | Bytes | null;
/** In the order of the table's columns, or of its key. */
export type Cells = readonly Cell[];

/** PostgreSQL has no NUL in texts, and SQLite's functions end a text at it. */
const storable = (text: string): string => text.toWellFormed().replaceAll('\0', '\uFFFD');

/** Finds NUL and lone surrogates. Pairs and other escapes are matched so that they stay as they are, like `\\u0000`. */
const ESCAPE = /\\(?:ud[89ab]..\\ud[c-f]..|(u0000|ud[89a-f]..)|.)/gi;

/** One such escape would make every query fail that reads its column as JSON. */
const storableJson = (json: string): string =>
  json.includes('\\u') ? json.replace(ESCAPE, (whole, refused) => (refused ? '\uFFFD' : whole)) : json;

/** Finds numbers with an exponent of five digits or more. Strings are matched so that they stay as they are. */
const HUGE_EXPONENT = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.]*e[+-]?0*[1-9]\d{4,})/gi;

/** So would a number beyond the range of PostgreSQL's `numeric`. It becomes a string. */
const storableJsonText = (json: string): string =>
  storableJson(json).replace(HUGE_EXPONENT, (whole, number) => (number ? `"${number}"` : whole));

const asIs = <T>(value: T): T => value;

const CONVERSIONS: Readonly<
  Record<ColumnType, readonly [write: (value: never) => Cell, read: (cell: never) => unknown]>
> = {
  integer: [asIs, Number],
  amount: [String, BigInt],
  decimal: [asIs, asIs],
  boolean: [Number, Boolean],
  text: [storable, asIs],
  bytes: [asIs, asIs],
  time: [asIs, (cell: string | Date) => new Date(cell).toISOString()],
  json: [
    (value: object) => storableJson(JSON.stringify(value)),
    (cell: string | object) => (typeof cell === 'string' ? JSON.parse(cell) : cell),
  ],
  'json text': [storableJsonText, asIs],
};

export function cellsOf({ columns }: Table, row: Row): Cells {
  const cells: Cell[] = [];
  for (const name in columns) {
    const value = row[name];
    cells.push(value === null ? null : CONVERSIONS[columns[name]![0]][0](value as never));
  }
  return cells;
}

/** Converts a row as the driver of either database returns it. */
export const rowOf = ({ columns }: Table, stored: Readonly<Record<string, unknown>>): Row =>
  Object.fromEntries(
    Object.entries(columns).map(([name, [type]]) => [
      name,
      stored[name] === null ? null : CONVERSIONS[type][1](stored[name] as never),
    ]),
  ) as Row;

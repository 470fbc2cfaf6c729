/** How a module declares a table of the export. app/tables.ts lists these declarations. */

import type { Genesis } from '../ledger/genesis/genesis.ts';
import type { Bytes } from '../ledger/types/bytes.ts';
import type { Fault, Result } from '../ledger/types/errors.ts';
import type { MethodName, Methods, Receipt, RecordedTransaction } from './api.ts';
import type { FullBlock } from './reading/block-stream.ts';

interface Values {
  readonly integer: number;
  /** In base units. */
  readonly amount: bigint;
  /** Digits, with a point if it has a fraction. */
  readonly decimal: string;
  readonly boolean: boolean;
  readonly text: string;
  readonly bytes: Bytes;
  /** RFC 3339 in UTC, with milliseconds. */
  readonly time: string;
  readonly json: object;
  /** Valid JSON whose spelling is kept. */
  readonly 'json text': string;
}

export type ColumnType = keyof Values;
export type Column = readonly [type: ColumnType, text: string, nullable?: 'or null'];
export type Columns = Readonly<Record<string, Column>>;

export type Row<C extends Columns = Columns> = {
  readonly [Name in keyof C]: Values[C[Name][0]] | (C[Name] extends readonly [unknown, unknown] ? never : null);
};

/** What a block does to a table. Changes see all rows that were inserted. */
export interface Rows<C extends Columns = Columns> {
  /** Adds a row with a new key. This is the fastest. */
  insert(row: Row<C>): void;
  /** Adds a row, or replaces the one with its key. */
  put(row: Row<C>): void;
  /** `key` has the values of the key's columns. For `before` and the result, null means that there is no row. */
  change(key: readonly (string | number)[], next: (before: Row<C> | null) => Row<C> | null): void;
}

/** A final transaction, with its place. If it was refused, its receipt has no events. */
export interface Recorded {
  readonly height: number;
  readonly time: string;
  readonly index: number;
  readonly transaction: RecordedTransaction;
  readonly receipt: Receipt;
}

/** Calls a node that has the blocks in question, and waits for one if none answers. */
export type AskNode = <M extends MethodName>(
  method: M,
  params: Methods[M]['params'],
) => Promise<Result<Methods[M]['result'], Fault>>;

/** For rows that need what only a node's state tells. They can differ between exports, so say that in `text`. */
export interface LookUp<C extends Columns = Columns> {
  /** The columns for people. If no node has the blocks for a new version, the rows stay, and these become null. */
  readonly texts: readonly string[];
  wants(recorded: Recorded): boolean;
  /** Gets the wanted transactions of many blocks at once, before their rows are written. */
  fill(rows: Rows<C>, transactions: readonly Recorded[], call: AskNode): Promise<void>;
}

/** Without `lookUp`, its rows follow from the genesis and the blocks alone, so that every export has the same. */
export interface Table<C extends Columns = Columns> {
  readonly name: string;
  /**
   * Raise it with any change of columns, indexes or rows: databases then fill the table again. Users' queries rely on
   * the key and on the names and types of columns, so only add columns.
   */
  readonly version: number;
  readonly text: string;
  readonly columns: C;
  readonly key: readonly string[];
  /** Columns with an index. PostgreSQL refuses values of more than 2,700 bytes in these and in the key. */
  readonly indexed?: readonly string[];
  /** Called before block 0. */
  atGenesis?(rows: Rows<C>, genesis: Genesis): void;
  onBlock?(rows: Rows<C>, block: FullBlock): void;
  onTransaction?(rows: Rows<C>, recorded: Recorded, genesis: Genesis): void;
  readonly lookUp?: LookUp<C>;
  /** Set for a table of a {@link TableSource}. Its `version` is a digest of its layout, and has no order. */
  readonly declared?: {
    /** No earlier block changes it. */
    readonly firstHeight: number;
    /** By other version, the last block up to which that has the same rows, but for empty columns. */
    readonly sameUntil: ReadonlyMap<number, number>;
  };
}

/** Tables that the ledger itself declares. They can appear and change while an export runs. */
export interface TableSource {
  /** Its value changes before the first block that needs other tables. */
  readonly stateKey: string;
  /** `value` is that of the key, in base64. No table may have a name that is `taken`. */
  tablesOf(value: string | null, call: AskNode, taken: ReadonlySet<string>): Promise<readonly Table[]>;
}

/** Lets the compiler check rows against the columns. */
export const table = <const C extends Columns>(
  declared: Table<C> & { readonly key: readonly (keyof C)[]; readonly indexed?: readonly (keyof C)[] },
): Table => declared as Table;

/** The columns that say where a row comes from. */
export const PLACE = {
  height: ['integer', 'Of the block.'],
  transaction_index: ['integer', 'The place of the transaction in its block, from 0.'],
} as const;

/** The tables of a program's modules: those that are built in, and where to learn of the others. */
export interface ModuleTables {
  readonly tables: readonly Table[];
  readonly source?: TableSource;
}

/** The tables of the export to SQL. */

import type { Table, TableSource } from '../client/module-tables.ts';
import { ledgerTables } from '../gateways/sql/ledger-tables.ts';
import { evmTables } from './evm/tables.ts';
import { installedTables } from './installed/tables/index.ts';
import { kvTables } from './kv/tables.ts';
import { membersTables } from './members/tables.ts';
import { sourcesTables } from './sources/tables.ts';
import { supplyTables } from './supply/tables.ts';
import { tokensTables } from './tokens/tables.ts';

// biome-ignore format: one line for each module
export const TABLES: readonly Table[] = [
  ledgerTables,
  membersTables,
  tokensTables,
  kvTables,
  supplyTables,
  evmTables,
  sourcesTables,
].flat();

export const TABLE_SOURCE: TableSource = installedTables;

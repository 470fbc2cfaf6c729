/** The tables of the export to SQL. */

import type { ModuleTables, Table } from '../client/module-tables.ts';
import { ledgerTables } from '../gateways/sql/ledger-tables.ts';
import { evmTables } from '../modules/evm/tables.ts';
import { installedTables } from '../modules/installed/tables/index.ts';
import { kvTables } from '../modules/kv/tables.ts';
import { membersTables } from '../modules/members/tables.ts';
import { sourcesTables } from '../modules/sources/tables.ts';
import { supplyTables } from '../modules/supply/tables.ts';
import { tokensTables } from '../modules/tokens/tables.ts';

// biome-ignore format: one line for each module
const TABLES: readonly Table[] = [
  ledgerTables,
  membersTables,
  tokensTables,
  kvTables,
  supplyTables,
  evmTables,
  sourcesTables,
].flat();

export const MODULE_TABLES: ModuleTables = { tables: TABLES, source: installedTables };

/** Brings the tables of a database to the declared versions. None is dropped, so users' views and grants stay. */

import type { Table } from '../../client/module-tables.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { checkSameNetwork } from '../follower/follower.ts';
import { type Cursor, type Cursors, cursorTable, readCursors, writeCursors } from './cursors.ts';
import { type Database, nameList, quoted } from './database.ts';

export interface Migration {
  readonly tables: readonly Table[];
  readonly genesisId: string;
  /** Called before a table is begun. Throws if the ledger's history is not to be had: then nothing has changed. */
  checkHistory(): Promise<void>;
  /** The id of the block before a table's first one. Throws like `checkHistory` for the blocks from `height` on. */
  parentOf(height: number): Promise<string>;
}

export const indexName = (table: string, column: string): string => `${table}_by_${column}`;

/** Returns a cursor for each table. Those that are new, of another version or dropped begin before their first block. */
export const migrate = (db: Database, { tables, ...migration }: Migration): Promise<Cursors> =>
  db.transaction(async () => {
    const { genesisId } = migration;
    if ((await db.columnsOf(cursorTable)).length === 0) await create(db, cursorTable);
    const cursors = new Map(await readCursors(db, tables));
    const outdated = new Map<Table, readonly string[]>();
    for (const table of tables) {
      const cursor = cursors.get(table.name);
      const columns = await db.columnsOf(table);
      if (cursor) checkCursor(table, cursor, genesisId);
      else if (columns.length > 0) throw tableExists(table);
      await db.convert(table);
      if (columns.length === 0 || cursor?.version !== table.version) outdated.set(table, columns);
    }
    if (outdated.size === 0) return cursors;
    const current = tables.filter(table => !outdated.has(table)).map(({ name }) => cursors.get(name)!);
    const fixed = [...outdated.keys()].filter(({ declared }) => declared === undefined);
    const ofFixed = fixed.length === 0 ? null : await startOf(fixed, current, migration);
    for (const [table, columns] of outdated) {
      const { name, version, declared } = table;
      const cursor = cursors.get(name);
      if (columns.length > 0 && cursor && cursor.height <= (declared?.sameUntil.get(cursor.version) ?? -Infinity)) {
        await extend(db, table, columns);
        cursors.set(name, { ...cursor, version });
        continue;
      }
      if (columns.length > 0 && cursor && table.lookUp && ofFixed!.height >= 0) {
        const cleared = table.lookUp.texts.map(column => `${quoted(column)} = NULL`);
        await extend(db, table, columns);
        await db.execute(`UPDATE ${db.nameOf(table)} SET ${cleared.join(', ')}`);
        cursors.set(name, { ...cursor, version });
        continue;
      }
      const start = declared
        ? { height: declared.firstHeight - 1, block_id: await migration.parentOf(declared.firstHeight) }
        : ofFixed!;
      await (columns.length === 0 ? create(db, table) : emptyAndExtend(db, table, columns));
      for (const column of table.indexed ?? []) {
        const index = quoted(indexName(name, column));
        await db.execute(`CREATE INDEX IF NOT EXISTS ${index} ON ${db.nameOf(table)} (${quoted(column)})`);
      }
      cursors.set(name, { table_name: name, version, genesis_id: genesisId, ...start });
    }
    await writeCursors(db, cursors);
    return cursors;
  });

/** Tables that a node fills in are not complete anyway, so a lack of old blocks must not end an export that runs. */
async function startOf(
  outdated: readonly Table[],
  current: readonly Cursor[],
  { genesisId, checkHistory }: Omit<Migration, 'tables'>,
): Promise<Pick<Cursor, 'height' | 'block_id'>> {
  try {
    await checkHistory();
    return { height: -1, block_id: genesisId };
  } catch (error) {
    const [lowest] = current.toSorted((a, b) => a.height - b.height);
    const isPruned = error instanceof FaultError && error.code === 'PRUNED';
    if (!isPruned || lowest === undefined || outdated.some(({ lookUp }) => lookUp === undefined)) throw error;
    return { height: lowest.height, block_id: lowest.block_id };
  }
}

function create(db: Database, table: Table): Promise<void> {
  const columns = db.definitionsOf(table, Object.keys(table.columns));
  const body = `${columns.join(', ')}, PRIMARY KEY (${nameList(table.key)})`;
  return db.execute(`CREATE TABLE ${db.nameOf(table)} (${body}) ${db.optionsOf(table)}`);
}

async function emptyAndExtend(db: Database, table: Table, present: readonly string[]): Promise<void> {
  await db.execute(`DELETE FROM ${db.nameOf(table)}`);
  await extend(db, table, present);
}

async function extend(db: Database, table: Table, present: readonly string[]): Promise<void> {
  const missing = Object.keys(table.columns).filter(each => !present.includes(each));
  for (const definition of db.definitionsOf(table, missing))
    await db.execute(`ALTER TABLE ${db.nameOf(table)} ADD COLUMN ${definition}`);
}

function checkCursor({ name, version, declared }: Table, cursor: Cursor, genesisId: string): void {
  checkSameNetwork('the database', cursor.genesis_id, genesisId, 'export this one into another database or --schema');
  if (declared === undefined && cursor.version > version)
    throw new FaultError({
      code: 'SCHEMA_TOO_NEW',
      message: `the table ${name} has version ${cursor.version}, and this release only knows version ${version}`,
      hint: 'install the release that has filled the database, or a newer one',
    });
}

const tableExists = ({ name }: Table): FaultError =>
  new FaultError({
    code: 'TABLE_EXISTS',
    message: `the database has a table ${name} that the export has not created`,
    hint: 'rename it, or export into another database or --schema',
  });

/** The tables that installed modules declare. */
import type { AskNode, Table, TableSource } from '../../../client/module-tables.ts';
import { declaredVersions } from '../../../client/reading/declarations.ts';
import { decodeEntry } from '../../../client/reading/state-reader.ts';
import { activeModules } from '../../../ledger/system/validators/module-change.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { historyOf, layoutIn, versionOf } from './history.ts';
import { tableName } from './names.ts';
import { rowsOf } from './rows.ts';

async function tablesOfModule(call: AskNode, module: string, taken: ReadonlySet<string>): Promise<Table[]> {
  const known = unwrap(await call('module_get', { name: module }));
  const { declarations } = known;
  if (declarations === null)
    throw new FaultError({
      code: 'MODULE_NOT_INSTALLED',
      message: `the node lacks the bundle of the module ${module}, which declares its tables`,
      hint: 'install it there, or give another node in --rpc',
    });
  if (declarations.tables.length === 0) return [];
  const versions = unwrap(await declaredVersions(call, known, known.versions));
  return declarations.tables.map(({ name, text }) => {
    const layout = layoutIn(declarations, name)!;
    return {
      name: tableName(module, name, taken),
      version: versionOf(layout),
      text,
      declared: historyOf(name, layout, versions),
      ...rowsOf(layout),
    };
  });
}

export const installedTables: TableSource = {
  stateKey: activeModules.path(),
  async tablesOf(value, call, taken) {
    const tables: Table[] = [];
    for (const { name } of decodeEntry(activeModules, value) ?? [])
      tables.push(...(await tablesOfModule(call, name, taken)));
    return tables;
  },
};

/** The reference of the tables that the export writes. */

import { MODULE_TABLES } from '../../app/tables.ts';
import type { Table } from '../../client/module-tables.ts';
import { cursorTable } from '../../gateways/sql/cursors.ts';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const blocksOf = ({ name, text, columns, key, indexed = [] }: Table): string[] => [
  `## ${name}`,
  text,
  table(
    ['column', 'type', 'description'],
    Object.entries(columns).map(([column, [type, text, nullable]]) => [
      code(column),
      nullable ? `${type} or null` : type,
      text,
    ]),
  ),
  `Key: ${key.map(code).join(', ')}.${indexed.length > 0 ? ` Indexed: ${indexed.map(code).join(', ')}.` : ''}`,
];

export const files = (): GeneratedFiles => ({
  'docs/reference/sql.md': page('Tables of the export', 'the declarations in app/tables.ts', [
    `[The export](../../gateways/sql/README.md) writes these tables, with [these types](../../gateways/sql/README.md#types).
\`height\` and \`transaction_index\` join a row to \`transactions\`.`,
    ...[...MODULE_TABLES.tables, cursorTable].flatMap(blocksOf),
  ]),
});

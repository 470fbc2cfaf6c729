/** Copies what the modules declare as plain data to the folders below them. */
import { MODULE_CLIENTS } from '../../app/client.ts';
import { MODULES } from '../../app/rules.ts';
import { MODULE_SETTINGS } from '../../app/settings.ts';
import { COMMON_REFUSALS, INSTALLED_REFUSALS, type LedgerModule } from '../../ledger/module/module.ts';
import { type Shape, shapeOf } from '../../ledger/types/shape.ts';
import type { GeneratedFiles } from '../main.ts';

type Row = readonly [key: string, value: unknown];

const HEADER = `// Written by \`npm run generate\` from the declarations of the modules.
// biome-ignore-all format: generated
`;

function meaningsIn(shape: Shape, field = ''): Row[] {
  if (shape.meaning !== undefined) return [[field, shape.meaning]];
  if ('item' in shape) return meaningsIn(shape.item, field);
  if (shape.type === 'struct') return Object.entries(shape.fields).flatMap(([name, inner]) => meaningsIn(inner, name));
  return shape.type === 'union' ? Object.values(shape.variants).flatMap(variant => meaningsIn(variant.shape)) : [];
}

function meaningsOf({ name, operations, state, events }: LedgerModule): Row[] {
  const codecs = [...operations.map(({ schema }) => schema), ...Object.values(state).map(({ entry }) => entry.codec)];
  return [...codecs.flatMap(codec => meaningsIn(shapeOf(codec))), ...Object.values(events).flatMap(Object.entries)]
    .filter(([, meaning]) => meaning === 'time' || meaning === 'amount')
    .map(([field, meaning]) => [`${name}.${field}`, meaning]);
}

/** Of two rows with the same key, the later one counts. */
function table(name: string, type: string, rows: readonly Row[]): string {
  const lines = [...new Map(rows)].map(row => `  ${JSON.stringify(row)},\n`);
  return `export const ${name}: ReadonlyMap<string, ${type}> = new Map([\n${lines.join('')}]);`;
}

function clientTables(): string {
  const declaring: readonly Pick<LedgerModule, 'refusals' | 'reasons'>[] = [
    ...MODULES,
    { refusals: COMMON_REFUSALS },
    { refusals: INSTALLED_REFUSALS },
  ];
  const texts = declaring.flatMap(({ refusals, reasons = {} }) => [
    ...Object.entries(refusals).map(([code, { text }]): Row => [code, text]),
    ...Object.entries(reasons),
  ]);
  const refusals = [...new Map(declaring.flatMap(({ refusals }) => Object.entries(refusals)))];
  const concerns = refusals.flatMap(([code, { meaning }]): Row[] => (meaning ? [[code, meaning]] : []));
  const handWritten = MODULE_CLIENTS.flatMap(({ meanings = {} }) => Object.entries(meanings));
  const changes = MODULE_CLIENTS.flatMap(({ holdingChanges = {} }) => Object.entries(holdingChanges));
  return `${HEADER}// With these copies, a page in a browser can explain a receipt without the rules of every module.
import type { Meaning } from '../ledger/types/shape.ts';
import type { HoldingChange } from './module.ts';

${table('REFUSAL_TEXTS', 'string', texts)}

${table('REFUSAL_MEANINGS', 'Meaning', concerns)}

${table('FIELD_MEANINGS', 'Meaning', [...handWritten, ...MODULES.flatMap(meaningsOf)])}

${table('HOLDING_CHANGES', 'readonly HoldingChange[]', changes)}
`;
}

export const files = (): GeneratedFiles => ({
  'client/declared.ts': clientTables(),
  'node/home/module-settings.ts': `${HEADER}\nexport const MODULE_SETTINGS = ${JSON.stringify(MODULE_SETTINGS)} as const;\n`,
});

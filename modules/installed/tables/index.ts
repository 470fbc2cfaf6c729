/** The tables that installed modules declare, and which blocks each needs, so that an export reads few again. */
import { sha256Hex } from '#crypto';
import type { ModuleDeclarations, ReceiptEvent } from '../../../client/api.ts';
import {
  type AskNode,
  type Column,
  type ColumnType,
  PLACE,
  type Row,
  type Table,
  type TableSource,
} from '../../../client/module-tables.ts';
import { type DeclaredVersion, declaredVersions } from '../../../client/reading/declarations.ts';
import { decodeEntry } from '../../../client/reading/state-reader.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { activeModules } from '../../../ledger/system/validators/module-change.ts';
import { compareText, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { ATTRIBUTE_FORMS } from '../rules/attributes.ts';
import { columnsOf, type DeclaredTable } from '../rules/declarations.ts';
import { columnName, tableName } from './names.ts';

/** A declared table, with the types of the attributes of its events. */
export interface Layout extends Pick<DeclaredTable, 'key' | 'events' | 'deletedBy'> {
  readonly types: Readonly<Record<string, string>>;
}

const COLUMN_TYPES: Readonly<Record<string, ColumnType>> = {
  number: 'integer',
  height: 'integer',
  time: 'time',
  amount: 'amount',
};

const EVENT_PLACE = { ...PLACE, event_index: ['integer', 'The place of the event in the receipt, from 0.'] } as const;

/** The attributes of a key cannot be the primary one: they can be empty, or too long for an index. */
const KEY = '_key';

/** Before its event was part of the table, an attribute may have had another type. Such a value is none of this one. */
function cellOf(type: ColumnType, text: string): Row[string] {
  if (text === '') return null;
  if (type === 'text') return text;
  if (type === 'amount') return ATTRIBUTE_FORMS.amount!(text) ? BigInt(text) : null;
  if (type === 'time') return ATTRIBUTE_FORMS.time!(text) ? formatTimestamp(Number(text)) : null;
  return ATTRIBUTE_FORMS.number!(text) ? Number(text) : null;
}

function rowsOf({ key, events, deletedBy, types }: Layout): Pick<Table, 'columns' | 'key' | 'onTransaction'> {
  const own = Object.entries(types).map(([attribute, type]) => ({
    attribute,
    name: columnName(attribute),
    type: COLUMN_TYPES[type] ?? 'text',
  }));
  const empty: Row = Object.fromEntries(own.map(({ name }) => [name, null]));
  const cellsIn = ({ attributes }: ReceiptEvent): Row =>
    Object.fromEntries(
      own.flatMap(({ attribute, name, type }) =>
        Object.hasOwn(attributes, attribute) ? [[name, cellOf(type, attributes[attribute]!)]] : [],
      ),
    );
  const keyIn = ({ attributes }: ReceiptEvent): string =>
    sha256Hex(utf8(JSON.stringify(key.map(attribute => attributes[attribute] ?? ''))));
  return {
    columns: {
      ...Object.fromEntries(own.map(({ name, type }): [string, Column] => [name, [type, '', 'or null']])),
      ...EVENT_PLACE,
      ...(key.length > 0 && { [KEY]: ['text', 'A hash of the attributes of the key.'] as const }),
    },
    key: key.length > 0 ? [KEY] : Object.keys(EVENT_PLACE),
    onTransaction(rows, { height, index, receipt }) {
      for (const [at, event] of receipt.events.entries()) {
        if (deletedBy.includes(event.kind)) rows.change([keyIn(event)], () => null);
        if (!events.includes(event.kind)) continue;
        const cells = { ...cellsIn(event), height, transaction_index: index, event_index: at };
        if (key.length === 0) rows.insert({ ...empty, ...cells });
        else {
          const id = keyIn(event);
          rows.change([id], before => ({ ...(before ?? empty), ...cells, [KEY]: id }));
        }
      }
    },
  };
}

/** So that it is a safe integer. */
const VERSION_DIGITS = 13;

function layoutIn(declarations: ModuleDeclarations, name: string): Layout | null {
  const table = declarations.tables.find(each => each.name === name);
  return table === undefined ? null : { ...table, types: columnsOf(table, declarations) };
}

/** It needs no earlier bundle, so it is the same whichever node is asked. */
function versionOf({ key, events, deletedBy, types }: Layout): number {
  const columns = Object.entries(types).map(String);
  const text = JSON.stringify([key, ...[events, deletedBy, columns].map(names => names.toSorted(compareText))]);
  return Number.parseInt(sha256Hex(utf8(text)).slice(0, VERSION_DIGITS), 16);
}

/** What a layout makes of the events that one version emits. */
function effectOf({ key, events, deletedBy, types }: Layout, emitting: ModuleDeclarations): string {
  const effects = Object.entries(emitting.events).map(([kind, attributes]) =>
    events.includes(kind) ? Object.keys(attributes).map(name => types[name]) : deletedBy.includes(kind),
  );
  return JSON.stringify([key, effects]);
}

/** `versions` are those that have come into force, the oldest first. One that the node lacks may have emitted anything. */
function historyOf(name: string, layout: Layout, versions: readonly DeclaredVersion[]): NonNullable<Table['declared']> {
  const kinds = [...layout.events, ...layout.deletedBy];
  const first = versions.find(
    ({ declarations }) => declarations === null || kinds.some(kind => Object.hasOwn(declarations.events, kind)),
  )!;
  const sameUntil = new Map<number, number>();
  for (const { declarations } of versions) {
    const earlier = declarations && layoutIn(declarations, name);
    if (earlier === null || sameUntil.has(versionOf(earlier))) continue;
    const differing = versions.find(
      ({ declarations: emitting }) => emitting === null || effectOf(earlier, emitting) !== effectOf(layout, emitting),
    );
    sameUntil.set(versionOf(earlier), (differing?.from ?? Number.POSITIVE_INFINITY) - 1);
  }
  return { firstHeight: first.from, sameUntil };
}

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

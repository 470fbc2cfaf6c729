/** The columns of a declared table, and what events do to its rows. */
import { sha256Hex } from '#crypto';
import type { ReceiptEvent } from '../../../client/api.ts';
import { type Column, type ColumnType, PLACE, type Row, type Table } from '../../../client/module-tables.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { ATTRIBUTE_FORMS } from '../rules/attributes.ts';
import type { DeclaredTable } from '../rules/declarations.ts';
import { columnName } from './names.ts';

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

export function rowsOf({ key, events, deletedBy, types }: Layout): Pick<Table, 'columns' | 'key' | 'onTransaction'> {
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

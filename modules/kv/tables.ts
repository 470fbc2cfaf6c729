import { PLACE, type Table, table } from '../../client/module-tables.ts';
import { decodePrintable } from '../../client/text/printable-text.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { decodeResponseBase64 } from '../../client/transactions/transaction-file.ts';
import { changesOf } from './client/changes.ts';

const values = table({
  name: 'kv_values',
  version: 1,
  text:
    'The present value of each key, with the transaction that wrote it. An expired one stays until its key is ' +
    'deleted or written again.',
  columns: {
    key: ['text', ''],
    value: ['bytes', ''],
    value_text: [
      'text',
      'Null unless it is UTF-8 without control characters, but for tabs and line breaks.',
      'or null',
    ],
    revision: ['integer', 'Of its last change.'],
    created_revision: ['integer', 'At which its member took the key: the fencing token of a lock.'],
    expires: ['time', 'After this it counts as absent, unless it is an idempotency key.', 'or null'],
    ...PLACE,
  },
  key: ['key'],
  onTransaction(rows, { height, index, transaction, receipt }) {
    for (const [{ payload }, { kind, attributes }] of changesOf(transaction.operations, receipt.events)) {
      const { key, revision, created, until } = attributes;
      if (kind === 'kv.deleted') {
        rows.change([key!], () => null);
        continue;
      }
      const value = decodeResponseBase64((payload as { readonly value: string }).value);
      rows.put({
        key: key!,
        value,
        value_text: decodePrintable(value),
        revision: Number(revision),
        created_revision: Number(created),
        expires: until ? formatTimestamp(Number(until)) : null,
        height,
        transaction_index: index,
      });
    }
  },
});

export const kvTables: readonly Table[] = [values];

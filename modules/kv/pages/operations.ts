/** Describes operations on keys. Writing a value that expires, on condition that the key has none, takes a lock. */

import { decodeName } from '../../../client/idempotency/name.ts';
import { fromBase64 } from '../../../client/transactions/transaction-file.ts';
import { described, exactDuration, type Html, html, type OperationDescriptions } from '../../../explorer/module.ts';
import { isIdempotencyEntry, parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { type Condition, TTL_MS_MAX } from '../../../ledger/system/kv/key-value.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { keyLink } from './links.ts';
import { valueText } from './value.ts';

interface Put {
  readonly key: string;
  readonly value: string;
  readonly ttlMs: number | null;
  readonly condition: Condition | null;
}

/**
 * Whether this write is the idempotency key of its transaction, in the form that `once` writes. It prevents
 * the other operations of the transaction from being executed twice.
 */
const isIdempotencyKey = (put: Put): boolean =>
  put.condition?.type === 'absent' &&
  (put.ttlMs === null || put.ttlMs === TTL_MS_MAX) &&
  typeof put.key === 'string' &&
  isIdempotencyEntry(put.key, fromBase64(put.value) ?? EMPTY);

function putWords(put: Put): Html {
  const { key, ttlMs, condition } = put;
  if (isIdempotencyKey(put)) return html`Reference that prevents duplicates: ${keyLink(key)}`;
  if (ttlMs === null) return html`Value for the key ${keyLink(key)}${onlyIf(condition)}`;
  if (condition?.type === 'absent')
    return html`Lock on the key ${keyLink(key)} for ${exactDuration(ttlMs)}, if it is free`;
  return html`Lease of the key ${keyLink(key)} for ${exactDuration(ttlMs)}${onlyIf(condition)}`;
}

function conditionWords(condition: Condition): string {
  switch (condition.type) {
    case 'absent':
      return 'it has no value';
    case 'created':
      return `it was created at revision ${condition.revision}`;
    case 'changed':
      return `it has not changed since revision ${condition.revision}`;
  }
}

const onlyIf = (condition: Condition | null): string | null => condition && `, if ${conditionWords(condition)}`;

/** The reference that an idempotency key contains, with a link to what was done under it. */
const referenceLink = (put: Put): Html | null =>
  isIdempotencyKey(put) ? keyLink(put.key, decodeName(parseIdempotencyKey(put.key)!)) : null;

export const operations: OperationDescriptions = {
  'kv.put': described<Put>(putWords, {
    facts: ({ value }) => [['Value', valueText(value)]],
    isAuxiliary: isIdempotencyKey,
    reference: referenceLink,
    duplicateCode: 'CONDITION_FAILED',
  }),
  'kv.delete': described<{ key: string; condition: Condition | null }>(
    ({ key, condition }) => html`Deletion of the key ${keyLink(key)}${onlyIf(condition)}`,
  ),
  'kv.check': described<{ key: string; condition: Condition }>(
    ({ key, condition }) => html`Condition on the key ${keyLink(key)}: ${conditionWords(condition)}`,
    { isAuxiliary: () => true },
  ),
};

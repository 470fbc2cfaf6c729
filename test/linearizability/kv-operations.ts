/** Random key-value operations of clients, and their encoding as operations of the ledger. */
import { below, type Rng } from '../../consensus/rng.ts';
import { check } from '../../ledger/system/kv/check.ts';
import { remove } from '../../ledger/system/kv/delete.ts';
import type { Condition } from '../../ledger/system/kv/key-value.ts';
import { put } from '../../ledger/system/kv/put.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { KvOperation } from './kv-model.ts';

const KEYS = ['a', 'b', 'c'];
const VALUES = 1_000_000;

export const anyKey = (draw: Rng): string => KEYS[below(draw, KEYS.length)]!;

/**
 * Random operations for one transaction. `seen` is the revision in which `key` was last changed, as far as the client
 * knows, or 0 if the key did not exist.
 */
export function anyOperations(draw: Rng, key: string, seen: number, ttlMsMax: Millis): KvOperation[] {
  const value = String(below(draw, VALUES));
  const ttlMs = below(draw, 3) === 0 ? 1 + below(draw, ttlMsMax) : null;
  const asSeen: Condition = seen === 0 ? { type: 'absent' } : { type: 'changed', revision: seen };
  const condition = below(draw, 2) === 0 ? asSeen : null;
  switch (below(draw, 5)) {
    case 0:
      return [{ kind: 'delete', key, condition }];
    case 1:
      return [
        { kind: 'check', key, condition: asSeen },
        { kind: 'put', key: anyKey(draw), value, ttlMs, condition: null },
      ];
    default:
      return [{ kind: 'put', key, value, ttlMs, condition }];
  }
}

export function encodeOperation(operation: KvOperation): Operation {
  const { key, condition } = operation;
  switch (operation.kind) {
    case 'check':
      return { kind: check.kind, payload: encode(check.schema, { key, condition: operation.condition }) };
    case 'delete':
      return { kind: remove.kind, payload: encode(remove.schema, { key, condition }) };
    case 'put': {
      const { value, ttlMs } = operation;
      return { kind: put.kind, payload: encode(put.schema, { key, value: utf8(value), ttlMs, condition }) };
    }
  }
}

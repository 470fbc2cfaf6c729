/** What applications import as `quorate/kv`. */

export { once, onceKey, onceValue } from '../../../client/idempotency/idempotency.ts';
export { decodeName } from '../../../client/idempotency/name.ts';
export { check } from '../../../ledger/system/kv/check.ts';
export { remove } from '../../../ledger/system/kv/delete.ts';
export { type Condition, isKey } from '../../../ledger/system/kv/key-value.ts';
export { put } from '../../../ledger/system/kv/put.ts';
export { followKeys } from './key-stream.ts';
export { acquireLock, tryAcquireLock } from './lock.ts';

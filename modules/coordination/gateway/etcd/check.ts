/** What makes a transaction invalid, whatever the keys hold. The checks have etcd's order. */
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from '../../rules/records.ts';
import { TXN_STEPS_MAX } from '../../rules/txn.ts';
import { etcdError } from './errors.ts';
import { checkRange } from './range.ts';
import type { Compare, Keys, PutRequest, RangeRequest, Step, TxnRequest } from './schema.ts';

/** Bounds the comparison of each put with all deletions. */
const WRITES_MAX = 1_024;

/** Of all branches. */
export interface Contents {
  readonly comparisons: Compare[];
  readonly ranges: RangeRequest[];
  readonly puts: PutRequest[];
  writes: number;
  nested: number;
}

function checkSizes({ key, range_end: end }: Keys, value: Bytes = EMPTY): void {
  if (key.length === 0) throw etcdError('EMPTY_KEY');
  if (Math.max(key.length, end.length) > KEY_BYTES_MAX || value.length > VALUE_BYTES_MAX) throw etcdError('TOO_LARGE');
}

function checkStep(step: Step, stepsMax: number, found: Contents): void {
  const { request_range: range, request_put: put, request_delete_range: deletion, request_txn: inner } = step;
  if (put) {
    checkSizes({ key: put.key, range_end: EMPTY }, put.value);
    if (put.ignore_value && put.value.length > 0) throw etcdError('VALUE_PROVIDED');
    if (put.ignore_lease && put.lease !== '0') throw etcdError('LEASE_PROVIDED');
    found.puts.push(put);
    found.writes++;
  } else if (deletion) {
    checkSizes(deletion);
    found.writes++;
  } else if (inner) {
    found.nested++;
    checkBranches(inner, stepsMax, found);
  } else if (range) {
    checkRange(range);
    found.ranges.push(range);
  } else throw etcdError('NO_KEY');
  if (found.writes > WRITES_MAX || found.nested > TXN_STEPS_MAX) throw etcdError('TOO_MANY_STEPS');
}

function checkBranches({ compare, success, failure }: TxnRequest, stepsMax: number, found: Contents): void {
  const left = stepsMax - Math.max(compare.length, success.length, failure.length);
  if (left < 0) throw etcdError('TOO_MANY_STEPS');
  for (const each of compare) checkSizes(each, each.value);
  found.comparisons.push(...compare);
  for (const step of [...success, ...failure]) checkStep(step, left, found);
}

/** Keys are texts with a character for each byte, which have the order of the bytes. */
interface Writes {
  readonly puts: Set<string>;
  readonly deletions: (readonly [from: string, before: string])[];
}

const textOf = (key: Bytes): string => Buffer.from(key).toString('latin1');

/** As in etcd, a put conflicts with no deletion that is open-ended, or in a later nested transaction than its own. */
function checkOverlaps(steps: readonly Step[]): Writes {
  const writes: Writes = { puts: new Set(), deletions: [] };
  function addPut(key: string): void {
    if (writes.puts.has(key) || writes.deletions.some(([from, before]) => key >= from && key < before))
      throw etcdError('DUPLICATE_KEY');
    writes.puts.add(key);
  }
  for (const { key, range_end: end } of steps.flatMap(step => step.request_delete_range ?? []))
    writes.deletions.push([textOf(key), textOf(end) || `${textOf(key)}\0`]);
  for (const { success, failure } of steps.flatMap(step => step.request_txn ?? [])) {
    const yes = checkOverlaps(success);
    const no = checkOverlaps(failure);
    for (const key of new Set([...yes.puts, ...no.puts])) addPut(key);
    writes.deletions.push(...yes.deletions, ...no.deletions);
  }
  for (const { key } of steps.flatMap(step => step.request_put ?? [])) addPut(textOf(key));
  return writes;
}

export function checkTxn(request: TxnRequest): Readonly<Contents> {
  const found: Contents = { comparisons: [], ranges: [], puts: [], writes: 0, nested: 0 };
  checkBranches(request, TXN_STEPS_MAX, found);
  if (found.writes > 1) for (const steps of [request.success, request.failure]) checkOverlaps(steps);
  return found;
}

/** The conditional transactions of etcd. Reads are left out: a gateway answers them. */
import { weigh } from '../../../ledger/module/operation.ts';
import { type Bytes, compareBytes, compareText } from '../../../ledger/types/bytes.ts';
import { bool, list, oneOf, option, struct, type TypeOf, uint, union } from '../../../ledger/types/codec.ts';
import { type Draft, type KeyRange, type KeyView, recordsIn } from './draft.ts';
import { type KeyRecord, key, type LeaseId, leaseId, value } from './records.ts';
import { changesProblem, type DeclineCode, isFull, type Request, request } from './request.ts';
import type { Scope } from './state.ts';
import { commit, draftOf, viewOf } from './store.ts';

/** Of each list, as etcd's default. */
export const TXN_STEPS_MAX = 128;
const NO_LEASE = '0000000000000000';

const number = struct({ number: uint() });

export interface Comparison extends KeyRange {
  /** How the field of each key in the range must relate to the operand. */
  readonly relation: 'equal' | 'greater' | 'less' | 'unequal';
  readonly operand:
    | { readonly type: 'version' | 'created' | 'modified'; readonly number: number }
    | { readonly type: 'value'; readonly value: Bytes }
    | { readonly type: 'lease'; readonly lease: LeaseId | null };
}

const comparison = struct<Comparison>({
  key,
  end: key,
  relation: oneOf(['equal', 'greater', 'less', 'unequal'] as const),
  operand: union({
    version: [0, number],
    created: [1, number],
    modified: [2, number],
    value: [3, struct({ value })],
    lease: [4, struct({ lease: option(leaseId) })],
  }),
});

const step = union({
  /** A null value keeps the present one. */
  put: [0, struct({ key, value: option(value), lease: option(leaseId), keepsLease: bool })],
  delete: [1, struct({ key, end: key })],
  /** Runs one of `nested`. */
  txn: [2, struct({ index: uint(TXN_STEPS_MAX) })],
});
export type TxnStep = TypeOf<typeof step>;

const branchFields = {
  compare: list(comparison, TXN_STEPS_MAX),
  success: list(step, TXN_STEPS_MAX),
  failure: list(step, TXN_STEPS_MAX),
};
const branches = struct(branchFields);

export interface Branches {
  readonly compare: readonly Comparison[];
  readonly success: readonly TxnStep[];
  readonly failure: readonly TxnStep[];
}

function orderOf(record: KeyRecord | null, { operand }: Comparison): number {
  if (operand.type === 'value') return compareBytes(record!.value, operand.value);
  if (operand.type === 'lease') return compareText(record?.lease ?? NO_LEASE, operand.lease ?? NO_LEASE);
  return (record?.[operand.type] ?? 0) - operand.number;
}

/** A key that does not exist has no value, and zero in its other fields. */
export function holds(view: KeyView, of: Comparison): boolean {
  const records = recordsIn(view, of);
  if (records.length === 0 && of.operand.type === 'value') return false;
  return (records.length === 0 ? [null] : records).every(record => {
    const order = orderOf(record, of);
    return { equal: order === 0, greater: order > 0, less: order < 0, unequal: order !== 0 }[of.relation];
  });
}

/** Returns the records that it has replaced or deleted. */
export function write(draft: Draft, step: Exclude<TxnStep, { type: 'txn' }>): KeyRecord[] | DeclineCode {
  if (step.key.length === 0) return 'INVALID_REQUEST';
  if (step.type === 'delete') {
    const records = recordsIn(draft, step);
    for (const record of records) draft.delete(record.key);
    return records;
  }
  const before = draft.get(step.key);
  if (before === null && (step.value === null || step.keepsLease)) return 'NO_KEY';
  draft.put(step.key, step.value ?? before!.value, step.keepsLease ? before!.lease : step.lease);
  return before === null ? [] : [before];
}

/** All comparisons see the keys before the request. Each of `nested` can run once. */
function run(scope: Scope, draft: Draft, own: Branches, nested: (Branches | undefined)[]): DeclineCode | null {
  const view = viewOf(scope);
  for (const step of own.compare.every(each => holds(view, each)) ? own.success : own.failure) {
    if (step.type === 'txn') {
      const inner = nested[step.index];
      if (inner === undefined) return 'INVALID_REQUEST';
      nested[step.index] = undefined;
      const problem = run(scope, draft, inner, nested);
      if (problem !== null) return problem;
      continue;
    }
    if (step.type === 'put' && isFull(scope)) return 'NAMESPACE_FULL';
    // A range is merged with all changes so far.
    weigh(scope, step.type === 'delete' && step.end.length > 0 ? draft.changes.length : 1);
    const replaced = write(draft, step);
    if (typeof replaced === 'string') return replaced;
  }
  return null;
}

export const txn: Request<Branches & { readonly nested: readonly Branches[] }> = request({
  kind: 'coordination.txn',
  protocol: 'etcd',
  fields: { ...branchFields, nested: list(branches, TXN_STEPS_MAX) },
  run(scope, payload) {
    const draft = draftOf(scope);
    const code = run(scope, draft, payload, [...payload.nested]) ?? changesProblem(scope, draft.changes);
    if (code !== null) return { code };
    commit(scope, draft);
    return null;
  },
});

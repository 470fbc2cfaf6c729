/** Translates a valid transaction of etcd into that of the ledger. */
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Branches, Comparison, TxnStep } from '../../rules/txn.ts';
import { leaseIdOf, rangeOf } from './convert.ts';
import type { Compare, RangeRequest, Step, TxnRequest } from './schema.ts';

type Write = Exclude<TxnStep, { type: 'txn' }>;

const RELATIONS = ['equal', 'greater', 'less', 'unequal'] as const;
const NUMBERS = [
  ['version', 'version'],
  ['created', 'create_revision'],
  ['modified', 'mod_revision'],
] as const;
const VALUE = 3;
const LEASE = 4;

/** The ledger declines a request that comes to this step. */
const FAILING: TxnStep = { type: 'delete', key: EMPTY, end: EMPTY };

export function comparisonOf(compare: Compare): Comparison {
  const { key, range_end: end, target, value = EMPTY, lease = '0' } = compare;
  const relation = RELATIONS[compare.result] ?? 'equal';
  if (target === VALUE) return { key, end, relation, operand: { type: 'value', value } };
  if (target === LEASE) return { key, end, relation, operand: { type: 'lease', lease: leaseIdOf(lease) } };
  const [type, field] = NUMBERS[target] ?? NUMBERS[0];
  const number = Math.min(Number(compare[field] ?? 0), Number.MAX_SAFE_INTEGER);
  if (number >= 0) return { key, end, relation, operand: { type, number } };
  // The ledger has no negative numbers. Every field is above them, and below this one.
  const isTrue = relation === 'greater' || relation === 'unequal';
  return { key, end, relation: isTrue ? 'less' : 'equal', operand: { type, number: Number.MAX_SAFE_INTEGER } };
}

/** The ledger orders the ids of leases without their sign. */
export const ordersLeases = ({ target, result }: Compare): boolean =>
  target === LEASE && (RELATIONS[result] === 'greater' || RELATIONS[result] === 'less');

/** Null for a step that is no put and no deletion. */
export function writeOf({ request_put: put, request_delete_range: deletion }: Step): Write | null {
  if (put) {
    const value = put.ignore_value ? null : put.value;
    return { type: 'put', key: put.key, value, lease: leaseIdOf(put.lease), keepsLease: put.ignore_lease === true };
  }
  return deletion ? { type: 'delete', ...rangeOf(deletion) } : null;
}

/** Reads are left out, but a branch with one that `fails` changes nothing. */
export function translate(
  request: TxnRequest,
  fails: (range: RangeRequest) => boolean,
): Branches & { readonly nested: readonly Branches[] } {
  const nested: Branches[] = [];

  function stepOf(step: Step): TxnStep | [] {
    const write = writeOf(step);
    if (write !== null) return write;
    if (step.request_txn) return { type: 'txn', index: nested.push(branchesOf(step.request_txn)) - 1 };
    return fails(step.request_range!) ? FAILING : [];
  }

  function branchesOf({ compare, success, failure }: TxnRequest): Branches {
    return { compare: compare.map(comparisonOf), success: success.flatMap(stepOf), failure: failure.flatMap(stepOf) };
  }

  return { ...branchesOf(request), nested };
}

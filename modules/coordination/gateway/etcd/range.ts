/** Answers reads from the replica. */
import { compareBytes } from '../../../../ledger/types/bytes.ts';
import { type KeyView, recordsIn } from '../../rules/draft.ts';
import type { KeyRecord } from '../../rules/records.ts';
import type { Replica } from '../namespace/replica.ts';
import { keyValueOf, rangeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { RangeRequest } from './schema.ts';

const NO_ORDER = 0;
const DESCEND = 2;
/** By `sort_target`. */
const ORDERS: readonly ((a: KeyRecord, b: KeyRecord) => number)[] = [
  (a, b) => compareBytes(a.key, b.key),
  (a, b) => a.version - b.version,
  (a, b) => a.created - b.created,
  (a, b) => a.modified - b.modified,
  (a, b) => compareBytes(a.value, b.value),
];

export function checkRange({ key, sort_order, sort_target }: RangeRequest): void {
  if (key.length === 0) throw etcdError('EMPTY_KEY');
  if (ORDERS[sort_target] === undefined || sort_order < 0 || sort_order > DESCEND) throw etcdError('INVALID_SORT');
}

/** Why the keys cannot be read at the revision of a request; null if they can. */
export function revisionProblem({ head }: Replica, request: RangeRequest): string | null {
  const revision = Number(request.revision);
  if (revision > head.revision) return 'FUTURE_REVISION';
  return revision > 0 && revision < head.compacted ? 'REVISION_COMPACTED' : null;
}

/** The keys at the revision of a request; null if it names none. */
export const pastView = (replica: Replica, { revision }: RangeRequest): KeyView | null =>
  Number(revision) > 0 ? replica.at(Number(revision)) : null;

const isWithin = (revision: number, min: string, max: string): boolean =>
  (min === '0' || revision >= Number(min)) && (max === '0' || revision <= Number(max));

/** As in etcd, `count` is that of the whole range, whatever the filters. */
export function readRange(view: KeyView, request: RangeRequest) {
  const all = recordsIn(view, rangeOf(request));
  if (request.count_only) return { count: all.length };
  const limit = Number(request.limit) > 0 ? Number(request.limit) : all.length;
  const bounds = [
    request.min_create_revision,
    request.max_create_revision,
    request.min_mod_revision,
    request.max_mod_revision,
  ];
  // Without an order or a filter, etcd sorts only the keys up to the one after the limit.
  const isCut = request.sort_order === NO_ORDER && bounds.every(bound => bound === '0');
  const found = (isCut ? all.slice(0, limit + 1) : all).filter(
    ({ created, modified }) =>
      isWithin(created, request.min_create_revision, request.max_create_revision) &&
      isWithin(modified, request.min_mod_revision, request.max_mod_revision),
  );
  const order = ORDERS[request.sort_target]!;
  if (request.sort_order === DESCEND) found.sort((a, b) => order(b, a));
  else if (request.sort_target !== 0) found.sort(order);
  const kvs = found.slice(0, limit).map(record => keyValueOf(record, request.keys_only));
  return { kvs, more: found.length > limit, count: all.length };
}

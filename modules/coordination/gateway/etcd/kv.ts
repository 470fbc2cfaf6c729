/** The service KV. The ledger decides a write; running it again on the replica gives its response. */

import { status } from '@grpc/grpc-js';
import { compact } from '../../rules/compact.ts';
import { type Draft, type KeyView, recordsIn } from '../../rules/draft.ts';
import type { KeyRecord } from '../../rules/records.ts';
import { QUOTA_BYTES, sizeOf } from '../../rules/store.ts';
import { holds, txn, write } from '../../rules/txn.ts';
import type { Namespace } from '../namespace/namespace.ts';
import type { Replica } from '../namespace/replica.ts';
import type { Outcome } from '../namespace/writer.ts';
import { type Contents, checkTxn } from './check.ts';
import { headerAt, keyValueOf, leaseIdOf, leaseNumberOf, rangeOf } from './convert.ts';
import { applied, EtcdError, etcdError } from './errors.ts';
import { checkRange, pastView, readRange, revisionProblem } from './range.ts';
import type { PutRequest, RangeRequest, Step, TxnRequest } from './schema.ts';
import { isPlainSecret, plainSecret } from './secrets.ts';
import { comparisonOf, ordersLeases, translate, writeOf } from './translate.ts';

export interface TxnResponse {
  readonly header: Partial<ReturnType<typeof headerAt>>;
  readonly succeeded: boolean;
  readonly responses: readonly object[];
}

export async function range(namespace: Namespace, request: RangeRequest): Promise<object> {
  checkRange(request);
  if (!request.serializable || !namespace.follower.isRecent) await namespace.follower.sync();
  const { replica } = namespace;
  const problem = revisionProblem(replica, request);
  if (problem !== null) throw etcdError(problem);
  return { header: headerAt(replica.head.revision), ...readRange(pastView(replica, request) ?? replica.at(), request) };
}

const succeeds = ({ compare }: TxnRequest, before: KeyView): boolean =>
  compare.every(each => holds(before, comparisonOf(each)));

function replay(namespace: Namespace, request: TxnRequest, outcome: Outcome): TxnResponse {
  const { replica } = namespace;
  const draft: Draft = namespace.draftBefore(outcome);
  const before: KeyView = replica.at(outcome.before);
  // The revision whose data a step shows: a client that watches from the next one must miss nothing.
  const header = () => headerAt(draft.changes.length > 0 ? outcome.revision : outcome.before);

  function respond(step: Step): object {
    const { request_range: range, request_put: put, request_delete_range: deletion } = step;
    const own = writeOf(step);
    if (own === null) {
      if (step.request_txn) return { response_txn: run(step.request_txn) };
      return { response_range: { header: header(), ...readRange(pastView(replica, range!) ?? draft, range!) } };
    }
    const replaced = write(draft, own) as KeyRecord[];
    const earlier = (put ?? deletion)!.prev_kv ? replaced.map(record => keyValueOf(record)) : [];
    return put
      ? { response_put: { header: header(), prev_kv: earlier[0] } }
      : { response_delete_range: { header: header(), deleted: replaced.length, prev_kvs: earlier } };
  }

  function run(own: TxnRequest): TxnResponse {
    const succeeded = succeeds(own, before);
    return { header: {}, succeeded, responses: (succeeded ? own.success : own.failure).map(respond) };
  }

  return { ...run(request), header: headerAt(outcome.revision) };
}

/** Before the writes take effect. Many ranges could ask for many times the namespace. */
function checkReadSize(replica: Replica, ranges: readonly RangeRequest[]): void {
  let bytes = 0;
  for (const each of ranges) {
    for (const record of recordsIn(pastView(replica, each) ?? replica.at(), rangeOf(each)))
      bytes += sizeOf({ type: 'put', record });
    if (bytes > QUOTA_BYTES) throw etcdError('TOO_LARGE');
  }
}

/** The ledger records the whole request: also the comparisons, and the branch that is not taken. */
function checkForLedger({ puts, comparisons }: Readonly<Contents>): void {
  if ([...puts, ...comparisons].some(({ key, value }) => value && isPlainSecret(key, value))) throw plainSecret();
}

function checkOrderOfLeases({ leases }: Replica, { comparisons }: Readonly<Contents>): void {
  const operands = comparisons.filter(ordersLeases).map(({ lease = '0' }) => lease);
  if (operands.length > 0 && [...operands, ...[...leases.keys()].map(leaseNumberOf)].some(id => id.startsWith('-')))
    throw new EtcdError(status.UNIMPLEMENTED, 'a Quorate gateway compares negative ids of leases only for equality');
}

function* stepsTaken(request: TxnRequest, before: KeyView): Generator<Step, void> {
  for (const step of succeeds(request, before) ? request.success : request.failure)
    if (step.request_txn) yield* stepsTaken(step.request_txn, before);
    else yield step;
}

/** In the order in which etcd checks a put in a transaction. */
function problemsOf(
  { key, lease, ignore_value, ignore_lease }: PutRequest,
  before: KeyView,
  { leases }: Replica,
): readonly string[] {
  const id = leaseIdOf(lease);
  return [
    ...((ignore_value || ignore_lease) && before.get(key) === null ? ['NO_KEY'] : []),
    ...(id !== null && leases.get(id)?.freedAt !== null ? ['NO_LEASE'] : []),
  ];
}

export async function transact(namespace: Namespace, request: TxnRequest, isSingle = false): Promise<TxnResponse> {
  const contents = checkTxn(request);
  const { ranges } = contents;
  const isReadOnly = contents.writes === 0;
  if (!isReadOnly) checkForLedger(contents);
  const isLocal = contents.nested === 0 && ranges.length > 0 && ranges.every(({ serializable }) => serializable);
  const { follower } = namespace;
  if (isReadOnly ? !isLocal || !follower.isRecent : ranges.some(({ revision }) => Number(revision) > 0))
    await follower.sync();
  checkOrderOfLeases(namespace.replica, contents);
  const problems = new Map(ranges.map(each => [each, revisionProblem(namespace.replica, each)]));
  const fails = (each: RangeRequest): boolean => problems.get(each) !== null;
  if (ranges.length > 1)
    checkReadSize(
      namespace.replica,
      ranges.filter(each => !fails(each)),
    );
  const { revision } = namespace.replica.head;
  const outcome = isReadOnly
    ? { before: revision, revision, decline: null }
    : await namespace.send(txn, translate(request, fails));
  if (isReadOnly || outcome.decline !== null) {
    // etcd names the first step that fails, and the ledger has its own order.
    const before = namespace.replica.at(outcome.before);
    for (const { request_put: put, request_range: read } of stepsTaken(request, before)) {
      const problem = put
        ? problemsOf(put, before, namespace.replica).at(isSingle ? -1 : 0)
        : read && problems.get(read);
      if (problem) throw etcdError(problem);
    }
  }
  return replay(namespace, request, applied(outcome));
}

/** A put or a deletion by itself. */
export async function single(namespace: Namespace, step: Step): Promise<object> {
  const { responses } = await transact(namespace, { compare: [], success: [step], failure: [] }, true);
  return Object.values(responses[0]!)[0];
}

export async function compactTo(namespace: Namespace, request: { readonly revision: string }): Promise<object> {
  const revision = Math.min(Number(request.revision), Number.MAX_SAFE_INTEGER);
  if (revision < 0) throw etcdError('REVISION_COMPACTED');
  return { header: headerAt(applied(await namespace.send(compact, { revision })).revision) };
}

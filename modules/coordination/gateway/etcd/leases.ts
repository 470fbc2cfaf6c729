/** The service Lease. */
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { TTL_MS_MAX } from '../../rules/records.ts';
import type { Backend } from '../namespace/gateway.ts';
import { randomId } from '../namespace/keeper.ts';
import type { Stream } from './call.ts';
import { headerAt, headerOf, leaseIdOf, leaseNumberOf } from './convert.ts';
import { applied, etcdError } from './errors.ts';

/** In seconds, as in etcd. */
const TTL_MIN = 2;
/** Unanswered keep-alives of a stream. */
const KEEP_ALIVES_MAX = 10_000;

interface OfLease {
  readonly ID: string;
  readonly keys?: boolean;
}

export async function grantLease(backend: Backend, request: { readonly ID: string; readonly TTL: string }) {
  const id = leaseIdOf(request.ID) ?? randomId();
  const TTL = Math.max(TTL_MIN, Number(request.TTL));
  if (TTL * 1_000 > TTL_MS_MAX) throw etcdError('TTL_TOO_LARGE');
  const { revision } = applied(await backend.keeper.grant(id, TTL * 1_000, null));
  return { header: headerAt(revision), ID: leaseNumberOf(id), TTL };
}

export async function revokeLease({ keeper }: Backend, { ID }: OfLease): Promise<object> {
  const id = leaseIdOf(ID);
  if (id === null) throw etcdError('NO_LEASE');
  return { header: headerAt(applied(await keeper.revoke(id)).revision) };
}

/** A time to live of 0 tells the client that its lease has ended. */
async function keepAlive({ keeper, namespace }: Backend, { ID }: OfLease): Promise<object> {
  const id = leaseIdOf(ID) ?? '';
  // Another gateway may have granted it a moment ago.
  if (keeper.lease(id) === null) await namespace.follower.sync();
  while (keeper.lease(id) !== null && !(await keeper.keepAlive(id))) {
    const outcome = keeper.lease(id) && (await keeper.adopt(id, { isUrgent: true }));
    if (outcome !== null && outcome.decline?.code !== 'NO_LEASE') applied(outcome);
  }
  return { header: headerOf(namespace), ID, TTL: Math.floor((keeper.lease(id)?.ttlMs ?? 0) / 1_000) };
}

/** The keep-alives of a stream are for many leases, so one does not wait for another. */
export async function keepLeasesAlive(backend: Backend, stream: Stream<OfLease>): Promise<void> {
  const pending = new Set<Promise<unknown>>();
  const failure = Promise.withResolvers<never>();
  async function read(): Promise<void> {
    for await (const request of stream.requests) {
      const answer = keepAlive(backend, request).then(stream.send).catch(failure.reject);
      pending.add(answer);
      void answer.then(() => pending.delete(answer));
      await (pending.size < KEEP_ALIVES_MAX ? stream.drained() : Promise.all(pending));
    }
    await Promise.all(pending);
  }
  await Promise.race([failure.promise, read()]);
}

export async function timeToLive({ keeper, namespace }: Backend, { ID, keys }: OfLease): Promise<object> {
  await namespace.follower.sync();
  const id = leaseIdOf(ID) ?? '';
  const lease = keeper.lease(id);
  const header = headerOf(namespace);
  if (lease === null) return { header, ID, TTL: -1 };
  const attached = keys
    ? namespace.replica
        .at()
        .between(EMPTY, null)
        .filter(record => record.lease === id)
    : [];
  const TTL = Math.floor(keeper.remainingMs(lease) / 1_000);
  const grantedTTL = Math.floor(lease.ttlMs / 1_000);
  return { header, ID, TTL, grantedTTL, keys: attached.map(({ key }) => key) };
}

export async function listLeases({ keeper, namespace }: Backend): Promise<object> {
  await namespace.follower.sync();
  const live = [...namespace.replica.leases.keys()].filter(id => keeper.lease(id) !== null);
  return { header: headerOf(namespace), leases: live.map(id => ({ ID: leaseNumberOf(id) })) };
}

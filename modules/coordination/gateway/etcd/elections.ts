/** The services Lock and Election. They use the keys of the recipes in etcd's own client, so the two can be mixed. */
import { once } from 'node:events';
import { status } from '@grpc/grpc-js';
import { type Bytes, concatBytes, EMPTY, equalBytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { prefixRange, recordsIn } from '../../rules/draft.ts';
import type { KeyRecord } from '../../rules/records.ts';
import type { Backend } from '../namespace/gateway.ts';
import type { Namespace } from '../namespace/namespace.ts';
import type { Call, Stream } from './call.ts';
import { headerOf, keyValueOf, leaseIdOf } from './convert.ts';
import { EtcdError } from './errors.ts';
import { type TxnResponse, transact } from './kv.ts';
import { grantLease } from './leases.ts';
import type { Step, TxnRequest } from './schema.ts';

/** In seconds, for a request that names no lease. */
const DEFAULT_TTL = '60';
const EQUAL = 0;
const CREATE = 1;

interface Campaign {
  readonly name: Bytes;
  readonly lease: string;
  /** Null for a lock. */
  readonly value: Bytes | null;
}

interface LeaderKey {
  readonly key: Bytes;
  readonly rev: string;
  readonly lease: string;
}

interface Proclamation {
  readonly leader: LeaderKey | null;
  readonly value: Bytes;
}

const failure = (text: string): EtcdError => new EtcdError(status.UNKNOWN, text);
const folderOf = (name: Bytes): Bytes => concatBytes(name, utf8('/'));

/** Oldest first. */
const queueOf = ({ replica }: Namespace, name: Bytes): KeyRecord[] =>
  recordsIn(replica.at(), prefixRange(folderOf(name))).sort((a, b) => a.created - b.created);

/** In etcd these services are clients of KV, and pass its errors on without their codes. Trouble keeps its code. */
const run = (namespace: Namespace, request: TxnRequest): Promise<TxnResponse> =>
  transact(namespace, request).catch(error =>
    Promise.reject(error instanceof EtcdError ? failure(error.message) : error),
  );

/** Runs a step if a key was created at this revision; at 0 if it does not exist. */
const ifCreated = (namespace: Namespace, key: Bytes, revision: string, step: Step) =>
  run(namespace, {
    compare: [{ key, range_end: EMPTY, result: EQUAL, target: CREATE, create_revision: revision }],
    success: [step],
    failure: [],
  });

const deletionOf = (key: Bytes): Step => ({ request_delete_range: { key, range_end: EMPTY } });

/** Joins the queue, and returns once it is the first. Leaves it if the caller gives up. */
export async function campaign(backend: Backend, { name, value, lease: given }: Campaign, { signal }: Call) {
  const { namespace } = backend;
  const lease = given === '0' ? (await grantLease(backend, { ID: '0', TTL: DEFAULT_TTL })).ID : given;
  const key = concatBytes(folderOf(name), utf8(BigInt(lease).toString(16)));
  // Whoever is in the queue already keeps its place.
  const joined = await ifCreated(namespace, key, '0', { request_put: { key, value: value ?? EMPTY, lease } });
  const own = namespace.replica.at().get(key);
  if (!joined.succeeded && own !== null && value !== null && !equalBytes(own.value, value))
    await proclaim(namespace, { leader: { key, rev: String(own.created), lease }, value });
  const createdOf = (of: Bytes): number | undefined => namespace.replica.at().get(of)?.created;
  const rev = createdOf(key) ?? 0;
  try {
    for (;;) {
      signal.throwIfAborted();
      // With a lock-delay, the key outlasts its lease.
      if (createdOf(key) !== rev || backend.keeper.lease(leaseIdOf(lease)!) === null)
        throw failure('mutex: session is expired');
      const ahead = queueOf(namespace, name).findLast(({ created }) => created < rev);
      if (ahead === undefined) return { header: joined.header, key, leader: { name, key, rev, lease } };
      while (createdOf(ahead.key) === ahead.created && createdOf(key) === rev)
        await once(namespace.follower, 'update', { signal });
    }
  } catch (error) {
    if (signal.aborted) await ifCreated(namespace, key, String(rev), deletionOf(key));
    throw error;
  }
}

/** Its header has the revision at which the lock was taken, which clients use as a fencing token. */
export async function lock(backend: Backend, request: Campaign, call: Call): Promise<object> {
  const { key } = await campaign(backend, { ...request, value: null }, call);
  return { header: headerOf(backend.namespace), key };
}

export const unlock = (namespace: Namespace, { key }: { readonly key: Bytes }): Promise<object> =>
  run(namespace, { compare: [], success: [deletionOf(key)], failure: [] });

function leaderIn({ leader }: Proclamation): LeaderKey {
  if (leader === null) throw failure('"leader" field must be provided');
  return leader;
}

export async function proclaim(namespace: Namespace, request: Proclamation): Promise<object> {
  const { key, rev, lease } = leaderIn(request);
  const response = await ifCreated(namespace, key, rev, { request_put: { key, value: request.value, lease } });
  if (!response.succeeded) throw failure('election: not leader');
  return response;
}

export async function resign(namespace: Namespace, request: Proclamation): Promise<object> {
  const { key, rev } = leaderIn(request);
  return ifCreated(namespace, key, rev, deletionOf(key));
}

export async function leader(namespace: Namespace, { name }: Campaign): Promise<object> {
  await namespace.follower.sync();
  const [first] = queueOf(namespace, name);
  if (first === undefined) throw failure('election: no leader');
  return { header: headerOf(namespace), kv: keyValueOf(first) };
}

/** Sends the leader whenever it or its value has changed. A client that is slow misses some. */
export async function observe(
  namespace: Namespace,
  { requests, send, drained, signal }: Stream<Campaign>,
): Promise<void> {
  for await (const { name } of requests) {
    await namespace.follower.sync();
    for (let sent: KeyRecord | undefined; ;) {
      const [first] = queueOf(namespace, name);
      if (first !== undefined && first !== sent) send({ header: headerOf(namespace), kv: keyValueOf(first) });
      sent = first;
      await (drained() ?? once(namespace.follower, 'update', { signal }));
      signal.throwIfAborted();
    }
  }
}

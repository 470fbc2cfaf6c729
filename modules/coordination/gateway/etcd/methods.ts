/** What is served, and what is not. */
import { once } from 'node:events';
import { status } from '@grpc/grpc-js';
import { QUOTA_BYTES } from '../../rules/store.ts';
import type { Follower } from '../namespace/follower.ts';
import type { Backend } from '../namespace/gateway.ts';
import type { Call, Method, Stream } from './call.ts';
import { headerOf } from './convert.ts';
import { campaign, leader, lock, observe, proclaim, resign, unlock } from './elections.ts';
import { EtcdError, etcdError } from './errors.ts';
import { compactTo, range, single, transact } from './kv.ts';
import { grantLease, keepLeasesAlive, listLeases, revokeLease, timeToLive } from './leases.ts';
import type { Cluster } from './members.ts';
import { watchService } from './watch.ts';

/** The release of etcd whose API this is. Clients choose features by it. */
export const VERSION = '3.6.0';
const TERM = 1;

/** `messages` names the request and the response. */
function names(name: string, routes: string, messages: string) {
  const [request, response] = messages.split(' ') as [string, string];
  return {
    path: name.includes('.') ? `/${name}` : `/etcdserverpb.${name}`,
    routes: routes.split(' '),
    request,
    response,
  };
}

const unary = (
  name: string,
  routes: string,
  messages: string,
  unary: (request: never, call: Call) => Promise<object>,
): Method => ({
  ...names(name, routes, messages),
  unary,
});

const streaming = (
  name: string,
  routes: string,
  messages: string,
  stream: (stream: Stream<never>) => Promise<void>,
): Method => ({
  ...names(name, routes, messages),
  stream,
});

/** Each method is its name, and after a colon its route. */
const NOT_SERVED: readonly (readonly [service: string, routes: string, methods: string, advice: string])[] = [
  [
    'Auth',
    'auth',
    'AuthEnable:enable AuthDisable:disable UserAdd:user/add UserGet:user/get ' +
      'UserList:user/list UserDelete:user/delete UserChangePassword:user/changepw UserGrantRole:user/grant ' +
      'UserRevokeRole:user/revoke RoleAdd:role/add RoleGet:role/get RoleList:role/list RoleDelete:role/delete ' +
      'RoleGrantPermission:role/grant RoleRevokePermission:role/revoke',
    'has no users or roles: admit clients with --trusted-ca-file, and members with quorate coordination set-access',
  ],
  [
    'Cluster',
    'cluster/member',
    'MemberAdd:add MemberRemove:remove MemberUpdate:update MemberPromote:promote',
    'has no members to change: start another gateway, or see quorate validators',
  ],
  ['Maintenance', 'maintenance', 'Snapshot:snapshot', 'makes no snapshots: use quorate node backup'],
  ['Maintenance', 'maintenance', 'Hash:hash HashKV:hashkv', 'has no such hash: use quorate node verify'],
  [
    'Maintenance',
    'maintenance',
    'Defragment:defragment MoveLeader:transfer-leadership Downgrade:downgrade',
    'needs no such maintenance: compaction frees space within two minutes',
  ],
];

const notServed = (): Method[] =>
  NOT_SERVED.flatMap(([service, prefix, methods, advice]) =>
    methods.split(' ').map(each => {
      const [name, route] = each.split(':');
      const refuse = () => Promise.reject(new EtcdError(status.UNIMPLEMENTED, `a Quorate gateway ${advice}`));
      return unary(`${service}/${name}`, `${prefix}/${route}`, 'Empty Empty', refuse);
    }),
  );

/** A stream that stayed silent would tell its client that nothing changes. After this error, it resumes elsewhere. */
async function failOnceCutOff(follower: Follower, { signal, needsLeader }: Stream<never>): Promise<never> {
  while (follower.trouble === null) await once(follower, 'trouble', { signal });
  throw etcdError(needsLeader ? 'NO_READ_QUORUM' : 'OUTCOME_UNKNOWN');
}

/** Names this gateway in the header of each response, and ends its streams when it is cut off. */
function asMember(method: Method, { memberId }: Cluster, follower: Follower): Method {
  const named = (response: { readonly header?: object }): object => ({
    ...response,
    header: { ...response.header, cluster_id: 1, member_id: memberId, raft_term: TERM },
  });
  if ('unary' in method) return { ...method, unary: (request, call) => method.unary(request, call).then(named) };
  const serve = method.stream;
  function stream(given: Stream<never>): Promise<void> {
    const send = (response: object): void => given.send(named(response));
    const failure = failOnceCutOff(follower, given);
    return follower.trouble ? failure : Promise.race([failure, serve({ ...given, send })]);
  }
  return { ...method, stream };
}

export function methodsOf(backend: Backend, cluster: Cluster): readonly Method[] {
  const { namespace } = backend;
  async function members(_: unknown, { authority }: Call): Promise<object> {
    return { members: await cluster.members(authority) };
  }
  async function statusNow(): Promise<object> {
    const { bytes, position } = namespace.replica.head;
    const leading = namespace.follower.trouble ? { errors: ['etcdserver: no leader'] } : { leader: cluster.memberId };
    const log = { ...leading, raftTerm: TERM, raftIndex: position, raftAppliedIndex: position };
    return {
      header: headerOf(namespace),
      version: VERSION,
      dbSize: bytes,
      dbSizeInUse: bytes,
      dbSizeQuota: QUOTA_BYTES,
      ...log,
    };
  }
  const ELECTION = 'v3electionpb.Election';
  // biome-ignore format: one line for each method
  const methods = [
    unary('KV/Range', 'kv/range', 'Range Ranged', request => range(namespace, request)),
    unary('KV/Put', 'kv/put', 'Put Written', request => single(namespace, { request_put: request })),
    unary('KV/DeleteRange', 'kv/deleterange', 'Delete Deleted', keys => single(namespace, { request_delete_range: keys })),
    unary('KV/Txn', 'kv/txn', 'Txn TxnResult', request => transact(namespace, request)),
    unary('KV/Compact', 'kv/compaction', 'Compact Done', request => compactTo(namespace, request)),
    streaming('Watch/Watch', 'watch', 'Watch Watched', watchService(namespace)),
    unary('Lease/LeaseGrant', 'lease/grant', 'Grant Lease', request => grantLease(backend, request)),
    unary('Lease/LeaseRevoke', 'lease/revoke kv/lease/revoke', 'OfLease Done', lease => revokeLease(backend, lease)),
    streaming('Lease/LeaseKeepAlive', 'lease/keepalive', 'OfLease Lease', stream => keepLeasesAlive(backend, stream)),
    unary('Lease/LeaseTimeToLive', 'lease/timetolive kv/lease/timetolive', 'OfLease TimeToLive', lease =>
      timeToLive(backend, lease)),
    unary('Lease/LeaseLeases', 'lease/leases kv/lease/leases', 'Empty Leases', () => listLeases(backend)),
    unary('v3lockpb.Lock/Lock', 'lock/lock', 'Campaign Locked', (request, call) => lock(backend, request, call)),
    unary('v3lockpb.Lock/Unlock', 'lock/unlock', 'Unlock Done', request => unlock(namespace, request)),
    unary(`${ELECTION}/Campaign`, 'election/campaign', 'Campaign Elected', (own, call) => campaign(backend, own, call)),
    unary(`${ELECTION}/Proclaim`, 'election/proclaim', 'Proclaim Done', request => proclaim(namespace, request)),
    unary(`${ELECTION}/Resign`, 'election/resign', 'Proclaim Done', request => resign(namespace, request)),
    unary(`${ELECTION}/Leader`, 'election/leader', 'Campaign Leader', request => leader(namespace, request)),
    streaming(`${ELECTION}/Observe`, 'election/observe', 'Campaign Leader', stream => observe(namespace, stream)),
    unary('Cluster/MemberList', 'cluster/member/list', 'Empty Members', members),
    unary('Maintenance/Status', 'maintenance/status', 'Empty Status', statusNow),
    unary('Maintenance/Alarm', 'maintenance/alarm', 'Empty Done', async () => ({ header: headerOf(namespace) })),
    unary('Auth/AuthStatus', 'auth/status', 'Empty Done', async () => ({ header: headerOf(namespace) })),
    // A client that has a password goes on without a token after this answer.
    unary('Auth/Authenticate', 'auth/authenticate', 'Empty Empty', () => Promise.reject(etcdError('AUTH_NOT_ENABLED'))),
    ...notServed(),
  ];
  return methods.map(method => asMember(method, cluster, namespace.follower));
}

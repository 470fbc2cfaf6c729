/**
 * A request is an operation that a gateway sends for one of its clients. Requests share transactions, so one that
 * cannot be done is not refused: it is declined, with an event, and changes nothing.
 */

import { done, type OperationDefinition, operation, refuse } from '../../../ledger/module/operation.ts';
import { COORDINATION_SINCE } from '../../../ledger/rules-version.ts';
import { type Codec, struct } from '../../../ledger/types/codec.ts';
import { type KeeperId, type KeyChange, keyOf, type LeaseId } from './records.ts';
import { leases, mayWrite, namespaceName, namespaces, type Protocol, type Scope } from './state.ts';
import { headOf, QUOTA_BYTES, viewOf } from './store.ts';

export const DECLINES = {
  INVALID_REQUEST: 'the request is malformed',
  NAMESPACE_FULL: 'the namespace has no space left: delete keys, and compact it',
  NO_KEY: 'the key or node does not exist',
  KEY_LEASED: 'the key is on a lease of another member',
  NO_LEASE: 'the lease does not exist, or has ended',
  LEASE_EXISTS: 'a lease has that id',
  LEASE_OF_OTHER: 'the lease is that of another member',
  LEASE_MOVED: 'another gateway keeps the lease',
  LEASE_LIVE: 'the lease, or its lock-delay, has not run out',
  REVISION_COMPACTED: 'the revision is compacted',
  FUTURE_REVISION: 'the revision is not reached yet',
  PATH_EXISTS: 'a node has that path',
  NODE_NOT_EMPTY: 'the node has children',
  EPHEMERAL_PARENT: 'an ephemeral node has no children',
  OTHER_VERSION: 'the node has another version',
  ACL_DENIES: 'the access control list does not allow it',
} as const;

export type DeclineCode = keyof typeof DECLINES;

export interface Decline {
  readonly code: DeclineCode;
  /** The index of the step that has failed, if the request has steps. */
  readonly step?: number;
}

export type Request<P> = OperationDefinition<P & { readonly namespace: string }> & { readonly isOpen: boolean };

interface Definition<P> {
  readonly kind: string;
  readonly fields: { readonly [K in keyof P]: Codec<P[K]> };
  /** Set if only namespaces of this protocol have it. */
  readonly protocol?: Protocol;
  /** Set if it needs no right to write, so that taking that away ends no lease. */
  readonly isOpen?: true;
  /** Must not have written anything if it declines. */
  run(scope: Scope, payload: P): Decline | null;
}

export function request<P extends object>({ kind, fields, protocol, isOpen, run }: Definition<P>): Request<P> {
  type Payload = P & { readonly namespace: string };
  const definition = operation<Payload>({
    kind,
    since: COORDINATION_SINCE,
    boundsItsWrites: true,
    schema: struct({ namespace: namespaceName, ...fields }) as Codec<unknown> as Codec<Payload>,
    refusals: ['UNKNOWN_NAMESPACE', ...(isOpen ? [] : ['NOT_A_WRITER']), ...(protocol ? ['OTHER_PROTOCOL'] : [])],
    subject: ({ namespace }) => namespace,
    apply(context, payload) {
      const { state, sender, emit } = context;
      const { namespace } = payload;
      const found = namespaces.get(state, namespace);
      if (found === null) return refuse('UNKNOWN_NAMESPACE', namespace);
      if (!isOpen && !mayWrite(found, sender.member)) return refuse('NOT_A_WRITER', sender.member);
      if (protocol !== undefined && protocol !== found.protocol) return refuse('OTHER_PROTOCOL', found.protocol);
      const scope = { ...context, namespace, protocol: found.protocol };
      const before = String(headOf(scope).revision);
      const decline = run(scope, payload);
      const head = headOf(scope);
      const revision = String(head.revision);
      const position = String(head.position);
      if (decline === null) emit('coordination.applied', { namespace, before, revision, position });
      else
        emit('coordination.declined', {
          namespace,
          revision,
          position,
          reason: decline.code,
          step: String(decline.step ?? 0),
        });
      return done;
    },
  });
  return { ...definition, isOpen: isOpen === true };
}

export const isFull = (scope: Scope): boolean => headOf(scope).bytes > QUOTA_BYTES;

/** Why the sender cannot use a lease, through this keeper if one is given. */
export function leaseProblem(scope: Scope, id: LeaseId, keeper: KeeperId | null = null): DeclineCode | null {
  const lease = leases.get(scope.state, scope.namespace, id)?.lease;
  if (lease === undefined || lease.freedAt !== null) return 'NO_LEASE';
  if (lease.member !== scope.sender.member) return 'LEASE_OF_OTHER';
  return keeper === null || keeper === lease.keeper ? null : 'LEASE_MOVED';
}

/** Why the sender cannot make these changes. Whoever could delete a leased key could break any lock. */
export function changesProblem(scope: Scope, changes: readonly KeyChange[]): DeclineCode | null {
  const view = viewOf(scope);
  for (const change of changes) {
    const before = view.get(keyOf(change));
    if (before?.lease && before.member !== scope.sender.member) return 'KEY_LEASED';
    const problem = change.type === 'put' && change.record.lease && leaseProblem(scope, change.record.lease);
    if (problem) return problem;
  }
  return null;
}

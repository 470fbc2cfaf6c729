/**
 * Leases, which are also the sessions of ZooKeeper. Keep-alives end at the lease's keeper, which ends the lease when
 * they stop. The keeper renews all its leases with one request, and if it stops doing that, anyone can end them.
 */
import { weightSoFar } from '../../../ledger/module/operation.ts';
import { option } from '../../../ledger/types/codec.ts';
import { keeperId, type Lease, type LeaseId, leaseId, leaseTerms } from './records.ts';
import { leaseProblem, request } from './request.ts';
import { isLive, keepers, leases, type Scope } from './state.ts';
import { append, beginRevision, draftOf, headOf, keysOfLease, QUOTA_BYTES, store } from './store.ts';
import { pathOf, removeNode } from './tree.ts';

/** A lease with more keys ends in several requests. Otherwise its member could make it too heavy to end. */
const KEYS_AT_ONCE = 500;
export const STEP_WEIGHT_MAX = 150_000;

function count({ state, namespace }: Scope, { member, keeper }: Lease, change: number): void {
  const { renewed, leases } = keepers.get(state, namespace, member, keeper) ?? { renewed: 0, leases: 0 };
  keepers.set(state, leases + change === 0 ? null : { renewed, leases: leases + change }, namespace, member, keeper);
}

function setLease(scope: Scope, id: LeaseId, lease: Lease | null): void {
  const before = leases.get(scope.state, scope.namespace, id);
  const position = append(scope, { type: 'lease', id, lease }, before?.position);
  leases.set(scope.state, lease && { lease, position }, scope.namespace, id);
  if (lease !== null) count(scope, lease, 1);
  if (before !== null) count(scope, before.lease, -1);
}

/** In ZooKeeper, a change of a session has a revision of its own. */
function beginChange(scope: Scope, changesKeys = false): void {
  if (changesKeys || scope.protocol === 'zookeeper') beginRevision(scope);
}

/** Deletes as many of the keys of an ended lease as is due and fits, and with the last one the lease. */
function free(scope: Scope, id: LeaseId, lease: Lease): void {
  const attached = keysOfLease(scope, id);
  let key = attached.first();
  const isDue = scope.time >= lease.freedAt!;
  beginChange(scope, isDue && key !== null);
  for (let count = 1; isDue && key !== null; count++) {
    const draft = draftOf(scope, headOf(scope).revision);
    if (scope.protocol === 'zookeeper') removeNode(draft, pathOf(key));
    else draft.delete(key);
    for (const change of draft.changes) store(scope, change);
    key = attached.first();
    if (count === KEYS_AT_ONCE || weightSoFar(scope) > STEP_WEIGHT_MAX) break;
  }
  setLease(scope, id, key === null ? null : lease);
}

const leaseOf = ({ state, namespace }: Scope, id: LeaseId): Lease | null =>
  leases.get(state, namespace, id)?.lease ?? null;

export const grant = request({
  kind: 'coordination.grant',
  fields: { id: leaseId, ...leaseTerms },
  run(scope, { id, keeper, ttlMs, lockDelayMs, secret }) {
    if (/^0+$/.test(id)) return { code: 'INVALID_REQUEST' };
    if (leaseOf(scope, id) !== null) return { code: 'LEASE_EXISTS' };
    // It takes a session to delete nodes of a namespace that is full.
    if (headOf(scope).bytes > 2 * QUOTA_BYTES) return { code: 'NAMESPACE_FULL' };
    beginChange(scope);
    const { sender, time: since } = scope;
    setLease(scope, id, { keeper, ttlMs, lockDelayMs, secret, member: sender.member, since, freedAt: null });
    return null;
  },
});

/** Moves a lease to another keeper of its member. */
export const adopt = request({
  kind: 'coordination.adopt',
  isOpen: true,
  fields: { id: leaseId, keeper: keeperId },
  run(scope, { id, keeper }) {
    const code = leaseProblem(scope, id);
    if (code !== null) return { code };
    beginChange(scope);
    setLease(scope, id, { ...leaseOf(scope, id)!, keeper, since: scope.time });
    return null;
  },
});

export const renew = request({
  kind: 'coordination.renew',
  isOpen: true,
  fields: { keeper: keeperId },
  run({ state, namespace, sender: { member }, time }, { keeper }) {
    const found = keepers.get(state, namespace, member, keeper);
    if (found !== null) keepers.set(state, { ...found, renewed: time }, namespace, member, keeper);
    return null;
  },
});

/** Ends a lease whose holder is done. With a keeper, only if it has not moved. */
export const revoke = request({
  kind: 'coordination.revoke',
  isOpen: true,
  fields: { id: leaseId, keeper: option(keeperId) },
  run(scope, { id, keeper }) {
    const code = leaseProblem(scope, id, keeper);
    if (code !== null) return { code };
    free(scope, id, { ...leaseOf(scope, id)!, freedAt: scope.time });
    return null;
  },
});

/** Ends a lease whose holder or keeper has failed, or goes on with one that has ended. `keeper` is the sender's own. */
export const expire = request({
  kind: 'coordination.expire',
  isOpen: true,
  fields: { id: leaseId, keeper: keeperId },
  run(scope, { id, keeper }) {
    const { state, namespace, sender, time, emit } = scope;
    const lease = leaseOf(scope, id);
    if (lease === null) return { code: 'NO_LEASE' };
    const isKeeper = lease.member === sender.member && lease.keeper === keeper;
    if (lease.freedAt === null ? !isKeeper && isLive(state, namespace, lease, time) : time < lease.freedAt)
      return { code: 'LEASE_LIVE' };
    if (lease.freedAt === null) emit('coordination.expired', { namespace, lease: id, member: lease.member });
    free(scope, id, { ...lease, freedAt: lease.freedAt ?? time + lease.lockDelayMs });
    return null;
  },
});

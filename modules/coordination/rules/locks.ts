/**
 * Locks, as in Chubby (Burrows 2006). A key with a lease holds the lock of its own name. It also queues for the lock of
 * its folder, whose name ends in `/`, as the recipes of etcd and ZooKeeper do.
 */

import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { COORDINATION_SINCE } from '../../../ledger/rules-version.ts';
import { type Bytes, concatBytes, equalBytes, fromHex } from '../../../ledger/types/bytes.ts';
import { struct, uint } from '../../../ledger/types/codec.ts';
import { OrderedSet } from './ordered-set.ts';
import { key as keyCodec, nameOf, type Revision } from './records.ts';
import { holders, isLive, keys, leases, namespaceName, type Scope, type StoredKey } from './state.ts';

const SLASH = 0x2f;
const REVISION_BYTES = 8;

const placeOf = (leased: Revision, key: Bytes): Bytes =>
  concatBytes(fromHex(leased.toString(16).padStart(2 * REVISION_BYTES, '0'))!, key);

function locksOf({ state, namespace }: Scope, key: Bytes) {
  const folder = nameOf(key.subarray(0, key.lastIndexOf(SLASH) + 1));
  return {
    own: key.at(-1) === SLASH ? null : nameOf(key),
    folder,
    queue: folder === '' ? null : new OrderedSet(state, `${namespace}/queue/${folder}`),
  };
}

function hand({ state, namespace, time }: Scope, lock: string, { record, leased }: StoredKey): void {
  const { key, lease, member } = record;
  holders.set(state, { key, sequencer: leased, lease: lease!, member, since: time }, namespace, lock);
}

/** Returns whether the key held the lock. */
function release({ state, namespace, emit }: Scope, lock: string, key: Bytes): boolean {
  const holder = holders.get(state, namespace, lock)!;
  if (!equalBytes(holder.key, key)) return false;
  holders.set(state, null, namespace, lock);
  const { member, sequencer, since } = holder;
  emit('coordination.released', {
    namespace,
    lock,
    key: nameOf(key),
    member,
    sequencer: String(sequencer),
    since: String(since),
  });
  return true;
}

/** A key has got a lease. */
export function joinLocks(scope: Scope, stored: StoredKey): void {
  const { key } = stored.record;
  const { own, folder, queue } = locksOf(scope, key);
  if (own !== null) hand(scope, own, stored);
  queue?.add(placeOf(stored.leased, key));
  if (queue !== null && holders.get(scope.state, scope.namespace, folder) === null) hand(scope, folder, stored);
}

/** A key has lost its lease, or is deleted. */
export function leaveLocks(scope: Scope, { record: { key }, leased }: StoredKey): void {
  const { own, folder, queue } = locksOf(scope, key);
  if (own !== null) release(scope, own, key);
  queue?.delete(placeOf(leased, key));
  const next = queue !== null && release(scope, folder, key) ? queue.first() : null;
  if (next !== null)
    hand(scope, folder, keys.get(scope.state, scope.namespace, nameOf(next.subarray(REVISION_BYTES)))!);
}

/** Changes nothing, but fails the whole transaction unless the sender's member holds a lock under this sequencer. */
export const check = operation({
  kind: 'coordination.check',
  since: COORDINATION_SINCE,
  schema: struct({ namespace: namespaceName, lock: keyCodec, sequencer: uint() }),
  refusals: ['LOCK_NOT_HELD'],
  subject: ({ lock }) => nameOf(lock),
  apply({ state, sender, time }, { namespace, lock, sequencer }) {
    const holder = holders.get(state, namespace, nameOf(lock));
    if (holder?.sequencer !== sequencer || holder.member !== sender.member)
      return refuse('LOCK_NOT_HELD', String(holder?.sequencer ?? ''));
    const { lease } = leases.get(state, namespace, holder.lease)!;
    return isLive(state, namespace, lease, time) ? done : refuse('LOCK_NOT_HELD');
  },
});

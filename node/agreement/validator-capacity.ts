import type { Params } from '../../consensus/core.ts';
import { highestReachedBy } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Millis, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { UplinkCapacity } from '../intake/pacer.ts';
import type { Peer } from '../network/ports.ts';

/** How long the engine's status is cached. Reading it is slow. */
const STATUS_REUSE_MS = 20;

/**
 * Returns a function that lists the validators that have been `missing` for a view timeout. A distant one is missing
 * for moments, and a dishonest one that reads slowly must not become necessary for a quorum because of that.
 */
export function trackAbsent(
  missing: () => readonly NodeId[],
  params: Pick<Params, 'viewTimeoutMs'>,
  now: () => Millis,
): () => NodeId[] {
  let since = new Map<NodeId, Millis>();
  let readAt = Number.NEGATIVE_INFINITY;
  let absent: NodeId[] = [];
  return () => {
    if (now() - readAt < STATUS_REUSE_MS) return absent;
    readAt = now();
    since = new Map(missing().map(key => [key, since.get(key) ?? readAt]));
    absent = [...since].flatMap(([key, at]) => (readAt - at >= params.viewTimeoutMs ? key : []));
    return absent;
  };
}

/**
 * Returns the capacity on the connections to the validators, of which this node may be one. Those that are `absent` are
 * left out: transactions that only they and a minority have are not committed. One that votes but is not connected is
 * reached by gossip, and has the capacity of the best connection. Otherwise a dishonest one could be needed for the
 * quorum. Without connections the capacity is infinite.
 */
export function capacityOfValidators(
  validators: ValidatorSet,
  absent: readonly NodeId[],
  rule: CertificateRule | null,
  self: NodeId | null,
  peers: readonly Pick<Peer, 'hello' | 'capacity'>[],
): UplinkCapacity {
  const capacities = new Map<NodeId | undefined, number>(
    peers.map(({ hello, capacity }) => [hello.validator?.key, capacity()]),
  );
  const best = peers.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...peers.map(peer => peer.capacity()));
  const capacityOf = (key: NodeId): number => (key === self ? Number.POSITIVE_INFINITY : (capacities.get(key) ?? best));
  const voters = validators.filter(({ key }) => !absent.includes(key));
  const power = Math.min(rule?.quorum(totalPower(validators)) ?? 0, totalPower(voters));
  const quorum = power > 0 ? highestReachedBy(voters, power, capacityOf)! : best;
  return { quorum, all: Math.min(quorum, ...voters.map(({ key }) => capacityOf(key))) };
}

import { highestReachedBy } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Room } from '../intake/pacer.ts';
import type { Peer } from '../network/network.ts';

/**
 * Returns the room on the connections to the validators, of which this node may be one. If no quorum is connected,
 * transactions travel by gossip, and the best connection counts for it. Without connections the room is infinite.
 */
export function roomOfValidators(
  validators: ValidatorSet,
  rule: CertificateRule | null,
  self: NodeId | null,
  peers: readonly Pick<Peer, 'hello' | 'room'>[],
): Room {
  const rooms = new Map<NodeId | undefined, number>(peers.map(({ hello, room }) => [hello.validator?.key, room()]));
  const roomOf = (key: NodeId) => (key === self ? Number.POSITIVE_INFINITY : rooms.get(key));
  const best = () => (peers.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...peers.map(each => each.room())));
  const quorum = (rule && highestReachedBy(validators, rule.quorum(totalPower(validators)), roomOf)) ?? best();
  return { quorum, all: Math.min(quorum, ...validators.map(({ key }) => roomOf(key) ?? quorum)) };
}

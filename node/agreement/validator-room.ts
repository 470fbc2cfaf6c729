import { highestReachedBy } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Room } from '../intake/pacer.ts';
import type { Peer } from '../network/network.ts';

/**
 * Returns the room on the connections to the validators, of which this node may be one. A validator that is not
 * connected is reached by gossip, and has the room of the best connection. Otherwise a dishonest one could be needed
 * for the quorum. Without connections the room is infinite. `missing`: validators that do not vote at present. They are
 * left out, because transactions that only they and a minority have are not committed.
 */
export function roomOfValidators(
  validators: ValidatorSet,
  missing: readonly NodeId[],
  rule: CertificateRule | null,
  self: NodeId | null,
  peers: readonly Pick<Peer, 'hello' | 'room'>[],
): Room {
  const rooms = new Map<NodeId | undefined, number>(peers.map(({ hello, room }) => [hello.validator?.key, room()]));
  const best = peers.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...peers.map(each => each.room()));
  const roomOf = (key: NodeId): number => (key === self ? Number.POSITIVE_INFINITY : (rooms.get(key) ?? best));
  const voters = validators.filter(({ key }) => !missing.includes(key));
  const power = Math.min(rule?.quorum(totalPower(validators)) ?? 0, totalPower(voters));
  const quorum = power > 0 ? highestReachedBy(voters, power, roomOf)! : best;
  return { quorum, all: Math.min(quorum, ...voters.map(({ key }) => roomOf(key))) };
}

/** Decides whether a consensus message is gossiped, in addition to being sent to the connected validators. */
import type { Millis } from '../../ledger/types/ids.ts';
import { GOSSIP_MESH } from '../limits.ts';
import { IDLE_TIMEOUT_MS_MAX } from '../network/idle-timeout.ts';

export interface Delivery {
  /** Whether the message is for all validators. */
  readonly isForAll: boolean;
  /** Whether the engine has sent it before, without effect. */
  readonly isRepeated: boolean;
  /** The number of other validators that it is for. */
  readonly recipients: number;
  /** Whether one of them is neither connected nor down. */
  readonly needsRelay: boolean;
}

/** Returns a function that is called for every message, and returns whether to gossip it. */
export function createVoteRelay(now: () => Millis): (delivery: Delivery) => boolean {
  /** Until this time votes are gossiped because a connection may be lost but not closed yet. */
  let relayUntil = Number.NEGATIVE_INFINITY;
  let neededSince: Millis | null = null;
  return ({ isForAll, isRepeated, recipients, needsRelay }) => {
    if (recipients <= GOSSIP_MESH) {
      if (isRepeated) relayUntil = now() + IDLE_TIMEOUT_MS_MAX;
      return needsRelay || (isForAll && now() < relayUntil);
    }
    // Larger sets still agree when they have lost a few connections, and each node gets a gossiped vote from up to all
    // of its peers. Nodes that start together would be too busy with the copies to connect. So gossip is only for
    // validators that stay away.
    neededSince = needsRelay ? (neededSince ?? now()) : null;
    return neededSince !== null && now() - neededSince >= IDLE_TIMEOUT_MS_MAX;
  };
}

/** Rate limits for gossip: how many messages of a peer this node validates, and how many it relays. */
import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { TokenBucket } from '../../server/scheduling/limiter.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import { GOSSIP_MESSAGE_BYTES_MAX } from '../limits.ts';
import type { Verdict } from './transport.ts';

/** New messages per second from one peer, and the burst. Each costs 0.4 ms. A peer above it is disconnected. */
export const GOSSIP_MESSAGES_PER_SECOND_MAX = 1_000;
export const GOSSIP_BURST_MAX = 2_000;
/**
 * The longest pause whose backlog is forgiven. After a pause of this process or of the connection, the messages of that
 * time arrive at once. Those beyond the burst are ignored, but are no offence. A connection does not outlast a longer
 * pause than this.
 */
const GOSSIP_BACKLOG_SECONDS_MAX = 20;
/**
 * Messages per second that are relayed for one peer, and for all peers together. Without it, a peer that stays just
 * below its own rate limit makes honest nodes exceed theirs by relaying its messages, and they disconnect each other.
 */
export const GOSSIP_RELAYED_PER_PEER_MAX = 250;
export const GOSSIP_RELAYED_MAX = 500;
/** Messages of one peer that are validated at a time. Above either limit further ones are neither kept nor relayed. */
export const GOSSIP_VALIDATING_MESSAGES_MAX = 1_024;
export const GOSSIP_VALIDATING_BYTES_MAX = 8 * GOSSIP_MESSAGE_BYTES_MAX;
/** Rejected messages that one peer may send; one is forgiven each second. A peer above it is disconnected. */
export const GOSSIP_REJECTED_MAX = 16;
assert(GOSSIP_RELAYED_PER_PEER_MAX <= GOSSIP_RELAYED_MAX, 'one peer may use more than is relayed in all');
assert(
  2 * GOSSIP_RELAYED_MAX <= GOSSIP_MESSAGES_PER_SECOND_MAX,
  'relayed messages would leave a node no capacity for its own',
);

export type GossipOffence = 'GOSSIP_FLOOD' | 'GOSSIP_INVALID';

export interface GossipGuard {
  /** Runs `validate` if the peer is within its limits. Otherwise resolves to `ignore`. */
  run(message: Bytes, validate: () => Promise<Verdict>): Promise<Verdict>;
}

/**
 * Limits how many messages are relayed, per peer and in total. Returns a function that creates the allowance of one
 * peer, given the name of its peer group. Half of the total burst is reserved for groups that used less than an equal
 * share in the last second. Without this a member with a few nodes could use up the whole limit, and the votes of
 * others would not be relayed.
 */
export function createRelayAllowance(now: () => Millis): (group: string) => () => boolean {
  const all = new TokenBucket({ perSecond: GOSSIP_RELAYED_MAX, burst: 2 * GOSSIP_RELAYED_MAX }, now);
  const ofPeer = { perSecond: GOSSIP_RELAYED_PER_PEER_MAX, burst: 2 * GOSSIP_RELAYED_PER_PEER_MAX, parent: all };
  const shares = new Quota();
  /** Relayed messages of the last second, oldest first. */
  const recent: { readonly group: string; readonly at: Millis }[] = [];
  return group => {
    const own = new TokenBucket(ofPeer, now);
    return () => {
      while (recent.length > 0 && now() - recent[0]!.at >= 1_000) shares.add(recent.shift()!.group, -1);
      const needed = shares.availableTo(group, shares.total) > 0 ? 1 : GOSSIP_RELAYED_MAX + 1;
      if (all.left() < needed || !own.tryTake()) return false;
      shares.add(group, 1);
      recent.push({ group, at: now() });
      return true;
    };
  };
}

/** Creates the guard of one peer. `offence` is called when the peer must be disconnected. */
export function createGossipGuard(now: () => Millis, offence: (code: GossipOffence) => void): GossipGuard {
  const messages = new TokenBucket({ perSecond: GOSSIP_MESSAGES_PER_SECOND_MAX, burst: GOSSIP_BURST_MAX }, now);
  const rejections = new TokenBucket({ perSecond: 1, burst: GOSSIP_REJECTED_MAX }, now);
  let lastMessageAt = now();
  /** Messages beyond the burst that the peer may have sent while none arrived. They count until they are used. */
  let backlog = 0;
  let validating = 0;
  let validatingBytes = 0;

  return {
    async run(message, validate) {
      const silentSeconds = Math.min((now() - lastMessageAt) / 1_000, GOSSIP_BACKLOG_SECONDS_MAX);
      lastMessageAt = now();
      backlog = Math.max(backlog, silentSeconds * GOSSIP_MESSAGES_PER_SECOND_MAX - GOSSIP_BURST_MAX);
      if (!messages.tryTake()) {
        backlog -= 1;
        if (backlog < 0) offence('GOSSIP_FLOOD');
        return 'ignore';
      }
      if (validating >= GOSSIP_VALIDATING_MESSAGES_MAX) return 'ignore';
      if (validatingBytes + message.length > GOSSIP_VALIDATING_BYTES_MAX) return 'ignore';
      validating += 1;
      validatingBytes += message.length;
      try {
        const verdict = await validate();
        if (verdict === 'reject' && !rejections.tryTake()) offence('GOSSIP_INVALID');
        return verdict;
      } finally {
        validating -= 1;
        validatingBytes -= message.length;
      }
    },
  };
}

/**
 * Scores peers for block sync: offences and latency. Each offence bans the peer from being sent requests for a while.
 */
import { backoffMs } from '../../client/rpc/timer.ts';
import type { MemberId, Millis, PublicKey } from '../../ledger/types/ids.ts';
import { BoundedMap } from '../../ledger/types/support/bounded-map.ts';
import { BANS_MAX } from '../limits.ts';

/**
 * How long nothing is requested from a peer that sent an invalid response. Doubles with each further offence, up to the
 * second value. Without it, such a peer is asked again at once.
 */
export const SYNC_BAN_MS = 10_000;
const SYNC_BAN_MS_MAX = 300_000;
/** The same for a peer that timed out. Always the same time, because the network may have been at fault. */
export const SYNC_STALL_BAN_MS = 1_000;

/**
 * The member that runs a node, or the node's own key if no member does. A member may run several nodes, and what one of
 * them does counts for all of them.
 */
export type MemberOf = (peer: PublicKey) => MemberId | PublicKey;

export interface PeerScores {
  canRequest(peer: PublicKey, now: Millis): boolean;
  offences(peer: PublicKey): number;
  /**
   * Records an offence and bans the peer. Only the ban for a lie grows with earlier offences. Timeouts may be the fault
   * of the network, and when it works again this node must not have to wait for long.
   */
  ban(peer: PublicKey, offence: 'lied' | 'stalled', now: Millis): void;
  clearOffences(peer: PublicKey): void;
  /** Records how long this node waited for a block of the peer's last response, or for the response if it was empty. */
  recordLatency(peer: PublicKey, msPerBlock: Millis): void;
  /**
   * Another peer was asked later and answered first. Marks the peer's member as slow until one of its nodes answers.
   */
  markSlow(peer: PublicKey): void;
  isSlow(peer: PublicKey): boolean;
  /**
   * Sorts the best peer first: by fewest offences, then by the latency of the member, then by the latency of the peer.
   * A member without a recorded latency counts as the fastest, so that each is tried once.
   */
  compare(a: PublicKey, b: PublicKey): number;
  /** Sorts by the age of the recorded latency, oldest first: that of the member, then that of the peer. */
  compareAge(a: PublicKey, b: PublicKey): number;
}

export function createPeerScores(memberOf: MemberOf): PeerScores {
  const offenders = new BoundedMap<PublicKey, { until: Millis; offences: number }>(BANS_MAX);
  /** By peer and by member. */
  const latencies = new BoundedMap<PublicKey | MemberId, { readonly ms: Millis; readonly sequence: number }>(BANS_MAX);
  let sequence = 0;
  const latencyOf = (id: PublicKey | MemberId): Millis => latencies.get(id)?.ms ?? 0;
  const sequenceOf = (id: PublicKey | MemberId): number => latencies.get(id)?.sequence ?? 0;
  const offencesOf = (peer: PublicKey): number => offenders.get(peer)?.offences ?? 0;

  function recordLatency(peer: PublicKey, msPerBlock: Millis): void {
    for (const id of [peer, memberOf(peer)]) latencies.set(id, { ms: msPerBlock, sequence: ++sequence });
  }

  return {
    canRequest: (peer, now) => (offenders.get(peer)?.until ?? now) <= now,
    offences: offencesOf,
    ban(peer, offence, now) {
      const known = offenders.get(peer);
      // An offence during a ban does not count again: one lost connection ends several requests at once.
      const offences = known === undefined ? 0 : known.until > now ? known.offences - 1 : known.offences;
      const ms = offence === 'stalled' ? SYNC_STALL_BAN_MS : backoffMs(offences, SYNC_BAN_MS, SYNC_BAN_MS_MAX);
      offenders.set(peer, { until: Math.max(known?.until ?? 0, now + ms), offences: offences + 1 });
    },
    clearOffences: peer => void offenders.delete(peer),
    recordLatency,
    markSlow: peer => recordLatency(peer, Number.POSITIVE_INFINITY),
    isSlow: peer => latencyOf(memberOf(peer)) === Number.POSITIVE_INFINITY,
    // The difference of two slow members is Infinity - Infinity = NaN, which `||` skips like 0.
    compare: (a, b) =>
      offencesOf(a) - offencesOf(b) || latencyOf(memberOf(a)) - latencyOf(memberOf(b)) || latencyOf(a) - latencyOf(b),
    compareAge: (a, b) => sequenceOf(memberOf(a)) - sequenceOf(memberOf(b)) || sequenceOf(a) - sequenceOf(b),
  };
}

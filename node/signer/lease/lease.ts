/** Decides which node may use a signer. It is pure: `now` is a monotonic clock of the signer. */
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import type { Claim } from './wire.ts';

/** For so many leases, a new holder is not compared with others: it first has to connect with its peers again. */
const GRACE_LEASES = 2;

export interface Lease<Node> {
  /** `keepsVotes`: whether the signer has a record of votes. */
  claim(now: Millis, node: Node, claim: Claim, keepsVotes: boolean): 'granted' | 'renewed' | 'denied';
  /** Still true after the lease has run out, until another node gets it. */
  isHeldBy(node: Node): boolean;
  /** The holder has stopped acting for the validator, so nobody has to wait for its lease to run out. */
  release(now: Millis, node: Node): void;
  /** The node has disconnected. It may not know that yet, so its lease stands. */
  forget(node: Node): void;
}

/** Since when a node has been better off than the holder. */
interface Lead {
  readonly since: Millis;
  /** Its final height at that time. */
  readonly height: Height;
  readonly hadQuorumAlone: boolean;
}

export function createLease<Node>(leaseMs: Millis, startedAt: Millis): Lease<Node> {
  let holder: { readonly node: Node; readonly since: Millis; claim: Claim } | null = null;
  /** A node may still have a lease from before the start. */
  let expiresAt = startedAt + leaseMs;
  /** The node that gets the lease next. That of the holder is not renewed. */
  let successor: Node | null = null;
  const leads = new Map<Node, Lead>();

  /** Two heights that are reported at different times cannot be compared, so the holder gets a lease to reach one. */
  function hasLedFor(now: Millis, node: Node, claim: Claim, held: Claim): Millis {
    const hasQuorumAlone = claim.hasQuorum && !held.hasQuorum;
    const lead = leads.get(node);
    if (lead && (held.height < lead.height || (lead.hadQuorumAlone && hasQuorumAlone))) return now - lead.since;
    leads.set(node, { since: now, height: claim.height, hadQuorumAlone: hasQuorumAlone });
    return 0;
  }

  return {
    claim(now, node, claim, keepsVotes) {
      if (holder?.node === node) {
        if (successor !== null) return 'denied';
        holder.claim = claim;
        expiresAt = now + leaseMs;
        return 'renewed';
      }
      // A successor that has stopped claiming must not keep the others out.
      const freeAt = successor === null || successor === node ? expiresAt : expiresAt + leaseMs;
      if (now >= freeAt) {
        holder = { node, since: now, claim };
        expiresAt = now + leaseMs;
        successor = null;
        leads.clear();
        return 'granted';
      }
      const isFitter =
        holder !== null &&
        ((hasLedFor(now, node, claim, holder.claim) >= leaseMs && now - holder.since >= GRACE_LEASES * leaseMs) ||
          (claim.hasVotes && !holder.claim.hasVotes && !keepsVotes));
      const isFit =
        holder === null || (claim.height >= holder.claim.height && (claim.hasQuorum || !holder.claim.hasQuorum));
      if (isFitter || (claim.isUrgent && isFit)) successor ??= node;
      return 'denied';
    },
    isHeldBy: node => holder?.node === node,
    release(now, node) {
      if (holder?.node !== node) return;
      holder = null;
      expiresAt = now;
    },
    forget(node) {
      leads.delete(node);
      if (successor === node) successor = null;
    },
  };
}

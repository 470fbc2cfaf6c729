/** A node's side of a standby pair: it keeps claiming the lease at the signer, and has signatures while it holds that. */

import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { type Claim, claimAnswer, LEASE_FRAME_BYTES_MAX, leaseFrame, type Votes } from '../signer/lease/wire.ts';
import { RemoteSigner, type Signer, type SignerPorts } from '../signer/signer.ts';

const CLAIMS_PER_LEASE = 5;
/** Long enough for the lease of a primary that does not answer to run out. */
const PROMOTION_LEASES = 3;

export const STANDBY_ROLES = ['primary', 'standby'] as const;

export interface StandbyPorts extends SignerPorts {
  readonly leaseMs: Millis;
  fitness(): Pick<Claim, 'height' | 'hasQuorum'>;
  /** Called once in each lease, so that `hasQuorum` can be up to date. */
  checkQuorum(): void;
  /** What this node has voted; null if it cannot know what the key has. */
  votes(): Votes | null;
  /** This node has got the lease, and must continue from `votes` unless the signer has none. */
  promoted(votes: Votes | null): void;
  demoted(): void;
  /** Another node votes, so the record of this one is outdated. */
  superseded(): void;
}

export interface Standby extends Signer {
  readonly role: (typeof STANDBY_ROLES)[number];
  /** Whether no other node can have the lease. False for a primary that has not been able to renew it. */
  holdsLease(): boolean;
  /** Must be called whenever the votes have changed, before any of them is signed. */
  replicate(): void;
  /** Asks the primary to hand over. Resolves to whether this node has the lease. */
  promote(): Promise<boolean>;
}

export function openStandby(ports: StandbyPorts): Standby {
  const { key: address, leaseMs, log } = ports;
  assert(!('secret' in address), 'a standby has the key itself');
  let isPrimary = false;
  let leaseUntil = 0;
  let urgentUntil = 0;
  let isClaiming = false;
  let turns = 0;
  const signer = new RemoteSigner({ ...ports, bound() {} }, address, {
    greeting: leaseFrame({ type: 'join' }),
    frameBytesMax: LEASE_FRAME_BYTES_MAX,
    lost() {
      isClaiming = false;
      stepDown();
    },
  });
  const holdsLease = (): boolean => isPrimary && performance.now() < leaseUntil;

  function stepDown(): void {
    if (!isPrimary) return;
    isPrimary = false;
    log.warn({}, 'this node has lost the lease, and is a standby');
    ports.demoted();
  }

  function replicate(): void {
    const votes = isPrimary ? ports.votes() : null;
    if (votes !== null) signer.request(leaseFrame({ type: 'replicate', votes }), () => {});
  }

  /** The lease counts from the claim, as the signer has begun to count later. */
  function answered(bytes: Bytes, claimedAt: Millis): void {
    isClaiming = false;
    const answer = decode(claimAnswer, bytes);
    if (!answer.ok || answer.value.type === 'denied') {
      if (isPrimary) signer.hangUp(leaseFrame({ type: 'release' }));
      else if (answer.ok && answer.value.type === 'denied' && answer.value.isSuperseded) ports.superseded();
      return;
    }
    leaseUntil = claimedAt + leaseMs;
    if (answer.value.type === 'renewed') return;
    isPrimary = true;
    urgentUntil = 0;
    log.info({}, 'this node has got the lease, and is the primary');
    ports.promoted(answer.value.votes);
    replicate();
  }

  function claim(): void {
    if (turns++ % CLAIMS_PER_LEASE === 0) ports.checkQuorum();
    if (isClaiming || signer.fault !== null) return;
    isClaiming = true;
    const now = performance.now();
    const claim = { ...ports.fitness(), hasVotes: ports.votes() !== null, isUrgent: now < urgentUntil };
    signer.request(leaseFrame({ type: 'claim', claim }), bytes => answered(bytes, now));
  }

  const timer = setInterval(claim, leaseMs / CLAIMS_PER_LEASE);
  return {
    self: signer.self,
    sign(...request) {
      if (isPrimary) signer.sign(...request);
    },
    signDeclaration(...request) {
      if (isPrimary) signer.signDeclaration(...request);
    },
    get binding() {
      return isPrimary ? signer.binding : null;
    },
    get fault() {
      return signer.fault;
    },
    get role() {
      return isPrimary ? 'primary' : 'standby';
    },
    holdsLease,
    replicate,
    async promote() {
      if (!isPrimary) urgentUntil = performance.now() + PROMOTION_LEASES * leaseMs;
      while (performance.now() < urgentUntil) await sleep(leaseMs / CLAIMS_PER_LEASE / 2);
      return isPrimary;
    },
    close() {
      clearInterval(timer);
      urgentUntil = 0;
      const wasPrimary = isPrimary;
      isPrimary = false;
      if (wasPrimary) signer.hangUp(leaseFrame({ type: 'release' }));
      signer.close();
    },
  };
}

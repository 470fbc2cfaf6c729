/**
 * Acts on what membership says about validators that are not connected. Gossip reaches those that are alive. For the
 * others it is wasted, and costs each node a copy of every message from up to all of its peers. Nor should the engine
 * wait for them (docs/decisions/failed-leaders.md).
 */

import type { Event } from '../../consensus/core.ts';
import { powerOf } from '../../consensus/quorum.ts';
import { isValidator } from '../../consensus/state.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Millis, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Peer } from '../network/ports.ts';

/** How long after its start, or after that of a quorum, a node may not have heard of all that are alive. */
export const UNCERTAIN_MS = 5_000;
/**
 * From the end of a validator's connection until it is suspected. Its last messages have to reach the engine before, or
 * they would clear the suspicion.
 */
export const SUSPICION_DELAY_MS = 100;

export interface OutagePorts {
  /** null if the engine has no quorums. No validator counts as down then. */
  readonly rule: CertificateRule | null;
  /** The validator that this node acts for. */
  self(): NodeId | null;
  validators(): ValidatorSet;
  peers(): readonly Pick<Peer, 'hello'>[];
  reachedValidators(): ReadonlySet<NodeId>;
  now(): Millis;
  /** Informs the engine. */
  post(event: Extract<Event<never>, { type: 'suspected' | 'connected' }>): void;
}

export interface Outages {
  /** Whether all validators that are not connected seem to be down, so that gossip would reach none of them. */
  areUnconnectedDown(): boolean;
  peerUp(peer: Pick<Peer, 'hello'>): void;
  /** Returns whether the peer acted for a validator, which may have moved to another address. */
  peerDown(peer: Pick<Peer, 'hello'>): boolean;
}

export function createOutages({ rule, self, validators, peers, reachedValidators, now, post }: OutagePorts): Outages {
  const uncertainUntil = now() + UNCERTAIN_MS;
  let isCheckPending = false;

  /** The validators that are not connected; null unless the others are a quorum. */
  function unconnected(): NodeId[] | null {
    const connected = new Set([self(), ...peers().map(peer => peer.hello.validator?.key)]);
    if (rule === null || powerOf(validators(), key => connected.has(key)) < rule.quorum(totalPower(validators())))
      return null;
    return validators().flatMap(({ key }) => (connected.has(key) ? [] : key));
  }

  function suspectIfGone(validator: NodeId): void {
    if (unconnected()?.includes(validator)) post({ type: 'suspected', validator });
  }

  /** A validator that was down before this node started closes no connection. Further calls do not put this off. */
  function suspectUnconnectedSoon(): void {
    if (isCheckPending || unconnected() === null) return;
    isCheckPending = true;
    setTimeout(() => {
      isCheckPending = false;
      const reached = reachedValidators();
      for (const validator of unconnected() ?? []) if (!reached.has(validator)) post({ type: 'suspected', validator });
    }, UNCERTAIN_MS).unref();
  }

  return {
    areUnconnectedDown() {
      if (now() < uncertainUntil) return false;
      const reached = reachedValidators();
      return unconnected()?.every(key => !reached.has(key)) ?? false;
    },
    peerUp({ hello }) {
      if (!hello.validator) return;
      suspectUnconnectedSoon();
      post({ type: 'connected', validator: hello.validator.key });
    },
    peerDown({ hello }) {
      if (!hello.validator || !isValidator({ validators: validators() }, hello.validator.key)) return false;
      setTimeout(suspectIfGone, SUSPICION_DELAY_MS, hello.validator.key).unref();
      return true;
    },
  };
}

/** Signs the engine's messages and sends them: directly, and by gossip if that is needed to reach a recipient. */
import { isValidator } from '../../consensus/state.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { GOSSIP_MESH } from '../limits.ts';
import { IDLE_TIMEOUT_MS_MAX } from '../network/idle-timeout.ts';
import type { Network } from '../network/network.ts';
import type { HostEffect } from './driver.ts';
import type { Engine } from './engine.ts';
import type { Outages } from './outages.ts';
import type { AgreementPorts } from './ports.ts';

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

type Send<M> = Extract<HostEffect<M>, { readonly type: 'send' }>;

export interface Peers {
  readonly network: Network;
  readonly outages: Outages;
}

/** The connected nodes of validators. */
export const nodesOf = (network: Network, validators: readonly NodeId[]): PublicKey[] =>
  validators.flatMap(key => network.peerOf(key)?.key ?? []);

export function createMessageSender<M>(
  { chain, clock }: Pick<AgreementPorts, 'chain' | 'clock'>,
  { envelopes, signer, post, isStopped }: Engine<M>,
  { network, outages }: Peers,
): (effect: Send<M>) => void {
  const isGossiped = createVoteRelay(() => clock.now());

  /**
   * Whether a recipient can be reached only by gossip. Nothing is known about the outages of a recipient that is no
   * validator yet.
   */
  function needsRelay(recipients: readonly NodeId[]): boolean {
    const unconnected = recipients.filter(key => network.peerOf(key) === null);
    if (unconnected.length === 0) return false;
    return unconnected.some(key => !isValidator(chain.head, key)) || !outages.areUnconnectedDown();
  }

  function send(effect: Send<M>): void {
    const { to, message } = effect;
    // Anyone can make up keys that are no validator's.
    const audience = to === 'all' ? to : to.filter(key => isValidator(chain.head, key)).join();
    signer?.sign(envelopes.signed(message), signature => sendSigned(effect, signer.self, signature), audience);
  }

  function sendSigned({ to, message, isRepeated = false }: Send<M>, self: NodeId, signature: Bytes): void {
    // A signer may have answered late.
    if (isStopped()) return;
    const bytes = envelopes.seal(message, self, signature);
    const listed = to === 'all' ? chain.head.validators.map(({ key }) => key) : to;
    const others = listed.filter(key => key !== self);
    const direct = to === 'all' ? network.peers().map(peer => peer.key) : nodesOf(network, others);
    for (const peer of direct) network.sendTo(peer, 'vote', bytes);
    if (isGossiped({ isForAll: to === 'all', isRepeated, recipients: others.length, needsRelay: needsRelay(others) }))
      network.publish('votes', bytes);
    if (to === 'all' || to.includes(self)) post({ type: 'message', from: self, message, signature });
  }

  return send;
}

/** Signs the engine's messages and sends them: directly, and by gossip if that is needed to reach a recipient. */
import { isValidator } from '../../consensus/state.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { NodeId, PublicKey } from '../../ledger/types/ids.ts';
import type { Network } from '../network/network.ts';
import type { HostEffect } from './driver.ts';
import type { Engine } from './engine.ts';
import type { Outages } from './outages.ts';
import type { AgreementPorts } from './ports.ts';
import { createVoteRelay } from './vote-relay.ts';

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

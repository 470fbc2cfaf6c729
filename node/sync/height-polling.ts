import { type Height, height, type PublicKey } from '../../ledger/types/ids.ts';
import type { Network } from '../network/network.ts';
import { askOnce } from './client.ts';

export const HEIGHT_POLL_MS = 200;
/**
 * View timeouts by which a block must be overdue to suspect that it was missed. With fewer, validators that are merely
 * overloaded would keep each other busy with questions.
 */
export const OVERDUE_TIMEOUTS = 3;
/**
 * One question in this many is for a peer that is no validator. Those may depend on polling themselves, and a member
 * can have any number of them. But the only validator in reach may be dishonest.
 */
const OBSERVER_TURN = 5;

export interface PollingPorts {
  readonly network: Pick<Network, 'peers' | 'validatorPeers' | 'request'>;
  /** The final height of this node. */
  finalHeight(): Height;
  /** Whether there is a reason to think that this node does not hear of all blocks. */
  mayMissBlocks(): boolean;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
  /** Called for each question. */
  polled?(): void;
  fatal(error: unknown): void;
}

/**
 * Asks one peer in each {@link HEIGHT_POLL_MS}, if blocks may be missed or the last answer was ahead, unless blocks are
 * arriving anyway. Returns a function that ends this.
 */
export function startHeightPolling(ports: PollingPorts): () => void {
  const { network, finalHeight } = ports;
  /** A silent peer must not collect requests, nor keep the others from being asked. */
  const asked = new Set<PublicKey>();
  const turns = { all: 0, validators: 0, observers: 0 };
  let heightBefore = finalHeight();
  /** The last answer, if it was ahead of this node. */
  let target: Height | null = null;
  let stopped = false;

  function nextPeer(): PublicKey | undefined {
    const validators = network.validatorPeers().flatMap(({ key }) => (asked.has(key) ? [] : key));
    const observers = network.peers().flatMap(({ key }) => (asked.has(key) || validators.includes(key) ? [] : key));
    turns.all += 1;
    const isForObserver = turns.all % OBSERVER_TURN === 0 && observers.length > 0;
    return isForObserver || validators.length === 0
      ? observers[turns.observers++ % observers.length]
      : validators[turns.validators++ % validators.length];
  }

  async function poll(): Promise<void> {
    // Either block sync is still on its way to the target, or blocks come by themselves.
    const areBlocksArriving = finalHeight() > heightBefore && finalHeight() !== target;
    heightBefore = finalHeight();
    if (target !== null && finalHeight() > target) target = null;
    const peer = !areBlocksArriving && (target !== null || ports.mayMissBlocks()) ? nextPeer() : undefined;
    if (peer === undefined) return;
    asked.add(peer);
    ports.polled?.();
    const claimed = await askOnce(network.request, peer, { type: 'height' }, height);
    asked.delete(peer);
    if (claimed === null || stopped) return;
    target = claimed > finalHeight() ? claimed : null;
    if (target !== null) ports.claimHeight(peer, target);
  }

  const timer = setInterval(() => poll().catch(ports.fatal), HEIGHT_POLL_MS).unref();
  return () => {
    stopped = true;
    clearInterval(timer);
  };
}

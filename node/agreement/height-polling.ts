/**
 * Asks peers for their final height while blocks may be decided without this node hearing of them, so that block sync
 * fetches them. Validators send votes and proposals only to their own peers, unless another validator needs a relay and
 * they know it. That leaves out an observer that reaches only some of them, and any node whose connection with the
 * leader has fallen silent.
 */
import type { Height, PublicKey } from '../../ledger/types/ids.ts';
import type { Peer } from '../network/network.ts';

/** A node that depends on polling is up to this much later than its peers. */
export const HEIGHT_POLL_MS = 200;

export interface PollingPorts {
  /** The final height of this node. */
  height(): Height;
  peers(): readonly Pick<Peer, 'key' | 'hello'>[];
  /** Whether there is a reason to think that this node does not hear of all blocks. */
  mayMissBlocks(): boolean;
  /** Resolves to the final height that a peer claims; null if it does not answer in time. */
  askHeight(peer: PublicKey): Promise<Height | null>;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
  fatal(error: unknown): void;
}

/**
 * Asks one peer in each {@link HEIGHT_POLL_MS} in which no block has arrived by itself, if blocks may be missed or the
 * last answer was ahead. Returns a function that ends this.
 */
export function startHeightPolling(ports: PollingPorts): () => void {
  /** A silent peer must not collect requests, nor keep the others from being asked. */
  const asked = new Set<PublicKey>();
  let turn = 0;
  /** Blocks up to this height were here at the last tick, or were announced by the last answer. */
  let accountedFor = ports.height();
  let wasBehind = false;
  let stopped = false;

  /** Validators take turns. Other observers may depend on polling themselves, so they are the last resort. */
  function nextPeer(): PublicKey | undefined {
    const idle = ports.peers().filter(each => !asked.has(each.key));
    const validators = idle.filter(each => each.hello.validator !== null);
    const candidates = validators.length > 0 ? validators : idle;
    return candidates[turn++ % candidates.length]?.key;
  }

  async function poll(): Promise<void> {
    if (ports.height() > accountedFor) {
      accountedFor = ports.height();
      wasBehind = false;
      return;
    }
    const peer = wasBehind || ports.mayMissBlocks() ? nextPeer() : undefined;
    if (peer === undefined) return;
    asked.add(peer);
    const claimed = await ports.askHeight(peer);
    asked.delete(peer);
    if (claimed === null || stopped) return;
    wasBehind = claimed > ports.height();
    accountedFor = Math.max(claimed, ports.height());
    if (wasBehind) ports.claimHeight(peer, claimed);
  }

  const timer = setInterval(() => poll().catch(ports.fatal), HEIGHT_POLL_MS).unref();
  return () => {
    stopped = true;
    clearInterval(timer);
  };
}

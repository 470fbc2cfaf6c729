/**
 * Dials the configured peers and reconnects to them with exponential backoff. The delays have jitter, so that the nodes
 * of a restarted network do not dial in step.
 */
import { backoffMs } from '../../../client/rpc/timer.ts';
import type { Millis, PublicKey } from '../../../ledger/types/ids.ts';
import { addressKey } from '../multiaddr.ts';

/**
 * Backoff before a configured peer is dialled again: the first wait, doubled up to the second. Without it, a node that
 * is down keeps its peers busy; with a longer one, it takes long to be back after a restart.
 */
export const REDIAL_MS_MIN = 100;
export const REDIAL_MS_MAX = 1_000;
/**
 * Backoff after a refusal that only an operator can resolve, such as another genesis. Without it, dialling fills both
 * logs.
 */
export const REDIAL_REFUSED_MS = 10_000;

export interface DialerOptions {
  readonly self: PublicKey;
  /** Multiaddrs. The peer id is optional: the key of the node is known once it answers. */
  readonly addresses: readonly string[];
  /**
   * Resolves to the key of the node that answered, or to null if this node refused it or has reached itself; rejects if
   * none answered.
   */
  dial(address: string): Promise<PublicKey | null>;
  isConnected(key: PublicKey): boolean;
  /** Called when a node has closed more than {@link NO_HELLO_MAX} connections in a row without sending its hello. */
  noHello(key: PublicKey, address: string): void;
  /** A random number from 0 to 1, for the jitter. */
  random(): number;
}

export interface Dialer {
  start(): void;
  stop(): void;
  /** The peer is connected and its hello was accepted. */
  peerUp(key: PublicKey): void;
  /** The connection with the peer has ended. */
  peerDown(key: PublicKey, kind: DisconnectKind): void;
}

/**
 * `refused`: the peer does not match this node, such as another genesis; only an operator can fix that. `no-hello`: the
 * peer closed the connection before it sent its hello, as a node does that does not admit this one.
 */
export type DisconnectKind = 'lost' | 'no-hello' | 'refused';

interface Target {
  readonly address: string;
  key: PublicKey | null;
  failures: number;
  /** How many connections in a row the peer has closed without sending its hello. */
  noHelloCount: number;
  dialling: boolean;
  timer: NodeJS.Timeout | null;
}

/**
 * Connections in a row that may end without a hello. It takes some seconds to exceed this number. A few such
 * connections are normal when two nodes dial each other at the same time, and while a peer stops.
 */
const NO_HELLO_MAX = 6;

export function createDialer({ self, addresses, dial, isConnected, noHello, random }: DialerOptions): Dialer {
  const targets: Target[] = addresses.map(address => ({
    address,
    key: addressKey(address),
    failures: 0,
    noHelloCount: 0,
    dialling: false,
    timer: null,
  }));
  let stopped = true;

  const jittered = (ms: Millis): Millis => Math.round(ms * (0.5 + random() / 2));

  function dialAfter(target: Target, delayMs: Millis): void {
    if (target.timer) clearTimeout(target.timer);
    target.timer = stopped ? null : setTimeout(() => void attempt(target), delayMs);
  }

  function dialAfterBackoff(target: Target, delayMsMax: Millis): void {
    dialAfter(target, jittered(backoffMs(target.failures, REDIAL_MS_MIN, delayMsMax)));
    target.failures += 1;
  }

  async function attempt(target: Target): Promise<void> {
    target.timer = null;
    if (stopped || target.dialling || target.key === self || (target.key && isConnected(target.key))) return;
    target.dialling = true;
    let delayMsMax = REDIAL_MS_MAX;
    try {
      target.key = (await dial(target.address)) ?? target.key;
      delayMsMax = REDIAL_REFUSED_MS;
    } catch {
      // No node answered: retry below.
    }
    target.dialling = false;
    // A connection that does not become a peer counts as a failure. If it does, `peerUp` resets the backoff.
    if (!stopped && !target.timer && !(target.key && isConnected(target.key))) dialAfterBackoff(target, delayMsMax);
  }

  return {
    start() {
      stopped = false;
      // The node with the smaller key dials first. Otherwise two nodes that start at the same time would make two
      // connections.
      for (const target of targets) dialAfter(target, target.key && target.key < self ? jittered(REDIAL_MS_MIN) : 0);
    },
    stop() {
      stopped = true;
      for (const target of targets) if (target.timer) clearTimeout(target.timer);
    },
    peerUp(key) {
      for (const target of targets) {
        if (target.key !== key) continue;
        target.failures = 0;
        target.noHelloCount = 0;
        if (target.timer) clearTimeout(target.timer);
        target.timer = null;
      }
    },
    peerDown(key, kind) {
      for (const target of targets) {
        if (target.key !== key || stopped) continue;
        if (kind === 'refused') dialAfter(target, jittered(REDIAL_REFUSED_MS));
        else dialAfterBackoff(target, kind === 'lost' ? REDIAL_MS_MAX : REDIAL_REFUSED_MS);
        if (kind !== 'no-hello') continue;
        target.noHelloCount += 1;
        if (target.noHelloCount > NO_HELLO_MAX) noHello(key, target.address);
      }
    },
  };
}

/**
 * Synchronises the network clock with the clocks of other validators. Source: F. Cristian, Probabilistic clock
 * synchronization (Distributed Computing 3, 1989).
 */
import { decode } from '../../ledger/types/codec.ts';
import { type Millis, millis, type NodeId, type PublicKey } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { ClockReading, NetworkClock } from '../clock.ts';
import type { Network, Peer } from './network.ts';
import { askOnce } from './sync-client.ts';

/**
 * Time between two synchronisations. If the system clock is changed in between, the node notices it by the monotonic
 * clock of the process.
 */
const SYNC_INTERVAL_MS = 30_000;
/** How often the two clocks are compared. The monotonic one is wrong after the machine was suspended. */
const JUMP_POLL_MS = 1_000;

export interface ClockSync {
  /**
   * Synchronises now, because a peer has connected. Asks only those without a current reading. If a synchronisation is
   * running, repeats it afterwards.
   */
  syncNow(): void;
  /** Resolves once validators with a quorum of voting power have answered. */
  readonly synced: Promise<void>;
  stop(): void;
}

export interface ClockSyncPorts {
  readonly network: Pick<Network, 'peerOf' | 'request'>;
  readonly clock: NetworkClock;
  readonly self: NodeId | null;
  readonly driftMs: Millis;
  validators(): ValidatorSet;
}

/** Adjusts `clock` periodically by the clocks of the connected validators. */
export function startClockSync({ network, clock, self, driftMs, validators }: ClockSyncPorts): ClockSync {
  let isRunning = false;
  let isRequested = false;
  let stopped = false;
  /** The readings since the last full synchronisation. Without them, each peer that connects has all others asked. */
  let offsets = new WeakMap<Peer, number>();
  const { promise: synced, resolve } = Promise.withResolvers<void>();

  /**
   * The difference between a peer's clock and the monotonic clock of this process, or null if the peer does not answer.
   * Assumes that the peer read its clock halfway between request and response, so the error is half of the round trip
   * at most. The timeout alone does not bound that: after a pause of this process, the answer can come first.
   */
  async function readOffset(peer: PublicKey): Promise<number | null> {
    const sentAt = performance.now();
    const bytes = await askOnce(network.request, peer, { type: 'clock' }, driftMs);
    const receivedAt = performance.now();
    const time = bytes && decode(millis, bytes);
    return time?.ok && receivedAt - sentAt <= driftMs ? time.value - (sentAt + receivedAt) / 2 : null;
  }

  async function adjustClock(): Promise<void> {
    const set = validators();
    const known = offsets;
    // One node per validator: a validator with several nodes must not count several times.
    const readings = set.map(async ({ key, power }): Promise<ClockReading | null> => {
      const peer = key === self ? null : network.peerOf(key);
      const offsetMs = peer && (known.get(peer) ?? (await readOffset(peer.key)));
      if (peer && offsetMs !== null) known.set(peer, offsetMs);
      return offsetMs === null ? null : { offsetMs, power };
    });
    const others = (await Promise.all(readings)).filter(each => each !== null);
    const own = set.find(each => each.key === self)?.power ?? 0;
    if (!stopped && clock.adjust(others, own, totalPower(set))) resolve();
  }

  async function run(): Promise<void> {
    isRequested = true;
    if (isRunning) return;
    isRunning = true;
    while (isRequested && !stopped) {
      isRequested = false;
      await adjustClock();
    }
    isRunning = false;
  }

  function syncAll(): void {
    offsets = new WeakMap();
    void run();
  }

  const systemOffset = (): Millis => Date.now() - performance.now();
  let lastOffset = systemOffset();
  function syncAfterJump(): void {
    const offset = systemOffset();
    if (Math.abs(offset - lastOffset) > driftMs) syncAll();
    lastOffset = offset;
  }

  const timers = [setInterval(syncAll, SYNC_INTERVAL_MS).unref(), setInterval(syncAfterJump, JUMP_POLL_MS).unref()];
  return {
    synced,
    syncNow() {
      syncAfterJump();
      void run();
    },
    stop() {
      stopped = true;
      for (const timer of timers) clearInterval(timer);
    },
  };
}

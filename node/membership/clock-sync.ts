/**
 * Synchronises the network clock with the clocks of other validators, and decides when the engine may go by it. Source:
 * F. Cristian, Probabilistic clock synchronization (Distributed Computing 3, 1989). Time and the network enter through
 * ports, so the simulator runs this file too.
 */
import type { Params } from '../../consensus/core.ts';
import { isQuorumAlone } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { type Millis, millis, type NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { PROCESS_TIMERS, type Timers } from '../../server/scheduling/timers.ts';
import type { ClockReading, NetworkClock } from '../clock.ts';
import type { Network } from '../network/network.ts';
import type { Peer } from '../network/ports.ts';
import { askOnce } from '../sync/client.ts';

/**
 * Time between two readings of a peer's clock. If the system clock is changed in between, the node notices it by the
 * monotonic clock of the process.
 */
const SYNC_INTERVAL_MS = 30_000;
/**
 * How often a failed reading is repeated, and the system clock is compared with the monotonic one, which is wrong after
 * the machine was suspended.
 */
const POLL_MS = 1_000;
/** The longest round trip of a reading, and so its largest error. */
const ROUND_TRIP_MS_MAX = 5_000;

export interface ClockSync {
  /** A peer has connected. Asks only those without a current reading. */
  syncNow(): void;
  /**
   * Calls `start` once, when the engine may go by the clock. It must not do so earlier: a block that is dated ahead
   * cannot be taken back, and neither can the engine's clock.
   */
  whenChecked(start: () => void): void;
  stop(): void;
}

/** The connected nodes. A new connection is a new object. */
export interface ClockPeers<P> {
  all(): readonly P[];
  peerOf(validator: NodeId): P | null;
  /**
   * Calls `answered` once, in a later event, with the time of the peer's machine; with null if that does not arrive.
   */
  ask(peer: P, timeoutMs: Millis, answered: (time: Millis | null) => void): void;
}

export interface Machine {
  /** Unix time. */
  read(): Millis;
  /** Monotonic time. */
  elapsed(): Millis;
  readonly timers: Timers;
}

export interface ClockSyncPorts<P> {
  readonly peers: ClockPeers<P>;
  readonly clock: NetworkClock;
  readonly self: NodeId | null;
  readonly params: Pick<Params, 'driftMs' | 'viewTimeoutMs'>;
  /** null if blocks need no signatures. */
  readonly rule: CertificateRule | null;
  validators(): ValidatorSet;
}

interface Reading {
  /** The peer's clock minus the monotonic clock of this process; null if it is unknown. */
  offsetMs: number | null;
  /** When to ask again; null while the peer is being asked. */
  dueAt: Millis | null;
}

const THIS_MACHINE: Machine = { read: () => Date.now(), elapsed: () => performance.now(), timers: PROCESS_TIMERS };

export const clockPeersOf = (
  network: Pick<Network, 'peers' | 'peerOf' | 'request'>,
  fatal: (error: unknown) => void,
): ClockPeers<Peer> => ({
  all: network.peers,
  peerOf: network.peerOf,
  ask(peer, timeoutMs, answered) {
    askOnce(network.request, peer.key, { type: 'clock' }, millis, timeoutMs).then(answered).catch(fatal);
  },
});

/**
 * The peer read its clock between request and response. The middle is exact enough after a short round trip. A long
 * one only gives bounds: they confirm the previous reading or this machine's clock, or else the lower one is taken,
 * which cannot date a block ahead.
 */
function offsetOf(time: Millis, sentAt: Millis, last: number | null, driftMs: Millis, machine: Machine): number | null {
  const roundTripMs = machine.elapsed() - sentAt;
  const lowest = time - sentAt - roundTripMs;
  if (roundTripMs <= driftMs) return lowest + roundTripMs / 2;
  // The timeout does not ensure this: after a pause of this process, the answer can come first.
  if (roundTripMs > ROUND_TRIP_MS_MAX) return null;
  const fits = (offsetMs: number | null): boolean =>
    offsetMs !== null && offsetMs >= lowest - driftMs && offsetMs <= lowest + roundTripMs + driftMs;
  return [last, machine.read() - machine.elapsed()].find(fits) ?? lowest;
}

/** Keeps adjusting `clock` by the clocks of the connected validators. */
export function startClockSync<P extends object>(
  { peers, clock, self, params, rule, validators }: ClockSyncPorts<P>,
  machine: Machine = THIS_MACHINE,
): ClockSync {
  const { read, elapsed, timers } = machine;
  const systemOffset = (): number => read() - elapsed();
  let lastOffset = systemOffset();
  let readings = new WeakMap<P, Reading>();
  /** The engine that has not started yet. `isOverdue`: it has waited a view timeout for the clocks of a quorum. */
  let waiting: { readonly start: () => void; readonly since: Millis; isOverdue: boolean } | null = null;
  let stopped = false;

  /** Returns the latest reading of a peer's clock, and asks for a new one if that is due. */
  function readingOf(peer: P): Reading {
    const sentAt = elapsed();
    const reading = readings.get(peer) ?? { offsetMs: null, dueAt: sentAt };
    if (reading.dueAt === null || reading.dueAt > sentAt) return reading;
    reading.dueAt = null;
    readings.set(peer, reading);
    peers.ask(peer, ROUND_TRIP_MS_MAX, time => {
      reading.offsetMs = time === null ? null : offsetOf(time, sentAt, reading.offsetMs, params.driftMs, machine);
      reading.dueAt = elapsed() + (reading.offsetMs === null ? 0 : SYNC_INTERVAL_MS);
      if (reading.offsetMs !== null) sync();
    });
    return reading;
  }

  function sync(): void {
    if (stopped) return;
    if (Math.abs(systemOffset() - lastOffset) > params.driftMs) readings = new WeakMap();
    lastOffset = systemOffset();
    const set = validators();
    // One node per validator: a validator with several nodes must not count several times.
    const connected = set.flatMap(({ key, power }) => {
      const peer = key === self ? null : peers.peerOf(key);
      return peer === null ? [] : { ...readingOf(peer), power };
    });
    const others = connected.flatMap(({ offsetMs, power }): ClockReading[] =>
      offsetMs === null ? [] : [{ offsetMs, power }],
    );
    const own = set.find(validator => validator.key === self)?.power ?? 0;
    clock.adjust(others, own, totalPower(set), rule?.faultModel !== 'crash');
    if (clock.aheadMs() !== null || checkWithoutQuorum(set, connected)) {
      const start = waiting?.start;
      waiting = null;
      start?.();
    }
  }

  /**
   * A validator can take part without a connection to a quorum, because its peers relay for it. Any second clock is
   * then enough to keep one wrong clock out of the ledger. Returns whether the engine may start.
   */
  function checkWithoutQuorum(set: ValidatorSet, connected: readonly Reading[]): boolean {
    if (self === null) return waiting?.isOverdue === true;
    const decidesAlone = rule === null || isQuorumAlone(self, set, rule);
    const witnesses = connected.length > 0 || decidesAlone ? connected : peers.all().map(readingOf);
    const offsets = witnesses.flatMap(witness => witness.offsetMs ?? []);
    if (offsets.length > 0) clock.limit(Math.max(...offsets));
    if (!waiting?.isOverdue) return false;
    if (offsets.length > 0) return true;
    // Nobody else may ever run, so a node that decides alone waits only for an answer that may be on its way.
    return (
      decidesAlone && (connected.length === 0 || elapsed() - waiting.since > params.viewTimeoutMs + ROUND_TRIP_MS_MAX)
    );
  }

  function poll(): void {
    cancelPoll = timers.set(POLL_MS, poll);
    sync();
  }

  let cancelPoll = timers.set(POLL_MS, poll);
  let cancelWait = (): void => {};
  return {
    syncNow: sync,
    whenChecked(start) {
      if (stopped) return;
      const engine = { start, since: elapsed(), isOverdue: false };
      waiting = engine;
      cancelWait = timers.set(params.viewTimeoutMs, () => {
        engine.isOverdue = true;
        sync();
      });
      sync();
    },
    stop() {
      stopped = true;
      cancelPoll();
      cancelWait();
    },
  };
}

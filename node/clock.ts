import type { Params } from '../consensus/core.ts';
import { proposalDue } from '../consensus/timers.ts';
import type { Header } from '../ledger/types/header.ts';
import type { Millis } from '../ledger/types/ids.ts';
import type { Log } from './log/log.ts';

/**
 * The time that a block built now on top of the block with this `header` would have. Clients' validity times are
 * compared with it. `read` must be the {@link NetworkClock}, not the engine's clock: after one wrong reading of the
 * machine's clock the engine's clock can be hours ahead, and a node that used it would refuse every transaction.
 */
export const nextBlockTime = ({ header }: { readonly header: Pick<Header, 'time'> }, read: () => Millis): Millis =>
  Math.max(read(), header.time + 1);

/** Measures how long a block has been overdue. */
export interface OverdueTimer {
  /** A block became final. */
  decided(): void;
  /**
   * `oldestWaiting`: when the oldest waiting transaction arrived, null if none waits. It and `now` are times of the
   * engine's clock.
   */
  overdueMs(oldestWaiting: Millis | null, now: Millis): Millis;
}

/**
 * Uses the monotonic time since the last block, so that setting the machine's clock makes no block overdue. `elapsed`
 * is a monotonic clock, in ms.
 */
export function createOverdueTimer(params: Params, elapsed: () => number = () => performance.now()): OverdueTimer {
  let decidedAt = elapsed();
  return {
    decided() {
      decidedAt = elapsed();
    },
    overdueMs(oldestWaiting, now) {
      const since = elapsed() - decidedAt;
      const work = oldestWaiting === null ? null : Math.max(0, since - (now - oldestWaiting));
      return Math.max(0, Math.floor(since - proposalDue(params, 0, work)));
    },
  };
}

/**
 * Pace of the engine's clock while it is ahead of the clock that it follows. Below 1, so that the other one catches up,
 * but not by much: a leader whose heartbeat takes a view timeout longer than that of the others loses its turn.
 */
const CATCH_UP_PACE = 63 / 64;

/** A reading of a validator's clock. */
export interface ClockReading {
  /** The validator's Unix time minus this process's monotonic time, in ms. */
  readonly offsetMs: number;
  readonly power: number;
}

/** Unix time in whole ms, as most validators' clocks show it. */
export interface NetworkClock {
  now(): Millis;
  /** How far this machine's clock is ahead of the network's; null until a quorum of clocks has been read. */
  aheadMs(): Millis | null;
  /**
   * Adjusts this clock to the readings of other validators. `self` is the voting power of this node's validator.
   * Returns false, and changes nothing, if there are no readings, or if they and this machine's clock together have no
   * quorum of `total`. `isWeighted`: whether a clock counts by its validator's power, or each one once.
   */
  adjust(others: readonly ClockReading[], self: number, total: number, isWeighted?: boolean): boolean;
  /** Keeps this clock from being ahead of a reading, for as long as no quorum of clocks has been read. */
  limit(offsetMs: number): void;
}

/**
 * Creates a clock that follows the machine's clock while it is within `driftMs` of the median of the validators'
 * clocks, and that median otherwise. One wrong clock must not cost a validator its votes or its turn to propose, nor
 * set the time of the ledger, which never goes back.
 *
 * If validators may lie, the median is weighted by voting power. It is never outside the times that honest validators'
 * clocks show, as faulty ones have less than half of the power that was read. If they only crash, it must not be: one
 * validator can have most of the power of a bare majority. If two readings are in the middle, the one closer to the
 * previous median wins, then the earlier one. `elapsed` is monotonic, in ms.
 */
export function createNetworkClock(
  params: Pick<Params, 'driftMs'>,
  quorum: (total: number) => number,
  log: Pick<Log, 'info' | 'warn'>,
  read: () => number = Date.now,
  elapsed: () => number = () => performance.now(),
): NetworkClock {
  let median: number | null = null;
  /** Stands in for the median until there is one. Too few clocks back it to let it decide a tie. */
  let provisional: number | null = null;
  /** The drift that was logged last. 1: ahead, -1: behind, 0: none. */
  let loggedDrift = 0;

  function logDrift(aheadMs: number): void {
    const drift = Math.abs(aheadMs) > params.driftMs ? Math.sign(aheadMs) : 0;
    if (drift === loggedDrift) return;
    loggedDrift = drift;
    if (drift === 0) log.info({}, 'the clock of this machine agrees with the other validators again');
    else if (drift > 0)
      log.warn(
        { code: 'CLOCK_OFF', aheadMs },
        'the clock of this machine is ahead of the other validators, and theirs is used: set it, and run NTP',
      );
    else
      log.warn(
        { code: 'CLOCK_OFF', behindMs: -aheadMs },
        'the clock of this machine is behind the other validators, and theirs is used: set it, and run NTP',
      );
  }

  return {
    now() {
      const own = read();
      const offsetMs = median ?? provisional;
      if (offsetMs === null) return own;
      const networkTime = Math.round(elapsed() + offsetMs);
      return Math.abs(own - networkTime) > params.driftMs ? networkTime : own;
    },
    aheadMs: () => (median === null ? null : Math.round(read() - elapsed() - median)),
    adjust(others, self, total, isWeighted = true) {
      const own = { offsetMs: read() - elapsed(), power: self };
      const readings = [own, ...others].sort((a, b) => a.offsetMs - b.offsetMs);
      const power = readings.reduce((sum, each) => sum + each.power, 0);
      if (others.length === 0 || power < quorum(total)) return false;
      const weight = isWeighted ? power : readings.length;
      let below = 0;
      const middle = readings.filter(reading => {
        const upTo = below + (isWeighted ? reading.power : 1);
        const isMiddle = 2 * below <= weight && 2 * upTo >= weight;
        below = upTo;
        return isMiddle;
      });
      const distanceFromLast = ({ offsetMs }: ClockReading): number =>
        median === null ? 0 : Math.abs(offsetMs - median);
      median = middle.reduce((best, each) => (distanceFromLast(each) < distanceFromLast(best) ? each : best)).offsetMs;
      logDrift(Math.round(own.offsetMs - median));
      return true;
    },
    limit(offsetMs) {
      if (median !== null) return;
      const own = read() - elapsed();
      provisional = Math.min(own, offsetMs);
      logDrift(Math.round(own - provisional));
    },
  };
}

/**
 * Creates the engine's clock: Unix time in whole ms that never goes back and never stands still. It follows `read`.
 * When that goes back, because the machine's clock was set, this one continues a little more slowly until `read` has
 * caught up. Engines wait for points in time: a clock that stood still would keep a network from deciding anything for
 * as long as the clock was set back. `elapsed` is monotonic, in ms.
 */
export function createMonotonicClock(
  read: () => number,
  elapsed: () => number = () => performance.now(),
): () => Millis {
  let latest = 0;
  let since = elapsed();
  return () => {
    const at = elapsed();
    latest = Math.max(latest + (at - since) * CATCH_UP_PACE, read());
    since = at;
    return Math.floor(latest);
  };
}

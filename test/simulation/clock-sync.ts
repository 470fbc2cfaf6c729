/**
 * The clocks of a simulated node that compares them with its peers. `node/clock.ts` and
 * `node/membership/clock-sync.ts` are real. Questions and answers take as long as packets on their links, and may be
 * lost like them.
 */

import type { Chain } from '../../ledger/chain.ts';
import { quorumForEngine } from '../../ledger/types/certificate.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { createMonotonicClock, createNetworkClock } from '../../node/clock.ts';
import { type ClockPeers, startClockSync } from '../../node/membership/clock-sync.ts';
import { inForceOn } from '../../node/state/in-force.ts';
import { readClock } from './clock.ts';
import { deliveries } from './network.ts';
import { type Replica, type Runtime, scheduleOn, timersOf } from './replica.ts';
import type { World } from './world.ts';

export interface Clocks {
  network(): Millis;
  engine(): Millis;
  /** The answer to a peer that asks for the time; null if the node refuses. */
  answer(): Millis | null;
  /** A peer has connected. */
  connected(): void;
  whenChecked(startEngine: () => void): void;
}

export function startClocks(world: World, replica: Replica, chain: Chain, busyMs: Millis): Clocks {
  const { params } = world;
  const read = (): Millis => readClock(replica.clock, world.now);
  const elapsed = (): Millis => world.now;
  const clock = createNetworkClock(
    params,
    total => quorumForEngine(inForceOn(chain).spec().name)(total),
    { info() {}, warn() {} },
    read,
    elapsed,
  );
  const sync = startClockSync(
    {
      peers: peersOf(world, replica),
      clock,
      self: replica.key,
      params,
      rule: inForceOn(chain).rule,
      validators: () => chain.final.validators,
    },
    { read, elapsed, timers: timersOf(world, replica) },
  );
  const busyUntil = world.now + busyMs;
  let isStarted = false;
  return {
    network: clock.now,
    engine: createMonotonicClock(
      () => Math.max(chain.head.header.time - params.driftMs, isStarted ? clock.now() : 0),
      elapsed,
    ),
    answer: () => (world.now < busyUntil ? null : read()),
    connected: sync.syncNow,
    whenChecked: startEngine =>
      sync.whenChecked(() => {
        isStarted = true;
        startEngine();
      }),
  };
}

/** The running nodes, each known by its process. */
function peersOf(world: World, replica: Replica): ClockPeers<Runtime> {
  const others = world.replicas.filter(each => each !== replica);
  const send = (from: Replica, to: Replica, arrived: () => void): void => {
    const [delay] = deliveries(world.network, world.faultInjector, world.now, from.slot, to.slot);
    if (delay !== undefined) scheduleOn(world, to, delay, arrived);
  };
  return {
    all: () => others.flatMap(each => each.runtime ?? []),
    peerOf: validator => others.find(each => each.key === validator && each.runtime !== null)?.runtime ?? null,
    ask(runtime, timeoutMs, answered) {
      const peer = others.find(each => each.runtime === runtime)!;
      let isOpen = true;
      const close = (time: Millis | null): void => {
        if (!isOpen) return;
        isOpen = false;
        answered(time);
      };
      scheduleOn(world, replica, timeoutMs, () => close(null));
      send(replica, peer, () => {
        const time = runtime.clocks!.answer();
        send(peer, replica, () => close(time));
      });
    },
  };
}

/**
 * The fault `wrong clock`: all nodes stop, and one validator comes back with a clock that is far ahead. It starts
 * first, the others follow one by one, and its links may be slow. The first comparisons of clocks fail.
 */
import { drawExtent } from './fault-injection.ts';
import { linkKey } from './network.ts';
import { crash, start, submit } from './replica.ts';
import { run, type World } from './world.ts';

/** A minute, an hour, a day and a year. */
const AHEAD_MS = [60_000, 3_600_000, 86_400_000, 31_536_000_000] as const;
/**
 * Longest time between the starts of two nodes, and in which comparisons fail. It exceeds a heartbeat, so that a bare
 * quorum makes blocks.
 */
const GAP_MS_MAX = 15_000;
/** Longest additional latency of a link, in each direction. */
const SLOW_MS_MAX = 700;
/** Time for the last node to compare its clock and start its engine. */
const SETTLE_MS = 4_000;
/** Above the numbers of all other transfers. */
const FIRST_TRANSFER = 4_000_000;

/** Returns when all nodes run again, on healthy links. The clock stays wrong. */
export function coldStart(world: World): void {
  const { replicas, network, profile } = world;
  const draw = (bound: number): number => drawExtent(world.faultInjector, bound);
  const honest = replicas.filter(each => each.key !== null && !each.byzantine);
  const wrong = honest[draw(honest.length)]!;
  const others = replicas.filter(each => each !== wrong);
  for (const replica of replicas) crash(world, replica);
  wrong.clock.aheadMs = AHEAD_MS[draw(AHEAD_MS.length)]!;
  const slowMs = draw(SLOW_MS_MAX);
  for (const { slot } of others)
    network.slow.set(linkKey(wrong.slot, slot), slowMs).set(linkKey(slot, wrong.slot), slowMs);
  // A miner does not wait for others. If it is alone for longer, it is partitioned from them, with blocks from the
  // future.
  const gapMsMax = profile.module.spec.certificate === null ? world.params.viewTimeoutMs : GAP_MS_MAX;
  const busyMs = draw(gapMsMax);
  world.clockSync = { busyMs };
  start(world, wrong);
  while (others.length > 0) {
    run(world, draw(gapMsMax));
    const next = others.splice(draw(others.length), 1)[0]!;
    // A restart after an earlier fault may have come first.
    if (next.runtime === null) start(world, next);
    for (const replica of replicas) submit(world, replica, FIRST_TRANSFER + others.length);
  }
  run(world, busyMs + SETTLE_MS);
  network.slow.clear();
}

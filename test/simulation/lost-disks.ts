/**
 * Runs beyond the faults that an engine tolerates: any number of validators lose their disks, from before the first
 * block on, while others are down, have never started, or are voted in and out. No operator consents to anything. Such
 * a network may stop, but must not split.
 */
import { below, type Rng, rng } from '../../consensus/rng.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { drawExtent, drawNumber, type Fault, shouldInject } from './fault-injection.ts';
import { loseDisk, partition, restartAfter } from './nemesis.ts';
import { changeValidatorsRepeatedly } from './operators.ts';
import { type Replica, start, submit, tip, wipe } from './replica.ts';
import { schedule, type World, type WorldOptions } from './world.ts';

/** In these, one or two validators are a quorum, or are needed for every block. */
const SMALL_SHAPES = [[1], [1, 1], [3, 1, 1], [1, 1, 1]];
const TICK_MS = 500;
const TICKS_PER_TRANSFER = 4;
const DOWN_MS_MAX = 12_000;
const LATE_MS_MAX = 30_000;
/**
 * The probability of a blackout when a block has become final on its first node, in thousandths. Losses are most
 * dangerous when few nodes know that the network has begun, or who its validators are.
 */
const BLACKOUT_PERMILLE = { first: 300, changesValidators: 40, other: 5 };
const BLACKOUT_DELAY_MS_MAX = 100;
/** Above the numbers of the other transfers. */
const FIRST_TRANSFER = 5_000_000;

/** Draws the validators. Unless they are to stay the same, some keys are not in genesis and can be voted in. */
export function drawFounders(
  draw: Rng,
  usual: readonly number[],
  isFixed: boolean,
): Pick<WorldOptions, 'powers' | 'initialValidators'> {
  if (isFixed) return { powers: usual };
  const founders = below(draw, 3) === 0 ? SMALL_SHAPES[below(draw, SMALL_SHAPES.length)]! : usual.slice(0, 5);
  return { powers: [...founders, ...Array(1 + below(draw, 2)).fill(1)], initialValidators: [...founders.keys()] };
}

/** Starts the nodes, some of them late, and injects these faults for `forMs`. */
export function startLosingDisks(world: World, forMs: number): void {
  const { faultInjector, replicas, genesis, model } = world;
  const settings = rng(BigInt(world.seed), 11);
  const draw = (bound: number): number => drawExtent(faultInjector, bound);
  const injects = (fault: Fault, permille: number, { slot }: Replica): boolean =>
    shouldInject(faultInjector, fault, permille, slot);
  const end = world.now + forMs;
  const lossPermille = 2 ** (2 + below(settings, 5));
  /** With many losses at a time a network soon stops. With few, validators recover, and lose their disks again. */
  const lostMax = [1, 1, 2, Infinity][below(settings, 4)]!;
  const outagePermille = below(settings, 25);
  const partitionPermille = below(settings, 60);
  const latePermille = below(settings, 600);
  const running = (): Replica[] => replicas.filter(each => each.runtime !== null && !each.byzantine);

  function tick(transfer: number): void {
    if (world.now >= end) return;
    if (shouldInject(faultInjector, 'partition', partitionPermille, 0)) partition(world, draw);
    for (const replica of running()) {
      // A validator recovers only while blocks are made.
      if (transfer % TICKS_PER_TRANSFER === 0) submit(world, replica, transfer);
      const mayLose = replicas.filter(each => each.wiped && each !== replica).length < lostMax;
      if (mayLose && injects('wiped disk', lossPermille, replica)) loseDisk(world, draw, replica);
      else if (injects('outage', outagePermille, replica)) restartAfter(world, replica, draw(DOWN_MS_MAX));
    }
    schedule(world, TICK_MS, () => tick(transfer + 1));
  }

  /** Each node that has reached `height` loses its disk or goes down. Those that lag or start later are left. */
  function blackOut(height: Height, wipePermille: number): void {
    for (const replica of running().filter(each => tip(each).height >= height - 1)) {
      if (injects('wiped disk', wipePermille, replica)) loseDisk(world, draw, replica);
      else restartAfter(world, replica, drawNumber(faultInjector, 'blackout', replica.slot, LATE_MS_MAX));
    }
  }

  world.onDecided = (replica, height, changesValidators) => {
    const kind = height === 1 ? 'first' : changesValidators ? 'changesValidators' : 'other';
    if (!injects('blackout', BLACKOUT_PERMILLE[kind], replica)) return;
    const wipePermille = 400 + draw(600);
    schedule(world, draw(BLACKOUT_DELAY_MS_MAX), () => blackOut(height, wipePermille));
  };
  if (genesis.state.validators.length < model.accounts.length)
    changeValidatorsRepeatedly(world, settings, { forMs, pauseMsMax: 6_000, least: 1, powerMax: 4 });
  for (const replica of replicas) {
    if (!replica.byzantine && injects('wiped disk', lossPermille, replica)) wipe(world, replica);
    if (injects('late start', latePermille, replica)) restartAfter(world, replica, draw(LATE_MS_MAX));
    else start(world, replica);
  }
  schedule(world, below(settings, TICK_MS), () => tick(FIRST_TRANSFER));
}

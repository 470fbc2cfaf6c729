/**
 * The nemesis: injects partitions, crashes, pauses, clock and disk faults. Each has its own rate, a random extent and
 * an end.
 */
import { below, type Rng } from '../../consensus/rng.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { drift, jump } from './clock.ts';
import { corruptLog, unsynced } from './disk.ts';
import { drawExtent, type Fault, shouldInject } from './fault-injection.ts';
import { linkKey } from './network.ts';
import { canPartition, drawPartitionMs, isPartitionFault } from './partitions.ts';
import { crash, kill, pause, type Replica, start, suspect, wipe } from './replica.ts';
import { schedule, type World } from './world.ts';

/** The probability of each fault per call of {@link injectFaults}, in thousandths. */
export type FaultRates = ReadonlyMap<Fault, number>;

const PARTITION_MS_MAX = 20_000;
const CLOG_MS_MAX = 5_000;
const SLOW_MS_MAX = 500;
const PAUSE_MS_MAX = 60_000;
const DOWN_MS_MAX = 3_000;
const SUSPICION_MS_MAX = 200;

/**
 * Draws which faults occur in a run, and how often. Two thirds of them do not occur at all, so that runs differ in
 * kind.
 */
export function drawFaultRates(draw: Rng): FaultRates {
  const drawRate = (max: number): number => (below(draw, 3) > 0 ? 0 : below(draw, max + 1));
  const rates = new Map<Fault, number>([
    ['partition', drawRate(100)],
    ['one-way partition', drawRate(100)],
    ['clogged link', drawRate(200)],
    ['slow link', drawRate(100)],
    ['pause', drawRate(60)],
    ['power cut', drawRate(20)],
    ['crash loop', drawRate(30)],
    ['wiped disk', drawRate(80)],
    ['damaged log', drawRate(80)],
    ['clock jump', drawRate(100)],
    ['clock drift', drawRate(100)],
  ]);
  // Bad links are what makes nodes suspect each other.
  return rates.set('suspicion', rates.get('clogged link')! + rates.get('one-way partition')!);
}

export function injectFaults(world: World, faultRates: FaultRates): void {
  const { faultInjector } = world;
  for (const [fault, permille] of faultRates) {
    if (permille === 0 || (isPartitionFault(fault) && !canPartition(world))) continue;
    if (shouldInject(faultInjector, fault, permille, 0))
      ACTIONS.get(fault)!(world, bound => drawExtent(faultInjector, bound));
  }
}

/** The probability of each fault at each node that gets the last block of an engine, in thousandths. */
const CHANGE_RATES = { crash: 150, partition: 100, 'power cut': 30, 'wiped disk': 50 } as const;
/** Faults follow that block within this time, before and after the first votes of the next engine. */
const CHANGE_MS_MAX = 80;

/** Hits a node that has just got the last block of an engine, and may be the only one to have it. */
export function injectAtChange(world: World, replica: Replica): void {
  const { faultInjector, replicas } = world;
  const draw = (bound: number): number => drawExtent(faultInjector, bound);
  const injects = (fault: keyof typeof CHANGE_RATES): boolean =>
    shouldInject(faultInjector, fault, CHANGE_RATES[fault], replica.slot);
  if (injects('partition'))
    separate(
      world,
      replicas.map(each => Number(each === replica)),
      draw,
    );
  if (injects('crash'))
    schedule(world, draw(CHANGE_MS_MAX), () => restartAfter(world, replica, 10 + draw(DOWN_MS_MAX)));
  if (injects('power cut')) schedule(world, draw(CHANGE_MS_MAX), () => cutPower(world, draw));
  if (injects('wiped disk')) schedule(world, draw(CHANGE_MS_MAX), () => loseDisk(world, draw, replica));
}

type FaultAction = (world: World, draw: (bound: number) => number) => void;

const ACTIONS: ReadonlyMap<Fault, FaultAction> = new Map<Fault, FaultAction>([
  ['partition', partition],
  ['one-way partition', blockLinks],
  [
    'clogged link',
    (world, draw) =>
      world.network.clogged.set(pickLink(world, draw), world.now + drawPartitionMs(world, draw, CLOG_MS_MAX)),
  ],
  ['slow link', slowLink],
  [
    'pause',
    (world, draw) => pause(world, pickReplica(world, draw), drawPartitionMs(world, draw, 1 + draw(PAUSE_MS_MAX))),
  ],
  ['power cut', cutPower],
  ['crash loop', crashLoop],
  ['wiped disk', loseDisk],
  ['damaged log', damageLog],
  ['clock jump', (world, draw) => jump(pickReplica(world, draw).clock, world.now, draw)],
  ['clock drift', (world, draw) => drift(pickReplica(world, draw).clock, world.now, draw)],
  ['suspicion', suspectLeader],
]);

const pickReplica = ({ replicas }: World, draw: (bound: number) => number): Replica => replicas[draw(replicas.length)]!;

const pickLink = (world: World, draw: (bound: number) => number): string =>
  linkKey(pickReplica(world, draw).slot, pickReplica(world, draw).slot);

export function partition(world: World, draw: (bound: number) => number): void {
  separate(
    world,
    world.replicas.map(() => draw(2)),
    draw,
  );
}

function separate(world: World, sides: number[], draw: (bound: number) => number): void {
  const { network } = world;
  network.partition = sides;
  schedule(world, drawPartitionMs(world, draw, PARTITION_MS_MAX), () => {
    if (network.partition === sides) network.partition = null;
  });
}

function blockLinks(world: World, draw: (bound: number) => number): void {
  const links = Array.from({ length: 1 + draw(4) }, () => pickLink(world, draw));
  for (const link of links) world.network.blocked.add(link);
  schedule(world, drawPartitionMs(world, draw, PARTITION_MS_MAX), () => {
    for (const link of links) world.network.blocked.delete(link);
  });
}

function slowLink(world: World, draw: (bound: number) => number): void {
  const link = pickLink(world, draw);
  world.network.slow.set(link, 1 + draw(SLOW_MS_MAX));
  schedule(world, 1 + draw(PARTITION_MS_MAX), () => world.network.slow.delete(link));
}

/** Makes most nodes suspect the leader of one of them, whether or not it is running. */
function suspectLeader(world: World, draw: (bound: number) => number): void {
  const leader = pickReplica(world, draw).runtime?.core.status().leader;
  if (!leader) return;
  for (const replica of world.replicas) if (draw(3) > 0) suspect(world, replica, leader, draw(SUSPICION_MS_MAX));
}

export function restartAfter(world: World, replica: Replica, ms: number): void {
  crash(world, replica);
  schedule(world, ms, () => {
    if (replica.runtime === null) start(world, replica);
  });
}

function cutPower(world: World, draw: (bound: number) => number): void {
  for (const replica of world.replicas) restartAfter(world, replica, 10 + draw(DOWN_MS_MAX));
}

/** Restarts a node several times within moments, so that it crashes again during its recovery. */
function crashLoop(world: World, draw: (bound: number) => number): void {
  const replica = pickReplica(world, draw);
  const times = 2 + draw(6);
  let at = 0;
  for (let i = 0; i < times; i++) {
    at += 1 + draw(100);
    schedule(world, at, () => restartAfter(world, replica, 0));
  }
}

/** Wipes a disk, if the run allows that. */
export function loseDisk(world: World, draw: (bound: number) => number, replica = pickReplica(world, draw)): void {
  if (!canLoseDisk(world, replica)) return;
  wipe(world, replica);
  schedule(world, 10 + draw(DOWN_MS_MAX), () => {
    if (replica.runtime === null) start(world, replica);
  });
}

/**
 * Flips a bit of the synced log while the node restarts. The node must refuse the log, so this counts as a lost disk.
 */
function damageLog(world: World, draw: (bound: number) => number): void {
  const replica = pickReplica(world, draw);
  if (replica.runtime === null || !canLoseDisk(world, replica)) return;
  // Until something follows the last synced records, damage in them looks like a torn tail.
  if (unsynced(replica.disk) === 0) return;
  kill(world, replica);
  corruptLog(replica.disk, draw);
  schedule(world, 10 + draw(DOWN_MS_MAX), () => {
    if (replica.runtime === null) start(world, replica);
  });
}

/**
 * Whether a replica may lose its disk. In a run that has to make progress, a validator may only if the others are a
 * quorum without it, all of them vote, and none is Byzantine.
 */
function canLoseDisk({ profile, replicas, genesis, faults }: World, replica: Replica): boolean {
  if (replica.key === null || faults.losesAnyDisk) return true;
  const { validators } = genesis.state;
  const rule = profile.strictestRule;
  if (rule === null || !profile.canSurviveWipe) return false;
  const own = validators.find(each => each.key === replica.key)!.power;
  const total = totalPower(validators);
  if (total - own < rule.quorum(total)) return false;
  return replicas.every(
    each => !each.byzantine && (each === replica || each.key === null || each.runtime?.core.status().voting === true),
  );
}

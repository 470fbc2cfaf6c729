/**
 * Runs one seed. In the first phase the network has faults that the seed determines, and only safety is checked. Then
 * the faults end for a core of the network, which has to make progress. Some runs end with a cold start. The seed also
 * determines which kinds of faults occur at all, so that rare combinations come up. Some runs lose more disks than an
 * engine tolerates, and need not make progress.
 */

import { sha256Hex } from '#crypto';
import type { CoreModule } from '../../consensus/core.ts';
import { below, type Rng, rng } from '../../consensus/rng.ts';
import { toHex, utf8 } from '../../ledger/types/bytes.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { onHealed, recordCoverage } from './checks.ts';
import { drift, jump, steady } from './clock.ts';
import { coldStart } from './cold-start.ts';
import { changeEngines } from './engine-changes.ts';
import { HANDOVER, type Profile, profileOf } from './engine-profiles.ts';
import { drawExtent, drawNumber, type FaultInjector, newFaultInjector, shouldInject } from './fault-injection.ts';
import { burst, isCaughtUp, newLoad } from './load.ts';
import { drawFounders, startLosingDisks } from './lost-disks.ts';
import { drawFaultRates, injectFaults } from './nemesis.ts';
import { healNetwork } from './network.ts';
import { onTick } from './node-checks.ts';
import { crash, type Replica, start, submit, tip, wake } from './replica.ts';
import { assertInvariant } from './violation.ts';
import { type FaultSettings, newWorld, run, STARTED_AT, schedule, startAll, type World } from './world.ts';

export interface Trial {
  readonly world: World;
  /** Virtual time of the whole run, and of the recovery until three new blocks were final. */
  readonly simulatedMs: number;
  readonly recoveryMs: number;
  /** Transactions that nodes accepted under faults. */
  readonly submitted: number;
  /** Hash of the run's history. */
  readonly digest: string;
}

export interface TrialOptions {
  readonly faultMs?: number;
  /** If given, only these faults are injected: all of a kind, such as `crash`, or one by its name. */
  readonly only?: ReadonlySet<string> | null;
  /** Whether this is a run of `lost-disks.ts`. By default the seed decides. */
  readonly losesDisks?: boolean;
  /** Wraps the engine to plant a bug in it. */
  readonly injectBug?: (module: CoreModule<unknown>) => CoreModule<unknown>;
  /** Called with the simulated network before it starts. */
  readonly watch?: (world: World) => void;
}

/** Mean time between two bursts of transactions. Each run uses one of these. */
const BURST_INTERVALS_MS = [4000, 10_000, 20_000] as const;
/** Probabilities that a validator is Byzantine, and that a Byzantine validator runs twice. */
const BYZANTINE_PERMILLE = 120;
const TWINS_PERMILLE = 400;
/** Probability that the run ends with a cold start in which one clock is ahead. */
const WRONG_CLOCK_PERMILLE = 250;
/** Probability that a run loses any number of disks. */
const LOST_DISKS_PERMILLE = 250;
/** How long such a run goes on without faults, so that nodes which were apart meet. */
const REUNION_MS = 10_000;
const RETRY_MS = 1000;
const TICK_MS = 6000;
const RESTART_MS_MAX = 3000;
/** Flush delays: the one of a real node, and one so long that final blocks wait for the engine's next persist. */
const FLUSH_DELAYS_MS = [20, 60_000, 60_000, 60_000] as const;
/** Time for all nodes to reconnect before the final crash. */
const SETTLE_MS = 2000;

export function runTrial(engine: string, seed: number, options: TrialOptions = {}): Trial {
  const { only = null, injectBug = sound => sound, watch = () => {} } = options;
  const profile = profileOf(engine, seed);
  const faultMs = options.faultMs ?? profile.faultMs;
  const draw = rng(BigInt(seed));
  const injector = newFaultInjector(seed, only);
  const losesDisks =
    options.losesDisks ?? (profile.canSurviveWipe && shouldInject(injector, 'lost disks', LOST_DISKS_PERMILLE, 0));
  const tested = { ...profile, module: injectBug(profile.module) };
  const world = drawWorld(tested, draw, injector, { hasLatestRules: engine === HANDOVER, losesDisks });
  if (engine === HANDOVER) changeEngines(world, faultMs);
  watch(world);
  const faultRates = drawFaultRates(draw);
  const burstIntervalMs = BURST_INTERVALS_MS[below(draw, BURST_INTERVALS_MS.length)]!;
  if (losesDisks) startLosingDisks(world, faultMs);
  else startAll(world);
  const end = world.now + faultMs;
  const load = newLoad();
  while (world.now < end || !isCaughtUp(world, load)) {
    // If no node accepted the transactions, clients retry soon.
    const waitMs = below(world.workRng, isCaughtUp(world, load) ? 2 * burstIntervalMs : RETRY_MS);
    advance(world, world.now < end ? Math.min(waitMs, end - world.now) : waitMs);
    burst(world, load);
    injectFaults(world, faultRates);
  }
  const recoveryMs = losesDisks ? reunite(world) : heal(world);
  if (!losesDisks && shouldInject(world.faultInjector, 'wrong clock', WRONG_CLOCK_PERMILLE, 0)) {
    coldStart(world);
    expectProgress(world, world.replicas, 3_000_000);
  }
  const { submitted } = load;
  return { world, simulatedMs: world.now - STARTED_AT, recoveryMs, submitted, digest: digestOf(world) };
}

/** Lets virtual time pass, and checks the limits of one node at each tick. */
function advance(world: World, ms: number): void {
  const end = world.now + ms;
  while (world.now < end) {
    run(world, Math.min(TICK_MS, end - world.now));
    onTick(world, world.replicas[Math.trunc((world.now - STARTED_AT) / TICK_MS) % world.replicas.length]!);
  }
}

/** Draws the Byzantine validators, which together have less than a third of the voting power. */
function drawByzantine(injector: FaultInjector, powers: readonly number[]): number[] {
  const total = sum(powers);
  const byzantine: number[] = [];
  for (let i = powers.length - 1; i >= 0; i--) {
    const byzantinePower = sum(byzantine.map(each => powers[each]!)) + powers[i]!;
    if (3 * byzantinePower < total && shouldInject(injector, 'liar', BYZANTINE_PERMILLE, i)) byzantine.push(i);
  }
  return byzantine;
}

const sum = (powers: readonly number[]): number => powers.reduce((a, b) => a + b, 0);

function drawWorld(
  profile: Profile,
  draw: Rng,
  injector: FaultInjector,
  { hasLatestRules, losesDisks }: { readonly hasLatestRules: boolean; readonly losesDisks: boolean },
): World {
  const { shapes, faultModel, module } = profile;
  const powers = shapes[below(draw, shapes.length)]!;
  const observers = below(draw, 2);
  const { seed } = injector;
  const byzantine = faultModel === 'byzantine' ? drawByzantine(injector, powers) : [];
  const twins = byzantine.filter(each => shouldInject(injector, 'twins', TWINS_PERMILLE, each));
  const world = newWorld({
    engine: module.spec.name,
    profile,
    seed,
    // Among other validators, the Byzantine ones could have too much power.
    ...drawFounders(draw, powers, !losesDisks || byzantine.length > 0),
    observers,
    withContracts: !hasLatestRules && seed % 4 === 0,
    withLatestRules: hasLatestRules || seed % 4 === 0,
    faultInjector: injector,
    byzantine,
    twins,
  });
  const drawRate = (max: number) => (below(draw, 2) === 0 ? 0 : below(draw, max + 1));
  world.network.conditions = {
    lossPermille: drawRate(300),
    duplicatePermille: drawRate(300),
    replayPermille: drawRate(20),
    delayMsMin: below(draw, 10),
    jitterMsMax: below(draw, 100),
    delayMsSlow: 3000,
    slowPermille: drawRate(50),
  };
  Object.assign(world.faults, {
    crashPermille: drawRate(10),
    diskErrorPermille: drawRate(10),
    diskFullPermille: drawRate(5),
    unacknowledgedPermille: 200,
    tornPermille: 200,
    flippedPermille: 200,
    withheldPacketPermille: drawRate(400),
    liePermille: below(draw, 801),
    selectiveSendPermille: drawRate(300),
    equivocatePermille: drawRate(500),
    invalidJustificationPermille: drawRate(800),
    losesAnyDisk: losesDisks,
    syncMs: below(draw, 20),
    flushDelayMs: FLUSH_DELAYS_MS[below(draw, FLUSH_DELAYS_MS.length)]!,
  } satisfies Partial<FaultSettings>);
  const drawDetail = (bound: number): number => drawExtent(world.faultInjector, bound);
  const jumpPermille = drawRate(1000);
  const driftPermille = drawRate(1000);
  for (const { slot, clock } of world.replicas) {
    if (shouldInject(world.faultInjector, 'clock jump', jumpPermille, slot)) jump(clock, world.now, drawDetail);
    if (shouldInject(world.faultInjector, 'clock drift', driftPermille, slot)) drift(clock, world.now, drawDetail);
  }
  world.onCrash = replica => {
    crash(world, replica);
    const delayMsMax = 1 + drawNumber(world.faultInjector, 'restart', replica.slot, RESTART_MS_MAX);
    schedule(world, 10 + drawNumber(world.faultInjector, 'restart', replica.slot, delayMsMax), () => {
      if (replica.runtime === null) start(world, replica);
    });
  };
  return world;
}

/** Ends all faults, starts all nodes, and brings the clocks close to each other. */
function restore(world: World): void {
  stopFaults(world);
  for (const replica of world.replicas) {
    if (replica.runtime === null) start(world, replica);
    else wake(replica);
    steady(replica.clock, world.now);
  }
}

/** Lets a network that may have stopped for good run without faults. Returns for how long. */
function reunite(world: World): number {
  restore(world);
  const { decided } = world.checks;
  const before = decided.size;
  for (const replica of world.replicas) submit(world, replica, 2_000_000);
  run(world, REUNION_MS);
  if (decided.size === before) recordCoverage(world.checks, 'stopped by lost disks');
  return REUNION_MS;
}

/**
 * Restores the network. May crash one more honest validator, if the others are a quorum without it. Then checks that
 * the others make progress, and returns how long that took.
 */
function heal(world: World): number {
  restore(world);
  const healedAt = world.now;
  run(world, SETTLE_MS);
  const crashed =
    canCrashOne(world) && drawNumber(world.faultInjector, 'restart', 0, 2) === 0 ? lastValidator(world) : null;
  if (crashed !== null) crash(world, crashed);
  expectProgress(
    world,
    world.replicas.filter(each => each !== crashed),
    2_000_000,
  );
  return world.now - healedAt;
}

/**
 * Checks that the honest ones of these replicas get every block that was final anywhere, and decide three more. Submits
 * transfers with numbers from `firstTransfer` on.
 */
function expectProgress(world: World, replicas: readonly Replica[], firstTransfer: number): void {
  const core = replicas.filter(each => !each.byzantine);
  const { recoveryMsMax } = world.profile;
  const target = Math.max(world.checks.decided.size, ...core.map(each => tip(each).height)) + 3;
  const hasRecovered = (): boolean => core.every(each => tip(each).height >= target);
  for (let i = 0; i < recoveryMsMax / 1000 && !hasRecovered(); i++) {
    for (const replica of core) submit(world, replica, firstTransfer + i);
    run(world, 1000, hasRecovered);
  }
  assertInvariant(hasRecovered(), () =>
    [
      `no progress within ${recoveryMsMax} ms after faults ended`,
      ...world.replicas.map(each => describeNode(world, each)),
    ].join('\n'),
  );
  const chains = core.map(each => each.disk.blocks);
  onHealed(world.checks, target, chains);
}

/** The state of a node's engine, for whoever looks for the reason of a standstill. */
function describeNode({ replicas }: World, { slot, byzantine, runtime }: Replica): string {
  const name = `node ${slot}${byzantine ? ' (Byzantine)' : ''}`;
  if (runtime === null) return `${name}: down`;
  const { height, view, phase, leader, voting } = runtime.core.status();
  const leading = leader === null ? 'no leader' : `leader ${replicas.find(each => each.key === leader)?.slot}`;
  return `${name}: height ${height}, view ${view}, ${leading}, ${phase}${voting ? '' : ', not voting'}`;
}

function stopFaults(world: World): void {
  healNetwork(world.network);
  const { faults } = world;
  faults.crashPermille = 0;
  faults.diskErrorPermille = 0;
  faults.diskFullPermille = 0;
  faults.withheldPacketPermille = 0;
  faults.liePermille = 0;
  faults.selectiveSendPermille = 0;
  faults.equivocatePermille = 0;
  faults.invalidJustificationPermille = 0;
  world.onCrash = () => {};
  world.onEngineChange = () => {};
  world.onDecided = () => {};
  for (const replica of world.replicas) if (replica.byzantine) wake(replica);
}

const lastValidator = ({ replicas }: World): Replica =>
  replicas.findLast(each => each.key !== null && !each.byzantine)!;

/**
 * Whether the last validator may stay down during the recovery. A Byzantine validator, or one that does not vote yet
 * after a wipe, already counts as a fault, and the engine need not tolerate both.
 */
function canCrashOne(world: World): boolean {
  const { validators } = world.genesis.state;
  const { key } = lastValidator(world);
  const power = validators.find(each => each.key === key)?.power ?? 0;
  const total = totalPower(validators);
  const rule = world.profile.strictestRule;
  if (rule !== null && total - power < rule.quorum(total)) return false;
  return world.replicas.every(
    each => !each.byzantine && (each.key === null || each.runtime?.core.status().voting === true),
  );
}

function digestOf({ checks, replicas, trace, steps, now }: World): string {
  const cores = replicas.map(each => (each.runtime === null ? '' : toHex(each.runtime.core.digest())));
  const parts = [trace, steps, now, ...checks.decided.values(), ...checks.statements.values(), ...cores];
  return sha256Hex(utf8(parts.join('\n')));
}

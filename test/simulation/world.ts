/**
 * The simulated world: an event queue, a virtual clock, the replicas and the network between them. The same seed gives
 * the same history, event by event.
 */
import type { Params } from '../../consensus/core.ts';
import { type Rng, rng } from '../../consensus/rng.ts';
import { type GenesisBlock, genesisBlock } from '../../ledger/genesis/block.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import type { BlockId, Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import { type Checks, newChecks } from './checks.ts';
import { type Profile, profileOf } from './engine-profiles.ts';
import { pop, push, type Scheduled } from './event-queue.ts';
import { type FaultInjector, newFaultInjector } from './fault-injection.ts';
import { type LedgerModel, newLedgerModel } from './ledger-model.ts';
import { deliveries, linkIndex, type Network, newNetwork } from './network.ts';
import { onEvent } from './node-checks.ts';
import type { Packet } from './packet.ts';
import { newReplica, type Replica, receive, scheduleOn, start, tip } from './replica.ts';
import { keyOf } from './stub-keys.ts';
import type { SyncAttack } from './sync-attacks.ts';
import { assertInvariant } from './violation.ts';

export const PARAMS: Params = {
  viewTimeoutMs: 1000,
  viewTimeoutMsMax: 8000,
  blockIntervalMinMs: 20,
  heartbeatMs: 10_000,
  driftMs: 500,
};

/** Settings of the faults within nodes. Probabilities are in thousandths. */
export interface FaultSettings {
  /** Crash before an effect. Crashes during a sync are more likely by a constant factor. */
  crashPermille: number;
  /** A sync fails, which ends the process. */
  diskErrorPermille: number;
  /** The disk becomes full during a write, and stays full for a while. */
  diskFullPermille: number;
  /** At a power failure all unsynced data survives. */
  unacknowledgedPermille: number;
  /** At a power failure a part of the unsynced data survives, with garbage after it. */
  tornPermille: number;
  /** At a power failure all unsynced data survives, except for one flipped bit. */
  flippedPermille: number;
  /** A Byzantine node drops an outgoing packet. */
  withheldPacketPermille: number;
  /** A Byzantine node sends a false height, a false block sync response or a proposal with a forged transaction. */
  liePermille: number;
  /** The attack of false block sync responses; null to draw one for each response. */
  syncAttack: SyncAttack | null;
  /** A Byzantine node sends a message to some of its recipients only. */
  selectiveSendPermille: number;
  /** A Byzantine node also sends a conflicting message. */
  equivocatePermille: number;
  /** A Byzantine node sends a message with an invalid justification. */
  invalidJustificationPermille: number;
  /** Any disk may be lost at any time, so the network need not make progress (`lost-disks.ts`). */
  losesAnyDisk: boolean;
  /** Duration of a sync. */
  syncMs: number;
  /** Delay until final blocks are flushed to the log. It is short in a real node, but engines must not rely on that. */
  flushDelayMs: number;
}

export interface Observer {
  /** Called with each packet when it is known whether it will arrive. */
  onPacket(from: number, to: number, packet: Packet, arrives: boolean): void;
  /** Called after each event. */
  onEvent(): void;
}

export interface World {
  readonly profile: Profile;
  readonly seed: number;
  readonly params: Params;
  now: Millis;
  /** Number of events scheduled so far. It orders events with the same time. */
  scheduled: number;
  readonly eventQueue: Scheduled[];
  /** Random source of the background load. */
  readonly workRng: Rng;
  readonly faultInjector: FaultInjector;
  readonly network: Network;
  readonly faults: FaultSettings;
  readonly model: LedgerModel;
  readonly genesis: GenesisBlock;
  readonly checks: Checks;
  readonly replicas: Replica[];
  /** The keys of the Byzantine validators. */
  readonly byzantineKeys: ReadonlySet<NodeId>;
  /** Pairs of conflicting blocks by the same proposer: each maps to the other. All Byzantine validators know them. */
  readonly conflictingBlocks: Map<BlockId, BlockId>;
  /** Called when a crash of a replica was drawn, to execute it. */
  onCrash: (replica: Replica) => void;
  /** Called when the last block of an engine has become final on a replica. */
  onEngineChange: (replica: Replica) => void;
  /** Called with the first replica on which a block has become final. */
  onDecided: (replica: Replica, height: Height, changesValidators: boolean) => void;
  /** Called with each packet that is sent, whether or not it arrives. */
  onPacketSent: (from: number, packet: Packet) => void;
  /** Follows the run for people; null if nobody watches. It must not change the world. */
  observer: Observer | null;
  /**
   * If set, nodes that start compare their clocks, as real ones do, and are too busy to tell theirs for `busyMs`.
   * Clocks within their limits need no comparison.
   */
  clockSync: { readonly busyMs: Millis } | null;
  /** Number of events executed so far. */
  steps: number;
  /** Hash of all packets sent so far, with their times and links. */
  trace: number;
}

export interface WorldOptions {
  /** The engine's name; pbft by default. */
  readonly engine?: string;
  /** The profile of the engine; by default the one for its name. */
  readonly profile?: Profile;
  readonly seed: number;
  /** The voting powers of the validators. */
  readonly powers: readonly number[];
  /** Number of nodes without a validator key. */
  readonly observers?: number;
  /** Indexes of Byzantine validators. */
  readonly byzantine?: readonly number[];
  /** Indexes of validators that run twice under the same key. They are Byzantine too. */
  readonly twins?: readonly number[];
  /** Whether the load calls contracts. */
  readonly withContracts?: boolean;
  /** By default only a ledger with contracts follows the latest rules. */
  readonly withLatestRules?: boolean;
  readonly params?: Partial<Params>;
  /** Indexes of the validators in genesis; all by default. */
  readonly initialValidators?: readonly number[];
  /** The source of faults, if some were already drawn; by default a new one for the seed. */
  readonly faultInjector?: FaultInjector;
}

export const STARTED_AT = 1_700_000_000_000;

export function newWorld(options: WorldOptions): World {
  const { engine = 'pbft', seed, powers, observers = 0, twins = [] } = options;
  const byzantineKeys = new Set([...(options.byzantine ?? []), ...twins].map(i => keyOf(i + 1)));
  const { profile = profileOf(engine) } = options;
  const params = { ...PARAMS, ...profile.params, ...options.params };
  const validatorIndexes = options.initialValidators ?? powers.map((_, i) => i);
  const validators = validatorIndexes
    .map(i => ({ key: keyOf(i + 1), power: powers[i]! }))
    .sort((a, b) => compareText(a.key, b.key));
  const model = newLedgerModel(
    { engine, params, own: profile.own },
    STARTED_AT - 1,
    validators,
    powers.length,
    options,
  );
  const genesis = genesisBlock(model.genesis);
  const world: World = {
    profile,
    seed,
    params,
    model,
    genesis,
    now: STARTED_AT,
    scheduled: 0,
    eventQueue: [],
    steps: 0,
    trace: seed,
    replicas: [],
    byzantineKeys,
    conflictingBlocks: new Map(),
    checks: newChecks(genesis, powers.length + twins.length + observers),
    workRng: rng(BigInt(seed), 2),
    network: newNetwork(),
    faultInjector: options.faultInjector ?? newFaultInjector(seed),
    faults: {
      crashPermille: 0,
      diskErrorPermille: 0,
      diskFullPermille: 0,
      unacknowledgedPermille: 0,
      tornPermille: 0,
      flippedPermille: 0,
      withheldPacketPermille: 0,
      liePermille: 0,
      syncAttack: null,
      losesAnyDisk: false,
      syncMs: 1,
      flushDelayMs: 20,
      selectiveSendPermille: 0,
      equivocatePermille: 0,
      invalidJustificationPermille: 0,
    },
    onCrash: () => {},
    onEngineChange: () => {},
    onDecided: () => {},
    onPacketSent: () => {},
    observer: null,
    clockSync: null,
  };
  const add = (key: Replica['key'], byzantine: boolean) =>
    world.replicas.push(newReplica(world.replicas.length, key, byzantine, world.genesis.state.header));
  powers.forEach((_, i) => {
    add(keyOf(i + 1), byzantineKeys.has(keyOf(i + 1)));
  });
  for (const i of twins) add(keyOf(i + 1), true);
  for (let i = 0; i < observers; i++) add(null, false);
  return world;
}

export function startAll(world: World): void {
  for (const replica of world.replicas) start(world, replica);
}

export function schedule(world: World, delayMs: Millis, run: () => void): void {
  push(world.eventQueue, { at: world.now + delayMs, order: world.scheduled++, run });
}

const TRACE_PRIME = 0x01000193;

/** Records a packet in the trace. Returns the delay in ms of each copy that will arrive. */
function routePacket(world: World, from: number, to: number, packet: Packet): readonly number[] {
  const link = linkIndex(from, to);
  world.trace = Math.imul(world.trace ^ (world.now >>> 0) ^ (link << 8) ^ packet.type.length, TRACE_PRIME);
  world.onPacketSent(from, packet);
  const delays = deliveries(world.network, world.faultInjector, world.now, from, to);
  world.observer?.onPacket(from, to, packet, delays.length > 0);
  return delays;
}

/** Sends a packet that the network may lose or duplicate. */
export function transmit(world: World, from: number, to: Replica, packet: Packet): void {
  for (const delay of routePacket(world, from, to.slot, packet))
    schedule(world, delay, () => receive(world, to, packet));
}

/**
 * Retransmission of lost packets: the first timeout, which doubles each time (RFC 6298), and the number of attempts.
 */
const RESEND_MS = 200;
const RESENDS_MAX = 5;

/**
 * Sends a packet over a reliable connection: it arrives at most once, and a lost one is retransmitted a limited number
 * of times.
 */
export function sendReliably(world: World, from: Replica, to: Replica, packet: Packet, resends = 0): void {
  const delays = routePacket(world, from.slot, to.slot, packet);
  if (delays.length > 0) schedule(world, Math.min(...delays), () => receive(world, to, packet));
  else if (resends < RESENDS_MAX)
    scheduleOn(world, from, RESEND_MS * 2 ** resends, () => sendReliably(world, from, to, packet, resends + 1));
}

/**
 * Maximum number of events in one ms of virtual time. A network of a hundred validators stays far below it. An engine
 * that repeats an effect as soon as it is answered would otherwise keep the simulator busy for ever.
 */
const EVENTS_PER_MS_MAX = 100_000;
/**
 * Maximum number of waiting events for each link between two nodes, a hundred times the largest number that was
 * measured. Messages that are answered with more than one message would otherwise fill the memory.
 */
const WAITING_PER_LINK_MAX = 1000;

/** Runs the simulation for `ms` of virtual time, or until `done` returns true. Returns whether it did. */
export function run(world: World, ms: Millis, done: (world: World) => boolean = () => false): boolean {
  const end = world.now + ms;
  const waitingMax = WAITING_PER_LINK_MAX * world.replicas.length ** 2;
  let events = 0;
  while (!done(world)) {
    const next = world.eventQueue[0];
    if (next === undefined || next.at > end) {
      world.now = end;
      world.faultInjector.now = end - STARTED_AT;
      return done(world);
    }
    pop(world.eventQueue);
    events = next.at > world.now ? 1 : events + 1;
    assertInvariant(events <= EVENTS_PER_MS_MAX, () => 'an endless loop: virtual time does not advance');
    assertInvariant(
      world.eventQueue.length <= waitingMax,
      () => 'the nodes cause each other to send ever more messages',
    );
    world.now = next.at;
    world.faultInjector.now = world.now - STARTED_AT;
    world.steps++;
    next.run();
    onEvent(world);
    world.observer?.onEvent();
  }
  return true;
}

/** The lowest final height among the honest replicas that are running. */
export function commonHeight(world: World): Height {
  const heights = world.replicas.filter(each => each.runtime !== null && !each.byzantine);
  return Math.min(...heights.map(each => tip(each).height));
}

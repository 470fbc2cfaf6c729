/** Executes the effects of an engine in a simulated node, as a real node does, with virtual delays. */

import type { Event, Evidence } from '../../consensus/core.ts';
import { sourceOf } from '../../ledger/build.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { BlockId, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import type { HostEffect } from '../../node/agreement/driver.ts';
import { configOf } from '../../node/agreement/registered-validators.ts';
import { BODY_FETCHES_MAX, BODY_WAIT_MS } from '../../node/limits.ts';
import { onSend, onSign, recordCoverage } from './checks.ts';
import { shouldInject } from './fault-injection.ts';
import { finalise } from './finality.ts';
import { forged, isSigned, transferOf } from './ledger-model.ts';
import { mine } from './mining.ts';
import { linkIndex } from './network.ts';
import type { Packet } from './packet.ts';
import { networkTime, post, type Replica, receive, scheduleOn } from './replica.ts';
import { CHAIN_ID } from './stub-blocks.ts';
import { peerKeyOf, stubSign, stubVerify } from './stub-keys.ts';
import { postSyncEvent, requestBlocks, setPeerHeight } from './sync.ts';
import { tamper } from './tamper.ts';
import { assertInvariant, Violation } from './violation.ts';
import { transmit, type World } from './world.ts';

type EffectOf<Type extends HostEffect<unknown>['type']> = Extract<HostEffect<unknown>, { type: Type }>;

/** Virtual time to build or execute a block and to notify the engine. */
const EXECUTION_MS = 1;

export function perform(world: World, replica: Replica, effect: HostEffect<unknown>): void {
  switch (effect.type) {
    case 'send':
      send(world, replica, effect);
      break;
    case 'build':
      if (effect.work !== null) mine(world, replica, { ...effect, work: effect.work });
      else scheduleOn(world, replica, EXECUTION_MS, () => build(world, replica, effect));
      break;
    case 'cancel':
      replica.runtime!.mining.delete(effect.job);
      break;
    case 'validate':
      if (replica.runtime!.held.get(effect.block) === null && replica.runtime!.chain.stateOf(effect.block) === null)
        fetchBranch(world, replica, { block: effect.block, from: [], count: 1 });
      else scheduleOn(world, replica, EXECUTION_MS, () => validate(world, replica, effect.block));
      break;
    case 'fetch':
      if (effect.count) fetchBranch(world, replica, { ...effect, count: effect.count });
      else fetch(world, replica, effect);
      break;
    case 'publish': {
      const block = replica.runtime!.held.get(effect.block);
      if (block) broadcast(world, replica, 'all', { type: 'block', block, slot: replica.slot });
      break;
    }
    case 'sync':
      if (effect.isClaim)
        for (const slot of slotsOf(world, replica, effect.from)) setPeerHeight(world, replica, slot, effect.height);
      else
        postSyncEvent(world, replica, {
          type: 'proven',
          height: effect.height,
          from: keysOf(world, replica, effect.from),
        });
      break;
    case 'adopt':
      finalise(world, replica, effect.head, effect.final, effect.certificate);
      break;
    case 'report':
      checkEvidence(world, effect.evidence);
  }
}

/** Checks evidence that an engine reports: the offender is Byzantine and has signed both statements. */
function checkEvidence(world: World, { offender, phase, first, second }: Evidence): void {
  const suspects = world.replicas.filter(each => each.key === offender);
  recordCoverage(world.checks, suspects.length > 1 ? 'twins exposed' : 'equivocation');
  assertInvariant(world.byzantineKeys.has(offender), () => `an honest validator was accused: ${phase}`);
  assertInvariant(
    [first, second].every(each => stubVerify(offender, each.signed, each.signature)),
    () => `evidence with a statement that ${offender} did not sign`,
  );
}

/** The slots of the other replicas: all of them, or those with the given validator keys. */
export function slotsOf(world: World, { slot }: Replica, keys: readonly NodeId[] | 'all'): number[] {
  const slots: number[] = [];
  for (const each of world.replicas)
    if (each.slot !== slot && (keys === 'all' || (each.key !== null && keys.includes(each.key)))) slots.push(each.slot);
  return slots;
}

const keysOf = (world: World, replica: Replica, keys: readonly NodeId[]): PublicKey[] =>
  slotsOf(world, replica, keys).map(peerKeyOf);

function broadcast(world: World, replica: Replica, to: readonly NodeId[] | 'all', packet: Packet): void {
  for (const slot of slotsOf(world, replica, to)) dispatch(world, replica, slot, packet);
}

function dispatch(world: World, replica: Replica, to: number, packet: Packet): void {
  const { faultInjector, faults, replicas } = world;
  const { byzantine, slot } = replica;
  if (byzantine && shouldInject(faultInjector, 'withheld packet', faults.withheldPacketPermille, linkIndex(slot, to)))
    return;
  transmit(world, slot, replicas[to]!, packet);
}

function send(world: World, replica: Replica, { to, message }: EffectOf<'send'>): void {
  const { key } = replica;
  if (key === null) throw new Violation('an observer sent a message');
  const packet = packetOf(world, key, message);
  if (to === 'all' || to.includes(key)) scheduleOn(world, replica, 0, () => receive(world, replica, packet));
  if (replica.byzantine) sendTampered(world, replica, { to, message });
  else {
    onSend(world.checks, world.profile, key, message, to);
    onSign(world.checks, world.profile, key, message);
    broadcast(world, replica, to, packet);
  }
}

function packetOf({ profile }: World, from: NodeId, message: unknown): Packet {
  const { codec, signed, spec } = profile.module;
  const bytes = encode(codec, message);
  assertInvariant(bytes.length <= spec.messageBytesMax, () => `message of ${bytes.length} bytes`);
  return { type: 'message', from, bytes, signature: stubSign(from, signed(CHAIN_ID, message)), decoded: null };
}

function sendTampered(
  world: World,
  adversary: Replica,
  { to, message }: Pick<EffectOf<'send'>, 'to' | 'message'>,
): void {
  const packets = new Map<unknown, Packet>();
  for (const tampered of tamper(world, adversary, message, slotsOf(world, adversary, to))) {
    const packet = packets.get(tampered.message) ?? packetOf(world, adversary.key!, tampered.message);
    packets.set(tampered.message, packet);
    if (tampered.body !== null)
      dispatch(world, adversary, tampered.slot, { type: 'block', block: tampered.body, slot: adversary.slot });
    dispatch(world, adversary, tampered.slot, packet);
  }
}

function build(world: World, replica: Replica, { job, parent, seal }: EffectOf<'build'>): void {
  const { chain, pool, held } = replica.runtime!;
  const below = chain.stateOf(parent);
  // The slot makes the timestamps of twins differ, so that they never build the same block.
  const time =
    Math.max(networkTime(world, replica), (below?.header.time ?? 0) + 1) + (replica.byzantine ? replica.slot : 0);
  const isForging =
    replica.byzantine && shouldInject(world.faultInjector, 'forged block', world.faults.liePermille, replica.slot);
  const forgery = isForging ? forged(transferOf(world.model, world.steps, world.now)) : null;
  const built =
    below && chain.build(forgery ? sourceOf([forgery]) : pool, { parent, time, proposer: replica.key!, seal });
  if (built) held.keep(built.block);
  post(replica, { type: 'built', job, block: built && { id: built.block.id, header: built.block.header } });
}

export function validate(world: World, replica: Replica, id: BlockId): void {
  const { chain, held, orphans } = replica.runtime!;
  const postVerdict = (next: Extract<Event<unknown>, { type: 'validated' }>['next']): void =>
    post(replica, { type: 'validated', block: id, next });
  const known = chain.stateOf(id);
  if (known) {
    postVerdict(configOf(chain.rules, known));
    return;
  }
  const block = held.get(id);
  if (!block) return;
  if (!replica.byzantine && !block.transactions.every(isSigned)) {
    recordCoverage(world.checks, 'forged block refused');
    postVerdict(null);
    return;
  }
  const verdict = chain.validate(block);
  if (verdict.ok) postVerdict(configOf(chain.rules, verdict.value));
  else if (verdict.error.code === 'UNKNOWN_PARENT') orphans.add(id);
  else postVerdict(null);
}

/**
 * Fetches the body of a block: first from `from`, then from any peer. Waits before each attempt, because the body
 * usually arrives without a request.
 */
function fetch(world: World, replica: Replica, { block: id, from }: EffectOf<'fetch'>): void {
  const { held } = replica.runtime!;
  const block = held.getOrWant(id);
  if (block) {
    scheduleOn(world, replica, 0, () => post(replica, { type: 'block', id, header: block.header }));
    return;
  }
  const onBlock = (found: IdentifiedBlock | null, tries: number): void => {
    if (!held.isWanted(id)) return;
    if (found === null) {
      if (tries < BODY_FETCHES_MAX) scheduleOn(world, replica, BODY_WAIT_MS, () => attempt(tries));
      return;
    }
    held.keep(found);
    post(replica, { type: 'block', id, header: found.header });
  };
  const attempt = (tries: number): void =>
    scheduleOn(world, replica, BODY_WAIT_MS, () => {
      if (!held.isWanted(id)) return;
      const request = { id, from: keysOf(world, replica, from), count: 1 };
      requestBlocks(world, replica, request, ([found = null]) => onBlock(found, tries + 1));
    });
  attempt(0);
}

/**
 * Fetches a block and its ancestors, `count` in all, without delay. The ancestors are held for later requests of the
 * engine.
 */
function fetchBranch(
  world: World,
  replica: Replica,
  { block: id, from, count }: Pick<EffectOf<'fetch'>, 'block' | 'from'> & { readonly count: number },
): void {
  const { held } = replica.runtime!;
  const onBlocks = (blocks: readonly IdentifiedBlock[]): void => {
    for (const each of blocks) held.keep(each);
    if (blocks[0]) post(replica, { type: 'block', id, header: blocks[0].header });
  };
  const known = held.getOrWant(id);
  if (known) scheduleOn(world, replica, 0, () => onBlocks([known]));
  else requestBlocks(world, replica, { id, from: keysOf(world, replica, from), count }, onBlocks);
}

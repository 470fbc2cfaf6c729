/**
 * Drives one Paxos core: tests feed it events and read its effects as short lines. Validators A, B, C of equal power,
 * and D and E in tests that need more.
 */

import type { Effect } from '../../../../consensus/core.ts';
import { signed } from '../../../../consensus/paxos/codec.ts';
import { paxos } from '../../../../consensus/paxos/core.ts';
import type { Message } from '../../../../consensus/paxos/messages.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { CRASH_ACK, votePayload } from '../../../../ledger/types/certificate.ts';
import type { Millis, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { emptyRecords } from '../../../simulation/records.ts';
import { CHAIN_ID, makeBlock, type StubBlock } from '../../../simulation/stub-blocks.ts';
import { keyOf, stubSign } from '../../../simulation/stub-keys.ts';
import { PARAMS } from '../../../simulation/world.ts';
import { commonLine, feed, type Harness, receiveBlock, start, takeLines } from '../core-harness.ts';

export { feed, receiveBlock };

const KEYS = [1, 2, 3, 4, 5].map(keyOf) as [NodeId, NodeId, NodeId, NodeId, NodeId];
export const [A, B, C, D, E] = KEYS;
export const setOf = (...keys: readonly NodeId[]): ValidatorSet => keys.map(key => ({ key, power: 1 }));
export const THREE = setOf(A, B, C);
export const T0 = 1_000_000;
export const genesis = makeBlock(null, T0 - 1000, keyOf(0), []);

/** A block on `parent` by `proposer`. `n` makes blocks distinct. */
export const blockBy = (proposer: NodeId, n = 0, parent: StubBlock = genesis, time = parent.header.time + 1) =>
  makeBlock(parent, time, proposer, [n]);

export interface CoreHarness extends Harness<Message> {
  readonly validators: ValidatorSet;
}

export interface Setup {
  readonly self?: NodeId | null;
  readonly validators?: ValidatorSet;
  readonly head?: StubBlock;
  readonly disk?: CoreHarness['disk'];
  readonly now?: Millis;
  /** If false, the core starts without a record. By default it has one and may take part at once. */
  readonly recorded?: boolean;
  readonly isNew?: boolean;
  readonly seed?: bigint;
}

/** Starts a core. By default it belongs to B and has a record. */
export function startCore(setup: Setup = {}): CoreHarness {
  const { self = B, validators = THREE, head = genesis, now = T0, recorded = true, seed = 1n } = setup;
  const core = paxos.create({ self, chainId: CHAIN_ID, params: PARAMS, seed });
  const records = recorded ? new Map(emptyRecords('paxos', head.header.height + 1)) : new Map<string, Bytes>();
  const disk = setup.disk ?? { records, blocks: new Map() };
  const names = new Map(KEYS.map((key, i) => [key as string, 'ABCDE'[i]!]));
  const headers = new Map([[head.id, head.header]]);
  const node: CoreHarness = {
    core,
    self,
    validators,
    now,
    seen: [],
    timers: new Map(),
    disk,
    headers,
    names,
    loopback: message => deliver(node, self!, message),
  };
  names.set(head.id, 'head');
  start(node, head, validators, setup);
  return node;
}

/** Restarts the node with what was durable before a crash. */
export function restarted(node: CoreHarness, head = genesis): CoreHarness {
  const { self, validators, disk, now } = node;
  const next = startCore({ self, validators, disk, now: now + 100, head });
  for (const [id, name] of node.names) next.names.set(id, name);
  for (const [id, header] of node.headers) next.headers.set(id, header);
  return next;
}

/** Delivers a message from a validator, correctly signed. */
export function deliver(node: CoreHarness, from: NodeId, message: Message): void {
  feed(node, { type: 'message', from, message, signature: stubSign(from, signed(CHAIN_ID, message)) });
}

export const reportVerdict = (node: CoreHarness, block: StubBlock, valid = true): void =>
  feed(node, { type: 'validated', block: block.id, next: valid ? { validators: node.validators } : null });

export function apply(node: CoreHarness, block: StubBlock, validators = node.validators): void {
  feed(node, { type: 'applied', head: block.id, header: block.header, config: { validators } });
}

/** Advances the clock by `ms` and fires every timer that is due on the way. */
export function passTime(node: CoreHarness, ms: number): void {
  const end = node.now + ms;
  for (;;) {
    const [timer, at] = [...node.timers].reduce((a, b) => (b[1] < a[1] ? b : a), [
      '',
      Number.POSITIVE_INFINITY,
    ] as const);
    if (at > end) break;
    node.now = Math.max(node.now, at);
    node.timers.delete(timer);
    feed(node, { type: 'timeout', timer });
  }
  node.now = end;
}

/** Advances the clock until `timer` has fired. */
export function runUntil(node: CoreHarness, timer: string): void {
  passTime(node, node.timers.get(timer)! - node.now);
}

/** Gives this node a transaction to propose and lets it start a ballot. */
export function startBallot(node: CoreHarness): void {
  feed(node, { type: 'work', since: node.now });
  runUntil(node, 'election');
}

export const prepare = (round: number, height = 1): Message => ({ type: 'prepare', height, round });

export const promise = (
  round: number,
  proposer: NodeId,
  accepted: readonly [number, StubBlock] | null = null,
  height = 1,
): Message => ({
  type: 'promise',
  height,
  round,
  proposer,
  accepted: accepted && { round: accepted[0], block: accepted[1].id },
  final: height - 1,
});

export const accept = (round: number, { id, header }: StubBlock, fresh = true): Message => ({
  type: 'accept',
  height: header.height,
  round,
  block: id,
  fresh,
});

export const accepted = (round: number, { id, header }: StubBlock): Message => ({
  type: 'accepted',
  height: header.height,
  round,
  block: id,
});

export const beat = (round: number, height = 1): Message => ({ type: 'beat', height, round });

export function decision(round: number, { id, header }: StubBlock, signers: readonly NodeId[]): Message {
  const bytes = votePayload(CRASH_ACK.tag, CHAIN_ID, header.height, round, id);
  const signatures = signers.map(signer => ({ signer, signature: stubSign(signer, bytes) }));
  return { type: 'decision', height: header.height, view: round, block: id, signatures };
}

/** Returns the effects since the last call, one line each, without timers. */
export const takeEffects = (node: CoreHarness): string[] => takeLines(node, each => line(node, each));

/** Returns the effects since the last call, without persists and status requests. */
export const takeMessages = (node: CoreHarness): string[] =>
  takeEffects(node).filter(each => !each.startsWith('persist') && !each.startsWith('status-request'));

function line(node: CoreHarness, effect: Effect<Message>): string {
  const name = (id: string): string => node.names.get(id) ?? id.slice(0, 6);
  const list = (ids: readonly string[]): string => ids.map(name).join('');
  switch (effect.type) {
    case 'send':
      return messageLine(effect.message, name) + (effect.to === 'all' ? '' : ` to ${list(effect.to)}`);
    case 'adopt': {
      const { signatures, view } = effect.certificate!;
      return `adopt ${name(effect.head)} in ${view} by ${signatures.map(each => each.index).join()}`;
    }
    case 'report':
      return `report ${name(effect.evidence.offender)} ${effect.evidence.phase} in ${effect.evidence.view}`;
    default:
      return commonLine(effect, name, list);
  }
}

function messageLine(message: Message, name: (id: string) => string): string {
  switch (message.type) {
    case 'prepare':
    case 'beat':
      return `${message.type} ${message.round} at ${message.height}`;
    case 'promise': {
      const acceptedText =
        message.accepted === null ? '' : ` with ${name(message.accepted.block)} in ${message.accepted.round}`;
      return `promise ${message.round}${acceptedText}`;
    }
    case 'nack':
      return `nack ${message.round}, promised ${message.promised}`;
    case 'accept':
      return `accept ${name(message.block)} in ${message.round}${message.fresh ? '' : ' again'}`;
    case 'accepted':
      return `accepted ${name(message.block)} in ${message.round}`;
    case 'decision':
      return `decision ${name(message.block)} in ${message.view}`;
    case 'status-request':
      return `status-request at ${message.height}`;
    case 'status':
      return `status ${message.height}${message.recorded ? '' : ' without record'}`;
  }
}

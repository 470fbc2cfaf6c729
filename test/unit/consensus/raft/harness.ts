/**
 * Drives one Raft core: tests feed it events and read its effects as short lines. Validators A, B, C (and D, E in some
 * tests) of equal power. Block 1 follows genesis.
 */
import type { Config, Effect, Params } from '../../../../consensus/core.ts';
import { signed } from '../../../../consensus/raft/codec.ts';
import { raft } from '../../../../consensus/raft/core.ts';
import type { Ack, Append, Message } from '../../../../consensus/raft/messages.ts';
import { raftRecord } from '../../../../consensus/raft/record.ts';
import { sealOf } from '../../../../consensus/raft/term.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { CRASH_ACK, votePayload } from '../../../../ledger/types/certificate.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import type { Millis, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { emptyRecords } from '../../../simulation/records.ts';
import { CHAIN_ID, makeBlock, type StubBlock } from '../../../simulation/stub-blocks.ts';
import { keyOf, stubSign } from '../../../simulation/stub-keys.ts';
import { PARAMS } from '../../../simulation/world.ts';
import { feed, type Harness, passTime, receiveBlock, start, takeLines } from '../core-harness.ts';

export { feed, passTime, receiveBlock };

export const [A, B, C, D, E] = [1, 2, 3, 4, 5].map(keyOf) as [NodeId, NodeId, NodeId, NodeId, NodeId];
export const setOf = (...keys: NodeId[]): ValidatorSet => keys.map(key => ({ key, power: 1 }));
export const THREE = setOf(A, B, C);
export const FIVE = setOf(A, B, C, D, E);
export const T0 = 1_000_000;
export const genesis = makeBlock(null, T0 - 1000, keyOf(0), []);

/** A block on `parent` that `leader` built in `term`. `n` makes blocks distinct. */
export const blockBy = (
  leader: NodeId,
  term: number,
  parent: StubBlock = genesis,
  n = 0,
  time = parent.header.time + 1,
) => makeBlock(parent, time, leader, [n], sealOf(term));

export type CoreHarness = Harness<Message>;

export interface Setup {
  readonly self?: NodeId | null;
  readonly validators?: ValidatorSet;
  readonly params?: Partial<Params>;
  readonly head?: StubBlock;
  readonly disk?: CoreHarness['disk'];
  readonly now?: Millis;
  /** If false, the core starts without a record. */
  readonly recorded?: boolean;
  readonly votesLost?: boolean;
  readonly isNew?: boolean;
  readonly seed?: bigint;
  readonly names?: CoreHarness['names'];
}

/** Starts a core. By default it belongs to B and has an empty record. */
export function startCore(setup: Setup = {}): CoreHarness {
  const { self = B, validators = THREE, params = {}, head = genesis, now = T0, recorded = true, seed = 1n } = setup;
  const core = raft.create({ self, chainId: CHAIN_ID, params: { ...PARAMS, ...params }, seed });
  const records = recorded ? new Map(emptyRecords('raft', head.header.height + 1)) : new Map<string, Bytes>();
  const disk = setup.disk ?? { records, blocks: new Map() };
  const names = setup.names ?? new Map([A, B, C, D, E].map((key, i) => [key as string, 'ABCDE'[i]!]));
  const node: CoreHarness = {
    core,
    self,
    now,
    seen: [],
    timers: new Map(),
    disk,
    headers: new Map(disk.blocks),
    names,
    loopback: message => deliver(node, self!, message),
  };
  if (!names.has(head.id)) names.set(head.id, 'head');
  start(node, head, validators, setup);
  return node;
}

/** The first two blocks of leader A. `named` gives them these names in the output. */
export const X = blockBy(A, 1);
export const Y = blockBy(A, 1, X);

export function named(node: CoreHarness): CoreHarness {
  node.names.set(X.id, 'X').set(Y.id, 'Y');
  return node;
}

/** Restarts the server with what is on its disk. */
export const restarted = (before: CoreHarness, setup: Setup = {}): CoreHarness =>
  startCore({ self: before.self, disk: before.disk, now: before.now, names: before.names, ...setup });

/** Delivers a message, correctly signed, unless the core drops it when asked for its claims. */
export function deliver(node: CoreHarness, from: NodeId, message: Message): void {
  if (node.core.claims(message) === null) return;
  feed(node, { type: 'message', from, message, signature: stubSign(from, signed(CHAIN_ID, message)) });
}

export const reportVerdict = (node: CoreHarness, block: StubBlock, next: Config | null = { validators: THREE }): void =>
  feed(node, { type: 'validated', block: block.id, next });

export const apply = (node: CoreHarness, block: StubBlock, validators: ValidatorSet = THREE): void =>
  feed(node, { type: 'applied', head: block.id, header: block.header, config: { validators } });

export const append = (term: number, entries: readonly StubBlock[], head = genesis, beat = false): Append => ({
  type: 'append',
  term,
  height: head.header.height,
  block: head.id,
  beat,
  entries: entries.map(each => each.id),
});

export const ack = (term: number, block: StubBlock): Ack => ({
  type: 'ack',
  term,
  height: block.header.height,
  block: block.id,
});

export const decision = (term: number, block: StubBlock, signers: readonly NodeId[]): Message => ({
  type: 'decision',
  term,
  height: block.header.height,
  block: block.id,
  signatures: signers.map(signer => ({
    signer,
    signature: stubSign(signer, votePayload(CRASH_ACK.tag, CHAIN_ID, block.header.height, term, block.id)),
  })),
});

export const preVote = (term: number, logTerm = 0, lastHeight = 0): Message => ({
  type: 'pre-vote',
  term,
  logTerm,
  lastHeight,
  height: 0,
});

export const voteRequest = (term: number, logTerm = 0, lastHeight = 0, transfer = false): Message => ({
  type: 'vote-request',
  term,
  logTerm,
  lastHeight,
  transfer,
});

export const vote = (term: number, granted = true, pre = false): Message => ({
  type: 'vote',
  term,
  pre,
  granted,
  height: 0,
});

/** Appends a leader's blocks: delivers the append and the blocks, and reports them as valid. */
export function replicate(
  node: CoreHarness,
  leader: NodeId,
  term: number,
  blocks: readonly StubBlock[],
  head = genesis,
): void {
  deliver(node, leader, append(term, blocks, head));
  for (const block of blocks) {
    receiveBlock(node, block);
    reportVerdict(node, block);
  }
}

/** Wins the election of the next term with the votes of `others`, and returns that term. */
export function elect(node: CoreHarness, others: readonly NodeId[] = [A]): number {
  const { view } = node.core.status();
  passTime(node, 20_000, 'election');
  for (const pre of [true, false]) for (const other of others) deliver(node, other, vote(view + 1, true, pre));
  return view + 1;
}

/** Answers the leader's build request with `block`. */
export function build(node: CoreHarness, block: StubBlock, name: string): void {
  node.names.set(block.id, name);
  node.headers.set(block.id, block.header);
  const { height, view } = { height: block.header.height, view: node.core.status().view };
  feed(node, { type: 'built', job: `${height}/${view}`, block });
}

/** Returns the effects since the last call, one line each, without timers. */
export const takeEffects = (node: CoreHarness): string[] => takeLines(node, each => line(node, each));

/** Returns the effects since the last call, without persists, status requests, replies and heartbeats. */
export const takeMessages = (node: CoreHarness): string[] =>
  takeEffects(node).filter(each => !/^(persist|status-request|reply|append .* beat)/.test(each));

/** The latest delay that a timer was set to since the last `takeEffects`. */
export function delayOf(node: CoreHarness, timer: string): Millis | null | undefined {
  return node.seen.flatMap(each => (each.type === 'timer' && each.timer === timer ? [each.after] : [])).at(-1);
}

function line(node: CoreHarness, effect: Effect<Message>): string {
  const name = (id: string): string => node.names.get(id) ?? id.slice(0, 6);
  const list = (ids: readonly string[]): string => ids.map(name).join('');
  switch (effect.type) {
    case 'persist': {
      const { term, vote: to, log } = decodeTrusted(raftRecord, effect.writes[0]!.value!);
      return `persist ${term} ${to === null ? '-' : name(to)} [${list(log)}] +${list(effect.blocks)}`;
    }
    case 'send':
      return `${messageLine(name, list, effect.message)}${effect.to === 'all' ? '' : ` to ${list(effect.to)}`}`;
    case 'build':
      return `build ${effect.job} on ${name(effect.parent)}`;
    case 'fetch':
      return `fetch ${name(effect.block)} from ${list(effect.from)}`;
    case 'sync':
      return `sync ${effect.height} from ${list(effect.from)}`;
    case 'adopt': {
      const { view = 0, signatures = [] } = effect.certificate ?? {};
      return `adopt ${name(effect.head)} in ${view} by ${signatures.map(each => each.index).join('')}`;
    }
    case 'validate':
    case 'publish':
      return `${effect.type} ${name(effect.block)}`;
    default:
      return effect.type;
  }
}

function messageLine(name: (id: string) => string, list: (ids: readonly string[]) => string, message: Message): string {
  switch (message.type) {
    case 'pre-vote':
    case 'vote-request': {
      const how = message.type === 'vote-request' && message.transfer ? ' transfer' : '';
      return `${message.type} ${message.term} (${message.logTerm} ${message.lastHeight})${how}`;
    }
    case 'vote':
      return `${message.pre ? 'pre-' : ''}vote ${message.term} ${message.granted ? 'yes' : 'no'}`;
    case 'append':
      return `append ${message.term} ${name(message.block)} [${list(message.entries)}]${message.beat ? ' beat' : ''}`;
    case 'append-reply':
      return `reply ${message.term} at ${message.height}`;
    case 'ack':
      return `ack ${name(message.block)} in ${message.term}`;
    case 'decision':
      return `decision ${name(message.block)} in ${message.term} by ${list(message.signatures.map(each => each.signer))}`;
    case 'timeout-now':
      return `timeout-now ${message.term}`;
    case 'status-request':
      return 'status-request';
    case 'status':
      return `status ${message.height}`;
  }
}

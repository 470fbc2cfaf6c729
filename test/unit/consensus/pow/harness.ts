/**
 * Drives one proof-of-work core: tests feed it events and read its effects as short lines. Four validators A, B, C, D.
 * Nothing is mined: an id that meets its target starts with ten zeros, whatever the nonce.
 */

import { sha256Hex } from '#crypto';
import type { Effect, OwnParams, Params } from '../../../../consensus/core.ts';
import { pow } from '../../../../consensus/pow/core.ts';
import type { Message } from '../../../../consensus/pow/messages.ts';
import { EMPTY_ROOT } from '../../../../consensus/pow/mining.ts';
import { type PowParams, powParams } from '../../../../consensus/pow/params.ts';
import { type Bytes, EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { HEADER_VERSION, type Header, header as headerCodec } from '../../../../ledger/types/header.ts';
import type { BlockId, ChainId, Hash, Millis, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { chainWork, childSeal, encodeSeal, type Seal } from '../../../../ledger/types/work/seal.ts';
import { keyOf } from '../../../simulation/stub-keys.ts';
import { commonLine, feed, type Harness, passTime, receiveBlock, start, takeLines } from '../core-harness.ts';

export { feed, passTime, receiveBlock };

export const CHAIN_ID = 'pow-test' as ChainId;
export const [A, B, C, D] = [1, 2, 3, 4].map(keyOf) as [NodeId, NodeId, NodeId, NodeId];
export const FOUR: ValidatorSet = [A, B, C, D].map(key => ({ key, power: 1 }));
export const T0 = 1_000_000;
export const PARAMS: Params = {
  viewTimeoutMs: 1000,
  viewTimeoutMsMax: 8000,
  blockIntervalMinMs: 20,
  heartbeatMs: 10_000,
  driftMs: 500,
};
/** With the default engine-specific parameters. */
export const POW_PARAMS = powParams(PARAMS);
const ZERO = '0'.repeat(64) as Hash;

export interface MinedBlock {
  readonly id: BlockId;
  readonly header: Header;
}

export interface BlockOptions {
  readonly proposer?: NodeId;
  /** Time after the parent. */
  readonly afterMs?: Millis;
  /** Makes blocks distinct. */
  readonly n?: number;
  readonly empty?: boolean;
  readonly seal?: Partial<Seal>;
  /** Whether the id meets the target. */
  readonly isFound?: boolean;
  readonly change?: Partial<Header>;
  readonly params?: PowParams;
}

/** Returns the id of a header under a fake hash function for which every block, or none, meets its target. */
export function idOf(header: Header, isFound = true): BlockId {
  const digest = sha256Hex(encode(headerCodec, header));
  return `${isFound ? '0000000000' : 'ffffffffff'}${digest.slice(10)}` as BlockId;
}

export function withSeal(parent: MinedBlock | null, seal: Bytes, time: Millis, options: BlockOptions = {}): MinedBlock {
  const { proposer = A, n = 0, empty = false, change = {}, isFound = true } = options;
  const header: Header = {
    version: HEADER_VERSION,
    chainId: CHAIN_ID,
    height: parent === null ? 0 : parent.header.height + 1,
    parent: parent?.id ?? ZERO,
    time,
    proposer,
    transactionsRoot: empty ? EMPTY_ROOT : sha256Hex(utf8(String(n))),
    receiptsRoot: ZERO,
    stateRoot: sha256Hex(utf8(String(n))),
    historyRoot: ZERO,
    nextValidatorsHash: ZERO,
    seal,
    ...change,
  };
  return { id: idOf(header, isFound), header };
}

export const genesis = withSeal(null, EMPTY, T0 - 60_000, { proposer: keyOf(0) });

/** A valid block on `parent`, except for what `options` changes. */
export function blockOn(parent: MinedBlock, options: BlockOptions = {}): MinedBlock {
  const { params = POW_PARAMS } = options;
  const seal = { ...childSeal(parent.id, parent.header, params), ...options.seal };
  return withSeal(parent, encodeSeal(seal), parent.header.time + (options.afterMs ?? params.viewTimeoutMs), options);
}

/** A chain of `count` blocks on `parent`. */
export function chainOn(parent: MinedBlock, count: number, options: BlockOptions = {}): MinedBlock[] {
  const blocks: MinedBlock[] = [];
  for (let i = 0; i < count; i++) blocks.push(blockOn(blocks.at(-1) ?? parent, options));
  return blocks;
}

export type CoreHarness = Harness<Message>;

export interface Setup {
  readonly self?: NodeId | null;
  readonly params?: Partial<Params>;
  readonly own?: OwnParams;
  readonly head?: MinedBlock;
  readonly disk?: CoreHarness['disk'];
  readonly now?: Millis;
  readonly validators?: ValidatorSet;
  /** If true, the core has not heard any peer yet. */
  readonly alone?: boolean;
}

/** Starts a core that has heard of a validator with the same head. By default it belongs to B. */
export function startCore(setup: Setup = {}): CoreHarness {
  const { self = B, params = {}, own = {}, head = genesis, now = T0, validators = FOUR } = setup;
  const core = pow.create({ self, chainId: CHAIN_ID, params: { ...PARAMS, ...params }, own, seed: 1n });
  const disk = setup.disk ?? { records: new Map(), blocks: new Map() };
  const names = new Map([A, B, C, D].map((key, i) => [key as string, 'ABCD'[i]!]));
  names.set(head.id, 'head');
  const headers = new Map([[head.id, head.header], ...disk.blocks]);
  const node: CoreHarness = { core, self, now, seen: [], timers: new Map(), disk, headers, names, loopback: null };
  start(node, head, validators);
  if (setup.alone !== true) deliver(node, self === D ? C : D, tipOf(head));
  return node;
}

export const tipOf = ({ id, header }: MinedBlock, work = chainWork(header)): Message => ({
  type: 'tip',
  height: header.height,
  block: id,
  work,
});

export const deliver = (node: CoreHarness, from: NodeId, message: Message): void =>
  feed(node, { type: 'message', from, message, signature: new Uint8Array(64) });

export const reportVerdict = (
  node: CoreHarness,
  block: MinedBlock,
  valid = true,
  validators: ValidatorSet = FOUR,
): void => feed(node, { type: 'validated', block: block.id, next: valid ? { validators } : null });

/** Delivers blocks when their time has come, and reports them all as valid. */
export function acceptBlocks(node: CoreHarness, blocks: readonly MinedBlock[], prefix = 'X'): void {
  for (const [i, block] of blocks.entries()) {
    node.now = Math.max(node.now, block.header.time);
    receiveBlock(node, block, `${prefix}${i + 1}`);
  }
  for (const block of blocks) reportVerdict(node, block);
}

/** Returns the effects since the last call, one line each. Timers are included only if `timers` is set. */
export const takeEffects = (node: CoreHarness, timers = false): string[] =>
  takeLines(node, each => line(node, each), timers);

function line(node: CoreHarness, effect: Effect<Message>): string {
  const name = (id: string): string => node.names.get(id) ?? id.slice(-6);
  const list = (ids: readonly string[]): string => ids.map(name).join(' ');
  switch (effect.type) {
    case 'persist':
      return `persist ${effect.writes.length > 0 ? 'final ' : ''}${list(effect.blocks)}`.trim();
    case 'send':
      return `tip ${name(effect.message.block)}${effect.to === 'all' ? '' : ` to ${list(effect.to)}`}`;
    case 'build':
      return `build ${effect.job} on ${name(effect.parent)}`;
    case 'adopt':
      return `adopt ${name(effect.head)}, final ${effect.final}`;
    default:
      return commonLine(effect, name, list);
  }
}

/** A key that belongs to no validator. */
export const nonValidatorKey = keyOf(9);

/**
 * Drives one core of a three-phase engine: tests feed it events and read its effects as short lines. Four validators A,
 * B, C, D of equal power, in this order. The key of the genesis proposer sorts before A, so A leads view 0 of height 1,
 * B leads view 1, and so on.
 */

import { type Message, signed, TAGS } from '../../../../consensus/bft/messages.ts';
import { roundChangePayload } from '../../../../consensus/bft/statement.ts';
import type { SignerSignature } from '../../../../consensus/certificate.ts';
import type { CoreModule, Effect, Params } from '../../../../consensus/core.ts';
import { pbft } from '../../../../consensus/pbft/core.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { votePayload } from '../../../../ledger/types/certificate.ts';
import type { Millis, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { emptyRecords } from '../../../simulation/records.ts';
import { CHAIN_ID, makeBlock, type StubBlock } from '../../../simulation/stub-blocks.ts';
import { keyOf, stubSign } from '../../../simulation/stub-keys.ts';
import { PARAMS } from '../../../simulation/world.ts';
import { commonLine, feed, type Harness, passTime, receiveBlock, start, takeLines } from '../core-harness.ts';

export { feed, passTime, receiveBlock };

export const [A, B, C, D] = [1, 2, 3, 4].map(keyOf) as [NodeId, NodeId, NodeId, NodeId];
export const FOUR: ValidatorSet = [A, B, C, D].map(key => ({ key, power: 1 }));
export const T0 = 1_000_000;
export const genesis = makeBlock(null, T0 - 1000, keyOf(0), []);

/** A block on `parent` by `proposer`. `n` makes blocks distinct. */
export const blockBy = (proposer: NodeId, n = 0, parent: StubBlock = genesis, time = parent.header.time + 1) =>
  makeBlock(parent, time, proposer, [n]);

export type CoreHarness = Harness<Message>;

export interface Setup {
  /** Default: pbft. */
  readonly engine?: CoreModule<Message>;
  readonly self?: NodeId | null;
  readonly validators?: ValidatorSet;
  readonly params?: Partial<Params>;
  readonly head?: StubBlock;
  readonly disk?: CoreHarness['disk'];
  readonly votesLost?: boolean;
  readonly isNew?: boolean;
  readonly now?: Millis;
  readonly loopback?: boolean;
  /** If false, the core starts without a vote record. By default it has one and may vote at once. */
  readonly recorded?: boolean;
}

/** Starts a core. By default it belongs to B and has a vote record. */
export function startCore(setup: Setup = {}): CoreHarness {
  const {
    engine = pbft,
    self = B,
    validators = FOUR,
    params = {},
    head = genesis,
    now = T0,
    loopback = true,
    recorded = true,
  } = setup;
  const core = engine.create({ self, chainId: CHAIN_ID, params: { ...PARAMS, ...params }, seed: 1n });
  const records = recorded ? new Map(emptyRecords('pbft', head.header.height + 1)) : new Map<string, Bytes>();
  const disk = setup.disk ?? { records, blocks: new Map() };
  const names = new Map([A, B, C, D].map((key, i) => [key as string, 'ABCD'[i]!]));
  const headers = new Map([[head.id, head.header]]);
  const node: CoreHarness = {
    core,
    self,
    now,
    seen: [],
    timers: new Map(),
    disk,
    headers,
    names,
    loopback: loopback ? message => deliver(node, self!, message) : null,
  };
  names.set(head.id, 'head');
  start(node, head, validators, setup);
  return node;
}

/** Delivers a message from a validator, correctly signed. */
export function deliver(node: CoreHarness, from: NodeId, message: Message): void {
  const bytes = signed(CHAIN_ID, message);
  feed(node, { type: 'message', from, message, signature: stubSign(from, bytes) });
}

export const reportVerdict = (
  node: CoreHarness,
  block: StubBlock,
  valid = true,
  validators: ValidatorSet = FOUR,
): void => feed(node, { type: 'validated', block: block.id, next: valid ? { validators } : null });

export function apply(node: CoreHarness, block: StubBlock, validators: ValidatorSet = FOUR): void {
  feed(node, { type: 'applied', head: block.id, header: block.header, config: { validators } });
}

export const proposal = (block: StubBlock, view = 0, justification: Justified = null): Message => ({
  type: 'proposal',
  height: block.header.height,
  view,
  block: block.id,
  justification,
});

type Justified = Extract<Message, { type: 'proposal' }>['justification'];

export const vote = (type: 'prepare' | 'commit', block: StubBlock, view = 0): Message => ({
  type,
  height: block.header.height,
  view,
  block: block.id,
});

/** The signatures of `signers` for one vote. */
export const signatures = (
  type: 'prepare' | 'commit',
  block: StubBlock,
  view: number,
  signers: readonly NodeId[],
): readonly SignerSignature[] =>
  signers.map(signer => ({
    signer,
    signature: stubSign(signer, votePayload(TAGS[type], CHAIN_ID, block.header.height, view, block.id)),
  }));

export const preparedBy = (block: StubBlock, view: number, signers: readonly NodeId[]) => ({
  view,
  block: block.id,
  signatures: signatures('prepare', block, view, signers),
});

export const roundChange = (
  view: number,
  prepared: ReturnType<typeof preparedBy> | null = null,
  height = 1,
): Message => ({
  type: 'round-change',
  height,
  view,
  prepared,
});

/**
 * A justification: a round change of each signer, with the block that it names as prepared, and prepares for that
 * block.
 */
export function justify(
  view: number,
  signers: ReadonlyMap<NodeId, { view: number; block: StubBlock } | null>,
  prepares: readonly SignerSignature[] = [],
  height = 1,
): NonNullable<Justified> {
  const roundChanges = [...signers].map(([signer, preparedBlock]) => {
    const prepared = preparedBlock && { view: preparedBlock.view, block: preparedBlock.block.id };
    return {
      signer,
      prepared,
      signature: stubSign(signer, roundChangePayload(TAGS, CHAIN_ID, height, view, prepared)),
    };
  });
  return { roundChanges, prepares };
}

/** Returns the effects since the last call, one line each. Timers are included only if `timers` is set. */
export const takeEffects = (node: CoreHarness, timers = false): string[] =>
  takeLines(node, each => line(node, each), timers);

/** Returns the effects since the last call, without persists and status requests. */
export function takeMessages(node: CoreHarness): string[] {
  return takeEffects(node).filter(each => !each.startsWith('persist') && !each.startsWith('status-request'));
}

/** Takes the effects, and returns the last setting of the view timer among them. */
export const viewTimer = (node: CoreHarness): string | undefined =>
  takeEffects(node, true).findLast(each => each.startsWith('timer view'));

function line(node: CoreHarness, effect: Effect<Message>): string {
  const name = (id: string): string => node.names.get(id) ?? id.slice(0, 6);
  const list = (ids: readonly string[]): string => ids.map(name).join('');
  switch (effect.type) {
    case 'send': {
      const to = effect.to === 'all' ? '' : ` to ${list(effect.to)}`;
      return messageLine(effect.message, name) + to;
    }
    case 'adopt': {
      const signers = effect.certificate?.signatures.map(each => each.index).join() ?? 'none';
      return `adopt ${name(effect.head)} at ${effect.final} by ${signers}`;
    }
    case 'report':
      return `report ${name(effect.evidence.offender)} ${effect.evidence.phase} in view ${effect.evidence.view}`;
    default:
      return commonLine(effect, name, list);
  }
}

function messageLine(message: Message, name: (id: string) => string): string {
  switch (message.type) {
    case 'status-request':
      return `status-request at ${message.height}`;
    case 'status':
      return `status ${message.height}${message.recorded ? '' : ' without record'}`;
    case 'round-change': {
      const { prepared } = message;
      const preparedText = prepared === null ? '' : `, prepared ${name(prepared.block)} in ${prepared.view}`;
      return `round-change to ${message.view}${preparedText}`;
    }
    default:
      return `${message.type} ${name(message.block)} in ${message.view}`;
  }
}

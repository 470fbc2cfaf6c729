import { describe, expect, it } from 'vitest';
import { paxos } from '../../../../consensus/paxos/core.ts';
import type { Message } from '../../../../consensus/paxos/messages.ts';
import { decode, decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { VALIDATORS_MAX } from '../../../../ledger/types/validator.ts';
import { emptyRecords } from '../../../simulation/records.ts';
import { CHAIN_ID } from '../../../simulation/stub-blocks.ts';
import { keyOf } from '../../../simulation/stub-keys.ts';
import {
  A,
  accept,
  accepted,
  apply,
  B,
  beat,
  blockBy,
  C,
  D,
  decision,
  deliver,
  E,
  feed,
  genesis,
  passTime,
  prepare,
  promise,
  receiveBlock,
  reportVerdict,
  restarted,
  setOf,
  startBallot,
  startCore,
  takeEffects,
  takeMessages,
} from './harness.ts';

const X = blockBy(A);
const Y = blockBy(A, 1);
const five = setOf(A, B, C, D, E);

describe('Paxos Made Simple 2.2, phase 2: accept and accepted', () => {
  it('an acceptor fetches, executes and persists a block before it reports the acceptance, with one sync', () => {
    const node = startCore();
    node.names.set(X.id, 'X');
    takeEffects(node);
    deliver(node, A, accept(1, X));
    expect(takeEffects(node)).toEqual(['fetch X from A']);
    receiveBlock(node, X);
    expect(takeEffects(node)).toEqual(['validate X']);
    reportVerdict(node, X);
    expect(takeEffects(node)).toEqual(['persist X', 'accepted X in 1 to A']);
  });

  it('an acceptor accepts only one block per ballot, also across a restart', () => {
    const before = startCore();
    receiveBlock(before, X, 'X');
    deliver(before, A, accept(1, X));
    reportVerdict(before, X);
    for (const node of [before, restarted(before)]) {
      takeEffects(node);
      receiveBlock(node, Y, 'Y');
      deliver(node, A, accept(1, Y));
      reportVerdict(node, Y);
      expect(takeMessages(node).filter(each => each.startsWith('accepted'))).toEqual([]);
    }
  });

  it('an acceptor sends its latest acceptance again after a restart, and then once per base timeout', () => {
    const before = startCore();
    receiveBlock(before, X, 'X');
    deliver(before, A, accept(1, X));
    reportVerdict(before, X);
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['accepted X in 1 to A']);
    passTime(node, 3000);
    expect(takeMessages(node)).toEqual(Array(3).fill('accepted X in 1 to A'));
  });

  it('a higher ballot is accepted after a lower one, even without a promise', () => {
    const node = startCore();
    for (const block of [X, Y]) receiveBlock(node, block, block === X ? 'X' : 'Y');
    deliver(node, A, accept(1, X));
    reportVerdict(node, X);
    takeEffects(node);
    deliver(node, C, accept(2, Y, false));
    reportVerdict(node, Y);
    expect(takeEffects(node)).toEqual(['validate Y', 'persist Y', 'accepted Y in 2 to C']);
  });

  it('an acceptance binds like a promise: nothing below it is promised or accepted, also after a restart', () => {
    const before = startCore();
    receiveBlock(before, X, 'X');
    deliver(before, A, accept(2, X));
    reportVerdict(before, X);
    for (const node of [before, restarted(before)]) {
      passTime(node, 2000);
      takeEffects(node);
      receiveBlock(node, Y, 'Y');
      deliver(node, C, accept(1, Y, false));
      reportVerdict(node, Y);
      expect(takeEffects(node)).toEqual(['nack 1, promised 2 to C']);
      passTime(node, 500);
      deliver(node, C, prepare(1));
      expect(takeEffects(node)).toEqual(['nack 1, promised 2 to C']);
    }
  });

  it('a block is not accepted if a higher ballot was promised while its body was missing', () => {
    const node = startCore();
    deliver(node, A, accept(1, X));
    passTime(node, 2000);
    deliver(node, C, prepare(2));
    receiveBlock(node, X, 'X');
    takeEffects(node);
    reportVerdict(node, X);
    expect(takeEffects(node)).toEqual([]);
  });

  it.each([
    ['a fresh block of another proposer', blockBy(C), true],
    ['a block on another parent', blockBy(A, 0, X), true],
  ])('%s is not accepted', (_, block, fresh) => {
    const node = startCore();
    receiveBlock(node, block, 'bad');
    deliver(node, A, { ...(accept(1, block, fresh) as Extract<Message, { type: 'accept' }>), height: 1 });
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual([]);
  });

  it('an invalid block is not accepted', () => {
    const node = startCore();
    receiveBlock(node, X, 'X');
    deliver(node, A, accept(1, X));
    reportVerdict(node, X, false);
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('a repeated block may have any proposer', () => {
    const node = startCore();
    receiveBlock(node, blockBy(C), 'Z');
    deliver(node, A, accept(1, blockBy(C), false));
    reportVerdict(node, blockBy(C));
    expect(takeMessages(node)).toEqual(['validate Z', 'accepted Z in 1 to A']);
  });

  it('a fresh block with a future timestamp is accepted when its time has come, a repeated one at once', () => {
    const node = startCore();
    const block = blockBy(A, 0, genesis, node.now + 1500);
    receiveBlock(node, block, 'F');
    deliver(node, A, accept(1, block));
    passTime(node, 999);
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 1);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate F', 'accepted F in 1 to A']);
    const other = startCore();
    receiveBlock(other, block, 'F');
    deliver(other, A, accept(1, block, false));
    expect(takeMessages(other)).toEqual(['validate F']);
  });

  it('an accept for the next height is kept until this height is decided', () => {
    const node = startCore();
    const next = blockBy(A, 0, X);
    receiveBlock(node, X, 'X');
    receiveBlock(node, next, 'N');
    deliver(node, A, accept(1, next));
    deliver(node, A, decision(1, X, [A, C]));
    reportVerdict(node, X);
    takeEffects(node);
    apply(node, X);
    reportVerdict(node, next);
    expect(takeEffects(node)).toEqual(['validate N', 'persist N', 'accepted N in 1 to A']);
  });

  it('messages of non-validators are ignored, and observers send nothing', () => {
    const node = startCore();
    takeEffects(node);
    receiveBlock(node, blockBy(E), 'Z');
    deliver(node, E, accept(1, blockBy(E)));
    deliver(node, E, prepare(3));
    expect(takeEffects(node)).toEqual([]);
    const observer = startCore({ self: null });
    receiveBlock(observer, X, 'X');
    deliver(observer, A, accept(1, X));
    deliver(observer, A, prepare(1));
    reportVerdict(observer, X);
    deliver(observer, A, decision(1, X, [A, B]));
    expect(takeEffects(observer)).toEqual(['validate X', 'adopt X in 1 by 0,1']);
  });
});

describe('Paxos Made Simple 2.3, learning', () => {
  it('a majority of acceptances in one round decides, and the proposer announces it; fewer or mixed rounds do not', () => {
    const node = startCore({ validators: five });
    receiveBlock(node, blockBy(B), 'X');
    const block = blockBy(B);
    startBallot(node);
    for (const key of [A, C]) deliver(node, key, promise(1, B));
    feed(node, { type: 'built', job: '1/1', block });
    takeEffects(node);
    deliver(node, C, accepted(1, block));
    deliver(node, C, accepted(1, block));
    deliver(node, D, accepted(2, block));
    deliver(node, keyOf(9), accepted(1, block));
    expect(takeEffects(node)).toEqual([]);
    deliver(node, E, accepted(1, block));
    expect(takeEffects(node)).toEqual(['decision X in 1', 'adopt X in 1 by 1,2,4']);
  });

  it('a node that sees a majority but is not the proposer does not announce it', () => {
    const node = startCore();
    receiveBlock(node, X, 'X');
    for (const key of [A, C]) deliver(node, key, accepted(1, X));
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('votes count by power', () => {
    const validators = [A, B, C].map((key, i) => ({ key, power: i === 2 ? 3 : 1 }));
    const node = startCore({ validators });
    receiveBlock(node, X, 'X');
    deliver(node, A, decision(1, X, [A, B]));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, A, decision(1, X, [C]));
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('a node that missed all messages accepts a decision with its certificate', () => {
    const node = startCore();
    node.names.set(X.id, 'X');
    deliver(node, A, decision(1, X, [A, C]));
    expect(takeMessages(node)).toEqual(['fetch X from AC']);
    receiveBlock(node, X);
    reportVerdict(node, X);
    expect(takeMessages(node)).toEqual(['validate X', 'adopt X in 1 by 0,2']);
    expect(node.core.claims(decision(1, X, [A, C]))).toHaveLength(2);
    apply(node, X);
    expect(node.core.claims(decision(1, X, [A, C]))).toBeNull();
  });

  it('a node that works on a decided height gets the decision', () => {
    const node = startCore();
    receiveBlock(node, X, 'X');
    deliver(node, A, decision(1, X, [A, C]));
    reportVerdict(node, X);
    apply(node, X);
    takeEffects(node);
    deliver(node, C, prepare(4));
    expect(takeMessages(node)).toEqual(['decision X in 1 to C']);
    deliver(node, C, prepare(4));
    deliver(node, C, accepted(1, X));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 500);
    deliver(node, C, accepted(1, X));
    expect(takeMessages(node)).toEqual(['decision X in 1 to C']);
  });

  it('the record restores a decision that the ledger lost in a crash', () => {
    const before = startCore();
    receiveBlock(before, X, 'X');
    deliver(before, A, accept(1, X));
    reportVerdict(before, X);
    deliver(before, A, decision(1, X, [A, B]));
    apply(before, X);
    const next = blockBy(A, 0, X);
    receiveBlock(before, next, 'N');
    deliver(before, A, accept(1, next));
    reportVerdict(before, next);
    const node = restarted(before);
    expect(node.core.status()).toMatchObject({ voting: false, votesFrom: 2 });
    reportVerdict(node, X);
    expect(takeMessages(node)).toEqual(['validate X', 'adopt X in 1 by 0,1']);
    apply(node, X);
    passTime(node, 1000);
    expect(takeMessages(node)).toEqual([]);
    expect(node.core.status()).toMatchObject({ height: 2, phase: 'accepted' });
  });

  it.each([
    ['holds when its height opens', setOf(A, B, C), 'decided'],
    ['is dropped if its signers are no majority at its height', five, 'waiting'],
  ])('a decision that comes early %s', (_, validators, phase) => {
    const node = startCore();
    deliver(node, A, decision(1, blockBy(A, 0, X), [A, C]));
    apply(node, X, validators);
    expect(node.core.status()).toMatchObject({ height: 2, phase });
  });

  it('a node starts block sync at once if it is far behind, and after a delay if it is one height behind', () => {
    const node = startCore();
    takeEffects(node);
    deliver(node, A, beat(1, 4));
    expect(takeEffects(node)).toEqual(['sync to 3 from A']);
    const near = startCore();
    takeEffects(near);
    deliver(near, A, beat(1, 2));
    expect(takeEffects(near)).toEqual([]);
    passTime(near, 250);
    expect(takeEffects(near)).toEqual(['sync to 1 from A']);
  });

  it('a node asks all others for their status if no due block is decided for the longest timeout, but not otherwise', () => {
    const node = startCore({ self: D });
    takeEffects(node);
    passTime(node, 10_000 + 7999);
    expect(takeEffects(node)).toEqual([]);
    passTime(node, 8001);
    expect(takeEffects(node)).toEqual(['status-request at 0', 'status-request at 0']);
    deliver(node, A, { type: 'status', height: 3, nonce: 0, recorded: true });
    expect(takeEffects(node)).toEqual(['sync to 3 from A']);
    receiveBlock(node, X);
    apply(node, X);
    takeEffects(node);
    passTime(node, 10_000);
    expect(takeEffects(node).filter(each => each.startsWith('status-request'))).toEqual([]);
  });

  it('a key that accepts two blocks in one round is reported once', () => {
    const node = startCore();
    node.names.set(A, 'A');
    deliver(node, A, accepted(1, X));
    deliver(node, A, accepted(1, Y));
    deliver(node, A, accepted(1, Y));
    expect(takeMessages(node)).toEqual(['report A accepted in 1']);
  });
});

it('reports the final height at its last vote, even if the ledger has lost blocks since', () => {
  const node = startCore({ disk: { records: new Map(emptyRecords('paxos', 8)), blocks: new Map() } });
  takeEffects(node);
  deliver(node, A, { type: 'status-request', height: 0, nonce: 5, time: node.now });
  expect(takeEffects(node)).toEqual(['status 7 to A']);
});

it.each([1, 2])('decides a lost block by the recorded certificate: %i behind', behind => {
  const second = blockBy(A, 0, X);
  const before = startCore();
  apply(before, X);
  receiveBlock(before, second);
  before.names.set(second.id, 'Z');
  deliver(before, A, decision(1, second, [A, C]));
  reportVerdict(before, second);
  apply(before, second);
  deliver(before, C, prepare(2, 3));
  const node = restarted(before, behind === 1 ? X : genesis);
  if (behind === 2) apply(node, X);
  expect(takeMessages(node)).toEqual(['fetch Z from AC']);
  expect(node.core.status()).toMatchObject({ height: 2, phase: 'decided' });
});

describe('without a record', () => {
  const status = (nonce: number, height: number, recorded = true): Message => ({
    type: 'status',
    height,
    nonce,
    recorded,
  });

  function requestedNonce(node: ReturnType<typeof startCore>): number {
    for (const effect of node.seen) {
      if (effect.type === 'send' && effect.message.type === 'status-request') return effect.message.nonce;
    }
    throw new Error('no status request was sent');
  }

  it('is silent until the fourth height above what a majority of the others reports', () => {
    const node = startCore({ recorded: false });
    const nonce = requestedNonce(node);
    receiveBlock(node, X, 'X');
    deliver(node, A, accept(1, X));
    reportVerdict(node, X);
    deliver(node, C, prepare(2));
    deliver(node, A, status(nonce, 5));
    expect(takeMessages(node).filter(each => !/^(validate|sync)/.test(each))).toEqual([]);
    expect(node.core.status()).toMatchObject({ voting: false, phase: 'recovering' });
    deliver(node, C, status(nonce, 4));
    let parent = X;
    for (let height = 1; height <= 6; height++) {
      expect(takeEffects(node)[0]).not.toBe('persist');
      apply(node, parent);
      parent = blockBy(A, 0, parent);
    }
    expect(takeEffects(node)[0]).toBe('persist');
    passTime(node, 20_000);
    takeEffects(node);
    for (const [height, line] of [
      [8, []],
      [9, ['persist', 'promise 3 to C']],
    ] as const) {
      deliver(node, C, prepare(3, height));
      expect(takeEffects(node).filter(each => !each.startsWith('sync'))).toEqual(line);
    }
  });

  it.each([true, false])('takes part at genesis only if its key is new: %s', isNew => {
    const node = startCore({ recorded: false, isNew });
    const nonce = requestedNonce(node);
    for (const key of [A, C]) deliver(node, key, status(nonce, 0, false));
    passTime(node, 1000, 'answers');
    expect(node.core.status().voting).toBe(isNew);
  });
});

describe('wire format', () => {
  const messages: readonly Message[] = [
    prepare(1),
    promise(2, B, [1, X]),
    promise(2, B),
    { type: 'nack', round: 1, promised: 2 },
    accept(1, X),
    accept(1, X, false),
    accepted(1, X),
    beat(3),
    decision(1, X, [A, B]),
    { type: 'status-request', height: 3, nonce: 4, time: 5 },
    { type: 'status', height: 3, nonce: 4, recorded: true },
  ];

  it.each(messages)('$type decodes to what was encoded', message => {
    expect(decodeTrusted(paxos.codec, encode(paxos.codec, message))).toEqual(message);
    expect(decode(paxos.codec, Uint8Array.of(...encode(paxos.codec, message), 0)).ok).toBe(false);
  });

  it('no two messages sign the same bytes', () => {
    const signed = messages.map(each => paxos.signed(CHAIN_ID, each).join());
    expect(new Set(signed).size).toBe(messages.length);
  });

  it('the largest message is within the limit', () => {
    const keys = Array.from({ length: VALIDATORS_MAX }, (_, i) => keyOf(i));
    const bytes = encode(paxos.codec, decision(2 ** 32 - 1, X, keys));
    expect(bytes.length).toBeLessThan(paxos.spec.messageBytesMax);
  });

  it('equal histories have equal digests, and different ones do not', () => {
    const [one, other] = [startCore(), startCore()];
    for (const node of [one, other]) for (const key of [A, C]) deliver(node, key, accepted(1, X));
    expect(one.core.digest()).toEqual(other.core.digest());
    deliver(other, A, beat(1));
    expect(one.core.digest()).not.toEqual(other.core.digest());
  });
});

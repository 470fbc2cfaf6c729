/** Decisions, learners, and changes of the validator set (thesis, chapter 4). */
import { describe, expect, it } from 'vitest';
import type { Decision, Message } from '../../../../consensus/raft/messages.ts';
import {
  A,
  ack,
  append,
  apply,
  B,
  blockBy,
  build,
  C,
  D,
  decision,
  deliver,
  E,
  elect,
  FIVE,
  genesis,
  named,
  passTime,
  preVote,
  receiveBlock,
  replicate,
  reportVerdict,
  setOf,
  startCore,
  THREE,
  takeEffects,
  takeMessages,
  vote,
  voteRequest,
  X,
  Y,
} from './harness.ts';

describe('a decision', () => {
  const others: [string, Message][] = [
    ['of less than a majority', decision(1, X, [A])],
    ['of non-validators', decision(1, X, [A, D, E])],
  ];
  it.each(others)('%s decides nothing', (_, message) => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    takeEffects(node);
    deliver(node, A, message);
    expect(takeMessages(node)).toEqual([]);
  });

  it('of a majority is passed to the ledger with its certificate, whoever sent it', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    takeEffects(node);
    deliver(node, C, decision(1, X, [A, C]));
    expect(takeMessages(node)).toEqual(['adopt X in 1 by 02']);
    deliver(node, C, decision(1, X, [A, B]));
    expect(takeMessages(node)).toEqual([]);
  });

  it('of a missing block fetches it from the servers that acknowledged it', () => {
    const node = named(startCore());
    takeEffects(node);
    deliver(node, C, decision(1, X, [A, C]));
    expect(takeEffects(node)).toEqual(['fetch X from AC']);
    receiveBlock(node, X);
    reportVerdict(node, X);
    expect(takeMessages(node)).toEqual(['validate X', 'adopt X in 1 by 02']);
  });

  it('of the next height waits for the current one', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X, Y]);
    deliver(node, A, decision(1, Y, [A, C]));
    deliver(node, A, decision(1, X, [A, C]));
    takeEffects(node);
    apply(node, X);
    expect(takeMessages(node)).toEqual(['adopt Y in 1 by 02']);
  });

  it('of the next height is not displaced by one without a majority', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X, Y]);
    deliver(node, A, decision(1, Y, [A, C]));
    deliver(node, E, decision(1, Y, [E]));
    apply(node, X);
    expect(takeMessages(node)).toContain('adopt Y in 1 by 02');
  });

  it('of the next height is checked against the validators of that height', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X, Y]);
    deliver(node, A, decision(1, Y, [A, C]));
    apply(node, X, setOf(A, B, C, D));
    expect(takeMessages(node).filter(each => each.startsWith('adopt'))).toEqual([]);
  });

  it('of the next height waits for the one below, which brings its signers in', () => {
    const node = named(startCore());
    const grown = setOf(A, B, C, D);
    deliver(node, A, append(1, [X, Y]));
    receiveBlock(node, X);
    reportVerdict(node, X, { validators: grown });
    receiveBlock(node, Y);
    reportVerdict(node, Y, { validators: grown });
    deliver(node, A, decision(1, Y, [A, C, D]));
    deliver(node, A, decision(1, X, [A, C]));
    takeEffects(node);
    apply(node, X, grown);
    expect(takeMessages(node)).toEqual(['adopt Y in 1 by 023']);
  });

  it('of a much later height starts block sync', () => {
    const node = startCore();
    const far = blockBy(A, 1, blockBy(A, 1, Y));
    takeEffects(node);
    deliver(node, A, decision(1, far, [A, C]));
    expect(takeMessages(node)).toEqual(['sync 4 from A']);
  });

  it('that only a non-validator reports is requested from it separately, and once', () => {
    const node = startCore();
    takeEffects(node);
    const status = { type: 'status', nonce: 0, term: 1, lastHeight: 2, recorded: true } as const;
    deliver(node, E, { ...status, height: 2 ** 40 });
    expect(takeMessages(node)).toEqual([`sync ${2 ** 40} from E`]);
    deliver(node, A, { ...status, height: 2 });
    passTime(node, 1000, 'sync');
    expect(takeMessages(node)).toEqual(['sync 2 from A']);
  });

  it('that conflicts with the log replaces its entries', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    const N = blockBy(C, 2);
    deliver(node, C, decision(2, N, [A, C]));
    receiveBlock(node, N, 'N');
    reportVerdict(node, N);
    takeEffects(node);
    apply(node, N);
    deliver(node, A, append(3, [], N, true));
    expect(takeEffects(node)).toEqual(['persist 2 - [] +', 'persist 3 - [] +', 'reply 3 at 1 to A']);
  });

  it('is sent to a server that is behind, at most once per quarter of a timeout', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z);
    deliver(node, A, ack(1, Z));
    apply(node, Z);
    takeEffects(node);
    for (let i = 0; i < 5; i++) deliver(node, C, { type: 'append-reply', term: 1, height: 0 });
    expect(takeMessages(node)).toEqual(['decision Z in 1 by AB to C']);
    passTime(node, 250);
    deliver(node, C, { type: 'append-reply', term: 1, height: 0 });
    expect(takeMessages(node)).toEqual(['decision Z in 1 by AB to C']);
  });

  it('lists its acks as claims, or none if its height is closed; an ack has no claims', () => {
    const node = startCore();
    const message = decision(1, X, [A, C]) as Decision;
    expect(node.core.claims(message)?.map(each => each.signer)).toEqual([A, C]);
    expect(node.core.claims(ack(0, X))).toEqual([]);
    apply(node, X);
    expect(node.core.claims(message)).toBe(null);
  });

  it('that conflicts with the ledger stops the node', () => {
    const node = named(startCore());
    deliver(node, C, decision(1, X, [A, C]));
    receiveBlock(node, X);
    expect(() => reportVerdict(node, X, null)).toThrow('invalid here');
    const other = startCore();
    deliver(other, C, decision(1, X, [A, C]));
    expect(() => apply(other, blockBy(C, 2))).toThrow('a different block than the one decided');
  });
});

describe('a server that is not a validator', () => {
  it('adopts what is decided and sends nothing, as an observer', () => {
    const node = named(startCore({ self: null }));
    deliver(node, A, append(1, [X], genesis, true));
    deliver(node, A, decision(1, X, [A, C]));
    receiveBlock(node, X);
    reportVerdict(node, X);
    expect(takeEffects(node)).toEqual(['fetch X from AC', 'validate X', 'adopt X in 1 by 02']);
    expect(node.core.status()).toMatchObject({ phase: 'learner', voting: false, leader: A });
  });

  it('answers heartbeats but neither acknowledges nor campaigns until it becomes a validator', () => {
    const node = named(startCore({ self: D }));
    takeEffects(node);
    deliver(node, A, append(1, [X], genesis, true));
    passTime(node, 5000);
    expect(takeEffects(node)).toEqual(['persist 1 - [] +', 'reply 1 at 0 to A']);
    expect(node.core.status()).toMatchObject({ phase: 'learner', voting: false });
    apply(node, X, setOf(A, B, C, D));
    expect(node.core.status()).toMatchObject({ phase: 'follower', voting: true, view: 1 });
  });

  it('votes once per term, since the log of the candidate may admit it (thesis 4.1)', () => {
    const node = startCore({ self: D });
    takeEffects(node);
    deliver(node, A, preVote(1, 1, 1));
    deliver(node, A, voteRequest(1, 1, 1));
    deliver(node, C, voteRequest(1, 1, 1));
    deliver(node, E, voteRequest(2, 1, 1));
    expect(takeEffects(node)).toEqual(['pre-vote 1 yes to A', 'persist 1 A [] +', 'vote 1 yes to A', 'vote 1 no to C']);
  });
});

describe('changes of validators', () => {
  const remaining = setOf(B, C);

  it('a leader that its own block removes leads until the block is final, then hands over (thesis 4.2.2)', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: setOf(A, C) });
    deliver(node, C, ack(1, Z));
    takeEffects(node);
    apply(node, Z, setOf(A, C));
    expect(takeMessages(node)).toEqual(['timeout-now 1 to C']);
    expect(node.core.status()).toMatchObject({ phase: 'learner', voting: false });
    passTime(node, 20_000, 'election');
    expect(takeMessages(node)).toEqual([]);
  });

  it('a block that removes validators is counted with the old set', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: setOf(B) });
    takeEffects(node);
    expect(takeMessages(node)).toEqual([]);
    deliver(node, A, ack(1, Z));
    expect(takeMessages(node)).toEqual(['decision Z in 1 by AB', 'adopt Z in 1 by 01']);
  });

  it('acks of validators that a block adds do not count for that block', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: FIVE });
    takeEffects(node);
    for (const key of [D, E, C]) deliver(node, key, ack(1, Z));
    expect(takeMessages(node)).toEqual(['decision Z in 1 by BC', 'adopt Z in 1 by 12']);
  });

  it('a candidate needs a majority in every open set, which prevents the loss of a committed change (raft-dev, 2015)', () => {
    // Of four validators, B appends a block that removes A and D, and reaches nobody. Meanwhile, a block of C that adds
    // E may have been committed.
    const four = setOf(A, B, C, D);
    const node = startCore({ validators: four });
    elect(node, [A, C]);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: remaining });
    passTime(node, 4000, 'beat');
    expect(node.core.status().phase).toBe('follower');
    passTime(node, 20_000, 'election');
    // A majority of the new set is not enough: A and D may have acknowledged another block at this height.
    deliver(node, C, vote(2, true, true));
    expect(node.core.status().phase).toBe('pre-candidate');
    deliver(node, A, vote(2, true, true));
    expect(node.core.status().phase).toBe('candidate');
    deliver(node, C, vote(2));
    expect(node.core.status().phase).toBe('candidate');
    deliver(node, A, vote(2));
    expect(node.core.status().phase).toBe('leader');
  });

  it('a candidate also needs a majority in the larger set that its last block creates', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: FIVE });
    passTime(node, 4000, 'beat');
    passTime(node, 20_000, 'election');
    deliver(node, A, vote(2, true, true));
    expect(node.core.status().phase).toBe('pre-candidate');
    deliver(node, E, vote(2, true, true));
    expect(node.core.status().phase).toBe('candidate');
  });

  it('a server does not campaign before it has executed its log and knows all open sets', () => {
    const before = startCore();
    replicate(before, A, 1, [X]);
    const node = startCore({ disk: before.disk });
    takeEffects(node);
    passTime(node, 2000, 'election');
    expect(takeMessages(node)).toEqual([]);
    reportVerdict(node, X, { validators: THREE });
    passTime(node, 2000, 'election');
    expect(takeMessages(node)).toEqual(['pre-vote 2 (1 1)']);
  });
});

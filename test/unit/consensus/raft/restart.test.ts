/** What a server keeps across restarts, and how one that has lost its record recovers. */
import { describe, expect, it } from 'vitest';
import { horizonOf, isBeyond } from '../../../../consensus/raft/amnesia.ts';
import type { Message } from '../../../../consensus/raft/messages.ts';
import {
  A,
  ack,
  append,
  apply,
  B,
  blockBy,
  build,
  C,
  type CoreHarness,
  decision,
  deliver,
  elect,
  FIVE,
  feed,
  genesis,
  passTime,
  preVote,
  replicate,
  reportVerdict,
  restarted,
  setOf,
  startCore,
  THREE,
  takeEffects,
  takeMessages,
  vote,
  voteRequest,
} from './harness.ts';

const X = blockBy(A, 1);
const Y = blockBy(A, 1, X);
const Z = blockBy(A, 1, Y);

describe('a restart', () => {
  it('sends its latest acks again to the leader of that term', () => {
    const before = startCore();
    before.names.set(X.id, 'X');
    replicate(before, A, 1, [X]);
    const node = restarted(before);
    expect(takeEffects(node)).toEqual(['status-request', 'validate X', 'ack X in 1 to A']);
    expect(node.core.status()).toMatchObject({ view: 1, leader: A, phase: 'follower' });
  });

  it('does not repeat acks of an earlier term', () => {
    const before = startCore();
    before.names.set(X.id, 'X');
    replicate(before, A, 1, [X]);
    passTime(before, 1000);
    deliver(before, C, voteRequest(2, 1, 1));
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('makes a leader a follower that keeps its log and never leads in the same term again', () => {
    const before = startCore();
    elect(before);
    const own = blockBy(B, 1);
    build(before, own, 'O');
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['validate O']);
    expect(node.core.status()).toMatchObject({ phase: 'follower', leader: null, view: 1 });
    for (const key of [A, C]) deliver(node, key, vote(1));
    for (const key of [A, C]) deliver(node, key, ack(1, own));
    expect(takeMessages(node)).toEqual([]);
    reportVerdict(node, own);
    passTime(node, 20_000, 'election');
    expect(takeMessages(node)).toEqual(['pre-vote 2 (1 1)']);
  });

  it('loses blocks that were not persisted, which bind nobody', () => {
    const before = startCore();
    deliver(before, A, append(1, [X]));
    const node = restarted(before);
    expect(takeEffects(node)).toEqual(['status-request']);
    expect(node.core.status().view).toBe(1);
  });

  it('keeps the entries above the new head if the ledger has advanced', () => {
    const before = startCore();
    before.names.set(Y.id, 'Y');
    replicate(before, A, 1, [X, Y]);
    const node = restarted(before, { head: X });
    expect(takeMessages(node)).toEqual(['validate Y', 'ack Y in 1 to A']);
  });

  it('drops its log if the ledger adopted another block', () => {
    const before = startCore();
    replicate(before, A, 1, [X, Y]);
    const other = blockBy(C, 2);
    const node = restarted(before, { head: other });
    expect(takeMessages(node)).toEqual([]);
    expect(node.core.status()).toMatchObject({ height: 2, view: 2 });
  });

  it('neither votes nor acknowledges while the ledger is behind its log', () => {
    const before = startCore();
    replicate(before, A, 1, [X]);
    apply(before, X);
    replicate(before, A, 1, [Y], X);
    const node = restarted(before);
    expect(node.core.status()).toMatchObject({ phase: 'recovering', voting: false, votesFrom: 2 });
    takeEffects(node);
    deliver(node, C, voteRequest(5, 4, 4));
    deliver(node, A, append(1, [X], genesis, true));
    passTime(node, 5000);
    expect(takeMessages(node)).toEqual([]);
    node.names.set(Y.id, 'Y');
    apply(node, X);
    expect(takeMessages(node)).toEqual(['validate Y']);
    expect(node.core.status()).toMatchObject({ phase: 'follower', voting: true, view: 1 });
  });

  it('does the same if the ledger lost blocks decided after the record was written', () => {
    const before = startCore();
    before.names.set(Y.id, 'Y');
    replicate(before, A, 1, [X, Y]);
    before.disk.blocks.delete(X.id);
    const node = restarted(before);
    expect(node.core.status()).toMatchObject({ phase: 'recovering', voting: false });
    takeEffects(node);
    apply(node, X);
    expect(takeMessages(node)).toEqual(['validate Y']);
    expect(node.core.status()).toMatchObject({ phase: 'follower', voting: true, view: 1 });
  });
});

const report = (height: number, term: number, lastHeight = height, recorded = true) => ({
  height,
  term,
  lastHeight,
  recorded,
});
const status = (node: CoreHarness, of: ReturnType<typeof report>): Message => {
  const request = node.seen.find(each => each.type === 'send' && each.message.type === 'status-request');
  const nonce = request?.type === 'send' && request.message.type === 'status-request' ? request.message.nonce : 0;
  return { type: 'status', nonce, ...of };
};

describe('a server that lost its record', () => {
  const amnesicCore = (): CoreHarness => startCore({ recorded: false, head: Z });

  it('only asks for the status of others: it does not vote, acknowledge or campaign', () => {
    const node = amnesicCore();
    expect(takeEffects(node)).toEqual(['status-request']);
    deliver(node, A, preVote(9, 8, 8));
    deliver(node, A, voteRequest(9, 8, 8));
    replicate(node, A, 9, [blockBy(A, 9, Z)], Z);
    passTime(node, 20_000);
    expect(takeMessages(node).filter(each => !each.startsWith('status'))).toEqual([]);
    expect(node.core.status()).toMatchObject({ phase: 'recovering', voting: false });
    expect(node.disk.records.size).toBe(0);
  });

  it('votes again once a block of a later term than all reported ones is final, but in no earlier term', () => {
    const node = amnesicCore();
    const [a, c] = [status(node, report(3, 4)), status(node, report(2, 3))];
    deliver(node, A, a);
    deliver(node, C, c);
    const N = blockBy(C, 4, Z);
    apply(node, N);
    expect(node.core.status().voting).toBe(false);
    const M = blockBy(C, 5, N);
    takeEffects(node);
    apply(node, M);
    expect(takeEffects(node)).toEqual(['persist 5 B [] +']);
    expect(node.core.status()).toMatchObject({ voting: true, view: 5 });
    passTime(node, 2000);
    deliver(node, A, voteRequest(5, 9, 9));
    deliver(node, A, voteRequest(6, 9, 9));
    expect(takeMessages(node)).toEqual(['vote 5 no to A', 'vote 6 yes to A']);
  });

  it('does not vote in a term that it heard of during the recovery', () => {
    const node = amnesicCore();
    for (const key of [A, C]) deliver(node, key, status(node, report(3, 4)));
    deliver(node, C, append(9, [], Z));
    apply(node, blockBy(A, 5, Z));
    expect(node.core.status()).toMatchObject({ voting: true, view: 9 });
    passTime(node, 2000);
    takeEffects(node);
    deliver(node, A, voteRequest(9, 9, 9));
    expect(takeMessages(node)).toEqual(['vote 9 no to A']);
  });

  it('votes again two heights above all reported logs, on two successive blocks of the reported term', () => {
    const node = amnesicCore();
    for (const key of [A, C]) deliver(node, key, status(node, report(3, 4)));
    const blocks = [Z];
    for (let i = 0; i < 3; i++) blocks.push(blockBy(A, 4, blocks.at(-1)!));
    apply(node, blocks[1]!);
    expect(node.core.status().voting).toBe(false);
    apply(node, blocks[2]!);
    expect(node.core.status().voting).toBe(true);
  });

  it.each([
    ['a minority', [report(3, 4)]],
    ['servers without a record', [report(3, 4, 3, false), report(3, 4, 3, false)]],
    ['servers whose ledgers are ahead of its own', [report(9, 4), report(3, 4)]],
  ])('does not rely on the answers of %s', (_, answers) => {
    const node = amnesicCore();
    for (const [i, answer] of answers.entries()) deliver(node, [A, C][i]!, status(node, answer));
    const N = blockBy(A, 7, Z);
    apply(node, N);
    apply(node, blockBy(A, 7, N));
    expect(node.core.status().voting).toBe(false);
  });

  it('uses the first answer of each server, so that its target does not keep moving', () => {
    const node = amnesicCore();
    for (const [key, of] of [
      [A, report(3, 4)],
      [A, report(9, 9)],
      [C, report(3, 4)],
    ] as const)
      deliver(node, key, status(node, of));
    apply(node, blockBy(A, 7, Z));
    expect(node.core.status().voting).toBe(true);
  });

  it('ignores answers to an earlier request or run', () => {
    const node = amnesicCore();
    for (const key of [A, C]) deliver(node, key, { ...status(node, report(3, 4)), nonce: 1 } as Message);
    apply(node, blockBy(A, 7, Z));
    expect(node.core.status().voting).toBe(false);
  });

  it('with the consent of the operator: votes once it has every reported block, but in no term that it heard of', () => {
    const node = startCore({ head: Z, recorded: false, votesLost: true });
    deliver(node, A, status(node, report(0, 0, 0, false)));
    deliver(node, C, status(node, report(4, 5)));
    expect(node.core.status().voting).toBe(false);
    apply(node, blockBy(A, 5, Z));
    passTime(node, 8000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: true, view: 5 });
    deliver(node, C, { type: 'vote-request', term: 5, logTerm: 5, lastHeight: 4, transfer: true });
    expect(takeEffects(node)).toContain('vote 5 no to C');
  });

  it('with consent: does not vote in a term that it heard of during the recovery', () => {
    const node = startCore({ head: Z, recorded: false, votesLost: true });
    deliver(node, A, voteRequest(9, 8, 8));
    for (const key of [A, C]) deliver(node, key, status(node, report(3, 4, 3, false)));
    passTime(node, 8000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: true, view: 9 });
  });

  it('with consent: does not vote early while it hears a leader, since the network works without it', () => {
    const node = startCore({ head: Z, recorded: false, votesLost: true });
    for (const key of [A, C]) deliver(node, key, status(node, report(3, 4)));
    passTime(node, 7000);
    deliver(node, A, append(4, [], Z, true));
    passTime(node, 1000, 'answers');
    expect(node.core.status().voting).toBe(false);
    for (const key of [A, C]) deliver(node, key, status(node, report(3, 4)));
    passTime(node, 7000, 'status');
    expect(node.core.status().voting).toBe(true);
  });

  it('at genesis: a new key starts in the highest reported term', () => {
    const node = startCore({ recorded: false, isNew: true });
    deliver(node, A, status(node, report(0, 3)));
    deliver(node, C, status(node, report(0, 1, 0, false)));
    expect(node.core.status()).toMatchObject({ voting: true, view: 3 });
  });

  it('at genesis: a new key starts when all have answered, or after the timeout with a majority', () => {
    const all = startCore({ recorded: false, isNew: true });
    for (const key of [A, C]) deliver(all, key, status(all, report(0, 0, 0, false)));
    expect(all.core.status().voting).toBe(true);
    const majority = startCore({ recorded: false, isNew: true });
    deliver(majority, A, status(majority, report(0, 0, 0, false)));
    expect(majority.core.status().voting).toBe(false);
    passTime(majority, 1000, 'answers');
    expect(majority.core.status().voting).toBe(true);
  });

  it('waits for a leader that has changed the servers, although those who answer know nothing of its term', () => {
    const node = startCore({ recorded: false });
    const D = FIVE[3]!.key;
    apply(node, blockBy(A, 1), [...THREE, { key: D, power: 2 }]);
    for (const key of [C, D]) deliver(node, key, status(node, report(0, 0)));
    expect(node.core.status()).toMatchObject({ voting: false, phase: 'recovering' });
    expect(node.core.status()).not.toHaveProperty('isRecoveryBlocked');
  });

  it('never takes the network for new', () => {
    const node = startCore({ recorded: false });
    deliver(node, A, status(node, report(0, 0)));
    deliver(node, C, status(node, report(0, 0, 0, false)));
    passTime(node, 1000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: false, isRecoveryBlocked: true });
  });

  it('starts only with consent if it is a majority alone', () => {
    const node = startCore({ recorded: false, validators: setOf(B) });
    passTime(node, 1000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: false, phase: 'recovering' });
    const consenting = startCore({ recorded: false, votesLost: true, validators: setOf(B) });
    expect(consenting.core.status().voting).toBe(false);
    passTime(consenting, 8000, 'answers');
    expect(consenting.core.status().voting).toBe(true);
  });
});

describe('the horizon of lost votes', () => {
  const horizon = (validators: typeof THREE, quorum: number, final: number, ...each: [typeof A, number, number][]) => {
    const reports = new Map(each.map(([key, term, votedUpTo]) => [key, { height: 3, term, votedUpTo }]));
    return horizonOf(Z, {
      validators,
      quorum,
      self: B,
      final,
      reports,
      isWaitOver: true,
      hasConsent: false,
      isNew: false,
    });
  };

  it('is the highest term, and a final height beyond which a majority without itself had no entry', () => {
    expect(horizon(THREE, 2, 7, [A, 4, 5], [C, 2, 7])).toEqual({ term: 4, height: 7 });
    // Other servers may decide height 8.
    expect(horizon(THREE, 2, 6, [A, 4, 5], [C, 2, 7])).toBe(null);
    expect(horizon(THREE, 2, 9, [A, 4, 3], [B, 2, 4])).toBe(null);
    expect(horizon(FIVE, 3, 9, [A, 4, 3], [C, 2, 4])).toBe(null);
  });

  const head = (term: number, height: number) => {
    const { id, header } = blockBy(A, term);
    return { id, header: { ...header, height } };
  };

  it.each([
    ['a later term', 5, 6, true],
    ['the same term, one height above', 4, 8, false],
    ['the same term, two heights above', 4, 9, true],
    ['an earlier term', 3, 20, false],
  ] as const)('is passed by %s: %s', (_, term, height, expected) => {
    expect(isBeyond(head(term, height), { term: 4, height: 7 })).toBe(expected);
  });
});

describe('a digest', () => {
  const runElection = (order: readonly (typeof A)[]): CoreHarness => {
    const node = startCore({ validators: FIVE });
    elect(node, order.slice(0, 2));
    const own = blockBy(B, 1);
    build(node, own, 'O');
    for (const key of order) deliver(node, key, ack(1, own));
    return node;
  };

  it('is equal for equal histories, and differs for others', () => {
    expect(runElection([A, C]).core.digest()).toEqual(runElection([A, C]).core.digest());
    const one = runElection([A, C]);
    const { length } = one.core.digest();
    expect(length).toBeGreaterThan(100);
    feed(one, { type: 'work', since: 1 });
    expect(one.core.digest()).not.toEqual(runElection([A, C]).core.digest());
  });

  it('does not depend on the order in which messages arrived', () => {
    const receiveReplies = (order: readonly (typeof A)[]): CoreHarness => {
      const node = startCore({ validators: FIVE });
      for (const key of order) deliver(node, key, { type: 'append-reply', term: 0, height: 0 });
      deliver(node, A, decision(1, X, [A, B, C]));
      return node;
    };
    expect(receiveReplies([A, C]).core.digest()).toEqual(receiveReplies([C, A]).core.digest());
  });
});

/** Log replication and commitment, rule by rule: figure 2 and sections 5.3 and 5.4 of the paper. */
import { describe, expect, it } from 'vitest';
import { signed } from '../../../../consensus/raft/codec.ts';
import { LOG_ENTRIES_MAX } from '../../../../consensus/raft/log.ts';
import { CHAIN_ID, type StubBlock } from '../../../simulation/stub-blocks.ts';
import { stubSign } from '../../../simulation/stub-keys.ts';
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
  delayOf,
  deliver,
  elect,
  FIVE,
  feed,
  genesis,
  named,
  passTime,
  receiveBlock,
  replicate,
  reportVerdict,
  restarted,
  startCore,
  takeEffects,
  takeMessages,
  voteRequest,
  X,
  Y,
} from './harness.ts';

describe('a leader', () => {
  it('persists its block and log before it sends them, and counts its own ack like any other (5.3)', () => {
    const node = startCore();
    elect(node);
    expect(takeMessages(node)).toContain('build 1/1 on head');
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    expect(takeEffects(node)).toEqual([
      'persist 1 B [Z] +Z',
      'publish Z',
      'append 1 head [Z]',
      'ack Z in 1 to B',
      'validate Z',
    ]);
    reportVerdict(node, Z);
    deliver(node, C, ack(1, Z));
    expect(takeEffects(node)).toEqual(['decision Z in 1 by BC', 'adopt Z in 1 by 12']);
  });

  it('passes only executed blocks to the ledger', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    deliver(node, C, ack(1, Z));
    expect(takeMessages(node)).not.toContain('adopt Z in 1 by 12');
    reportVerdict(node, Z);
    expect(takeMessages(node)).toEqual(['adopt Z in 1 by 12']);
  });

  it('builds the next block only after the ledger has adopted the last one', () => {
    const node = startCore({ params: { heartbeatMs: 0, blockIntervalMinMs: 0 } });
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z);
    deliver(node, C, ack(1, Z));
    takeEffects(node);
    feed(node, { type: 'work', since: node.now });
    expect(takeMessages(node)).toEqual([]);
    apply(node, Z);
    expect(takeMessages(node)).toEqual(['build 2/1 on Z']);
  });

  it('builds when a transaction waits and the block interval has passed, and an empty block at the heartbeat', () => {
    const node = startCore({ params: { heartbeatMs: 100_000 } });
    elect(node);
    expect(takeMessages(node).some(each => each.startsWith('build'))).toBe(false);
    expect(delayOf(node, 'propose')).toBeUndefined();
    feed(node, { type: 'work', since: node.now });
    expect(takeMessages(node)).toEqual(['build 1/1 on head']);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z);
    deliver(node, C, ack(1, Z));
    takeEffects(node);
    // The interval begins when the ledger has adopted the block, not at the decision.
    passTime(node, 100);
    apply(node, Z);
    expect(delayOf(node, 'propose')).toBe(20);
    expect(takeEffects(node)).toEqual([]);
    passTime(node, 20, 'propose');
    expect(takeMessages(node)).toEqual(['build 2/1 on Z']);
  });

  it('builds without a pause after a long round that has left transactions waiting', () => {
    const node = startCore({ params: { heartbeatMs: 100_000 } });
    elect(node);
    const Z = blockBy(B, 1);
    feed(node, { type: 'work', since: Z.header.time - 1 });
    build(node, Z, 'Z');
    reportVerdict(node, Z);
    deliver(node, C, ack(1, Z));
    takeEffects(node);
    passTime(node, 100);
    apply(node, Z);
    expect(takeMessages(node)).toEqual(['build 2/1 on Z']);
  });

  it('repeats the build request if the host had nothing to build', () => {
    const node = startCore();
    elect(node);
    takeEffects(node);
    feed(node, { type: 'built', job: '1/1', block: null });
    expect(takeEffects(node)).toEqual([]);
    passTime(node, 250, 'propose');
    expect(takeMessages(node)).toEqual(['build 1/1 on head']);
  });

  it('repeats its log in each heartbeat, four times per base timeout', () => {
    const node = startCore();
    elect(node);
    build(node, blockBy(B, 1), 'Z');
    takeEffects(node);
    passTime(node, 250, 'beat');
    expect(takeEffects(node)).toEqual(['append 1 head [Z] beat']);
    expect(delayOf(node, 'beat')).toBeUndefined();
  });

  it('repeats its own ack with a heartbeat if that was lost, as when its signer was away', () => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    node.names.set(Z.id, 'Z');
    // None of the effects is performed.
    node.core.step(node.now, { type: 'built', job: '1/1', block: Z });
    reportVerdict(node, Z);
    deliver(node, C, ack(1, Z));
    expect(takeMessages(node).filter(line => line.startsWith('decision'))).toEqual([]);
    passTime(node, 250, 'beat');
    expect(takeMessages(node)).toEqual(['ack Z in 1 to B', 'decision Z in 1 by BC', 'adopt Z in 1 by 12']);
  });

  it.each([
    ['of an earlier term', (Z: StubBlock) => ack(0, Z)],
    ['of a later term', (Z: StubBlock) => ack(2, Z)],
    ['of another block', () => ack(1, X)],
    ['of a height that is not open', () => ack(1, Y)],
  ])('does not count an ack %s', (_, of) => {
    const node = startCore();
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z);
    takeEffects(node);
    const message = of(Z);
    // Feed it directly: the core may have accepted the claims before its term changed.
    const signature = stubSign(C, signed(CHAIN_ID, message));
    feed(node, { type: 'message', from: C, message, signature });
    expect(takeMessages(node)).toEqual([]);
  });

  it('counts each server once, and only validators of that height', () => {
    const node = startCore({ validators: FIVE });
    elect(node, [A, C]);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: FIVE });
    takeEffects(node);
    for (let i = 0; i < 3; i++) deliver(node, A, ack(1, Z));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, D, ack(1, Z));
    expect(takeMessages(node)).toEqual(['decision Z in 1 by ABD', 'adopt Z in 1 by 013']);
  });

  it('starts each term without acks: those of an earlier term do not count for a certificate (an ABA race in etcd)', () => {
    const node = startCore({ validators: FIVE });
    elect(node, [A, C]);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    reportVerdict(node, Z, { validators: FIVE });
    deliver(node, A, ack(1, Z));
    passTime(node, 4000, 'beat');
    expect(elect(node, [A, C])).toBe(2);
    build(node, blockBy(B, 2, Z), 'N');
    takeEffects(node);
    deliver(node, C, ack(2, Z));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, D, ack(2, Z));
    expect(takeMessages(node)).toEqual(['decision Z in 2 by BCD', 'adopt Z in 2 by 123']);
  });

  it('never changes its log: it appends no block of another leader (leader append-only)', () => {
    const node = named(startCore());
    elect(node);
    const Z = blockBy(B, 1);
    build(node, Z, 'Z');
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    receiveBlock(node, X);
    expect(takeMessages(node)).toEqual([]);
  });
});

describe('an entry of an earlier term (5.4.2, figure 8)', () => {
  it('is committed by the acks of the new term, and then the new leader builds its first block', () => {
    const node = named(startCore({ params: { heartbeatMs: 0 } }));
    replicate(node, A, 1, [X]);
    elect(node, [C]);
    expect(takeMessages(node).slice(-2)).toEqual(['vote-request 2 (1 1)', 'ack X in 2 to B']);
    for (const key of [A, C]) deliver(node, key, ack(1, X));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, C, ack(2, X));
    expect(takeMessages(node)).toEqual(['decision X in 2 by BC', 'adopt X in 2 by 12']);
    apply(node, X);
    expect(takeMessages(node)).toEqual(['build 2/2 on X']);
  });

  it('stays the only one, however many leaders fail: the log does not grow', () => {
    const node = named(startCore({ params: { heartbeatMs: 0 } }));
    replicate(node, A, 1, [X]);
    for (let term = 2; term < 40; term++) {
      expect(elect(node, [C])).toBe(term);
      passTime(node, 20_000, 'beat');
    }
    expect(takeEffects(node).filter(each => /^(build|persist .* \[(?!X\]))/.test(each))).toEqual(['persist 1 - [] +']);
  });

  it('is not acknowledged before the server has the complete log of the new leader', () => {
    const node = named(startCore());
    const N = blockBy(C, 2, X);
    node.names.set(N.id, 'N');
    replicate(node, A, 1, [X]);
    takeEffects(node);
    deliver(node, C, append(2, [X, N]));
    expect(takeEffects(node)).toEqual(['persist 2 - [X] +', 'fetch N from C']);
    receiveBlock(node, N);
    reportVerdict(node, N);
    expect(takeEffects(node)).toEqual(['validate N', 'persist 2 - [XN] +N', 'ack X in 2 to C', 'ack N in 2 to C']);
  });

  it('is protected by acks of a later term from a candidate whose last entry is later, but whose log is older', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    deliver(node, C, append(3, [X]));
    expect(takeEffects(node).slice(-2)).toEqual(['persist 3 - [X] +', 'ack X in 3 to C']);
    for (const server of [node, restarted(node)]) {
      server.now += 20_000;
      deliver(server, A, voteRequest(4, 2, 1));
      expect(takeEffects(server)).toContain('vote 4 no to A');
    }
  });

  it('is replaced in one step, once the server has all blocks of the log of a later leader', () => {
    const node = named(startCore());
    const old = blockBy(A, 3);
    replicate(node, A, 3, [old]);
    node.names.set(old.id, 'old');
    const other = blockBy(C, 2);
    node.names.set(other.id, 'other');
    const N = blockBy(C, 4, other);
    node.names.set(N.id, 'N');
    deliver(node, C, append(4, [other, N]));
    receiveBlock(node, other);
    takeEffects(node);
    // With only a part of the new log, the log term would be wrong, and lead to wrong votes.
    reportVerdict(node, other);
    receiveBlock(node, N);
    expect(takeEffects(node)).toEqual(['fetch N from C', 'validate N']);
    reportVerdict(node, N);
    expect(takeEffects(node)).toEqual(['persist 4 - [otherN] +otherN', 'ack other in 4 to C', 'ack N in 4 to C']);
  });
});

describe('a follower (figure 2, AppendEntries)', () => {
  it('fetches, executes and persists a block before it acknowledges it', () => {
    const node = named(startCore());
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    expect(takeEffects(node)).toEqual(['persist 1 - [] +', 'fetch X from A']);
    receiveBlock(node, X);
    expect(takeEffects(node)).toEqual(['validate X']);
    reportVerdict(node, X);
    expect(takeEffects(node)).toEqual(['persist 1 - [X] +X', 'ack X in 1 to A']);
  });

  it('repeats its acks only after a heartbeat, and answers each heartbeat once', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    expect(takeEffects(node)).toEqual([]);
    deliver(node, A, append(1, [X], genesis, true));
    expect(takeEffects(node)).toEqual(['reply 1 at 0 to A', 'ack X in 1 to A']);
  });

  it('ignores messages of an earlier term', () => {
    const node = named(startCore());
    deliver(node, C, append(2, []));
    receiveBlock(node, X);
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    expect(takeEffects(node)).toEqual([]);
  });

  it('does not append entries whose parent it does not have (consistency check, 5.3)', () => {
    const node = named(startCore());
    receiveBlock(node, Y);
    takeEffects(node);
    deliver(node, A, append(1, [Y], X));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 250, 'sync');
    expect(takeMessages(node)).toEqual(['sync 1 from A']);
    apply(node, X);
    expect(takeMessages(node)).toEqual(['validate Y']);
  });

  it('appends entries that follow a block of its log that is not final here yet', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X]);
    takeEffects(node);
    replicate(node, A, 1, [Y], X);
    expect(takeMessages(node)).toEqual(['fetch Y from A', 'validate Y', 'ack Y in 1 to A']);
  });

  it('continues with the longest append of its leader, even if a shorter one arrives later', () => {
    const node = named(startCore());
    deliver(node, A, append(1, [X, Y]));
    deliver(node, A, append(1, [X]));
    receiveBlock(node, X);
    reportVerdict(node, X);
    expect(takeMessages(node)).toEqual(['fetch X from A', 'validate X', 'fetch Y from A']);
    receiveBlock(node, Y);
    expect(takeMessages(node)).toEqual(['validate Y']);
  });

  it('replaces only entries that conflict with the log of a later leader (log matching, 5.3)', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X, Y]);
    const N = blockBy(C, 2, X);
    node.names.set(N.id, 'N');
    takeEffects(node);
    replicate(node, C, 2, [X, N]);
    expect(takeEffects(node)).toEqual([
      'persist 2 - [XY] +',
      'fetch N from C',
      'validate N',
      'persist 2 - [XN] +N',
      'ack X in 2 to C',
      'ack N in 2 to C',
    ]);
  });

  it('keeps its entries when an older, shorter append of the same leader arrives late', () => {
    const node = named(startCore());
    replicate(node, A, 1, [X, Y]);
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    deliver(node, A, append(1, [], genesis, true));
    expect(takeEffects(node)).toEqual(['reply 1 at 0 to A', 'ack X in 1 to A', 'ack Y in 1 to A']);
    const after = restarted(node);
    takeEffects(after);
    deliver(after, A, append(1, [X]));
    expect(takeEffects(after)).toEqual([]);
  });

  it.each([
    ['of a proposer that is not the leader', blockBy(C, 1)],
    ['of a later term than that of the leader', blockBy(A, 2)],
    ['without a term', { ...X, header: { ...X.header, seal: new Uint8Array(0) } }],
    ['on another parent', { ...X, header: { ...X.header, parent: Y.id } }],
    ['at another height', { ...X, header: { ...X.header, height: 2 } }],
  ])('appends no block %s, and does not follow a leader that sends one', (_, bad) => {
    const node = startCore();
    deliver(node, A, append(1, [bad]));
    receiveBlock(node, bad);
    passTime(node, 100);
    takeEffects(node);
    deliver(node, A, append(1, [bad], genesis, true));
    expect(takeEffects(node)).toEqual([]);
    expect(delayOf(node, 'election')).toBeUndefined();
  });

  it('appends no block of an earlier term than that of its parent', () => {
    const node = startCore();
    const N = blockBy(A, 2);
    const bad = blockBy(A, 1, N);
    replicate(node, A, 2, [N]);
    takeEffects(node);
    deliver(node, A, append(2, [N, bad]));
    receiveBlock(node, bad);
    expect(takeMessages(node).filter(each => !each.startsWith('fetch'))).toEqual([]);
  });

  it('does not acknowledge an invalid block', () => {
    const node = named(startCore());
    deliver(node, A, append(1, [X]));
    receiveBlock(node, X);
    reportVerdict(node, X, null);
    deliver(node, A, append(1, [X], genesis, true));
    expect(takeMessages(node)).toEqual(['fetch X from A', 'validate X']);
  });

  it('delays a block with a future timestamp until it is within the drift', () => {
    const node = startCore();
    const future = blockBy(A, 1, genesis, 0, node.now + 700);
    deliver(node, A, append(1, [future]));
    receiveBlock(node, future, 'F');
    expect(takeMessages(node).at(-1)).toMatch(/^fetch/);
    expect(delayOf(node, 'drift')).toBeUndefined();
    passTime(node, 200, 'drift');
    expect(takeMessages(node)).toEqual(['validate F']);
  });

  it('never exceeds the maximum log length, whatever a leader sends', () => {
    const node = startCore();
    let parent = genesis;
    const blocks = Array.from({ length: LOG_ENTRIES_MAX }, () => {
      parent = blockBy(A, 1, parent);
      return parent;
    });
    replicate(node, A, 1, blocks);
    const head = blocks[0]!;
    const beyond = blockBy(A, 1, parent);
    takeEffects(node);
    deliver(node, A, append(1, [...blocks.slice(1), beyond], head));
    receiveBlock(node, beyond);
    reportVerdict(node, beyond);
    expect(takeMessages(node).filter(each => each.startsWith('ack'))).toEqual([]);
  });

  it('repeats a fetch after a base timeout, not earlier', () => {
    const node = named(startCore());
    deliver(node, A, append(1, [X]));
    takeEffects(node);
    deliver(node, A, append(1, [X]));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 1000, 'fetch');
    expect(takeMessages(node)).toEqual(['fetch X from A']);
  });
});

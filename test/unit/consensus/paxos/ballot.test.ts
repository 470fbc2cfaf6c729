import { describe, expect, it } from 'vitest';
import {
  A,
  accept,
  accepted,
  apply,
  B,
  beat,
  blockBy,
  C,
  type CoreHarness,
  D,
  deliver,
  feed,
  passTime,
  prepare,
  promise,
  receiveBlock,
  reportVerdict,
  restarted,
  runUntil,
  setOf,
  startBallot,
  startCore,
  T0,
  takeEffects,
  takeMessages,
} from './harness.ts';

const X = blockBy(A);
const Y = blockBy(C, 1);

/** Returns B as the leader of ballot 1 from height 1 on, after its first build request. */
function leadingScript(): CoreHarness {
  const node = startCore();
  startBallot(node);
  deliver(node, A, promise(1, B));
  takeEffects(node);
  return node;
}

/** Returns B after it has accepted A's block X in ballot 1. */
function acceptedScript(): CoreHarness {
  const node = startCore();
  receiveBlock(node, X, 'X');
  deliver(node, A, accept(1, X));
  reportVerdict(node, X);
  takeEffects(node);
  return node;
}

describe('Paxos Made Simple 2.2, phase 1: prepare and promise', () => {
  it('a proposer with work and no leader prepares once for all heights, and builds after a majority of promises', () => {
    const node = startCore();
    takeEffects(node);
    passTime(node, 9000);
    expect(takeEffects(node)).toEqual([]);
    startBallot(node);
    expect(takeEffects(node)).toEqual(['persist', 'prepare 1 at 1']);
    deliver(node, A, promise(1, B));
    expect(takeEffects(node)).toEqual(['build 1/1']);
    expect(node.core.status()).toMatchObject({ phase: 'leading', leader: B, view: 1 });
  });

  it('a leader proposes the next block in the same ballot, without another phase 1', () => {
    const node = leadingScript();
    const block = blockBy(B);
    receiveBlock(node, block, 'Z');
    feed(node, { type: 'built', job: '1/1', block });
    expect(takeEffects(node)).toEqual(['persist Z', 'publish Z', 'accept Z in 1', 'accepted Z in 1 to B']);
    deliver(node, C, accepted(1, block));
    expect(takeEffects(node)).toEqual(['decision Z in 1', 'adopt Z in 1 by 1,2']);
    apply(node, block);
    passTime(node, 20);
    expect(takeMessages(node)).toEqual(['build 2/1']);
  });

  it('a promise is durable before it is sent, and names the accepted block', () => {
    const node = acceptedScript();
    passTime(node, 2000);
    takeEffects(node);
    deliver(node, C, prepare(2));
    expect(takeEffects(node)).toEqual(['persist', 'promise 2 with X in 1 to C']);
  });

  it('after a promise no lower ballot is promised or accepted, also across a restart', () => {
    const before = startCore();
    deliver(before, C, prepare(3));
    for (const node of [before, restarted(before)]) {
      passTime(node, 2000);
      takeEffects(node);
      receiveBlock(node, X, 'X');
      deliver(node, A, accept(2, X));
      reportVerdict(node, X);
      expect(takeEffects(node)).toEqual(['nack 2, promised 3 to A']);
      passTime(node, 500);
      deliver(node, A, prepare(2));
      expect(takeEffects(node)).toEqual(['nack 2, promised 3 to A']);
    }
  });

  it('a round belongs to the first proposer that requests it: no other gets a promise or an acceptance in it', () => {
    const node = startCore();
    deliver(node, A, prepare(1));
    passTime(node, 2000);
    takeEffects(node);
    deliver(node, C, prepare(1));
    expect(takeEffects(node)).toEqual(['nack 1, promised 1 to C']);
    passTime(node, 500);
    receiveBlock(node, Y, 'Y');
    deliver(node, C, accept(1, Y));
    reportVerdict(node, Y);
    expect(takeEffects(node)).toEqual(['nack 1, promised 1 to C']);
    deliver(node, A, prepare(1));
    expect(takeEffects(node)).toEqual(['promise 1 to A']);
  });

  it('makes no promise for a decided height, or for one below an accepted block', () => {
    const node = startCore();
    receiveBlock(node, X, 'X');
    apply(node, X);
    takeEffects(node);
    deliver(node, C, prepare(4));
    expect(takeEffects(node)).toEqual(['status 1 to C']);
    const next = blockBy(A, 0, X);
    receiveBlock(node, next, 'N');
    deliver(node, A, accept(1, next));
    reportVerdict(node, next);
    takeEffects(node);
    // The ledger lost blocks in a crash. The acceptance at the later height still binds.
    const back = restarted(node);
    passTime(back, 2000);
    takeEffects(back);
    deliver(back, C, prepare(4));
    expect(takeEffects(back)).toEqual([]);
    deliver(back, C, prepare(4, 2));
    expect(takeEffects(back)).toEqual(['persist', 'promise 4 with N in 1 to C']);
  });

  it('a node that is behind still promises, and requests the missing blocks', () => {
    const node = startCore();
    takeEffects(node);
    deliver(node, C, prepare(2, 5));
    expect(takeEffects(node)).toEqual(['persist', 'promise 2 to C', 'sync to 4 from C']);
  });

  it('promises for another round, height or proposer do not count, and none counts twice', () => {
    const node = startCore({ validators: setOf(A, B, C, D) });
    startBallot(node);
    takeEffects(node);
    for (const message of [promise(2, B), promise(1, C), promise(1, B, null, 2)]) deliver(node, A, message);
    for (let i = 0; i < 3; i++) deliver(node, D, promise(1, B));
    expect(takeEffects(node)).toEqual([]);
    deliver(node, C, promise(1, B));
    expect(takeEffects(node)).toEqual(['build 1/1']);
  });
});

describe('Paxos Made Simple 2.2, P2c: the value of the highest-numbered proposal among the answers', () => {
  it.each([
    ['the only named block', [[2, X], null] as const, 'X'],
    [
      'of two blocks the one with the higher round',
      [
        [2, X],
        [3, Y],
      ] as const,
      'Y',
    ],
    [
      'of two blocks the one with the higher round, in the other order',
      [
        [4, X],
        [3, Y],
      ] as const,
      'X',
    ],
  ])('%s', (_, [fromA, fromC], expected) => {
    const node = startCore({ validators: setOf(A, B, C, D) });
    deliver(node, C, beat(5));
    startBallot(node);
    receiveBlock(node, X, 'X');
    receiveBlock(node, Y, 'Y');
    takeEffects(node);
    deliver(node, A, promise(6, B, fromA));
    deliver(node, C, promise(6, B, fromC));
    expect(takeEffects(node)).toEqual([`publish ${expected}`, `accept ${expected} in 6 again`, `validate ${expected}`]);
  });

  it('counts its own acceptance too', () => {
    const node = acceptedScript();
    startBallot(node);
    takeEffects(node);
    deliver(node, C, promise(2, B));
    expect(takeEffects(node)).toEqual(['persist X', 'publish X', 'accept X in 2 again', 'accepted X in 2 to B']);
  });

  it('does not propose a block named for one height at the next', () => {
    const node = acceptedScript();
    startBallot(node);
    deliver(node, C, promise(2, B));
    deliver(node, C, accepted(2, X));
    apply(node, X);
    takeEffects(node);
    passTime(node, 20);
    expect(takeEffects(node)).toEqual(['build 2/2']);
  });

  it('fetches a missing block from the acceptors that named it before it proposes the block', () => {
    const node = startCore();
    startBallot(node);
    takeEffects(node);
    node.names.set(X.id, 'X');
    deliver(node, C, promise(1, B, [0, X]));
    expect(takeEffects(node)).toEqual(['fetch X from C']);
    receiveBlock(node, X);
    expect(takeEffects(node)).toEqual(['publish X', 'accept X in 1 again', 'validate X']);
  });

  it('a promise that arrives after the majority does not change the choice', () => {
    const node = leadingScript();
    deliver(node, C, promise(1, B, [0, X]));
    const block = blockBy(B);
    receiveBlock(node, block, 'Z');
    feed(node, { type: 'built', job: '1/1', block });
    expect(takeMessages(node)).toEqual(['publish Z', 'accept Z in 1', 'accepted Z in 1 to B']);
  });

  it('a restarted proposer takes a higher ballot', () => {
    const node = restarted(leadingScript());
    startBallot(node);
    expect(takeMessages(node)).toEqual(['prepare 2 at 1']);
  });
});

describe('Paxos Made Simple 2.4, the distinguished proposer', () => {
  it('sends four heartbeats per base timeout while idle, and nothing else', () => {
    const node = leadingScript();
    const block = blockBy(B);
    receiveBlock(node, block);
    feed(node, { type: 'built', job: '1/1', block });
    deliver(node, C, accepted(1, block));
    apply(node, block);
    feed(node, { type: 'work', since: null });
    takeEffects(node);
    passTime(node, 1000);
    expect(takeEffects(node)).toEqual(Array(4).fill('beat 1 at 2'));
  });

  it('gets exclusive promises while it is heard; the lease ends when it is silent', () => {
    const node = startCore();
    deliver(node, A, beat(1));
    passTime(node, 900);
    deliver(node, A, beat(1));
    passTime(node, 900);
    takeEffects(node);
    deliver(node, C, prepare(2));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 100);
    expect(takeEffects(node)).toEqual(['persist', 'promise 2 to C']);
  });

  it('makes acceptors forget the prepare of another proposer when it is heard again', () => {
    const node = startCore();
    deliver(node, A, beat(1));
    deliver(node, C, prepare(2));
    deliver(node, A, beat(1));
    passTime(node, 2000);
    expect(takeMessages(node)).toEqual([]);
  });

  it('the lease does not affect safety: the proposal of a higher ballot is accepted despite it', () => {
    const node = startCore();
    deliver(node, A, beat(1));
    receiveBlock(node, Y, 'Y');
    deliver(node, C, accept(2, Y));
    reportVerdict(node, Y);
    expect(takeMessages(node)).toEqual(['validate Y', 'accepted Y in 2 to C']);
  });

  it('loses its lease after the longest timeout if it is heard but decides nothing', () => {
    const node = startCore();
    feed(node, { type: 'work', since: node.now });
    const beats = (ms: number) => {
      for (let i = 0; i < ms; i += 250) {
        deliver(node, A, beat(1));
        passTime(node, 250);
      }
      takeEffects(node);
    };
    beats(7750);
    deliver(node, C, prepare(2));
    expect(takeMessages(node)).toEqual([]);
    beats(500);
    deliver(node, C, prepare(9));
    expect(takeMessages(node)).toEqual(['promise 9 to C']);
  });

  it('other nodes wait for the end of the lease plus a random backoff', () => {
    const waits = [1n, 2n, 3n].map(seed => {
      const node = startCore({ seed });
      feed(node, { type: 'work', since: node.now });
      deliver(node, A, beat(1));
      return node.timers.get('election')! - T0;
    });
    for (const wait of waits) expect(wait).toBeGreaterThanOrEqual(1000);
    for (const wait of waits) expect(wait).toBeLessThan(2000);
    expect(new Set(waits).size).toBe(3);
  });

  it('a refused proposer backs off for a random, growing time, then takes a higher ballot', () => {
    const node = startCore();
    startBallot(node);
    takeEffects(node);
    deliver(node, A, prepare(1));
    expect(takeMessages(node)).toEqual(['nack 1, promised 1 to A']);
    deliver(node, A, { type: 'nack', round: 1, promised: 1 });
    expect(node.core.status().phase).toBe('waiting');
    const wait = node.timers.get('election')! - node.now;
    expect(wait).toBeLessThan(2000);
    deliver(node, A, prepare(2));
    expect(takeMessages(node)).toEqual(['promise 2 to A']);
    runUntil(node, 'election');
    expect(node.now).toBeGreaterThan(T0 + 1000);
    expect(takeMessages(node)).toEqual(['prepare 3 at 1']);
  });

  it('the upper bound of the random backoff doubles with each refusal, up to the longest timeout', () => {
    const longest = [0, 0, 0, 0, 0];
    for (let seed = 1n; seed <= 30n; seed++) {
      const node = startCore({ seed });
      startBallot(node);
      for (const i of longest.keys()) {
        const { view } = node.core.status();
        deliver(node, A, { type: 'nack', round: view, promised: view });
        longest[i] = Math.max(longest[i]!, node.timers.get('election')! - node.now);
        runUntil(node, 'election');
      }
    }
    const spans = [2000, 4000, 8000, 8000, 8000];
    for (const [i, span] of spans.entries()) {
      expect(longest[i]).toBeLessThan(span);
      expect(longest[i]).toBeGreaterThan(span / 2);
    }
  });

  it('a leader that one acceptor refuses takes a higher ballot, at most once per base timeout', () => {
    const node = leadingScript();
    deliver(node, C, { type: 'nack', round: 1, promised: 7 });
    expect(takeMessages(node)).toEqual(['cancel 1/1', 'prepare 8 at 1']);
    deliver(node, A, promise(8, B));
    deliver(node, C, { type: 'nack', round: 8, promised: 9 });
    expect(takeMessages(node)).toEqual(['build 1/8']);
  });

  it.each(['before', 'after'])(
    'a leader that is refused %s its block is decided still leads the next height',
    order => {
      const node = leadingScript();
      const block = blockBy(B);
      receiveBlock(node, block, 'Z');
      feed(node, { type: 'built', job: '1/1', block });
      if (order === 'after') deliver(node, A, accepted(1, block));
      deliver(node, C, { type: 'nack', round: 1, promised: 7 });
      if (order === 'before') deliver(node, A, accepted(1, block));
      takeEffects(node);
      apply(node, block);
      expect(takeMessages(node)).toEqual(['prepare 9 at 2']);
      deliver(node, A, promise(9, B, null, 2));
      expect(node.core.status().phase).toBe('leading');
    },
  );

  it('a leader without answers repeats its proposal each base timeout, then gives up and is silent', () => {
    const node = leadingScript();
    const block = blockBy(B);
    receiveBlock(node, block, 'Z');
    feed(node, { type: 'built', job: '1/1', block });
    takeEffects(node);
    passTime(node, 1999);
    expect(takeEffects(node).filter(each => !each.startsWith('beat'))).toEqual([
      'accept Z in 1',
      'accepted Z in 1 to B',
    ]);
    passTime(node, 1);
    expect(node.core.status().phase).toBe('accepted');
    expect(takeEffects(node).filter(each => each.startsWith('beat'))).toEqual([]);
  });

  it('leadership ends when the validator set changes', () => {
    const node = leadingScript();
    const block = blockBy(B);
    receiveBlock(node, block, 'Z');
    feed(node, { type: 'built', job: '1/1', block });
    deliver(node, C, accepted(1, block));
    takeEffects(node);
    apply(node, block, setOf(A, B, C, D));
    expect(takeMessages(node)).toEqual(['prepare 2 at 2']);
    passTime(node, 100);
    deliver(node, A, promise(1, B, null, 1));
    deliver(node, A, promise(2, B, null, 2));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, D, promise(2, B, null, 2));
    expect(takeMessages(node)).toEqual(['build 2/2']);
  });

  it('a single validator leads and decides alone', () => {
    const node = startCore({ self: A, validators: setOf(A) });
    startBallot(node);
    expect(takeMessages(node)).toEqual(['prepare 1 at 1', 'build 1/1']);
    receiveBlock(node, X, 'X');
    feed(node, { type: 'built', job: '1/1', block: X });
    expect(takeMessages(node)).toEqual([
      'publish X',
      'accept X in 1',
      'accepted X in 1 to A',
      'decision X in 1',
      'adopt X in 1 by 0',
    ]);
  });
});

describe('a leader that the host suspects', () => {
  function suspecting(self: typeof A, validator = A) {
    const node = startCore({ self, validators: setOf(A, B, C, D) });
    passTime(node, 500);
    deliver(node, A, beat(1));
    feed(node, { type: 'work', since: node.now });
    takeEffects(node);
    feed(node, { type: 'suspected', validator });
    return node;
  }
  const electionInMs = ({ timers, now }: CoreHarness) => timers.get('election')! - now;

  it('is challenged early by the next two nodes, one after the other', () => {
    const usual = electionInMs(suspecting(D, C));
    expect(usual).toBeGreaterThanOrEqual(1000);
    expect([B, C, D].map(self => electionInMs(suspecting(self)))).toEqual([50, 550, usual]);
  });

  it('loses its lease', () => {
    const node = suspecting(D);
    deliver(node, B, prepare(2));
    expect(takeMessages(node)).toEqual(['promise 2 to B']);
  });

  it('gets it back with its next message', () => {
    const node = suspecting(B);
    deliver(node, A, beat(1));
    passTime(node, 999);
    deliver(node, C, prepare(2));
    expect(takeMessages(node)).toEqual([]);
  });
});

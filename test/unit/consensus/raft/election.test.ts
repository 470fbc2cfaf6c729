/** Leader election, rule by rule: figure 2 and section 5.2 of the paper, pre-vote and check-quorum of the thesis. */
import { describe, expect, it } from 'vitest';
import {
  A,
  append,
  apply,
  B,
  blockBy,
  C,
  D,
  delayOf,
  deliver,
  elect,
  FIVE,
  feed,
  genesis,
  passTime,
  preVote,
  replicate,
  restarted,
  setOf,
  startCore,
  takeEffects,
  takeMessages,
  vote,
  voteRequest,
} from './harness.ts';

const X = blockBy(A, 1);

describe('a follower', () => {
  it('campaigns after an election timeout without a leader, once a pre-vote shows that it could win (5.2; thesis 9.6)', () => {
    const node = startCore();
    takeEffects(node);
    passTime(node, 2000, 'election');
    expect(takeEffects(node)).toEqual(['pre-vote 1 (0 0)']);
    deliver(node, C, vote(1, true, true));
    expect(takeEffects(node)).toEqual(['persist 1 B [] +', 'vote-request 1 (0 0)']);
    deliver(node, C, vote(1));
    expect(takeEffects(node)).toEqual(['append 1 head [] beat']);
    expect(node.core.status()).toMatchObject({ phase: 'leader', leader: B, view: 1, voting: true });
  });

  it('waits a random time between one and two timeouts, longer after each failed election, up to a limit (5.2)', () => {
    const delays = Array.from({ length: 20 }, (_, seed) => delayOf(startCore({ seed: BigInt(seed) }), 'election')!);
    expect(Math.min(...delays)).toBeGreaterThanOrEqual(1000);
    expect(Math.max(...delays)).toBeLessThan(2000);
    expect(new Set(delays).size).toBeGreaterThan(15);
    const node = startCore();
    const later = Array.from({ length: 10 }, (_, term) => {
      passTime(node, 20_000, 'election');
      deliver(node, C, vote(term + 1, true, true));
      return delayOf(node, 'election')!;
    });
    expect(later.slice(4).every(each => each >= 8000 && each < 16_000)).toBe(true);
    deliver(node, A, append(10, []));
    expect(delayOf(node, 'election')).toBeLessThan(2000);
  });

  it('waits no longer after pre-votes that nobody answers', () => {
    const node = startCore();
    for (let i = 0; i < 5; i++) passTime(node, 20_000, 'election');
    expect(delayOf(node, 'election')).toBeLessThan(2000);
  });

  it('does not campaign while it hears a leader: each message restarts the timeout (5.2)', () => {
    const node = startCore();
    deliver(node, A, append(1, [], genesis, true));
    passTime(node, 900);
    takeEffects(node);
    deliver(node, A, append(1, [], genesis, true));
    expect(delayOf(node, 'election')).toBeGreaterThanOrEqual(1000);
  });

  it('does not campaign if it knows of a final block beyond its log', () => {
    const node = startCore();
    deliver(node, A, { type: 'status', height: 3, nonce: 0, term: 1, lastHeight: 3, recorded: true });
    takeEffects(node);
    passTime(node, 2000, 'election');
    expect(takeMessages(node)).toEqual([]);
  });
});

describe('a pre-vote (thesis 9.6)', () => {
  it('changes no state of the server that grants it', () => {
    const node = startCore();
    takeEffects(node);
    deliver(node, A, preVote(7));
    expect(takeEffects(node)).toEqual(['pre-vote 7 yes to A']);
    expect(node.core.status().view).toBe(0);
    deliver(node, C, preVote(7));
    expect(takeEffects(node)).toEqual(['pre-vote 7 yes to C']);
  });

  it('keeps the term of a server that cannot win from growing, however often it times out', () => {
    const node = startCore();
    for (let i = 0; i < 100; i++) passTime(node, 20_000, 'election');
    expect(node.core.status()).toMatchObject({ view: 0, phase: 'pre-candidate' });
    expect(takeEffects(node)).not.toContain('persist');
  });

  it('is refused while a leader is heard, and granted after the shortest timeout without one', () => {
    const node = startCore();
    deliver(node, A, append(1, []));
    takeEffects(node);
    passTime(node, 999);
    deliver(node, C, preVote(2));
    expect(takeEffects(node)).toEqual(['pre-vote 1 no to C']);
    passTime(node, 1);
    deliver(node, C, preVote(2));
    expect(takeEffects(node)).toEqual(['pre-vote 2 yes to C']);
  });

  it('is refused for a term that is not above its own, and the answer moves the candidate to that term', () => {
    const node = startCore();
    deliver(node, A, voteRequest(5));
    takeEffects(node);
    deliver(node, C, preVote(5));
    expect(takeEffects(node)).toEqual(['pre-vote 5 no to C']);
    const behind = startCore();
    takeEffects(behind);
    deliver(behind, C, vote(5, false, true));
    expect(takeEffects(behind)).toEqual(['persist 5 - [] +']);
    expect(behind.core.status().view).toBe(5);
  });
});

describe('a vote (figure 2, RequestVote)', () => {
  it('is durable before it is sent', () => {
    const node = startCore();
    takeEffects(node);
    deliver(node, A, voteRequest(1));
    expect(takeEffects(node)).toEqual(['persist 1 A [] +', 'vote 1 yes to A']);
  });

  it('is durable even if the term began without a vote', () => {
    const node = startCore();
    deliver(node, A, vote(5, false, true));
    takeEffects(node);
    deliver(node, C, voteRequest(5));
    expect(takeEffects(node)).toEqual(['persist 5 C [] +', 'vote 5 yes to C']);
  });

  it('is given once per term, and repeated to the same candidate', () => {
    const node = startCore();
    deliver(node, A, voteRequest(1));
    takeEffects(node);
    deliver(node, C, voteRequest(1));
    deliver(node, A, voteRequest(1));
    expect(takeEffects(node)).toEqual(['vote 1 no to C', 'vote 1 yes to A']);
  });

  it('is given once per term, also across a restart', () => {
    const before = startCore();
    deliver(before, A, voteRequest(1));
    const node = restarted(before);
    takeEffects(node);
    deliver(node, C, voteRequest(1));
    deliver(node, A, voteRequest(1));
    expect(takeEffects(node)).toEqual(['vote 1 no to C', 'vote 1 yes to A']);
  });

  it('goes to no other candidate if it went to itself, also across a restart', () => {
    const before = startCore();
    passTime(before, 2000, 'election');
    deliver(before, C, vote(1, true, true));
    for (const node of [before, restarted(before)]) {
      takeEffects(node);
      deliver(node, A, voteRequest(1));
      expect(takeEffects(node)).toEqual(['vote 1 no to A']);
    }
  });

  it('is refused for an earlier term', () => {
    const node = startCore();
    deliver(node, A, voteRequest(3));
    takeEffects(node);
    deliver(node, C, voteRequest(2));
    expect(takeEffects(node)).toEqual(['vote 3 no to C']);
  });

  it.each([
    ['a later last term, shorter', 3, 1, 'yes'],
    ['the same end', 2, 2, 'yes'],
    ['the same term, longer', 2, 9, 'yes'],
    ['the same term, shorter', 2, 1, 'no'],
    ['an earlier term, longer', 1, 9, 'no'],
  ] as const)('for a log with %s (5.4.1)', (_, logTerm, lastHeight, answer) => {
    const node = startCore();
    const Y = blockBy(A, 2, X);
    replicate(node, A, 2, [X, Y]);
    passTime(node, 1000);
    takeEffects(node);
    deliver(node, C, voteRequest(9, logTerm, lastHeight));
    expect(takeMessages(node)).toEqual([`vote 9 ${answer} to C`]);
  });

  it('is refused to a candidate whose log ends below the final height here, whatever its term', () => {
    const node = startCore({ head: X });
    takeEffects(node);
    deliver(node, C, voteRequest(9, 8, 0));
    expect(takeMessages(node)).toEqual(['vote 9 no to C']);
  });

  it('is refused, without taking over the term, while a leader is heard: removed servers do not disrupt (thesis 4.2.3)', () => {
    const node = startCore();
    deliver(node, A, append(1, []));
    passTime(node, 500);
    takeEffects(node);
    deliver(node, C, voteRequest(8));
    expect(takeEffects(node)).toEqual([]);
    expect(node.core.status()).toMatchObject({ view: 1, leader: A });
  });

  it('is given while a leader is heard if that leader requested the election (thesis 3.10)', () => {
    const node = startCore();
    deliver(node, A, append(1, []));
    takeEffects(node);
    deliver(node, C, voteRequest(2, 0, 0, true));
    expect(takeEffects(node)).toEqual(['persist 2 C [] +', 'vote 2 yes to C']);
  });

  it('is neither given to nor counted from a server that is no validator', () => {
    const node = startCore();
    takeEffects(node);
    deliver(node, D, voteRequest(4));
    deliver(node, D, append(4, [], genesis, true));
    expect(takeEffects(node)).toEqual([]);
    expect(node.core.status().view).toBe(0);
    passTime(node, 2000, 'election');
    deliver(node, D, vote(1, true, true));
    expect(node.core.status().phase).toBe('pre-candidate');
  });
});

describe('a candidate', () => {
  it('needs a majority, and counts no server twice and no votes of another term or stage', () => {
    const node = startCore({ validators: FIVE });
    passTime(node, 2000, 'election');
    for (const key of [A, A]) deliver(node, key, vote(1, true, true));
    deliver(node, C, vote(1));
    deliver(node, C, vote(2, true, true));
    expect(node.core.status().phase).toBe('pre-candidate');
    deliver(node, C, vote(1, true, true));
    expect(node.core.status().phase).toBe('candidate');
    for (const key of [A, A]) deliver(node, key, vote(1));
    deliver(node, C, vote(1, true, true));
    deliver(node, C, vote(1, false));
    expect(node.core.status().phase).toBe('candidate');
    deliver(node, D, vote(1));
    expect(node.core.status().phase).toBe('leader');
  });

  it('counts votes by power', () => {
    const validators = [
      { key: A, power: 3 },
      { key: B, power: 1 },
      { key: C, power: 1 },
    ];
    const node = startCore({ validators });
    passTime(node, 2000, 'election');
    deliver(node, C, vote(1, true, true));
    expect(node.core.status().phase).toBe('pre-candidate');
    deliver(node, A, vote(1, true, true));
    expect(node.core.status().phase).toBe('candidate');
  });

  it('follows a leader of its own term or a later one (5.2)', () => {
    for (const term of [1, 3]) {
      const node = startCore();
      passTime(node, 2000, 'election');
      deliver(node, C, vote(1, true, true));
      deliver(node, A, append(term, [], genesis, true));
      expect(node.core.status()).toMatchObject({ phase: 'follower', leader: A, view: term });
      deliver(node, C, vote(1));
      expect(node.core.status().phase).toBe('follower');
    }
  });

  it('does not wait if it is a majority alone: it leads at once, also after a restart', () => {
    const before = startCore({ validators: setOf(B) });
    expect(takeEffects(before)).toContain('persist 1 B [] +');
    expect(before.core.status().phase).toBe('leader');
    const node = restarted(before, { validators: setOf(B) });
    expect(node.core.status()).toMatchObject({ phase: 'leader', view: 2 });
  });
});

describe('a leader', () => {
  it('steps down after two base timeouts without contact to a majority (thesis 6.2)', () => {
    const node = startCore();
    elect(node);
    passTime(node, 1900);
    deliver(node, C, { type: 'append-reply', term: 1, height: 0 });
    passTime(node, 1900, 'beat');
    expect(node.core.status().phase).toBe('leader');
    passTime(node, 100, 'beat');
    expect(node.core.status()).toMatchObject({ phase: 'follower', leader: null, view: 1 });
    expect(delayOf(node, 'election')).toBeGreaterThanOrEqual(1000);
  });

  it('counts only replies to itself as contact', () => {
    const node = startCore();
    elect(node);
    passTime(node, 1900);
    deliver(node, C, preVote(2));
    deliver(node, C, { type: 'append-reply', term: 0, height: 0 });
    passTime(node, 100, 'beat');
    expect(node.core.status().phase).toBe('follower');
  });

  it('steps down when a reply shows a later term (5.1)', () => {
    const node = startCore();
    elect(node);
    takeEffects(node);
    deliver(node, C, { type: 'append-reply', term: 4, height: 0 });
    expect(takeEffects(node)).toEqual(['persist 4 - [] +', 'cancel']);
    expect(node.core.status()).toMatchObject({ phase: 'follower', view: 4 });
  });

  it('learns from the reply to its heartbeat that its term is over', () => {
    const node = startCore();
    deliver(node, C, append(3, []));
    takeEffects(node);
    deliver(node, A, append(2, [], genesis, true));
    expect(takeEffects(node)).toEqual(['reply 3 at 0 to A']);
    expect(node.core.status().leader).toBe(C);
  });

  it('is followed only if it is the first in its term', () => {
    const node = startCore();
    deliver(node, C, append(3, []));
    takeEffects(node);
    deliver(node, A, append(3, [], genesis, true));
    expect(takeEffects(node)).toEqual([]);
    expect(node.core.status().leader).toBe(C);
  });

  it('names a successor, which campaigns at once, but only at the request of its own leader (thesis 3.10)', () => {
    const node = startCore();
    deliver(node, A, append(2, []));
    takeEffects(node);
    deliver(node, C, { type: 'timeout-now', term: 2 });
    deliver(node, A, { type: 'timeout-now', term: 1 });
    expect(takeEffects(node)).toEqual([]);
    deliver(node, A, { type: 'timeout-now', term: 2 });
    expect(takeEffects(node)).toEqual(['persist 3 B [] +', 'vote-request 3 (0 0) transfer']);
  });
});

describe('a campaign', () => {
  it('ends when another block becomes final in place of its log: the votes were for that log', () => {
    const node = startCore();
    replicate(node, A, 1, [X]);
    const other = blockBy(C, 2);
    passTime(node, 2000, 'election');
    deliver(node, C, vote(2, true, true));
    expect(node.core.status().phase).toBe('candidate');
    apply(node, other);
    expect(node.core.status()).toMatchObject({ phase: 'follower', view: 2, height: 2 });
    deliver(node, C, vote(2));
    expect(node.core.status().phase).toBe('follower');
  });
});

describe('a leader that the host suspects', () => {
  function suspecting(self: typeof A, validator = A, silentMs = 0) {
    const node = startCore({ self, validators: FIVE });
    deliver(node, A, append(1, []));
    node.now += silentMs;
    takeEffects(node);
    feed(node, { type: 'suspected', validator });
    return node;
  }

  it('is challenged early by the next two servers, one after the other', () => {
    expect([B, C, D].map(self => delayOf(suspecting(self), 'election'))).toEqual([50, 550, undefined]);
    expect(delayOf(suspecting(C, B), 'election')).toBeUndefined();
  });

  it('is not challenged later than without the suspicion', () => {
    const { timers, now } = suspecting(C, B);
    expect(delayOf(suspecting(C, A, timers.get('election')! - now - 1), 'election')).toBeUndefined();
  });

  it('no longer keeps servers from voting, until it is heard again', () => {
    const node = suspecting(C);
    deliver(node, B, preVote(2));
    deliver(node, A, append(1, []));
    expect(delayOf(node, 'election')).toBeGreaterThanOrEqual(1000);
    deliver(node, B, preVote(2));
    expect(takeMessages(node)).toEqual(['pre-vote 2 yes to B', 'pre-vote 1 no to B']);
  });
});

import { describe, expect, it } from 'vitest';
import {
  A,
  apply,
  B,
  blockBy,
  C,
  D,
  deliver,
  FOUR,
  feed,
  genesis,
  justify,
  passTime,
  proposal,
  roundChange,
  signatures,
  startCore,
  takeMessages,
  viewTimer,
  vote,
} from '../bft/harness.ts';

const block = blockBy(A);

describe('leaders that are absent', () => {
  it('a leader that missed its turn is skipped when its block is due, until it is heard again', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    const second = blockBy(D);
    apply(node, second);
    feed(node, { type: 'work', since: node.now });
    expect(node.core.status().leader).toBe(A);
    expect(viewTimer(node)).toBe('timer view 20');
    deliver(node, A, vote('prepare', blockBy(A, 0, second)));
    expect(viewTimer(node)).toBe('timer view 1020');
  });

  it('such a leader is waited for when it reports a new height close to the head', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    let head = blockBy(D);
    // Two timeouts are a hundred block intervals.
    while (head.header.height < 102) head = blockBy(D, 0, head);
    apply(node, head);
    feed(node, { type: 'work', since: node.now });
    const report = (height: number) => deliver(node, A, { type: 'status-request', height, nonce: 1, time: node.now });
    report(1);
    expect(viewTimer(node)).toBe('timer view 20');
    report(2);
    expect(viewTimer(node)).toBe('timer view 1020');
    report(head.header.height - 1);
    passTime(node, 1_020, 'view');
    apply(node, blockBy(D, 0, head));
    report(head.header.height - 1);
    expect(viewTimer(node)).toBe('timer view 20');
  });

  it('such a leader is also skipped in a later view, once a quorum is there', () => {
    const node = startCore({ self: D });
    const reachView = (view: number, height: number) => {
      deliver(node, C, { type: 'round-change', height, view, prepared: null });
      deliver(node, A, { type: 'round-change', height, view, prepared: null });
    };
    passTime(node, 11_000, 'view');
    reachView(1, 1);
    expect(viewTimer(node)).toBe('timer view 2000');
    passTime(node, 2_000, 'view');
    apply(node, blockBy(D));
    passTime(node, 11_000, 'view');
    expect(node.core.status()).toMatchObject({ view: 1, leader: B, phase: 'view-change' });
    reachView(1, 2);
    expect(viewTimer(node)).toBe('timer view 0');
  });

  it('so is a leader that the host suspects, unless it has proposed', () => {
    const node = startCore();
    feed(node, { type: 'work', since: node.now });
    feed(node, { type: 'suspected', validator: C });
    expect(viewTimer(node)).toBe('timer view 1020');
    feed(node, { type: 'suspected', validator: A });
    expect(viewTimer(node)).toBe('timer view 20');
    deliver(node, A, proposal(block));
    feed(node, { type: 'suspected', validator: A });
    expect(viewTimer(node)).toBe('timer view 1000');
  });

  it('a suspected leader that connects again is waited for, unless it has missed a turn', () => {
    const node = startCore();
    feed(node, { type: 'work', since: node.now });
    feed(node, { type: 'suspected', validator: A });
    feed(node, { type: 'connected', validator: A });
    expect(viewTimer(node)).toBe('timer view 1020');
    feed(node, { type: 'suspected', validator: A });
    passTime(node, 20, 'view');
    feed(node, { type: 'connected', validator: A });
    apply(node, blockBy(D));
    expect(viewTimer(node)).toBe('timer view 20');
  });

  it('replayed messages of a dead leader neither extend its timeout nor hide that it is missing', () => {
    const node = startCore();
    const old = [vote('prepare', block), vote('commit', block), roundChange(1)];
    for (const message of old) deliver(node, A, message);
    let head = block;
    for (let height = 1; height <= 4; height++) {
      apply(node, head);
      head = blockBy(D, 0, head);
      for (const message of old) deliver(node, A, message);
      for (const key of [C, D]) deliver(node, key, vote('prepare', head));
    }
    expect(node.core.status().missing).toEqual([A]);
    expect(node.core.status().leader).toBe(A);
    passTime(node, 11_000, 'view');
    apply(node, head);
    apply(node, blockBy(D, 0, head));
    feed(node, { type: 'work', since: node.now });
    for (const message of old) deliver(node, A, message);
    expect(viewTimer(node)).toBe('timer view 20');
  });

  it('one that restarts far behind is not waited for because of what it sends about its old height', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    let head = blockBy(D);
    while (head.header.height < 200) head = blockBy(D, 0, head);
    apply(node, head);
    feed(node, { type: 'work', since: node.now });
    for (const message of [proposal(block), vote('prepare', block), roundChange(1)]) deliver(node, A, message);
    expect(viewTimer(node)).toBe('timer view 20');
  });
});

describe('leaders that vote, but are late', () => {
  const [SKIPPED, AWAITED] = ['timer view 20', 'timer view 1020'];
  const MINUTE_STARTS = 1_020_000;

  /** A core with work, at which all validators have voted for each block. A leads after a block of D. */
  function startScript(self = B, validators = FOUR, params = {}) {
    const node = startCore({ self, validators, params, now: MINUTE_STARTS });
    let head = genesis;
    feed(node, { type: 'work', since: node.now });
    function finalise(proposer = D): void {
      head = blockBy(proposer, 0, head);
      apply(node, head, validators);
      for (const key of [A, B, C, D]) deliver(node, key, vote('commit', head, 1));
    }
    function timeOut(turns: number, proposer = D): void {
      for (let i = 0; i < turns; i++) {
        passTime(node, 1_020, 'view');
        finalise(proposer);
      }
    }
    function followOthers(afterMs: number): void {
      passTime(node, afterMs);
      for (const key of [C, D]) deliver(node, key, roundChange(1, null, head.header.height + 1));
    }
    return { node, finalise, timeOut, followOthers, nextBlock: () => blockBy(A, 0, head) };
  }

  it('are skipped after three lost turns', () => {
    const { node, timeOut } = startScript();
    timeOut(2);
    expect(viewTimer(node)).toBe(AWAITED);
    expect(node.core.status().late).toEqual([]);
    timeOut(1);
    expect(viewTimer(node)).toBe(SKIPPED);
    expect(node.core.status().late).toEqual([A]);
  });

  it('even if a proposal arrives, whose block may take much longer', () => {
    const { node, timeOut, nextBlock } = startScript();
    timeOut(3);
    deliver(node, A, proposal(nextBlock()));
    expect(viewTimer(node)).toBe('timer view 0');
  });

  it.each([500, 10])(
    'are tried again in the next minute, until a turn began in it on all nodes (drift %i)',
    driftMs => {
      const { node, timeOut, finalise } = startScript(B, FOUR, { driftMs });
      timeOut(3);
      node.now = MINUTE_STARTS + 59_000;
      finalise();
      expect(viewTimer(node)).toBe(SKIPPED);
      node.now = MINUTE_STARTS + 60_900;
      finalise();
      expect(viewTimer(node)).toBe(AWAITED);
      timeOut(1);
      expect(viewTimer(node)).toBe(AWAITED);
      timeOut(1);
      expect(viewTimer(node)).toBe(SKIPPED);
    },
  );

  it('start afresh when a block of theirs is final', () => {
    const { node, timeOut, finalise } = startScript();
    timeOut(3);
    finalise(A);
    finalise();
    timeOut(2);
    expect(viewTimer(node)).toBe(AWAITED);
  });

  it.each([
    [1_000, SKIPPED],
    [400, AWAITED],
  ])('if the others leave each of three turns first, after %i ms: %s', (afterMs, expected) => {
    const { node, finalise, followOthers } = startScript();
    for (let i = 0; i < 3; i++) {
      followOthers(afterMs);
      finalise();
    }
    expect(viewTimer(node)).toBe(expected);
  });

  it('do not lose turns in which they were not waited for, however late the timer fires', () => {
    const { node, timeOut } = startScript();
    for (let i = 0; i < 3; i++) {
      feed(node, { type: 'suspected', validator: A });
      timeOut(1);
    }
    expect(viewTimer(node)).toBe(AWAITED);
  });

  it('nor turns that a quorum never reached', () => {
    const { node, finalise, nextBlock } = startScript();
    for (let i = 0; i < 3; i++) {
      finalise(C);
      passTime(node, 1_020, 'view');
      const { header } = nextBlock();
      const changes = new Map([A, C, D].map(key => [key, null]));
      deliver(node, C, proposal(nextBlock(), 3, justify(3, changes, [], header.height)));
      expect(node.core.status().view).toBe(3);
    }
    expect(node.core.status().late).not.toContain(A);
  });

  it('start afresh when they return to the validator set', () => {
    const { node, timeOut, nextBlock } = startScript();
    timeOut(3);
    const without = blockBy(D, 0, nextBlock());
    apply(node, without, FOUR.slice(1));
    apply(node, blockBy(D, 0, without));
    expect(node.core.status().late).toEqual([]);
  });

  it('are waited for if a quorum needs them, because another validator is down', () => {
    const { node, timeOut } = startScript();
    timeOut(3);
    feed(node, { type: 'suspected', validator: C });
    expect(viewTimer(node)).toBe(AWAITED);
  });

  it('or because of their power', () => {
    const { node, timeOut } = startScript(B, FOUR.with(0, { key: A, power: 2 }));
    timeOut(3);
    expect(viewTimer(node)).toBe(AWAITED);
  });

  it('or because another is late too', () => {
    const { node, timeOut, finalise } = startScript();
    timeOut(3);
    finalise(B);
    timeOut(3, B);
    expect(viewTimer(node)).toBe(AWAITED);
  });

  it('are waited for at a height where a leader that was trusted has failed', () => {
    const { node, timeOut, finalise, followOthers } = startScript();
    timeOut(3);
    finalise(C);
    followOthers(1_000);
    expect(node.core.status().leader).toBe(A);
    expect(viewTimer(node)).toBe('timer view 2000');
  });

  it('do not give up their own turns', () => {
    const { node, timeOut } = startScript(A);
    timeOut(3);
    expect(viewTimer(node)).toBe(AWAITED);
  });
});

describe('a leader that may lack the last block', () => {
  const decision = {
    ...({ type: 'decision', height: 1, view: 0, block: block.id } as const),
    signatures: signatures('commit', block, 0, [A, C, D]),
  };

  /** C has decided a block of A, and waits for B to propose. */
  function startWaiting() {
    const node = startCore({ self: C });
    node.names.set(block.id, 'first');
    deliver(node, D, decision);
    apply(node, block);
    passTime(node, 5_000);
    feed(node, { type: 'work', since: node.now });
    takeMessages(node);
    return node;
  }

  it('is sent its decision once, a quarter of a timeout after the proposal was due', () => {
    const node = startWaiting();
    expect(node.timers.get('reminder')).toBe(node.now + 250);
    passTime(node, 250, 'reminder');
    expect(takeMessages(node)).toEqual(['decision first in 0 to B']);
    expect(node.timers.has('reminder')).toBe(false);
  });

  it('even if a replayed request has used up its answers', () => {
    const node = startWaiting();
    passTime(node, 200);
    deliver(node, B, { type: 'status-request', height: 0, nonce: 1, time: 0 });
    passTime(node, 50, 'reminder');
    expect(takeMessages(node)).toEqual(['status 1 to B', 'decision first in 0 to B']);
  });

  it('asks a leader that has proposed another block to it last', () => {
    const node = startCore();
    node.names.set(block.id, 'first');
    deliver(node, A, proposal(blockBy(A, 1)));
    deliver(node, D, decision);
    expect(takeMessages(node).at(-1)).toBe('fetch first from CDA');
  });

  it('is not sent it once it has proposed', () => {
    const node = startWaiting();
    deliver(node, B, proposal(blockBy(B, 0, block)));
    expect(node.timers.has('reminder')).toBe(false);
  });
});

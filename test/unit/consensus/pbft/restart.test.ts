import { describe, expect, it } from 'vitest';
import { emptyRecords } from '../../../simulation/records.ts';
import {
  A,
  apply,
  B,
  blockBy,
  C,
  type CoreHarness,
  D,
  deliver,
  FOUR,
  feed,
  genesis,
  passTime,
  proposal,
  receiveBlock,
  reportVerdict,
  roundChange,
  signatures,
  startCore,
  takeEffects,
  takeMessages,
  vote,
} from '../bft/harness.ts';

const block = blockBy(A);
const other = blockBy(A, 1);
const prepares = signatures('prepare', block, 0, [A, C, D]);

/** Restarts the validator with what was durable before a crash. */
function restarted(node: CoreHarness, head = genesis): CoreHarness {
  const next = startCore({ self: node.self, disk: node.disk, now: node.now + 100, head });
  for (const [id, name] of node.names) next.names.set(id, name);
  for (const [id, header] of node.headers) next.headers.set(id, header);
  return next;
}

describe('commitments from before a crash', () => {
  it('sends its prepare again, and prepares no other block in that view', () => {
    const before = startCore();
    receiveBlock(before, block, 'X');
    deliver(before, A, proposal(block));
    reportVerdict(before, block);
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['prepare X in 0', 'validate X']);
    receiveBlock(node, other, 'Y');
    deliver(node, A, proposal(other));
    reportVerdict(node, other);
    expect(takeMessages(node)).toEqual([]);
    for (const key of [A, C]) deliver(node, key, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['commit X in 0']);
  });

  it('sends its commit again, and names the prepared block in its round change', () => {
    const before = startCore();
    receiveBlock(before, block, 'X');
    deliver(before, A, proposal(block));
    reportVerdict(before, block);
    for (const key of [A, C]) deliver(before, key, vote('prepare', block));
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['prepare X in 0', 'commit X in 0', 'validate X']);
    passTime(node, 1000, 'view');
    expect(takeMessages(node)).toEqual(['round-change to 1, prepared X in 0']);
  });

  it('sends its round change again, and votes in no earlier view', () => {
    const before = startCore();
    passTime(before, 11_000, 'view');
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['round-change to 1']);
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    expect(takeMessages(node)).toEqual([]);
    expect(node.core.status().view).toBe(1);
  });

  it('does not run the timer of a view that no quorum has reached', () => {
    const before = startCore();
    passTime(before, 11_000, 'view');
    const node = restarted(before);
    expect(takeEffects(node, true).filter(line => line.startsWith('timer view'))).toEqual([]);
    for (const key of [C, D]) deliver(node, key, roundChange(1));
    expect(takeEffects(node, true)).toContain('timer view 2000');
  });

  it('sends its proposal again with the justification, and makes no other in that view', () => {
    const mine = blockBy(B);
    const before = startCore();
    for (const key of [C, D]) deliver(before, key, roundChange(1));
    before.headers.set(mine.id, mine.header);
    before.names.set(mine.id, 'X');
    feed(before, { type: 'built', job: '1/1', block: mine });
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['proposal X in 1', 'prepare X in 1', 'validate X']);
    feed(node, { type: 'built', job: '1/1', block: blockBy(B, 1) });
    for (const key of [C, D]) deliver(node, key, roundChange(1));
    passTime(node, 10, 'propose');
    expect(takeMessages(node)).toEqual([]);
  });

  it('builds a new block if the earlier one was not durable', () => {
    const before = startCore({ self: A });
    feed(before, { type: 'work', since: before.now });
    passTime(before, 20, 'propose');
    const node = restarted(before);
    expect(takeMessages(node)).toEqual([]);
    feed(node, { type: 'work', since: before.now });
    passTime(node, 20, 'propose');
    expect(takeMessages(node)).toEqual(['build 1/0']);
  });

  it('sends the proposal of a repeated block again even if the block itself is missing', () => {
    const before = startCore();
    before.names.set(block.id, 'X');
    const prepared = { view: 0, block: block.id, signatures: prepares };
    deliver(before, C, { type: 'round-change', height: 1, view: 1, prepared });
    deliver(before, D, roundChange(1));
    const node = restarted(before);
    expect(takeMessages(node)).toEqual(['proposal X in 1', 'fetch X from ACD']);
  });

  it('votes freely after a decided height, and still sends the decision to peers that missed it', () => {
    const before = startCore();
    receiveBlock(before, block, 'X');
    deliver(before, A, proposal(block));
    reportVerdict(before, block);
    for (const type of ['prepare', 'commit'] as const)
      for (const key of [A, C]) deliver(before, key, vote(type, block));
    apply(before, block);
    passTime(before, 11_000, 'view');
    const node = restarted(before, block);
    expect(takeMessages(node)).toEqual(['round-change to 1']);
    passTime(node, 5000);
    deliver(node, D, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['decision X in 0 to D']);
  });

  it('does not vote while the ledger is behind the height of its last votes', () => {
    const before = startCore();
    apply(before, block);
    receiveBlock(before, blockBy(B, 0, block), 'Y');
    passTime(before, 11_000, 'view');
    const node = restarted(before);
    expect(node.core.status()).toMatchObject({ height: 1, voting: false, votesFrom: 2 });
    apply(node, block);
    expect(node.core.status()).toMatchObject({ height: 2, view: 1, voting: true });
    expect(node.core.status()).not.toHaveProperty('votesFrom');
  });

  describe('if the ledger lacks the block below its last votes, as that of a standby may', () => {
    const second = blockBy(B, 0, block);

    /** Decides `second`, votes at the next height, and restarts at `head`. */
    function restartedAt(head: typeof block): CoreHarness {
      const before = startCore();
      apply(before, block);
      receiveBlock(before, second, 'Y');
      for (const key of [A, C, D]) deliver(before, key, vote('commit', second));
      reportVerdict(before, second);
      apply(before, second);
      passTime(before, 11_000, 'view');
      return restarted(before, head);
    }

    it.each([1, 2])('decides it by the recorded commits, and passes them on: %i behind', behind => {
      const node = restartedAt(behind === 1 ? block : genesis);
      if (behind === 2) apply(node, block);
      expect(takeMessages(node)).toEqual(['fetch Y from ACD']);
      deliver(node, C, roundChange(1, null, 2));
      expect(takeMessages(node)).toEqual(['decision Y in 0 to C']);
      receiveBlock(node, second, 'Y');
      reportVerdict(node, second);
      expect(takeMessages(node)).toEqual(['validate Y', 'adopt Y at 2 by 0,2,3']);
      apply(node, second);
      expect(node.core.status()).toMatchObject({ height: 3, view: 1, voting: true });
    });

    it('ignores commits of validators that a succession has left out', () => {
      const node = restartedAt(genesis);
      apply(node, blockBy(A, 1), FOUR.slice(0, 2));
      expect(takeMessages(node)).toEqual([]);
      expect(node.core.status()).toMatchObject({ height: 2, phase: 'waiting', voting: false });
    });
  });

  it('reports the final height at its last vote, even if the ledger has lost blocks since', () => {
    const node = startCore({ disk: { records: new Map(emptyRecords('pbft', 8)), blocks: new Map() } });
    takeEffects(node);
    deliver(node, A, { type: 'status-request', height: 0, nonce: 5, time: node.now });
    expect(takeEffects(node)).toEqual(['status 7 to A']);
  });

  it('sends its earlier proposal again, and no other, when the ledger returns to that height', () => {
    const mine = blockBy(B, 0, block);
    const before = startCore();
    apply(before, block);
    feed(before, { type: 'work', since: before.now });
    passTime(before, 20, 'propose');
    before.headers.set(mine.id, mine.header);
    before.names.set(mine.id, 'X');
    feed(before, { type: 'built', job: '2/0', block: mine });
    const node = restarted(before);
    apply(node, block);
    feed(node, { type: 'work', since: node.now });
    passTime(node, 20, 'propose');
    expect(takeMessages(node)).toEqual(['proposal X in 0', 'prepare X in 0', 'validate X']);
    reportVerdict(node, mine);
    for (const type of ['prepare', 'commit'] as const) for (const key of [A, C]) deliver(node, key, vote(type, mine));
    expect(takeMessages(node).at(-1)).toMatch('adopt X at 2 by');
  });
});

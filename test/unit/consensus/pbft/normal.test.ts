import { describe, expect, it } from 'vitest';
import type { Message } from '../../../../consensus/bft/messages.ts';
import { pbft } from '../../../../consensus/pbft/core.ts';
import { CHAIN_ID } from '../../../simulation/stub-blocks.ts';
import { keyOf } from '../../../simulation/stub-keys.ts';
import { PARAMS } from '../../../simulation/world.ts';
import {
  A,
  apply,
  B,
  blockBy,
  C,
  D,
  deliver,
  feed,
  genesis,
  passTime,
  preparedBy,
  proposal,
  receiveBlock,
  reportVerdict,
  roundChange,
  startCore,
  takeEffects,
  takeMessages,
  vote,
} from '../bft/harness.ts';

const block = blockBy(A);

/** Returns B after it has accepted A's proposal of `block` and prepared it. */
function preparedScript() {
  const node = startCore();
  receiveBlock(node, block, 'X');
  deliver(node, A, proposal(block));
  reportVerdict(node, block);
  takeEffects(node);
  return node;
}

describe('PBFT 4.2, the normal case', () => {
  it('a backup takes a block through the three phases with two syncs', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    expect(takeMessages(node)).toEqual(['validate X']);
    reportVerdict(node, block);
    expect(takeEffects(node)).toEqual(['persist X', 'prepare X in 0']);
    deliver(node, A, vote('prepare', block));
    expect(takeEffects(node)).toEqual([]);
    deliver(node, C, vote('prepare', block));
    expect(takeEffects(node)).toEqual(['persist', 'commit X in 0']);
    deliver(node, A, vote('commit', block));
    deliver(node, C, vote('commit', block));
    expect(takeEffects(node)).toEqual(['adopt X at 1 by 0,1,2']);
    apply(node, block);
    expect(takeEffects(node)).toEqual([]);
    expect(node.core.status()).toMatchObject({ height: 2, view: 0, phase: 'waiting', leader: B });
  });

  it('a leader builds as soon as a transaction waits, publishes the block and proposes it, with two syncs', () => {
    const node = startCore({ self: A });
    takeEffects(node);
    feed(node, { type: 'work', since: node.now });
    expect(takeEffects(node)).toEqual([]);
    passTime(node, 20, 'propose');
    expect(takeEffects(node)).toEqual(['build 1/0']);
    node.headers.set(block.id, block.header);
    node.names.set(block.id, 'X');
    feed(node, { type: 'built', job: '1/0', block });
    expect(takeEffects(node)).toEqual(['persist X', 'publish X', 'proposal X in 0', 'prepare X in 0']);
    deliver(node, B, vote('prepare', block));
    deliver(node, C, vote('prepare', block));
    expect(takeEffects(node)).toEqual(['persist', 'commit X in 0']);
  });

  it('a validator still votes for a block that is already decided: only this node may have received all commits', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    for (const key of [A, C]) deliver(node, key, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['validate X']);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['prepare X in 0', 'adopt X at 1 by 0,2,3', 'commit X in 0']);
  });

  it('a validator does not vote for a block once another one is decided', () => {
    const node = startCore();
    const other = blockBy(A, 1);
    receiveBlock(node, other, 'Y');
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(other));
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    reportVerdict(node, other);
    expect(takeMessages(node)).toEqual(['validate Y', 'validate X']);
  });

  it('a single validator decides alone', () => {
    const validators = [{ key: A, power: 3 }];
    const node = startCore({ self: A, validators });
    takeEffects(node);
    passTime(node, 5000);
    feed(node, { type: 'work', since: node.now });
    node.headers.set(block.id, block.header);
    node.names.set(block.id, 'X');
    feed(node, { type: 'built', job: '1/0', block });
    expect(takeMessages(node)).toEqual([
      'build 1/0',
      'publish X',
      'proposal X in 0',
      'prepare X in 0',
      'commit X in 0',
      'adopt X at 1 by 0',
    ]);
  });

  it('an observer sends nothing and adopts what the commits of others decide', () => {
    const node = startCore({ self: null });
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    reportVerdict(node, block);
    for (const key of [A, B, C]) deliver(node, key, vote('prepare', block));
    for (const key of [A, B, C]) deliver(node, key, vote('commit', block));
    expect(takeEffects(node)).toEqual(['validate X', 'adopt X at 1 by 0,1,2']);
  });

  it('events may arrive in any order: votes, then proposal, then block', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    for (const key of [A, C]) deliver(node, key, vote('prepare', block));
    deliver(node, A, proposal(block));
    expect(takeMessages(node)).toEqual(['fetch X from AC']);
    receiveBlock(node, block);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 0', 'commit X in 0']);
  });
});

describe('PBFT 4.2, rejected messages', () => {
  it('does not prepare a proposal of a validator that does not lead', () => {
    const node = startCore();
    receiveBlock(node, blockBy(C));
    deliver(node, C, proposal(blockBy(C)));
    expect(takeMessages(node)).toEqual([]);
  });

  it('a fresh block must be built by the leader of its view, extend the head, and have an empty seal', () => {
    const seal = {
      ...block,
      id: keyOf(5).slice(2) as typeof block.id,
      header: { ...block.header, seal: Uint8Array.of(1) },
    };
    const orphan = blockBy(A, 0, { ...genesis, id: blockBy(D).id });
    const high = { ...block, header: { ...block.header, height: 2 } };
    for (const bad of [blockBy(C), seal, orphan]) {
      const node = startCore();
      receiveBlock(node, bad, 'bad');
      deliver(node, A, proposal(bad));
      expect(takeMessages(node)).toEqual(['round-change to 1']);
    }
    const node = startCore();
    receiveBlock(node, high, 'bad');
    deliver(node, A, proposal(block));
    expect(takeMessages(node)).toEqual(['round-change to 1']);
  });

  it('an invalid block gets no vote and ends the view at once', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    reportVerdict(node, block, false);
    expect(takeMessages(node)).toEqual(['validate X', 'round-change to 1']);
  });

  it('a second proposal in one view is reported and otherwise ignored', () => {
    const node = preparedScript();
    receiveBlock(node, blockBy(A, 1), 'Y');
    deliver(node, A, proposal(blockBy(A, 1)));
    reportVerdict(node, blockBy(A, 1));
    expect(takeMessages(node)).toEqual(['report A proposal in view 0']);
  });

  it('a commit needs a quorum of prepares: two of four are too few, even if one arrives twice', () => {
    const node = preparedScript();
    deliver(node, A, vote('prepare', block));
    deliver(node, A, vote('prepare', block));
    expect(takeMessages(node)).toEqual([]);
  });

  it('prepares for another block or from a non-validator do not count', () => {
    const node = preparedScript();
    deliver(node, A, vote('prepare', block));
    deliver(node, C, vote('prepare', blockBy(A, 1)));
    deliver(node, keyOf(9), vote('prepare', block));
    expect(takeMessages(node)).toEqual([]);
  });

  it('a validator commits only after its own prepare: a quorum of others is not enough', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    for (const key of [A, C, D]) deliver(node, key, vote('prepare', block));
    deliver(node, A, proposal(block));
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('a decision needs a quorum of commits in one view: two in view 0 and one in view 1 are not enough', () => {
    const node = preparedScript();
    deliver(node, A, vote('commit', block));
    deliver(node, C, vote('commit', block));
    deliver(node, D, vote('commit', block, 1));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, C, vote('prepare', block));
    deliver(node, A, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['commit X in 0', 'adopt X at 1 by 0,1,2']);
  });

  it('votes count by power: three light validators do not outvote the heavy one', () => {
    const validators = [A, B, C, D].map((key, i) => ({ key, power: i === 3 ? 6 : 1 }));
    const node = startCore({ validators });
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    reportVerdict(node, block, true, validators);
    for (const key of [A, C]) deliver(node, key, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 0']);
    deliver(node, D, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['commit X in 0']);
  });
});

describe('a decided block', () => {
  it('is fetched from its voters if it is not here, from a silent leader last, and adopted once', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    expect(takeMessages(node)).toEqual(['fetch X from CDA']);
    receiveBlock(node, block);
    expect(takeMessages(node)).toEqual(['validate X']);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['adopt X at 1 by 0,2,3']);
    receiveBlock(node, block);
    deliver(node, A, vote('commit', block));
    expect(takeMessages(node)).toEqual([]);
  });

  it('that is invalid here stops the node, because validators execute differently', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    expect(() => reportVerdict(node, block, false)).toThrow('invalid here at height 1');
  });

  it('that does not extend this ledger stops the node', () => {
    const orphan = blockBy(A, 0, { ...genesis, id: block.id });
    const node = startCore();
    receiveBlock(node, orphan);
    for (const key of [A, C]) deliver(node, key, vote('commit', orphan));
    expect(() => deliver(node, D, vote('commit', orphan))).toThrow('does not extend');
  });

  it('that differs from the one that the ledger adopted stops the node', () => {
    const node = preparedScript();
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    expect(() => apply(node, blockBy(A, 1))).toThrow('a different block');
  });
});

describe('equivocation', () => {
  it.each(['prepare', 'commit'] as const)(
    'two different %ss of one validator in one view are reported once, and the first counts',
    type => {
      const node = preparedScript();
      const other = blockBy(A, 1);
      deliver(node, C, vote(type, block));
      deliver(node, C, vote(type, other));
      deliver(node, C, vote(type, other));
      deliver(node, C, vote(type, blockBy(A, 2)));
      expect(takeMessages(node)).toEqual([`report C ${type} in view 0`]);
      expect(node.core.status().equivocations).toBe(1);
      deliver(node, C, vote(type, other, 1));
      expect(takeMessages(node)).toEqual([]);
      // Further views must not produce further reports, which would fill the host's memory and log.
      for (let view = 2; view < 50; view++) for (const each of [block, other]) deliver(node, C, vote(type, each, view));
      expect(takeMessages(node)).toEqual([]);
      expect(node.core.status().equivocations).toBe(1);
    },
  );
});

describe('time', () => {
  it('a fresh block with a timestamp beyond the drift gets its vote when its time has come', () => {
    const future = blockBy(A, 0, genesis, genesis.header.time + 1000 + 700);
    const node = startCore();
    receiveBlock(node, future, 'X');
    deliver(node, A, proposal(future));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 199, 'drift');
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 1, 'drift');
    reportVerdict(node, future);
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 0']);
  });

  it('a block further in the future than the longest view sets no timer', () => {
    const future = blockBy(A, 0, genesis, genesis.header.time + 2 ** 40);
    const node = startCore();
    receiveBlock(node, future, 'X');
    deliver(node, A, proposal(future));
    expect(takeEffects(node, true).filter(line => line.startsWith('timer drift'))).toEqual([]);
    expect(node.core.status().phase).toBe('pre-prepared');
  });

  it('an old timestamp is accepted: only the ledger checks that time increases', () => {
    const node = startCore({ now: 9_000_000 });
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 0']);
  });
});

describe('before the start', () => {
  it('claims of messages are null and the status says that the core is starting', () => {
    const core = pbft.create({ self: B, chainId: CHAIN_ID, params: PARAMS, seed: 1n });
    expect(core.claims(proposal(block))).toBeNull();
    expect(core.status()).toMatchObject({ phase: 'starting', voting: false });
  });
});

describe('the next height', () => {
  it('keeps votes until this height is applied, one of each type per validator', () => {
    const node = preparedScript();
    const next = blockBy(B, 0, block);
    for (const key of [A, C, D]) deliver(node, key, vote('commit', next));
    receiveBlock(node, next, 'Y');
    apply(node, block);
    expect(takeMessages(node)).toEqual(['validate Y']);
    reportVerdict(node, next);
    expect(takeMessages(node)).toEqual(['adopt Y at 2 by 0,2,3']);
  });

  it('votes for even higher heights do not replace them', () => {
    const node = preparedScript();
    const next = blockBy(B, 0, block);
    for (const key of [A, C, D]) {
      deliver(node, key, vote('commit', next));
      deliver(node, key, { type: 'commit', height: 9, view: 0, block: next.id });
    }
    apply(node, block);
    expect(takeMessages(node)).toContain(`fetch ${next.id.slice(0, 6)} from ACD`);
  });

  const next = blockBy(B, 0, block);
  const locked = preparedBy(next, 0, [A, B, C]);
  it.each<[string, Message, Message]>([
    ['proposal', proposal(next), proposal(next, 0, { roundChanges: [], prepares: [] })],
    ['round change', roundChange(2, locked, 2), roundChange(2, { ...locked, signatures: [] }, 2)],
    ['later round change', roundChange(2, null, 2), roundChange(1, null, 2)],
  ])('its %s is not replaced by a copy with changed attachments', (_, original, altered) => {
    const digestAfter = (...messages: readonly Message[]) => {
      const node = startCore({ self: C });
      for (const message of messages) deliver(node, B, message);
      apply(node, block);
      return node.core.digest();
    };
    expect(digestAfter(original, altered)).toEqual(digestAfter(original));
    expect(digestAfter(altered, original)).toEqual(digestAfter(original));
  });

  it('votes of non-validators are not stored', () => {
    const node = preparedScript();
    const { held } = node.core.status();
    for (let i = 10; i < 50; i++) {
      deliver(node, keyOf(i), vote('commit', block));
      deliver(node, keyOf(i), vote('commit', blockBy(B, 0, block)));
    }
    expect(node.core.status().held).toBe(held);
  });

  it('a validator that was removed observes, and one that was added votes', () => {
    const node = startCore({ validators: [A, C, D].map(key => ({ key, power: 1 })) });
    expect(node.core.status().voting).toBe(false);
    apply(node, block);
    expect(node.core.status()).toMatchObject({ voting: true, leader: B });
    apply(
      node,
      blockBy(B, 0, block),
      [A, C, D].map(key => ({ key, power: 1 })),
    );
    // B proposed the parent, so the leader is the next validator after the position of B's key.
    expect(node.core.status()).toMatchObject({ voting: false, leader: C });
  });
});

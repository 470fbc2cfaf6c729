import { describe, expect, it } from 'vitest';
import type { Message } from '../../../../consensus/bft/messages.ts';
import { ATTACHMENTS_UNVERIFIED } from '../../../../consensus/core.ts';
import type { NodeId } from '../../../../ledger/types/ids.ts';
import { keyOf } from '../../../simulation/stub-keys.ts';
import {
  A,
  apply,
  B,
  blockBy,
  C,
  D,
  deliver,
  feed,
  passTime,
  proposal,
  receiveBlock,
  reportVerdict,
  roundChange,
  type Setup,
  signatures,
  startCore,
  takeEffects,
  takeMessages,
  vote,
} from '../bft/harness.ts';

const block = blockBy(A);
const next = blockBy(B, 0, block);

const decision = (of = block, signers: readonly NodeId[] = [A, C, D]): Message => ({
  type: 'decision',
  height: of.header.height,
  view: 0,
  block: of.id,
  signatures: signatures('commit', of, 0, signers),
});

const status = (height: number, nonce = 0, recorded = true): Message => ({ type: 'status', height, nonce, recorded });

/** Returns B after it has decided X at height 1. */
function decidedScript() {
  const node = startCore();
  receiveBlock(node, block, 'X');
  for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
  reportVerdict(node, block);
  apply(node, block);
  takeEffects(node);
  return node;
}

describe('a decision sent by a peer', () => {
  it('is accepted for the current height: the block is fetched, executed and adopted', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    deliver(node, D, decision());
    expect(takeMessages(node)).toEqual(['fetch X from CDA']);
    receiveBlock(node, block);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate X', 'adopt X at 1 by 0,2,3']);
  });

  it('is for a block that was requested before: the request is repeated until the block arrives', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    deliver(node, A, proposal(block));
    deliver(node, D, decision());
    const effects = takeEffects(node, true).filter(line => /^fetch|resend/.test(line));
    expect(effects).toEqual(['fetch X from A', 'timer resend 1000']);
    passTime(node, 1000, 'resend');
    expect(takeEffects(node, true)).toEqual(['fetch X from ACD', 'timer resend 1000']);
  });

  it('needs a quorum of validators', () => {
    const node = startCore();
    deliver(node, D, decision(block, [A, C]));
    deliver(node, D, decision(block, [A, C, keyOf(9)]));
    expect(takeMessages(node)).toEqual([]);
  });

  it('for a later height starts block sync', () => {
    const node = startCore();
    deliver(node, D, decision(next));
    expect(takeMessages(node)).toEqual(['sync to 2 from D']);
  });

  it('lists every commit in it as a claim, and none once its height is decided', () => {
    const node = startCore();
    const claims = node.core.claims(decision())!;
    expect(claims.map(each => each.signer)).toEqual([A, C, D]);
    expect(decidedScript().core.claims(decision())).toBeNull();
  });

  it('with the signature of a non-validator is dropped without verification', () => {
    expect(startCore().core.claims(decision(block, [A, C, D, keyOf(9)]))).toBeNull();
  });
});

describe('a peer that is behind', () => {
  it('gets the decision, at most once per quarter of the base timeout', () => {
    const node = decidedScript();
    passTime(node, 500);
    deliver(node, D, vote('prepare', block));
    deliver(node, D, vote('commit', block));
    deliver(node, C, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['decision X in 0 to D', 'decision X in 0 to C']);
    passTime(node, 250);
    deliver(node, D, vote('prepare', block));
    expect(takeMessages(node)).toEqual(['decision X in 0 to D']);
  });

  it('gets no answer to a vote sent before the decision could reach it, but one to a round change', () => {
    const node = decidedScript();
    deliver(node, C, vote('commit', block));
    deliver(node, C, proposal(block));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, C, roundChange(1));
    expect(takeMessages(node)).toEqual(['decision X in 0 to C']);
  });

  it('gets the status of this node if it is more than one height behind', () => {
    const node = decidedScript();
    apply(node, next);
    deliver(node, D, roundChange(3));
    expect(takeMessages(node)).toEqual(['status 2 to D']);
  });

  it('shares one rate limit with all other non-validators', () => {
    const node = decidedScript();
    for (const outsider of [7, 8, 9])
      deliver(node, keyOf(outsider), { type: 'status-request', height: 0, nonce: 5, time: node.now });
    expect(takeMessages(node)).toHaveLength(1);
  });

  it('is answered while this node still fetches the decided block', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    deliver(node, C, roundChange(1));
    expect(takeMessages(node)).toEqual(['fetch X from CDA', 'decision X in 0 to C']);
  });
});

describe('when other validators are ahead', () => {
  it('does not believe a single validator, but f + 1, and syncs at once if they are two heights ahead', () => {
    const node = startCore();
    deliver(node, D, status(900));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, C, status(40));
    expect(takeMessages(node)).toEqual(['sync to 40 from CD']);
    deliver(node, A, status(41));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 1000, 'sync');
    expect(takeMessages(node)).toEqual(['sync to 41 from AD']);
  });

  it('gives the block a quarter of the base timeout to arrive if the others are one height ahead', () => {
    const node = startCore();
    for (const key of [C, D]) deliver(node, key, vote('prepare', next));
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 250, 'sync');
    expect(takeMessages(node)).toEqual(['sync to 1 from CD']);
    apply(node, block);
    passTime(node, 1000);
    expect(takeMessages(node)).toEqual([]);
  });

  it('repeats block sync after the same delays if it is still behind', () => {
    const node = startCore();
    for (const key of [C, D]) deliver(node, key, status(2));
    expect(takeMessages(node)).toEqual(['sync to 2 from CD']);
    for (const key of [C, D]) deliver(node, key, status(3));
    apply(node, next);
    expect(takeMessages(node)).toEqual([]);
    passTime(node, 250, 'sync');
    expect(takeMessages(node)).toEqual(['sync to 3 from CD']);
    for (const key of [C, D]) deliver(node, key, status(6));
    apply(node, blockBy(C, 0, next));
    expect(takeMessages(node)).toEqual(['sync to 6 from CD']);
  });

  it('does not build a block for a height that is final there', () => {
    const node = startCore({ self: A });
    for (const key of [C, D]) deliver(node, key, status(5));
    feed(node, { type: 'work', since: node.now });
    expect(takeMessages(node)).toEqual(['sync to 5 from CD']);
    passTime(node, 20, 'propose');
    expect(takeMessages(node)).toEqual([]);
  });

  it('block sync closes the height, whatever state it was in', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    reportVerdict(node, block);
    apply(node, blockBy(C, 0, next));
    passTime(node, 11_000, 'view');
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 0', 'round-change to 1']);
    expect(node.core.status().height).toBe(4);
  });

  it('does not verify messages too far ahead to be counted, except decisions', () => {
    const node = startCore();
    const prepared = { view: 0, block: block.id, signatures: signatures('prepare', block, 0, [A, C, D]) };
    const roundChangeAt = (height: number): Message => ({ type: 'round-change', height, view: 1, prepared });
    expect(node.core.claims(roundChangeAt(1))).toHaveLength(3);
    expect(node.core.claims(roundChangeAt(2))).toHaveLength(3);
    expect(node.core.claims(roundChangeAt(3))).toBeNull();
    expect(node.core.claims(vote('prepare', blockBy(A, 0, next)))).toEqual([]);
    expect(node.core.claims({ ...decision(), height: 9 } as Message)).toHaveLength(3);
    // It is late or already known here, but may be new to the nodes that this one relays it to.
    expect(decidedScript().core.claims(roundChangeAt(1))).toHaveLength(3);
    deliver(node, A, proposal(block));
    expect(node.core.claims(proposal(block))).toEqual([]);
  });

  it('does not verify attachments whose signers are no quorum', () => {
    const { core } = startCore();
    const few = signatures('prepare', block, 0, [A, C]);
    const prepared = { view: 0, block: block.id, signatures: few };
    const justification = { roundChanges: few.map(each => ({ ...each, prepared: null })), prepares: [] };
    const messagesAt = (height: number): Message[] => [
      { type: 'round-change', height, view: 1, prepared },
      { type: 'proposal', height, view: 1, block: block.id, justification },
    ];
    for (const message of messagesAt(1)) expect(core.claims(message)).toBe(ATTACHMENTS_UNVERIFIED);
    for (const message of messagesAt(2)) expect(core.claims(message)).toBeNull();
    for (const height of [1, 9]) expect(core.claims({ ...decision(block, [A, C]), height } as Message)).toBeNull();
  });

  it('answers a round change for a height below the head without verifying its attachments', () => {
    const node = startCore();
    const prepared = { view: 0, block: block.id, signatures: signatures('prepare', block, 0, [A, C, D]) };
    const message: Message = { type: 'round-change', height: 1, view: 1, prepared };
    apply(node, block);
    expect(node.core.claims(message)).toHaveLength(3);
    apply(node, blockBy(C, 0, block));
    expect(node.core.claims(message)).toBe(ATTACHMENTS_UNVERIFIED);
    takeMessages(node);
    deliver(node, A, message);
    expect(takeMessages(node)).toEqual([expect.stringContaining('status')]);
  });

  it.each([2, 9])('decides the last block by the votes that arrived while it was %i heights behind', behind => {
    const node = startCore();
    const blocks = [block];
    while (blocks.length <= behind) blocks.push(blockBy(A, 0, blocks.at(-1)));
    for (const each of blocks.slice(1)) for (const key of [A, C, D]) deliver(node, key, vote('commit', each));
    // Anyone can repeat old votes.
    for (const key of [A, C, D]) deliver(node, key, vote('commit', blocks[1]!));
    for (const each of blocks.slice(0, -1)) apply(node, each);
    expect(node.core.status()).toMatchObject({ height: behind + 1, phase: 'decided' });
  });

  it('stores at most one message of each type for the next height and the four latest of a validator', () => {
    const node = startCore();
    const before = node.core.status().held;
    for (let height = 2; height < 200; height++)
      for (let view = 0; view < 3; view++) deliver(node, A, { type: 'prepare', height, view, block: block.id });
    expect(node.core.status().held - before).toBe(5);
  });
});

describe('a validator that lost its vote record', () => {
  const requestedNonce = (node: ReturnType<typeof startCore>): number => {
    const request = node.seen.find(each => each.type === 'send' && each.message.type === 'status-request');
    return request?.type === 'send' && request.message.type === 'status-request' ? request.message.nonce : -1;
  };
  const amnesicCore = (self: NodeId = B, head = block) => {
    const node = startCore({ self, head, recorded: false });
    const nonce = requestedNonce(node);
    takeEffects(node);
    return { node, nonce };
  };

  it('does not vote, and repeats its status request until enough validators have answered', () => {
    const { node } = amnesicCore();
    expect(node.core.status()).toMatchObject({ voting: false, phase: 'recovering' });
    receiveBlock(node, next, 'Y');
    deliver(node, B, proposal(next));
    reportVerdict(node, next);
    passTime(node, 250, 'status');
    expect(takeEffects(node)).toEqual(['validate Y', 'status-request at 1']);
  });

  it('past genesis: needs a quorum without itself, and skips two heights above the highest report', () => {
    const { node, nonce } = amnesicCore();
    for (const key of [A, C]) deliver(node, key, status(7, nonce));
    expect(takeEffects(node).filter(line => line.startsWith('persist'))).toEqual([]);
    deliver(node, D, status(8, nonce));
    let parent = block;
    for (let height = 2; height <= 11; height++) {
      expect(takeEffects(node).includes('persist'), `at height ${height}`).toBe(height === 10);
      expect(node.core.status().voting, `at height ${height}`).toBe(height >= 11);
      parent = blockBy(A, height, parent);
      if (height < 11) apply(node, parent);
    }
  });

  it('counts the validators of the last height that it skips, not those who have answered before they were replaced', () => {
    const { node, nonce } = amnesicCore();
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce));
    const others = [5, 6, 7].map(keyOf);
    const today = [B, ...others].map(key => ({ key, power: 1 }));
    apply(node, next, today);
    for (const key of others) deliver(node, key, status(2, nonce));
    expect(node.core.status().phase).toBe('recovering');
    apply(node, blockBy(A, 3, next), today);
    expect(node.core.status()).toMatchObject({ height: 4, phase: 'waiting', voting: false });
  });

  it('uses the lowest answer of each validator, so that its target does not keep moving', () => {
    const { node, nonce } = amnesicCore();
    for (const height of [1, 9]) for (const key of [A, C, D]) deliver(node, key, status(height, nonce));
    apply(node, next);
    expect(node.core.status()).toMatchObject({ phase: 'waiting', voting: false });
  });

  it('still skips these heights after another restart', () => {
    const { node, nonce } = amnesicCore();
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce));
    apply(node, next);
    const restart = startCore({ self: B, head: next, disk: node.disk });
    expect(restart.core.status()).toMatchObject({ height: 3, voting: false, phase: 'waiting' });
    const later = startCore({ self: B, head: blockBy(A, 3, next), disk: node.disk });
    expect(later.core.status()).toMatchObject({ height: 4, voting: true });
  });

  it('never takes the network for new, and says that it waits for validators with records', () => {
    const node = startCore({ recorded: false });
    const nonce = requestedNonce(node);
    for (const key of [A, C, D]) deliver(node, key, status(0, nonce, false));
    passTime(node, 1000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: false, isRecoveryBlocked: true });
    expect(node.disk.records.size).toBe(0);
    for (const key of [A, C, D]) deliver(node, key, status(0, nonce));
    expect(node.core.status()).not.toHaveProperty('isRecoveryBlocked');
  });

  it('ignores answers to earlier requests, and of validators without a record', () => {
    const { node, nonce } = amnesicCore();
    for (const key of [A, C]) deliver(node, key, status(1, nonce));
    deliver(node, D, status(1, nonce - 1));
    deliver(node, D, status(1, nonce, false));
    apply(node, next);
    expect(takeEffects(node).filter(line => line.startsWith('persist'))).toEqual([]);
  });

  it('at genesis: four new validators start as soon as all have answered', () => {
    const node = startCore({ recorded: false, isNew: true });
    const nonce = requestedNonce(node);
    for (const key of [A, C]) deliver(node, key, status(0, nonce, false));
    expect(node.core.status().voting).toBe(false);
    deliver(node, D, status(0, nonce, false));
    expect(node.core.status().voting).toBe(true);
  });

  it('at genesis: a quorum including itself starts after the base timeout if one of four is absent', () => {
    const node = startCore({ recorded: false, isNew: true });
    const nonce = requestedNonce(node);
    deliver(node, A, status(0, nonce, false));
    passTime(node, 1000, 'answers');
    expect(node.core.status().voting).toBe(false);
    deliver(node, C, status(0, nonce, false));
    expect(node.core.status().voting).toBe(true);
  });

  it('at genesis: does not start if any validator reports a later height, and names it', () => {
    const node = startCore({ recorded: false, isNew: true });
    const nonce = requestedNonce(node);
    deliver(node, D, status(5, nonce));
    passTime(node, 1000, 'answers');
    expect(node.core.status().awaited).toEqual([]);
    for (const key of [A, C]) deliver(node, key, status(0, nonce, false));
    expect(node.core.status()).toMatchObject({ voting: false, awaited: [D] });
  });

  const coreWithConsent = (setup: Setup = {}) => {
    const node = startCore({ head: block, recorded: false, votesLost: true, ...setup });
    return { node, nonce: requestedNonce(node) };
  };

  it('with the consent of the operator: votes as soon as it has every reported block, and persists that', () => {
    const { node, nonce } = coreWithConsent();
    for (const key of [A, C]) deliver(node, key, status(0, nonce, false));
    deliver(node, D, status(2, nonce));
    expect(node.core.status()).toMatchObject({ voting: false, awaited: [] });
    passTime(node, 8000, 'answers');
    expect(node.core.status()).toMatchObject({ voting: false, awaited: [D] });
    takeEffects(node);
    apply(node, next);
    expect(node.core.status()).toMatchObject({ voting: false, awaited: [] });
    passTime(node, 8000, 'answers');
    expect(takeEffects(node)).toContain('persist');
    expect(node.core.status()).toMatchObject({ height: 3, voting: true });
  });

  it('with consent: waits again after each new block for validators unknown to its ledger, even if all known ones have answered', () => {
    const { node, nonce } = coreWithConsent();
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce, false));
    expect(node.core.status().voting).toBe(false);
    passTime(node, 7000);
    apply(node, next);
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce, false));
    passTime(node, 250, 'status');
    expect(node.core.status().voting).toBe(false);
    passTime(node, 7750, 'answers');
    expect(node.core.status().voting).toBe(true);
  });

  it('with consent: does not wait for the height that an earlier recovery had determined', () => {
    const { node, nonce } = amnesicCore();
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce));
    apply(node, next);
    const restart = { head: next, disk: node.disk };
    expect(startCore(restart).core.status().voting).toBe(false);
    const { node: consenting, nonce: newNonce } = coreWithConsent(restart);
    for (const key of [A, C]) deliver(consenting, key, status(2, newNonce));
    // This validator skips heights, too.
    deliver(consenting, D, status(2, newNonce, false));
    passTime(consenting, 8000, 'answers');
    expect(consenting.core.status()).toMatchObject({ height: 3, voting: true });
  });

  it('with consent: still skips heights if the others can continue without it, and reports that it does not vote', () => {
    const { node, nonce } = coreWithConsent();
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce));
    passTime(node, 8000, 'answers');
    expect(node.core.status().voting).toBe(false);
    apply(node, next);
    expect(node.core.status()).toMatchObject({ phase: 'waiting', voting: false });
    takeEffects(node);
    deliver(node, D, { type: 'status-request', height: 1, nonce: 77, time: node.now });
    expect(takeEffects(node)).toEqual(['status 2 without record to D']);
  });

  it('with consent: a new validator skips no heights if it is needed as soon as it is admitted', () => {
    const alone = [{ key: A, power: 1 }];
    const { node, nonce } = coreWithConsent({ validators: alone });
    deliver(node, A, status(1, nonce));
    passTime(node, 8000, 'answers');
    apply(node, next, [...alone, { key: B, power: 1 }]);
    expect(node.core.status()).toMatchObject({ height: 3, voting: true });
  });

  it('with consent: waits for a validator that reports blocks but delivers none only while it answers', () => {
    const { node, nonce } = coreWithConsent();
    for (const key of [A, C]) deliver(node, key, status(1, nonce, false));
    deliver(node, D, status(50, nonce));
    passTime(node, 8000, 'answers');
    expect(node.core.status().voting).toBe(false);
    for (const key of [A, C]) deliver(node, key, status(1, nonce, false));
    passTime(node, 250, 'status');
    expect(node.core.status().voting).toBe(true);
  });

  it('with consent: waits again when another validator answers, which may be connected to more', () => {
    const { node, nonce } = coreWithConsent();
    passTime(node, 8000, 'answers');
    for (const key of [A, C]) deliver(node, key, status(1, nonce, false));
    expect(node.core.status().voting).toBe(false);
    passTime(node, 7999, 'answers');
    expect(node.core.status().voting).toBe(true);
  });

  it('is answered by others even if a dishonest validator keeps repeating its old messages', () => {
    const node = startCore({ head: block });
    const nonces = () =>
      node.seen
        .splice(0)
        .flatMap(each => (each.type === 'send' && each.message.type === 'status' ? each.message.nonce : []));
    const old = { type: 'status-request', height: 0, nonce: 3, time: node.now - 5000 } as const;
    const request = { type: 'status-request', height: 0, nonce: 77, time: node.now } as const;
    nonces();
    deliver(node, D, old);
    deliver(node, D, request);
    expect(nonces()).toEqual([3]);
    for (const repeated of [old, vote('prepare', block)]) {
      passTime(node, 500);
      deliver(node, D, repeated);
      deliver(node, D, { ...request, time: node.now });
      expect(nonces()).toEqual([77]);
    }
  });

  it('sends a status request back to a validator that has just started', () => {
    const { node } = amnesicCore();
    deliver(node, D, { type: 'status-request', height: 3, nonce: 77, time: node.now });
    expect(takeEffects(node)).toEqual(['status 1 without record to D', 'status-request at 1 to D']);
  });

  it('votes from its first height on if it is new and has observed the network before', () => {
    const others = [A, C, D].map(key => ({ key, power: 1 }));
    const node = startCore({ head: block, recorded: false, validators: others });
    const nonce = requestedNonce(node);
    for (const key of [A, C, D]) deliver(node, key, status(1, nonce));
    let parent = block;
    for (let height = 2; height < 6; height++) {
      parent = blockBy(A, height, parent);
      apply(
        node,
        parent,
        height < 5 ? others : [...others, { key: B, power: 1 }].sort((a, b) => (a.key < b.key ? -1 : 1)),
      );
    }
    expect(node.core.status()).toMatchObject({ height: 6, voting: true });
    feed(node, { type: 'work', since: null });
  });
});

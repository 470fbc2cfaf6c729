import { describe, expect, it } from 'vitest';
import { VIEW_MAX } from '../../../../consensus/certificate.ts';
import {
  A,
  apply,
  B,
  blockBy,
  C,
  D,
  deliver,
  feed,
  justify,
  passTime,
  preparedBy,
  proposal,
  receiveBlock,
  reportVerdict,
  roundChange,
  signatures,
  startCore,
  takeEffects,
  takeMessages,
  viewTimer,
  vote,
} from '../bft/harness.ts';

const block = blockBy(A);
const fresh = blockBy(B, 1);
const nothing = (...signers: (typeof A)[]) => new Map(signers.map(key => [key, null]));

/** Returns B, C or D after it has prepared X in view 0 and sent its commit, with nothing decided. */
function preparedScript(self = B) {
  const node = startCore({ self });
  receiveBlock(node, block, 'X');
  deliver(node, A, proposal(block));
  reportVerdict(node, block);
  for (const key of [A, B, C, D]) if (key !== self) deliver(node, key, vote('prepare', block));
  expect(takeMessages(node)).toContain('commit X in 0');
  return node;
}

describe('PBFT 4.4, leaving a view', () => {
  it('persists the round change before it sends it', () => {
    const node = startCore();
    takeEffects(node);
    passTime(node, 11_000, 'view');
    expect(takeEffects(node)).toEqual(['persist', 'round-change to 1']);
    expect(node.core.status()).toMatchObject({ view: 1, phase: 'view-change', viewChanges: 1 });
  });

  it('a round change names the prepared block, with its quorum of prepares', () => {
    const node = preparedScript();
    passTime(node, 1000, 'view');
    expect(takeMessages(node)).toEqual(['round-change to 1, prepared X in 0']);
  });

  it('does not vote in an earlier view afterwards', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    takeEffects(node);
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block));
    for (const key of [A, C, D]) deliver(node, key, vote('prepare', block));
    expect(takeMessages(node)).toEqual([]);
  });

  it('does not prepare a block whose justified proposal belongs to an earlier view', () => {
    const node = startCore({ self: C });
    for (const view of [1, 2]) passTime(node, view * 11_000, 'view');
    takeEffects(node);
    receiveBlock(node, block, 'X');
    const repeated = justify(
      1,
      new Map([...nothing(A, C), [D, { view: 0, block }]]),
      signatures('prepare', block, 0, [A, B, C]),
    );
    deliver(node, B, proposal(block, 1, repeated));
    expect(takeMessages(node)).toEqual([]);
  });

  it('a quorum of commits of an earlier view still decides', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    takeEffects(node);
    receiveBlock(node, block, 'X');
    for (const key of [A, C, D]) deliver(node, key, vote('commit', block));
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate X', 'adopt X at 1 by 0,2,3']);
  });

  it('4.5.2 rule 2: follows f + 1 validators to the lowest of their views, but not a single one', () => {
    const node = startCore();
    deliver(node, D, roundChange(9));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, C, roundChange(7));
    expect(takeMessages(node)).toEqual(['round-change to 7']);
    deliver(node, A, roundChange(8));
    expect(takeMessages(node)).toEqual(['round-change to 8']);
    deliver(node, C, roundChange(6));
    expect(takeMessages(node)).toEqual([]);
  });

  it('4.5.2 rule 1: the timer of a view starts when a quorum has reached it, and doubles with each view up to the limit', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    deliver(node, C, roundChange(1));
    expect(takeEffects(node, true).filter(line => line.startsWith('timer view'))).not.toContain('timer view 2000');
    deliver(node, D, roundChange(1));
    expect(takeEffects(node, true)).toContain('timer view 2000');
    passTime(node, 2000, 'view');
    deliver(node, C, roundChange(2));
    deliver(node, D, roundChange(2));
    expect(takeEffects(node, true)).toContain('timer view 4000');
    deliver(node, C, roundChange(1_000_002));
    deliver(node, D, roundChange(1_000_002));
    expect(takeEffects(node, true)).toContain('timer view 8000');
  });

  it('does not leave the highest possible view', () => {
    const node = startCore();
    for (const key of [C, D]) deliver(node, key, roundChange(VIEW_MAX));
    passTime(node, 8000, 'view');
    expect(takeMessages(node)).toEqual([`round-change to ${VIEW_MAX}`]);
  });

  it('ignores a round change that names a prepared block without a quorum of prepares', () => {
    for (const prepared of [
      preparedBy(block, 0, [A, C]),
      preparedBy(block, 1, [A, C, D]),
      preparedBy(block, 2, [A, C, D]),
    ]) {
      const node = startCore();
      deliver(node, C, roundChange(1, prepared));
      deliver(node, D, roundChange(1, prepared));
      expect(takeMessages(node)).toEqual([]);
    }
  });

  it('reports two round changes of one validator to one view that name different blocks', () => {
    const node = startCore();
    deliver(node, C, roundChange(1));
    deliver(node, C, roundChange(1, preparedBy(block, 0, [A, C, D])));
    expect(takeMessages(node)).toEqual(['report C round-change in view 1']);
  });
});

describe('PBFT 4.4, the new leader', () => {
  it('builds a block if no round change of a quorum names a prepared one', () => {
    const node = startCore();
    for (const key of [C, D]) deliver(node, key, roundChange(1));
    expect(takeMessages(node)).toEqual(['round-change to 1', 'build 1/1']);
    node.headers.set(fresh.id, fresh.header);
    node.names.set(fresh.id, 'Y');
    feed(node, { type: 'built', job: '1/1', block: fresh });
    expect(takeEffects(node)).toEqual(['persist Y', 'publish Y', 'proposal Y in 1', 'prepare Y in 1']);
  });

  it('waits for a quorum: its own round change and one other are too few', () => {
    const node = startCore();
    passTime(node, 11_000, 'view');
    deliver(node, C, roundChange(1));
    expect(takeMessages(node)).toEqual(['round-change to 1']);
  });

  it('a round change to a later view helps to start the view, but does not justify a proposal', () => {
    const node = startCore();
    deliver(node, C, roundChange(1));
    deliver(node, D, roundChange(2));
    expect(takeMessages(node)).toEqual(['round-change to 1']);
    expect(node.core.status().phase).toBe('waiting');
    deliver(node, A, roundChange(1));
    expect(takeMessages(node)).toEqual(['build 1/1']);
  });

  it('proposes the highest prepared block again, and fetches it if necessary', () => {
    const node = startCore();
    node.names.set(block.id, 'X');
    deliver(node, C, roundChange(1, preparedBy(block, 0, [A, C, D])));
    deliver(node, D, roundChange(1));
    expect(takeMessages(node)).toEqual(['round-change to 1', 'proposal X in 1', 'fetch X from ACD']);
    receiveBlock(node, block);
    reportVerdict(node, block);
    expect(takeMessages(node)).toEqual(['validate X', 'prepare X in 1']);
  });

  it('of two prepared blocks proposes the one of the higher view', () => {
    const node = startCore({ self: C });
    node.names.set(block.id, 'X').set(fresh.id, 'Y');
    deliver(node, A, roundChange(2, preparedBy(block, 0, [A, B, C])));
    deliver(node, D, roundChange(2, preparedBy(fresh, 1, [A, B, D])));
    expect(takeMessages(node).filter(line => line.startsWith('proposal'))).toEqual(['proposal Y in 2']);
  });

  it('discards a block that was still being built for an earlier view', () => {
    const node = startCore({ self: A });
    feed(node, { type: 'work', since: node.now - 1000 });
    passTime(node, 20, 'propose');
    expect(takeMessages(node)).toEqual(['build 1/0']);
    for (const key of [B, C]) deliver(node, key, roundChange(1));
    feed(node, { type: 'built', job: '1/0', block });
    expect(takeMessages(node)).toEqual(['cancel 1/0', 'round-change to 1']);
  });

  it('does not use a block built for an earlier view in a later view that it leads', () => {
    const node = startCore({ self: A });
    feed(node, { type: 'work', since: node.now - 1000 });
    passTime(node, 20, 'propose');
    for (const key of [B, C, D]) deliver(node, key, roundChange(4));
    expect(takeMessages(node)).toEqual(['build 1/0', 'cancel 1/0', 'round-change to 4', 'build 1/4']);
    feed(node, { type: 'built', job: '1/0', block });
    expect(takeMessages(node)).toEqual([]);
  });
});

describe('QBFT, proposal justification', () => {
  const X = { view: 0, block };
  const prepares = signatures('prepare', block, 0, [A, B, C]);

  it.each([
    ['a fresh block with a quorum of round changes that name no block', fresh, justify(1, nothing(A, C, D)), true],
    ['a fresh block with two round changes', fresh, justify(1, nothing(A, C)), false],
    [
      'a fresh block with two round changes and one of a non-validator',
      fresh,
      justify(1, new Map([...nothing(A, C), [blockBy(A).header.proposer.replaceAll('1', '7') as typeof A, null]])),
      false,
    ],
    ['a fresh block without justification', fresh, null, false],
    [
      'a fresh block although a round change names a prepared one',
      fresh,
      justify(1, new Map([...nothing(A, C), [D, X]]), prepares),
      false,
    ],
    ['the prepared block with its prepares', block, justify(1, new Map([...nothing(A, C), [D, X]]), prepares), true],
    [
      'the prepared block with too few prepares',
      block,
      justify(1, new Map([...nothing(A, C), [D, X]]), prepares.slice(1)),
      false,
    ],
    [
      'a block claimed to be prepared in the same view',
      block,
      justify(1, new Map([...nothing(A, C), [D, { view: 1, block }]]), signatures('prepare', block, 1, [A, C, D])),
      false,
    ],
    ['the prepared block, not named by any round change', block, justify(1, nothing(A, C, D), prepares), false],
    ['the prepared block without prepares', block, justify(1, new Map([...nothing(A, C), [D, X]])), false],
  ])('%s: accepted %s', (_, proposed, justification, accepted) => {
    const node = startCore({ self: C });
    receiveBlock(node, proposed, 'P');
    deliver(node, B, proposal(proposed, 1, justification));
    expect(takeMessages(node)).toEqual(accepted ? ['validate P'] : []);
    if (!accepted) return;
    reportVerdict(node, proposed);
    expect(takeMessages(node)).toEqual(['prepare P in 1']);
  });

  it('rejects a justification in view 0', () => {
    const node = startCore();
    receiveBlock(node, block, 'X');
    deliver(node, A, proposal(block, 0, justify(0, nothing(A, C, D))));
    expect(takeMessages(node)).toEqual([]);
  });

  it("in view 1 a fresh block must be built by its leader; a repeated one may be anyone's, even after a copy with other attachments", () => {
    const node = startCore({ self: C });
    receiveBlock(node, block, 'X');
    deliver(node, B, proposal(block, 1, justify(1, nothing(A, C, D))));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, B, proposal(block, 1, justify(1, new Map([...nothing(C, D), [A, X]]), prepares)));
    expect(takeMessages(node)).toEqual(['validate X']);
  });

  it('a false claim of a later prepared view does not displace the prepared block', () => {
    const lie = new Map([...nothing(A), [C, X], [D, { view: 1, block: fresh }]]);
    const node = startCore({ self: C });
    receiveBlock(node, block, 'X');
    deliver(node, C, roundChange(2, preparedBy(block, 0, [A, B, C])));
    deliver(node, C, proposal(block, 2, justify(2, lie, prepares)));
    expect(takeMessages(node)).toEqual([]);
  });

  it('a validator that prepared X votes for X in a later view', () => {
    const node = preparedScript(C);
    deliver(node, B, proposal(block, 1, justify(1, new Map([...nothing(A, D), [B, X]]), prepares)));
    expect(takeMessages(node)).toEqual(['prepare X in 1']);
  });

  it('a validator that prepared X does not vote for a fresh block without a quorum of round changes', () => {
    const node = preparedScript(C);
    receiveBlock(node, fresh, 'Y');
    deliver(node, B, proposal(fresh, 1, justify(1, nothing(A, D))));
    expect(takeMessages(node)).toEqual([]);
  });

  it('a copy without attachments does not keep the complete proposal from being accepted later', () => {
    const node = startCore({ self: C });
    receiveBlock(node, fresh, 'Y');
    deliver(node, B, proposal(fresh, 1, null));
    expect(takeMessages(node)).toEqual([]);
    deliver(node, B, proposal(fresh, 1, justify(1, nothing(A, C, D))));
    expect(takeMessages(node)).toEqual(['validate Y']);
  });
});

describe('timers', () => {
  it('on an idle network the view lasts until the heartbeat plus one timeout', () => {
    expect(viewTimer(startCore())).toBe('timer view 11000');
  });

  it('with work the view starts when the transaction began to wait, but not before the minimum block interval has passed', () => {
    const node = startCore();
    node.now += 500;
    feed(node, { type: 'work', since: node.now - 100 });
    expect(viewTimer(node)).toBe('timer view 900');
    apply(node, block);
    expect(viewTimer(node)).toBe('timer view 1020');
    feed(node, { type: 'work', since: null });
    expect(viewTimer(node)).toBe('timer view 11000');
  });

  it('the view never ends before its leader may propose (Besu #2095)', () => {
    const node = startCore({ params: { blockIntervalMinMs: 5000 } });
    feed(node, { type: 'work', since: node.now });
    expect(viewTimer(node)).toBe('timer view 6000');
  });

  it('a proposal starts the view timer even if no transaction waits here', () => {
    const node = startCore();
    deliver(node, A, proposal(block));
    expect(viewTimer(node)).toBe('timer view 1000');
  });

  it('if nothing is decided, only answers to the latest status request count as signs of life', () => {
    const node = startCore();
    const answer = (key: typeof A, nonce: number) =>
      deliver(node, key, { type: 'status', height: 0, nonce, recorded: true });
    const takeNonces = (): number[] =>
      node.seen
        .splice(0)
        .flatMap(each => (each.type === 'send' && each.message.type === 'status-request' ? each.message.nonce : []));
    takeNonces();
    passTime(node, 18_000, 'stall');
    const [first] = takeNonces();
    for (const key of [A, C, D]) answer(key, first!);
    for (let i = 0; i < 4; i++) {
      passTime(node, 8_000, 'stall');
      const [nonce] = takeNonces();
      for (const key of [C, D]) answer(key, nonce!);
      answer(A, first!);
    }
    expect(node.core.status().missing).toEqual([A]);
  });

  it('an idle network sends nothing', () => {
    const node = startCore();
    takeEffects(node);
    apply(node, block);
    passTime(node, 9000);
    feed(node, { type: 'work', since: null });
    expect(takeEffects(node)).toEqual([]);
  });

  it('an undecided core resends its latest messages every base timeout, a constant number of them', () => {
    const node = preparedScript();
    for (let i = 0; i < 3; i++) {
      passTime(node, 900, 'resend');
      expect(node.seen.every(each => each.type !== 'send' || each.isRepeated)).toBe(true);
      expect(takeMessages(node)).toEqual(['prepare X in 0', 'commit X in 0']);
    }
    passTime(node, 1000, 'view');
    takeMessages(node);
    for (let i = 0; i < 3; i++) {
      passTime(node, 1000, 'resend');
      expect(takeMessages(node)).toEqual(['round-change to 1, prepared X in 0']);
    }
  });
});

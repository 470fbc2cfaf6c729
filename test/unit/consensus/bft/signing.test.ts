/** What a signer outside the node signs after what it has signed before. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Message, signed } from '../../../../consensus/bft/messages.ts';
import { judgeSigning } from '../../../../consensus/bft/signing.ts';
import { type Bytes, concatBytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { tagPrefix } from '../../../../ledger/types/domain-tags.ts';
import type { BlockId, ChainId } from '../../../../ledger/types/ids.ts';
import { CHAIN_ID } from '../../../simulation/stub-blocks.ts';

/**
 * Reads `prepare 5/1 a`: phase, height/view and block. A round change names its prepared block, if any, with its view:
 * `round-change 5/2 1a`.
 */
function payloadOf(text: string, chain: ChainId = CHAIN_ID): Bytes {
  const [, type, height, view, preparedView, letter] = /^(\S+) (\d+)\/(\d+) ?(\d*)(\w?)$/.exec(text)!;
  const block = letter!.repeat(64) as BlockId;
  const prepared = letter === '' ? null : { view: Number(preparedView), block, signatures: [] };
  const about = { type, height: Number(height), view: Number(view) };
  const message = { ...about, ...(type === 'round-change' ? { prepared } : { block, justification: null }) };
  return signed(chain, message as unknown as Message);
}

/** Signs `texts` in turn. Returns the reason for which the last one is refused; null if it is signed. */
function sign(...texts: string[]): string | null {
  let promises: readonly Bytes[] = [];
  for (const [i, text] of texts.entries()) {
    const verdict = judgeSigning(CHAIN_ID, promises, payloadOf(text));
    if (!verdict.ok) {
      expect(i, `${text} is refused: ${verdict.error}`).toBe(texts.length - 1);
      return verdict.error;
    }
    promises = verdict.value;
    expect(promises.length).toBeLessThanOrEqual(4);
  }
  return null;
}

describe('signs', () => {
  it.each([
    ['a whole height, and the next one', 'proposal 5/0 a', 'prepare 5/0 a', 'commit 5/0 a', 'proposal 6/0 b'],
    ['the same again', 'prepare 5/0 a', 'commit 5/0 a', 'prepare 5/0 a', 'commit 5/0 a'],
    ['another block in a later view', 'prepare 5/0 a', 'round-change 5/1', 'prepare 5/1 b'],
    ['a vote in a view that it was led to without a round change', 'prepare 5/0 a', 'prepare 5/3 b'],
    ['a commit whose prepare was lost on the way to the signer', 'commit 5/0 a', 'prepare 5/0 a'],
    ['a round change that names the committed block', 'commit 5/0 a', 'round-change 5/1 0a'],
    ['one that names a block prepared later', 'commit 5/0 a', 'round-change 5/2 1b'],
    ['the same round change again, after a vote', 'round-change 5/1', 'prepare 5/1 a', 'round-change 5/1'],
    ['decisions that others made, at any height', 'prepare 5/0 a', 'decision 3/0 b', 'decision 5/0 b'],
    ['a height after a gap', 'commit 5/0 a', 'prepare 900/0 b'],
  ])('%s', (_what, ...texts) => {
    expect(sign(...texts)).toBeNull();
  });
});

it('whatever it is asked, it never signs what contradicts an earlier signature', async () => {
  const vote = fc.tuple(
    fc.constantFrom('proposal', 'prepare', 'commit', 'round-change'),
    fc.integer({ min: 1, max: 2 }),
    fc.integer({ min: 0, max: 3 }),
    fc.constantFrom('a', 'b'),
    fc.integer({ min: -1, max: 2 }),
  );
  const check = fc.property(fc.array(vote, { maxLength: 60 }), requests => {
    let promises: readonly Bytes[] = [];
    const signedVotes: (typeof requests)[number][] = [];
    for (const request of requests) {
      const [phase, height, view, block, prepared] = request;
      const named = phase !== 'round-change' ? block : prepared < 0 ? '' : `${prepared}${block}`;
      const verdict = judgeSigning(CHAIN_ID, promises, payloadOf(`${phase} ${height}/${view} ${named}`));
      if (!verdict.ok) continue;
      promises = verdict.value;
      for (const [otherPhase, otherHeight, otherView, otherBlock, otherPrepared] of signedVotes) {
        if (otherHeight !== height) continue;
        // One statement of each phase in a view, and one block in all of them.
        if (otherView === view && phase !== 'round-change' && otherPhase !== 'round-change')
          expect(block).toBe(otherBlock);
        if (otherView === view && phase === 'round-change' && otherPhase === 'round-change')
          expect([prepared, prepared < 0 || block]).toEqual([otherPrepared, otherPrepared < 0 || otherBlock]);
        // What is committed in one view is named by the round changes to all later ones.
        if (otherPhase === 'commit' && phase === 'round-change' && view > otherView) {
          expect(prepared).toBeGreaterThanOrEqual(otherView);
          if (prepared === otherView) expect(block).toBe(otherBlock);
        }
      }
      signedVotes.push(request);
    }
  });
  await fc.assert(check, { numRuns: 2_000 });
});

describe('refuses', () => {
  it.each([
    ['a second proposal', 'another block', 'proposal 5/0 a', 'proposal 5/0 b'],
    ['a second prepare', 'another block', 'prepare 5/0 a', 'prepare 5/0 b'],
    ['a second commit', 'another block', 'commit 5/0 a', 'commit 5/0 b'],
    ['a commit for a block that it did not prepare', 'another block', 'prepare 5/0 a', 'commit 5/0 b'],
    ['a prepare for another block than its own proposal', 'another block', 'proposal 5/0 a', 'prepare 5/0 b'],
    ['a second round change', 'begins with', 'round-change 5/1', 'round-change 5/1 0a'],
    ['a round change to a view in which it has voted', 'begins with', 'prepare 5/1 a', 'round-change 5/1'],
    ['a vote in a view that it has left', 'left that view', 'round-change 5/2', 'prepare 5/1 a'],
    [
      'the same vote again in a view that it has left',
      'left that view',
      'commit 5/0 a',
      'commit 5/1 a',
      'commit 5/0 a',
    ],
    ['a lower round change', 'left that view', 'round-change 5/2', 'round-change 5/1'],
    ['a vote at an earlier height', 'is over', 'prepare 6/0 a', 'prepare 5/7 a'],
    ['a round change that conceals its commit', 'conceals', 'commit 5/0 a', 'round-change 5/1'],
    ['one that names another block', 'conceals', 'commit 5/1 a', 'round-change 5/2 1b'],
    ['one that names an earlier block', 'conceals', 'commit 5/1 a', 'round-change 5/2 0a'],
    ['one that conceals what an earlier one named', 'conceals', 'round-change 5/2 1a', 'round-change 5/3'],
    ['the same behind further votes', 'conceals', 'commit 5/0 a', 'prepare 5/2 b', 'round-change 5/3'],
  ])('%s', (_what, reason, ...texts) => {
    expect(sign(...texts)).toContain(reason);
  });

  it.each([
    ['a vote for another network', payloadOf('prepare 5/0 a', 'other' as ChainId)],
    ['the transaction of an account', concatBytes(tagPrefix('quorate/transaction-signature/1', CHAIN_ID), EMPTY)],
    ['a vote with further bytes', concatBytes(payloadOf('prepare 5/0 a'), new Uint8Array(1))],
    ['an empty message', EMPTY],
  ])('%s', (_what, payload) => {
    expect(judgeSigning(CHAIN_ID, [], payload)).toMatchObject({ ok: false });
  });
});

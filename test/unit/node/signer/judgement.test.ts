import { expect, it } from 'vitest';
import { signed } from '../../../../consensus/raft/codec.ts';
import { LOG_ENTRIES_MAX } from '../../../../consensus/raft/log.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import { judgeAnyEngine, OPEN_HEIGHTS, PROMISES_MAX } from '../../../../node/signer/judgement.ts';
import { createSigningQueue } from '../../../../node/signer/signing-queue.ts';
import { ack, CHAIN, vote } from './fixtures.ts';

/** Asks for each payload in turn. Returns `signed`, or the reason of the refusal, for each. */
function verdicts(...payloads: readonly Bytes[]): string[] {
  let promises: readonly Bytes[] = [];
  return payloads.map(payload => {
    const verdict = judgeAnyEngine(CHAIN, promises, payload);
    if (!verdict.ok) return verdict.error;
    promises = verdict.value;
    expect(promises.length).toBeLessThanOrEqual(PROMISES_MAX);
    return 'signed';
  });
}

const last = (...payloads: readonly Bytes[]): string | undefined => verdicts(...payloads).at(-1);

it('acknowledges one block for a height and term, and nothing in a term that it has left there', () => {
  expect(last(ack(5, 2, 'a'), ack(5, 2, 'a'))).toBe('signed');
  expect(last(ack(5, 2, 'a'), ack(6, 2, 'c'), ack(5, 2, 'b'))).toContain('that is another block');
  expect(last(ack(5, 2, 'a'), ack(5, 3, 'b'))).toBe('signed');
  expect(last(ack(5, 2, 'a'), ack(5, 3, 'b'), ack(5, 2, 'b'))).toContain('it has left that term');
});

it('acknowledges a whole log of Raft again in a new term, but no height that it has forgotten', () => {
  expect(OPEN_HEIGHTS).toBeGreaterThanOrEqual(LOG_ENTRIES_MAX);
  const log = (from: number, term: number) => Array.from({ length: OPEN_HEIGHTS }, (_, i) => ack(from + i, term, 'a'));
  expect(new Set(verdicts(...log(1, 1), ...log(2, 1), ...log(2, 2)))).toEqual(new Set(['signed']));
  expect(last(...log(1, 1), ...log(2, 1), ack(1, 1, 'b'))).toContain('height 1 is over');
});

it('follows changes of the engine, and keeps what it has promised under the other', () => {
  const changes = [ack(9, 40, 'a'), vote('prepare', 10, 0, 'b'), vote('commit', 10, 0, 'b'), ack(11, 1, 'c')];
  expect(new Set(verdicts(...changes))).toEqual(new Set(['signed']));
  expect(last(...changes, ack(9, 40, 'd'))).toContain('that is another block');
  expect(last(...changes, vote('prepare', 10, 0, 'd'))).toContain('that is another block');
  expect(last(...changes, vote('prepare', 100, 0, 'd'), ack(9, 41, 'd'))).toContain('height 9 is over');
  expect(last(...changes, ack(100, 1, 'd'), vote('prepare', 10, 0, 'd'))).toContain('height 10 is over');
});

it('signs the other messages of a crash engine without a promise, for its own network alone', () => {
  const reply = (chain: ChainId) => signed(chain, { type: 'append-reply', term: 1, height: 1 });
  const promises = [ack(5, 2, 'a')];
  const verdict = judgeAnyEngine(CHAIN, promises, reply(CHAIN));
  expect(verdict.ok && verdict.value).toBe(promises);
  for (const foreign of [reply('other' as ChainId), ack(5, 2, 'a', 'other' as ChainId), ack(5, 2, 'a').subarray(0, -1)])
    expect(last(foreign)).toContain('no message of a validator');
});

it('is never asked for acknowledgements out of order, although the leaders take turns while it is slow', () => {
  const asked: Bytes[] = [];
  const answers: ((signature: Bytes) => void)[] = [];
  const ask = (payload: Bytes, answered: (signature: Bytes) => void): void => {
    asked.push(payload);
    answers.push(answered);
  };
  const sign = createSigningQueue({ chainId: CHAIN, askVote: ask, askInformation: ask });
  for (let term = 1; term <= 6; term++) sign(ack(1, term, 'a'), () => {}, `leader ${term % 2}`);
  for (const answer of answers) answer(new Uint8Array(64));
  expect(asked.at(-1)).toEqual(ack(1, 6, 'a'));
  expect(new Set(verdicts(...asked))).toEqual(new Set(['signed']));
});

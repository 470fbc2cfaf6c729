import { expect, it } from 'vitest';
import { INFORMATION_TAGS } from '../../../../consensus/bft/messages.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { votePayload } from '../../../../ledger/types/certificate.ts';
import { tagPrefix } from '../../../../ledger/types/domain-tags.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import { type Ask, createSigningQueue, WAITING_MAX } from '../../../../node/signer/signing-queue.ts';
import { CHAIN, vote } from './fixtures.ts';

const votesOf = (height: number, view = 0) =>
  (['proposal', 'prepare', 'commit'] as const).map(phase => vote(phase, height, view, 'a'));
const decision = (height: number) =>
  votePayload(INFORMATION_TAGS.decision, CHAIN, height, 0, 'a'.repeat(64) as BlockId);

/** A queue before a signer that answers only when it is told to. Each payload stands for its own signature. */
function setup() {
  const asked: Bytes[] = [];
  const signed: Bytes[] = [];
  const answers: ((isRefused: boolean) => void)[] = [];
  const ask: Ask = (payload, answered) => {
    asked.push(payload);
    answers.push(isRefused => answered(isRefused ? null : payload));
  };
  const queue = createSigningQueue({ chainId: CHAIN, askVote: ask, askInformation: ask });
  return {
    asked,
    signed,
    sign(...payloads: Bytes[]) {
      for (const payload of payloads) queue(payload, signature => signed.push(signature));
    },
    signFor: (audience: string, payload: Bytes) => queue(payload, signature => signed.push(signature), audience),
    answerAll({ isRefused = false } = {}) {
      while (answers.length > 0) answers.shift()!(isRefused);
    },
  };
}

it('asks once for a payload that is repeated before or after its answer, and gives every caller the signature', () => {
  const { asked, signed, sign, answerAll } = setup();
  sign(...votesOf(1), ...votesOf(1));
  answerAll();
  expect(signed).toEqual(votesOf(1).flatMap(each => [each, each]));
  sign(...votesOf(1));
  expect(signed.slice(6)).toEqual(votesOf(1));
  expect(asked).toEqual(votesOf(1));
});

it.each([
  ['height', (i: number) => votesOf(i)],
  ['view', (i: number) => votesOf(1, i)],
])('goes on with the votes of the latest %s, however many have waited', (_, votesAt) => {
  const { asked, sign, answerAll } = setup();
  for (let i = 1; i <= 200; i++) sign(...votesAt(i));
  answerAll();
  expect(asked).toEqual([...votesAt(1), ...votesAt(200)]);
});

it('lets votes pass a flood of information, which is bounded and does not displace their signatures', () => {
  const { asked, signed, sign, signFor, answerAll } = setup();
  for (let i = 0; i < 2 * WAITING_MAX; i++) signFor(`peer ${i}`, decision(i));
  sign(...votesOf(1));
  expect(asked).toEqual([decision(0), ...votesOf(1)]);
  answerAll();
  expect(signed).toHaveLength(1 + WAITING_MAX + 3);
  asked.length = 0;
  sign(...votesOf(1), decision(0));
  expect(asked).toEqual([decision(0)]);
});

it('keeps one turn for each audience and kind of information, with the latest message', () => {
  const { asked, signed, signFor, answerAll } = setup();
  const status = tagPrefix(INFORMATION_TAGS.status, CHAIN);
  for (let height = 0; height < 1_000; height++) signFor('flooder', decision(height));
  signFor('honest', status);
  signFor('honest', decision(7));
  signFor('another', decision(7));
  signFor('flooder', decision(1_000));
  answerAll();
  expect(asked).toEqual([decision(0), decision(1_000), status, decision(7)]);
  expect(signed).toEqual([...asked, decision(7)]);
});

it('goes on after refusals, and does not remember them', () => {
  const { signed, sign, answerAll } = setup();
  sign(...votesOf(1));
  answerAll({ isRefused: true });
  sign(...votesOf(1));
  answerAll();
  expect(signed).toEqual(votesOf(1));
});

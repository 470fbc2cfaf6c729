import { expect, it } from 'vitest';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import type { FaultError } from '../../../../ledger/types/errors.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import { detectForgottenVotes } from '../../../../node/agreement/forgotten-votes.ts';
import { key } from '../../ledger/fixtures.ts';

const validators = [100, 101, 102, 103].map(each => ({ key: key(each), power: 1 }));
const certificate = (height: number, signers: readonly number[]) => ({
  height,
  block: String(height).padStart(64, '0') as BlockId,
  view: 0,
  phase: BYZANTINE_COMMIT.phase,
  signatures: signers.map(index => ({ index, signature: new Uint8Array(64) })),
});

const twoBlocks = [
  [5, [0, 1, 2]],
  [6, [0, 1, 3]],
] as const;

it.each([
  ['has voted for a block that it never had', {}, twoBlocks, ['discardVotes']],
  ['already waits because of forgotten votes', { isVoting: () => false }, twoBlocks, []],
  ['has already waited for its forgotten votes', { hasWaited: true }, twoBlocks, ['KEY_RUNS_ELSEWHERE']],
  ['takes its key for new', { isNew: () => true, hasWaited: true, isVoting: () => false }, twoBlocks, ['discardVotes']],
  ['has had the block that it voted for', {}, [[4, [0, 1, 2]]], []],
  ['did not vote for the block', {}, [[5, [0, 2, 3]]], []],
  ['is an observer', { self: null }, twoBlocks, []],
] as const)('a validator that %s', (_what, differs, certificates, done) => {
  const calls: unknown[] = [];
  const { certified } = detectForgottenVotes({
    self: validators[1]!.key,
    hasWaited: false,
    isVoting: () => true,
    isNew: () => false,
    hasBlock: height => height <= 4,
    discardVotes: () => calls.push('discardVotes'),
    fatal: error => calls.push((error as FaultError).code),
    log: { warn() {} },
    ...differs,
  });
  for (const [height, signers] of certificates) certified(certificate(height, signers), validators);
  expect(calls).toEqual(done);
});

it('a single validator can download its own blocks', () => {
  const refused = (): never => expect.fail('it must not wait: there is no other validator');
  const ports = {
    hasWaited: false,
    isVoting: () => true,
    isNew: () => false,
    hasBlock: () => false,
    discardVotes: refused,
    fatal: refused,
  };
  const { certified } = detectForgottenVotes({ self: validators[0]!.key, ...ports, log: { warn: refused } });
  certified(certificate(5, [0]), validators.slice(0, 1));
});

it.each([
  ['waits, as it has a record that is out of date', {}, ['discardVotes']],
  ['stops, if it has already waited', { hasWaited: true }, ['SIGNER_REFUSES']],
  ['stops, if the operator has said that its votes are lost', { self: null }, ['SIGNER_REFUSES']],
] as const)('a validator whose signer refuses its votes %s', (_what, differs, done) => {
  const calls: unknown[] = [];
  const { refused } = detectForgottenVotes({
    self: validators[1]!.key,
    hasWaited: false,
    isVoting: () => true,
    isNew: () => false,
    hasBlock: () => true,
    discardVotes: () => calls.push('discardVotes'),
    fatal: error => calls.push((error as FaultError).code),
    log: { warn() {} },
    ...differs,
  });
  // Several votes may be on their way.
  refused('that is another block');
  refused('that is another block');
  expect(calls).toEqual(done);
});

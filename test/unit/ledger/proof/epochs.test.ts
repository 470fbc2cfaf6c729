/** Proofs of a network that has changed its engine. */
import { describe, expect, test } from 'vitest';
import { blockId, validatorSetHash } from '../../../../ledger/crypto/ids.ts';
import { type Bundle, bundle } from '../../../../ledger/proof/bundle.ts';
import { minimalCertificate } from '../../../../ledger/proof/certificate.ts';
import { verifyProof } from '../../../../ledger/proof/proof.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, CRASH_ACK } from '../../../../ledger/types/certificate.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { type ChainOptions, certify, makeChain, setOf } from './proof-chain.ts';

const four = setOf({ a: 1, b: 1, c: 1, d: 1 });
const five = setOf({ a: 1, b: 1, c: 1, d: 1, e: 1 });

/** Raft decides up to block 2, PBFT up to block 6 and takes in a validator at 4, and Paxos decides the rest. */
const OPTIONS: ChainOptions = {
  length: 8,
  validators: four,
  engine: 'raft',
  rule: CRASH_ACK,
  changes: new Map([
    [2, four],
    [4, five],
    [6, five],
  ]),
  epochs: [
    { engine: 'pbft', after: 2 },
    { engine: 'paxos', after: 6 },
  ],
};
const chain = makeChain(OPTIONS);

const proofAt = (height: number) => decodeTrusted(bundle, chain.transactionProof(height, 0));

function codeOf(proof: Bundle): string {
  const result = verifyProof(encode(bundle, proof), chain.genesis);
  return result.ok ? 'ok' : result.error.code;
}

test.each([
  [2, 'raft', []],
  [3, 'pbft', [2]],
  [6, 'pbft', [2, 4]],
  [7, 'paxos', [2, 6]],
])('block %i is proven with the genesis alone, as decided by %s', (height, engine, changes) => {
  expect(verifyProof(chain.transactionProof(height, 0), chain.genesis)).toMatchObject({ value: { height, engine } });
  expect(proofAt(height).changes.map(({ header }) => header.height)).toEqual(changes);
});

test('a proof is as weak as the weakest engine on its way', () => {
  const faultModelAt = (height: number, of = chain) => verifyProof(of.transactionProof(height, 0), of.genesis);
  expect(faultModelAt(3)).toMatchObject({ value: { engine: 'pbft', faultModel: 'crash' } });
  const weakened = makeChain({
    length: 3,
    validators: four,
    changes: new Map([[2, four]]),
    epochs: [{ engine: 'raft', after: 2 }],
  });
  expect(faultModelAt(2, weakened)).toMatchObject({ value: { faultModel: 'byzantine' } });
  expect(faultModelAt(3, weakened)).toMatchObject({ value: { faultModel: 'crash' } });
});

describe('a proof is refused', () => {
  const proof = proofAt(3);
  const acknowledged = minimalCertificate(certify(proof.target.header, four, 0, CRASH_ACK), four, CRASH_ACK);
  const byOldEngine = { ...proof.target, certificate: acknowledged };

  test('if the old engine has decided one more block', () => {
    expect(codeOf({ ...proof, target: byOldEngine })).toBe('CERTIFICATE_PHASE');
  });

  test('if it leaves the change out, although the validators are the same', () => {
    expect(codeOf({ ...proof, changes: [], target: byOldEngine })).toBe('PROOF_VALIDATORS');
  });

  test.each([null, { engine: 'raft', after: 2 }, { engine: 'pbft', after: 1 }] as const)(
    'if it names the epoch %j instead',
    epoch => {
      expect(codeOf({ ...proof, changes: [{ ...proof.changes[0]!, epoch }] })).toBe('PROOF_VALIDATORS');
    },
  );

  test('if the new engine has decided the last block of the old one', () => {
    const [change] = proof.changes;
    const certificate = minimalCertificate(certify(change!.header, four), four, BYZANTINE_COMMIT);
    expect(codeOf({ ...proof, changes: [{ ...change!, certificate }] })).toBe('CERTIFICATE_PHASE');
  });

  test('if it skips a change of the engine, for which a majority would vouch', () => {
    const whole = proofAt(7);
    const last = whole.changes.at(-1)!;
    const certificate = minimalCertificate(certify(last.header, five, 0, CRASH_ACK), five, CRASH_ACK, four);
    expect(last.deciders).toEqual(five);
    expect(codeOf({ ...whole, changes: [{ ...last, certificate }] })).toBe('PROOF_VALIDATORS');
  });
});

test('a proof from a succession relies only on the engines since', () => {
  const two = setOf({ a: 1, b: 1 });
  const succeeded = makeChain({
    ...OPTIONS,
    changes: new Map([
      [2, four],
      [4, two],
    ]),
    epochs: [{ engine: 'pbft', after: 2 }],
    collected: each => (each.height === 4 ? { ...each, phase: CRASH_ACK.phase, signatures: [] } : each),
  });
  const { header } = succeeded.block(4);
  expect(header.nextValidatorsHash).not.toBe(validatorSetHash(header.chainId, two));
  const validators = two.map(({ key }, i) => ({ key, name: `validator-${i}` }));
  const successions = [{ height: 4, block: blockId(header), validators, encoded: EMPTY }];
  expect(verifyProof(succeeded.transactionProof(6, 0), { ...succeeded.genesis, successions })).toMatchObject({
    value: { engine: 'pbft', faultModel: 'byzantine', succession: { height: 4 } },
  });
});

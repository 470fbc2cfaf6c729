import { describe, expect, test } from 'vitest';
import { blockId, identify, validatorSetHash } from '../../../../ledger/crypto/ids.ts';
import { sha256Hex } from '../../../../ledger/crypto/native.ts';
import { buildFinality } from '../../../../ledger/proof/build.ts';
import { type Bundle, bundle, type Claim, type FinalHeader, PROOF_BYTES_MAX } from '../../../../ledger/proof/bundle.ts';
import { minimalCertificate } from '../../../../ledger/proof/certificate.ts';
import { checkFinality } from '../../../../ledger/proof/certificate-chain.ts';
import { verifyProof } from '../../../../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, CRASH_ACK } from '../../../../ledger/types/certificate.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { receipt as receiptCodec } from '../../../../ledger/types/receipt.ts';
import type { Succession } from '../../../../ledger/types/succession.ts';
import { leafOf } from '../../../../ledger/types/transaction.ts';
import { productRoot } from '../crypto/merkle-reference.ts';
import { certify, makeChain, setOf, stateKey } from './proof-chain.ts';

const first = setOf({ a: 1, b: 1, c: 1, d: 1 });
const second = setOf({ a: 1, b: 1, e: 1, f: 1 });
const third = setOf({ c: 2, d: 1, e: 1, f: 5 });
const changes = new Map([
  [3, second],
  [6, third],
]);
const chain = makeChain({ length: 9, validators: first, changes });

const codeOf = (bytes: Uint8Array, genesis: TrustedGenesis = chain.genesis): string => {
  const result = verifyProof(bytes, genesis);
  return result.ok ? 'ok' : result.error.code;
};

describe('a bundle proves', () => {
  test.each([1, 2, 3, 4, 6, 7, 9])('every transaction of block %i with its receipt', height => {
    const { header, transactions, receipts } = chain.block(height);
    transactions.forEach((transaction, index) => {
      const result = verifyProof(chain.transactionProof(height, index), chain.genesis);
      expect(result).toMatchObject({
        ok: true,
        value: {
          genesisId: chain.genesis.genesisId,
          chainId: 'proofs',
          engine: 'pbft',
          faultModel: 'byzantine',
          height,
          time: header.time,
          setChanges: height <= 3 ? 0 : height <= 6 ? 1 : 2,
          claim: { type: 'transaction', id: transaction.id, receipt: receipts[index] },
        },
      });
    });
  });

  test.each([1, 4, 9])('the state after block %i', height => {
    const claimOf = (key: string) => {
      const result = verifyProof(chain.stateProof(height, key), chain.genesis);
      return result.ok ? result.value.claim : result.error;
    };
    expect(claimOf(stateKey(height))).toEqual({ type: 'state', key: stateKey(height), value: utf8(`at ${height}`) });
    expect(claimOf(stateKey(30))).toEqual({ type: 'state', key: stateKey(30), value: utf8('first 30') });
    expect(claimOf(stateKey(101 + height))).toEqual({ type: 'state', key: stateKey(101 + height), value: null });
  });

  test('with as few signatures as possible, whatever certificate the node has', () => {
    const { changes: shown, target } = decodeTrusted(bundle, chain.transactionProof(9, 0));
    expect(shown.map(each => each.certificate.signatures.length)).toEqual([3, 3]);
    expect(chain.block(9).certificate.signatures).toHaveLength(4);
    expect(target.certificate.signatures.length).toBeLessThan(4);
  });

  test('without the changes between two times that the same set decided', () => {
    const detour = makeChain({
      length: 8,
      validators: first,
      changes: new Map([
        [2, second],
        [4, first],
        [6, third],
      ]),
    });
    const changesAt = (height: number) => {
      const result = verifyProof(detour.transactionProof(height, 1), detour.genesis);
      return result.ok && result.value.finality === 'instant' ? result.value.setChanges : result;
    };
    expect([2, 3, 5, 7].map(changesAt)).toEqual([0, 1, 0, 1]);
  });
});

describe('a bundle of a crash-fault engine', () => {
  const crash = makeChain({ length: 4, validators: first, engine: 'raft', rule: CRASH_ACK });

  test('states that assumption, and contains signatures of more than half of the power', () => {
    const bytes = crash.transactionProof(3, 0);
    expect(decodeTrusted(bundle, bytes).target.certificate.signatures).toHaveLength(3);
    const result = verifyProof(bytes, crash.genesis);
    expect(result).toMatchObject({ ok: true, value: { engine: 'raft', faultModel: 'crash' } });
    expect(result.ok && result.value.assumption).toContain('crash-fault trust');
  });

  test('is refused in a network with a Byzantine engine, even if it claims to be of that engine', () => {
    const bytes = crash.transactionProof(3, 0);
    const renamed = encode(bundle, { ...decodeTrusted(bundle, bytes), engine: 'pbft' });
    expect(codeOf(bytes, { ...crash.genesis, engine: 'pbft' })).toBe('PROOF_OF_OTHER_ENGINE');
    expect(codeOf(renamed, { ...crash.genesis, engine: 'pbft' })).toBe('CERTIFICATE_PHASE');
  });
});

describe('a bundle is refused', () => {
  const bytes = chain.transactionProof(9, 2);
  const proof = decodeTrusted(bundle, bytes);
  const codeWith = (changed: Partial<Bundle>): string => codeOf(encode(bundle, { ...proof, ...changed }));

  test('under another genesis', () => {
    const { genesis } = chain;
    expect(codeOf(bytes)).toBe('ok');
    expect(codeOf(bytes, { ...genesis, genesisId: sha256Hex(utf8('other')) })).toBe('PROOF_OF_OTHER_CHAIN');
    expect(codeOf(bytes, { ...genesis, chainId: 'other' as typeof genesis.chainId })).toBe('PROOF_OF_OTHER_CHAIN');
    expect(codeOf(bytes, { ...genesis, engine: 'raft' })).toBe('PROOF_OF_OTHER_ENGINE');
    expect(codeOf(bytes, { ...genesis, engine: 'pow' })).toBe('PROOF_ENGINE_UNKNOWN');
    expect(codeOf(bytes, { ...genesis, validators: second })).toBe('PROOF_VALIDATORS');
  });

  test('of a chain with the same validators, and the same or another chain id', () => {
    for (const chainId of ['proofs', 'proofs-2']) {
      const twin = makeChain({ chainId, genesisId: sha256Hex(utf8('twin')), length: 9, validators: first, changes });
      expect(codeOf(twin.transactionProof(9, 2), twin.genesis)).toBe('ok');
      expect(codeOf(twin.transactionProof(9, 2))).toBe('PROOF_OF_OTHER_CHAIN');
      const finality = buildFinality(twin.evidence(9));
      expect(checkFinality(finality, twin.genesis, BYZANTINE_COMMIT)).toBeNull();
      expect(checkFinality(finality, chain.genesis, BYZANTINE_COMMIT)).toEqual({ code: 'PROOF_OF_OTHER_CHAIN' });
      const foreign = decodeTrusted(bundle, twin.transactionProof(9, 2));
      const [one, two] = proof.changes;
      const borrowed = { ...foreign.changes[0]!, ancestry: one!.ancestry };
      expect(codeWith({ changes: [borrowed, two!] })).toBe(
        chainId === 'proofs' ? 'PROOF_ANCESTRY' : 'PROOF_OF_OTHER_CHAIN',
      );
      expect(codeWith({ changes: foreign.changes, target: foreign.target, claim: foreign.claim })).toBe(
        chainId === 'proofs' ? 'PROOF_ANCESTRY' : 'PROOF_OF_OTHER_CHAIN',
      );
    }
  });

  test('with a set change omitted, repeated, swapped or modified, even if the signers overlap', () => {
    const [one, two] = proof.changes;
    expect(codeWith({ changes: [two!] })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [one!] })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [] })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [one!, one!, two!] })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [two!, one!] })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [one!, { ...two!, validators: first }] })).toBe('PROOF_VALIDATORS');
  });

  test('with an unnecessary set change', () => {
    const early = decodeTrusted(bundle, chain.transactionProof(5, 0));
    expect(codeOf(encode(bundle, { ...early, changes: proof.changes }))).toBe('PROOF_ANCESTRY');
    const detour = makeChain({
      length: 8,
      validators: first,
      changes: new Map([
        [2, second],
        [4, first],
      ]),
    });
    const short = decodeTrusted(bundle, detour.transactionProof(8, 0));
    expect(codeOf(encode(bundle, short), detour.genesis)).toBe('ok');
    const withAll = [
      { ...detour.block(2), deciders: null, epoch: null, validators: second },
      { ...detour.block(4), deciders: null, epoch: null, validators: first },
    ].map(change => ({ ...change, ancestry: detour.evidence(8).ancestry(change.header.height) }));
    const long = encode(bundle, { ...short, changes: withAll });
    expect(codeOf(long, detour.genesis)).toBe('PROOF_VALIDATORS');
  });

  test('with an invented validator set that has signed the rest', () => {
    const [one, two] = proof.changes;
    const own = setOf({ w: 1, x: 1, y: 1, z: 1 });
    const parent = { ...proof.target.parent, nextValidatorsHash: validatorSetHash(chain.genesis.chainId, own) };
    const header = { ...proof.target.header, parent: blockId(parent) };
    const certificate = certify(header, own);
    const target = { header, parent, certificate: { ...certificate, signatures: certificate.signatures.slice(1) } };
    expect(codeWith({ changes: [one!, { ...two!, validators: own }], target })).toBe('PROOF_VALIDATORS');
  });

  test('with a header that is not the parent', () => {
    const [one, two] = proof.changes;
    expect(codeWith({ target: { ...proof.target, parent: two!.parent } })).toBe('PROOF_VALIDATORS');
    // Another header with the same height and the same next validator set.
    const otherwise = ({ parent }: FinalHeader) => ({ ...parent, time: parent.time + 1 });
    expect(codeWith({ target: { ...proof.target, parent: otherwise(proof.target) } })).toBe('PROOF_VALIDATORS');
    expect(codeWith({ changes: [one!, { ...two!, parent: otherwise(two!) }] })).toBe('PROOF_VALIDATORS');
  });

  test('with one signature more or less than the quorum needs', () => {
    const { certificate } = chain.block(9);
    expect(codeWith({ target: { ...proof.target, certificate } })).toBe('PROOF_NOT_MINIMAL');
    const less = { ...certificate, signatures: proof.target.certificate.signatures.slice(1) };
    expect(codeWith({ target: { ...proof.target, certificate: less } })).toBe('CERTIFICATE_QUORUM');
  });

  test('if the previous set has signed the block instead of the current one', () => {
    const stale = certify(proof.target.header, second);
    const certificate = { ...stale, signatures: stale.signatures.slice(0, 3) };
    expect(codeWith({ target: { ...proof.target, certificate } })).toMatch(/^CERTIFICATE_/);
  });

  test('with a claim of another block, or with parts of another claim', () => {
    const { claim } = decodeTrusted(bundle, chain.transactionProof(8, 2));
    expect(codeWith({ claim })).toBe('PROOF_TRANSACTION');
    expect(codeWith({ claim: decodeTrusted(bundle, chain.stateProof(8, stateKey(9))).claim })).toBe('PROOF_STATE');
    const { claim: neighbour } = decodeTrusted(bundle, chain.transactionProof(9, 1));
    if (proof.claim.type !== 'transaction' || neighbour.type !== 'transaction') throw new Error('not a transaction');
    expect(
      codeWith({ claim: { ...proof.claim, receipt: neighbour.receipt, receiptPath: neighbour.receiptPath } }),
    ).toBe('PROOF_RECEIPT');
    const receipt = { ...proof.claim.receipt, succeeded: !proof.claim.receipt.succeeded };
    expect(codeWith({ claim: { ...proof.claim, receipt } })).toBe('PROOF_RECEIPT');
    expect(codeWith({ claim: { ...proof.claim, sides: 3 } })).toBe('PROOF_TRANSACTION');
    expect(codeWith({ claim: { ...proof.claim, sides: 6 } })).toBe('PROOF_TRANSACTION');
  });

  test('with a transaction without valid signatures, even if a block contains it', () => {
    const [recorded] = chain.block(9).transactions;
    const [received] = chain.block(9).receipts;
    const signatures = recorded!.signatures.map(({ key }) => ({ key, signature: new Uint8Array(64) }));
    const transaction = { body: recorded!.body, signatures };
    const header = {
      ...proof.target.header,
      transactionsRoot: productRoot([leafOf(identify(transaction))]),
      receiptsRoot: productRoot([encode(receiptCodec, received!)]),
    };
    const certificate = minimalCertificate(certify(header, third), third, BYZANTINE_COMMIT);
    const paths = { sides: 0, transactionPath: [], receiptPath: [] };
    const claim: Claim = { type: 'transaction', transaction, receipt: received!, ...paths };
    expect(codeWith({ claim, target: { ...proof.target, header, certificate } })).toBe('PROOF_TRANSACTION');
  });

  test('if it is not in the canonical encoding', () => {
    expect(codeOf(new Uint8Array(0))).toBe('PROOF_MALFORMED');
    expect(codeOf(utf8('quorate/proof/2'))).toBe('PROOF_MALFORMED');
    expect(codeOf(Uint8Array.of(...bytes, 0))).toBe('PROOF_MALFORMED');
    expect(codeOf(bytes.slice(0, -1))).toBe('PROOF_MALFORMED');
    expect(codeOf(new Uint8Array(PROOF_BYTES_MAX + 1))).toBe('PROOF_TOO_LARGE');
    expect(codeWith({ engine: 'other' })).toBe('PROOF_OF_OTHER_ENGINE');
  });
});

describe('a proof that leads through a succession', () => {
  const left = setOf({ a: 1, b: 1 });
  const withSuccession = makeChain({
    length: 6,
    validators: first,
    changes: new Map([[3, left]]),
    collected: certificate => (certificate.height === 3 ? { ...certificate, signatures: [] } : certificate),
  });
  const block = blockId(withSuccession.block(3).header);
  const validators = left.map(({ key }, i) => ({ key, name: `node${i}` }));
  const genesisWith = (change: Partial<Succession> = {}): TrustedGenesis => ({
    ...withSuccession.genesis,
    successions: [{ height: 3, block, validators, encoded: EMPTY, ...change }],
  });
  const proof = withSuccession.transactionProof(6, 0);

  test('names the succession', () => {
    const agreed = {
      succession: { height: 3, block, validators },
      assumption: expect.stringContaining('agreed on the succession'),
    };
    expect(verifyProof(proof, genesisWith())).toMatchObject({ ok: true, value: agreed });
    expect(verifyProof(withSuccession.transactionProof(3, 0), genesisWith())).toMatchObject({
      ok: true,
      value: agreed,
    });
    expect(verifyProof(withSuccession.transactionProof(2, 0), genesisWith())).toMatchObject({
      ok: true,
      value: { succession: null },
    });
  });

  test.each<[string, TrustedGenesis]>([
    ['UNKNOWN_SUCCESSION', withSuccession.genesis],
    ['SUCCESSION_DIFFERS', genesisWith({ block: blockId(withSuccession.block(4).header) })],
    ['PROOF_VALIDATORS', genesisWith({ validators: validators.slice(1) })],
  ])('is refused if genesis.json does not name exactly this succession: %s', (code, genesis) => {
    expect(codeOf(proof, genesis)).toBe(code);
  });

  test('is refused for any block of a branch that the network has abandoned', () => {
    const abandoned = makeChain({ length: 6, validators: first });
    const codes = [1, 2, 3, 4, 5, 6].map(height => codeOf(abandoned.transactionProof(height, 0), genesisWith()));
    expect(codes).toEqual(['ok', 'ok', ...new Array(4).fill('SUCCESSION_DIFFERS')]);
  });

  test('begins with the last succession, whatever sets there were before, and also if one of them returns', () => {
    const later = makeChain({
      length: 12,
      validators: first,
      changes: new Map([
        [2, second],
        [4, left],
        [6, second],
        [8, left],
        [10, second],
      ]),
      collected: certificate =>
        [4, 8].includes(certificate.height) ? { ...certificate, signatures: [] } : certificate,
    });
    const successions = [4, 8].map(height => ({
      height,
      block: blockId(later.block(height).header),
      validators: left,
    }));
    const setsIn = (height: number) => {
      const result = verifyProof(later.transactionProof(height, 0), { ...later.genesis, successions });
      return result.ok && result.value.finality === 'instant'
        ? [result.value.succession?.height ?? null, result.value.setChanges]
        : result;
    };
    expect([3, 4, 5, 7, 8, 9, 12].map(setsIn)).toEqual([
      [null, 1],
      [4, 0],
      [4, 1],
      [4, 2],
      [8, 0],
      [8, 1],
      [8, 2],
    ]);
  });
});

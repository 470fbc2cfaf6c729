import { describe, expect, test } from 'vitest';
import { RESPONSE_BYTES_MAX } from '../../../../client/rpc/response-size.ts';
import { blockId, identify } from '../../../../ledger/crypto/ids.ts';
import {
  PROOF_BYTES_MAX,
  STATE_VALUE_BYTES_MAX,
  WORK_HEADERS_MAX,
  type WorkBundle,
  workBundle,
} from '../../../../ledger/proof/bundle.ts';
import { type ProofOptions, verifyProof } from '../../../../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { type Header, header as headerCodec } from '../../../../ledger/types/header.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { HARDNESS_MAX, meetsTarget, workOf } from '../../../../ledger/types/work/hardness.ts';
import { childSeal, encodeSeal, NONCE_BYTES, sealOf } from '../../../../ledger/types/work/seal.ts';
import { makeChain, setOf } from './proof-chain.ts';
import { INTERVAL_MS, mineChain, mined, OWN, stateKey, stateValue, workGenesis } from './work-chain.ts';

const genesis = workGenesis();
const { origin, params } = genesis.work!;
const LENGTH = 12;
const TARGET = 7;
const chain = mineChain(genesis, LENGTH);
const DEPTH = LENGTH - TARGET;

/** Returns `ok` or the error code. If a header is refused, also its height and the reason. */
function verdict(bytes: Bytes, under: TrustedGenesis = genesis, options: ProofOptions = {}): string {
  const result = verifyProof(bytes, under, options);
  if (result.ok) return 'ok';
  const { error } = result;
  return error.code === 'PROOF_WORK' ? `${error.code} ${error.height} ${error.reason}` : error.code;
}

const bytes = chain.transactionProof(TARGET, 1);
const proof = decodeTrusted(workBundle, bytes);
const verdictWith = (changed: Partial<WorkBundle>): string => verdict(encode(workBundle, { ...proof, ...changed }));
/** The headers with the one at `height` changed. */
const headersWith = (height: number, change: (header: Header) => Header): readonly Header[] =>
  chain.headers.with(height - 1, change(chain.headers[height - 1]!));

describe('a bundle of proof of work proves', () => {
  test.each([1, 4, 8])(
    'every transaction of block %i with its receipt, and states its depth as a probabilistic guarantee',
    height => {
      const work = chain.headers.reduce((sum, header) => sum + workOf(sealOf(header)!.hardness), 0n);
      chain.block(height).transactions.forEach(({ id }, index) => {
        const result = verifyProof(chain.transactionProof(height, index), genesis);
        expect(result).toMatchObject({
          ok: true,
          value: {
            genesisId: genesis.genesisId,
            engine: 'pow',
            height,
            block: blockId(chain.headers[height - 1]!),
            finality: 'probabilistic',
            faultModel: 'none',
            depth: LENGTH - height,
            work,
            claim: { type: 'transaction', id, receipt: chain.block(height).receipts[index] },
          },
        });
        expect(result.ok && result.value.assumption).toMatch(/never certain/);
        expect(result.ok && result.value.assumption).not.toMatch(/final/);
      });
    },
  );

  test('the value of a state key, or that there is none', () => {
    const claimOf = (key: string) => {
      const result = verifyProof(chain.stateProof(TARGET, key), genesis);
      return result.ok ? result.value.claim : result.error;
    };
    expect(claimOf(stateKey(2))).toEqual({ type: 'state', key: stateKey(2), value: stateValue(2) });
    expect(claimOf(stateKey(9))).toEqual({ type: 'state', key: stateKey(9), value: null });
  });

  test('less without the last headers, and requires the depth that genesis or the verifier sets', () => {
    const shown = (headers: number) => chain.transactionProof(TARGET, 1, headers);
    const least = params.finalityDepth;
    expect(least).toBe(3);
    expect([TARGET + 3, TARGET + 2].map(headers => verdict(shown(headers)))).toEqual(['ok', 'PROOF_TOO_SHALLOW']);
    const withDepth = (headers: number, leastDepth: number) => verdict(shown(headers), genesis, { leastDepth });
    expect([withDepth(TARGET, 0), withDepth(TARGET, 1)]).toEqual(['ok', 'PROOF_TOO_SHALLOW']);
    expect([withDepth(LENGTH, DEPTH), withDepth(LENGTH, DEPTH + 1)]).toEqual(['ok', 'PROOF_TOO_SHALLOW']);
    expect(verifyProof(shown(LENGTH), genesis, { leastDepth: 9 })).toEqual({
      ok: false,
      error: { code: 'PROOF_TOO_SHALLOW', depth: DEPTH, least: 9 },
    });
    const result = verifyProof(shown(TARGET + 3), genesis);
    expect(result).toMatchObject({ ok: true, value: { depth: 3, work: sealOf(chain.headers[TARGET + 2]!)!.work } });
  });
});

test('the largest possible bundle fits into a response of a node', () => {
  const widest: Header = {
    ...origin,
    chainId: 'c'.repeat(64) as ChainId,
    height: WORK_HEADERS_MAX,
    time: Number.MAX_SAFE_INTEGER,
    proposer: `02${'02'.repeat(33)}` as Header['proposer'],
    seal: encodeSeal({
      hardness: HARDNESS_MAX,
      work: workOf(HARDNESS_MAX) * BigInt(WORK_HEADERS_MAX),
      since: Number.MAX_SAFE_INTEGER,
      links: [0, 1, 2].map(() => blockId(origin)),
      nonce: new Uint8Array(NONCE_BYTES),
    }),
  };
  // A state proof has at most a hash for each sibling on a path of 64 nibbles, and a leaf with 16 entries.
  const claimBytes = STATE_VALUE_BYTES_MAX + 2 ** 16;
  const bytesMax = WORK_HEADERS_MAX * encode(headerCodec, widest).length + claimBytes;
  expect(bytesMax).toBeLessThan(PROOF_BYTES_MAX);
  expect((bytesMax / 3) * 4).toBeLessThan(RESPONSE_BYTES_MAX);
});

describe('a bundle of proof of work is refused', () => {
  test('unless it is unmodified', () => {
    expect(verdict(bytes)).toBe('ok');
    expect(encode(workBundle, proof)).toEqual(bytes);
  });

  test.each<[string, (header: Header) => Header]>([
    ['roots', header => ({ ...header, transactionsRoot: header.receiptsRoot })],
    [
      'proposer',
      header => ({ ...header, proposer: genesis.validators.find(({ key }) => key !== header.proposer)!.key }),
    ],
    ['nonce', header => ({ ...header, seal: header.seal.with(header.seal.length - 1, 77) })],
  ])('if a header has another %s, because it misses its target', (_, change) => {
    for (const height of [1, TARGET, LENGTH])
      expect(verdictWith({ headers: headersWith(height, change) }), String(height)).toBe(
        `PROOF_WORK ${height} TARGET_MISSED`,
      );
  });

  test.each([1, 3, TARGET, LENGTH - 1])('if header %i is missing', height => {
    const headers = chain.headers.toSpliced(height - 1, 1);
    const expected = height === 1 ? 'PROOF_OF_OTHER_CHAIN' : `PROOF_WORK ${height} WRONG_PARENT`;
    expect(verdictWith({ headers, height: TARGET })).toBe(expected);
    expect(verdictWith({ headers, height: TARGET - 1 })).toBe(expected);
  });

  test('if headers are reordered or duplicate', () => {
    const swapped = chain.headers.with(4, chain.headers[5]!).with(5, chain.headers[4]!);
    expect(verdictWith({ headers: swapped })).toBe('PROOF_WORK 5 WRONG_PARENT');
    expect(verdictWith({ headers: chain.headers.toReversed() })).toBe('PROOF_OF_OTHER_CHAIN');
    expect(verdictWith({ headers: [...chain.headers, chain.headers.at(-1)!] })).toBe('PROOF_WORK 13 WRONG_PARENT');
  });

  test('if a header claims a lower difficulty or more total work', () => {
    const parent = chain.headers[TARGET - 2]!;
    const due = childSeal(blockId(parent), parent, params);
    const easy = { ...due, hardness: due.hardness - 1 };
    const header = mined({ ...chain.headers[TARGET - 1]!, seal: encodeSeal(easy) }, easy);
    expect(verdictWith({ headers: chain.headers.slice(0, TARGET - 1).concat(header) })).toBe('PROOF_WORK 7 WRONG_SEAL');
    const proud = { ...due, work: due.work * 1_000n };
    const heavy = mined({ ...chain.headers[TARGET - 1]!, seal: encodeSeal(proud) }, proud);
    expect(verdictWith({ headers: chain.headers.slice(0, TARGET - 1).concat(heavy) })).toBe('PROOF_WORK 7 WRONG_SEAL');
  });

  test('if blocks follow each other too fast, even with valid work', () => {
    const hasty = mineChain(genesis, 8, { spacingMs: INTERVAL_MS / 2 - 1 });
    expect(verdict(hasty.transactionProof(4, 1))).toBe('PROOF_WORK 1 TOO_SOON');
    expect(verdict(mineChain(genesis, 8, { spacingMs: INTERVAL_MS / 2 }).transactionProof(4, 1))).toBe('ok');
  });

  test('if it is extended by headers without work', () => {
    const headers = [...proof.headers.slice(0, TARGET)];
    for (let i = 0; i < 6; i++) {
      const parent = headers.at(-1)!;
      const seal = childSeal(blockId(parent), parent, params);
      const next = { ...parent, height: parent.height + 1, parent: blockId(parent), time: parent.time + INTERVAL_MS };
      headers.push({ ...next, seal: encodeSeal(seal) });
    }
    expect(meetsTarget(blockId(headers[TARGET]!), sealOf(headers[TARGET]!)!.hardness)).toBe(false);
    expect(verdictWith({ headers })).toBe('PROOF_WORK 8 TARGET_MISSED');
  });

  test('if it continues with headers of another branch, or has no headers', () => {
    const fork = mineChain(genesis, LENGTH, { salt: 'fork' });
    expect(verdict(fork.transactionProof(TARGET, 1))).toBe('ok');
    expect(verdictWith({ headers: fork.headers })).toBe('PROOF_TRANSACTION');
    const mixed = [...chain.headers.slice(0, TARGET), ...fork.headers.slice(TARGET)];
    expect(verdictWith({ headers: mixed })).toBe('PROOF_WORK 8 WRONG_PARENT');
    expect(verdictWith({ headers: [] })).toBe('PROOF_ANCESTRY');
    for (const height of [0, LENGTH + 1]) expect(verdictWith({ height })).toBe('PROOF_ANCESTRY');
  });

  test('with a claim of another block, or with parts of another claim', () => {
    expect(verdictWith({ height: TARGET + 1 })).toBe('PROOF_TRANSACTION');
    expect(
      verdictWith({ claim: decodeTrusted(workBundle, chain.stateProof(TARGET - 1, stateKey(TARGET))).claim }),
    ).toBe('PROOF_STATE');
    const { claim: neighbour } = decodeTrusted(workBundle, chain.transactionProof(TARGET, 2));
    const { claim } = proof;
    if (claim.type !== 'transaction' || neighbour.type !== 'transaction') throw new Error('not a transaction');
    const { receipt, receiptPath, transactionPath } = neighbour;
    expect(verdictWith({ claim: { ...claim, transactionPath } })).toBe('PROOF_TRANSACTION');
    expect(verdictWith({ claim: { ...claim, sides: 3 } })).toBe('PROOF_TRANSACTION');
    expect(verdictWith({ claim: { ...claim, receipt, receiptPath } })).toBe('PROOF_RECEIPT');
    const signatures = claim.transaction.signatures.map(each => ({ ...each, signature: each.signature.with(9, 1) }));
    expect(verdictWith({ claim: { ...claim, transaction: { ...claim.transaction, signatures } } })).toBe(
      'PROOF_TRANSACTION',
    );
  });

  test('with a transaction without valid signatures, even if a block contains it', () => {
    const unsigned = ({ body, signatures }: IdentifiedTransaction): IdentifiedTransaction =>
      identify({ body, signatures: signatures.map(each => ({ ...each, signature: each.signature.with(9, 1) })) });
    const forged = mineChain(genesis, 5, { change: unsigned });
    expect(verdict(forged.transactionProof(2, 0))).toBe('PROOF_TRANSACTION');
    expect(verdict(forged.stateProof(2, stateKey(1)))).toBe('ok');
  });

  test('under any other genesis', () => {
    const easier = workGenesis({ ...OWN, hardnessMinBits: 9 });
    expect(verdict(bytes, easier)).toBe('PROOF_OF_OTHER_CHAIN');
    expect(verdict(bytes, workGenesis(OWN, 'other'))).toBe('PROOF_OF_OTHER_CHAIN');
    const claimed = { ...genesis, chainId: 'other' as ChainId };
    expect(verdict(bytes, claimed)).toBe('PROOF_OF_OTHER_CHAIN');
    const moved = { ...genesis, work: { params, origin: { ...origin, time: origin.time - 1 } } };
    expect(verdict(bytes, moved)).toBe('PROOF_OF_OTHER_CHAIN');
    const harder = { ...genesis, work: { origin, params: { ...params, hardnessStart: params.hardnessStart + 1 } } };
    expect(verdict(bytes, harder)).toBe('PROOF_WORK 1 WRONG_SEAL');
  });

  test('for an engine with certificates, and a bundle with certificates for proof of work', () => {
    const validators = setOf({ a: 1, b: 1, c: 1, d: 1 });
    const signed = makeChain({ length: 3, validators });
    for (const engine of ['pbft', 'pos', 'raft', 'paxos'])
      expect(verdict(bytes, { ...genesis, engine, work: null }), engine).toBe('PROOF_OF_OTHER_ENGINE');
    expect(verdict(bytes, { ...genesis, engine: 'pbft' })).toBe('PROOF_OF_OTHER_ENGINE');
    expect(verdict(signed.transactionProof(2, 0), signed.genesis)).toBe('ok');
    expect(verdict(signed.transactionProof(2, 0), genesis)).toBe('PROOF_OF_OTHER_ENGINE');
  });

  test.each<[string, Record<string, number>]>([
    ['that is out of range', { hardnessStartBits: 200 }],
    ['that contradicts another', { hardnessStartBits: 10, hardnessMinBits: 11 }],
    ['that is unknown', { finalDepth: 6 }],
  ])('under a genesis with a parameter %s', (_, own) => {
    expect(workGenesis(own).work).toBeNull();
    expect(verdict(bytes, { ...genesis, work: workGenesis(own).work })).toBe('PROOF_ENGINE_UNKNOWN');
  });

  test('if it is not in the canonical encoding', () => {
    expect(verdict(Uint8Array.of(...bytes, 0))).toBe('PROOF_MALFORMED');
    expect(verdict(bytes.slice(0, -1))).toBe('PROOF_MALFORMED');
    expect(verdict(encode(workBundle, proof).with(0, 19))).toBe('PROOF_MALFORMED');
    expect(verdict(utf8('quorate/work-proof/1'))).toBe('PROOF_MALFORMED');
  });
});

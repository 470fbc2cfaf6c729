/** Proofs of another ledger that begin with a checkpoint instead of its genesis. */
import { expect, it } from 'vitest';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import { genesisId } from '../../../../ledger/genesis/genesis.ts';
import { bundle, type SetChange, setChanges } from '../../../../ledger/proof/bundle.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import type { SuccessionSummary } from '../../../../ledger/types/succession.ts';
import { checkpoint } from '../../../../modules/deals/rules/checkpoint.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import { alice, clerk, op } from '../../../unit/ledger/fixtures.ts';
import { type ChainOptions, makeChain, setOf, stateKey } from '../../../unit/ledger/proof/proof-chain.ts';
import { genesisOf, provingLedger, remoteGenesisOf } from '../../../unit/ledger/proving-ledger.ts';

const setAfter = (height: number, name = 'honest') => setOf({ [`${name} ${height} a`]: 1, [`${name} ${height} b`]: 1 });
const genesis = genesisOf('proofs', setAfter(0));
const { chainId: ledger } = genesis;

/** A proof of block 6 of a chain in which each of the blocks 1 to 4 replaces all validators. */
function proofOf(name: string, options: Partial<ChainOptions> = {}) {
  const changes = new Map([1, 2, 3, 4].map(height => [height, setAfter(height, name)]));
  const chain = makeChain({ length: 6, validators: setAfter(0), changes, genesisId: genesisId(genesis), ...options });
  return decodeTrusted(bundle, chain.stateProof(6, stateKey(1)));
}

const honest = proofOf('honest');
const forged = proofOf('forger', { validators: setAfter(0, 'forger') });
const at = (height: number, proof = honest) => proof.changes[height - 1]!;
const unsigned = <T extends SetChange>(change: T): T => ({
  ...change,
  certificate: { ...change.certificate, signatures: [] },
});
const asSuccession = ({ header, validators }: SetChange): SuccessionSummary => ({
  height: header.height,
  block: blockId(header),
  validators,
});
const checkpointing = (...changes: SetChange[]) => op(checkpoint, { ledger, proof: encode(setChanges, changes) });

/** The verdict on a proof that is valid, as these are not about deals. */
const VALID = 'NOTHING_PROVEN';

function trustingLedger(rulesVersion?: number) {
  const here = provingLedger('here', rulesVersion);
  const trusts = (successions: SuccessionSummary[], trusted = genesis) =>
    here.record(alice, [op(trust, { ledger, genesis: remoteGenesisOf(trusted, successions) })]);
  trusts([]);
  return {
    here,
    trusts,
    records: (...changes: SetChange[]) => here.record(clerk, [checkpointing(...changes)]).verdict,
    provesFrom(height: number, whole = honest): string {
      const proof = encode(bundle, {
        ...whole,
        changes: [unsigned(at(height, whole)), ...whole.changes.slice(height)],
      });
      return here.record(clerk, [op(setAside, { which: { type: 'elsewhere', ledger, proof }, payment: 0 })]).verdict;
    },
  };
}

it('a proof may begin with any checkpoint, and with no other block', () => {
  const { here, records, provesFrom } = trustingLedger();
  expect(provesFrom(2)).toBe('BAD_PROOF');
  expect(here.record(clerk, [checkpointing(at(1), at(2))]).receipt.events).toEqual([
    { kind: 'deals.checkpointed', attributes: { ledger, height: '2', block: blockId(at(2).header) } },
  ]);
  expect(records(unsigned(at(2)), at(3), at(4))).toBe('ok');
  expect([1, 2, 3, 4].map(height => provesFrom(height))).toEqual(['BAD_PROOF', VALID, 'BAD_PROOF', VALID]);
  expect(provesFrom(2, forged)).toBe('BAD_PROOF');
});

it.each<[string, SetChange[]]>([
  ['no changes', []],
  ['a gap', [at(1), at(3)]],
  ['other first validators', [at(1, forged)]],
  [
    'the signatures of others',
    [{ ...at(1), certificate: { ...at(1).certificate, signatures: at(1, forged).certificate.signatures } }],
  ],
  ['another chain id', [at(1, proofOf('honest', { chainId: 'other' }))]],
  ['a start that is no checkpoint', [unsigned(at(3)), at(4)]],
  ['an unsigned change after a checkpoint', [unsigned(at(2)), unsigned(at(3))]],
  ['other validators for a checkpoint', [{ ...unsigned(at(2)), validators: at(2, forged).validators }, at(3, forged)]],
  ['deciders for whom nobody vouches', [unsigned(at(2)), { ...at(3, forged), deciders: at(2, forged).validators }]],
])('BAD_PROOF: a checkpoint with %s', (_, changes) => {
  const { records } = trustingLedger();
  expect(records(at(1), at(2))).toBe('ok');
  expect(records(...changes)).toBe('BAD_PROOF');
});

it('refuses a checkpoint that is malformed, or of an unknown ledger', () => {
  const { here } = trustingLedger();
  expect(here.record(clerk, [op(checkpoint, { ledger, proof: Uint8Array.of(1) })]).verdict).toBe('BAD_PROOF');
  expect(provingLedger('here').record(clerk, [checkpointing(at(1))]).verdict).toBe('UNKNOWN_LEDGER');
});

it.each([1, 2, 3])('a checkpoint proves nothing on a branch that a succession at height %i has left', height => {
  const { trusts, records, provesFrom } = trustingLedger();
  expect(records(at(1), at(2))).toBe('ok');
  trusts([asSuccession(at(height, proofOf('successor')))]);
  expect(provesFrom(2)).toBe('BAD_PROOF');
  expect(records(unsigned(at(2)), at(3))).toBe('BAD_PROOF');
  expect(records(at(1), at(2), at(3))).toBe('BAD_PROOF');
});

it('a checkpoint ends with the trust in the succession that it was proven from', () => {
  const { trusts, records, provesFrom } = trustingLedger();
  const invented = proofOf('successor');
  trusts([asSuccession(at(1, invented))]);
  expect(records(unsigned(at(1, invented)), at(2, invented))).toBe('ok');
  expect(provesFrom(2, invented)).toBe(VALID);
  trusts([]);
  expect(provesFrom(2, invented)).toBe('BAD_PROOF');
});

it('a succession that is listed with a false height does not become a checkpoint from genesis', () => {
  const { trusts, records } = trustingLedger();
  const invented = at(
    2,
    proofOf('', {
      changes: new Map([
        [1, setAfter(1)],
        [2, setAfter(2, 'forger')],
      ]),
    }),
  );
  trusts([{ ...asSuccession(invented), height: 1e9 }]);
  expect(records(at(1), unsigned(invented))).toBe('BAD_PROOF');
});

it('a checkpoint ends with the trust in the genesis that it was proven from', () => {
  const { trusts, records } = trustingLedger();
  trusts([], genesisOf('proofs', setAfter(0, 'forger')));
  expect(records(at(1, forged))).toBe('ok');
  trusts([]);
  expect(records(unsigned(at(1, forged)), at(2, forged))).toBe('BAD_PROOF');
});

it('records checkpoints of a distrusted ledger, which allow no new payments', () => {
  const { here, records, provesFrom } = trustingLedger();
  here.record(alice, [op(trust, { ledger, genesis: null })]);
  expect(records(at(1))).toBe('ok');
  expect(provesFrom(1)).toBe('UNKNOWN_LEDGER');
});

it('no block has a checkpoint before version 5 of the rules', () => {
  expect(trustingLedger(4).here.record(clerk, [checkpointing(at(1))])).toBeNull();
});

it.each([
  [6, 'BAD_PROOF', 'BAD_PROOF'],
  [7, 'ok', VALID],
])('version %i answers the proofs of a ledger that has changed its engine with %s', (version, recorded, proven) => {
  const older = { ...genesis, rulesVersion: 6 };
  const moved = proofOf('honest', { genesisId: genesisId(older), epochs: [{ engine: 'raft', after: 2 }] });
  const { trusts, records, provesFrom } = trustingLedger(version);
  trusts([], older);
  expect(records(at(1, moved))).toBe('ok');
  expect(provesFrom(1, moved)).toBe(proven);
  expect(records(unsigned(at(1, moved)), at(2, moved), at(3, moved))).toBe(recorded);
});

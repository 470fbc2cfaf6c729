/** Tests proofs of the present state from the view of an application that does not trust the node. */
import { beforeEach, expect, it, vi } from 'vitest';
import { verifyBalance } from '../../../../client/proofs/state-proof.ts';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import { trustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { verifyValue } from '../../../../modules/kv/client/proof.ts';
import { alice, bob, op, stranger } from '../../ledger/fixtures.ts';
import { provingLedger } from '../../ledger/proving-ledger.ts';

const MINUTE_MS = 60_000;
const token = 'QRT';
const ledger = provingLedger('proving');
const genesis = trustedGenesis(unwrap(parseGenesis(utf8(JSON.stringify(ledger.genesisJson)))));
const demand = { genesis, maxAgeMs: MINUTE_MS };

const pay = (amount: bigint) => ledger.record(alice, [op(transfer, { token, to: bob.address, amount })]);
const share = (key: string, ttlMs: number | null) =>
  ledger.record(alice, [op(put, { key, value: utf8('12.50'), ttlMs, condition: null })]);
const proofOf = (path: string) => toBase64(ledger.prove(path));
const balanceProof = ({ address } = bob) => proofOf(`tokens/balance/${token}/${address}`);
const balanceIn = (bundle: string, { address } = bob) => verifyBalance(bundle, { token, address, ...demand });
const valueIn = (bundle: string, key: string) => verifyValue(bundle, { key, ...demand });

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: ledger.now });
  return () => void vi.useRealTimers();
});

it('a proof of a balance shows what the address has, or that it has nothing', () => {
  pay(250n);
  vi.setSystemTime(ledger.now);
  expect(balanceIn(balanceProof())).toMatchObject({
    value: { balance: { amount: 1250n, setAside: 0n, frozen: false }, time: ledger.now },
  });
  expect(balanceIn(balanceProof(stranger), stranger)).toMatchObject({ value: { balance: { amount: 0n } } });
});

it('a proof of something else is refused', () => {
  const other = { error: { code: 'PROOF_OF_OTHER', message: expect.stringContaining(bob.address) } };
  expect(balanceIn(balanceProof(alice))).toMatchObject(other);
  expect(balanceIn(proofOf(`tokens/balance/CHF/${bob.address}`))).toMatchObject(other);
  expect(balanceIn(toBase64(pay(1n).proof()))).toMatchObject(other);
  expect(valueIn(balanceProof(), 'org0/price')).toMatchObject({ error: { code: 'PROOF_OF_OTHER' } });
});

it('a damaged proof, or one of another network, is refused', () => {
  const damaged = ledger.prove(`tokens/balance/${token}/${bob.address}`);
  damaged[damaged.length - 1]! ^= 1;
  expect(balanceIn(toBase64(damaged))).toMatchObject({ error: { code: 'PROOF_STATE' } });
  expect(balanceIn('?')).toMatchObject({ error: { code: 'PROOF_MALFORMED' } });
  const other = provingLedger('other');
  other.record(alice, [op(transfer, { token, to: bob.address, amount: 250n })]);
  const forged = toBase64(other.prove(`tokens/balance/${token}/${bob.address}`));
  expect(balanceIn(forged)).toMatchObject({ error: { code: 'PROOF_OF_OTHER_CHAIN' } });
});

it('a proof from before a payment is refused once it is older than maxAgeMs', () => {
  const before = balanceProof();
  vi.setSystemTime(ledger.now + MINUTE_MS);
  expect(balanceIn(before)).toMatchObject({ ok: true });
  vi.setSystemTime(ledger.now + MINUTE_MS + 1);
  expect(balanceIn(before)).toMatchObject({ error: { code: 'PROOF_TOO_OLD', hint: 'get a new proof from a node' } });
  vi.setSystemTime(ledger.now - MINUTE_MS - 1);
  expect(balanceIn(before)).toMatchObject({ error: { code: 'CLOCK_BEHIND' } });
});

it('a proof of a key shows its value and whose it is, and null if it has none or has expired', () => {
  share('org0/price', null);
  share('org0/offer', 500);
  pay(1n);
  vi.setSystemTime(ledger.now);
  const currentOf = (key: string) => unwrap(valueIn(proofOf(`kv/value/${key}`), key)).current;
  expect(currentOf('org0/price')).toMatchObject({ value: utf8('12.50'), member: 'org0' });
  expect(currentOf('org0/offer')).toBeNull();
  expect(currentOf('org0/nothing')).toBeNull();
});

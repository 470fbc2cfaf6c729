import { expect, it, onTestFinished, vi } from 'vitest';
import { verifyEach } from '#crypto';
import { signTransaction } from '../../../../client/transactions/transaction.ts';
import { identify } from '../../../../ledger/crypto/ids.ts';
import { hasValidSignatures } from '../../../../ledger/crypto/signatures.ts';
import { RULES_VERSION_MAX, SIGNATURES_COFACTORED } from '../../../../ledger/rules-version.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { AUDIT_BATCH_SIGNATURES, createSignatureAudit } from '../../../../node/audit/signature-audit.ts';
import { startVerificationPool, type VerificationPool } from '../../../../node/signatures/verification-pool.ts';
import { TOKEN } from '../../../support/funded-network.ts';
import { signedWithTorsion } from '../../../support/torsion.ts';
import { alice, bob, createTestLedger, op, transaction } from '../../../unit/ledger/fixtures.ts';
import { secretOf } from '../../../unit/node/network/nodes.ts';

const ONE_KEY = [secretOf('first')];
const TWO_KEYS = [...ONE_KEY, secretOf('second')];

/** Returns a payment whose signatures at the given positions are invalid. */
function payment(keys: typeof ONE_KEY, ...forged: number[]) {
  const { body } = transaction(alice, [op(transfer, { token: TOKEN, to: bob.address, amount: 1n })]);
  const changed = signTransaction(body, keys).signatures.map(({ key, signature }, i) => ({
    key,
    signature: forged.includes(i) ? signature.with(5, signature[5]! ^ 1) : signature,
  }));
  return identify({ body, signatures: changed });
}

const KINDS = [payment(ONE_KEY), payment(ONE_KEY, 0), payment(TWO_KEYS), payment(TWO_KEYS, 1), payment(TWO_KEYS, 0, 1)];
const BLOCKS = [2, 0, 3 * AUDIT_BATCH_SIGNATURES, 1, AUDIT_BATCH_SIGNATURES, 5].map(length =>
  Array.from({ length }, (_, i) => KINDS[i % KINDS.length]!),
);
const invalid = KINDS.filter(each => !hasValidSignatures(each, each.id));

async function startThread(code?: string): Promise<VerificationPool> {
  const start = `import { parentPort } from 'node:worker_threads'; parentPort.postMessage([]);`;
  const file = code ? new URL(`data:text/javascript,${start} parentPort.on('message', () => ${code})`) : undefined;
  const pool = await startVerificationPool(1, () => {}, file);
  onTestFinished(pool.stop);
  return pool;
}

it.each([
  ['without threads', () => null],
  ['with a thread', () => startThread()],
  ['with a thread that never answers', () => startThread('null')],
  ['with a thread that ends', () => startThread('process.exit(0)')],
])('finds each forged transaction once and in order, %s', async (_, start) => {
  const audit = createSignatureAudit(createTestLedger().rules, await start());
  for (const [height, transactions] of BLOCKS.entries()) await audit.add(height, transactions, RULES_VERSION_MAX);
  expect(invalid).toHaveLength(3);
  expect(audit.finish()).toMatchObject(
    BLOCKS.flatMap((block, height) =>
      block.filter(each => invalid.includes(each)).map(({ id }) => ({ height, message: id })),
    ),
  );
});

it('leaves a full batch to a thread, and counts its forgeries when it answers', async () => {
  const verify = vi.fn<VerificationPool['verify']>();
  const audit = createSignatureAudit(createTestLedger().rules, { freeSlots: () => 1, verify });
  await audit.add(1, new Array(AUDIT_BATCH_SIGNATURES).fill(KINDS[0]).with(7, KINDS[1]), RULES_VERSION_MAX);
  expect(audit.found()).toBe(0);
  const [claims, done] = verify.mock.lastCall!;
  done(verifyEach(claims));
  expect(audit.found()).toBe(1);
});

it('judges the signatures of each block by its version of the rules, also on a thread', async () => {
  const audit = createSignatureAudit(createTestLedger().rules, await startThread());
  const block = new Array(AUDIT_BATCH_SIGNATURES).fill(KINDS[0]).with(7, signedWithTorsion(KINDS[0]!, ONE_KEY[0]!));
  await audit.add(1, block, SIGNATURES_COFACTORED - 1);
  await audit.add(2, block, SIGNATURES_COFACTORED);
  expect(audit.finish()).toMatchObject([{ height: 1 }]);
});

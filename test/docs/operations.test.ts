/** The test vectors in docs/vectors.json. `vitest run test/docs -u` writes them. */

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publicKeyOf } from '#crypto';
import { MODULES } from '../../app/rules.ts';
import { operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import { accountAddress } from '../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { operationsByKind } from '../../ledger/module/module.ts';
import { put } from '../../ledger/system/kv/put.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { toHex, utf8 } from '../../ledger/types/bytes.ts';
import { type Codec, decodeTrusted, encode } from '../../ledger/types/codec.ts';
import type { ChainId, TransactionId } from '../../ledger/types/ids.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import { presentTransaction, presentValue } from '../../node/rpc/presentation.ts';
import { findOperation } from '../support/modules.ts';
import { WORDS } from '../unit/explorer/operation-words.ts';

const DOCS = join(import.meta.dirname, '../../docs');

/**
 * An example of every operation and of each of its variants: its payload as the API writes it, and as it is encoded.
 */
function examples() {
  const found = new Map<string, { kind: string; payload: string; encoded: string }>();
  for (const [kind, value] of WORDS) {
    const schema = findOperation(kind)!.schema as Codec<unknown>;
    const bytes = encode(schema, value);
    const payload = JSON.stringify(presentValue(schema, decodeTrusted(schema, bytes)));
    const variant = [kind, ...(payload.match(/"type":"\w+"/g) ?? [])].join();
    // The longest example shows the most fields.
    if (payload.length > (found.get(variant)?.payload.length ?? 0))
      found.set(variant, { kind, payload, encoded: toHex(bytes) });
  }
  return [...found.values()];
}

/** A transaction that uses every field, signed with keys of all types. */
function signedTransaction() {
  const keys = (['ed25519', 'p256', 'secp256k1'] as const).map(
    (type, i): SecretKey => ({ type, secret: new Uint8Array(32).fill(i + 1) }),
  );
  const sender = accountAddress(3, keys.map(publicKeyOf).sort());
  const body = {
    chainId: 'example' as ChainId,
    sender,
    validUntil: 1_769_861_100_000,
    salt: utf8('saltsalt'),
    after: '5a'.repeat(32) as TransactionId,
    operations: [
      operationOf(put, { key: `${sender}/dock`, value: utf8('7'), ttlMs: 90_000, condition: { type: 'absent' } }),
      operationOf(transfer, { token: 'QRT', to: sender, amount: 1250n }),
    ],
  };
  const transaction = signTransaction(body, keys);
  return {
    secretKeys: keys.map(({ type, secret }) => `${type}:${toHex(secret)}`),
    transaction: presentTransaction(transaction, operationsByKind(MODULES)),
    signedBytes: toHex(transactionSigningBytes(body.chainId, transaction.id)),
    encoded: toHex(encodeTransaction(transaction)),
  };
}

test('docs/vectors.json has the encoding of every operation, and of a signed transaction', async () => {
  const operations = examples().map(
    ({ kind, payload, encoded }) => `{"kind":"${kind}","payload":${payload},"encoded":"${encoded}"}`,
  );
  const transaction = JSON.stringify(signedTransaction(), null, 2);
  const text = `{"operations":[\n${operations.join(',\n')}\n],\n"signedTransaction":${transaction}}\n`;
  await expect(text).toMatchFileSnapshot(join(DOCS, 'vectors.json'));
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { publicKeyOf, sha256, verify } from '#crypto';
import { once, onceValue } from '../../../../client/idempotency/idempotency.ts';
import {
  addSignature,
  createTransactionBody,
  operationOf,
  payloadsOf,
  signTransaction,
  validUntilOf,
} from '../../../../client/transactions/transaction.ts';
import { parseTransactionFile, transactionFile } from '../../../../client/transactions/transaction-file.ts';
import { signMessage, verifyMessage } from '../../../../client/wallet/message.ts';
import { transactionSigningBytes } from '../../../../ledger/crypto/ids.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import { acquireLock } from '../../../../modules/kv/client/lock.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';

const keyOf = (byte: number, type: SecretKey['type'] = 'ed25519'): SecretKey => ({
  type,
  secret: new Uint8Array(32).fill(byte),
});
const alice = keyOf(1);
const bob = keyOf(2, 'p256');
const addressOf = (key: SecretKey) => accountAddress(1, [publicKeyOf(key)]);
const payload = { token: 'QRT', to: addressOf(bob), amount: 1250n };
const entry = { key: 'a', value: utf8('12.50'), ttlMs: null, condition: null };
const account = { account: addressOf(bob), roles: [] };
const draft = {
  chainId: 'test-chain' as ChainId,
  sender: addressOf(alice),
  validUntil: 1_800_000_000_000,
  operations: [operationOf(transfer, payload)],
};

describe('a transaction', () => {
  it('has a payload that the operation can decode', () => {
    const [operation] = createTransactionBody(draft).operations;
    expect(operation!.kind).toBe('tokens.transfer');
    expect(payloadsOf(transfer, [operationOf(put, entry), operation!])).toEqual([payload]);
  });

  it.each([12.5, 12, '12', '12.50', undefined, Number.NaN])(
    'cannot have an amount that is not a bigint: %o',
    amount => {
      expect(() => operationOf(transfer, { ...payload, amount: amount as unknown as bigint })).toThrow(
        /bigint.*parseAmount/,
      );
    },
  );

  it.each(['', 'no spaces', '12€', 'Euro\ud83d'])('cannot have an invalid text in a field: %j', token => {
    const refusal = { code: 'BAD_VALUE', message: expect.stringContaining(`"${token}"`) };
    expect(() => operationOf(transfer, { ...payload, token })).toThrow(expect.objectContaining(refusal));
  });

  it('explains which keys and amounts are valid', () => {
    expect(() => operationOf(put, { ...entry, key: 'a b' })).toThrow('"a b" is not 1 to 200 printable ASCII');
    expect(() => operationOf(transfer, { ...payload, amount: -1n })).toThrow('above zero');
  });

  it.each([0, 101])('cannot have %i operations', count => {
    const operations = Array(count).fill(draft.operations[0]);
    const refusal = { code: 'BAD_VALUE', message: expect.stringContaining('1 to 100 operations') };
    expect(() => createTransactionBody({ ...draft, operations })).toThrow(expect.objectContaining(refusal));
  });

  it('refuses a lock below the minimum ttlMs', async () => {
    const taken = await acquireLock('a', { urls: [], holder: { address: addressOf(alice), key: alice }, ttlMs: 4_999 });
    expect(taken).toMatchObject({ error: { code: 'LOCK_TOO_SHORT', hint: expect.stringContaining('5000 ms') } });
  });

  const { key, value, ttlMs } = entry;
  it.each([
    ['value', () => operationOf(put, { ...entry, value: '12.50' as never })],
    ['value', () => operationOf(put, { ...entry, value: [1, 2] as never })],
    ['value', () => operationOf(put, { ...entry, value: new ArrayBuffer(2) as never })],
    ['ttlMs', () => operationOf(put, { key, value } as never)],
    ['condition', () => operationOf(put, { key, value, ttlMs } as never)],
    ['key', () => operationOf(put, {} as never)],
    ['its payload', () => operationOf(put, undefined as never)],
    ['suspended', () => operationOf(updateAccount, { ...account, suspended: 'false' as never })],
    ['ignoreFields', () => operationOf(capture, { type: 'event', event: value, ignoreFields: 'note' as never })],
  ])('names the field %s if an untyped caller passes a wrong value, or none', (field, make) => {
    const refusal = { code: 'BAD_VALUE', message: expect.stringContaining(` ${field}: `) };
    expect(make).toThrow(expect.objectContaining(refusal));
  });

  it('has a different id each time because of its salt', () => {
    const ids = [0, 1].map(() => signTransaction(createTransactionBody(draft), [alice]).id);
    expect(ids[0]).not.toBe(ids[1]);
  });

  it('has valid signatures sorted by key, and the same id whoever signed first', () => {
    const body = createTransactionBody(draft);
    const [one, other] = [
      [alice, bob],
      [bob, alice],
    ].map(keys => signTransaction(body, keys));
    expect(one).toEqual(other);
    expect(one!.signatures.map(each => each.key)).toEqual([alice, bob].map(publicKeyOf).sort());
    for (const { key, signature } of one!.signatures)
      expect(verify(key, transactionSigningBytes(body.chainId, one!.id), signature)).toBe(true);
    expect(signTransaction(body, []).id).toBe(one!.id);
  });

  it('has one signature of a key that signed twice', () => {
    const once = signTransaction(createTransactionBody(draft), [alice]);
    expect(addSignature(once, alice)).toEqual(once);
  });
});

describe('validUntilOf', () => {
  const head = 1_000_000_000;
  const minute = 60_000;
  it.each([
    ['uses the local clock if it agrees with the node', head, 5 * minute],
    ['uses the time of the node if the local clock is behind', head - 60 * minute, 5 * minute],
    ['uses the local clock if it is a little ahead', head + 2 * minute, 7 * minute],
    ['limits the influence of a clock that is far ahead', head + 600 * minute, 9 * minute],
  ])('%s', (_what, now, expected) => {
    expect(validUntilOf(head, now) - head).toBe(expected);
  });

  it('stays within the ten minutes that a network accepts, whatever the local clock says', async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat(), (nodeNow, now) => {
        const validUntil = validUntilOf(nodeNow, now);
        expect(validUntil).toBeGreaterThan(nodeNow);
        expect(validUntil).toBeLessThanOrEqual(nodeNow + 10 * minute);
      }),
    );
  });
});

describe('a transaction file', () => {
  const signed = signTransaction(createTransactionBody(draft), [alice]);
  const file = transactionFile(signed);

  it('can be parsed as JSON, and as base64 alone', () => {
    expect(parseTransactionFile(JSON.stringify(file, null, 2))).toEqual({ ok: true, value: signed });
    expect(parseTransactionFile(`${file.tx}\n`)).toEqual({ ok: true, value: signed });
    const lines = String(file.tx).replace(/.{76}/g, '$&\r\n');
    expect(parseTransactionFile(lines)).toEqual({ ok: true, value: signed });
  });

  const other = transactionFile(signTransaction(createTransactionBody(draft), [alice]));
  it.each([
    [
      'a transaction whose id differs from that in the file',
      JSON.stringify({ ...file, tx: other.tx }),
      'TRANSACTION_FILE_DAMAGED',
    ],
    ['no transaction', JSON.stringify({ version: 1, id: file.id }), 'TRANSACTION_FILE_DAMAGED'],
    ['half a transaction', String(file.tx).slice(0, 100), 'TRANSACTION_FILE_DAMAGED'],
    ['broken JSON', '{"tx": ', 'TRANSACTION_FILE_DAMAGED'],
    ['nothing', '', 'TRANSACTION_FILE_DAMAGED'],
    ['text', 'not a transaction', 'TRANSACTION_FILE_DAMAGED'],
    ['far too much', 'A'.repeat(1_000_000), 'TRANSACTION_FILE_DAMAGED'],
    ['a later version', JSON.stringify({ ...file, version: 2 }), 'TRANSACTION_FILE_VERSION'],
  ])('refuses %s', (_what, text, code) => {
    expect(parseTransactionFile(text)).toMatchObject({ ok: false, error: { code } });
  });
});

describe('a signed message', () => {
  const message = utf8('I am alice');
  it.each([alice, bob, keyOf(3, 'secp256k1')])('proves who holds a key: $type', key => {
    expect(verifyMessage(signMessage(key, message), message, addressOf(key))).toEqual({
      ok: true,
      value: publicKeyOf(key),
    });
  });

  it.each([
    ['another message', signMessage(alice, utf8('I am bob')), addressOf(alice), 'SIGNATURE_INVALID'],
    ['another address', signMessage(alice, message), addressOf(bob), 'KEY_NOT_OF_ADDRESS'],
    ['half a signature', signMessage(alice, message).slice(0, 40), addressOf(alice), 'SIGNATURE_MALFORMED'],
    ['text', 'signed, alice', addressOf(alice), 'SIGNATURE_MALFORMED'],
  ])('cannot be verified with %s', (_what, signature, address, code) => {
    expect(verifyMessage(signature, message, address)).toMatchObject({ ok: false, error: { code } });
  });

  it('is never valid as the signature of a transaction', () => {
    const signed = signTransaction(createTransactionBody(draft), [alice]);
    const bytes = transactionSigningBytes(draft.chainId, signed.id);
    const [, signature] = [signMessage(alice, bytes), signed.signatures[0]!.signature];
    expect(verify(publicKeyOf(alice), bytes, signature)).toBe(true);
    const asMessage = Buffer.from(signMessage(alice, bytes), 'base64').subarray(-64);
    expect(verify(publicKeyOf(alice), bytes, new Uint8Array(asMessage))).toBe(false);
  });
});

it('once() returns the operation that modules/kv/SPEC.md describes', () => {
  const { kind, payload } = draft.operations[0]!;
  const alone = Uint8Array.of(1, kind.length, ...utf8(kind), payload.length, ...payload);
  expect(once('org0', 'invoice-4711', draft.operations)).toEqual(
    operationOf(put, {
      key: 'org0/once/invoice-4711',
      value: sha256(alone),
      ttlMs: null,
      condition: { type: 'absent' },
    }),
  );
  expect(onceValue(draft.operations)).toEqual(sha256(alone));
});

it.each([100, 101])('once() refuses %i operations, because it adds one', count => {
  const operations = Array(count).fill(draft.operations[0]);
  const refusal = { code: 'BAD_VALUE', message: expect.stringContaining(`at most 99 operations, not ${count}`) };
  expect(() => once('org0', 'rent', operations)).toThrow(expect.objectContaining(refusal));
});

it.each(['', ' ', 'x'.repeat(200)])('once() refuses the name %j', name => {
  const refusal = { code: 'BAD_VALUE', message: expect.stringContaining(`"${name}"`) };
  expect(() => once('org0', name)).toThrow(expect.objectContaining(refusal));
});

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { identify, packTransactions } from '../../../../ledger/crypto/ids.ts';
import { type Address, address } from '../../../../ledger/types/address.ts';
import { concatBytes, LONG_LIVED_SLAB_BYTES, toHex } from '../../../../ledger/types/bytes.ts';
import {
  ascending,
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  option,
  struct,
  text,
} from '../../../../ledger/types/codec.ts';
import {
  type ChainId,
  chainId,
  type Hash,
  hash,
  millis,
  type PublicKey,
  publicKey,
} from '../../../../ledger/types/ids.ts';
import {
  encodeTransaction,
  skipTransaction,
  summaryOf,
  type Transaction,
  transaction,
  transactionBody,
} from '../../../../ledger/types/transaction.ts';

/**
 * The schema of a transaction in its simplest form, for comparison: each field is decoded separately, and each byte
 * string copied.
 */
const simpleCodec: Codec<Transaction> = struct({
  body: struct({
    chainId,
    sender: address,
    validUntil: millis,
    salt: fixed(8),
    after: option(hash),
    operations: list(struct({ kind: text(48), payload: bytes(300 * 1024) }), 100),
  }),
  signatures: ascending(struct({ key: publicKey, signature: fixed(64) }), 16, (a, b) => (a.key < b.key ? -1 : 1)),
});

const sized = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const senders: fc.Arbitrary<Address> = sized(32).map(rest => {
  const decoded = decode(address, Uint8Array.of(1, 0, ...rest));
  if (!decoded.ok) throw new Error(decoded.error.reason);
  return decoded.value;
});
const keys = fc
  .tuple(fc.constantFrom('01', '0202', '0203', '0302', '0303'), sized(32))
  .map(([type, point]) => `${type}${toHex(point)}` as PublicKey);

const transactions: fc.Arbitrary<Transaction> = fc.record({
  body: fc.record({
    chainId: fc.stringMatching(/^[a-z0-9][a-z0-9._-]{0,63}$/).map(each => each as ChainId),
    sender: senders,
    validUntil: fc.maxSafeNat(),
    salt: sized(8),
    after: fc.option(sized(32).map(each => toHex(each) as Hash)),
    operations: fc.array(
      fc.record({ kind: fc.constantFrom('tokens.transfer', 'a.b'), payload: fc.uint8Array({ maxLength: 300 }) }),
      { minLength: 1, maxLength: 3 },
    ),
  }),
  signatures: fc
    .uniqueArray(fc.record({ key: keys, signature: sized(64) }), { maxLength: 3, selector: each => each.key })
    .map(each => each.sort((a, b) => (a.key < b.key ? -1 : 1))),
});

/** Different ways to receive the same bytes: in their own memory, in a larger frame, in a Buffer. */
const framings = {
  alone: (encoded: Uint8Array) => encoded.slice(),
  'in a frame': (encoded: Uint8Array) =>
    concatBytes(Uint8Array.of(1), encoded, new Uint8Array(1000)).subarray(1, 1 + encoded.length),
  'in a Buffer': (encoded: Uint8Array) => Buffer.from(encoded),
  'as a whole Buffer': (encoded: Uint8Array) => Buffer.from(encoded.slice().buffer),
};

function read<T>(codec: Codec<T>, frame: Uint8Array): T {
  const decoded = decode(codec, frame);
  if (!decoded.ok) throw new Error(decoded.error.reason);
  return decoded.value;
}

test('skipping a transaction moves past exactly its bytes', async () => {
  await fc.assert(
    fc.property(transactions, value => {
      expect(decode({ read: skipTransaction }, encode(simpleCodec, value)).ok).toBe(true);
    }),
  );
});

describe.each(Object.entries(framings))('a transaction that is received %s', (_, frameOf) => {
  test('is decoded according to its schema', async () => {
    await fc.assert(
      fc.property(transactions, value => {
        const encoded = encode(simpleCodec, value);
        const decodedTransaction = read(transaction, frameOf(encoded));
        expect(decodedTransaction).toEqual(value);
        expect(encodeTransaction(decodedTransaction)).toEqual(encoded);
        expect(encode(transactionBody, decodedTransaction.body)).toEqual(encode(transactionBody, value.body));
        expect(identify(decodedTransaction)).toEqual(identify(value));
      }),
    );
  });

  test('is refused at the same offset and for the same reason as by its schema', async () => {
    await fc.assert(
      fc.property(transactions, fc.nat(), fc.nat(255), fc.boolean(), (value, at, byte, cut) => {
        const damaged = encode(simpleCodec, value);
        damaged[at % damaged.length] = byte;
        const encoded = cut ? damaged.subarray(0, at % damaged.length) : damaged;
        const expected = decode(simpleCodec, encoded);
        const decodedTransaction = decode(transaction, frameOf(encoded));
        // The simple schema checks neither the form of an operation's name nor that there is at least one operation.
        if (expected.ok && !decodedTransaction.ok)
          expect(decodedTransaction.error.reason).toMatch(/^(no operations|text of a wrong form)$/);
        else if (!decodedTransaction.ok && !/form|operations/.test(decodedTransaction.error.reason))
          expect(decodedTransaction).toEqual(expected);
        else if (decodedTransaction.ok) expect(decodedTransaction).toEqual(expected);
      }),
    );
  });

  test('keeps only its own bytes in memory, and at most a small slab', async () => {
    await fc.assert(
      fc.property(transactions, value => {
        const frame = frameOf(encode(simpleCodec, value));
        const decodedTransaction = read(transaction, frame);
        const kept = [
          encodeTransaction(decodedTransaction),
          decodedTransaction.body.salt,
          decodedTransaction.body.operations[0]!.payload,
        ];
        for (const each of kept) {
          expect(each.buffer === frame.buffer).toBe(isAlone(frame));
          expect(each.buffer.byteLength).toBeLessThanOrEqual(Math.max(frame.length, LONG_LIVED_SLAB_BYTES));
        }
      }),
    );
  });
});

/** Whether the frame has its own memory that nobody writes to again. */
const isAlone = (frame: Uint8Array): boolean => !Buffer.isBuffer(frame) && frame.length === frame.buffer.byteLength;

const [example] = (await fc.sample(transactions, { numRuns: 1 })) as [Transaction];

test.each(['in a frame', 'in a Buffer', 'as a whole Buffer'] as const)(
  'a decoded transaction does not change with its frame: %s',
  form => {
    const frame = framings[form](encode(simpleCodec, example));
    const decodedTransaction = read(transaction, frame);
    frame.fill(0xff);
    expect(decodedTransaction).toEqual(example);
    expect(encodeTransaction(decodedTransaction)).toEqual(encode(simpleCodec, example));
  },
);

describe.each(Object.entries(framings))('packed transactions that are received %s', (_, frameOf) => {
  const plain = (value: Transaction) => {
    const { chainId, sender, validUntil, after, operations, operationCount, signatureCount, signatureCost, soleKey } =
      summaryOf(value);
    const summary = { chainId, sender, validUntil, after, operations, operationCount, signatureCount, soleKey };
    return { value, summary, signatureCost, bytes: encodeTransaction(value) };
  };

  test('are the decoded ones, whatever is in their frames afterwards', async () => {
    await fc.assert(
      fc.property(fc.array(transactions, { maxLength: 30, size: 'max' }), all => {
        const frames = all.map(each => frameOf(encode(simpleCodec, each)));
        const packed = packTransactions(frames);
        for (const frame of frames) frame.fill(0xff);
        expect(packed.ok && packed.value.map(plain)).toEqual(all.map(identify).map(plain));
      }),
      { numRuns: 30 },
    );
  });

  test('are refused at the same offset and for the same reason as decoded ones', async () => {
    const damages = fc.constantFrom<(encoded: Uint8Array, at: number, byte: number) => Uint8Array>(
      (encoded, at, byte) => encoded.with(at, byte),
      (encoded, at) => encoded.subarray(0, at),
      (encoded, at, byte) => Uint8Array.of(...encoded.subarray(0, at), byte, ...encoded.subarray(at)),
      (encoded, _, byte) => Uint8Array.of(...encoded, byte),
    );
    await fc.assert(
      fc.property(transactions, damages, fc.nat(), fc.nat(255), (value, damage, at, byte) => {
        const encoded = encode(simpleCodec, value);
        const damaged = damage(encoded, at % encoded.length, byte);
        const [packed, decoded] = [packTransactions([frameOf(damaged)]), decode(transaction, damaged)];
        expect(packed.ok ? plain(packed.value[0]!) : packed.error).toEqual(
          decoded.ok ? plain(identify(decoded.value)) : decoded.error,
        );
      }),
      { numRuns: 1_000 },
    );
  });
});

test('transactions in a larger frame do not change with it, nor keep it in memory', () => {
  const frame = encode(list(transaction, 10), [example, example]);
  const decodedTransaction = read(list(transaction, 10), frame);
  frame.fill(0xff);
  expect(decodedTransaction).toEqual([example, example]);
  for (const each of decodedTransaction) expect(encodeTransaction(each).buffer).not.toBe(frame.buffer);
});

describe.each([
  ['decoded', () => read(transaction, encode(simpleCodec, example))],
  ['identified', () => identify(example)],
])('the cached encoding of a transaction that was %s', (_, make) => {
  test('is not used for a modified copy', () => {
    const original = make();
    const later = { ...original, body: { ...original.body, validUntil: 7 } };
    expect(encodeTransaction(later)).toEqual(encode(simpleCodec, later));
    expect(identify(later).id).not.toBe(identify(original).id);
    const unsigned = { ...original, signatures: [] };
    expect(encodeTransaction(unsigned)).toEqual(encode(simpleCodec, unsigned));
  });

  test('is created once, and does not appear in comparisons, keys or copies', () => {
    const original = make();
    expect(encodeTransaction(original)).toBe(encodeTransaction(original));
    const identified = ['id', 'signaturesHash', 'size'].filter(name => name in original);
    expect(Object.keys(original)).toEqual(['body', 'signatures', ...identified]);
    expect(Reflect.ownKeys({ ...original })).toEqual(Object.keys(original));
    expect(structuredClone(original)).toEqual({ ...original });
  });
});

import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { identify, identifyAll } from '../../../../ledger/crypto/ids.ts';
import * as native from '../../../../ledger/crypto/native.ts';
import * as portable from '../../../../ledger/crypto/portable.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { type Bytes, concatBytes, toHex } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import { alice, board, bob, op, transaction } from '../fixtures.ts';

/** Returns the messages in a single array, with gaps in between, and their positions. */
function laidOut(messages: readonly Bytes[], gap: number): [Bytes, number[]] {
  const between = new Uint8Array(gap).fill(0xee);
  const spans: number[] = [];
  let at = 0;
  for (const { length } of messages) {
    spans.push(at + gap, at + gap + length);
    at += gap + length;
  }
  return [concatBytes(...messages.flatMap(each => [between, each])), spans];
}

const digestsOf = (prefix: Bytes, messages: readonly Bytes[]): string =>
  messages.map(each => hash('sha256', Buffer.concat([prefix, each]), 'hex')).join('');

test('hashing many messages at once gives the same hashes as one by one, for any lengths', async () => {
  // Lengths around the block size, and around the maximum that is hashed in parallel.
  const length = fc.oneof(fc.nat(130), fc.integer({ min: 950, max: 1_100 }), fc.constantFrom(54, 55, 56, 63, 64, 65));
  const message = length.chain(size => fc.uint8Array({ minLength: size, maxLength: size }));
  const prefix = fc.uint8Array({ maxLength: 70 });
  await fc.assert(
    fc.property(prefix, fc.array(message, { maxLength: 13 }), fc.nat(3), (before, messages, gap) => {
      const [bytes, spans] = laidOut(messages, gap);
      for (const { sha256Each, hexDigests } of [native, portable]) {
        const digests = sha256Each(before, bytes, spans);
        expect(toHex(digests)).toBe(digestsOf(before, messages));
        expect(hexDigests(digests)).toEqual(messages.map(each => digestsOf(before, [each])));
      }
    }),
  );
});

test('more data than fits into the WebAssembly memory is hashed correctly', () => {
  const messages = Array.from({ length: 700 }, (_, i) => new Uint8Array(100 + (i % 900)).fill(i));
  const [bytes, spans] = laidOut(messages, 1);
  expect(toHex(native.sha256Each(Uint8Array.of(0), bytes, spans))).toBe(digestsOf(Uint8Array.of(0), messages));
});

test('identifyAll gives the same ids as identify, also for transactions of several chains', () => {
  const pay = (amount: number) => op(transfer, { token: 'QRT', to: bob.address, amount: BigInt(amount) });
  const all = Array.from({ length: 21 }, (_, i) =>
    transaction(i % 3 === 0 ? board : alice, new Array(1 + (i % 5)).fill(pay(1 + 1_000 ** (i % 6)))),
  );
  expect(identifyAll(all)).toEqual(all);
  const foreign = { ...all[0]!, body: { ...all[0]!.body, chainId: 'another' as ChainId } };
  expect(identifyAll([...all, foreign])).toEqual([...all, identify(foreign)]);
  expect(identifyAll([])).toEqual([]);
});

import { type Input, RLP } from '@ethereumjs/rlp';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { machine } from '#evm';
import { recover, recoverPortably } from '../../../../ledger/crypto/recovery.ts';
import { bytesOf, hexOf, ZERO_HASH } from '../../../../modules/evm/rules/addresses.ts';
import { wordOf } from '../../../../modules/evm/rules/native/abi.ts';
import { SIGNER, signer } from '../rules/harness.ts';

function signerOf(raw: Uint8Array) {
  const transaction = machine.decodeTransaction(raw, SIGNER);
  const signer = typeof transaction === 'string' ? null : machine.recoverSigner(transaction.recoverable());
  return signer && hexOf(signer);
}

describe('an Ethereum transaction', () => {
  it('recovers the same key, or none, with both libraries', async () => {
    const { ORDER } = secp256k1.Point.Fn;
    const scalar = fc.oneof(fc.bigInt(0n, 2n ** 256n - 1n), fc.constantFrom(0n, 1n, ORDER - 1n, ORDER, ORDER + 1n));
    const property = fc.property(
      scalar,
      scalar,
      scalar,
      fc.constantFrom(0 as const, 1 as const),
      (hash, r, s, parity) => {
        const args = [bytesOf(wordOf(hash)), bytesOf(`${wordOf(r)}${wordOf(s).slice(2)}`), parity] as const;
        const [one, other] = [recover(...args), recoverPortably(...args)].map(key => key && [...key]);
        expect(one).toEqual(other);
      },
    );
    await fc.assert(property, { numRuns: 150 });
  });

  it('never takes a changed transaction for one of the same sender', async () => {
    const raw = bytesOf(await signer.signTransaction({ type: 'eip1559', chainId: 1, gas: 21_000n, to: SIGNER }));
    expect(signerOf(raw)).toBe(SIGNER);
    const changed = [...raw.keys()].flatMap(at => [raw.with(at, raw[at]! ^ 1), raw.subarray(0, at)]);
    for (const bytes of [...changed, Uint8Array.of(...raw, 0)]) expect(signerOf(bytes)).not.toBe(SIGNER);
  });

  it.each(['legacy', 'eip2930', 'eip1559'])('of the type %s has its sender, however long its data', async type => {
    for (const length of [0, 1, 20, 30, 55, 56, 220, 255, 256, 70_000])
      for (const chainId of [1, 2 ** 40]) {
        const data = hexOf(new Uint8Array(length).fill(7));
        const raw = await signer.signTransaction({ type, chainId, gas: 21_000n, data });
        expect(signerOf(bytesOf(raw))).toBe(SIGNER);
      }
  });

  it('has only one encoding', async () => {
    const accessList = [{ address: SIGNER, storageKeys: [ZERO_HASH, ZERO_HASH] }];
    const raw = bytesOf(
      await signer.signTransaction({ chainId: 1, gas: 21_000n, gasPrice: 1n, data: '0x05', accessList }),
    );
    const [, ...fields] = RLP.decode(raw.subarray(1)).map(field => RLP.encode(field));
    const withChainId = (...encoded) => {
      const content = [...encoded, ...fields.flatMap(field => [...field])];
      return machine.decodeTransaction(Uint8Array.of(1, 0xf8, content.length, ...content), SIGNER);
    };
    expect(withChainId(1)).toMatchObject({ chainId: 1n });
    for (const encoded of [
      [0x81, 1],
      [0xb8, 1, 1],
      [0xb9, 0, 1, 1],
      [0x82, 0, 1],
      [0xc1, 1],
    ])
      expect(withChainId(...encoded)).toMatch(/^rlp: /);
    expect(machine.decodeTransaction(Uint8Array.of(1, 0xf9, 0, ...raw.subarray(2)), SIGNER)).toMatch(/not canonical/);
  });

  it('refuses lists that no transaction has before it decodes them', async () => {
    const nested = (depth: number): Input => (depth === 0 ? [] : [nested(depth - 1)]);
    const refusalOf = (fields: Input) => machine.decodeTransaction(Uint8Array.of(2, ...RLP.encode(fields)), SIGNER);
    for (const fields of [nested(4), nested(500), ['0x01', new Uint8Array(300), nested(3)], Array(1_000).fill([])])
      expect(refusalOf(fields)).toMatch(/^rlp: a list stands for a field|^rlp: a number/);
    const accessList = [
      ...Array(200).fill({ address: SIGNER, storageKeys: [] }),
      { address: SIGNER, storageKeys: [ZERO_HASH] },
    ];
    const raw = await signer.signTransaction({ type: 'eip1559', chainId: 1, gas: 21_000n, accessList });
    expect(machine.decodeTransaction(bytesOf(raw), SIGNER)).toMatchObject({ accessList });
    expect(signerOf(bytesOf(raw))).toBe(SIGNER);
  });
});

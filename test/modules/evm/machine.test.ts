import { type Input, RLP } from '@ethereumjs/rlp';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { machine } from '#evm';
import { recover, recoverPortably } from '../../../ledger/crypto/recovery.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { bytesOf, hexOf, ZERO_ADDRESS, ZERO_HASH } from '../../../modules/evm/rules/addresses.ts';
import { execute } from '../../../modules/evm/rules/execute.ts';
import { wordOf } from '../../../modules/evm/rules/native/abi.ts';
import type { Hex } from '../../../modules/evm/rules/port.ts';
import { createWorld } from '../../../modules/evm/rules/world.ts';
import { sized } from '../../support/long.ts';
import { COSTLY_CODE } from './costly-code.ts';
import { SIGNER, signer } from './rules/harness.ts';

const messageOf = (code: Hex) =>
  ({ from: SIGNER, to: null, data: bytesOf(code), value: 0n, gasLimit: 2 ** 24, accessList: [] }) as const;
const run = (state: Overlay, code: Hex) =>
  execute({ state, chainId: '1', height: 1, time: 1 } as never, messageOf(code));

function signerOf(raw: Uint8Array) {
  if (typeof machine.decodeTransaction(raw, SIGNER) === 'string') return null;
  const signer = machine.recoverSigner(machine.signatureIn(raw));
  return signer && hexOf(signer);
}

describe('the machine', () => {
  it('recovers the same key, or none, with both libraries', () => {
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
    fc.assert(property, { numRuns: 150 });
  });

  it('never takes a changed transaction for one of the same sender', async () => {
    const raw = bytesOf(await signer.signTransaction({ type: 'eip1559', chainId: 1, gas: 21_000n, to: SIGNER }));
    expect(signerOf(raw)).toBe(SIGNER);
    const changed = [...raw.keys()].flatMap(at => [raw.with(at, raw[at]! ^ 1), raw.subarray(0, at)]);
    for (const bytes of [...changed, Uint8Array.of(...raw, 0)]) expect(signerOf(bytes)).not.toBe(SIGNER);
  });

  it('refuses lists that no transaction has before it decodes them', async () => {
    const nested = (depth: number): Input => (depth === 0 ? [] : [nested(depth - 1)]);
    const refusalOf = (fields: Input) => machine.decodeTransaction(Uint8Array.of(2, ...RLP.encode(fields)), SIGNER);
    for (const fields of [nested(4), nested(500), ['0x01', new Uint8Array(300), nested(3)], Array(1_000).fill([])])
      expect(refusalOf(fields)).toContain('nested too deeply, or have too many items');
    expect(refusalOf(nested(3))).toBe('rlp: a list is malformed');
    const accessList = [
      ...Array(200).fill({ address: SIGNER, storageKeys: [] }),
      { address: SIGNER, storageKeys: [ZERO_HASH] },
    ];
    const raw = await signer.signTransaction({ type: 'eip1559', chainId: 1, gas: 21_000n, accessList });
    expect(machine.decodeTransaction(bytesOf(raw), SIGNER)).toMatchObject({ accessList });
    expect(signerOf(bytesOf(raw))).toBe(SIGNER);
  });

  it('stops at a depth of 1,024, without using the stack of the host', () => {
    const state = new Overlay({ get: () => null });
    const world = createWorld({ state } as never, state, 1e12);
    // sstore(0, sload(0) + 1) call(gas, address, 0, 0, 0, 0, 0)
    world.putCode(ZERO_HASH, bytesOf('0x60015f54015f555f5f5f5f5f305af1'));
    world.putAccount(ZERO_ADDRESS, { nonce: 1n, balance: 0n, codeHash: ZERO_HASH });
    const zeros = { number: 0n, timestamp: 0n, gasLimit: 0n, gasPrice: 0n, baseFee: 0n };
    const environment = { ...zeros, fork: 'osaka', chainId: 1, coinbase: ZERO_ADDRESS, prevRandao: ZERO_HASH } as const;
    expect(machine.run(world, environment, { ...messageOf('0x'), to: ZERO_ADDRESS }, 1e14).outcome).toBe('success');
    expect(world.slot(ZERO_ADDRESS, ZERO_HASH)).toBe(1_025n);
  });

  it('takes a failure of the host for a fault, never for a revert, and works again afterwards', () => {
    const failing = new Overlay({
      get(key) {
        if (key.startsWith('evm/slot/')) throw new RangeError('Array buffer allocation failed');
        return null;
      },
    });
    expect(() => run(failing, '0x5f54')).toThrow(expect.objectContaining({ code: 'EVM_FAILED' }));
    expect(run(new Overlay({ get: () => null }), '0x5f54').outcome).toBe('success');
  });

  const names = Object.keys(COSTLY_CODE) as (keyof typeof COSTLY_CODE)[];
  it.each(sized(['powers', 'ecrecover', 'newSlots'] as typeof names, names))(
    'ends endless %s below the weight of a transaction',
    name => {
      const state = new Overlay({ get: () => null });
      state.meter.startOperations(120_000, 250_000);
      expect(run(state, COSTLY_CODE[name]).outcome).toMatch(/^(halted|overworked)$/);
      expect(state.writes().size).toBe(1);
    },
  );
});

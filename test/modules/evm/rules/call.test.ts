import { encodeErrorResult, getContractAddress } from 'viem';
import { describe, expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { alice, board, bob, clerk, manager, op } from '../../../unit/ledger/fixtures.ts';
import { artifactOf } from '../contracts.ts';
import { allowing, calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const { abi, bytecode } = artifactOf('Probe');

describe('evm.call', () => {
  it('needs version 6 of the rules', () => {
    expect(() => createEvmLedger(5).deploy(bytecode)).toThrow('UNKNOWN_OPERATION');
  });

  it('deploys for managers, and for accounts that were given the right', () => {
    const ledger = createEvmLedger();
    const from = evmAddressOf(alice.address);
    expect(ledger.deploy(bytecode)).toBe(getContractAddress({ from, nonce: 0n }).toLowerCase());
    expect(ledger.send(clerk, calling(null, '0x')).verdict).toBe('MAY_NOT_DEPLOY');
    ledger.send(manager, allowing(evmAddressOf(clerk.address), 'org2'));
    expect(ledger.send(clerk, calling(null, '0x')).verdict).toBe('ok');
  });

  it('lets an account with several keys call, atomically with its other operations', () => {
    const ledger = createEvmLedger();
    const probe = ledger.deploy(bytecode);
    const add = (more: number) => calling(probe, dataOf(abi, 'add', more));
    const pay = (amount: bigint) => op(transfer, { token: 'QRT', to: bob.address, amount });
    expect(ledger.send(board, add(2), pay(301n)).verdict).toBe('INSUFFICIENT_BALANCE');
    expect(ledger.send(board, pay(300n), add(101)).receipt).toMatchObject({
      code: 'REVERTED',
      concerns: encodeErrorResult({ abi, errorName: 'TooHigh', args: [101, 100] }),
    });
    const { run } = ledger.send(board, add(2), pay(300n), add(3));
    expect(run.logs.map(log => BigInt(log.data))).toEqual([2n, 5n]);
    expect(run.from).toBe(evmAddressOf(board.address));
  });

  it('keeps long logs whole', () => {
    const ledger = createEvmLedger();
    const { run } = ledger.send(alice, calling(ledger.deploy(bytecode), dataOf(abi, 'say', 1_600, 1)));
    expect(run.logs.map(log => log.data.length)).toEqual([2 + 2 * (64 + 1_600)]);
  });

  it.each([
    [6, { code: 'HALTED', concerns: '' }, 'TOO_MUCH_WORK'],
    [7, { code: 'HALTED', concerns: 'invalid opcode' }, 'HALTED'],
  ])(
    'refuses an address without code, invalid code, and an endless loop in version %i',
    (version, invalid, endless) => {
      const ledger = createEvmLedger(version);
      const probe = ledger.deploy(bytecode);
      expect(ledger.send(alice, calling(SIGNER, '0x')).verdict).toBe('UNKNOWN_CONTRACT');
      expect(ledger.send(alice, calling(null, '0xfe')).receipt).toMatchObject(invalid);
      expect(ledger.send(alice, calling(probe, dataOf(abi, 'spin'))).verdict).toBe(endless);
      expect(ledger.read(probe, abi, 'count')).toBe(0n);
    },
  );

  it('shares one budget among the calls of a transaction', () => {
    const ledger = createEvmLedger();
    const saying = calling(ledger.deploy(bytecode), dataOf(abi, 'say', 0, 2_000));
    expect(ledger.send(alice, saying, saying).run.logs).toHaveLength(4_000);
    expect(ledger.send(alice, saying, saying, saying, saying).receipt).toMatchObject({ code: 'TOO_MUCH_WORK' });
  });

  it('gives a call all gas, however much the calls before it have weighed', () => {
    const ledger = createEvmLedger();
    const saying = calling(ledger.deploy(bytecode), dataOf(abi, 'say', 0, 2_000));
    // mstore(0, gas()) log0(0, 32)
    const showing = calling(null, '0x5a5f5260205fa0');
    const [late, alone] = [[saying, saying, showing], [showing]].map(
      all => ledger.send(alice, ...all).run.logs.at(-1)!,
    );
    expect(late.data).toBe(alone.data);
  });

  it('has the bound of other operations on its events if it shares their transaction', () => {
    const ledger = createEvmLedger();
    const saying = calling(ledger.deploy(bytecode), dataOf(abi, 'say', 0, 2_000));
    const paying = op(transfer, { token: 'QRT', to: bob.address, amount: 1n });
    expect(ledger.send(alice, paying, saying).verdict).toBe('RECEIPT_TOO_LARGE');
  });

  it('runs the opcodes of Osaka', () => {
    // mstore(0, clz(1)) log0(0, 32)
    const { run } = createEvmLedger().send(alice, calling(null, '0x60011e5f5260205fa0'));
    expect(BigInt(run.logs[0]!.data)).toBe(255n);
  });
});

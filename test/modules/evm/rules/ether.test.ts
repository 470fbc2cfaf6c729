import { type Abi, erc20Abi } from 'viem';
import { describe, expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { PARAMETERS_DEFAULT, parameters, parametersOf } from '../../../../ledger/system/validators/parameters.ts';
import { proposeEther } from '../../../../ledger/system/validators/propose-ether.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import { bytesOf, keylessAccountOf, tokenAddressOf } from '../../../../modules/evm/rules/addresses.ts';
import { unloggedIn } from '../../../../modules/evm/rules/balance-events.ts';
import { callWithValue } from '../../../../modules/evm/rules/call.ts';
import { balanceAt } from '../../../../modules/evm/rules/payments.ts';
import { nonceOf } from '../../../../modules/evm/rules/state.ts';
import { alice, bob, manager, op } from '../../../unit/ledger/fixtures.ts';
import { artifactOf } from '../contracts.ts';
import { messageTo, transactOn, worldWith } from '../machine/world.ts';
import { allowing, calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const { abi, bytecode } = artifactOf('Bank');
const ALICE = evmAddressOf(alice.address);
const PAYEE = `0x${'7a'.repeat(20)}` as const;
const paying = (to, data, value) => op(callWithValue, { to, data: bytesOf(data), value });

function withEther() {
  const ledger = createEvmLedger();
  const proposal = ledger.send(manager, op(proposeEther, { token: 'QRT' })).receipt.transaction;
  ledger.send(alice, op(vote, { proposal }));
  const bank = ledger.send(alice, paying(null, bytecode, 100n)).run.created!;
  return { ledger, bank, balance: at => balanceAt(ledger.state.tree, 'QRT', at) };
}

describe('the ether of a network', () => {
  it('is chosen by a vote, once', () => {
    const ledger = createEvmLedger();
    expect(ledger.send(alice, op(proposeEther, { token: 'NIX' })).verdict).toBe('UNKNOWN_TOKEN');
    const proposal = ledger.send(manager, op(proposeEther, { token: 'QRT' })).receipt.transaction;
    expect(parametersOf(ledger.state.tree).ether).toBeNull();
    ledger.send(alice, op(vote, { proposal }));
    expect(parametersOf(ledger.state.tree).ether).toBe('QRT');
    expect(ledger.send(bob, op(proposeEther, { token: 'QRT' })).verdict).toBe('ETHER_CHOSEN');
  });

  it('is the balance of the token, and moves without a log in the run', () => {
    const { ledger, bank, balance } = withEther();
    const { run, receipt } = ledger.send(alice, paying(bank, dataOf(abi, 'deposit'), 30n));
    expect(run.logs.map(log => log.address)).toEqual([bank]);
    expect(unloggedIn(receipt.events).map(event => event.attributes)).toEqual([
      { token: 'QRT', from: alice.address, to: keylessAccountOf(bank), amount: '30' },
    ]);
    expect([balance(ALICE), balance(bank)]).toEqual([870n, 130n]);
    expect(ledger.read(bank, abi, 'balanceOf', bank)).toBe(130n);
    expect(ledger.read(tokenAddressOf('QRT'), erc20Abi as Abi, 'balanceOf', bank)).toBe(130n);
  });

  it('leaves no event of a payment that was undone, and keeps those with a log apart', () => {
    const { ledger, bank, balance } = withEther();
    const asToken = calling(tokenAddressOf('QRT'), dataOf(erc20Abi, 'transfer', PAYEE, 1));
    const { receipt } = ledger.send(alice, asToken, calling(bank, dataOf(abi, 'payOnceOfTwice', PAYEE, 7)));
    expect(unloggedIn(receipt.events).map(event => event.attributes.amount)).toEqual(['7']);
    expect(balance(PAYEE)).toBe(8n);
  });

  it('follows freezes, and goes to no native contract', () => {
    const { ledger, bank, balance } = withEther();
    ledger.send(alice, op(freeze, { token: 'QRT', account: keylessAccountOf(PAYEE) }));
    const reasonOf = (to, amount) => {
      const [succeeded, output] = ledger.read(bank, abi, 'pay', to, amount, false) as [boolean, `0x${string}`];
      return succeeded || revertReasonOf(bytesOf(output));
    };
    const reasons = [reasonOf(PAYEE, 1), reasonOf(tokenAddressOf('QRT'), 1), reasonOf(ALICE, 101)];
    expect(reasons).toEqual(['ACCOUNT_FROZEN', 'DEAD_END', null]);
    expect(ledger.send(alice, paying(bank, dataOf(abi, 'bequeath', PAYEE), 5n)).verdict).toBe('HALTED');
    expect(ledger.send(alice, paying(bank, dataOf(abi, 'bequeath', SIGNER), 5n)).verdict).toBe('ok');
    expect([balance(bank), balance(PAYEE), balance(SIGNER)]).toEqual([100n, 0n, 5n]);
  });

  it('fails an Ethereum transaction that lacks it, which uses its nonce', async () => {
    for (const [ledger, reason] of [
      [withEther().ledger, 'INSUFFICIENT_BALANCE'],
      [createEvmLedger(), 'NO_ETHER'],
    ] as const) {
      ledger.send(alice, allowing(SIGNER));
      const { run } = ledger.block(await ledger.envelope({ to: PAYEE, value: 1n }));
      expect([run.outcome, revertReasonOf(bytesOf(run.output))]).toEqual(['reverted', reason]);
      expect(nonceOf(ledger.state.tree, SIGNER)).toBe(1n);
    }
  });

  it('makes a block of version 6 invalid', async () => {
    const ledger = createEvmLedger(6);
    ledger.send(alice, allowing(SIGNER));
    const envelope = await ledger.envelope({ to: PAYEE, value: 1n });
    expect(() => ledger.block(envelope)).toThrow('WRONG_KEYS');
  });
});

it('lets code be as large as the parameters say', () => {
  // Returns 30,000 zeros.
  const deployment = messageTo(null, '0x6175306000f3');
  const { state } = worldWith();
  expect(transactOn(state, deployment).reason).toBe('max code size exceeded');
  parameters.set(state, { ...PARAMETERS_DEFAULT, codeBytesMax: 30_000 });
  expect(transactOn(state, deployment).outcome).toBe('success');
});

import { type Abi, erc20Abi, toFunctionSelector } from 'viem';
import { describe, expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { balanceOf } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { type Address, addressBytes, addressText } from '../../../../ledger/types/address.ts';
import { ownArtifact } from '../../../../modules/evm/cli/artifact.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import {
  bytesOf,
  keylessAccountOf,
  LEDGER_ADDRESS,
  tokenAddressOf,
  ZERO_ADDRESS,
} from '../../../../modules/evm/rules/addresses.ts';
import { revoke } from '../../../../modules/evm/rules/allow.ts';
import { link } from '../../../../modules/evm/rules/link.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import { alice, bob, clerk, key, op, type TestAccount } from '../../../unit/ledger/fixtures.ts';
import { commission, declared, inspect, pack, ship } from '../../supply/rules/event-builders.ts';
import { amount, LOT, PALLET, SERIAL } from '../../supply/rules/ids.ts';
import { artifactOf } from '../contracts.ts';
import { messageTo, transactOn, worldWith } from '../machine/world.ts';
import { allowing, calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const QRT = tokenAddressOf('QRT');
const [ALICE, BOB, CLERK] = [alice, bob, clerk].map(each => evmAddressOf(each.address)) as [Hex, Hex, Hex];
const probe = artifactOf('Probe');
const token = (name: string, ...args: unknown[]) => calling(QRT, dataOf(erc20Abi, name, ...args));
const reasonOf = ({ receipt }: { receipt: { concerns: string } }) => revertReasonOf(bytesOf(receipt.concerns as Hex));

describe('a token as an ERC-20', () => {
  it('describes itself, and exists only if the token does', () => {
    const ledger = createEvmLedger();
    const facts = ['name', 'symbol', 'decimals', 'totalSupply'].map(name => ledger.read(QRT, erc20Abi, name));
    expect(facts).toEqual(['Quorate token', 'QRT', 2, 1_800n]);
    expect(ledger.read(tokenAddressOf('GOLD'), erc20Abi, 'name')).toBe('UNKNOWN_CONTRACT');
    expect(ledger.send(alice, calling(QRT, toFunctionSelector('balanceOf(address)'))).verdict).toBe('REVERTED');
  });

  it('has one balance for accounts and Ethereum keys', async () => {
    const ledger = createEvmLedger();
    const pay = op(transfer, { token: 'QRT', to: keylessAccountOf(SIGNER), amount: 70n });
    ledger.send(alice, allowing(SIGNER), pay, token('transfer', SIGNER, 30));
    expect(ledger.read(QRT, erc20Abi, 'balanceOf', SIGNER)).toBe(100n);
    ledger.block(await ledger.envelope({ to: QRT, data: dataOf(erc20Abi, 'transfer', ALICE, 60) }));
    expect(balanceOf(ledger.state.tree, 'QRT', alice.address)).toBe(960n);
  });

  it('shows and pays an account once it is linked, which no made-up account can be', () => {
    const ledger = createEvmLedger();
    const linking = (account: Address) => op(link, { account });
    const madeUp = addressText(addressBytes(clerk.address)!.with(5, 1));
    expect(ledger.send(bob, linking(madeUp)).verdict).toBe('UNKNOWN_ACCOUNT');
    ledger.send(alice, linking(clerk.address), token('transfer', CLERK, 5));
    expect(ledger.read(QRT, erc20Abi, 'balanceOf', CLERK)).toBe(505n);
    expect(balanceOf(ledger.state.tree, 'QRT', clerk.address)).toBe(505n);
  });

  it('lets an account spend what its address got before its first call', () => {
    const ledger = createEvmLedger();
    ledger.send(alice, token('transfer', BOB, 40));
    expect(ledger.send(bob, token('transfer', ALICE, 15)).verdict).toBe('ok');
    expect(balanceOf(ledger.state.tree, 'QRT', bob.address)).toBe(25n);
  });

  it('keeps to allowances, balances and freezes', () => {
    const ledger = createEvmLedger();
    ledger.send(clerk, token('approve', BOB, 600));
    expect(reasonOf(ledger.send(bob, token('transferFrom', CLERK, BOB, 601)))).toBe('INSUFFICIENT_ALLOWANCE');
    expect(reasonOf(ledger.send(bob, token('transferFrom', CLERK, BOB, 501)))).toBe('INSUFFICIENT_BALANCE');
    expect(ledger.send(bob, token('transferFrom', CLERK, BOB, 100)).verdict).toBe('ok');
    expect(ledger.read(QRT, erc20Abi, 'allowance', CLERK, BOB)).toBe(500n);
    expect(ledger.send(alice, op(freeze, { token: 'QRT', account: clerk.address })).verdict).toBe('ok');
    expect(reasonOf(ledger.send(clerk, token('transfer', BOB, 1)))).toBe('ACCOUNT_FROZEN');
    expect(reasonOf(ledger.send(bob, token('transferFrom', CLERK, BOB, 1)))).toBe('ACCOUNT_FROZEN');
  });

  it('ends the allowances of a key that is replaced, and rests those of a suspended account', () => {
    const ledger = createEvmLedger();
    const taking = () => ledger.send(bob, token('transferFrom', CLERK, BOB, 1));
    const updating = (suspended: boolean) =>
      op(updateAccount, { account: clerk.address, roles: ['submit'], suspended });
    ledger.send(clerk, token('approve', BOB, 600));
    ledger.send(alice, updating(true));
    expect(reasonOf(taking())).toBe('NOT_AUTHORISED');
    ledger.send(alice, updating(false));
    expect(taking().verdict).toBe('ok');
    ledger.send(clerk, op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } }));
    expect(reasonOf(taking())).toBe('INSUFFICIENT_ALLOWANCE');
  });

  it('pays nothing to where nobody could spend it', () => {
    const ledger = createEvmLedger();
    for (const to of [QRT, tokenAddressOf('tresury'), LEDGER_ADDRESS, ZERO_ADDRESS])
      expect(reasonOf(ledger.send(alice, token('transfer', to, 1)))).toBe('DEAD_END');
  });

  it('moves nothing by DELEGATECALL or STATICCALL, or in a call that reverts', () => {
    const ledger = createEvmLedger();
    const at = ledger.deploy(probe.bytecode);
    ledger.send(alice, token('transfer', at, 50));
    const paying = dataOf(erc20Abi, 'transfer', SIGNER, 5);
    expect([1, 2].map(how => ledger.read(at, probe.abi, 'relay', paying, how, false))).toEqual(['HALTED', false]);
    const { receipt } = ledger.send(alice, calling(at, dataOf(probe.abi, 'relayAndCatch', paying)));
    expect(receipt.events.map(event => event.kind)).toEqual(['evm.executed']);
    expect(ledger.read(at, probe.abi, 'relay', paying, 0, false)).toBe(true);
    expect([at, SIGNER].map(who => ledger.read(QRT, erc20Abi, 'balanceOf', who))).toEqual([45n, 5n]);
    expect(
      ledger.send(alice, token('transfer', at, 100), calling(at, dataOf(probe.abi, 'payMany', BOB, 100))).verdict,
    ).toBe('ok');
  });
});

describe('the ledger contract', () => {
  function start(rulesVersion?: number) {
    const ledger = createEvmLedger(rulesVersion);
    return {
      ledger,
      ask: (name: string, ...args: unknown[]) =>
        ledger.read(LEDGER_ADDRESS, ownArtifact('ILedger').abi as Abi, name, ...args),
      record(by: TestAccount, event: Uint8Array) {
        expect(ledger.send(by, op(capture, { type: 'event', event, ignoreFields: [] })).verdict).toBe('ok');
      },
    };
  }

  it('knows the member of an address', () => {
    const { ledger, ask } = start();
    expect(ask('memberOf', SIGNER)).toBe('');
    ledger.send(bob, allowing(SIGNER, 'org1'));
    expect([ask('memberOf', SIGNER), ask('memberOf', ALICE)]).toEqual(['org1', 'org0']);
    ledger.send(bob, op(revoke, { address: SIGNER }));
    expect(ask('memberOf', SIGNER)).toBe('');
  });

  it('knows who holds an item, also in a container, and how much of a lot', () => {
    const { ask, record } = start();
    record(alice, commission(1, [SERIAL(1)], { quantityList: [amount(LOT('A'), 10.5, 'KGM')] }));
    record(alice, pack(2, PALLET(1), [SERIAL(1)], { childQuantityList: [amount(LOT('A'), 4, 'KGM')] }));
    expect([SERIAL(1), PALLET(1), SERIAL(2)].map(id => ask('holderOf', id))).toEqual(['org0', 'org0', '']);
    expect(ask('amountHeld', LOT('A'), 'KGM', 'org0')).toBe(65n * 10n ** 17n);
    expect(ask('amountIn', LOT('A'), 'KGM', PALLET(1))).toBe(4n * 10n ** 18n);
    expect(ask('amountHeld', LOT('A'), '', 'org0')).toBe(0n);
    record(alice, ship(3, [PALLET(1)]));
    expect(ask('holderOf', SERIAL(1))).toBe('');
    expect([ask('holderOf', 'no id'), ask('amountHeld', LOT('A'), 'é', 'org0')]).toEqual(['REVERTED', 'REVERTED']);
  });

  it.each([6, 7])('knows a recall until its member ends it or declares it an error, in version %i', version => {
    const { ask, record } = start(version);
    record(alice, commission(1, [SERIAL(1), SERIAL(2)]));
    const recall = (at: number) => inspect(at, [SERIAL(1)], { disposition: 'recalled' });
    const end = (at: number) => inspect(at, [SERIAL(1)], { persistentDisposition: { unset: ['recalled'] } });
    const by = () => ['org0', 'org1'].filter(id => ask('isRecalledBy', SERIAL(1), id));
    record(alice, recall(2));
    record(bob, end(3));
    expect([ask('isRecalled', SERIAL(1)), ask('isRecalled', SERIAL(2)), by()]).toEqual([true, false, ['org0']]);
    // Nobody crowds out the recall of another.
    for (let at = 10; at < 75; at++) record(bob, recall(at));
    expect(by()).toEqual(['org0', 'org1']);
    record(bob, end(80));
    expect(by()).toEqual(['org0']);
    record(alice, declared(recall(2)));
    expect(ask('isRecalled', SERIAL(1))).toBe(false);
  });

  it('applies the recall of a lot to its items', () => {
    const { ask, record } = start();
    record(alice, commission(1, ['urn:epc:id:sgtin:4012345.022222.7'], { ilmd: { 'cbvmda:lotNumber': 'A' } }));
    record(alice, inspect(2, [], { quantityList: [amount(LOT('A'))], disposition: 'recalled' }));
    expect(ask('isRecalled', 'urn:epc:id:sgtin:4012345.022222.7')).toBe(true);
  });
});

it('answers a call that names the native contract itself as its sender', () => {
  const message = { ...messageTo(LEDGER_ADDRESS, `0x3b4c9891${'00'.repeat(32)}`), from: LEDGER_ADDRESS };
  expect(transactOn(worldWith().state, message).outcome).toBe('success');
});

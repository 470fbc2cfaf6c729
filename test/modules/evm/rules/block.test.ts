import { concat, getContractAddress, keccak256, multicall3Abi, pad, parseAbi } from 'viem';
import { expect, it } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import { holdingChangesOf } from '../../../../client/reading/balance-change.ts';
import { inputKey } from '../../../../ledger/execute.ts';
import { accounts } from '../../../../ledger/system/members/account.ts';
import { aliases, evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import { ZERO_HASH } from '../../../../modules/evm/rules/addresses.ts';
import { BALANCE_EVENTS } from '../../../../modules/evm/rules/balance-events.ts';
import { FULL_BLOOM } from '../../../../modules/evm/rules/bloom.ts';
import { ethereumHash, summaries } from '../../../../modules/evm/rules/headers.ts';
import { link, linkHeights } from '../../../../modules/evm/rules/link.ts';
import { CREATE2_DEPLOYER } from '../../../../modules/evm/rules/predeploys.ts';
import { codes, evmAccounts, slots } from '../../../../modules/evm/rules/state.ts';
import { alice, applyTransactions, bob, clerk, manager, op, transaction } from '../../../unit/ledger/fixtures.ts';
import { artifactOf } from '../contracts.ts';
import { allowing, calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const bank = artifactOf('Bank');
const MULTICALL3 = '0xca11bde05977b3631167028862be2a173976ca11';
const summaryOf = ledger => summaries.get(ledger.state.tree)!;
const hashOf = ledger => ethereumHash(ledger.state, summaryOf(ledger));

function upgraded() {
  const ledger = createEvmLedger(6);
  const proposal = ledger.send(manager, op(propose, { change: { type: 'rules', version: 7 } })).receipt.transaction;
  ledger.send(alice, op(vote, { proposal }));
  return ledger;
}

it('gives contracts the hashes of the 256 blocks before theirs', () => {
  const ledger = createEvmLedger();
  const to = ledger.deploy(bank.bytecode);
  const hashes = [ZERO_HASH, hashOf(ledger)];
  while (hashes.length < 260) {
    ({ state: ledger.state } = applyTransactions(ledger.rules, ledger.state, []));
    expect(summaryOf(ledger).parentHash).toBe(hashes.at(-1));
    hashes.push(hashOf(ledger));
  }
  // Each read is a block.
  const seen = [259, 5, 5, 263].map(number => ledger.read(to, bank.abi, 'hashOf', number));
  expect(seen).toEqual([hashes[259], hashes[5], ZERO_HASH, ZERO_HASH]);
});

it('continues from the id of the last block of version 6, and links its accounts when they ask', () => {
  const ledger = upgraded();
  const { id, header } = ledger.state;
  expect(summaries.get(ledger.state.tree)).toBeNull();
  const { receipt } = ledger.send(bob, op(link, { account: clerk.address }));
  expect(receipt.events.map(event => event.kind)).toEqual(['evm.linked']);
  expect(linkHeights.get(ledger.state.tree, evmAddressOf(clerk.address))).toBe(header.height + 1);
  expect(summaryOf(ledger)).toMatchObject({ since: header.height + 1, parentHash: `0x${id}`, hasPayments: true });
  ledger.send(bob, op(link, { account: clerk.address }));
  expect(summaryOf(ledger)).toMatchObject({ since: header.height + 1, bloom: null, hasPayments: false });
});

it('links the accounts of genesis, and has a full bloom only with payments', () => {
  const ledger = createEvmLedger();
  expect(accounts.get(ledger.state.tree, aliases.get(ledger.state.tree, evmAddressOf(bob.address))!)!.member).toBe(
    'org1',
  );
  const to = ledger.deploy(bank.bytecode);
  const { run } = ledger.send(alice, calling(to, dataOf(bank.abi, 'deposit')));
  expect(summaryOf(ledger)).toMatchObject({ hasRuns: true, hasPayments: false, gasUsed: run.gasUsed });
  expect(summaryOf(ledger).bloom!.filter(byte => byte !== 0).length).toBeLessThanOrEqual(9);
  ledger.send(alice, op(transfer, { token: 'QRT', to: bob.address, amount: 1n }));
  expect(summaryOf(ledger)).toMatchObject({ hasRuns: false, hasPayments: true, bloom: FULL_BLOOM });
});

it('knows each event that changes a balance', () => {
  const kinds = MODULES.flatMap(module => Object.keys(module.events));
  const partiesOf = kind =>
    [-1, 1].map(
      wanted => holdingChangesOf(kind).find(([, part, sign]) => part === 'balance' && sign === wanted)?.[0] ?? null,
    );
  expect(BALANCE_EVENTS).toEqual(
    new Map(kinds.filter(kind => partiesOf(kind).some(Boolean)).map(kind => [kind, partiesOf(kind)])),
  );
});

it('has the CREATE2 deployer that Foundry knows, for those who may deploy', async () => {
  const ledger = createEvmLedger();
  ledger.send(alice, allowing(SIGNER, 'org0', false));
  const { codeHash } = evmAccounts.get(ledger.state.tree, CREATE2_DEPLOYER)!;
  expect(keccak256(codes.get(ledger.state.tree, codeHash!)!)).toBe(
    '0x2fa86add0aed31f33a762c9d88e807c475bd51d0f52bd0955754b2608f7e4989',
  );
  const salt = pad('0x07');
  const data = concat([salt, bank.bytecode]);
  expect(ledger.block(await ledger.envelope({ to: CREATE2_DEPLOYER, data })).run.outcome).toBe('halted');
  expect(ledger.send(clerk, calling(CREATE2_DEPLOYER, data)).receipt).toMatchObject({
    concerns: 'the sender may not deploy contracts',
  });
  const expected = getContractAddress({ opcode: 'CREATE2', from: CREATE2_DEPLOYER, salt, bytecode: bank.bytecode });
  expect(ledger.send(manager, calling(CREATE2_DEPLOYER, data)).run.output).toBe(expected.toLowerCase());
});

it('has Multicall3, also after an upgrade', () => {
  const ledger = upgraded();
  const target = ledger.deploy(bank.bytecode);
  const calls = [
    { target, allowFailure: false, callData: dataOf(bank.abi, 'opensAt') },
    { target, allowFailure: true, callData: '0xffffffff' },
  ];
  expect(ledger.read(MULTICALL3, multicall3Abi, 'aggregate3', calls)).toEqual([
    { success: true, returnData: ZERO_HASH },
    { success: false, returnData: '0x' },
  ]);
  expect(ledger.read(MULTICALL3, multicall3Abi, 'aggregate3', [{ ...calls[1], allowFailure: false }])).toBe('REVERTED');
  const last = hashOf(ledger);
  expect(ledger.read(MULTICALL3, parseAbi(['function getLastBlockHash() returns (bytes32)']), 'getLastBlockHash')).toBe(
    last,
  );
});

it('keeps what a call has read from earlier ones of its block', () => {
  const ledger = createEvmLedger();
  const to = ledger.deploy(bank.bytecode);
  const locking = time => calling(to, dataOf(bank.abi, 'lock', time));
  const block = [transaction(alice, [locking(5), locking(6)]), transaction(bob, [locking(7)])];
  const { inputs } = applyTransactions(ledger.rules, ledger.state, block).executed;
  const seen = (index, operation) => inputs!.get(inputKey(index, operation, slots.path(to, pad('0x01'))));
  expect(seen(0, 0)).toBeUndefined();
  expect([seen(0, 1), seen(1, 0)].map(value => decodeTrusted(slots.codec, value!))).toEqual([5n, 6n]);
});

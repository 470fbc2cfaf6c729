/** A number that is shown in a wrong unit is worse than one in none. */
import { type AbiFunction, encodeFunctionData, parseAbi } from 'viem';
import { expect, it } from 'vitest';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { tokenAddressOf } from '../../../modules/evm/rules/addresses.ts';
import { Contracts } from '../../../modules/sources/api/contracts.ts';
import { Decoder } from '../../../modules/sources/api/decoder.ts';
import type { ModulePorts } from '../../../node/module.ts';
import { alice, CHAIN_ID } from '../../unit/ledger/fixtures.ts';
import { createEvmLedger } from '../evm/rules/harness.ts';
import { deploying, metadataOf, naming, publishing, SOURCE, storing } from './publications.ts';

const QRT = tokenAddressOf('QRT');
const OTHER = `0x${'5a'.repeat(20)}`;
const TOKEN = 'function token() view returns (address)';
const REWARD = 'function rewardToken() view returns (address)';

/** Calls the first function of a contract whose views all return the address of QRT. */
function textOf(signatures: readonly string[], ...args: unknown[]): string {
  const abi = parseAbi(signatures);
  const metadata = metadataOf('Shop', abi);
  const ledger = createEvmLedger();
  const address = ledger.deploy(deploying(`73${QRT.slice(2)}5f5260205ff3${naming(metadata)}`));
  ledger.send(alice, ...storing(metadata, SOURCE), publishing(address, metadata));
  const status = { chainId: CHAIN_ID, limits: ledger.rules.limits, now: 0, finalHeight: 2 };
  const ports = { state: { newest: () => ledger.state.tree }, chain: { status: () => status } };
  const contracts = new Contracts(ports as unknown as ModulePorts);
  const data = encodeFunctionData({ abi: [abi[0] as AbiFunction], args });
  return runToCompletion(new Decoder(contracts).call(runToCompletion(contracts.at(address))!, data))!.text;
}

it.each([
  ['the token of the contract', ['function f(uint256 _amount)', TOKEN], [], '12.50 QRT'],
  ['the token beside it', ['function f(address token, uint256 amount)'], [QRT], '12.50 QRT'],
  ['no unit without a token', ['function f(uint256 amount)'], [], '1250'],
  ['no unit under another name', ['function f(uint256 count)', TOKEN], [], '1250'],
  ['no unit if it may be ether', ['function f(uint256 value)', TOKEN], [], '1250'],
  ['no unit if the contract has two tokens', ['function f(uint256 amount)', TOKEN, REWARD], [], '1250'],
  ['no unit beside an unknown token', ['function f(address token, uint256 amount)', TOKEN], [OTHER], '1250'],
  ['no unit beside two tokens', ['function f(address token, address feeToken, uint256 amount)'], [QRT, OTHER], '1250'],
])('an amount has %s', (_, signatures, before, shown) => {
  expect(
    textOf(signatures, ...before, 1250n)
      .split(': ')
      .at(-1),
  ).toBe(`${shown})`);
});

it('shortens a long list, and shows a deadline as a time', () => {
  expect(textOf(['function f(uint8[] all)'], Array(60).fill(1))).toBe(`f(all: [${'1, '.repeat(50)}… 10 more])`);
  expect(textOf(['function f(uint256 deadline)'], 1_800_000_000n)).toBe('f(deadline: 2027-01-15T08:00:00.000Z)');
});

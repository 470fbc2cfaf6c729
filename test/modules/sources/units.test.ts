/** A number that is shown in a wrong unit is worse than one in none. */
import { type AbiFunction, encodeFunctionData, erc20Abi, erc721Abi, erc4626Abi, parseAbi } from 'viem';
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
const TOKEN = parseAbi(['function token() view returns (address)', 'function asset() view returns (address)']);
const DECIMALS = parseAbi(['function decimals() view returns (uint8)', 'function transfer(address, uint256)']);
const COIN = [...erc20Abi, ...TOKEN];
const VAULT = [...erc20Abi, ...erc4626Abi];

/** Calls one more function of a contract that has 3 decimals, and whose other views return the address of QRT. */
function textOf(signature: string, others: readonly object[], ...args: unknown[]): string {
  const abi = [...others, ...parseAbi([`function ${signature}`])];
  const metadata = metadataOf('Shop', abi);
  const ledger = createEvmLedger();
  const address = ledger.deploy(
    deploying(`60035f3560e01c63313ce5671460255773${QRT.slice(2)}5b5f5260205ff3${naming(metadata)}`),
  );
  ledger.send(alice, ...storing(metadata, SOURCE), publishing(address, metadata));
  const status = { chainId: CHAIN_ID, limits: ledger.rules.limits, now: 0, finalHeight: 2 };
  const ports = { state: { newest: () => ledger.state.tree }, chain: { status: () => status } };
  const contracts = new Contracts(ports as unknown as ModulePorts);
  const data = encodeFunctionData({ abi: [abi.at(-1) as AbiFunction], args });
  return runToCompletion(new Decoder(contracts).call(runToCompletion(contracts.at(address))!, data))!.text;
}

it.each([
  ['transfer(address, uint256 any)', COIN, [QRT], '1.25 "Shop"'],
  ['deposit(uint256 any, address)', VAULT, [], '12.50 QRT'],
  ['mint(uint256 any, address)', VAULT, [], '1.25 "Shop"'],
  ['deposit(uint256 assets, address)', COIN, [], '1250'],
  ['orderCrates(uint256 amount)', TOKEN, [], '1250'],
  ['orderCrates(address token, uint256 amount)', [], [QRT], '1250'],
  ['setFee(uint256 value)', COIN, [], '1250'],
  ['vote(uint256 shares)', VAULT, [], '1250'],
  ['approve(address, uint256 value)', [...erc721Abi, ...DECIMALS], [QRT], '1250'],
])('%s has a unit only if a standard of its contract says so', (signature, others, before, shown) => {
  const after = signature.endsWith('address)') ? [QRT] : [];
  expect(/\w: ([^:]*?)(, token QRT)?\)$/.exec(textOf(signature, others, ...before, 1250n, ...after))![1]).toBe(shown);
});

it('shortens a long list, and shows only the deadline of a permit as a time', () => {
  expect(textOf('f(uint8[] all)', [], Array(60).fill(1))).toBe(`f(all: [${'1, '.repeat(50)}… 10 more])`);
  expect(textOf('f(uint256 expiry)', [], 2_701_150_800n)).toBe('f(expiry: 2701150800)');
  const word = `0x${'00'.repeat(32)}`;
  const permit = 'permit(address, address, uint256, uint256, uint8, bytes32, bytes32)';
  expect(textOf(permit, COIN, QRT, QRT, 1n, 1_800_000_000n, 27, word, word)).toContain(' 2027-01-15T08:00:00.000Z, 27');
});

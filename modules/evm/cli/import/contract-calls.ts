/** Calls the contracts of a dump as they were on the old chain. No call changes anything. */
import { loadInterpreter } from '#evm';
import type { Genesis } from '../../../../ledger/genesis/genesis.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../../rules/addresses.ts';
import { execute } from '../../rules/execute.ts';
import { ETHEREUM_GAS_MAX } from '../../rules/gas.ts';
import { wordOf } from '../../rules/native/abi.ts';
import type { Hex } from '../../rules/port.ts';
import type { Dump } from './dump.ts';
import { ImportedEntries } from './entries.ts';

const SELECTORS = {
  name: '0x06fdde03',
  symbol: '0x95d89b41',
  decimals: '0x313ce567',
  totalSupply: '0x18160ddd',
  balanceOf: '0x70a08231',
  allowance: '0xdd62ed3e',
} as const;
const WORD_LENGTH = 66;

type Call = [contract: Hex, name: keyof typeof SELECTORS, ...addresses: Hex[]];

export interface ContractCalls {
  /** Empty if the call fails. */
  output(...call: Call): Hex;
  /** null if the call returns none. */
  number(...call: Call): bigint | null;
}

export async function contractCallsOf(dump: Dump, genesis: Genesis): Promise<ContractCalls> {
  await loadInterpreter();
  const { chainId, genesisTime, limits, rulesVersion } = genesis;
  // Most imports call nothing.
  let state: ImportedEntries | undefined;

  function output(...[to, name, ...addresses]: Call): Hex {
    state ??= new ImportedEntries(dump.accounts.values(), dump.codes);
    const context = { chainId, state: new Overlay(state), height: 0, time: genesisTime, limits, rulesVersion };
    const data = bytesOf(`${SELECTORS[name]}${addresses.map(address => wordOf(address).slice(2)).join('')}`);
    const message = { from: ZERO_ADDRESS, to, data, value: 0n, gasLimit: ETHEREUM_GAS_MAX, accessList: [] };
    const result = runToCompletion(execute(context, message));
    return result.outcome === 'success' ? hexOf(result.output) : '0x';
  }

  function number(...call: Call): bigint | null {
    const word = output(...call).slice(0, WORD_LENGTH);
    return word.length < WORD_LENGTH ? null : BigInt(word);
  }

  return { output, number };
}

/** Calls the contracts of a dump as they were on the old chain. No call changes anything. */

import { loadInterpreter } from '#evm';
import type { Genesis } from '../../../../ledger/genesis/genesis.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { isName, NAME_BYTES_MAX } from '../../../../ledger/system/names.ts';
import { DECIMALS_MAX, isTokenId } from '../../../../ledger/system/tokens/token.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../../rules/addresses.ts';
import { execute } from '../../rules/execute.ts';
import { ETHEREUM_GAS_MAX } from '../../rules/gas.ts';
import { wordOf } from '../../rules/native/abi.ts';
import type { Hex } from '../../rules/port.ts';
import { decodeResult, ERC20, findFunction } from '../abi.ts';
import type { Dump } from './dump.ts';
import { ImportedEntries } from './entries.ts';
import type { ImportedToken } from './genesis-update.ts';
import type { MovedToken } from './options.ts';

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

/**
 * The slots of an ERC-20 do not tell who holds it, because their keys are hashes, so it is asked about every candidate.
 * `onAsked` is told how many are done. Throws NOT_AN_ERC20 and HOLDERS_MISSING.
 */
export function readErc20(
  { address, symbol: chosen }: MovedToken,
  calls: ContractCalls,
  candidates: readonly Hex[],
  onAsked: (count: number) => void,
): ImportedToken {
  const textOf = (name: 'name' | 'symbol'): string => {
    const output = calls.output(address, name);
    const text = decodeResult(findFunction(ERC20, name, 0), output);
    return typeof text === 'string' && text !== output ? text.trim() : '';
  };

  const refused = (what: string, hint = 'check the address; without --erc20, a contract stays as it is'): FaultError =>
    new FaultError({ code: 'NOT_AN_ERC20', message: `${address} ${what}`, hint });

  const supply = calls.number(address, 'totalSupply');
  const decimals = calls.number(address, 'decimals');
  if (supply === null || decimals === null) throw refused('does not answer totalSupply and decimals');
  if (decimals > DECIMALS_MAX) throw refused(`has ${decimals} decimals, but a token has at most ${DECIMALS_MAX}`);
  const symbol = chosen ?? textOf('symbol');
  if (!isTokenId(symbol))
    throw refused('has no symbol that a token of the ledger can have', `choose one: --erc20 ${address}=SYMBOL`);
  const balances = new Map<Hex, bigint>();
  for (const [i, holder] of candidates.entries()) {
    // Some tokens revert for the address 0. The supply shows if that has hidden a balance.
    const balance = calls.number(address, 'balanceOf', holder) ?? 0n;
    if (balance > 0n) balances.set(holder, balance);
    onAsked(i + 1);
  }
  const sum = balances.values().reduce((total, balance) => total + balance, 0n);
  if (sum !== supply)
    throw new FaultError({
      code: 'HOLDERS_MISSING',
      message:
        `the ${balances.size} known holders of ${symbol} have ${sum} base units, but ` + `its totalSupply is ${supply}`,
      hint: 'give --addresses a file with every address that a Transfer log of the token has paid',
    });
  const name = textOf('name');
  const isUsable = isName(name) && utf8(name).length <= NAME_BYTES_MAX;
  return { symbol, name: isUsable ? name : symbol, decimals: Number(decimals), balances };
}

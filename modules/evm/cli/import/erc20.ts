/**
 * Reads an ERC-20 by calling it. Its slots do not tell who holds it, because their keys are hashes, so it is asked
 * about every address that is known.
 */
import { isName, NAME_BYTES_MAX } from '../../../../ledger/system/names.ts';
import { DECIMALS_MAX, isTokenId } from '../../../../ledger/system/tokens/token.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Hex } from '../../rules/port.ts';
import { decodeResult, ERC20, findFunction } from '../abi.ts';
import type { ContractCalls } from './contract-calls.ts';
import type { ImportedToken } from './genesis-update.ts';
import type { MovedToken } from './options.ts';

/** Throws NOT_AN_ERC20 and HOLDERS_MISSING. `onAsked` is told how many of the candidates are done. */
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

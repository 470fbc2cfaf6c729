/** Writes what an import adds into the text of a genesis.json. */
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import type { Genesis, GenesisEvm } from '../../../../ledger/genesis/genesis.ts';
import { AMOUNT_MAX } from '../../../../ledger/system/tokens/token.ts';
import { compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import { keylessAccountOf } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';

export interface ImportedToken {
  readonly symbol: string;
  readonly name: string;
  readonly decimals: number;
  /** None is 0. */
  readonly balances: ReadonlyMap<Hex, bigint>;
}

export interface GenesisFile {
  readonly text: string;
  readonly genesis: Genesis;
}

export const supplyIn = ({ balances }: ImportedToken): bigint =>
  balances.values().reduce((sum, balance) => sum + balance, 0n);

/** Throws GENESIS_SUPPLY_TOO_LARGE. `hint` gets the address that has the most. */
export function checkSupply(token: ImportedToken, hint: (richest: Hex) => string): void {
  const supply = supplyIn(token);
  if (supply <= AMOUNT_MAX) return;
  const [richest, most] = token.balances.entries().reduce((a, b) => (b[1] > a[1] ? b : a));
  throw new FaultError({
    code: 'GENESIS_SUPPLY_TOO_LARGE',
    message:
      `the supply of ${token.symbol} must be below 2^128 base units, but is ${supply}, ` +
      `of which ${richest} has ${most}`,
    hint: hint(richest),
  });
}

/** Throws TOKEN_EXISTS, and the faults of {@link parseGenesis}. */
export function withImport(before: GenesisFile, tokens: readonly ImportedToken[], evm: GenesisEvm): GenesisFile {
  checkSymbols(before.genesis, tokens);
  const json = JSON.parse(before.text);
  json.modules ??= {};
  json.modules.tokens ??= [];
  const listed: { symbol: string }[] = json.modules.tokens;
  for (const { symbol, name, decimals, balances } of tokens) {
    const holders = [...balances]
      .sort(([a], [b]) => compareText(a, b))
      .map(([address, amount]) => ({ address: keylessAccountOf(address), amount: String(amount) }));
    const prepared = listed.find(token => token.symbol === symbol);
    if (prepared === undefined) json.modules.tokens.push({ symbol, name, decimals, admins: [], holders });
    else Object.assign(prepared, { holders });
  }
  json.modules.evm = { ...evm, ether: evm.ether ?? undefined };
  const text = `${JSON.stringify(json, null, 2)}\n`;
  return { text, genesis: unwrap(parseGenesis(utf8(text))) };
}

/** A genesis may list a token without holders, to give it a name and admins. */
function checkSymbols(genesis: Genesis, tokens: readonly ImportedToken[]): void {
  for (const token of tokens) {
    const { symbol, decimals } = token;
    const prepared = genesis.tokens.find(each => each.symbol === symbol);
    const isRepeated = tokens.find(each => each.symbol === symbol) !== token;
    // The holders of an earlier import are replaced, and the caller compares the results.
    const hasHolders = prepared !== undefined && prepared.holders.length > 0 && !genesis.evm?.state;
    if (isRepeated || hasHolders || (prepared?.decimals ?? decimals) !== decimals)
      throw new FaultError({
        code: 'TOKEN_EXISTS',
        message: isRepeated
          ? `two tokens of the import have the symbol ${symbol}`
          : `the genesis has a token ${symbol} with holders, or without ${decimals} decimals`,
        hint: 'choose another symbol, with --ether SYMBOL or --erc20 ADDRESS=SYMBOL',
      });
  }
}

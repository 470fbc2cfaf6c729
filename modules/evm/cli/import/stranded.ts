/** Refuses an import after which nothing could spend a balance that could be spent on the old chain. */
import { type Output, usageError } from '../../../../cli/module.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { isDeadEnd } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';
import type { DumpedAccount } from './account.ts';
import type { ContractCalls } from './contract-calls.ts';
import type { ImportOptions } from './options.ts';

export interface Holders {
  /** As they are imported. */
  readonly accounts: readonly DumpedAccount[];
  /** All that are known. */
  readonly addresses: readonly Hex[];
  readonly hasKey: (address: Hex) => boolean;
  readonly calls: ContractCalls;
  readonly options: ImportOptions;
}

/** Nobody has the key of such a small number, so what lies at 0 or at a precompile was out of reach before. */
const KEYLESS_BELOW = 2n ** 16n;
/** A contract that reports the same balance for this address is no token: it answers any call with a number. */
const NOBODY: Hex = `0x${'5a'.repeat(20)}`;
/** More calls would take many minutes. */
const ALLOWANCES_MAX = 1_000_000;

const stranded = (message: string, hint: string): FaultError =>
  new FaultError({ code: 'BALANCE_STRANDED', message, hint });

/** Throws BALANCE_STRANDED. */
export function checkSpendable(holders: Holders, output: Pick<Output, 'progress'>): void {
  const { accounts, addresses, calls, options } = holders;
  const { erc20 = [], withoutTokens = [] } = options;
  const replaced = erc20.map(({ address }) => address);
  const contracts = accounts.filter(({ codeHash }) => codeHash !== null).map(({ address }) => address);
  const spender = withoutTokens.find(address => whyDisabled(address, holders) === null);
  if (spender !== undefined)
    throw usageError(`the import does not keep ${spender} from spending`, 'check the address of --without-tokens');
  for (const address of addresses) {
    const reason = whyDisabled(address, holders);
    if (reason === null) continue;
    const wei = accounts.find(account => account.address === address)?.balance;
    if (wei)
      throw stranded(
        `${address} holds ${wei} wei, which nothing could spend: ${reason}`,
        `pay that out on the old chain, or give it up with --without-balance ${address}`,
      );
    if (!withoutTokens.includes(address)) checkTokens(address, reason, [...replaced, ...contracts], calls);
  }
  if (options.withoutAllowances) return;
  for (const token of replaced) {
    const owners = contracts.filter(contract => calls.number(token, 'balanceOf', contract));
    checkAllowances(token, owners, holders, output.progress('Reading allowances', owners.length));
  }
}

/** null unless the address can pay on the old chain, but not on the new one. */
function whyDisabled(address: Hex, { hasKey, options }: Holders): string | null {
  if (hasKey(address))
    return isDeadEnd(address) && BigInt(address) >= KEYLESS_BELOW ? 'the ledger keeps that address for a token' : null;
  if (options.erc20?.some(token => token.address === address)) return '--erc20 leaves out its code';
  return options.withoutCode?.includes(address) ? '--without-code leaves out its code' : null;
}

/** Asks each of the contracts as if it were an ERC-20 or an ERC-721. */
function checkTokens(holder: Hex, reason: string, contracts: readonly Hex[], calls: ContractCalls): void {
  for (const token of contracts) {
    const balance = calls.number(token, 'balanceOf', holder);
    if (balance && balance !== calls.number(token, 'balanceOf', NOBODY))
      throw stranded(
        `${holder} holds ${balance} base units of the token ${token}, which nothing could spend: ${reason}`,
        `keep its code, pay them out on the old chain, or give them up with --without-tokens ${holder}`,
      );
  }
}

/** A key can approve again. A contract may have done it once, when it was created, and have no other way to pay. */
function checkAllowances(
  token: Hex,
  owners: readonly Hex[],
  { addresses, calls }: Holders,
  onRead: (owners: number) => void,
): void {
  const hint = `leave out --erc20 ${token}; or, if its holders can all approve again, give --without-allowances`;
  if (owners.length * addresses.length > ALLOWANCES_MAX)
    throw stranded(`${owners.length} contracts hold ${token}, too many to read whom they have approved`, hint);
  for (const [i, owner] of owners.entries()) {
    const spender = addresses.find(address => calls.number(token, 'allowance', owner, address));
    if (spender !== undefined)
      throw stranded(`the contract ${owner} lets ${spender} spend its ${token}, and allowances are not imported`, hint);
    onRead(i + 1);
  }
}

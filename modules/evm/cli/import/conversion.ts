/** Decides what becomes of each account of a dump. */

import { type Output, usageError } from '../../../../cli/module.ts';
import { ACCOUNTS_MAX, addressOf, type Genesis } from '../../../../ledger/genesis/genesis.ts';
import { IMPORTED_ENTRIES_MAX, type ImportedState } from '../../../../ledger/genesis/imported-state.ts';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import {
  CODE_BYTES_LIMIT,
  type GenesisParameters,
  PARAMETERS_DEFAULT,
} from '../../../../ledger/system/validators/parameters.ts';
import { type Bytes, compareText } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { hexOf, isDeadEnd, isPrecompile, keylessAccountOf } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';
import { senders, tokenAddresses, tokensByAddress } from '../../rules/state.ts';
import type { DumpedAccount } from './account.ts';
import { lastBlockOf } from './block-number.ts';
import type { Dump } from './dump.ts';
import { ImportedEntries } from './entries.ts';
import { readErc20 } from './erc20.ts';
import { tooLarge } from './faults.ts';
import { checkSupply, type ImportedToken } from './genesis-update.ts';
import type { ImportOptions } from './options.ts';

export interface Conversion {
  readonly state: ImportedState;
  readonly parameters: GenesisParameters;
  readonly tokens: readonly ImportedToken[];
  /** As they are imported. */
  readonly accounts: readonly DumpedAccount[];
  /** The addresses whose delegation of EIP-7702 is left out. */
  readonly undelegated: readonly Hex[];
}

export interface Sources {
  readonly dump: Dump;
  /** Those of `--addresses`. */
  readonly listed: readonly Hex[];
  readonly genesis: Genesis;
  readonly options: ImportOptions;
}

export async function convert(sources: Sources, output: Pick<Output, 'progress'>): Promise<Conversion> {
  const { dump, listed, genesis, options } = sources;
  const { erc20 = [], withoutBalance = [], withoutCode = [] } = options;
  const replaced = erc20.map(({ address }) => address);
  const unknown = [...replaced, ...withoutBalance, ...withoutCode].find(address => !dump.accounts.has(address));
  if (unknown !== undefined) throw usageError(`the dump has no account ${unknown}`, 'check the address');
  if (new Set(replaced).size < replaced.length) throw usageError('--erc20 names a contract twice', 'name it once');
  const dumped = [...dump.accounts.values()];
  const undelegated = dumped.filter(account => isDelegation(codeOf(dump, account))).map(({ address }) => address);
  const isUndelegated = new Set(undelegated);
  const accounts = dumped.map(account => {
    const { address } = account;
    const isCodeless = withoutCode.includes(address) || replaced.includes(address);
    const balance = withoutBalance.includes(address) ? 0n : account.balance;
    if (isCodeless)
      return { ...account, balance, codeHash: null, slots: [], nonce: replaced.includes(address) ? 0n : account.nonce };
    return { ...account, balance, codeHash: isUndelegated.has(address) ? null : account.codeHash };
  });
  for (const account of accounts) checkAccount(account, codeOf(dump, account), replaced);
  const firstBlockNumber = lastBlockOf(dump, accounts, options);
  const ether = etherOf(accounts, options.ether ?? genesis.evm?.ether ?? null);
  const addresses = [...new Set([...dump.accounts.keys(), ...listed])];
  const moved = await movedTokens(sources, addresses, output);
  const entries = new ImportedEntries(accounts, dump.codes);
  for (const [i, { symbol }] of moved.entries()) {
    tokenAddresses.set(entries, replaced[i]!, symbol);
    tokensByAddress.set(entries, symbol, replaced[i]!);
  }
  const hasKey = (address: Hex): boolean => isUndelegated.has(address) || !dump.accounts.get(address)?.codeHash;
  const allowed = allowSenders(entries, addresses.filter(hasKey), sources);
  if (entries.size > IMPORTED_ENTRIES_MAX) throw tooLarge();
  return {
    state: { accounts: allowed.map(keylessAccountOf).sort(compareText), entries },
    parameters: { ether: ether?.symbol ?? null, codeBytesMax: codeLimitOf(accounts, sources), firstBlockNumber },
    tokens: ether === null ? moved : [ether, ...moved],
    accounts,
    undelegated,
  };
}

const codeOf = (dump: Dump, { codeHash }: DumpedAccount): Bytes | null => codeHash && dump.codes.get(codeHash)!;

/** The ledger has no transactions that could change or end a delegation, and the key alone controls the address. */
const isDelegation = (code: Bytes | null): boolean => code?.length === 23 && hexOf(code).startsWith('0xef0100');

const isTaken = (address: Hex): boolean => (BigInt(address) < 0x100n ? isPrecompile(address) : isDeadEnd(address));

function checkAccount({ address, balance }: DumpedAccount, code: Bytes | null, replaced: readonly Hex[]): void {
  const hint = `leave it out with --without-code ${address}`;
  if (code !== null && isTaken(address))
    throw new FaultError({
      code: 'ADDRESS_TAKEN',
      message: `the contract at ${address} could never run: the ledger has a precompile or a contract of its own there`,
      hint,
    });
  if (code !== null && code.length > CODE_BYTES_LIMIT)
    throw new FaultError({
      code: 'CODE_TOO_LARGE',
      message: `the contract at ${address} has ${code.length} bytes of code, more than ${CODE_BYTES_LIMIT}`,
      hint,
    });
  if (balance > 0n && replaced.includes(address))
    throw new FaultError({
      code: 'NOT_AN_ERC20',
      message: `${address} holds ${balance} wei, which nobody could take out of a token of the ledger`,
      hint: `keep it as a contract, or give up that ether with --without-balance ${address}`,
    });
}

/** A network without balances gets no ether unless it asks for one, so that it can still choose a token by vote. */
function etherOf(accounts: readonly DumpedAccount[], symbol: string | null): ImportedToken | null {
  const balances = new Map(accounts.filter(({ balance }) => balance > 0n).map(each => [each.address, each.balance]));
  if (balances.size === 0 && symbol === null) return null;
  const ether = { symbol: symbol ?? 'ETH', name: 'Ether', decimals: 18, balances };
  checkSupply(ether, richest => `leave that balance out with --without-balance ${richest}`);
  return ether;
}

async function movedTokens(
  { dump, genesis, options }: Sources,
  addresses: readonly Hex[],
  output: Pick<Output, 'progress'>,
): Promise<ImportedToken[]> {
  if (options.erc20 === undefined) return [];
  const whole = new ImportedEntries(dump.accounts.values(), dump.codes);
  const tokens: ImportedToken[] = [];
  for (const moved of options.erc20) {
    const token = await readErc20(
      moved,
      whole,
      genesis,
      addresses,
      output.progress('Reading balances', addresses.length),
    );
    checkSupply(token, () => `keep it as a contract: leave out --erc20 ${moved.address}`);
    tokens.push(token);
  }
  return tokens;
}

/** Returns those of the addresses that may send. */
function allowSenders(entries: ImportedEntries, addresses: readonly Hex[], { genesis, options }: Sources): Hex[] {
  // These stand for accounts with keys, whose rights genesis.json decides.
  const linked = new Set(
    genesis.members.flatMap(({ accounts }) => accounts.map(each => evmAddressOf(addressOf(each)))),
  );
  const allowed = addresses.filter(address => !isDeadEnd(address) && !linked.has(address));
  if (allowed.length > ACCOUNTS_MAX) throw tooLarge(`${ACCOUNTS_MAX} addresses`);
  const { deployer } = options;
  const stranger = deployer?.find(address => address !== 'none' && !allowed.includes(address));
  if (stranger !== undefined)
    throw usageError(`the deployer ${stranger} is not among those who may send`, 'check it, or list it in --addresses');
  for (const address of allowed) senders.set(entries, { mayDeploy: deployer?.includes(address) ?? true }, address);
  return allowed;
}

/** The largest of all that is asked for or needed: owners must be able to deploy what they have deployed before. */
function codeLimitOf(accounts: readonly DumpedAccount[], { dump, genesis, options }: Sources): number {
  const longest = accounts.reduce((most, account) => Math.max(most, codeOf(dump, account)?.length ?? 0), 0);
  const { codeBytesMax } = genesis.evm ?? PARAMETERS_DEFAULT;
  return Math.min(CODE_BYTES_LIMIT, Math.max(codeBytesMax, options.codeBytesMax ?? 0, dump.codeBytesMax, longest));
}

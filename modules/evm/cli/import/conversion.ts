/** Decides what becomes of each account of a dump. */

import { type Output, usageError } from '../../../../cli/module.ts';
import { ACCOUNTS_MAX, addressOf, type Genesis } from '../../../../ledger/genesis/genesis.ts';
import { IMPORTED_ENTRIES_MAX, type ImportedState } from '../../../../ledger/genesis/imported-state.ts';
import { LAST_NONCE_REFUSED } from '../../../../ledger/rules-version.ts';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import {
  CODE_BYTES_LIMIT,
  type GenesisParameters,
  PARAMETERS_DEFAULT,
} from '../../../../ledger/system/validators/parameters.ts';
import { type Bytes, compareText } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { isPrecompile } from '../../queries/addresses.ts';
import { hexOf, isDeadEnd, keylessAccountOf } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';
import { PREDEPLOYS } from '../../rules/predeploys.ts';
import { senders, tokenAddresses, tokensByAddress } from '../../rules/state.ts';
import type { DumpedAccount } from './account.ts';
import { type ContractCalls, contractCallsOf, readErc20 } from './contract-calls.ts';
import type { Dump } from './dump.ts';
import { ImportedEntries } from './entries.ts';
import { tooLarge } from './faults.ts';
import { checkSupply, type ImportedToken } from './genesis-update.ts';
import type { ImportOptions, MovedToken } from './options.ts';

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
  // These stand for accounts with keys, whose rights genesis.json decides.
  const linked = new Set(
    genesis.members.flatMap(({ accounts }) => accounts.map(each => evmAddressOf(addressOf(each)))),
  );
  for (const account of accounts) checkCode(account, codeOf(dump, account), linked.has(account.address));
  const addresses = [...new Set([...dump.accounts.keys(), ...listed])];
  const hasKey = (address: Hex): boolean => isUndelegated.has(address) || !dump.accounts.get(address)?.codeHash;
  // The genesis may name that block already.
  const lastBlock = options.lastBlock ?? (genesis.evm?.firstBlockNumber || undefined);
  const firstBlockNumber = lastBlockOf(dump, accounts, { ...options, lastBlock });
  const ether = etherOf(accounts, options.ether ?? genesis.evm?.ether ?? null);
  const calls = await contractCallsOf(dump, genesis);
  const moved = erc20.map(token => movedToken(token, calls, addresses, options, output));
  // A second run only writes the state file again, for a network that may have begun.
  if (!genesis.evm?.state) {
    if (!options.withoutDelegations) checkNoDelegations(undelegated.filter(address => !withoutCode.includes(address)));
    for (const account of accounts) checkNonce(account, genesis);
    checkSpendable({ accounts, addresses, hasKey, calls, options }, output);
  }
  const entries = new ImportedEntries(accounts, dump.codes);
  for (const [i, { symbol }] of moved.entries()) {
    tokenAddresses.set(entries, replaced[i]!, symbol);
    tokensByAddress.set(entries, symbol, replaced[i]!);
  }
  const unlinked = addresses.filter(address => hasKey(address) && !linked.has(address));
  const allowed = allowSenders(entries, unlinked, options);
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

function checkNoDelegations(addresses: readonly Hex[]): void {
  if (addresses.length > 0)
    throw new FaultError({
      code: 'DELEGATIONS_LOST',
      message: `${addresses.length} addresses, such as ${addresses[0]}, have a delegation (EIP-7702), which cannot be imported`,
      hint: 'if their owners have the keys of these addresses, give --without-delegations; else move their funds on the old chain first',
    });
}

const isTaken = (address: Hex): boolean => (BigInt(address) < 0x100n ? isPrecompile(address) : isDeadEnd(address));

function checkCode({ address }: DumpedAccount, code: Bytes | null, isLinked: boolean): void {
  const hint = `leave it out with --without-code ${address}`;
  if (code !== null && (isLinked || isTaken(address)))
    throw new FaultError({
      code: 'ADDRESS_TAKEN',
      message: `the contract at ${address} could never run: the ledger has a precompile, a contract or an account there`,
      hint,
    });
  if (code !== null && code.length > CODE_BYTES_LIMIT)
    throw new FaultError({
      code: 'CODE_TOO_LARGE',
      message: `the contract at ${address} has ${code.length} bytes of code, more than ${CODE_BYTES_LIMIT}`,
      hint,
    });
}

/** No chain counts this far, but a genesis can begin here, a few steps from the end. */
const NONCE_NEAR_END = 2n ** 63n;

function checkNonce({ address, nonce }: DumpedAccount, { rulesVersion }: Genesis): void {
  if (nonce >= NONCE_NEAR_END && rulesVersion < LAST_NONCE_REFUSED)
    throw new FaultError({
      code: 'GENESIS_RULES_TOO_OLD',
      message: `${address} has the nonce ${nonce}, and version ${rulesVersion} of the rules does not stop at the last one`,
      hint: `set rulesVersion to ${LAST_NONCE_REFUSED} in the genesis`,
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

function movedToken(
  moved: MovedToken,
  calls: ContractCalls,
  addresses: readonly Hex[],
  { withoutTokens = [] }: ImportOptions,
  output: Pick<Output, 'progress'>,
): ImportedToken {
  const whole = readErc20(moved, calls, addresses, output.progress('Reading balances', addresses.length));
  const token = { ...whole, balances: new Map(whole.balances.entries().filter(([at]) => !withoutTokens.includes(at))) };
  checkSupply(token, () => `keep it as a contract: leave out --erc20 ${moved.address}`);
  return token;
}

/** Returns those of the addresses that may send. */
function allowSenders(entries: ImportedEntries, addresses: readonly Hex[], { deployer }: ImportOptions): Hex[] {
  const allowed = addresses.filter(address => !isDeadEnd(address));
  if (allowed.length > ACCOUNTS_MAX) throw tooLarge(`${ACCOUNTS_MAX} addresses`);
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

const NUMBER = 0x43;
const JUMPDEST = 0x5b;
const PUSH0 = 0x5f;
const PUSH32 = 0x7f;
/** STOP, JUMP, RETURN, REVERT, INVALID and SELFDESTRUCT. */
const ENDS: readonly number[] = [0x00, 0x56, 0xf3, 0xfd, 0xfe, 0xff];

/** Data in the code can look like that instruction, so the answer errs towards true. */
function readsBlockNumber(code: Bytes): boolean {
  let isReachable = true;
  for (let at = 0; at < code.length; at++) {
    const opcode = code[at]!;
    if (opcode === NUMBER && isReachable) return true;
    isReachable = opcode === JUMPDEST || (isReachable && !ENDS.includes(opcode));
    if (opcode > PUSH0 && opcode <= PUSH32) at += opcode - PUSH0;
  }
  return false;
}

/**
 * The number from which the new chain counts on. Throws LAST_BLOCK_NEEDED if the file does not say which block it is
 * of, and a contract may have stored a number.
 */
export function lastBlockOf(dump: Dump, accounts: readonly DumpedAccount[], { lastBlock }: ImportOptions): number {
  if (lastBlock !== undefined && lastBlock < (dump.lastBlock ?? 0))
    throw usageError(`the dump is of block ${dump.lastBlock}, after block ${lastBlock}`, 'leave out --last-block');
  const given = lastBlock ?? dump.lastBlock;
  if (given !== null) return given;
  const reading = new Set(dump.codes.keys().filter(hash => readsBlockNumber(dump.codes.get(hash)!)));
  const reader = accounts.find(
    ({ address, codeHash, slots }) =>
      // Code alone is usual in a genesis. In a dump, it may have the number of its deployment as a constant.
      codeHash && reading.has(codeHash) && !PREDEPLOYS.has(address) && (dump.root !== null || slots.length > 0),
  );
  if (reader === undefined) return 0;
  throw new FaultError({
    code: 'LAST_BLOCK_NEEDED',
    message: `the contract at ${reader.address} may read block numbers, and the dump does not say which block it is of`,
    hint: 'give the number of that block with --last-block, so that the new network counts on from it; 0 for a genesis',
  });
}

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

/** Throws BALANCE_STRANDED if nothing could spend a balance that could be spent on the old chain. */
function checkSpendable(holders: Holders, output: Pick<Output, 'progress'>): void {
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

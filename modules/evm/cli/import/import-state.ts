/** Imports the state of an Ethereum network into a genesis. Import this file dynamically: it loads the machine. */

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  badCsv,
  type Fields,
  homeWithData,
  type Output,
  readLossyText,
  readTable,
  readText,
  replaceLargeFile,
  stateFileOf,
} from '../../../../cli/module.ts';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import { type Genesis, genesisId } from '../../../../ledger/genesis/genesis.ts';
import { encodeImportedState, type ImportedState } from '../../../../ledger/genesis/imported-state.ts';
import { PARAMETERS_DEFAULT } from '../../../../ledger/system/validators/parameters.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { numericChainId } from '../../rules/addresses.ts';
import { type Hex, NONCE_MAX } from '../../rules/port.ts';
import { hasRightChecksum } from '../abi.ts';
import type { DumpedAccount } from './account.ts';
import { type Conversion, convert } from './conversion.ts';
import { type Dump, readDump } from './dump.ts';
import { noPreimages, PREIMAGES_HINT } from './faults.ts';
import { type GenesisFile, supplyIn, withImport } from './genesis-update.ts';
import { type ImportOptions, isEthereumAddress } from './options.ts';
import { stateRootOf, storageRootOf } from './state-root.ts';

/**
 * Writes the state file, and then the genesis that names it, so that an interruption leaves the genesis as it was. The
 * same import can be run again, and writes the same files. Returns what to report.
 */
export async function importState(
  dumpFile: string,
  genesisFile: string,
  options: ImportOptions,
  output: Output,
): Promise<Fields> {
  const text = readText(genesisFile);
  const genesis = unwrap(parseGenesis(utf8(text)));
  const before = { text, genesis };
  checkOpen(genesisFile, before, options);
  const listed = options.addresses === undefined ? [] : readAddressList(options.addresses);
  const dump = await readDump(dumpFile, output.progress('Reading bytes', statSync(dumpFile).size));
  checkChainId(dump, genesis);
  checkTime(dump);
  const root = checkedRootOf(dump, output.progress('Checking slots', slotsIn(dump.accounts.values())));
  const conversion = await convert({ dump, listed, genesis, options }, output);
  const { hash, bytes } = digestOf(conversion.state);
  const evm = { ...conversion.parameters, state: { hash, member: options.member } };
  const after = withImport(before, conversion.tokens, evm);
  const id = genesisId(after.genesis);
  if (genesis.evm?.state && id !== genesisId(genesis)) throw importedAlready(genesisFile);
  await replaceLargeFile(stateFileOf(genesisFile), counted(conversion.state, output.progress('Writing bytes', bytes)));
  if (!genesis.evm?.state) await replaceLargeFile(genesisFile, [utf8(after.text)]);
  for (const warning of warningsOf(conversion, options)) output.warn(`warning: ${warning}`);
  return { genesisId: id, stateRoot: root, isRootCompared: dump.root !== null, ...summaryOf(conversion, genesis) };
}

/** Refuses, before the long work, a genesis that can take no import. */
function checkOpen(path: string, before: GenesisFile, { member }: ImportOptions): void {
  if (before.genesis.evm?.state) return;
  const { gasMax, ...defaults } = PARAMETERS_DEFAULT;
  withImport(before, [], { ...defaults, state: { hash: '0'.repeat(64) as Hash, member } });
  const home = homeWithData(dirname(path));
  if (home === null && before.genesis.successions.length === 0) return;
  throw new FaultError({
    code: 'NETWORK_BEGUN',
    message: `${home === null ? `${path} has successions` : `${home} has data`}, and an import makes another network`,
    hint: 'import into the genesis of a network that has not started, such as with quorate network create --evm-state',
  });
}

/** Other dumps have the nonces that refuse the old transactions, and do not name their chain. */
function checkChainId({ chainId }: Dump, genesis: Genesis): void {
  if (chainId !== numericChainId(genesis.chainId)) return;
  throw new FaultError({
    code: 'CHAIN_ID_REUSED',
    message:
      `both networks have the chain id ${chainId}, and a genesis has the nonces from before all transactions: ` +
      'anyone could send those again',
    hint: 'choose another chain id; if no chain has ever run with that file, remove chainId from its config',
  });
}

/** A development chain runs ahead of the clock by a second for each block that it makes at once. */
const AHEAD_SECONDS_MAX = 3_600;

function checkTime({ lastTime }: Dump): void {
  const ahead = (lastTime ?? 0) - Date.now() / 1_000;
  if (ahead > AHEAD_SECONDS_MAX)
    throw new FaultError({
      code: 'DUMP_INVALID',
      message: `the dump is from ${Math.round(ahead / 3_600)} hours in the future, so time would go back for its contracts`,
      hint: 'check the clock of this machine, or make the dump on a chain whose time was not advanced',
    });
}

function digestOf(state: ImportedState): { readonly hash: Hash; readonly bytes: number } {
  const hasher = createHash('sha256');
  let bytes = 0;
  for (const piece of encodeImportedState(state)) {
    hasher.update(piece);
    bytes += piece.length;
  }
  return { hash: hasher.digest('hex') as Hash, bytes };
}

function* counted(state: ImportedState, onWritten: (bytes: number) => void): Generator<Uint8Array> {
  let bytes = 0;
  for (const piece of encodeImportedState(state)) {
    yield piece;
    bytes += piece.length;
    onWritten(bytes);
  }
}

const slotsIn = (accounts: Iterable<DumpedAccount>): number =>
  Iterator.from(accounts).reduce((sum, { slots }) => sum + slots.length, 0);

function summaryOf({ accounts, state, parameters, tokens, undelegated }: Conversion, { chainId }: Genesis): Fields {
  return {
    chainId: numericChainId(chainId),
    accounts: accounts.length,
    contracts: accounts.filter(({ codeHash }) => codeHash !== null).length,
    slots: slotsIn(accounts),
    senders: state.accounts.length,
    ...parameters,
    tokens: tokens.map(token => ({
      symbol: token.symbol,
      holders: token.balances.size,
      supply: String(supplyIn(token)),
    })),
    undelegated,
  };
}

function* warningsOf({ undelegated, accounts }: Conversion, { erc20 = [] }: ImportOptions): Generator<string> {
  if (undelegated.length > 0)
    yield `the delegations (EIP-7702) of ${undelegated.length} addresses, such as ${undelegated[0]}, ` +
      'are left out: only their own keys can send for them';
  for (const { address } of erc20)
    yield `only the balances of ${address} are imported: its allowances and its other functions end`;
  const exhausted = accounts.filter(({ nonce }) => nonce === NONCE_MAX);
  if (exhausted.length > 0)
    yield `${exhausted.length} addresses, such as ${exhausted[0]!.address}, have the last nonce: ` +
      'as on the old chain, they can neither send transactions nor create contracts (EIP-2681)';
}

const importedAlready = (path: string): FaultError =>
  new FaultError({
    code: 'ALREADY_IMPORTED',
    message: `${path} has an import of another dump, or with other options`,
    hint: 'begin again with a copy of the genesis from before that import',
  });

/** Reads a file with an address on each line, or a table with the column `address`. Throws BAD_CSV. */
function readAddressList(path: string): Hex[] {
  const { rows } = readTable(readLossyText(path), {
    columns: ['address'],
    isEntry: ({ address }) => /^0x|[\da-f]{30}/i.test(address),
    isHeaderOptional: true,
  });
  // An export that has failed leaves such a file, and its holders could not send.
  if (rows.length === 0) throw badCsv(`${path} has no addresses`, 'write one on each line, or leave out --addresses');
  return rows.map(({ address, line }) => {
    if (isEthereumAddress(address) && hasRightChecksum(address)) return address.toLowerCase() as Hex;
    throw badCsv(`${path}: line ${line} has no address with a right checksum`, 'write 0x and 40 hex digits');
  });
}

const SLOTS_PER_REPORT = 4_096;

/**
 * Checks that a dump is whole: geth leaves out what it has no preimage for, and says so only in its log.
 * Returns the state root, after comparing it and the storage roots with those that the dump states. `onChecked` is
 * told how many slots are done. Throws DUMP_INCOMPLETE and DUMP_WITHOUT_PREIMAGES.
 */
function checkedRootOf({ accounts, root: stated }: Dump, onChecked: (slots: number) => void): Hex {
  let checked = 0;
  const countSlot = (): void => {
    if (++checked % SLOTS_PER_REPORT === 0) onChecked(checked);
  };

  function checkedStorageRoot({ address, slots, storageRoot }: DumpedAccount): Hex {
    if (storageRoot !== null && stated === null)
      throw incomplete('the dump lacks its first line, which has its root', 'write or copy it again');
    const root = storageRootOf(slots, countSlot);
    if (root === (storageRoot ?? root)) return root;
    throw incomplete(
      `the ${slots.length} slots of ${address} do not give the storage root that the dump states`,
      `run geth dump without --nostorage; if you did, it does not know the keys of all slots: ${PREIMAGES_HINT}`,
    );
  }

  const root = stateRootOf(accounts.values(), checkedStorageRoot);
  if (root === (stated ?? root)) return root;
  if (accounts.size === 0) throw noPreimages('the addresses of all accounts');
  throw incomplete(
    `the ${accounts.size} accounts give the state root ${root}, but the dump states ${stated}`,
    'if the file is cut off, run geth dump again, without --start and --limit; ' +
      `otherwise geth does not know all addresses: ${PREIMAGES_HINT}`,
  );
}

const incomplete = (message: string, hint: string): FaultError =>
  new FaultError({ code: 'DUMP_INCOMPLETE', message, hint });

/** The options of an import, which `evm import` and `network create` share. */

import { InvalidArgumentError, Option } from 'commander';
import { integer, parseTokenSymbol, repeatable } from '../../../../cli/module.ts';
import { FIRST_BLOCK_NUMBER_MAX } from '../../../../ledger/system/validators/parameters.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { Hex } from '../../rules/port.ts';

export interface MovedToken {
  readonly address: Hex;
  /** null keeps that of the contract. */
  readonly symbol: string | null;
}

export interface ImportOptions {
  readonly member: MemberId;
  readonly ether?: string;
  readonly codeBytesMax?: number;
  readonly lastBlock?: number | undefined;
  readonly addresses?: string;
  readonly deployer?: readonly (Hex | 'none')[];
  readonly erc20?: readonly MovedToken[];
  readonly withoutBalance?: readonly Hex[];
  readonly withoutCode?: readonly Hex[];
  readonly withoutTokens?: readonly Hex[];
  readonly withoutDelegations?: true;
  readonly withoutAllowances?: boolean;
}

export const isEthereumAddress = (text: string): boolean => /^0x[\da-f]{40}$/i.test(text);

/** The checksum is not tested: each of these must be an address of the import. */
function parseAddress(text: string): Hex {
  if (isEthereumAddress(text)) return text.toLowerCase() as Hex;
  throw new InvalidArgumentError('An address is 0x and 40 hex digits.');
}

/** `eth_blockNumber` answers in hex. */
const parseBlockNumber = (text: string): number =>
  integer(0, FIRST_BLOCK_NUMBER_MAX)(/^0x[\da-f]+$/i.test(text) ? String(BigInt(text)) : text);

function parseMovedToken(text: string): MovedToken {
  const [address, ...symbol] = text.split('=');
  return { address: parseAddress(address!), symbol: symbol.length === 0 ? null : parseTokenSymbol(symbol.join('=')) };
}

const listOption = <T>(flags: string, description: string, parse: (text: string) => T): Option =>
  new Option(flags, `${description}; can be repeated`).argParser(repeatable(parse));

export const importOptions = (): Option[] => [
  new Option('--addresses <file>', 'a list of further addresses that may send, such as holders who have never sent'),
  new Option(
    '--last-block <number>',
    'the number of the block that the dump is of, from which the network counts on',
  ).argParser(parseBlockNumber),
  listOption('--deployer <address>', 'who may deploy contracts, or none (default: all who may send)', text =>
    text === 'none' ? text : parseAddress(text),
  ),
  listOption('--erc20 <address[=symbol]>', 'replace this contract by a token of the ledger', parseMovedToken),
  listOption('--without-balance <address>', 'leave out the ether of this address', parseAddress),
  listOption('--without-code <address>', 'leave out the code and storage of this address', parseAddress),
  listOption('--without-tokens <address>', 'give up the tokens of this address, whose code is left out', parseAddress),
  new Option('--without-delegations', 'go on although addresses have delegations (EIP-7702), which end'),
  new Option('--without-allowances', 'with --erc20, go on although contracts have approved spenders'),
];

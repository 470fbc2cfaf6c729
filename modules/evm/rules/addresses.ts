/** How the names of the ledger appear to contracts: accounts, tokens and the network. */
import { sha256Hex } from '#crypto';
import { isTokenId } from '../../../ledger/system/tokens/token.ts';
import { ACCOUNT_KIND, ADDRESS_VERSION, type Address, addressText } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes, fromHex, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { type Codec, fixed, mapped } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import type { Hex } from './port.ts';

export const hexOf = (bytes: Bytes): Hex => `0x${toHex(bytes)}`;
export const bytesOf = (hex: Hex): Bytes => fromHex(hex.slice(2))!;

export const ZERO_ADDRESS: Hex = `0x${'0'.repeat(40)}`;
export const ZERO_HASH: Hex = `0x${'0'.repeat(64)}`;

/** It takes an address with a checksum too. */
export const evmAddress: Codec<Hex> = mapped(fixed(20), hexOf, address => bytesOf(address.toLowerCase() as Hex), {
  type: 'fixed',
  length: 20,
  isPrefixedHex: true,
});
export const evmHash: Codec<Hex> = mapped(fixed(32), hexOf, bytesOf);

const KEYLESS_PREFIX = Uint8Array.of(ADDRESS_VERSION, ACCOUNT_KIND, ...new Uint8Array(12));

/** The account of an Ethereum key or a contract. No keys have such a hash, so nobody can sign for it otherwise. */
export const keylessAccountOf = (address: Hex): Address => addressText(concatBytes(KEYLESS_PREFIX, bytesOf(address)));

/** `tokn` in ASCII. */
const TOKEN_PREFIX = '0x746f6b6e';

/** The address of the ERC-20 of a token: a prefix, the symbol and zeros. */
export const tokenAddressOf = (token: string): Hex => `${TOKEN_PREFIX}${toHex(utf8(token)).padEnd(32, '0')}`;

/** The symbol that an address stands for, whether or not the token exists. */
export function tokenAt(address: Hex): string | null {
  if (!address.startsWith(TOKEN_PREFIX)) return null;
  const token = String.fromCharCode(...bytesOf(address).subarray(4)).replace(/\0+$/, '');
  return isTokenId(token) ? token : null;
}

/** The contract that answers questions about members, goods and anchors. */
export const LEDGER_ADDRESS: Hex = '0x0000000000000000000000000000000000007172';

/** Whether nobody could ever spend what an address gets: a token, the ledger contract, a precompile, or 0. */
export const isDeadEnd = (address: Hex): boolean =>
  address.startsWith(TOKEN_PREFIX) || address === LEDGER_ADDRESS || BigInt(address) <= 0x100n;

/** Each transaction asks twice, and a process has one network. */
let last = { chainId: '', number: 0 };

/** The number that Ethereum transactions name their network by: the chain id if that is one, or 48 bits of its hash. */
export function numericChainId(chainId: ChainId): number {
  if (/^[1-9]\d{0,14}$/.test(chainId)) return Number(chainId);
  if (last.chainId !== chainId) last = { chainId, number: Number.parseInt(sha256Hex(utf8(chainId)).slice(0, 12), 16) };
  return last.number;
}

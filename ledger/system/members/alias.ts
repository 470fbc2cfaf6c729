import { entry } from '../../module/entry.ts';
import { type Address, address, addressBytes } from '../../types/address.ts';
import { toHex } from '../../types/bytes.ts';

/** The address under which an account appears to contracts: the end of its hash. */
export const evmAddressOf = (account: Address): `0x${string}` => `0x${toHex(addressBytes(account)!.subarray(-20))}`;

/** The account that such an address stands for. The entries belong to the module `evm`, but genesis writes them too. */
export const aliases = entry(address, (at: `0x${string}`) => `evm/alias/${at}`);

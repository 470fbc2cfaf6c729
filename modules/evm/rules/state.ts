import { entry } from '../../../ledger/module/entry.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { accounts, senderOf } from '../../../ledger/system/members/account.ts';
import { aliases } from '../../../ledger/system/members/alias.ts';
import { tokenId } from '../../../ledger/system/tokens/token.ts';
import { CODE_BYTES_LIMIT } from '../../../ledger/system/validators/parameters.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { bigUint, bool, bytes, option, struct } from '../../../ledger/types/codec.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { evmAddress, evmHash, keylessAccountOf, tokenAddressOf } from './addresses.ts';
import type { EvmAccount, Hex } from './port.ts';

export const evmAccounts = entry(
  struct<EvmAccount>({ nonce: bigUint(8), balance: bigUint(32), codeHash: option(evmHash) }),
  (at: Hex) => `evm/account/${at}`,
);
export const codes = entry(bytes(CODE_BYTES_LIMIT), (hash: Hex) => `evm/code/${hash}`);
export const slots = entry(bigUint(32), (at: Hex, slot: Hex) => `evm/slot/${at}/${slot}`);
export const senders = entry(struct({ mayDeploy: bool }), (at: Hex) => `evm/sender/${at}`);
/** The two directions for a token that has replaced an ERC-20 contract at genesis, and answers at its address. */
export const tokenAddresses = entry(evmAddress, (token: string) => `evm/tokenAddress/${token}`);
export const tokensByAddress = entry(tokenId, (at: Hex) => `evm/tokenAt/${at}`);

export const nonceOf = (state: StateReader, at: Hex): bigint => evmAccounts.get(state, at)?.nonce ?? 0n;

/** The account that has the tokens of an address. */
export const accountAt = (state: StateReader, at: Hex): Address => aliases.get(state, at) ?? keylessAccountOf(at);

/** null also once the address is revoked, although its keyless account stays. */
export function memberOf(state: StateReader, at: Hex): MemberId | null {
  const account = aliases.get(state, at) ?? (senders.get(state, at) && keylessAccountOf(at));
  return account && accounts.get(state, account)!.member;
}

/** The address from which the logs of a token come. */
export const contractOf = (state: StateReader, token: string): Hex =>
  tokenAddresses.get(state, token) ?? tokenAddressOf(token);

/** A manager needs no permission, because it could give itself one. */
export function mayDeploy(state: StateReader, at: Hex): boolean {
  const alias = aliases.get(state, at);
  const isManager = alias !== null && senderOf(state, alias, accounts.get(state, alias)!).roles.includes('manage');
  return isManager || senders.get(state, at)?.mayDeploy === true;
}

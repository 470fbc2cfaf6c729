/** An address is only the end of an account's hash, so the ledger has to be told which account it stands for. */

import { done, type ModuleState, operation, refuse } from '../../../ledger/module/operation.ts';
import { EVM_SINCE } from '../../../ledger/rules-version.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { aliases, evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { keylessAccountOf } from './addresses.ts';
import { evmAccounts } from './state.ts';

/** Returns false unless the account is registered: anybody can make up one that ends like the address of another. */
export function linkAccount(state: ModuleState, account: Address): boolean {
  if (accounts.get(state, account) === null) return false;
  const at = evmAddressOf(account);
  const isFree = account !== keylessAccountOf(at) && aliases.get(state, at) === null && !evmAccounts.get(state, at);
  if (isFree) aliases.set(state, account, at);
  return true;
}

/** Makes the address of an account stand for it, as its own first call does. Anybody may send it. */
export const link = operation({
  kind: 'evm.link',
  since: EVM_SINCE,
  schema: struct({ account: address }),
  refusals: ['UNKNOWN_ACCOUNT'],
  apply: ({ state }, { account }) => (linkAccount(state, account) ? done : refuse('UNKNOWN_ACCOUNT', account)),
});

/** An address is only the end of an account's hash, so the ledger has to be told which account it stands for. */

import { entry } from '../../../ledger/module/entry.ts';
import { type Context, done, operation, refuse } from '../../../ledger/module/operation.ts';
import { ACCOUNTS_LINKED, EVM_SINCE } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { aliases, evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { type Height, height } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { keylessAccountOf } from './addresses.ts';
import type { Hex } from './port.ts';
import { evmAccounts } from './state.ts';

/** The block that has linked an address, unless that was genesis or under version 6. */
export const linkHeights = entry(height, (at: Hex) => `evm/linkedAt/${at}`);

type Linking = Pick<Context, 'state' | 'height' | 'rulesVersion'> & Partial<Pick<Context, 'emit'>>;

/** Returns false unless the account is registered: anybody can make up one that ends like the address of another. */
export function linkAccount(context: Linking, account: Address): boolean {
  const { state, height, rulesVersion, emit } = context;
  if (accounts.get(state, account) === null) return false;
  const at = evmAddressOf(account);
  const isFree = account !== keylessAccountOf(at) && aliases.get(state, at) === null && !evmAccounts.get(state, at);
  if (isFree) aliases.set(state, account, at);
  if (!isFree || rulesVersion < ACCOUNTS_LINKED) return true;
  linkHeights.set(state, height, at);
  emit?.('evm.linked', { account, address: at });
  return true;
}

/** Makes the address of an account stand for it, as its own first call does. Anybody may send it. */
export const link = operation({
  kind: 'evm.link',
  since: EVM_SINCE,
  schema: struct({ account: address }),
  refusals: ['UNKNOWN_ACCOUNT'],
  apply: (context, { account }) => (linkAccount(context, account) ? done : refuse('UNKNOWN_ACCOUNT', account)),
});

/** The accounts that the block at `block` has linked with these events. From then on they count in `balanceOf`. */
export const linkedIn = (state: StateReader, block: Height, events: readonly LedgerEvent[]): Address[] =>
  events
    .filter(({ kind }) => kind === 'evm.linked' || kind === 'members.accountAdded')
    .map(({ attributes }) => attributes.account as Address)
    .filter(account => {
      const at = evmAddressOf(account);
      return linkHeights.get(state, at) === block && aliases.get(state, at) === account;
    });

/** Finds changes of members and accounts that are probably mistakes, although the ledger accepts them. */

import { type Output, printable } from '../../../cli/module.ts';
import { readAccount } from '../../../client/reading/account-stream.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { hasManagerRoles } from '../../../ledger/system/roles.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';

/**
 * Throws LAST_MANAGER if `account` is the only manager of a member that has a validator, and would not be one any more
 * with these `roles`, or as an account of the member `to`. Administrators of other members could not undo that.
 */
export async function checkLastManager(
  rpc: Rpc,
  account: Address,
  roles: readonly string[],
  to?: MemberId,
): Promise<void> {
  const { member, roles: before } = unwrap(await rpc.call('account_get', { address: account, limit: 1 }));
  const stays = to === undefined || to === member;
  if (member === null || !hasManagerRoles(before) || (stays && hasManagerRoles(roles))) return;
  const accounts = unwrap(await everyItem(rpc, 'member_listAccounts', { member }));
  if (accounts.some(other => other.address !== account && hasManagerRoles(other.roles))) return;
  const validators = unwrap(await everyItem(rpc, 'validator_list', {}));
  if (!validators.some(validator => validator.member === member)) return;
  throw new FaultError({
    code: 'LAST_MANAGER',
    message:
      `no other account can manage the accounts and nodes of ${member}, ` +
      'and nobody could undo this before its validators are voted out',
    hint: 'first give another account of it the roles submit and manage',
  });
}

/** Accounts that are asked for what they have. With more, a member would wait for many calls. */
const ACCOUNTS_ASKED_MAX = 100;

/** Notes what the accounts of a member have, which they can neither pay nor withdraw without the role `submit`. */
export async function noteLockedTokens(rpc: Rpc, output: Output, member: MemberId): Promise<void> {
  const accounts = valueIfAny(await rpc.call('member_listAccounts', { member, limit: ACCOUNTS_ASKED_MAX }));
  if (accounts === null) return;
  if (accounts.next !== null)
    output.note(`note: only ${accounts.items.length} accounts of ${member} are checked for tokens that this locks`);
  for (const { address } of accounts.items) {
    const { balances } = unwrap(await readAccount(rpc, address));
    const locked = balances.flatMap(({ token, decimals, amount, staked }) => {
      const text = (units: string) => `${formatAmount(BigInt(units), decimals)} ${token}`;
      return [...(amount === '0' ? [] : [text(amount)]), ...(staked === '0' ? [] : [`${text(staked)} staked`])];
    });
    if (locked.length > 0)
      output.note(
        printable(
          `note: ${address} has ${locked.join(', ')}, ` +
            `and can neither pay nor withdraw it until ${member} gets the role submit again`,
        ),
      );
  }
}

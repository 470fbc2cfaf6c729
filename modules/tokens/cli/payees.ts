/** Finds payees that could not spend what they receive: address books still name accounts that are out of use. */

import { isChecked, readWallet, type SigningContext } from '../../../cli/module.ts';
import { findCompletedIn, once } from '../../../client/idempotency/idempotency.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Fault, FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';

/**
 * Returns a fault for each payee whose account cannot send, by address. An account that no member has registered yet
 * has none. Asks about each address once, because a file can have thousands of payments.
 */
export async function inactivePayees(rpc: Rpc, payees: readonly Address[]): Promise<ReadonlyMap<Address, Fault>> {
  const addresses = [...new Set(payees)];
  const faults = new Map<Address, Fault>();
  const accounts = await rpc.callMany(
    'account_get',
    addresses.map(address => ({ address, limit: 1 })),
  );
  for (const [i, address] of addresses.entries()) {
    const { member, suspended, roles } = unwrap(accounts[i]!);
    if (member === null || roles.includes('submit')) continue;
    const reason = suspended ? 'it is suspended' : 'it or its member lacks the role submit';
    faults.set(address, {
      code: 'PAYEE_INACTIVE',
      message: `${address} of ${member} could not spend the money: ${reason}`,
      hint: 'ask the payee for the account that is in use now, or add --anyway',
    });
  }
  return faults;
}

/**
 * Throws PAYEE_INACTIVE if the account that `operations` pay cannot send. Does nothing with --anyway, without a node,
 * or if the operations took effect before under the name of --once: then the command only reports that.
 */
export async function requireActivePayee(
  context: SigningContext,
  payee: Address,
  operations: readonly Operation[],
): Promise<void> {
  const inactive = isChecked(context.options) && (await inactivePayees(context.rpc, [payee])).get(payee);
  if (inactive && !(await tookEffect(context, operations))) throw new FaultError(inactive);
}

async function tookEffect({ rpc, home, options }: SigningContext, operations: readonly Operation[]): Promise<boolean> {
  const { wallet, once: name } = options;
  if (name === undefined) return false;
  const { address: sender } = readWallet(home, wallet);
  const body = { sender, operations: [once(sender, name, operations)] };
  return unwrap(await findCompletedIn(rpc, body)).length > 0;
}

/** Checks whether an account can take part in a deal. */

import type { Rpc } from '../../../client/rpc/rpc.ts';
import { publicKeyFor, type SigningKey } from '../../../client/wallet/signing-key.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';

/** An account, and the key that signs for it, if it is available. */
export interface Party {
  readonly address: Address;
  readonly key?: SigningKey;
}

/**
 * Checks that an account can sign transactions on the ledger of `rpc`. An account that pays or is paid in a deal needs
 * that on the ledger of the payment and on the ledger that decides the deal. Otherwise it depends on others to settle
 * the deal, and nobody is obliged to.
 *
 * Returns the fault UNKNOWN_ACCOUNT; NOT_AUTHORISED if the account is suspended or lacks the role `submit`; WRONG_KEYS
 * if the account needs another key, or more than one signature; or the error of the node. `data.ledger` is the chain id
 * of the ledger.
 */
export async function checkCanSign(rpc: Rpc, { address, key }: Party): Promise<Result<null, Fault>> {
  const status = await rpc.call('chain_getStatus', {});
  if (!status.ok) return status;
  const account = await rpc.call('account_get', { address, limit: 1 });
  if (!account.ok) return account;
  const { chainId: ledger } = status.value;
  const { member, roles, suspended, threshold, keys } = account.value;
  const refuse = (code: string, reason: string, hint: string) =>
    err({ code, message: `${address} ${reason}`, hint, data: { ledger } });
  const rpcHint = `with a node of ${ledger} for --rpc`;
  if (member === null)
    return refuse(
      'UNKNOWN_ACCOUNT',
      `has no account on ${ledger}, and can sign nothing there`,
      'a manager of a member there can register it: ' +
        `quorate members add-account MEMBER --key KEY --roles submit, ${rpcHint}`,
    );
  if (!roles.includes('submit'))
    return refuse(
      'NOT_AUTHORISED',
      suspended ? `is suspended on ${ledger}` : `lacks the role submit on ${ledger}, or its member ${member} does`,
      `an administrator or a manager of ${member} can change that there: ` +
        `quorate members update-account ${address} --roles ROLES, ${rpcHint}`,
    );
  if (key !== undefined && threshold > 1)
    return refuse(
      'WRONG_KEYS',
      `needs the signatures of ${threshold} of its ${keys.length} keys on ${ledger}`,
      'sign in a file with all of its keys: quorate deal accept --offline, then quorate tx sign for each further key',
    );
  if (key !== undefined && !keys.includes(publicKeyText(publicKeyFor(key))))
    return refuse(
      'WRONG_KEYS',
      `has another key on ${ledger} than the one that signs`,
      `give it the same key on every ledger of the deal: quorate members rotate-keys --key KEY, ${rpcHint}`,
    );
  return ok(null);
}

/** Makes sure that an account pays only what it has agreed to: whoever opens a deal can write anything into it. */
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { openedTerms } from '../rules/open.ts';

/** A payment of a deal. The amount is in base units. */
export interface AgreedPayment {
  readonly ledger: string;
  readonly from: string;
  readonly to: string;
  readonly token: string;
  readonly amount: bigint | string;
}

const ownPayments = (payments: readonly AgreedPayment[], account: Address): string =>
  payments
    .filter(({ from, to }) => from === account || to === account)
    .map(({ ledger, from, to, token, amount }) => `${amount} base units of ${token} on ${ledger} from ${from} to ${to}`)
    .sort()
    .join(', ');

/**
 * Throws TERMS_DIFFER unless the account gives and gets in the deal exactly what it does in `agreed`. Without `agreed`,
 * throws TERMS_MISSING unless it has opened the deal itself. The terms are those of the transaction whose hash is the
 * id of the deal, which no node can falsify.
 */
export async function checkAgreed(
  decider: Rpc,
  deal: TransactionId,
  account: Address,
  agreed: readonly AgreedPayment[] | undefined,
): Promise<void> {
  const { sender, operations } = unwrap(await fetchTransaction(decider, deal)).body;
  if (agreed === undefined && sender === account) return;
  if (agreed === undefined)
    throw new FaultError({
      code: 'TERMS_MISSING',
      message: 'nothing was accepted: another account has set the terms of this deal',
      hint: 'pass the payments that were agreed as the option `agreed`',
    });
  const offered = ownPayments(openedTerms(operations)?.payments ?? [], account);
  if (offered === ownPayments(agreed, account)) return;
  throw new FaultError({
    code: 'TERMS_DIFFER',
    message: `these are not the terms that were agreed: the deal has ${offered}`,
    hint: 'nothing was accepted: check what was agreed, and ask for a new offer',
  });
}

import { changeCount } from '../../../ledger/module/entry.ts';
import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { decode, struct } from '../../../ledger/types/codec.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import {
  DEAL_MS_MAX,
  deals,
  endedDeals,
  indexDeal,
  OPEN_DEALS_MAX,
  openDealCounts,
  partiesOf,
  type Terms,
  termsFields,
} from './deal.ts';

/**
 * Opens a deal that this ledger decides. The transaction's id becomes the id of the deal. The deal is made once every
 * payment is set aside. Until then the sender can call it off, and anyone can once it has expired.
 */
export const open = operation({
  kind: 'deals.open',
  schema: struct<Terms>(termsFields),
  refusals: [
    'ALREADY_OPEN', // a second deal in this transaction
    'DEAL_OVER', // it has expired
    'DEAL_TOO_LONG', // it would expire in more than 30 days
    'TOO_MANY_DEALS', // the sender's member has a thousand open ones; expired ones can be called off
  ],
  apply({ state, sender, time, transaction, emit }, terms) {
    if ((deals.get(state, transaction) ?? endedDeals.get(state, transaction)) !== null)
      return refuse('ALREADY_OPEN', transaction);
    if (terms.until < time) return refuse('DEAL_OVER', String(terms.until));
    if (terms.until > time + DEAL_MS_MAX) return refuse('DEAL_TOO_LONG', String(terms.until));
    const { address: opener, member } = sender;
    if ((openDealCounts.get(state, member) ?? 0) >= OPEN_DEALS_MAX) return refuse('TOO_MANY_DEALS', member);
    changeCount(openDealCounts, state, member, 1);
    deals.set(state, { ...terms, opener, member, setAside: 0 }, transaction);
    indexDeal(state, transaction, [opener, ...partiesOf(terms.payments)], true);
    // One event for each payment, so that every payer and recipient is notified.
    for (const [payment, { ledger, from, to, token, amount }] of terms.payments.entries()) {
      const deal = transaction;
      const until = String(terms.until);
      emit('deals.opened', { deal, until, payment: String(payment), ledger, from, to, token, amount: String(amount) });
    }
    return done;
  },
});

/** Returns the terms of the deal that the operations of a transaction open, or null if they open none. */
export function openedTerms(operations: readonly Operation[]): Terms | null {
  const opening = operations.find(operation => operation.kind === open.kind);
  const terms = opening && decode(open.schema, opening.payload);
  return terms?.ok ? terms.value : null;
}

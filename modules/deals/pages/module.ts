import type { DealPayment, DealTerms, Receipt, TransactionJson } from '../../../client/api.ts';
import {
  accountLink,
  amount,
  described,
  type Html,
  html,
  type ModulePages,
  type Names,
  type Operation,
  type Part,
  timeElement,
} from '../../../explorer/module.ts';
import { deal, dealLink, dealsOfTransaction, dealUrl, openDeals, paymentAmount } from './deal.ts';
import { completionWords, isCompletedIn, returnedWords, type SetAside, setAsideWords } from './outcomes.ts';

const CONCERN_A_DEAL: readonly string[] = ['ALREADY_OPEN', 'DEAL_OVER', 'NOTHING_SET_ASIDE', 'UNKNOWN_DEAL'];

function offerWords({ payments, until }: DealTerms, names: Names): Html {
  const [given, taken, ...others] = payments;
  const sum = (payment: DealPayment): Html => paymentAmount(payment, names.ledger, names);
  if (given && taken && others.length === 0 && given.from === taken.to && given.to === taken.from)
    return html`Offer to ${accountLink(names, given.to)}: ${sum(given)} for ${sum(taken)}`;
  const count = `${payments.length} ${payments.length === 1 ? 'payment' : 'payments'}`;
  return html`Offer of a deal with ${count}, deadline ${timeElement(until)}`;
}

const openingWords = (terms: DealTerms, names: Names, receipt: Receipt | null): Html =>
  html`${offerWords(terms, names)}${receipt && isCompletedIn(receipt, receipt.transaction) ? ', completed at once' : null}`;

/**
 * The token that the operation at index `at` sets aside for a deal opened in the same transaction. Null for any other
 * operation.
 */
function offeredToken(operations: readonly Operation[], at: number): string | null {
  const refused = operations[at];
  const opening = operations.find(operation => operation.kind === 'deals.open')?.payload as
    | DealTerms
    | null
    | undefined;
  if (refused?.kind !== 'deals.setAside' || !opening) return null;
  return opening.payments[(refused.payload as SetAside).payment]?.token ?? null;
}

function concern({ code, concerns, operation }: Receipt, { operations }: TransactionJson, names: Names): Part {
  if (CONCERN_A_DEAL.includes(code)) return dealLink(concerns);
  const token = code === 'INSUFFICIENT_BALANCE' ? offeredToken(operations, operation) : null;
  return token === null ? null : amount(names, concerns, token);
}

export const dealsPages: ModulePages = {
  routes: { '/deal/:id': deal },
  // A deal has the id of the transaction that opened it. The page of the deal links to that transaction.
  search: { addressOfHash: async (call, id) => ((await call('deal_get', { deal: id })).ok ? dealUrl(id) : null) },
  concern,
  balances: [{ name: 'Set aside for deals', amountOf: balance => balance.setAside }],
  additions: { transaction: dealsOfTransaction, account: openDeals },
  operations: {
    'deals.trust': described<{ ledger: string; genesis: object | null }>(({ ledger, genesis }) =>
      genesis === null
        ? html`End of trust in the proofs of the ledger ${ledger}`
        : html`Trust in the proofs of the ledger ${ledger}`,
    ),
    'deals.open': described(openingWords, { facts: ({ until }) => [['Deadline', timeElement(until)]] }),
    // The description of an offer includes what its sender gives.
    'deals.setAside': described(setAsideWords, { isAuxiliary: ({ which }) => which.deal === null }),
    'deals.report': described<{ ledger: string; deal: string; payment: number }>(
      ({ ledger, deal, payment }, names, receipt) =>
        completionWords(deal, names, receipt) ??
        html`Proof that payment ${payment + 1} of the deal ${dealLink(deal)} is set aside on ${ledger}`,
    ),
    'deals.callOff': described<{ deal: string }>(
      ({ deal }, names, receipt) =>
        html`Cancellation of the deal ${dealLink(deal)}${returnedWords(deal, names, receipt)}`,
    ),
    'deals.settle': described<{ ledger: string; deal: string }>(
      ({ ledger, deal }, names, receipt) =>
        completionWords(deal, names, receipt) ??
        html`Proof of how the deal ${dealLink(deal)} ended on ${ledger}${returnedWords(deal, names, receipt)}`,
    ),
    'deals.checkpoint': described<{ ledger: string }>(
      ({ ledger }) => html`Proof of how the validators of ${ledger} have changed`,
    ),
  },
};

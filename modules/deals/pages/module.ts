import type { DealPayment, DealTerms, Receipt, ReceiptEvent, TransactionJson } from '../../../client/api.ts';
import {
  accountLink,
  amount,
  described,
  type Html,
  html,
  joined,
  type ModulePages,
  type Names,
  type Operation,
  type Part,
  timeElement,
} from '../../../explorer/module.ts';
import { deal, dealLink, dealsOfTransaction, dealUrl, openDeals, paymentAmount } from './deal.ts';

type Attributes = ReceiptEvent['attributes'];

/** Only the receipt has the amounts, and tells whether an operation was the last step of its deal. */
const eventsOf = (receipt: Receipt | null, kind: string): readonly Attributes[] =>
  receipt?.events.filter(event => event.kind === kind).map(({ attributes }) => attributes) ?? [];

const eventsOfDeal = (receipt: Receipt | null, kind: string, deal: string): readonly Attributes[] =>
  eventsOf(receipt, kind).filter(attributes => attributes.deal === deal);

const sumOf = (payment: Attributes, names: Names): Html => amount(names, payment.amount!, payment.token!);

/** More do not fit into a line. They are counted, and the page of the deal has them all. */
const NAMED_MAX = 2;

function listed(payments: readonly Attributes[], show: (payment: Attributes) => Html, more: string): Part {
  if (payments.length === 0) return null;
  return [': ', payments.length > NAMED_MAX ? `${payments.length} ${more}` : joined(payments.map(show), ' and ')];
}

const isCompletedIn = (receipt: Receipt | null, deal: string): boolean =>
  eventsOfDeal(receipt, 'deals.paid', deal).length > 0 ||
  eventsOfDeal(receipt, 'deals.decided', deal).some(({ outcome }) => outcome === 'made');

/** Null unless the transaction has completed the deal on this ledger. */
function completionWords(deal: string, names: Names, receipt: Receipt | null): Html | null {
  if (!isCompletedIn(receipt, deal)) return null;
  const paid = (payment: Attributes): Html => html`${sumOf(payment, names)} paid to ${accountLink(names, payment.to!)}`;
  return html`Completion of the deal ${dealLink(deal)}${listed(eventsOfDeal(receipt, 'deals.paid', deal), paid, 'payments made')}`;
}

/** What the transaction has given back of a deal, to follow the words of its operation. */
function returnedWords(deal: string, names: Names, receipt: Receipt | null): Part {
  const returned = (payment: Attributes): Html =>
    html`${sumOf(payment, names)} returned to ${accountLink(names, payment.from!)}`;
  return listed(eventsOfDeal(receipt, 'deals.returned', deal), returned, 'payments returned');
}

interface SetAside {
  /** `deal` is null for the deal that the same transaction opens. */
  readonly which: { readonly ledger?: string; readonly deal?: string | null };
  readonly payment: number;
}

/** Null if the receipt does not tell. A deal of another ledger is named only by a proof, so several can match. */
function setAsideEvent({ which, payment }: SetAside, receipt: Receipt | null): Attributes | null {
  const isOwn = ({ deal, decider }: Attributes): boolean =>
    which.ledger ? decider === which.ledger : deal === (which.deal ?? receipt?.transaction);
  const found = eventsOf(receipt, 'deals.setAside').filter(each => each.payment === String(payment) && isOwn(each));
  return found.length === 1 ? found[0]! : null;
}

function setAsideWords(payload: SetAside, names: Names, receipt: Receipt | null): Html {
  const { ledger, deal } = payload.which;
  const event = setAsideEvent(payload, receipt);
  if (event === null) {
    const which = ledger ? html`a deal on ${ledger}` : deal ? html`the deal ${dealLink(deal)}` : 'this deal';
    return html`Setting aside of payment ${payload.payment + 1} of ${which}`;
  }
  const isLast = eventsOfDeal(receipt, 'deals.setAside', event.deal!).at(-1) === event;
  const completion = isLast ? completionWords(event.deal!, names, receipt) : null;
  const purpose = html`for ${accountLink(names, event.to!)} in the deal ${dealLink(event.deal!)}`;
  return completion ?? html`Setting aside of ${sumOf(event, names)} ${purpose}${ledger ? ` on ${ledger}` : null}`;
}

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

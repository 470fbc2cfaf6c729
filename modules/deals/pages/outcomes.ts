/** Says what an operation has done to a deal. Its payload has neither the amounts, nor whether it was the last step. */
import type { Receipt, ReceiptEvent } from '../../../client/api.ts';
import { accountLink, amount, type Html, html, joined, type Names, type Part } from '../../../explorer/module.ts';
import { dealLink } from './deal.ts';

type Attributes = ReceiptEvent['attributes'];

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

export const isCompletedIn = (receipt: Receipt | null, deal: string): boolean =>
  eventsOfDeal(receipt, 'deals.paid', deal).length > 0 ||
  eventsOfDeal(receipt, 'deals.decided', deal).some(({ outcome }) => outcome === 'made');

/** Null unless the transaction has completed the deal on this ledger. */
export function completionWords(deal: string, names: Names, receipt: Receipt | null): Html | null {
  if (!isCompletedIn(receipt, deal)) return null;
  const paid = (payment: Attributes): Html => html`${sumOf(payment, names)} paid to ${accountLink(names, payment.to!)}`;
  return html`Completion of the deal ${dealLink(deal)}${listed(eventsOfDeal(receipt, 'deals.paid', deal), paid, 'payments made')}`;
}

/** What the transaction has given back of a deal, to follow the words of its operation. */
export function returnedWords(deal: string, names: Names, receipt: Receipt | null): Part {
  const returned = (payment: Attributes): Html =>
    html`${sumOf(payment, names)} returned to ${accountLink(names, payment.from!)}`;
  return listed(eventsOfDeal(receipt, 'deals.returned', deal), returned, 'payments returned');
}

export interface SetAside {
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

export function setAsideWords(payload: SetAside, names: Names, receipt: Receipt | null): Html {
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

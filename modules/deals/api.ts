import * as v from 'valibot';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { isAddress } from '../../ledger/types/address.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import type { ChainId, TransactionId } from '../../ledger/types/ids.ts';
import {
  type ChainReader,
  entriesPage,
  type Method,
  type ModuleApi,
  type ModulePorts,
  method,
  pageObject,
  pageParams,
  type StateVersion,
} from '../../node/module.ts';
import { badAddress, fault } from '../../server/errors.ts';
import {
  addressText,
  amountText,
  chainIdText,
  countNumber,
  extended,
  hashText,
  named,
  note,
  nullable,
  oneOf,
  showing,
  successionObject,
  textLike,
  timeText,
  tokenText,
  transactionIdText,
} from '../../server/schemas.ts';
import { deals, type EndedDeal, endedDeals, escrowsOf, type Payment } from './rules/deal.ts';
import { openedTerms } from './rules/open.ts';
import { remoteLedgers } from './rules/remote-ledgers.ts';

const paymentObject = named(
  'DealPayment',
  'A payment that `from` makes to `to` on the ledger `ledger`, if the deal is made.',
  v.object({
    ledger: chainIdText,
    from: addressText,
    to: addressText,
    token: tokenText,
    amount: amountText,
  }),
);

const presentPayment = <T extends Payment>(payment: T) => ({ ...payment, amount: payment.amount.toString() });

/**
 * Presents how a deal ended. The terms and payments come from its transactions, and are null if this node has pruned
 * them.
 */
function presentEnd({ status, transaction }: ChainReader, deal: TransactionId, end: EndedDeal) {
  const terms = openedTerms(transaction(deal)?.transaction.body.operations ?? []);
  const events = transaction(end.transaction)?.receipt.events;
  const { chainId: ledger } = status();
  const paymentsIn = (wanted: 'deals.paid' | 'deals.returned') =>
    events
      ?.filter(({ kind, attributes }) => kind === wanted && attributes.deal === deal)
      .map(({ attributes: { payment, from, to, token, amount } }) => ({
        payment: Number(payment),
        ledger,
        from: from!,
        to: to!,
        token: token!,
        amount: amount!,
      })) ?? null;
  return {
    ...end,
    terms: terms && { until: formatTimestamp(terms.until), payments: terms.payments.map(presentPayment) },
    paid: paymentsIn('deals.paid'),
    returned: paymentsIn('deals.returned'),
  };
}

const numberedPayment = named(
  'NumberedPayment',
  'A payment with its index in the deal.',
  extended(paymentObject, { payment: showing(0, countNumber) }),
);

const termsObject = named(
  'DealTerms',
  'What the parties agree on.',
  v.object({
    until: note('The deal is off if not all payments have been set aside by then.', timeText),
    payments: v.array(paymentObject),
  }),
);

const openObject = v.object({
  opener: addressText,
  until: timeText,
  payments: v.array(extended(paymentObject, { setAside: showing(true, v.boolean()) })),
});

const endedObject = v.object({
  outcome: oneOf('made', 'off'),
  transaction: note('The transaction that ended the deal on this ledger.', transactionIdText),
  terms: note(
    'null if the deal was opened on another ledger, or the node no longer has the transaction.',
    nullable(termsObject),
  ),
  paid: note(
    'The payments that were made on this ledger; null if the node no longer has the transaction.',
    nullable(v.array(numberedPayment)),
  ),
  returned: note(
    'What went back to `from` on this ledger because the deal is off; null like `paid`.',
    nullable(v.array(numberedPayment)),
  ),
});

const escrowObject = extended(numberedPayment, {
  decider: chainIdText,
  until: note('That of the deal.', timeText),
  transaction: transactionIdText,
});

const dealObject = named(
  'DealState',
  'A deal as one ledger knows it. Each ledger knows for certain only what was set aside and paid on itself: ' +
    '`dealStatus` of `quorate/deals` combines the answers of several.',
  v.object({
    id: note('The id of the transaction that opened the deal.', transactionIdText),
    open: note('The terms, while the deal is open and this ledger decides it.', nullable(openObject)),
    ended: note('How the deal ended on this ledger; null if it has not.', showing(null, nullable(endedObject))),
    setAside: note(
      'What is in escrow on this ledger, until the ledger `decider` decides the deal.',
      v.array(escrowObject),
    ),
  }),
);

/** Presents a deal that has not ended, from the state alone. */
function presentOpen(view: StateVersion, deal: TransactionId) {
  const open = deals.get(view, deal);
  return {
    id: deal,
    open: open && {
      opener: open.opener,
      until: formatTimestamp(open.until),
      payments: open.payments.map((payment, i) => ({
        ...presentPayment(payment),
        setAside: (open.setAside & (1 << i)) !== 0,
      })),
    },
    ended: null,
    setAside: escrowsOf(view, deal).map(escrow => ({
      ...presentPayment(escrow),
      until: formatTimestamp(escrow.until),
    })),
  };
}

/** Deals of a page that count as one call: each takes up to eight lookups, one per payment. */
const DEALS_PER_CALL = 5;

const ledgerObject = named(
  'TrustedLedger',
  'Another ledger whose proofs this one accepts.',
  v.object({
    ledger: chainIdText,
    genesisId: hashText,
    engine: textLike('pbft'),
    validators: countNumber,
    successions: note(
      'Those that an administrator has confirmed for that ledger. `genesisId` does not cover them.',
      v.array(successionObject),
    ),
    distrusted: note(
      'Since when this ledger no longer trusts that one; null while it does. Deals for which something was set ' +
        'aside before can still be completed.',
      showing(null, nullable(timeText)),
    ),
  }),
);

function dealMethods({ state, chain }: ModulePorts): Method[] {
  return [
    method({
      name: 'deal_get',
      summary: 'Returns a deal as this ledger knows it: its payments, what is set aside here, and how it ended.',
      params: { deal: transactionIdText },
      result: dealObject,
      errors: ['NOT_FOUND'],
      handler({ deal }) {
        const view = state.newest();
        const id = deal as TransactionId;
        const known = presentOpen(view, id);
        const end = endedDeals.get(view, id);
        if (known.open === null && end === null && known.setAside.length === 0)
          return err(
            fault('NOT_FOUND', `this ledger does not know the deal ${deal}`, {
              hint: 'ask a node of the ledger that it was opened on',
            }),
          );
        return ok({ ...known, ended: end && presentEnd(chain, id, end) });
      },
    }),
    method({
      name: 'deal_list',
      summary: 'Lists the deals that an account has opened, or is to pay or be paid in, and that have not ended here.',
      notes: [
        'A ledger that does not decide a deal lists it once a payment from or to the account is set aside there.',
      ],
      cost: '1, and 1 for every five items of `limit`',
      params: { address: addressText, ...pageParams },
      result: pageObject(dealObject),
      errors: ['RATE_LIMITED'],
      async handler({ address, ...request }, context) {
        if (!isAddress(address)) return err(badAddress('address'));
        const limited = context.charge(Math.floor(request.limit / DEALS_PER_CALL));
        if (limited) return err(limited);
        const prefix = `deals/of/${address}/`;
        return entriesPage(state, prefix, request, context, view => id => presentOpen(view, id as TransactionId));
      },
    }),
    method({
      name: 'deal_listLedgers',
      summary: 'Lists the other ledgers whose proofs this ledger trusts, or has trusted.',
      notes: [
        '`chain_getStatus` of the other ledger must return the same `genesisId` and `successions`. If it does not, ' +
          'an administrator has used an old genesis.json of that ledger, or is dishonest.',
      ],
      params: pageParams,
      result: pageObject(ledgerObject),
      handler(request, context) {
        return entriesPage(state, 'deals/ledger/', request, context, view => ledger => {
          const found = remoteLedgers.get(view, ledger as ChainId);
          if (found === null) return null;
          const { genesisId, engine, validators, distrusted } = found;
          const successions = found.successions.map(({ height, block }) => ({ height, block }));
          return {
            ledger,
            genesisId,
            engine,
            validators: validators.length,
            successions,
            distrusted: distrusted === null ? null : formatTimestamp(distrusted),
          };
        });
      },
    }),
  ];
}

export const dealsApi: ModuleApi = { name: 'deals', methods: dealMethods };

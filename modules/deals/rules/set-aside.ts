import { changeCount } from '../../../ledger/module/entry.ts';
import { type Context, done, type Outcome, operation, refuse } from '../../../ledger/module/operation.ts';
import { PARTY_REFUSALS } from '../../../ledger/system/tokens/permissions.ts';
import { option, struct, type TypeOf, uint, union } from '../../../ledger/types/codec.ts';
import { type ChainId, hash, type TransactionId } from '../../../ledger/types/ids.ts';
import {
  DEAL_MS_MAX,
  deals,
  endedDeals,
  escrowCounts,
  escrows,
  indexDeal,
  markSetAside,
  PAYMENTS_MAX,
  partiesOf,
  putInEscrow,
  type Terms,
} from './deal.ts';
import { openedTerms } from './open.ts';
import { provenClaim, type RemoteProof, remoteProofFields, trustedLedger } from './remote-ledgers.ts';

interface LocalDeal {
  readonly deal: TransactionId | null;
}

/**
 * Identifies a deal. A deal of this ledger is given by its id, or null for the one that this transaction opens. A deal
 * of another ledger is given by a proof of the transaction that opened it.
 */
const dealReference = union({
  here: [0, struct<LocalDeal>({ deal: option(hash) })],
  elsewhere: [1, struct<RemoteProof>(remoteProofFields)],
});

interface FoundDeal {
  readonly id: TransactionId;
  readonly terms: Terms;
  /** The ledger that decides the deal. */
  readonly decider: ChainId;
}

/** Finds a deal and verifies the proof of one that another ledger decides. */
function findDeal(context: Context, which: TypeOf<typeof dealReference>): Outcome<FoundDeal> {
  const { state, chainId, transaction } = context;
  if (which.type === 'here') {
    const id = which.deal ?? transaction;
    const terms = deals.get(state, id);
    return terms === null ? refuse('UNKNOWN_DEAL', id) : { ok: true, id, terms, decider: chainId };
  }
  const proven = provenClaim(context, trustedLedger(state, which.ledger), which);
  if (!proven.ok) return proven;
  const claim = proven.value;
  if (claim.type === 'transaction' && claim.receipt.succeeded) {
    const terms = openedTerms(claim.transaction.body.operations);
    // The id is a hash over the chain id of that ledger, among others. So even a malicious ledger cannot prove anything
    // about the deals of another one.
    if (terms !== null) return { ok: true, id: claim.id, terms, decider: which.ledger };
  }
  return refuse('NOTHING_PROVEN', which.ledger);
}

/** Sets aside a payment of the sender until the deal is decided. */
export const setAside = operation({
  kind: 'deals.setAside',
  verifiesSignatures: true,
  schema: struct({ which: dealReference, payment: uint(PAYMENTS_MAX - 1) }),
  refusals: [
    'UNKNOWN_DEAL',
    'UNKNOWN_LEDGER',
    'BAD_PROOF',
    'NOTHING_PROVEN',
    'DEAL_OVER',
    'DEAL_TOO_LONG',
    'UNKNOWN_PAYMENT',
    'WRONG_LEDGER', // the payment is on another ledger
    'WRONG_PAYER', // it is not the sender's
    'ALREADY_SET_ASIDE',
    ...PARTY_REFUSALS,
    'INSUFFICIENT_BALANCE',
    ...PARTY_REFUSALS,
  ],
  subject({ which, payment }, operations) {
    const terms = which.type === 'here' && which.deal === null ? openedTerms(operations) : null;
    return terms?.payments[payment]?.token ?? `payment ${payment}`;
  },
  apply(context, { which, payment: index }) {
    const { state, chainId, sender, time } = context;
    const found = findDeal(context, which);
    if (!found.ok) return found;
    const { id, terms, decider } = found;
    if (terms.until < time || endedDeals.get(state, id) !== null) return refuse('DEAL_OVER', id);
    // A malicious ledger could otherwise lock the tokens forever.
    if (terms.until > time + DEAL_MS_MAX) return refuse('DEAL_TOO_LONG', String(terms.until));
    const payment = terms.payments[index];
    if (payment === undefined) return refuse('UNKNOWN_PAYMENT', String(index));
    const { ledger, from } = payment;
    if (ledger !== chainId) return refuse('WRONG_LEDGER', ledger);
    if (from !== sender.address) return refuse('WRONG_PAYER', from);
    if (escrows.get(state, id, index) !== null) return refuse('ALREADY_SET_ASIDE', String(index));
    const held = putInEscrow(context, id, index, { ...payment, decider, until: terms.until });
    if (!held.ok) return held;
    if (decider === chainId) return markSetAside(context, id, index);
    indexDeal(state, id, partiesOf([payment]), true);
    changeCount(escrowCounts, state, decider, 1);
    return done;
  },
});

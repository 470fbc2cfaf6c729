import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { struct, uint } from '../../../ledger/types/codec.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { deals, decideDeal, escrowCodec, escrows, markSetAside, PAYMENTS_MAX } from './deal.ts';
import { provenState, remoteProofFields, trustedLedger } from './remote-ledgers.ts';

/**
 * Reports with a proof that a payment of a deal of this ledger is set aside on another ledger. If it is the last one,
 * the deal is made, or off if {@link markSetAside} refuses that. Anyone may do this.
 */
export const report = operation({
  kind: 'deals.report',
  verifiesSignatures: true,
  schema: struct({ ...remoteProofFields, deal: hash, payment: uint(PAYMENTS_MAX - 1) }),
  refusals: [
    'UNKNOWN_DEAL', // also if it is decided
    'DEAL_OVER',
    'WRONG_LEDGER', // the payment is on another one
    'ALREADY_SET_ASIDE',
    'UNKNOWN_LEDGER',
    'BAD_PROOF',
    'NOTHING_PROVEN', // it is not set aside there
  ],
  subject: ({ payment }) => `payment ${payment}`,
  apply(context, remote) {
    const { state, time } = context;
    const { ledger, deal: id, payment } = remote;
    const deal = deals.get(state, id);
    if (deal === null) return refuse('UNKNOWN_DEAL', id);
    if (deal.until < time) return refuse('DEAL_OVER', id);
    if (deal.payments[payment]?.ledger !== ledger) return refuse('WRONG_LEDGER', ledger);
    if ((deal.setAside & (1 << payment)) !== 0) return refuse('ALREADY_SET_ASIDE', String(payment));
    const proven = provenState(context, trustedLedger(state, ledger), remote, escrows.path(id, payment), escrowCodec);
    if (!proven.ok) return proven;
    // The last payer is bound until the deal ends. If it waited for an account to be unfrozen, another party could have
    // itself frozen, and choose between the deal and a better price.
    if (!markSetAside(context, id, payment).ok) decideDeal(context, id, 'off');
    return done;
  },
});

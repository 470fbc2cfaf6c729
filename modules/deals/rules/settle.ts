import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { endDeal, endedDeal, endedDeals, escrowsOf } from './deal.ts';
import { provenState, remoteLedgers, remoteProofFields } from './remote-ledgers.ts';

/**
 * Makes the payments that are set aside here for a deal that another ledger has decided, or returns them. Anyone may do
 * this, even if that ledger is distrusted by now, because a recipient must not lose what that ledger has awarded.
 */
export const settle = operation({
  kind: 'deals.settle',
  verifiesSignatures: true,
  schema: struct({ ...remoteProofFields, deal: hash }),
  refusals: [
    'NOTHING_SET_ASIDE', // or another ledger decides
    'UNKNOWN_LEDGER',
    'BAD_PROOF',
    'NOTHING_PROVEN', // no decision
  ],
  apply(context, remote) {
    const { state } = context;
    const { ledger, deal } = remote;
    if (escrowsOf(state, deal)[0]?.decider !== ledger) return refuse('NOTHING_SET_ASIDE', deal);
    const decision = provenState(context, remoteLedgers.get(state, ledger), remote, endedDeals.path(deal), endedDeal);
    if (!decision.ok) return decision;
    endDeal(context, deal, decision.value.outcome);
    return done;
  },
});

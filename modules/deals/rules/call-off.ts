import { type Context, done, type Outcome, operation, refuse } from '../../../ledger/module/operation.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { hash, type TransactionId } from '../../../ledger/types/ids.ts';
import { checkPayments, deals, decideDeal, endDeal, escrowsOf, partiesOf, SETTLING_MS } from './deal.ts';
import { remoteLedgers } from './remote-ledgers.ts';

/**
 * Calls off a deal that this ledger decides, and returns the payments that are set aside for it here. The account that
 * opened the deal can do this at any time, as can the managers of its member, whose open deals are limited. So can each
 * party while {@link checkPayments} refuses the deal: otherwise one could have itself frozen, and keep the others bound
 * until it sees how prices change. Once the deal has expired, anyone can. Also returns payments that are set aside for
 * a deal of another ledger, if no decision of that ledger can be expected any more.
 */
export const callOff = operation({
  kind: 'deals.callOff',
  schema: struct({ deal: hash }),
  refusals: [
    'UNKNOWN_DEAL', // also if it is decided
    'NOT_OPENER',
    // the other ledger is trusted, or 30 days have not passed since it was distrusted and the deal expired
    'DECIDED_ELSEWHERE',
  ],
  apply(context, { deal: id }) {
    const { state, sender, time } = context;
    const deal = deals.get(state, id);
    if (deal === null) return returnEscrows(context, id);
    const mayCallOff =
      deal.opener === sender.address ||
      (deal.member === sender.member && sender.roles.includes('manage')) ||
      (partiesOf(deal.payments).includes(sender.address) && !checkPayments(context, deal).ok);
    if (deal.until >= time && !mayCallOff) return refuse('NOT_OPENER', sender.address);
    decideDeal(context, id, 'off');
    return done;
  },
});

/** Returns the payments that are set aside here for a deal of another ledger that can no longer decide it. */
function returnEscrows(context: Context, id: TransactionId): Outcome {
  const { state, time } = context;
  const [escrow] = escrowsOf(state, id);
  if (escrow === undefined) return refuse('UNKNOWN_DEAL', id);
  const { decider, until } = escrow;
  const distrusted = remoteLedgers.get(state, decider)?.distrusted ?? null;
  if (distrusted === null || time <= Math.max(until, distrusted) + SETTLING_MS)
    return refuse('DECIDED_ELSEWHERE', decider);
  endDeal(context, id, 'off');
  return done;
}

import { type Context, done, type Outcome, operation, refuse } from '../../../ledger/module/operation.ts';
import { COMMIT_SINCE } from '../../../ledger/rules-version.ts';
import { PARTY_REFUSALS } from '../../../ledger/system/tokens/permissions.ts';
import { bool, struct } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { checkPayments, putInEscrow } from '../../deals/rules/deal.ts';
import { openRecord, storeTally, TERMS_REFUSALS } from './record.ts';
import { countVote } from './tally.ts';
import { COMMIT_MS_MAX, type Terms, termsCodec } from './terms.ts';

/**
 * The vote of a participant under `2pc`. A yes sets aside what the sender is to pay, and the last yes commits. A no
 * aborts, and so does any vote after the deadline.
 */
export const vote = operation({
  kind: 'commit.vote',
  since: COMMIT_SINCE,
  schema: struct({ terms: termsCodec, yes: bool }),
  refusals: [
    ...TERMS_REFUSALS,
    'ALREADY_DECIDED',
    'PARTICIPANT_VOTED',
    'DEADLINE_TOO_FAR', // this and the following only for a yes
    ...PARTY_REFUSALS,
    'INSUFFICIENT_BALANCE',
  ],
  subject: ({ terms }) => terms.name,
  apply(context, { terms, yes }) {
    const { sender, time, emit } = context;
    const opened = openRecord(context, terms, '2pc');
    if (!opened.ok) return opened;
    const { id, record, position } = opened;
    if (record.outcome !== null) return refuse('ALREADY_DECIDED', id);
    if (record.signers.includes(position)) return refuse('PARTICIPANT_VOTED', id);
    const tally = countVote(record, terms.participants.length, position, yes && time <= terms.until);
    emit('commit.voted', { id, participant: sender.address, vote: yes ? 'yes' : 'no' });
    if (tally.outcome !== 'aborted') {
      if (terms.until > time + COMMIT_MS_MAX) return refuse('DEADLINE_TOO_FAR', String(terms.until));
      const paid = setAsideOwn(context, id, terms, tally.outcome === 'committed');
      if (!paid.ok) return paid;
    }
    storeTally(context, id, record, tally);
    return done;
  },
});

function setAsideOwn(context: Context, id: Hash, { ledger, until, ...terms }: Terms, isLast: boolean): Outcome {
  const payments = terms.payments.map(payment => ({ ...payment, ledger }));
  for (const [index, payment] of payments.entries()) {
    if (payment.from !== context.sender.address) continue;
    const held = putInEscrow(context, id, index, { ...payment, decider: ledger, until });
    if (!held.ok) return held;
  }
  // An account may have been frozen since an earlier vote.
  return isLast ? checkPayments(context, { payments, until }) : done;
}

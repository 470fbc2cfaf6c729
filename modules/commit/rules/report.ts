import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { COMMIT_SINCE } from '../../../ledger/rules-version.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { decision, openRecord, storeTally, TERMS_REFUSALS } from './record.ts';
import { termsCodec } from './terms.ts';

/** Records what the agents have decided under `3pc`. The ledger cannot check that, so it keeps who has said it. */
export const report = operation({
  kind: 'commit.report',
  since: COMMIT_SINCE,
  schema: struct({ terms: termsCodec, outcome: decision }),
  refusals: [...TERMS_REFUSALS, 'OTHER_OUTCOME', 'PARTICIPANT_VOTED'],
  subject: ({ terms }) => terms.name,
  apply(context, { terms, outcome }) {
    const opened = openRecord(context, terms, '3pc');
    if (!opened.ok) return opened;
    const { id, record, position } = opened;
    if ((record.outcome ?? outcome) !== outcome) return refuse('OTHER_OUTCOME', id);
    if (record.signers.includes(position)) return refuse('PARTICIPANT_VOTED', id);
    context.emit('commit.reported', { id, participant: context.sender.address, outcome });
    storeTally(context, id, record, { signers: [...record.signers, position], outcome });
    return done;
  },
});

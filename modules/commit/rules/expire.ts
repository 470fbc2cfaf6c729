import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { COMMIT_SINCE } from '../../../ledger/rules-version.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { records, storeTally } from './record.ts';

/** Aborts a distributed transaction whose deadline has passed, and returns what is set aside for it. Anyone may. */
export const expire = operation({
  kind: 'commit.expire',
  since: COMMIT_SINCE,
  schema: struct({ id: hash }),
  refusals: ['UNKNOWN_COMMIT', 'ALREADY_DECIDED', 'BEFORE_DEADLINE'],
  apply(context, { id }) {
    const record = records.get(context.state, id);
    if (record === null) return refuse('UNKNOWN_COMMIT', id);
    if (record.outcome !== null) return refuse('ALREADY_DECIDED', id);
    if (context.time <= record.terms.until) return refuse('BEFORE_DEADLINE', String(record.terms.until));
    storeTally(context, id, record, { signers: record.signers, outcome: 'aborted' });
    return done;
  },
});

import { ledgerModule } from '../../../ledger/module/module.ts';
import { expire } from './expire.ts';
import { commitIndex, records } from './record.ts';
import { report } from './report.ts';
import { vote } from './vote.ts';

const ID = 'the id of the distributed transaction';

/** Atomic commit: one change in the databases of several members and on the ledger, or nowhere. */
export const commit = ledgerModule({
  name: 'commit',
  uses: ['members', 'tokens', 'deals'],
  operations: [vote, expire, report],
  state: {
    'commit/record/<id>': {
      entry: records,
      text:
        'A distributed transaction, by the hash of its terms. `signers` are the positions of the participants who ' +
        'have voted yes, or under `3pc` have reported the outcome, in the order in which they did.',
    },
    'commit/of/<address>/<age>/<id>': {
      entry: commitIndex,
      text: 'Index by participant. The age is 2^53 − 1 less the time of the first vote or report, in 16 digits.',
    },
  },
  events: {
    'commit.decided': { id: 'hash', outcome: 'text' },
    'commit.reported': { id: 'hash', participant: 'address', outcome: 'text' },
    'commit.voted': { id: 'hash', participant: 'address', vote: 'text' },
  },
  refusals: {
    BAD_TERMS: {
      text: 'the terms of the distributed transaction are not valid here',
      concerns: 'the name of the field',
    },
    NOT_A_PARTICIPANT: { text: 'the terms do not name the account as a participant', concerns: "the sender's address" },
    UNKNOWN_COMMIT: { text: 'nobody has voted on such a distributed transaction', concerns: ID },
    ALREADY_DECIDED: { text: 'the distributed transaction was already decided', concerns: ID },
    PARTICIPANT_VOTED: { text: 'the participant has already voted, or reported the outcome', concerns: ID },
    DEADLINE_TOO_FAR: { text: 'the deadline is more than a day away', concerns: 'the deadline', meaning: 'time' },
    BEFORE_DEADLINE: { text: 'the participants still have time to vote', concerns: 'the deadline', meaning: 'time' },
    OTHER_OUTCOME: { text: 'another participant has reported the opposite outcome', concerns: ID },
  },
});

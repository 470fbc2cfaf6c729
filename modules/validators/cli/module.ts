import { type Fields, fieldsOf, type ModuleCli, NOT_ASKED, NOT_KNOWN } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { propose } from '../../../ledger/system/validators/propose.ts';
import { proposeEther } from '../../../ledger/system/validators/propose-ether.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../ledger/system/validators/withdraw.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';

export const validatorsCli: ModuleCli = {
  name: 'validators',
  commands: [
    { word: 'validators', after: 'block', load: async () => (await import('./validators.ts')).registerValidators },
  ],
  hints: {
    UNKNOWN_PROPOSAL:
      'if quorate validators list shows the change, or quorate node status the new rulesVersion, ' +
      'the others have decided it, and there is nothing left to do; otherwise it was withdrawn, has expired, or ' +
      'what it concerns was changed since: for a new validator, see quorate members accounts, then propose it again',
    ALREADY_PROPOSED: 'the others have to vote for it: see quorate validators proposals',
    TOO_MANY_PROPOSALS: 'withdraw one of them: see quorate validators proposals and quorate validators withdraw',
    ALREADY_VOTED: 'your member has already voted: now others have to',
    ETHER_CHOSEN: 'use other tokens as ERC-20 contracts: see quorate evm show',
    NO_VOTING_POWER: 'members without a validator have no vote',
    MOVES_TOO_MUCH_POWER: 'change the set in smaller steps: less than a third of the power at a time',
  },
  referredFields: changeVotedOn,
};

async function changeVotedOn({ kind, proposal }: Fields, rpc: Rpc | null): Promise<Fields | null> {
  if (kind !== vote.kind && kind !== withdraw.kind) return null;
  if (rpc === null) return { change: NOT_ASKED };
  const known = await fetchTransaction(rpc, proposal as TransactionId);
  if (!known.ok) return { change: NOT_KNOWN };
  const [first] = known.value.body.operations;
  if (first?.kind === proposeEther.kind) return { change: { type: 'ether', token: fieldsOf(first, []).token } };
  const proposing = known.value.body.operations.find(operation => operation.kind === propose.kind);
  return proposing ? { change: fieldsOf(proposing, []).change } : null;
}

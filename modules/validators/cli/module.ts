import type { Modules } from '../../../cli/module.ts';
import { type Fields, fieldsOf, type ModuleCli, NOT_ASKED, NOT_KNOWN } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { PROPOSING } from '../../../ledger/system/validators/proposed-change.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../ledger/system/validators/withdraw.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';

const SEE_PARAMETERS = 'see quorate validators parameters';

export const validatorsCli: ModuleCli = {
  name: 'validators',
  commands: [
    { word: 'validators', after: 'block', load: async () => (await import('./validators.ts')).registerValidators },
  ],
  hints: {
    UNKNOWN_PROPOSAL:
      'if quorate validators list or parameters shows the change, or quorate node status the new rulesVersion, ' +
      'the others have decided it, and there is nothing left to do; otherwise it was withdrawn, has expired, or ' +
      'what it concerns was changed since: see quorate module list, or for a new validator quorate members accounts, ' +
      'then propose it again',
    ALREADY_PROPOSED: 'the others have to vote for it: see quorate validators proposals',
    TOO_MANY_PROPOSALS: 'withdraw one of them: see quorate validators proposals and quorate validators withdraw',
    TOO_MANY_AWAITED: 'see what the others wait for with quorate validators proposals, or have one withdrawn',
    ALREADY_VOTED: 'your member has already voted: now others have to',
    ETHER_CHOSEN: 'use other tokens as ERC-20 contracts: see quorate evm show',
    UNKNOWN_PARAMETER: SEE_PARAMETERS,
    PARAMETER_FIXED: `no vote can change it: ${SEE_PARAMETERS}`,
    PARAMETER_OUT_OF_RANGE: `give a value in that range, in which the network keeps running: ${SEE_PARAMETERS}`,
    PARAMETERS_CONFLICT: `propose both values at once, so that they fit now and after each scheduled change: ${SEE_PARAMETERS}`,
    SCHEDULE_FULL: `give the height of a change that is scheduled already, or no --from-height: ${SEE_PARAMETERS}`,
    'validators.proposeParameters NOTHING_TO_CHANGE':
      'the network has these values by then; to call off a scheduled change, give its height with --from-height: ' +
      SEE_PARAMETERS,
    'validators.proposeEngine NOTHING_TO_CHANGE': 'the network runs that engine already',
    'validators.proposeModule NOTHING_TO_CHANGE':
      'the network runs that bundle already, or will: see quorate module list',
    ENGINE_FIXED: 'a network under pos or pow keeps its engine',
    NO_VOTING_POWER: 'members without a validator have no vote',
    MOVES_TOO_MUCH_POWER: 'change the set in smaller steps: less than a third of the power at a time',
  },
  referredFields: changeVotedOn,
};

/** By the kinds of the operations that propose. */
const CHANGE_TYPES = new Map(PROPOSING.map(([{ kind }, type]) => [kind, type]));

async function changeVotedOn({ kind, proposal }: Fields, rpc: Rpc | null, modules: Modules): Promise<Fields | null> {
  if (kind !== vote.kind && kind !== withdraw.kind) return null;
  if (rpc === null) return { change: NOT_ASKED };
  const known = await fetchTransaction(rpc, proposal as TransactionId);
  if (!known.ok) return { change: NOT_KNOWN };
  // The id stays with the last one, if the transaction has decided others at once.
  const proposing = known.value.body.operations.findLast(({ kind }) => CHANGE_TYPES.has(kind));
  if (proposing === undefined) return null;
  const { kind: _, ...fields } = fieldsOf(proposing, modules);
  const type = CHANGE_TYPES.get(proposing.kind);
  return type ? { change: { type, ...fields } } : fields;
}

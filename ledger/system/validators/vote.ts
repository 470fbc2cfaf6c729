import { operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { hash } from '../../types/ids.ts';
import { castVote, VOTE_REFUSALS } from './decision.ts';
import { findOpenProposal } from './proposal.ts';

/** Votes for an open proposal on behalf of the sender's member. */
export const vote = operation({
  kind: 'validators.vote',
  usesReserve: true,
  schema: struct({ proposal: hash }),
  refusals: [
    'NOT_AUTHORISED', // no `validate` role
    'UNKNOWN_PROPOSAL', // also if it is decided or has expired
    ...VOTE_REFUSALS,
  ],
  overwrites: ({ proposal }, sender) => `vote ${proposal} ${sender}`,
  apply(context, { proposal: id }) {
    if (!context.sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', context.sender.address);
    const proposal = findOpenProposal(context.state, id, context.time);
    return proposal === null ? refuse('UNKNOWN_PROPOSAL', id) : castVote(context, id, proposal);
  },
});

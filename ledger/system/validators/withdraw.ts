import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { hash } from '../../types/ids.ts';
import { findOpenProposal, proposals, removeProposal } from './proposal.ts';

/**
 * Withdraws a proposal of the sender's member, whoever has voted for it, or the member's vote for a proposal of another
 * one.
 */
export const withdraw = operation({
  kind: 'validators.withdraw',
  usesReserve: true,
  schema: struct({ proposal: hash }),
  refusals: [
    'NOT_AUTHORISED', // no `validate` role
    'UNKNOWN_PROPOSAL', // also if it is decided or has expired
    'NOT_VOTED',
  ],
  overwrites: ({ proposal }, sender) => `vote ${proposal} ${sender}`,
  apply(context, { proposal: id }) {
    const { state, sender, time, emit } = context;
    if (!sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', sender.address);
    const proposal = findOpenProposal(state, id, time);
    if (proposal === null) return refuse('UNKNOWN_PROPOSAL', id);
    const { member } = sender;
    if (proposal.proposer === member) {
      removeProposal(context, id);
      emit('validators.withdrawn', { proposal: id, member });
      return done;
    }
    if (!proposal.votes.includes(member)) return refuse('NOT_VOTED', member);
    proposals.set(state, { ...proposal, votes: proposal.votes.filter(voter => voter !== member) }, id);
    emit('validators.voteWithdrawn', { proposal: id, member });
    return done;
  },
});

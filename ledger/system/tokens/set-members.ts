import { done, operation, refuse } from '../../module/operation.ts';
import { TOKEN_TERMS_SINCE } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { memberExists } from '../members/member.ts';
import { listedMembers, tokenId, tokens } from './token.ts';

/** Replaces the list of members whose accounts can receive a token. */
export const setMembers = operation({
  kind: 'tokens.setMembers',
  since: TOKEN_TERMS_SINCE,
  schema: struct({ token: tokenId, members: listedMembers }),
  refusals: [
    'UNKNOWN_TOKEN',
    'NOT_AUTHORISED', // not an admin of the token
    'NO_MEMBER_LIST', // it was created without one
    'UNKNOWN_MEMBER',
  ],
  overwrites: ({ token }) => `members ${token}`,
  apply({ state, sender, emit }, { token: symbol, members }) {
    const token = tokens.get(state, symbol);
    if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
    if (!token.admins.includes(sender.address)) return refuse('NOT_AUTHORISED', sender.address);
    if (!token.terms.includes('listedMembersOnly')) return refuse('NO_MEMBER_LIST', symbol);
    const unknown = members.find(member => !memberExists(state, member));
    if (unknown !== undefined) return refuse('UNKNOWN_MEMBER', unknown);
    tokens.set(state, { ...token, members }, symbol);
    for (const member of members)
      if (!token.members.includes(member)) emit('tokens.memberListed', { token: symbol, member });
    for (const member of token.members)
      if (!members.includes(member)) emit('tokens.memberUnlisted', { token: symbol, member });
    return done;
  },
});

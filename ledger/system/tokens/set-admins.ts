import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { accounts } from '../members/account.ts';
import { admins, tokenId, tokens } from './token.ts';

/**
 * Replaces all admins of a token, for example before one of them leaves. Without admins, the supply can never grow
 * again.
 */
export const setAdmins = operation({
  kind: 'tokens.setAdmins',
  schema: struct({ token: tokenId, admins }),
  refusals: [
    'UNKNOWN_TOKEN',
    'NOT_AUTHORISED', // not an admin of the token
    'UNKNOWN_ACCOUNT', // a new admin without an account
  ],
  overwrites: ({ token }) => `admins ${token}`,
  apply({ state, sender, emit }, { token: symbol, admins }) {
    const token = tokens.get(state, symbol);
    if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
    if (!token.admins.includes(sender.address)) return refuse('NOT_AUTHORISED', sender.address);
    const unknown = admins.find(admin => accounts.get(state, admin) === null);
    if (unknown !== undefined) return refuse('UNKNOWN_ACCOUNT', unknown);
    tokens.set(state, { ...token, admins }, symbol);
    emit('tokens.adminsChanged', { token: symbol, admins: admins.join(' ') });
    return done;
  },
});

import { done, operation, refuse } from '../../module/operation.ts';
import { address } from '../../types/address.ts';
import { struct } from '../../types/codec.ts';
import { holdingOf, putHolding, tokenId, tokens } from './token.ts';

/**
 * Stops an account from sending and receiving `token`. What it has already set aside for a deal is only paid if another
 * ledger decides that deal: this one does not make it.
 */
export const freeze = operation({
  kind: 'tokens.freeze',
  schema: struct({ token: tokenId, account: address }),
  refusals: [
    'UNKNOWN_TOKEN',
    'NOT_AUTHORISED', // not an admin of the token
    'ACCOUNT_FROZEN', // already
  ],
  overwrites: ({ token, account }) => `freeze ${token} ${account}`,
  apply({ state, sender, emit }, { token: symbol, account }) {
    const token = tokens.get(state, symbol);
    if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
    if (!token.admins.includes(sender.address)) return refuse('NOT_AUTHORISED', sender.address);
    const holding = holdingOf(state, symbol, account);
    if (holding.frozen) return refuse('ACCOUNT_FROZEN', account);
    putHolding(state, symbol, account, holding, { ...holding, frozen: true });
    emit('tokens.frozen', { token: symbol, account });
    return done;
  },
});

import { done, operation, refuse } from '../../module/operation.ts';
import { address } from '../../types/address.ts';
import { struct } from '../../types/codec.ts';
import { mayHold } from './permissions.ts';
import { AMOUNT_MAX, addToHolding, holdingOf, positiveAmount, tokenId, tokens } from './token.ts';

/** Creates `amount` of `token` in the balance of `to`. */
export const mint = operation({
  kind: 'tokens.mint',
  schema: struct({ token: tokenId, to: address, amount: positiveAmount }),
  refusals: [
    'UNKNOWN_TOKEN',
    'NOT_AUTHORISED', // not an admin of the token
    'ACCOUNT_FROZEN',
    'MAY_NOT_HOLD',
    'SUPPLY_TOO_LARGE', // 2^128 or more
  ],
  apply({ state, sender, emit }, { token: symbol, to, amount }) {
    const token = tokens.get(state, symbol);
    if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
    if (!token.admins.includes(sender.address)) return refuse('NOT_AUTHORISED', sender.address);
    const holding = holdingOf(state, symbol, to);
    if (holding.frozen) return refuse('ACCOUNT_FROZEN', to);
    if (!mayHold(state, token, to)) return refuse('MAY_NOT_HOLD', to);
    const supply = token.supply + amount;
    if (supply > AMOUNT_MAX) return refuse('SUPPLY_TOO_LARGE', symbol);
    tokens.set(state, { ...token, supply }, symbol);
    addToHolding(state, symbol, to, holding, amount);
    emit('tokens.minted', { token: symbol, to, amount: String(amount) });
    return done;
  },
});

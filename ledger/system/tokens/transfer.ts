import { done, operation, refuse } from '../../module/operation.ts';
import { address } from '../../types/address.ts';
import { struct } from '../../types/codec.ts';
import { mayHold } from './permissions.ts';
import { addToHolding, holdingOf, positiveAmount, tokenId, tokens } from './token.ts';

/** Moves `amount` of `token` from the sender to `to`. `to` need not have an account yet: one can be added later. */
export const transfer = operation({
  kind: 'tokens.transfer',
  schema: struct({ token: tokenId, to: address, amount: positiveAmount }),
  refusals: [
    'UNKNOWN_TOKEN',
    'ACCOUNT_FROZEN', // the sender, then `to`
    'MAY_NOT_HOLD', // `to`
    'INSUFFICIENT_BALANCE',
  ],
  apply({ state, sender, emit }, { token, to, amount }) {
    const from = sender.address;
    const definition = tokens.get(state, token);
    if (definition === null) return refuse('UNKNOWN_TOKEN', token);
    const holding = holdingOf(state, token, from);
    if (holding.frozen) return refuse('ACCOUNT_FROZEN', from);
    const recipient = holdingOf(state, token, to);
    if (recipient.frozen) return refuse('ACCOUNT_FROZEN', to);
    if (!mayHold(state, definition, to)) return refuse('MAY_NOT_HOLD', to);
    if (holding.amount < amount) return refuse('INSUFFICIENT_BALANCE', String(holding.amount));
    addToHolding(state, token, from, holding, -amount);
    // For a transfer to oneself, read the holding again, as it has changed.
    addToHolding(state, token, to, to === from ? holdingOf(state, token, to) : recipient, amount);
    emit('tokens.transferred', { token, from, to, amount: String(amount) });
    return done;
  },
});

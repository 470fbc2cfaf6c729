import { done, operation, refuse } from '../../module/operation.ts';
import { TOKEN_TERMS_SINCE } from '../../rules-version.ts';
import { address } from '../../types/address.ts';
import { struct, text } from '../../types/codec.ts';
import { isName } from '../names.ts';
import { mayHold } from './permissions.ts';
import { addToHolding, holdingOf, positiveAmount, tokenId, tokens } from './token.ts';

/** Enough to name a court, a decision and its date. */
export const REASON_BYTES_MAX = 200;

/**
 * Moves `amount` of `token` from one account to another without the consent of its holder, for example after a court
 * order or the loss of a key. `from` may be frozen. What it has set aside for deals or staked cannot be taken, because
 * others rely on it.
 */
export const forceTransfer = operation({
  kind: 'tokens.forceTransfer',
  since: TOKEN_TERMS_SINCE,
  schema: struct({
    token: tokenId,
    from: address,
    to: address,
    amount: positiveAmount,
    reason: text(REASON_BYTES_MAX, isName),
  }),
  refusals: [
    'UNKNOWN_TOKEN',
    'NOT_AUTHORISED', // not an admin of the token
    'NO_FORCED_TRANSFERS', // it was created without them
    'ACCOUNT_FROZEN', // `to`
    'MAY_NOT_HOLD', // `to`
    'INSUFFICIENT_BALANCE',
  ],
  apply({ state, sender, emit }, { token: symbol, from, to, amount, reason }) {
    const token = tokens.get(state, symbol);
    if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
    if (!token.admins.includes(sender.address)) return refuse('NOT_AUTHORISED', sender.address);
    if (!token.terms.includes('forcedTransfers')) return refuse('NO_FORCED_TRANSFERS', symbol);
    if (holdingOf(state, symbol, to).frozen) return refuse('ACCOUNT_FROZEN', to);
    if (!mayHold(state, token, to)) return refuse('MAY_NOT_HOLD', to);
    const holding = holdingOf(state, symbol, from);
    if (holding.amount < amount) return refuse('INSUFFICIENT_BALANCE', String(holding.amount));
    addToHolding(state, symbol, from, holding, -amount);
    // Read after the first change, because both can be the same account.
    addToHolding(state, symbol, to, holdingOf(state, symbol, to), amount);
    emit('tokens.transferForced', { token: symbol, from, to, amount: String(amount), reason });
    return done;
  },
});

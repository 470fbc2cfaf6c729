import { ledgerModule } from '../../module/module.ts';
import { burn } from './burn.ts';
import { create } from './create.ts';
import { createWithTerms } from './create-with-terms.ts';
import { forceTransfer } from './force-transfer.ts';
import { freeze } from './freeze.ts';
import { mint } from './mint.ts';
import { setAdmins } from './set-admins.ts';
import { setMembers } from './set-members.ts';
import { holdingIndex, holdings, tokens as tokensEntries } from './token.ts';
import { transfer } from './transfer.ts';
import { unfreeze } from './unfreeze.ts';

/** Fungible tokens. Amounts are integers of base units, so none is ever lost to rounding. */
export const tokens = ledgerModule({
  name: 'tokens',
  uses: ['members'],
  operations: [create, createWithTerms, setAdmins, setMembers, mint, burn, transfer, forceTransfer, freeze, unfreeze],
  state: {
    'tokens/token/<symbol>': {
      entry: tokensEntries,
      text:
        'Name, decimals, supply (amount), admins (set of addresses); then creator (address), terms and members ' +
        '(set of member ids), or nothing if the token was created at genesis or under version 1 of the rules.',
    },
    'tokens/balance/<symbol>/<address>': {
      entry: holdings,
      text:
        'The amount that can be spent; a byte of flags: 1 if frozen, 2 if something is in escrow for deals, 4 if ' +
        'something is staked; with flag 2 the amount in escrow; with flag 4 the sum of the bonds and leaving ' +
        'amounts. Absent if there is no amount and the balance is not frozen.',
    },
    'tokens/held/<address>/<symbol>': {
      entry: holdingIndex,
      text: 'Index of the tokens of which any of the three amounts is above zero.',
    },
  },
  events: {
    'tokens.adminsChanged': { token: 'token', admins: 'text' },
    'tokens.burnt': { token: 'token', from: 'address', amount: 'amount' },
    'tokens.created': { token: 'token', name: 'text', decimals: 'number' },
    'tokens.frozen': { token: 'token', account: 'address' },
    'tokens.memberListed': { token: 'token', member: 'member' },
    'tokens.memberUnlisted': { token: 'token', member: 'member' },
    'tokens.minted': { token: 'token', to: 'address', amount: 'amount' },
    'tokens.transferForced': { token: 'token', from: 'address', to: 'address', amount: 'amount', reason: 'text' },
    'tokens.transferred': { token: 'token', from: 'address', to: 'address', amount: 'amount' },
    'tokens.unfrozen': { token: 'token', account: 'address' },
  },
  refusals: {
    INSUFFICIENT_BALANCE: {
      text: 'the balance was too low',
      concerns: 'the balance; 0 if there is none',
      meaning: 'amount',
    },
    ACCOUNT_FROZEN: {
      text: 'one of the accounts involved is frozen for this token',
      concerns: 'the address of the account; the first if there are several',
    },
    ACCOUNT_NOT_FROZEN: {
      text: 'the account was not frozen',
      concerns: 'the address of the account; the first if there are several',
    },
    UNKNOWN_TOKEN: { text: 'there is no such token', concerns: "the token's symbol" },
    TOKEN_EXISTS: { text: 'a token with that symbol already exists', concerns: "the token's symbol" },
    MAY_NOT_HOLD: {
      text: 'only accounts of members, or of certain members, can receive this token',
      concerns: 'the address of the account; the first if there are several',
    },
    NO_MEMBER_LIST: {
      text: 'the token was created without a list of the members that can receive it',
      concerns: "the token's symbol",
    },
    SUPPLY_TOO_LARGE: { text: 'the supply of the token would exceed the maximum', concerns: "the token's symbol" },
    NO_FORCED_TRANSFERS: {
      text: 'the token was created without forced transfers, so nobody but its holder can move it',
      concerns: "the token's symbol",
    },
  },
});

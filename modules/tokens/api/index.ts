import * as v from 'valibot';
import { rewardPool, stakingParams } from '../../../ledger/system/staking/params.ts';
import { holdingOf, isTokenId, TOKEN_TERMS, tokens } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import {
  addressText,
  amountText,
  countNumber,
  entriesPage,
  fault,
  historyObject,
  type Method,
  type ModuleApi,
  type ModulePorts,
  memberIdText,
  method,
  named,
  note,
  nullable,
  numericCursor,
  oneOf,
  pageObject,
  pageParams,
  runInTurn,
  type StateVersion,
  showing,
  text,
  textLike,
  tokenText,
  type ValueOf,
} from '../../../node/module.ts';
import { BLOCKS_MAX, findTransfers, READS_PER_CALL, transferObject } from './transfers.ts';

const tokenObject = named(
  'TokenState',
  'A token.',
  v.object({
    token: tokenText,
    name: textLike('Quorate token'),
    decimals: countNumber,
    supply: note('What all holders have, set aside and staked amounts included, and `rewardPool`.', amountText),
    rewardPool: note(
      'The part of the supply that no account has yet: the rewards for stake are paid from it.',
      showing('0', amountText),
    ),
    admins: note('The accounts that may mint, freeze and unfreeze the token.', v.array(addressText)),
    creator: note(
      'The account that created it; null if that was at genesis, or under version 1 of the rules.',
      nullable(addressText),
    ),
    terms: note(
      'What the creator decided for good. With `forcedTransfers` the admins can move the token between accounts, ' +
        'with `membersOnly` only accounts of members can receive it, with `listedMembersOnly` only those of ' +
        '`members`.',
      v.array(oneOf(...TOKEN_TERMS)),
    ),
    members: showing([], v.array(memberIdText)),
  }),
);

function tokenOf(state: StateVersion, id: string): ValueOf<typeof tokenObject> | null {
  const token = isTokenId(id) ? tokens.get(state, id) : null;
  if (token === null) return null;
  const pool = stakingParams.get(state)?.token === id ? rewardPool.get(state) : null;
  return { token: id, ...token, supply: `${token.supply}`, rewardPool: `${pool ?? 0n}` };
}

const holderObject = named(
  'TokenHolder',
  'What an account has of a token, in base units.',
  v.object({
    address: addressText,
    amount: note('What it can spend.', amountText),
    setAside: note('What it has set aside for deals, besides.', amountText),
    staked: note('What it has staked, besides.', amountText),
    frozen: v.boolean(),
  }),
);

const symbolText = text('a symbol of at most 16 characters', /^.{0,16}$/su);

const noToken = (token: string) =>
  err(fault('NOT_FOUND', `no token ${JSON.stringify(token)}; symbols are case-sensitive`));

function tokenMethods({ state, chain }: ModulePorts): Method[] {
  return [
    method({
      name: 'token_get',
      summary:
        'Returns a token by its symbol. Amounts are in base units; `decimals` is the number of decimal places that ' +
        'people see.',
      example: { token: 'QRT' },
      params: { token: symbolText },
      result: tokenObject,
      errors: ['NOT_FOUND'],
      handler({ token }) {
        const found = tokenOf(state.newest(), token);
        return found ? ok(found) : noToken(token);
      },
    }),
    method({
      name: 'token_list',
      summary: 'Lists all tokens in the order of their symbols.',
      params: pageParams,
      result: pageObject(tokenObject),
      handler(request, context) {
        return entriesPage(state, 'tokens/token/', request, context, view => id => tokenOf(view, id));
      },
    }),
    method({
      name: 'token_listHolders',
      summary: 'Lists the accounts that have some of a token, or are frozen for it, in the order of their addresses.',
      notes: ['Their three amounts and the `rewardPool` of `token_get` add up to the supply.'],
      example: { token: 'QRT' },
      params: { token: symbolText, ...pageParams },
      result: pageObject(holderObject),
      errors: ['NOT_FOUND'],
      handler({ token, ...request }, context) {
        if (tokenOf(state.newest(), token) === null) return noToken(token);
        return entriesPage(state, `tokens/balance/${token}/`, request, context, view => rest => {
          const address = rest as Address;
          const { amount, setAside, staked, frozen } = holdingOf(view, token, address);
          return { address, amount: `${amount}`, setAside: `${setAside}`, staked: `${staked}`, frozen };
        });
      },
    }),
    method({
      name: 'token_listTransfers',
      summary: 'Lists every change of the owner of a token, newest first.',
      notes: [
        'These are transfers, also by contracts, the payments of deals and atomic commits, issues, destructions, rewards, ' +
          'slashed stake, and last what the genesis gave. What an account has received, less what it has paid, is the ' +
          'sum of its amounts in `token_listHolders`: tokens that are set aside or staked keep their owner.',
        `A call reads at most ${BLOCKS_MAX} blocks with transactions, so a page can be short or empty although there ` +
          'is more.',
      ],
      cost: `1, and 1 for every ${READS_PER_CALL} blocks or transactions that are read`,
      example: { token: 'QRT' },
      params: { token: symbolText, ...pageParams, cursor: numericCursor(2) },
      result: historyObject(transferObject),
      errors: ['NOT_FOUND', 'NOT_FINAL_YET', 'RATE_LIMITED'],
      handler({ token, limit, cursor }, context) {
        if (tokenOf(state.newest(), token) === null) return noToken(token);
        return runInTurn('search', context, () => findTransfers(chain, token, limit, cursor, context));
      },
    }),
  ];
}

export const tokensApi: ModuleApi = { name: 'tokens', methods: tokenMethods };

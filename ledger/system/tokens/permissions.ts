/** Who may send and receive a token. */

import { done, type Outcome, refuse } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import type { Address } from '../../types/address.ts';
import { accounts } from '../members/account.ts';
import { members } from '../members/member.ts';
import { holdingOf, type Token, tokens } from './token.ts';

/**
 * Returns whether an account can receive the token. An account that could earlier keeps what it has, and can send it:
 * otherwise its holder would lose it when a list changes.
 */
export function mayHold(state: StateReader, token: Token, account: Address): boolean {
  const isListed = token.terms.includes('listedMembersOnly');
  if (!isListed && !token.terms.includes('membersOnly')) return true;
  const member = accounts.get(state, account)?.member;
  if (member === undefined || (isListed && !token.members.includes(member))) return false;
  // Without roles it has left, and could never send what it receives.
  return members.get(state, member)!.roles.length > 0;
}

/** What {@link checkParties} refuses, in this order. */
export const PARTY_REFUSALS: readonly string[] = [
  'UNKNOWN_TOKEN',
  'ACCOUNT_FROZEN', // the payer, then the payee
  'MAY_NOT_HOLD', // the payee
];

/** Checks whether one account can pay another in a token. */
export function checkParties(state: StateReader, symbol: string, from: Address, to: Address): Outcome {
  const token = tokens.get(state, symbol);
  if (token === null) return refuse('UNKNOWN_TOKEN', symbol);
  const frozen = [from, to].find(account => holdingOf(state, symbol, account).frozen);
  if (frozen !== undefined) return refuse('ACCOUNT_FROZEN', frozen);
  return mayHold(state, token, to) ? done : refuse('MAY_NOT_HOLD', to);
}

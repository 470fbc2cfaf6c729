import { type Context, done, type Outcome, operation, refuse } from '../../module/operation.ts';
import { CREATOR_RECORDED } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { accounts } from '../members/account.ts';
import { name } from '../names.ts';
import { admins, decimals, type Token, tokenId, tokens } from './token.ts';

export const creationFields = { token: tokenId, name, decimals, admins };
interface Creation extends Pick<Token, 'name' | 'decimals' | 'admins'> {
  readonly token: string;
}

/** See {@link create}. */
export function createToken(
  { state, sender, rulesVersion, emit }: Context,
  { token, name, decimals, admins }: Creation,
  terms: Token['terms'],
): Outcome {
  if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
  if (tokens.get(state, token) !== null) return refuse('TOKEN_EXISTS', token);
  const unknown = admins.find(admin => accounts.get(state, admin) === null);
  if (unknown !== undefined) return refuse('UNKNOWN_ACCOUNT', unknown);
  const creator = rulesVersion >= CREATOR_RECORDED ? sender.address : null;
  tokens.set(state, { name, decimals, supply: 0n, admins, creator, terms, members: [] }, token);
  emit('tokens.created', { token, name, decimals: String(decimals) });
  return done;
}

export const CREATION_REFUSALS: readonly string[] = [
  'NOT_AUTHORISED', // only administrators create tokens
  'TOKEN_EXISTS',
  'UNKNOWN_ACCOUNT', // an admin without an account
];

/** Creates a token with a supply of zero. Without admins, the supply can never grow. */
export const create = operation({
  kind: 'tokens.create',
  schema: struct<Creation>(creationFields),
  refusals: CREATION_REFUSALS,
  apply: (context, creation) => createToken(context, creation, []),
});

/** Names for ids: members, accounts, validators, and the number of decimals of tokens. */

import type { MemberState, Methods } from '../client/api.ts';
import { decodeEntry } from '../client/reading/state-reader.ts';
import { parsePublicKey, publicKeyText } from '../ledger/crypto/keys.ts';
import { hasLeft } from '../ledger/system/members/member.ts';
import { stakingParams } from '../ledger/system/staking/params.ts';
import { isPublicKey } from '../ledger/types/ids.ts';
import { itemsOf, type RpcCall, valuesOf } from './page-handler.ts';
import { fetchWholeList } from './whole-list.ts';

export type Validator = Methods['validator_list']['result']['items'][number];

export const powerOf = (validators: readonly Validator[]): number =>
  validators.reduce((sum, validator) => sum + validator.power, 0);

/** Names for the ids on a page. If a name is missing here, the id is shown. */
export interface Names {
  /** Member id → name. If several members have the same name, the id is added. */
  readonly members: ReadonlyMap<string, string>;
  /** The ids of the members that have left. */
  readonly departed: ReadonlySet<string>;
  /** Address → id of the member that owns the account; null: no member does. */
  readonly accountMembers: ReadonlyMap<string, string | null>;
  /** Key → name. */
  readonly validators: ReadonlyMap<string, string>;
  /** Symbol → decimals. */
  readonly tokenDecimals: ReadonlyMap<string, number>;
  /** The token that validators are bonded in. Null if there is none, or if nothing on the page concerns staking. */
  readonly bonded: string | null;
  /** The chain id of the ledger whose transactions are shown; null if none are. */
  readonly ledger: string | null;
}

/** More than a set of validators can have. */
const LISTED_MAX = 500;
/** Former validator sets that are fetched. A page of blocks does not mention more of them. */
const FORMER_MAX = 25;
/**
 * Accounts and tokens that are looked up, with one call each. A page mentions more of them only if somebody records
 * transactions for that purpose.
 */
const ACCOUNTS_MAX = 60;
const TOKENS_MAX = 20;

interface Mentioned {
  readonly accounts: Set<string>;
  readonly tokens: Set<string>;
  /** Key of a validator → a height at which it was in the set. */
  readonly validators: Map<string, number>;
  bonds: boolean;
  ledger: string | null;
}

/** Fetches the names of everything that `answers` mention, and of all members and validators. */
export async function fetchNames(call: RpcCall, answers: unknown): Promise<Names> {
  const mentioned: Mentioned = {
    accounts: new Set(),
    tokens: new Set(),
    validators: new Map(),
    bonds: false,
    ledger: null,
  };
  collect(answers, '', null, mentioned);
  const bonded = mentioned.bonds ? await bondedToken(call) : null;
  if (bonded !== null) mentioned.tokens.add(bonded);
  const [listed, validators, accounts, tokens] = await Promise.all([
    fetchWholeList(page => call('member_list', page)),
    call('validator_list', { limit: LISTED_MAX }),
    Promise.all(
      [...mentioned.accounts].slice(0, ACCOUNTS_MAX).map(address => call('account_get', { address, limit: 1 })),
    ),
    Promise.all([...mentioned.tokens].slice(0, TOKENS_MAX).map(token => call('token_get', { token }))),
  ]);
  const members = listed.ok ? listed.value : [];
  const current = itemsOf(validators);
  const former = await formerValidators(call, mentioned.validators, current);
  return {
    members: uniqueNames(members),
    departed: new Set(members.filter(hasLeft).map(({ id }) => id)),
    validators: new Map([...former, ...current].map(validator => [validator.key, validator.name])),
    accountMembers: new Map(valuesOf(accounts).map(account => [account.address, account.member])),
    tokenDecimals: new Map(valuesOf(tokens).map(token => [token.token, token.decimals])),
    bonded,
    ledger: mentioned.ledger,
  };
}

/** Validators that have left the set since, as listed at the heights that mention them. */
async function formerValidators(
  call: RpcCall,
  mentioned: Mentioned['validators'],
  current: readonly Validator[],
): Promise<readonly Validator[]> {
  const known = new Set(current.map(validator => validator.key));
  const heights = new Set([...mentioned].filter(([key]) => !known.has(key)).map(([, height]) => height));
  const sets = await Promise.all(
    [...heights].slice(0, FORMER_MAX).map(height => call('validator_list', { height, limit: LISTED_MAX })),
  );
  return sets.flatMap(itemsOf);
}

function uniqueNames(members: readonly MemberState[]): ReadonlyMap<string, string> {
  const byLowerCase = Map.groupBy(members, member => member.name.toLowerCase());
  return new Map(
    members
      .toSorted(byName)
      .map(({ id, name }) => [id, byLowerCase.get(name.toLowerCase())!.length === 1 ? name : `${name} (${id})`]),
  );
}

const collator = new Intl.Collator('en', { numeric: true });
/** Compares numbers in names by value: node2 comes before node10. */
export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  collator.compare(a.name, b.name);

const ADDRESS = /^qr1[0-9a-z]{61}$/;

/** Converts a key to the form that API results use; operations use another. Null if the text is not a key. */
export const validatorKey = (key: string): string | null =>
  isPublicKey(key) ? publicKeyText(key) : parsePublicKey(key) && key;

/** Fields that contain a validator's key in headers and operations. */
const VALIDATOR_FIELDS = ['proposer', 'validator', 'offender', 'keep', 'key'];

/** Collects the ids in `value`. `height` is that of the block that contains it; null outside of blocks. */
function collect(value: unknown, field: string, height: number | null, found: Mentioned): void {
  if (typeof value === 'string') {
    const key = height !== null && height > 0 && VALIDATOR_FIELDS.includes(field) ? validatorKey(value) : null;
    if (key !== null) found.validators.set(key, height! - 1);
    else if (ADDRESS.test(value)) found.accounts.add(value);
    else if (field === 'token') found.tokens.add(value);
    else if (field === 'chainId') found.ledger = value;
    else if (field === 'kind' && value.startsWith('staking.')) found.bonds = true;
  } else if (Array.isArray(value)) for (const inner of value) collect(inner, field, height, found);
  else if (typeof value === 'object' && value !== null) {
    const ownHeight = 'height' in value && typeof value.height === 'number' ? value.height : height;
    for (const [name, inner] of Object.entries(value)) collect(inner, name, ownHeight, found);
  }
}

async function bondedToken(call: RpcCall): Promise<string | null> {
  const params = await call('state_get', { key: stakingParams.path() });
  return params.ok ? (decodeEntry(stakingParams, params.value.value)?.token ?? null) : null;
}

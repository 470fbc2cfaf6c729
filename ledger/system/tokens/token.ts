import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Address, address } from '../../types/address.ts';
import { assert } from '../../types/assert.ts';
import { compareText } from '../../types/bytes.ts';
import { ascending, bigUint, bool, type Codec, flags, mapped, struct, text, uint } from '../../types/codec.ts';
import { type MemberId, memberId } from '../../types/ids.ts';
import { meaning } from '../../types/shape.ts';
import { name } from '../names.ts';

/** Amounts and supplies are below 2^128 base units. */
const AMOUNT_BYTES = 16;
export const AMOUNT_MAX = 2n ** 128n - 1n;
export const DECIMALS_MAX = 18;
export const TOKEN_ADMINS_MAX = 16;
/** Bounds the entry of a token, which is written again whenever its supply changes. */
export const TOKEN_MEMBERS_MAX = 100;

/**
 * Returns whether a text is a token symbol: 1 to 16 letters, digits, `.`, `_` or `-`, starting with a letter. Symbols
 * are case-sensitive.
 */
export const isTokenId = (value: string): boolean => /^[A-Za-z][A-Za-z0-9._-]{0,15}$/.test(value);
export const tokenId: Codec<string> = meaning('token', text(16, isTokenId));

export const amount: Codec<bigint> = meaning('amount', bigUint(AMOUNT_BYTES));

export const positiveAmount: Codec<bigint> = mapped(
  amount,
  (value, reader) => (value > 0n ? value : reader.fail('amount of zero')),
  value => {
    assert(typeof value === 'bigint', 'an amount has to be a bigint of base units, such as parseAmount returns');
    assert(value > 0n, 'an amount has to be above zero');
    return value;
  },
);

/**
 * What the creator of a token decides for good, in addition to the usual rules.
 *
 * - `forcedTransfers`: its admins can move it from one account to another
 * - `membersOnly`: only accounts of members can receive it
 * - `listedMembersOnly`: only accounts of the members that its admins list can receive it
 *
 * Do not add a term: older releases refuse its bit in the payloads of existing operations, so the nodes would disagree.
 */
export const TOKEN_TERMS = ['forcedTransfers', 'membersOnly', 'listedMembersOnly'] as const;
export type TokenTerm = (typeof TOKEN_TERMS)[number];

export interface Token {
  readonly name: string;
  /** Number of decimal places for display. The ledger counts base units. */
  readonly decimals: number;
  /** The sum of all balances, stakes, staking rewards, and amounts set aside for deals. */
  readonly supply: bigint;
  /** The accounts that may mint, freeze and unfreeze, in ascending order. */
  readonly admins: readonly Address[];
  /** The account that created the token. Null if that was at genesis, or under version 1 of the rules. */
  readonly creator: Address | null;
  readonly terms: readonly TokenTerm[];
  /** The members whose accounts can receive the token, in ascending order. Empty without `listedMembersOnly`. */
  readonly members: readonly MemberId[];
}

export const decimals = uint(DECIMALS_MAX);
export const admins: Codec<readonly Address[]> = ascending(address, TOKEN_ADMINS_MAX, compareText);
export const tokenTerms: Codec<readonly TokenTerm[]> = flags(TOKEN_TERMS);

export const listedMembers: Codec<readonly MemberId[]> = ascending(memberId, TOKEN_MEMBERS_MAX, compareText);

const common = struct<Omit<Token, 'creator' | 'terms' | 'members'>>({ name, decimals, supply: amount, admins });
const creation = struct({ creator: address, terms: tokenTerms, members: listedMembers });

export const tokens = entry<Token, [token: string]>(
  {
    write(writer, value) {
      common.write(writer, value);
      // Tokens of version 1 of the rules end here.
      if (value.creator !== null) creation.write(writer, { ...value, creator: value.creator });
    },
    read: reader => ({
      ...common.read(reader),
      ...(reader.remaining > 0 ? creation.read(reader) : { creator: null, terms: [], members: [] }),
    }),
  },
  token => `tokens/token/${token}`,
);

/** What one address holds of one token. */
export interface Holding {
  readonly amount: bigint;
  /** Whether an admin of the token has stopped this address from sending and receiving it. */
  readonly frozen: boolean;
  /**
   * Amount set aside for deals, in addition to `amount`. It belongs to this address until the deals are made. It is in
   * the same entry so that one proof shows everything that the address has.
   */
  readonly setAside: bigint;
  /** Amount staked on validators, in addition to `amount`: what is bonded or unbonding. */
  readonly staked: bigint;
}

/** Bits of the byte that follows the amount. */
const FROZEN = 1;
const SET_ASIDE = 2;
const STAKED = 4;

/**
 * A hand-written struct, for speed: every transfer reads and writes two of these, and few have more than a balance.
 */
const holding: Codec<Holding> = {
  write(writer, value) {
    amount.write(writer, value.amount);
    const { frozen, setAside, staked } = value;
    writer.u8((frozen ? FROZEN : 0) | (setAside > 0n ? SET_ASIDE : 0) | (staked > 0n ? STAKED : 0));
    if (setAside > 0n) positiveAmount.write(writer, setAside);
    if (staked > 0n) positiveAmount.write(writer, staked);
  },
  read(reader) {
    const held = amount.read(reader);
    const bits = reader.u8();
    if (bits > (FROZEN | SET_ASIDE | STAKED)) return reader.fail('a balance has no such bits');
    const setAside = bits & SET_ASIDE ? positiveAmount.read(reader) : 0n;
    const staked = bits & STAKED ? positiveAmount.read(reader) : 0n;
    return { amount: held, frozen: (bits & FROZEN) !== 0, setAside, staked };
  },
};

/**
 * Written lazily, which requires that the codec never refuses a value: amounts cannot exceed the token's supply, which
 * is bounded.
 */
export const holdings = entry(holding, (token: string, address: Address) => `tokens/balance/${token}/${address}`, {
  writesLazily: true,
});

/** Index of the tokens that an address has, for listing them. */
export const holdingIndex = entry(bool, (address: Address, token: string) => `tokens/held/${address}/${token}`);

const NOTHING: Holding = { amount: 0n, frozen: false, setAside: 0n, staked: 0n };

/** Returns whether the address has any of the token, even if it cannot spend it now. */
export const hasAny = ({ amount, setAside, staked }: Holding): boolean => amount > 0n || setAside > 0n || staked > 0n;

export const holdingOf = (state: StateReader, token: string, address: Address): Holding =>
  holdings.get(state, token, address) ?? NOTHING;

export const balanceOf = (state: StateReader, token: string, address: Address): bigint =>
  holdingOf(state, token, address).amount;

/** Writes a holding that was `before`. Deletes its entry if it is empty and not frozen. */
export function putHolding(state: ModuleState, token: string, address: Address, before: Holding, after: Holding): void {
  const hasNow = hasAny(after);
  holdings.set(state, hasNow || after.frozen ? after : null, token, address);
  if (hasNow !== hasAny(before)) holdingIndex.set(state, hasNow || null, address, token);
}

/** Adds `amount` to a holding. A negative amount must not exceed the balance. */
export const addToHolding = (
  state: ModuleState,
  token: string,
  address: Address,
  before: Holding,
  amount: bigint,
): void => putHolding(state, token, address, before, { ...before, amount: before.amount + amount });

/** Moves `amount` from the balance of a holding to another part of it. A negative amount moves it back. */
export const moveFromBalance = (
  state: ModuleState,
  token: string,
  address: Address,
  before: Holding,
  to: 'setAside' | 'staked',
  amount: bigint,
): void =>
  putHolding(state, token, address, before, { ...before, amount: before.amount - amount, [to]: before[to] + amount });

/** Releases an amount that `from` has set aside, and adds it to the balance of `to`. */
export function releaseEscrow(state: ModuleState, token: string, from: Address, to: Address, amount: bigint): void {
  const payer = holdingOf(state, token, from);
  assert(payer.setAside >= amount, 'more is released than was set aside');
  putHolding(state, token, from, payer, { ...payer, setAside: payer.setAside - amount });
  addToHolding(state, token, to, holdingOf(state, token, to), amount);
}

/** Tells which tokens change their owner. It follows the `holdingChanges` of all modules, so that none is left out. */

import type { Address } from '../../ledger/types/address.ts';
import type { ReceiptEvent } from '../api.ts';
import type { HoldingChange, HoldingPart } from '../module.ts';
import { holdingChangesOf } from './balance-change.ts';

/** What a genesis says about tokens. */
export interface GenesisTokens {
  readonly tokens: readonly {
    readonly symbol: string;
    readonly holders: readonly { readonly address: Address; readonly amount: bigint }[];
  }[];
  readonly staking: {
    readonly token: string;
    readonly bonds: readonly { readonly account: Address; readonly amount: bigint }[];
  } | null;
}

export interface Transfer {
  /** That of the event, or {@link GENESIS_KIND}. */
  readonly kind: string;
  readonly token: string;
  /** Null for the genesis, minting and rewards. */
  readonly from: Address | null;
  /** Null if the tokens were burnt. */
  readonly to: Address | null;
  readonly amount: bigint;
}

export const GENESIS_KIND = 'genesis';

/** Events of staking name no token. */
export const tokenOfEvent = ({ attributes }: ReceiptEvent, { staking }: GenesisTokens): string =>
  attributes.token ?? staking!.token;

/** The attribute that names who has more (1) or less (-1) in all parts together. */
const partyOf = (changes: readonly HoldingChange[], sign: 1 | -1): string | undefined =>
  changes.find(([party]) => changes.reduce((sum, each) => sum + (each[0] === party ? each[2] : 0), 0) === sign)?.[0];

/** Null if the event moves nothing, or only between the parts of what one account has, as into escrow or stake. */
export function transferIn(event: ReceiptEvent, genesis: GenesisTokens): Transfer | null {
  const { kind, attributes } = event;
  const changes = holdingChangesOf(kind);
  const from = partyOf(changes, -1);
  const to = partyOf(changes, 1);
  if (from === undefined && to === undefined) return null;
  const accountOf = (party?: string): Address | null => ((party && attributes[party]) ?? null) as Address | null;
  const { amount = '0' } = attributes;
  return {
    kind,
    token: tokenOfEvent(event, genesis),
    from: accountOf(from),
    to: accountOf(to),
    amount: BigInt(amount),
  };
}

/** What the genesis gives to an account, and the part of its holding that it goes to. */
export interface Allocation extends Transfer {
  readonly to: Address;
  readonly part: HoldingPart;
}

export function allocationsOf({ tokens, staking }: GenesisTokens): readonly Allocation[] {
  const origin = { kind: GENESIS_KIND, from: null };
  const balances = tokens.flatMap(({ symbol, holders }) =>
    holders.map(
      ({ address, amount }): Allocation => ({ ...origin, token: symbol, to: address, amount, part: 'balance' }),
    ),
  );
  const bonds = staking?.bonds.map(
    ({ account, amount }): Allocation => ({ ...origin, token: staking.token, to: account, amount, part: 'staked' }),
  );
  return [...balances, ...(bonds ?? [])];
}

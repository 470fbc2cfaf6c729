import { entry } from '../../module/entry.ts';
import { type Codec, struct, uint } from '../../types/codec.ts';
import { type ChainId, chainId, type Millis } from '../../types/ids.ts';
import { amount, positiveAmount, tokenId } from '../tokens/token.ts';

/**
 * The staking parameters in genesis. If a network has none, there is no staking, and all staking operations are
 * refused.
 */
export interface StakingTerms {
  /** The token that is bonded. It has no admins, so nobody can mint it or freeze accounts. */
  readonly token: string;
  /** Base units for one unit of voting power. */
  readonly unit: bigint;
  /** How long unbonded stake can still be slashed, and not be withdrawn. */
  readonly unbondingMs: Millis;
  /** Percentage of the stake that is burnt for an equivocation. */
  readonly slashPercent: number;
  /** Reward of a bond for each second, in trillionths of the bond, until the reward pool is exhausted. */
  readonly rewardPpt: number;
}

export interface StakingParams extends StakingTerms {
  /** The chain id in the signed statements that evidence consists of. */
  readonly chainId: ChainId;
}

/** A year. More must be a typing error. */
export const UNBONDING_MS_MAX = 366 * 24 * 60 * 60 * 1000;
export const SLASH_PERCENT_MAX = 100;
/** A thousandth of the bond for each second. More must be a typing error. */
export const REWARD_PPT_MAX = 1_000_000_000;

export const termsFields = {
  token: tokenId,
  unit: positiveAmount,
  unbondingMs: uint(UNBONDING_MS_MAX),
  slashPercent: uint(SLASH_PERCENT_MAX),
  rewardPpt: uint(REWARD_PPT_MAX),
} satisfies { readonly [K in keyof StakingTerms]: Codec<StakingTerms[K]> };

export const stakingParams = entry(struct<StakingParams>({ chainId, ...termsFields }), () => 'staking/params');

/** Remaining rewards, in base units. Part of the token's supply. */
export const rewardPool = entry(amount, () => 'staking/rewards');

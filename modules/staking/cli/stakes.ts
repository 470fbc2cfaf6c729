/** Reads stakes from the state of the ledger, and converts evidence from a node into the form that the ledger takes. */

import { type ChainInfo, parseKey, usageError } from '../../../cli/module.ts';
import type { Evidence, ProposalState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { fetchEntry } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { type Equivocation, EVIDENCE_TAGS, type EvidencePhase } from '../../../ledger/system/staking/evidence.ts';
import {
  rewardPool,
  type StakingParams,
  type StakingTerms,
  stakingParams,
} from '../../../ledger/system/staking/params.ts';
import { type Bond, bonded, type Stake, stakes } from '../../../ledger/system/staking/stake.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { toHex } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { type BlockId, HASH_LENGTH, type MemberId, type PublicKey } from '../../../ledger/types/ids.ts';

/** Throws STAKING_OFF if the network does not use staking. */
export const fetchStakingParams = async (rpc: Rpc): Promise<StakingParams> =>
  requireStaking(await fetchEntry(rpc, stakingParams));

/** Throws STAKING_OFF if there are no terms: the network does not use staking. */
export function requireStaking<T extends StakingTerms>(terms: T | null): T {
  if (terms === null)
    throw new FaultError({
      code: 'STAKING_OFF',
      message: 'this network does not use staking',
      hint: 'here the validators are changed by votes: quorate validators propose',
    });
  return terms;
}

/** Whether the rewards of the network are used up. */
export const hasNoRewards = async (rpc: Rpc): Promise<boolean> => (await fetchEntry(rpc, rewardPool)) === null;

export const stakeOf = (rpc: Rpc, validator: PublicKey): Promise<Stake | null> => fetchEntry(rpc, stakes, validator);

/**
 * Returns how the validator set changes when `account` adds `amount` to its stake, or takes it back if `amount` is
 * negative. Throws USAGE if that is the last stake of the validator's own member while others still have stakes there,
 * and it is not given up `forGood`: the validator could never get voting power again.
 */
export async function changeByStake(
  { unit }: StakingTerms,
  { memberOf }: ChainInfo,
  key: PublicKey,
  stake: Stake,
  { account, amount, forGood }: { readonly account: Address; readonly amount: bigint; readonly forGood: boolean },
): Promise<ProposalState['change']> {
  const { member, name, bonds } = stake;
  const remaining = bonds.filter(bond => bond.amount > (bond.account === account ? -amount : 0n));
  const isAbandoned =
    amount < 0n &&
    remaining.length > 0 &&
    (await memberOf(account)) === member &&
    !(await hasBondOf(member, remaining, memberOf));
  if (isAbandoned && !forGood)
    throw usageError(
      `this is the last stake of ${member} on ${name}, where others have staked, too: ` +
        'the validator could never get voting power again',
      'leave a unit there, or add --for-good',
    );
  const before = bonded(stake);
  const power = isAbandoned ? 0 : Number((before + amount) / unit);
  const validator = publicKeyText(key);
  if (power <= 0) return { type: 'remove', key: validator };
  return before < unit
    ? { type: 'add', key: validator, name, member, power }
    : { type: 'power', key: validator, power };
}

/**
 * Throws USAGE if `account` has the last stake of its member on one of that member's validators, and is to move to
 * another member: the validator could never get voting power again.
 */
export async function checkMove(rpc: Rpc, { memberOf }: ChainInfo, account: Address, to: MemberId): Promise<void> {
  const member = await memberOf(account);
  if (member === null || member === to) return;
  const bonds = unwrap(await everyItem(rpc, 'staking_listBonds', { address: account }));
  const own = bonds.filter(bond => bond.member === member && bond.status === 'open' && bond.bonded !== '0');
  for (const { key, name } of own) {
    const stake = (await stakeOf(rpc, parseKey(key)))!;
    const others = stake.bonds.filter(bond => bond.account !== account && bond.amount > 0n);
    if (!(await hasBondOf(member, others, memberOf)))
      throw usageError(
        `this account has the last stake of ${member} on ${name}: the validator could never get voting power again`,
        `stake a unit there from another account of ${member}, or add --for-good`,
      );
  }
}

/** Whether one of the bonds is of an account of `member`. */
async function hasBondOf(member: MemberId, bonds: readonly Bond[], memberOf: ChainInfo['memberOf']): Promise<boolean> {
  for (const { account } of bonds) if ((await memberOf(account)) === member) return true;
  return false;
}

const isSlashable = (phase: string): phase is EvidencePhase => phase in EVIDENCE_TAGS;

/**
 * Returns the two signed blocks of an equivocation as the ledger expects them; null for a kind of contradiction that
 * does not cost any stake.
 */
export function equivocationIn({ offender, height, view, phase, first, second }: Evidence): Equivocation | null {
  if (!isSlashable(phase)) return null;
  const signedBlock = ({ signed, signature }: Evidence['first']) => ({
    // The payload of a vote ends with the id of the block.
    block: toHex(decodeResponseBase64(signed).subarray(-HASH_LENGTH)) as BlockId,
    signature: decodeResponseBase64(signature),
  });
  return { offender: parseKey(offender), height, view, phase, first: signedBlock(first), second: signedBlock(second) };
}

/**
 * The small test network with proof of stake: four accounts have bonded 400 QRT on four validators. One unit of power
 * costs ten base units.
 */
import { sign } from '#crypto';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { declarationPayload, declare } from '../../../../ledger/system/staking/declare.ts';
import { rewardPool } from '../../../../ledger/system/staking/params.ts';
import { type Stake, stakes } from '../../../../ledger/system/staking/stake.ts';
import { balanceOf, tokens } from '../../../../ledger/system/tokens/token.ts';
import { assert } from '../../../../ledger/types/assert.ts';
import { votePayload } from '../../../../ledger/types/certificate.ts';
import type { BlockId, ChainId, PublicKey } from '../../../../ledger/types/ids.ts';
import type { Receipt } from '../../../../ledger/types/receipt.ts';
import type { IdentifiedTransaction, Operation } from '../../../../ledger/types/transaction.ts';
import { applyAndDeclare } from '../declaring.ts';
import {
  addSpareNodes,
  alice,
  board,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  type GenesisJson,
  key,
  manager,
  op,
  secretKey,
  stranger,
  type TestAccount,
  type TestLedger,
  verdict,
} from '../fixtures.ts';

/** Time between the blocks of {@link applyBlocks}. */
const BLOCK_MS = 1_000;
export const UNBONDING_BLOCKS = 5;
export const UNBONDING_MS = UNBONDING_BLOCKS * BLOCK_MS;
export const validator = (i: number): PublicKey => key(100 + i);

const secretOf = (i: number): SecretKey => secretKey(100 + i);

/** Declares validator `i`, with its signature for `account`. */
export const declaring = (i: number, account: TestAccount = alice): Operation =>
  op(declare, {
    validator: validator(i),
    name: `node${i}`,
    signature: sign(secretOf(i), declarationPayload(CHAIN_ID, account.address)),
  });

export const bondJson = (i: number, of: TestAccount, amount: number) => ({
  validator: publicKeyText(validator(i)),
  account: of.address,
  amount: String(amount),
});

/** Validators 0 to 3 have a power of ten each. The reward pool has twenty base units. */
export const stakingJson = () => ({
  token: 'QRT',
  unit: '10',
  unbondingMs: UNBONDING_MS,
  slashPercent: 10,
  rewardPpt: 1_000_000_000,
  rewards: '20',
  bonds: [bondJson(0, alice, 100), bondJson(1, bob, 100), bondJson(2, clerk, 60), bondJson(2, manager, 40)].concat(
    bondJson(3, manager, 100),
  ),
});
export type StakingJson = ReturnType<typeof stakingJson>;
export type PosJson = GenesisJson & { modules: { staking: StakingJson } };

export const withStaking =
  (change: (json: PosJson) => void = () => {}) =>
  (json: GenesisJson): void => {
    json.consensus.engine = 'pos';
    addSpareNodes(json);
    json.modules.tokens[0]!.admins = [];
    (json as PosJson).modules.staking = stakingJson();
    change(json as PosJson);
  };

export const stakingLedger = (change?: (json: PosJson) => void): TestLedger => createTestLedger(withStaking(change));

export interface AppliedBlocks {
  readonly state: BlockState;
  /** The receipt of the last transaction. */
  readonly receipt: Receipt;
  readonly verdict: string;
}

/** Executes blocks after `from`: one for each list of transactions, and as many empty ones as a number says. */
export function applyBlocks(
  net: TestLedger,
  from: BlockState,
  ...blocks: readonly (readonly IdentifiedTransaction[] | number)[]
): AppliedBlocks {
  let state = from;
  let receipt: Receipt | undefined;
  for (const block of blocks) {
    const contents = typeof block === 'number' ? Array.from({ length: block }, () => []) : [block];
    for (const transactions of contents) {
      const next = applyAndDeclare(net.rules, state, transactions, state.header.time + BLOCK_MS);
      state = next.state;
      receipt = next.receipts.at(-1) ?? receipt;
    }
  }
  assert(receipt, 'nothing was played');
  return { state, receipt, verdict: verdict(receipt) };
}

export function stakeOf(state: BlockState, i: number): Stake {
  const stake = stakes.get(state.tree, validator(i));
  assert(stake, 'no such validator');
  return stake;
}

/** The amount that an account has bonded on a validator, followed by the amounts that are unbonding. */
export function bondOf(state: BlockState, i: number, of: TestAccount): readonly bigint[] {
  const bond = stakeOf(state, i).bonds.find(each => each.account === of.address);
  return bond === undefined ? [] : [bond.amount, ...bond.leaving.map(each => each.amount)];
}

/** The powers of the first `count` validators; 0 for those that are not in the set. */
export const powers = (state: BlockState, count = 4): readonly number[] =>
  Array.from({ length: count }, (_, i) => state.validators.find(each => each.key === validator(i))?.power ?? 0);

/** Where all QRT are, and the supply that the ledger states. */
export function supplyBreakdown(state: BlockState, validators: readonly PublicKey[]) {
  const { tree } = state;
  let held = 0n;
  for (const { address } of [alice, bob, clerk, manager, board, stranger]) held += balanceOf(tree, 'QRT', address);
  let atStake = 0n;
  for (const each of validators)
    for (const { amount, leaving } of stakes.get(tree, each)?.bonds ?? [])
      atStake += leaving.reduce((sum, part) => sum + part.amount, amount);
  return { held, atStake, rewards: rewardPool.get(tree) ?? 0n, supply: tokens.get(tree, 'QRT')?.supply ?? 0n };
}

export const blockOf = (n: number): BlockId => n.toString(16).padStart(64, '0') as BlockId;

/** A statement that validator `i` has signed. */
export function statement(
  i: number,
  phase: 'proposal' | 'prepare' | 'commit',
  height: number,
  view: number,
  block: BlockId,
  chainId: string = CHAIN_ID,
) {
  const payload = votePayload(`quorate/pbft/${phase}/1`, chainId as ChainId, height, view, block);
  return { block, signature: sign(secretOf(i), payload) };
}

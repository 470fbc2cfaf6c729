import { appendHistory, type BlockState, validatorsOf } from '../block-state.ts';
import { votedIn } from '../chain-config.ts';
import { blockId, validatorSetHash } from '../crypto/ids.ts';
import { EMPTY_FRONTIER, EMPTY_ROOT } from '../crypto/merkle.ts';
import { createDedupWindow } from '../dedup-window.ts';
import type { ModuleState } from '../module/operation.ts';
import { ACCOUNTS_LINKED, GENESIS_RULES_KEPT } from '../rules-version.ts';
import { createSenderCache } from '../sender-cache.ts';
import { treeFrom, treeRoot } from '../state/tree.ts';
import { accounts, keylessSenderOf, putAccount } from '../system/members/account.ts';
import { aliases, evmAddressOf } from '../system/members/alias.ts';
import { noteGenesis } from '../system/members/confirmation.ts';
import { putMember } from '../system/members/member.ts';
import { putNode } from '../system/members/network-node.ts';
import { registerPrefix } from '../system/members/prefixes.ts';
import { rewardPool, stakingParams } from '../system/staking/params.ts';
import { stakes } from '../system/staking/stake.ts';
import { addToHolding, holdingOf, putHolding, tokens } from '../system/tokens/token.ts';
import { putActiveSet } from '../system/validators/active-set.ts';
import { PARAMETERS_DEFAULT, parameters } from '../system/validators/parameters.ts';
import { genesisRules, putRulesVersion, rulesVersionOf } from '../system/validators/rules.ts';
import { assert } from '../types/assert.ts';
import { type Bytes, EMPTY } from '../types/bytes.ts';
import { HEADER_VERSION, type Header } from '../types/header.ts';
import {
  addressOf,
  type Genesis,
  type GenesisEvm,
  type GenesisStaking,
  genesisId,
  hasDefaultParameters,
  supplyOf,
} from './genesis.ts';
import type { ImportedState } from './imported-state.ts';

/** Block 0. It has no transactions; its state is what genesis defines. */
export interface GenesisBlock {
  readonly state: BlockState;
  /** Every entry of the state. */
  readonly changes: ReadonlyMap<string, Bytes | null>;
}

/** `imported` must be the content of the file that the genesis names, if it names one. */
export function genesisBlock(genesis: Genesis, imported: ImportedState | null = null): GenesisBlock {
  const changes = new Map<string, Bytes>();
  // An overlay would keep each value several times, and an imported state can have millions.
  const entries: ModuleState = {
    get: key => changes.get(key) ?? null,
    set: (key, value) => void (value === null ? changes.delete(key) : changes.set(key, value)),
  };
  install(entries, genesis);
  if (genesis.evm !== null) installEvm(entries, genesis.evm, imported);
  const tree = treeFrom(changes);
  const validators = validatorsOf(tree);
  const header: Header = {
    version: HEADER_VERSION,
    chainId: genesis.chainId,
    height: 0,
    parent: genesisId(genesis),
    time: genesis.genesisTime,
    proposer: validators[0]!.key,
    transactionsRoot: EMPTY_ROOT,
    receiptsRoot: EMPTY_ROOT,
    stateRoot: treeRoot(tree),
    historyRoot: EMPTY_ROOT,
    nextValidatorsHash: validatorSetHash(genesis.chainId, validators),
    seal: EMPTY,
  };
  const id = blockId(header);
  const history = appendHistory(EMPTY_FRONTIER, id);
  const dedupWindow = createDedupWindow([]);
  return {
    state: {
      id,
      header,
      tree,
      validators,
      history,
      dedupWindow,
      senders: createSenderCache(),
      rulesVersion: rulesVersionOf(tree),
      voted: votedIn(tree),
    },
    changes,
  };
}

/** Writes the initial state with the same functions that the operations use. */
function install(state: ModuleState, genesis: Genesis): void {
  for (const { id, name, roles, accounts, gs1Prefixes } of genesis.members) {
    putMember(state, id, { name, roles, administrators: 0, nodes: 0, validatorNodes: 0 });
    for (const account of accounts) putAccount(state, addressOf(account), { ...account, member: id, suspended: false });
    const listed = accounts.map(account => ({ address: addressOf(account), roles: account.roles }));
    if (genesis.rulesVersion >= ACCOUNTS_LINKED)
      for (const { address } of listed) aliases.set(state, address, evmAddressOf(address));
    noteGenesis({ state, rulesVersion: genesis.rulesVersion }, id, listed);
    for (const digits of gs1Prefixes) registerPrefix(state, id, digits);
  }
  for (const { key, name, member, role } of genesis.nodes) putNode(state, key, { name, member, role }, true);
  putActiveSet(state, { since: 0, validators: genesis.validators });
  putRulesVersion(state, genesis.rulesVersion);
  if (genesis.rulesVersion >= GENESIS_RULES_KEPT) genesisRules.set(state, genesis.rulesVersion);
  for (const token of genesis.tokens) {
    const { symbol, name, decimals, admins, holders } = token;
    const supply = supplyOf(genesis, token);
    tokens.set(state, { name, decimals, supply, admins, creator: null, terms: [], members: [] }, symbol);
    for (const { address, amount } of holders)
      addToHolding(state, symbol, address, holdingOf(state, symbol, address), amount);
  }
  if (genesis.staking !== null) installStaking(state, genesis, genesis.staking);
}

function installEvm(state: ModuleState, evm: GenesisEvm, imported: ImportedState | null): void {
  if (!hasDefaultParameters(evm)) parameters.set(state, { ...PARAMETERS_DEFAULT, ...evm });
  if (evm.state === null) return;
  assert(imported !== null, 'block 0 of this genesis needs its imported state');
  const sender = keylessSenderOf(evm.state.member);
  for (const address of imported.accounts)
    if (accounts.get(state, address) === null) putAccount(state, address, sender);
  for (const [key, value] of imported.entries) state.set(key, value);
}

function installStaking(
  state: ModuleState,
  { chainId, genesisTime, validators }: Genesis,
  staking: GenesisStaking,
): void {
  const { rewards, bonds, token, unit, unbondingMs, slashPercent, rewardPpt } = staking;
  stakingParams.set(state, { chainId, token, unit, unbondingMs, slashPercent, rewardPpt });
  rewardPool.set(state, rewards === 0n ? null : rewards);
  for (const { account, amount } of bonds) {
    const holding = holdingOf(state, token, account);
    putHolding(state, token, account, holding, { ...holding, staked: holding.staked + amount });
  }
  for (const { key, member, name } of validators) {
    const own = bonds
      .filter(bond => bond.validator === key)
      .map(({ account, amount }) => ({ account, amount, since: genesisTime, earned: 0n, leaving: [] }));
    stakes.set(state, { member, name, status: 'open', bonds: own }, key);
  }
}

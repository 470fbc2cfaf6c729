/**
 * The initial content of a network. Its id is the hash of the canonical binary form, in which every list has a fixed
 * order. The layout of a `genesis.json` therefore does not affect the id, only its content does. `genesis-file.ts`
 * parses and checks that file.
 */

import { sha256Hex } from '#crypto';
import type { Rules } from '../admission.ts';
import { accountAddress } from '../crypto/keys.ts';
import { NO_HOST } from '../module/installed.ts';
import { type LedgerModule, operationsByKind } from '../module/module.ts';
import type { ChainConfig, EngineParams, Limits } from '../module/operation.ts';
import { BYTES_BUDGETED, FIRST_VERSION, PARAMETERS_SINCE, RULES_VERSION_MAX } from '../rules-version.ts';
import { type Holders, holders } from '../system/members/account.ts';
import { type NetworkNode, nodeRole } from '../system/members/network-node.ts';
import { prefixDigits } from '../system/members/prefixes.ts';
import { name } from '../system/names.ts';
import { type RoleSet, roleSet } from '../system/roles.ts';
import { type StakingTerms, termsFields } from '../system/staking/params.ts';
import { BONDS_MAX } from '../system/staking/stake.ts';
import { admins, amount, decimals, positiveAmount, tokenId } from '../system/tokens/token.ts';
import { type RegisteredValidator, registeredValidator } from '../system/validators/active-set.ts';
import { NO_BUDGET } from '../system/validators/parameter-ranges.ts';
import {
  CODE_BYTES_LIMIT,
  FIRST_BLOCK_NUMBER_MAX,
  type GenesisParameters,
  PARAMETERS_DEFAULT,
} from '../system/validators/parameters.ts';
import { rulesVersionNumber } from '../system/validators/rules.ts';
import { type Address, address } from '../types/address.ts';
import { compareText } from '../types/bytes.ts';
import { ascending, type Codec, encode, mapped, option, struct, text, uint } from '../types/codec.ts';
import { tagPrefix } from '../types/domain-tags.ts';
import {
  type ChainId,
  chainId,
  type Hash,
  hash,
  type MemberId,
  type Millis,
  memberId,
  millis,
  type NodeId,
  type PublicKey,
  publicKey,
} from '../types/ids.ts';
import type { Reader } from '../types/reader.ts';
import type { Succession } from '../types/succession.ts';
import { canonicalText } from '../types/support/interned.ts';
import { VALIDATORS_MAX } from '../types/validator.ts';

/** Whole-number parameters that only one engine has, by name. The engine defines their meaning and range. */
export type OwnParams = Readonly<Record<string, number>>;

export interface GenesisAccount extends Holders {
  readonly roles: RoleSet;
}

export interface GenesisMember {
  readonly id: MemberId;
  readonly name: string;
  readonly roles: RoleSet;
  /** In ascending order of address. */
  readonly accounts: readonly GenesisAccount[];
  /** In ascending order. */
  readonly gs1Prefixes: readonly string[];
}

export interface GenesisNode extends NetworkNode {
  readonly key: PublicKey;
}

export interface GenesisToken {
  readonly symbol: string;
  readonly name: string;
  readonly decimals: number;
  readonly admins: readonly Address[];
  /** In ascending order of address. */
  readonly holders: readonly { readonly address: Address; readonly amount: bigint }[];
}

export interface GenesisBond {
  readonly validator: NodeId;
  readonly account: Address;
  readonly amount: bigint;
}

/** Bonds and rewards are part of the token's supply, in addition to the amounts of its holders. */
export interface GenesisStaking extends StakingTerms {
  readonly rewards: bigint;
  /** In ascending order of validator, then account. */
  readonly bonds: readonly GenesisBond[];
}

/** Names the file of imported-state.ts. */
export interface GenesisImport {
  /** The SHA-256 of the file. */
  readonly hash: Hash;
  /** The member of the accounts in it. */
  readonly member: MemberId;
}

export interface GenesisEvm extends GenesisParameters {
  readonly state: GenesisImport | null;
}

export interface Genesis {
  readonly chainId: ChainId;
  readonly genesisTime: Millis;
  readonly consensus: { readonly engine: string; readonly params: EngineParams; readonly own: OwnParams };
  readonly limits: Limits;
  /** In ascending order of key. */
  readonly validators: readonly RegisteredValidator[];
  /** In ascending order of id. */
  readonly members: readonly GenesisMember[];
  /** In ascending order of key. */
  readonly nodes: readonly GenesisNode[];
  /** In ascending order of symbol. */
  readonly tokens: readonly GenesisToken[];
  /** Null if the network does not stake: then genesis and votes of the validators determine each validator's power. */
  readonly staking: GenesisStaking | null;
  /** The version of the ledger's rules with which the network begins. */
  readonly rulesVersion: number;
  /** Null if contracts have the default parameters, and no state is imported. */
  readonly evm: GenesisEvm | null;
  /**
   * In ascending order of height. Successions are added to genesis.json while the network runs, so they are not part of
   * the genesis encoding or id.
   */
  readonly successions: readonly Succession[];
}

export const ENGINE_PARAMS_DEFAULT: EngineParams = {
  viewTimeoutMs: 1_000,
  viewTimeoutMsMax: 8_000,
  blockIntervalMinMs: 20,
  heartbeatMs: 10_000,
  driftMs: 500,
};

export const LIMITS_DEFAULT: Limits = {
  blockTransactionsMax: 2_000,
  blockBytesMax: 2 * 1024 * 1024,
  senderTransactionsMax: 500,
  transactionBytesMax: 128 * 1024,
  operationsMax: 100,
  // About as long as a transaction can carry. A lower limit would save nothing, as a transaction can hold several short
  // events.
  eventBytesMax: 124 * 1024,
  windowMs: 10 * 60 * 1000,
  offlineWindowMs: 30 * 24 * 60 * 60 * 1000,
  offlineTransactionsMax: 100,
};

export const STAKING_DEFAULT: Pick<StakingTerms, 'unbondingMs' | 'slashPercent'> = {
  unbondingMs: 21 * 24 * 60 * 60 * 1000,
  slashPercent: 5,
};

/** Bounds on the lists in genesis, so that a hostile file is refused before it costs memory and time. */
export const MEMBERS_MAX = 10_000;
export const ACCOUNTS_MAX = 1_000_000;
export const PREFIXES_MAX = 100_000;
export const NODES_MAX = 10_000;
export const TOKENS_MAX = 10_000;
export const HOLDERS_MAX = 1_000_000;

export const OWN_PARAMS_MAX = 16;

const ENGINE = /^[a-z]{1,16}$/;
export const isEngineName = (value: string): boolean => ENGINE.test(value);

const OWN_PARAM = /^[a-z][A-Za-z]{0,31}$/;
export const isOwnParamName = (value: string): boolean => OWN_PARAM.test(value);

export const addressOf = (account: Holders): Address => accountAddress(account.threshold, account.keys);

const engineParams: Codec<EngineParams> = struct({
  viewTimeoutMs: millis,
  viewTimeoutMsMax: millis,
  blockIntervalMinMs: millis,
  heartbeatMs: millis,
  driftMs: millis,
});

/**
 * Encoded only if there are parameters. An empty list is refused, as it would be a second encoding of the same genesis.
 */
const ownParams: Codec<OwnParams> = mapped(
  ascending(
    struct<{ name: string; value: number }>({ name: text(32, isOwnParamName), value: uint() }),
    OWN_PARAMS_MAX,
    (a, b) => compareText(a.name, b.name),
  ),
  (entries, reader) =>
    entries.length > 0
      ? Object.fromEntries(entries.map(entry => [entry.name, entry.value]))
      : reader.fail('an empty list'),
  own =>
    Object.entries(own)
      .map(([name, value]) => ({ name, value }))
      .sort((a, b) => compareText(a.name, b.name)),
);

const limits: Codec<Limits> = struct({
  blockTransactionsMax: uint(),
  blockBytesMax: uint(),
  senderTransactionsMax: uint(),
  transactionBytesMax: uint(),
  operationsMax: uint(),
  eventBytesMax: uint(),
  windowMs: millis,
  offlineWindowMs: millis,
  offlineTransactionsMax: uint(),
});

/** The fields of `holders`, inlined, then the roles. */
const account: Codec<GenesisAccount> = {
  write(writer, value) {
    holders.write(writer, { threshold: value.threshold, keys: value.keys });
    roleSet.write(writer, value.roles);
  },
  read: reader => ({ ...holders.read(reader), roles: roleSet.read(reader) }),
};

const member: Codec<GenesisMember> = struct({
  id: memberId,
  name,
  roles: roleSet,
  accounts: ascending(account, ACCOUNTS_MAX, (a, b) => compareText(addressOf(a), addressOf(b))),
  gs1Prefixes: ascending(prefixDigits, PREFIXES_MAX, compareText),
});

const node: Codec<GenesisNode> = struct({ key: publicKey, name, member: memberId, role: nodeRole });

const holder = struct({ address, amount: positiveAmount });

const token: Codec<GenesisToken> = struct({
  symbol: tokenId,
  name,
  decimals,
  admins,
  holders: ascending(holder, HOLDERS_MAX, (a, b) => compareText(a.address, b.address)),
});

export const bondKey = ({ validator, account }: GenesisBond): string => `${validator} ${account}`;

const staking: Codec<GenesisStaking> = struct({
  ...termsFields,
  rewards: amount,
  bonds: ascending(
    struct<GenesisBond>({ validator: publicKey, account: address, amount: positiveAmount }),
    BONDS_MAX * VALIDATORS_MAX,
    (a, b) => compareText(bondKey(a), bondKey(b)),
  ),
});

export const hasDefaultParameters = ({ ether, codeBytesMax, firstBlockNumber }: GenesisParameters): boolean =>
  ether === PARAMETERS_DEFAULT.ether && codeBytesMax === PARAMETERS_DEFAULT.codeBytesMax && firstBlockNumber === 0;

/** A section that changes nothing is absent, so that a genesis has one encoding. */
export const evmSectionOf = (section: GenesisEvm): GenesisEvm | null =>
  section.state === null && hasDefaultParameters(section) ? null : section;

const evm: Codec<GenesisEvm> = mapped(
  struct<GenesisEvm>({
    codeBytesMax: uint(CODE_BYTES_LIMIT),
    ether: option(tokenId),
    firstBlockNumber: uint(FIRST_BLOCK_NUMBER_MAX),
    state: option(struct<GenesisImport>({ hash, member: memberId })),
  }),
  (section, reader) => {
    if (section.codeBytesMax < PARAMETERS_DEFAULT.codeBytesMax) reader.fail('a limit on code below that of Ethereum');
    return evmSectionOf(section) ?? reader.fail('a section of defaults');
  },
  section => section,
);

/** The fields that every genesis has. */
const body: Codec<
  Omit<Genesis, 'consensus' | 'staking' | 'rulesVersion' | 'evm' | 'successions'> & {
    consensus: Omit<Genesis['consensus'], 'own'>;
  }
> = struct({
  chainId,
  genesisTime: millis,
  consensus: struct({ engine: text(16, isEngineName), params: engineParams }),
  limits,
  validators: ascending(registeredValidator, VALIDATORS_MAX, (a, b) => compareText(a.key, b.key)),
  members: ascending(member, MEMBERS_MAX, (a, b) => compareText(a.id, b.id)),
  nodes: ascending(node, NODES_MAX, (a, b) => compareText(a.key, b.key)),
  tokens: ascending(token, TOKENS_MAX, (a, b) => compareText(a.symbol, b.symbol)),
});

/**
 * Written in place of an absent section if another one follows. No section begins with it: staking starts with the
 * length of a token symbol, own parameters with their number, and neither is 0.
 */
const ABSENT = 0;

function readSection<T>(reader: Reader, section: Codec<T>): T | null {
  if (reader.remaining === 0) return null;
  if (reader.peek() !== ABSENT) return section.read(reader);
  reader.u8();
  return reader.remaining > 0 ? null : reader.fail('an absent section at the end');
}

/**
 * The canonical binary form (docs/protocol/genesis.md). The staking section, the engine's own parameters, a later
 * version of the rules and the section for contracts come last and are omitted if there are none, so that a genesis
 * without them has the same id in all releases.
 */
export const genesis: Codec<Genesis> = {
  write(writer, value) {
    const { own } = value.consensus;
    const hasOwnParams = Object.keys(own).length > 0;
    const hasVersion = value.rulesVersion !== FIRST_VERSION;
    body.write(writer, value);
    if (value.staking !== null) staking.write(writer, value.staking);
    else if (hasOwnParams || hasVersion) writer.u8(ABSENT);
    if (hasOwnParams) ownParams.write(writer, own);
    else if (hasVersion) writer.u8(ABSENT);
    if (hasVersion) rulesVersionNumber.write(writer, value.rulesVersion);
    if (value.evm !== null) evm.write(writer, value.evm);
  },
  read(reader) {
    const value = body.read(reader);
    const stakingSection = readSection(reader, staking);
    const own = readSection(reader, ownParams) ?? {};
    const rulesVersion = readSection(reader, rulesVersionNumber) ?? FIRST_VERSION;
    // `deals.trust` decodes a genesis, and must refuse what the releases of earlier versions have refused.
    const evmSection = rulesVersion >= PARAMETERS_SINCE ? readSection(reader, evm) : null;
    const consensus = { ...value.consensus, own };
    return { ...value, consensus, staking: stakingSection, rulesVersion, evm: evmSection, successions: [] };
  },
};

/** A member that records 100 transfers a second, day and night, uses an eighth. */
export const BYTES_PER_DAY_DEFAULT = 50_000_000_000;

/** A network that began with earlier rules has no budget until its validators vote for one. */
const firstConfigOf = ({ consensus, limits, rulesVersion }: Genesis): ChainConfig => ({
  engine: consensus.engine,
  consensus: consensus.params,
  limits,
  budget: { bytesPerDay: rulesVersion >= BYTES_BUDGETED ? BYTES_PER_DAY_DEFAULT : NO_BUDGET },
});

export const rulesOf = (value: Genesis, modules: readonly LedgerModule[]): Rules => ({
  ...firstConfigOf(value),
  versionMax: RULES_VERSION_MAX,
  operations: operationsByKind(modules),
  modules,
  host: modules.find(module => module.host)?.host ?? NO_HOST,
  successions: value.successions,
  // It is a slice of the genesis file, which takes several times as long to compare with each transaction's.
  chainId: canonicalText(value.chainId),
});

const sumOf = (parts: readonly { readonly amount: bigint }[]): bigint =>
  parts.reduce((sum, { amount }) => sum + amount, 0n);

/**
 * Returns the initial supply of a token: the amounts of its holders, plus what genesis bonds and sets aside for
 * rewards.
 */
export const supplyOf = ({ staking }: Genesis, { symbol, holders }: GenesisToken): bigint =>
  sumOf(holders) + (staking?.token === symbol ? sumOf(staking.bonds) + staking.rewards : 0n);

/** Computes the id of the network. Two nodes connect only if they have the same genesis id. */
export const genesisId = (value: Genesis): Hash =>
  sha256Hex(tagPrefix('quorate/genesis/1', value.chainId), encode(genesis, value));

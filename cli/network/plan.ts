/**
 * The plan of a new network. Together with the keys of the nodes it gives a genesis, which is checked by the same rules
 * that nodes use.
 */
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import {
  addressOf,
  ENGINE_PARAMS_DEFAULT,
  type Genesis,
  LIMITS_DEFAULT,
  type OwnParams,
} from '../../ledger/genesis/genesis.ts';
import type { EngineParams, Limits, Role } from '../../ledger/module/operation.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import type { Address } from '../../ledger/types/address.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { checkEngine, ownParamsOf } from '../../node/engines.ts';

export interface AccountPlan {
  readonly keys: readonly PublicKey[];
  /** Default: 1. */
  readonly threshold?: number;
  readonly roles: readonly Role[];
}

export interface MemberPlan {
  readonly id: string;
  readonly name: string;
  /** The roles that its accounts can have at most. */
  readonly roles: readonly Role[];
  readonly accounts: readonly AccountPlan[];
  readonly gs1Prefixes?: readonly string[];
}

interface TokenPlan {
  readonly symbol: string;
  readonly name: string;
  readonly decimals: number;
  readonly admins: readonly Address[];
  /** Amounts in base units. */
  readonly holders: readonly { readonly address: Address; readonly amount: bigint }[];
}

/** What the member of each validator bonds on it at the beginning, and what bonds can earn. */
export interface StakingPlan {
  readonly token: string;
  /** Base units for one unit of voting power. */
  readonly unit: bigint;
  /** Voting power of each validator. */
  readonly power: number;
  /** Base units set aside for rewards. */
  readonly rewards: bigint;
  /** What a bond earns per second, in trillionths of its amount. */
  readonly rewardPpt: number;
}

export interface NetworkPlan {
  readonly chainId: string;
  /** Unix time in ms. */
  readonly genesisTime: number;
  readonly engine: string;
  /** Default: the newest. */
  readonly rulesVersion?: number | undefined;
  /**
   * Node i belongs to member i. If there are more nodes than members, the assignment starts again with the first
   * member.
   */
  readonly members: readonly MemberPlan[];
  readonly tokens: readonly TokenPlan[];
  /** Only for an engine whose voting power depends on bonds. */
  readonly staking?: StakingPlan;
  /** Parameters that differ from the defaults. */
  readonly params?: Partial<EngineParams>;
  /** The same for parameters that only this engine has. */
  readonly own?: OwnParams;
  readonly limits?: Partial<Limits>;
  readonly evm?: { readonly ether?: string | undefined; readonly codeBytesMax?: number | undefined };
}

/** The public keys of a node: `node` identifies it to its peers, `validator` signs its votes. */
export interface NodeKeys {
  /** Default: {@link nodeName}. */
  readonly name?: string;
  readonly node: PublicKey;
  /** null for an observer. */
  readonly validator: PublicKey | null;
}

/** Returns the address of an account in a plan. */
export const plannedAddress = ({ keys, threshold = 1 }: AccountPlan): Address =>
  addressOf({ keys: keys.toSorted(), threshold });

/**
 * Returns the text of `genesis.json` and its parsed content. Throws the fault of a plan that nodes would not accept.
 */
export function genesisOf(plan: NetworkPlan, nodes: readonly NodeKeys[]): { text: string; genesis: Genesis } {
  const text = `${JSON.stringify(genesisJson(plan, nodes), null, 2)}\n`;
  const genesis = unwrap(parseGenesis(utf8(text)));
  unwrap(checkEngine(genesis));
  return { text, genesis };
}

function genesisJson(plan: NetworkPlan, nodes: readonly NodeKeys[]): unknown {
  const { chainId, genesisTime, engine, members, tokens, staking, params, limits, evm } = plan;
  const own = ownParamsOf(engine, plan.own);
  const memberOf = (i: number) => members[i % members.length]!.id;
  return {
    chainId,
    genesisTime: new Date(genesisTime).toISOString(),
    rulesVersion: plan.rulesVersion ?? RULES_VERSION_MAX,
    consensus: { engine, params: { ...ENGINE_PARAMS_DEFAULT, ...params }, ...(Object.keys(own).length > 0 && { own }) },
    validators: nodes.flatMap(({ name, validator }, i) =>
      validator === null
        ? []
        : {
            name: name ?? nodeName(i),
            publicKey: publicKeyText(validator),
            power: staking?.power ?? 1,
            member: memberOf(i),
          },
    ),
    members: members.map(({ gs1Prefixes = [], ...member }) => ({
      ...member,
      gs1Prefixes,
      accounts: member.accounts.map(accountJson),
    })),
    nodes: nodes.map(({ name, node, validator }, i) => ({
      name: name ?? nodeName(i),
      nodeKey: publicKeyText(node),
      member: memberOf(i),
      role: validator === null ? 'observer' : 'validator',
    })),
    modules: {
      tokens: tokens.map(tokenJson),
      supply: {},
      ...(staking && { staking: stakingJson(staking, plan, nodes) }),
      ...(evm && { evm }),
    },
    limits: { ...LIMITS_DEFAULT, ...limits },
  };
}

/** The engine whose voting power depends on bonds. */
export const STAKING_ENGINE = 'pos';
/** Base units for one unit of voting power: one token of two decimals. */
const POWER_UNIT = 100n;
/**
 * The bond of each validator, as a multiple of what all holders of the token have together. So with four or more
 * validators none can get a third of the power, even if its member bonds all the tokens of the holders.
 */
const BOND_TIMES = 3n;
/** The rewards, as a multiple of the same amount: what four validators earn in ten years. */
const REWARDS_TIMES = 12n;
/** 10 % a year, as long as the rewards last. */
const REWARD_PPT = 3_169;

/** Adds the only token to a plan, and bonds in it if the engine needs them. A token that is staked has no admins. */
export function withToken(plan: Omit<NetworkPlan, 'tokens'>, token: TokenPlan): NetworkPlan {
  if (plan.engine !== STAKING_ENGINE) return { ...plan, tokens: [token] };
  const held = token.holders.reduce((sum, { amount }) => sum + amount, 0n);
  const bonds = { unit: POWER_UNIT, power: Number((BOND_TIMES * held) / POWER_UNIT) };
  return {
    ...plan,
    tokens: [{ ...token, admins: [] }],
    staking: { token: token.symbol, ...bonds, rewards: REWARDS_TIMES * held, rewardPpt: REWARD_PPT },
  };
}

export const nodeName = (i: number): string => `node${i}`;

const accountJson = (account: AccountPlan) => ({
  address: plannedAddress(account),
  threshold: account.threshold ?? 1,
  keys: account.keys.map(publicKeyText),
  roles: account.roles,
});

function stakingJson(
  { token, unit, power, rewards, rewardPpt }: StakingPlan,
  plan: NetworkPlan,
  nodes: readonly NodeKeys[],
) {
  const bonds = nodes.flatMap(({ validator }, i) =>
    validator === null
      ? []
      : {
          validator: publicKeyText(validator),
          account: plannedAddress(plan.members[i % plan.members.length]!.accounts[0]!),
          amount: String(unit * BigInt(power)),
        },
  );
  return { token, unit: String(unit), rewardPpt, rewards: String(rewards), bonds };
}

const tokenJson = ({ holders, ...token }: TokenPlan) => ({
  ...token,
  holders: holders.map(({ address, amount }) => ({ address, amount: String(amount) })),
});

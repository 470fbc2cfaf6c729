/** Parses and checks a `genesis.json`. docs/protocol/genesis.md describes its fields. */

import type { EngineParams, Limits } from '../module/operation.ts';
import { OFFLINE_TRANSACTIONS_MAX } from '../offline-transactions.ts';
import { FIRST_VERSION } from '../rules-version.ts';
import { NODE_ROLES, type NodeRole } from '../system/members/network-node.ts';
import { isPrefix } from '../system/members/prefixes.ts';
import { REWARD_PPT_MAX, SLASH_PERCENT_MAX, UNBONDING_MS_MAX } from '../system/staking/params.ts';
import { BONDS_MAX } from '../system/staking/stake.ts';
import { AMOUNT_MAX, DECIMALS_MAX, isTokenId, TOKEN_ADMINS_MAX } from '../system/tokens/token.ts';
import type { RegisteredValidator } from '../system/validators/active-set.ts';
import { CODE_BYTES_LIMIT, FIRST_BLOCK_NUMBER_MAX, PARAMETERS_DEFAULT } from '../system/validators/parameters.ts';
import { BLOCK_BYTES_MAX, BLOCK_TRANSACTIONS_MAX } from '../types/block.ts';
import { type Bytes, fromHex } from '../types/bytes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../types/errors.ts';
import { isChainId, isHash } from '../types/ids.ts';
import { jsonErrorText, parseJson } from '../types/json.ts';
import { SUCCESSIONS_MAX, type Succession } from '../types/succession.ts';
import { parseRfc3339 } from '../types/timestamp.ts';
import { OPERATIONS_MAX, SIGNATURES_MAX, TRANSACTION_BYTES_MAX } from '../types/transaction.ts';
import { TOTAL_POWER_MAX, VALIDATORS_MAX } from '../types/validator.ts';
import { checkGenesis } from './checks.ts';
import {
  ACCOUNTS_MAX,
  addressOf,
  bondKey,
  ENGINE_PARAMS_DEFAULT,
  evmSectionOf,
  type Genesis,
  type GenesisAccount,
  type GenesisEvm,
  type GenesisImport,
  type GenesisMember,
  type GenesisNode,
  type GenesisStaking,
  type GenesisToken,
  HOLDERS_MAX,
  isEngineName,
  isOwnParamName,
  LIMITS_DEFAULT,
  MEMBERS_MAX,
  NODES_MAX,
  OWN_PARAMS_MAX,
  type OwnParams,
  PREFIXES_MAX,
  STAKING_DEFAULT,
  TOKENS_MAX,
} from './genesis.ts';
import {
  accountAddress,
  displayName,
  entries,
  fault,
  fields,
  integer,
  items,
  type JsonNode,
  key,
  member,
  parsed,
  roles,
  sortedUnique,
  text,
  wholeAmount,
} from './reader.ts';

/** Larger files are refused without parsing them. */
const GENESIS_BYTES_MAX = 256 * 1024 * 1024;

const DAY = 24 * 60 * 60 * 1000;
/** The largest value of each limit. The smallest is 1, except for those in {@link LIMIT_MIN}. */
const LIMIT_MAX: Limits = {
  blockTransactionsMax: BLOCK_TRANSACTIONS_MAX,
  blockBytesMax: BLOCK_BYTES_MAX,
  senderTransactionsMax: BLOCK_TRANSACTIONS_MAX,
  transactionBytesMax: TRANSACTION_BYTES_MAX,
  operationsMax: OPERATIONS_MAX,
  eventBytesMax: 256 * 1024,
  windowMs: DAY,
  offlineWindowMs: 366 * DAY,
  offlineTransactionsMax: OFFLINE_TRANSACTIONS_MAX,
};
/**
 * Clients sign transactions for up to nine minutes: five, and four more if the local clock is ahead of the node's. They
 * must fit into the window, because an account can have only a few transactions that are valid for longer.
 */
const LIMIT_MIN: Partial<Limits> = { windowMs: 10 * 60 * 1000 };
const PARAM_MAX: EngineParams = {
  viewTimeoutMs: 60 * 60 * 1000,
  viewTimeoutMsMax: DAY,
  blockIntervalMinMs: 60 * 60 * 1000,
  heartbeatMs: DAY,
  driftMs: 60 * 60 * 1000,
};

/**
 * Parses and checks a `genesis.json`. Each fault names the path of the wrong value: `GENESIS_BAD_JSON`,
 * `GENESIS_UNKNOWN_KEY`, `GENESIS_MISSING`, `GENESIS_BAD_VALUE`, `GENESIS_DUPLICATE`, `GENESIS_WRONG_ADDRESS`, and
 * those of {@link checkGenesis}.
 */
export function parseGenesis(bytes: Bytes): Result<Genesis, Fault> {
  const json = parseJson(bytes, GENESIS_BYTES_MAX);
  if (!json.ok) {
    const message = `genesis is not JSON: ${jsonErrorText(json.error, bytes)}`;
    return err({ code: 'GENESIS_BAD_JSON', message, hint: 'correct the file there' });
  }
  try {
    const genesis = readGenesis({ path: '', value: json.value });
    checkGenesis(genesis);
    return ok(genesis);
  } catch (error) {
    if (error instanceof FaultError) return err(error);
    throw error;
  }
}

function readGenesis(part: JsonNode): Genesis {
  const KEYS = [
    ...['chainId', 'genesisTime', 'rulesVersion', 'consensus', 'validators', 'members', 'nodes', 'modules', 'limits'],
    'successions',
    // Only `quorate genesis` reads the founders' cards. They are no part of the genesis.
    'cards',
  ] as const;
  const file = fields(part, KEYS);
  const consensus = fields(file.consensus, ['engine', 'params', 'own']);
  const modules = fields(file.modules, ['tokens', 'supply', 'staking', 'evm']);
  fields(modules.supply, []);
  return {
    chainId: text(file.chainId, isChainId, '1 to 64 of a-z 0-9 . _ -, beginning with a letter or digit'),
    genesisTime: parsed(
      file.genesisTime,
      parseRfc3339,
      'a time with its offset, such as 2026-01-31T12:00:00Z or 2026-01-31T13:00:00+01:00',
    ),
    consensus: {
      engine: text(consensus.engine, isEngineName, 'the name of an engine, such as pbft'),
      params: numbers(consensus.params, ENGINE_PARAMS_DEFAULT, PARAM_MAX),
      own: readOwn(consensus.own),
    },
    limits: numbers(file.limits, LIMITS_DEFAULT, LIMIT_MAX, LIMIT_MIN),
    validators: sortedUnique(items(file.validators, VALIDATORS_MAX).map(readValidator), 'validators', each => each.key),
    members: sortedUnique(items(file.members, MEMBERS_MAX).map(readMember), 'members', each => each.id),
    nodes: sortedUnique(items(file.nodes, NODES_MAX).map(readNode), 'nodes', each => each.key),
    tokens: sortedUnique(items(modules.tokens, TOKENS_MAX).map(readToken), 'modules.tokens', each => each.symbol),
    staking: modules.staking.value === undefined ? null : readStaking(modules.staking),
    rulesVersion: integer(file.rulesVersion, FIRST_VERSION, Number.MAX_SAFE_INTEGER, FIRST_VERSION),
    evm: readEvm(modules.evm),
    successions: sortedUnique(items(file.successions, SUCCESSIONS_MAX).map(readSuccession), 'successions', heightText),
  };
}

/**
 * Reads an object of whole numbers, each from its value in `min`, or 1, to that in `max`. Missing ones get their value
 * in `defaults`.
 */
function numbers<T extends object>(part: JsonNode, defaults: T, max: T, min: Partial<T> = {}): T {
  const names = Object.keys(defaults) as (keyof T & string)[];
  const given = fields(part, names);
  const value = (from: Partial<T>, name: keyof T) => (from[name] ?? 1) as number;
  const pairs = names.map(name => [
    name,
    integer(given[name], value(min, name), value(max, name), value(defaults, name)),
  ]);
  return Object.fromEntries(pairs) as T;
}

/**
 * Reads the engine's own parameters. Checks only the form of names and values: the node checks whether the engine has
 * such parameters, and their ranges.
 */
function readOwn(part: JsonNode): OwnParams {
  const given = Object.entries(entries(part, OWN_PARAMS_MAX));
  for (const [name, { path }] of given)
    if (!isOwnParamName(name))
      throw fault(
        'GENESIS_UNKNOWN_KEY',
        path,
        'is not a key of genesis',
        'A parameter name has 1 to 32 letters and starts with a lower-case one.',
      );
  return Object.fromEntries(given.map(([name, value]) => [name, integer(value, 0, Number.MAX_SAFE_INTEGER)]));
}

function readValidator(part: JsonNode): RegisteredValidator {
  const given = fields(part, ['name', 'publicKey', 'power', 'member']);
  return {
    key: key(given.publicKey),
    power: integer(given.power, 1, TOTAL_POWER_MAX),
    member: member(given.member),
    name: displayName(given.name),
  };
}

function readMember(part: JsonNode): GenesisMember {
  const given = fields(part, ['id', 'name', 'roles', 'accounts', 'gs1Prefixes']);
  const prefix = (item: JsonNode) => text(item, isPrefix, 'a GS1 prefix: a string of 4 to 12 digits, or one key whole');
  return {
    id: member(given.id),
    name: displayName(given.name),
    roles: roles(given.roles),
    accounts: sortedUnique(items(given.accounts, ACCOUNTS_MAX).map(readAccount), given.accounts.path, addressOf),
    gs1Prefixes: sortedUnique(items(given.gs1Prefixes, PREFIXES_MAX).map(prefix), given.gs1Prefixes.path, each => each),
  };
}

function readAccount(part: JsonNode): GenesisAccount {
  const given = fields(part, ['threshold', 'keys', 'roles', 'address']);
  const keys = sortedUnique(items(given.keys, SIGNATURES_MAX).map(key), given.keys.path, each => each);
  if (keys.length === 0) throw fault('GENESIS_MISSING', given.keys.path, 'is empty', 'List at least one public key.');
  const account = { threshold: integer(given.threshold, 1, keys.length, 1), keys, roles: roles(given.roles) };
  if (given.address.value !== undefined && accountAddress(given.address) !== addressOf(account))
    throw fault(
      'GENESIS_WRONG_ADDRESS',
      given.address.path,
      'is not the address of these keys with this threshold',
      `Give ${addressOf(account)}, or leave it out.`,
    );
  return account;
}

function readNode(part: JsonNode): GenesisNode {
  const given = fields(part, ['name', 'nodeKey', 'member', 'role']);
  const isNodeRole = (value: string): value is NodeRole => NODE_ROLES.some(role => role === value);
  return {
    key: key(given.nodeKey),
    name: displayName(given.name),
    member: member(given.member),
    role: text(given.role, isNodeRole, NODE_ROLES.join(' or ')),
  };
}

function readStaking(part: JsonNode): GenesisStaking {
  const given = fields(part, ['token', 'unit', 'unbondingMs', 'slashPercent', 'rewardPpt', 'rewards', 'bonds']);
  const bond = (item: JsonNode) => {
    const { validator, account, amount } = fields(item, ['validator', 'account', 'amount']);
    return {
      validator: key(validator),
      account: accountAddress(account),
      amount: wholeAmount(amount, AMOUNT_MAX),
    };
  };
  return {
    token: text(given.token, isTokenId, 'the symbol of a token'),
    unit: wholeAmount(given.unit, AMOUNT_MAX),
    unbondingMs: integer(given.unbondingMs, 1, UNBONDING_MS_MAX, STAKING_DEFAULT.unbondingMs),
    slashPercent: integer(given.slashPercent, 1, SLASH_PERCENT_MAX, STAKING_DEFAULT.slashPercent),
    rewardPpt: integer(given.rewardPpt, 0, REWARD_PPT_MAX, 0),
    rewards: given.rewards.value === undefined ? 0n : wholeAmount(given.rewards, AMOUNT_MAX),
    bonds: sortedUnique(items(given.bonds, BONDS_MAX * VALIDATORS_MAX).map(bond), given.bonds.path, bondKey),
  };
}

function readEvm(part: JsonNode): GenesisEvm | null {
  const given = fields(part, ['ether', 'codeBytesMax', 'firstBlockNumber', 'state']);
  const least = PARAMETERS_DEFAULT.codeBytesMax;
  return evmSectionOf({
    ether: given.ether.value === undefined ? null : text(given.ether, isTokenId, 'the symbol of a token'),
    codeBytesMax: integer(given.codeBytesMax, least, CODE_BYTES_LIMIT, least),
    firstBlockNumber: integer(given.firstBlockNumber, 0, FIRST_BLOCK_NUMBER_MAX, 0),
    state: given.state.value === undefined ? null : readImport(given.state),
  });
}

function readImport(part: JsonNode): GenesisImport {
  const given = fields(part, ['hash', 'member']);
  return {
    hash: text(given.hash, isHash, 'the SHA-256 of the state file: 64 lower-case hex digits'),
    member: member(given.member),
  };
}

/** Sort key: the height, padded so that text order is numeric order. */
const heightText = ({ height }: Succession): string => String(height).padStart(16, '0');

/** Validators are listed by name and key: people compare the names, the ledger compares both. */
function readSuccession(part: JsonNode): Succession {
  const given = fields(part, ['height', 'block', 'validators', 'encoded']);
  const successor = (item: JsonNode) => {
    const { name, publicKey } = fields(item, ['name', 'publicKey']);
    return { name: displayName(name), key: key(publicKey) };
  };
  const { path } = given.validators;
  const validators = sortedUnique(items(given.validators, VALIDATORS_MAX).map(successor), path, each => each.key);
  if (validators.length === 0) throw fault('GENESIS_MISSING', path, 'is empty', 'List at least one validator.');
  return {
    height: integer(given.height, 1, Number.MAX_SAFE_INTEGER),
    block: text(given.block, isHash, 'the id of a block: 64 lower-case hex digits'),
    validators,
    encoded: parsed(given.encoded, fromHex, 'the encoding of that block: lower-case hex digits'),
  };
}

function readToken(part: JsonNode): GenesisToken {
  const given = fields(part, ['symbol', 'name', 'decimals', 'admins', 'holders']);
  const holder = (item: JsonNode) => {
    const { address, amount } = fields(item, ['address', 'amount']);
    return { address: accountAddress(address), amount: wholeAmount(amount, AMOUNT_MAX) };
  };
  return {
    symbol: text(given.symbol, isTokenId, '1 to 16 letters, digits, . _ or -, beginning with a letter'),
    name: displayName(given.name),
    decimals: integer(given.decimals, 0, DECIMALS_MAX),
    admins: sortedUnique(items(given.admins, TOKEN_ADMINS_MAX).map(accountAddress), given.admins.path, each => each),
    holders: sortedUnique(items(given.holders, HOLDERS_MAX).map(holder), given.holders.path, each => each.address),
  };
}

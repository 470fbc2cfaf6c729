import { publicKeyText } from '../crypto/keys.ts';
import { PARAMETERS_SINCE, RULES_VERSION_MAX, STATE_IMPORTED } from '../rules-version.ts';
import { hasAdministratorRoles, hasVoterRoles } from '../system/roles.ts';
import { BONDS_MAX } from '../system/staking/stake.ts';
import { AMOUNT_MAX } from '../system/tokens/token.ts';
import { brokenRelation, parameterValue } from '../system/validators/parameter-ranges.ts';
import { checkRulesKnown } from '../system/validators/rules.ts';
import type { Address } from '../types/address.ts';
import { compareText } from '../types/bytes.ts';
import { quorumForEngine } from '../types/certificate.ts';
import { unwrap } from '../types/errors.ts';
import type { MemberId, PublicKey } from '../types/ids.ts';
import { TOTAL_POWER_MAX, totalPower } from '../types/validator.ts';
import { WORK_ENGINE } from '../types/work/params.ts';
import { addressOf, type Genesis, type GenesisStaking, supplyOf } from './genesis.ts';
import { fault } from './reader.ts';

/**
 * Checks the parts of a genesis against each other. Throws the first fault, in this order: `GENESIS_NO_VALIDATORS`,
 * `GENESIS_TOO_MUCH_POWER`, `GENESIS_UNKNOWN_MEMBER`, `GENESIS_NO_VOTE` (a validator's member could not vote),
 * `GENESIS_DUPLICATE` (a validator and a node have the same key), `GENESIS_NO_QUORUM` (too few of the validators could
 * connect), `GENESIS_DUPLICATE` (two members have the same account), `GENESIS_UNKNOWN_ACCOUNT` (an admin of a token),
 * `GENESIS_NO_ADMINISTRATOR`, `GENESIS_PREFIX_OVERLAP`, `GENESIS_SUPPLY_TOO_LARGE`, `GENESIS_LIMITS`, and those of
 * {@link checkStaking} and {@link checkEvm}. Before these, `RULES_TOO_NEW`.
 */
export function checkGenesis(genesis: Genesis): void {
  unwrap(checkRulesKnown(genesis.rulesVersion, RULES_VERSION_MAX));
  checkValidators(genesis);
  checkMembers(genesis);
  checkKeys(genesis);
  checkNodes(genesis);
  const accounts = checkAccounts(genesis);
  checkPrefixes(genesis);
  checkSupplies(genesis);
  checkLimits(genesis);
  checkStaking(genesis, accounts);
  checkEvm(genesis);
}

function checkValidators({ validators }: Genesis): void {
  if (validators.length === 0)
    throw fault('GENESIS_NO_VALIDATORS', 'validators', 'is empty', 'List at least one validator.');
  const power = totalPower(validators);
  if (power > TOTAL_POWER_MAX)
    throw fault(
      'GENESIS_TOO_MUCH_POWER',
      'validators',
      `have a total power of ${power}`,
      'Keep the sum at or below 2^48.',
    );
}

function checkMembers({ members, validators, nodes }: Genesis): void {
  const memberIds = new Set<MemberId>(members.map(member => member.id));
  for (const [path, list] of Object.entries({ validators, nodes }))
    for (const { name, member } of list)
      if (!memberIds.has(member))
        throw fault(
          'GENESIS_UNKNOWN_MEMBER',
          path,
          `lists ${name} of the unknown member ${member}`,
          'List that member under members, or correct the id.',
        );
  const unableToVote = new Set(
    members
      .filter(member => !hasVoterRoles(member.roles) || !member.accounts.some(({ roles }) => hasVoterRoles(roles)))
      .map(member => member.id),
  );
  for (const { name, member } of validators)
    if (unableToVote.has(member))
      throw fault(
        'GENESIS_NO_VOTE',
        'validators',
        `lists ${name}, whose member ${member} could not vote`,
        'Give that member and one of its accounts the roles submit and validate: its power counts in every ' +
          'vote on the set.',
      );
}

/** Refuses a validator key that is also the connection key of a node: such a validator would never vote. */
function checkKeys({ validators, nodes }: Genesis): void {
  const nodeKeys = new Set<PublicKey>(nodes.map(node => node.key));
  for (const { key, name } of validators)
    if (nodeKeys.has(key))
      throw fault(
        'GENESIS_DUPLICATE',
        'validators',
        `lists ${name} with the connection key of a node`,
        'Each node has two keys, which quorate node create shows: list its validatorKey here and its nodeKey ' +
          'under nodes.',
      );
}

/**
 * Refuses a network that would stop for good after its first block: from then on only registered nodes may connect, and
 * no block could register more. A validator may be without a node as long as the others are a quorum: they can register
 * it later.
 */
function checkNodes({ validators, nodes, consensus }: Genesis): void {
  const spareNodes = nodes.map(node => node.member);
  const byPower = [...validators].sort((a, b) => b.power - a.power);
  const apart = byPower.filter(({ member }) => {
    const at = spareNodes.indexOf(member);
    if (at >= 0) spareNodes.splice(at, 1);
    return at < 0;
  });
  const total = totalPower(validators);
  const needed = quorumForEngine(consensus.engine)(total);
  if (total - totalPower(apart) >= needed || byPower[0]!.power >= needed) return;
  throw fault(
    'GENESIS_NO_QUORUM',
    'nodes',
    `lists no node for ${apart.map(validator => validator.name).join(', ')}, and the other validators are no quorum`,
    'List a node of its member for each validator: its nodeKey, which quorate node create shows.',
  );
}

/** Checks accounts and token admins. Returns the addresses of all accounts. */
function checkAccounts({ members, tokens }: Genesis): ReadonlySet<Address> {
  const owners = new Map<Address, MemberId>();
  let administrators = 0;
  for (const { id, roles, accounts } of members) {
    for (const account of accounts) {
      const address = addressOf(account);
      const other = owners.get(address);
      if (other !== undefined)
        throw fault(
          'GENESIS_DUPLICATE',
          'members',
          `${other} and ${id} have the same account ${address}`,
          'Give each its own keys.',
        );
      owners.set(address, id);
      if (hasAdministratorRoles(roles) && hasAdministratorRoles(account.roles)) administrators++;
    }
  }
  for (const token of tokens)
    for (const admin of token.admins)
      if (!owners.has(admin))
        throw fault(
          'GENESIS_UNKNOWN_ACCOUNT',
          'modules.tokens',
          `${token.symbol} has the admin ${admin}, which is not the account of any member`,
          'Give the address of an account that a member lists.',
        );
  if (administrators === 0)
    throw fault(
      'GENESIS_NO_ADMINISTRATOR',
      'members',
      'have no account that could administer the network',
      'Give the roles submit and administer to a member and to one of its accounts.',
    );
  return new Set(owners.keys());
}

function checkPrefixes({ members }: Genesis): void {
  const all = members.flatMap(({ id, gs1Prefixes }) => gs1Prefixes.map(digits => ({ digits, id })));
  // In text order, a prefix is directly followed by the prefixes that begin with it, so comparing neighbours is enough.
  all.sort((a, b) => compareText(a.digits, b.digits));
  for (let i = 1; i < all.length; i++) {
    const shorter = all[i - 1]!;
    const longer = all[i]!;
    if (longer.digits.startsWith(shorter.digits))
      throw fault(
        'GENESIS_PREFIX_OVERLAP',
        'members',
        `${longer.digits} of ${longer.id} begins with ${shorter.digits} of ${shorter.id}`,
        'Register each prefix once, and none that begins with another.',
      );
  }
}

function checkSupplies(genesis: Genesis): void {
  for (const token of genesis.tokens) {
    const supply = supplyOf(genesis, token);
    if (supply > AMOUNT_MAX)
      throw fault(
        'GENESIS_SUPPLY_TOO_LARGE',
        'modules.tokens',
        `${token.symbol} has a supply of ${supply}`,
        'Keep it below 2^128 base units.',
      );
  }
}

function checkLimits({ limits, consensus: { params } }: Genesis): void {
  const sections = { limits, consensus: params };
  const broken = brokenRelation(sections);
  if (broken === null) return;
  const pathOf = (name: string): string => name.replace('consensus.', 'consensus.params.');
  const least = parameterValue(sections, broken.smaller) + broken.margin;
  throw fault(
    'GENESIS_LIMITS',
    pathOf(broken.smaller),
    `does not fit into ${pathOf(broken.larger)}`,
    `Lower it, or raise ${pathOf(broken.larger)} (to ${least} at least).`,
  );
}

const STAKING = 'modules.staking';

/**
 * Checks the staking section against the rest of the genesis. Throws the first fault, in this order:
 * `GENESIS_STAKING_ENGINE`, `GENESIS_UNKNOWN_TOKEN`, `GENESIS_STAKED_TOKEN_ADMINS`, `GENESIS_UNKNOWN_VALIDATOR`,
 * `GENESIS_UNKNOWN_ACCOUNT`, `GENESIS_BOND_TOO_SMALL`, `GENESIS_TOO_MANY_BONDS`, `GENESIS_POWER_NOT_BONDED`.
 */
function checkStaking(genesis: Genesis, accounts: ReadonlySet<string>): void {
  const { staking, consensus, tokens } = genesis;
  if (staking === null) return;
  if (consensus.engine !== 'pos')
    throw fault(
      'GENESIS_STAKING_ENGINE',
      STAKING,
      `is given for the engine ${consensus.engine}`,
      'Leave it out, or set consensus.engine to pos.',
    );
  const token = tokens.find(listed => listed.symbol === staking.token);
  if (token === undefined)
    throw fault(
      'GENESIS_UNKNOWN_TOKEN',
      STAKING,
      `stakes the unknown token ${staking.token}`,
      'Name a token that modules.tokens lists.',
    );
  // An admin could mint enough of the token to outvote everyone, or freeze other accounts' stakes.
  if (token.admins.length > 0)
    throw fault(
      'GENESIS_STAKED_TOKEN_ADMINS',
      'modules.tokens',
      `gives admins to ${staking.token}, which is staked: they could take control of the network`,
      'Set its admins to [].',
    );
  checkBonds(genesis, staking, accounts);
  checkPowers(genesis, staking);
}

function checkBonds({ validators }: Genesis, { bonds, unit }: GenesisStaking, accounts: ReadonlySet<string>): void {
  const counts = new Map<PublicKey, number>(validators.map(validator => [validator.key, 0]));
  for (const { validator, account, amount } of bonds) {
    const count = counts.get(validator);
    if (count === undefined)
      throw fault(
        'GENESIS_UNKNOWN_VALIDATOR',
        STAKING,
        `has a bond to the unknown validator ${publicKeyText(validator)}`,
        'Name a key that validators lists.',
      );
    if (!accounts.has(account))
      throw fault(
        'GENESIS_UNKNOWN_ACCOUNT',
        STAKING,
        `has a bond of ${account}, which is not the account of any member`,
        'Give the address of an account that a member lists.',
      );
    if (amount < unit)
      throw fault(
        'GENESIS_BOND_TOO_SMALL',
        STAKING,
        `has a bond of ${amount}, less than one unit`,
        `Bond at least ${unit}.`,
      );
    if (count >= BONDS_MAX)
      throw fault(
        'GENESIS_TOO_MANY_BONDS',
        STAKING,
        `has too many bonds to ${publicKeyText(validator)}`,
        `Bond from at most ${BONDS_MAX} accounts to one validator.`,
      );
    counts.set(validator, count + 1);
  }
}

function checkPowers({ validators }: Genesis, { bonds, unit }: GenesisStaking): void {
  for (const { key, name, power } of validators) {
    const bonded = bonds.reduce((sum, bond) => (bond.validator === key ? sum + bond.amount : sum), 0n) / unit;
    if (bonded !== BigInt(power))
      throw fault(
        'GENESIS_POWER_NOT_BONDED',
        'validators',
        `give ${name} a power of ${power}, but ${bonded} whole units are bonded to it`,
        'Change the power or the bonds so that they match.',
      );
  }
}

/**
 * Checks the section for contracts. Throws `GENESIS_RULES_TOO_OLD`, `GENESIS_UNKNOWN_TOKEN`, `GENESIS_IMPORT_ENGINE`,
 * `GENESIS_UNKNOWN_MEMBER` and `GENESIS_MEMBER_LACKS_ROLE`.
 */
function checkEvm({ evm, rulesVersion, tokens, members, consensus }: Genesis): void {
  if (evm === null) return;
  const { ether, state } = evm;
  const since = state === null ? PARAMETERS_SINCE : STATE_IMPORTED;
  if (rulesVersion < since)
    throw fault(
      'GENESIS_RULES_TOO_OLD',
      'modules.evm',
      `needs version ${since} of the rules, but rulesVersion is ${rulesVersion}`,
      `If the network has not begun, set rulesVersion to ${since}.`,
    );
  if (ether !== null && !tokens.some(({ symbol }) => symbol === ether))
    throw fault(
      'GENESIS_UNKNOWN_TOKEN',
      'modules.evm.ether',
      `is ${ether}, which is not a token of the genesis`,
      'List it under modules.tokens, or correct the symbol.',
    );
  if (state === null) return;
  // A verifier of work begins with block 0, which it computes from genesis.json alone.
  if (consensus.engine === WORK_ENGINE)
    throw fault(
      'GENESIS_IMPORT_ENGINE',
      'modules.evm.state',
      `imports a state, which the engine ${WORK_ENGINE} does not allow`,
      'Choose another engine.',
    );
  const member = members.find(({ id }) => id === state.member);
  if (member === undefined)
    throw fault(
      'GENESIS_UNKNOWN_MEMBER',
      'modules.evm.state.member',
      `is ${state.member}, which is not a member of the genesis`,
      'List that member under members, or correct the id.',
    );
  if (!member.roles.includes('submit'))
    throw fault(
      'GENESIS_MEMBER_LACKS_ROLE',
      'modules.evm.state.member',
      `is ${state.member}, whose accounts could not send`,
      'Give that member the role submit.',
    );
}

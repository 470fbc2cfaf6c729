/** Shows what a genesis commits its members to. */
import { formatAmount } from '../../client/text/amount.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { addressOf, type Genesis, type GenesisToken, genesisId, supplyOf } from '../../ledger/genesis/genesis.ts';
import { hasAdministratorRoles } from '../../ledger/system/roles.ts';
import { CERTIFICATE_RULES } from '../../ledger/types/certificate.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { indentedText } from '../output/indented-text.ts';
import { fieldTable, pairsText, table } from '../output/layout.ts';
import { cardId } from './card.ts';
import type { GenesisFile } from './genesis-file.ts';

/** Of the accounts of a member, and the holders of a token. An import can bring a million. */
const SHOWN_MAX = 20;

interface Tolerance {
  /** `none` under an engine without certificates. */
  readonly faultModel: 'byzantine' | 'crash' | 'none';
  /** How many validators may fail, whichever they are. */
  readonly faults: number;
  readonly validators: number;
}

function toleranceOf({ validators, consensus }: Genesis): Tolerance {
  const rule = CERTIFICATE_RULES.get(consensus.engine);
  if (rule === undefined) return { faultModel: 'none', faults: 0, validators: validators.length };
  const total = totalPower(validators);
  let spare = total - rule.quorum(total);
  let faults = 0;
  for (const { power } of validators.toSorted((a, b) => b.power - a.power)) {
    if (power > spare) break;
    spare -= power;
    faults++;
  }
  return { faultModel: rule.faultModel, faults, validators: validators.length };
}

function toleranceText({ faultModel, faults, validators }: Tolerance): string {
  if (faultModel === 'none') return 'nothing for certain: whoever mines fastest can replace blocks';
  if (faults === 0)
    return faultModel === 'byzantine'
      ? 'no fault: one validator can stop the network; it takes 4 of equal power to tolerate one'
      : 'no fault: one validator can stop the network or forge blocks; it takes 3 of equal power to tolerate a crash';
  return faultModel === 'byzantine'
    ? `${faults} of ${validators} validators down or dishonest`
    : `${faults} of ${validators} validators down, but none dishonest`;
}

function tokenSummary(genesis: Genesis, token: GenesisToken) {
  const { symbol, name, decimals, admins, holders } = token;
  const largest = holders.toSorted((a, b) => Number(b.amount - a.amount)).slice(0, SHOWN_MAX);
  return {
    symbol,
    name,
    decimals,
    supply: String(supplyOf(genesis, token)),
    admins,
    holderCount: holders.length,
    largestHolders: largest.map(({ address, amount }) => ({ address, amount: String(amount) })),
  };
}

const stakingSummary = ({ staking }: Genesis) =>
  staking && {
    ...staking,
    unit: String(staking.unit),
    rewards: String(staking.rewards),
    bonds: staking.bonds.map(({ validator, account, amount }) => ({
      validator: publicKeyText(validator),
      account,
      amount: String(amount),
    })),
  };

function membersSummary({ genesis, cards }: GenesisFile) {
  return genesis.members.map(({ accounts, ...member }) => {
    const card = cards.find(each => each.member === member.id);
    // Accounts with more roles come first, so that many plain ones cannot hide an administrator.
    const rank = ({ roles }: (typeof accounts)[number]): number => (roles.includes('administer') ? 9 : roles.length);
    const shown = accounts.toSorted((a, b) => rank(b) - rank(a)).slice(0, SHOWN_MAX);
    return {
      ...member,
      cardId: card === undefined ? null : cardId(card),
      address: card?.address ?? null,
      accountCount: accounts.length,
      accounts: shown.map(account => ({ address: addressOf(account), roles: account.roles })),
    };
  });
}

export function summaryOf(file: GenesisFile) {
  const { genesis } = file;
  const { chainId, rulesVersion, consensus, limits, evm } = genesis;
  const administering = genesis.members.filter(
    ({ roles, accounts }) => hasAdministratorRoles(roles) && accounts.some(each => hasAdministratorRoles(each.roles)),
  );
  return {
    genesisId: genesisId(genesis),
    chainId,
    genesisTime: new Date(genesis.genesisTime).toISOString(),
    rulesVersion,
    engine: consensus.engine,
    tolerates: toleranceOf(genesis),
    params: { ...consensus.params, ...consensus.own },
    limits,
    administrators: administering.map(({ id }) => id),
    members: membersSummary(file),
    validators: genesis.validators.map(validator => ({ ...validator, key: publicKeyText(validator.key) })),
    nodes: genesis.nodes.map(node => ({ ...node, key: publicKeyText(node.key) })),
    tokens: genesis.tokens.map(token => tokenSummary(genesis, token)),
    staking: stakingSummary(genesis),
    contracts: evm,
    successions: genesis.successions.map(({ height, block, validators }) => ({
      height,
      block,
      validators: validators.map(({ name }) => name),
    })),
  };
}

type Summary = ReturnType<typeof summaryOf>;

const byMember = <T extends { readonly member: string }>(entries: readonly T[]): T[] =>
  entries.toSorted((a, b) => (a.member < b.member ? -1 : 1));

export function summaryText(summary: Summary): string {
  const { members, validators, nodes, tokens, staking, contracts, successions } = summary;
  return [
    fieldTable([
      ['network', summary.chainId],
      ['begins', summary.genesisTime],
      ['rules', `version ${summary.rulesVersion}`],
      ['engine', `${summary.engine} ${pairsText(summary.params)}`],
      ['tolerates', toleranceText(summary.tolerates)],
      ['limits', pairsText(summary.limits)],
      ['administered by', summary.administrators.join(', ')],
      ['tokens', tokens.map(({ symbol }) => symbol).join(', ') || 'none'],
    ]),
    table(
      ['member', 'name', 'roles', 'GS1 prefixes', 'address', 'card id'],
      members.map(({ id, name, roles, gs1Prefixes, address, cardId }) => [
        id,
        name,
        roles.join(' '),
        gs1Prefixes.join(' ') || '-',
        address ?? '-',
        cardId ?? 'no card',
      ]),
    ),
    table(['member', 'account', 'roles'], members.flatMap(accountRows)),
    table(
      ['member', 'validator', 'power', 'key'],
      byMember(validators).map(({ member, name, power, key }) => [member, name, power, key]),
    ),
    table(
      ['member', 'node', 'role', 'key'],
      byMember(nodes).map(({ member, name, role, key }) => [member, name, role, key]),
    ),
    ...tokens.map(tokenText),
    ...(staking === null ? [] : [indentedText({ 'staking, in base units': staking })]),
    ...(contracts === null ? [] : [indentedText({ contracts })]),
    ...(successions.length === 0 ? [] : [indentedText({ 'successions, which the id does not cover': successions })]),
    fieldTable([['genesis id', summary.genesisId]]),
  ].join('\n\n');
}

const moreText = (count: number, shown: number): string[] => (count > shown ? [`and ${count - shown} more`] : []);

const accountRows = ({ id, accounts, accountCount }: Summary['members'][number]): string[][] => [
  ...accounts.map(({ address, roles }) => [id, address, roles.join(' ')]),
  ...moreText(accountCount, accounts.length).map(more => [id, more, '']),
];

function tokenText({
  symbol,
  name,
  decimals,
  supply,
  admins,
  holderCount,
  largestHolders,
}: Summary['tokens'][number]): string {
  const amountText = (units: string): string => `${formatAmount(BigInt(units), decimals)} ${symbol}`;
  const holders = [
    ...largestHolders.map(({ address, amount }) => `${address} ${amountText(amount)}`),
    ...moreText(holderCount, largestHolders.length),
  ];
  return indentedText({ [`token ${symbol}`]: { name, supply: amountText(supply), admins, holders } });
}

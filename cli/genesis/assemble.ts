/** `genesis assemble`: makes the genesis of a new network from the cards of its founders. */

import { accountAddress, publicKeyText } from '../../ledger/crypto/keys.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { isFixed } from '../../ledger/system/validators/parameter-change.ts';
import { PARAMETER_RANGES } from '../../ledger/system/validators/parameter-ranges.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { endpointText } from '../../server/endpoint.ts';
import type { Context } from '../context.ts';
import { usageError } from '../fault.ts';
import {
  allowsChainId,
  basicsOf,
  type NetworkBasics,
  type NetworkOptions,
  noteChosenChainId,
} from '../network/options.ts';
import { genesisOf, type MemberPlan, type NetworkPlan, STAKING_ENGINE, withToken } from '../network/plan.ts';
import { earlierOutput, writeOutputFile } from '../output/output-file.ts';
import { COMMAND, quoted } from '../output/shell.ts';
import { type Card, cardId, endpointOf, isLocal, keysOf, rolesOf } from './card.ts';
import { readCard } from './card-file.ts';
import { CARDS_MAX, type GenesisFile, readGenesisFile, withCards } from './genesis-file.ts';
import { summaryOf, summaryText } from './summary.ts';

export interface AssembleOptions extends NetworkOptions {
  readonly out: string;
  readonly administrator?: readonly MemberId[];
}

/** What each founder holds of the staked token besides its bond: 100,000.00. */
const STAKE_BASE_UNITS = 10_000_000n;

export function assemble({ output }: Context, paths: readonly string[], options: AssembleOptions): void {
  const { out } = options;
  const basics = basicsOf(options);
  checkRanges(basics);
  if (paths.length > CARDS_MAX)
    throw usageError(
      `a genesis takes at most ${CARDS_MAX} cards`,
      'admit the others later, with quorate members admit',
    );
  const cards = paths.map(readCard);
  checkDistinct(cards, paths);
  const administrators = administratorsOf(cards, options);
  const build = (given: NetworkBasics): GenesisFile => genesisFileOf(given, cards, administrators);
  const fresh = build(basics);
  const earlier = earlierResult(options, earlierBasics => build({ ...basics, ...earlierBasics }));
  if (earlier === null) writeOutputFile(out, fresh.text);
  else output.note(`note: ${out} has these cards and options already, and stays as it is`);
  noteChosenChainId(options, output);
  const local = cards.filter(card => isLocal(endpointOf(card)));
  if (local.length > 0 && local.length < cards.length)
    output.note(`note: no other machine can reach the address of ${local.map(({ member }) => member).join(', ')}`);
  const summary = summaryOf(earlier ?? fresh);
  const next = `Send ${out} to each organisation, which runs:\n  ${COMMAND} genesis join ${quoted(out)} --home NODE`;
  output.answer({ file: out, ...summary }, () => `${summaryText(summary)}\n\n${next}`);
}

/** Throws PARAMETER_OUT_OF_RANGE for a value that a vote could not set either, as it could halt the network. */
function checkRanges({ engine, params, limits }: NetworkBasics): void {
  for (const [section, values] of Object.entries({ consensus: params, limits }))
    for (const [key, value] of Object.entries<number>(values ?? {})) {
      const name = `${section}.${key}`;
      if (isFixed(name, engine)) continue;
      const { min, max } = PARAMETER_RANGES.get(name)!;
      if (value >= min && value <= max) continue;
      throw new FaultError({
        code: 'PARAMETER_OUT_OF_RANGE',
        message: `${key}=${value} could halt the network`,
        hint: `choose a value from ${min} to ${max}; times are in milliseconds, and sizes in bytes`,
      });
    }
}

/** Throws CARD_DUPLICATE if two cards share what must belong to one organisation. */
function checkDistinct(cards: readonly Card[], paths: readonly string[]): void {
  const owners = new Map<string, string>();
  for (const [i, card] of cards.entries()) {
    const claims = [
      `member id ${card.member}`,
      ...keysOf(card).map(([, key]) => `key ${publicKeyText(key)}`),
      `name ${card.name}`,
      `address ${endpointText(endpointOf(card))}`,
    ];
    for (const claim of claims) {
      const other = owners.get(claim.toLowerCase());
      if (other !== undefined)
        throw new FaultError({
          code: 'CARD_DUPLICATE',
          message: `${other} and ${paths[i]} have the same ${claim}`,
          hint: 'give one card for each organisation; if these are two organisations, one has to make a new card',
          data: { files: [other, paths[i]!] },
        });
      owners.set(claim.toLowerCase(), paths[i]!);
    }
  }
}

function administratorsOf(cards: readonly Card[], { administrator }: AssembleOptions): readonly MemberId[] {
  const members = cards.map(({ member }) => member);
  const unknown = administrator?.find(id => !members.includes(id));
  if (unknown !== undefined)
    throw usageError(`--administrator ${unknown} has no card`, `give one of ${members.join(', ')}`);
  return administrator ?? members.slice(0, 1);
}

function genesisFileOf(
  basics: NetworkBasics,
  cards: readonly Card[],
  administrators: readonly MemberId[],
): GenesisFile {
  const members = cards.map((card): MemberPlan => {
    const { member: id, name, gs1Prefixes, accountKey } = card;
    const roles = administrators.includes(id) ? [...rolesOf(card), 'administer' as const] : rolesOf(card);
    return { id, name, roles, gs1Prefixes, accounts: [{ keys: [accountKey], roles }] };
  });
  const nodes = cards.map(card => ({ name: card.member, node: card.nodeKey, validator: card.validatorKey }));
  const { text, genesis } = genesisOf(withStake({ ...basics, members }, cards), nodes);
  return { genesis, cards, text: withCards(text, cards) };
}

/** Only staking needs a token from the beginning. */
function withStake(plan: Omit<NetworkPlan, 'tokens'>, cards: readonly Card[]): NetworkPlan {
  if (plan.engine !== STAKING_ENGINE) return { ...plan, tokens: [] };
  const holders = cards.map(({ accountKey }) => ({
    address: accountAddress(1, [accountKey]),
    amount: STAKE_BASE_UNITS,
  }));
  return withToken(plan, { symbol: 'STK', name: 'Stake', decimals: 2, admins: [], holders });
}

const contentOf = ({ genesis, cards }: GenesisFile): string => [genesisId(genesis), ...cards.map(cardId).sort()].join();

/**
 * Returns what the same command has written before; null if there is no file yet. Throws FILE_EXISTS for any other
 * file: a second chain id would split the founders between two networks.
 */
function earlierResult(
  options: AssembleOptions,
  rebuild: (basics: Pick<NetworkBasics, 'chainId' | 'genesisTime'>) => GenesisFile,
): GenesisFile | null {
  const read = (path: string): GenesisFile | null => {
    const earlier = readGenesisFile(path);
    const { chainId, genesisTime } = earlier.genesis;
    const isSame = contentOf(rebuild({ chainId, genesisTime })) === contentOf(earlier);
    return isSame && allowsChainId(options, chainId) ? earlier : null;
  };
  const hint = 'choose another name; or, if no network has started with that file, delete it';
  return earlierOutput(options.out, read, 'the genesis of these cards and options', hint);
}

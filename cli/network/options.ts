/** The options of the commands that begin a network: `network create` and `genesis assemble`. */
import { type Command, Option } from 'commander';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { ENGINE_PARAMS_DEFAULT, LIMITS_DEFAULT } from '../../ledger/genesis/genesis.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import { ENGINE_NAMES, ownParamsOf } from '../../node/engines.ts';
import { accept, parseNamedNumbers } from '../input/parse.ts';
import type { Output } from '../output/output.ts';
import type { NetworkPlan } from './plan.ts';

export interface NetworkOptions {
  readonly engine: string;
  readonly params?: readonly string[];
  readonly limits?: readonly string[];
  readonly chain: string;
  readonly chainId?: string;
}

/** What a plan has besides its members and tokens. */
export type NetworkBasics = Omit<NetworkPlan, 'members' | 'tokens'>;

const SUFFIX_BYTES = 4;

/** Leaves room for the suffix in the 64 characters of a chain id. */
const parseChainName = accept(
  text => /^[a-z0-9][a-z0-9._-]{0,54}$/.test(text),
  'chain name',
  'use 1 to 55 of a-z 0-9 . _ -, beginning with a letter or digit',
);

export const withNetworkOptions = (command: Command): Command =>
  command
    .addOption(new Option('--engine <name>', 'the consensus engine').choices(ENGINE_NAMES).default('pbft'))
    .option('--params <name=value...>', 'engine parameters that differ from the defaults')
    .option('--limits <name=value...>', 'ledger limits that differ from the defaults')
    .option('--chain <name>', 'the beginning of the chain id, which gets a random suffix', parseChainName, 'quorate')
    .addOption(
      new Option('--chain-id <id>', 'the whole chain id, which no other network may have used').conflicts('chain'),
    );

export function basicsOf(options: NetworkOptions): NetworkBasics {
  const { engine, chain, chainId = `${chain}-${toHex(randomBytes(SUFFIX_BYTES))}` } = options;
  const params = paramsFor(engine, options.params ?? []);
  const limits = parseNamedNumbers(options.limits ?? [], Object.keys(LIMITS_DEFAULT));
  return { chainId, genesisTime: Date.now(), engine, ...params, limits };
}

/** Whether {@link basicsOf} can give this chain id for these options. */
export const allowsChainId = ({ chain, chainId }: NetworkOptions, id: string): boolean =>
  chainId === undefined ? id.slice(0, -2 * SUFFIX_BYTES) === `${chain}-` : id === chainId;

/** Separates the parameters that all engines have from those of this engine alone. */
function paramsFor(engine: string, texts: readonly string[]): Pick<NetworkPlan, 'params' | 'own'> {
  const common = Object.keys(ENGINE_PARAMS_DEFAULT);
  const given = Object.entries(parseNamedNumbers(texts, [...common, ...Object.keys(ownParamsOf(engine))]));
  const select = (isCommon: boolean) =>
    Object.fromEntries(given.filter(([name]) => common.includes(name) === isCommon));
  return { params: select(true), own: select(false) };
}

export function noteChosenChainId({ chainId }: NetworkOptions, output: Output): void {
  if (chainId !== undefined)
    output.note(
      `note: transactions that are signed for another network with the chain id ${chainId}, ` +
        'such as an earlier one or a test copy, are valid on this one, too, if its accounts have the same keys',
    );
}

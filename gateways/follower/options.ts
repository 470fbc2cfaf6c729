/** The options that all exports of events have. */
import type { Command } from 'commander';
import { GENESIS_OPTION, type GenesisOptions } from '../../cli/gateway/genesis-option.ts';
import { accept, normalizeAddress } from '../../cli/input/parse.ts';

export interface EventOptions extends GenesisOptions {
  readonly module?: readonly string[];
  readonly kind?: readonly string[];
  readonly account?: readonly string[];
  /** A height, `height:index`, or `next`. */
  readonly from?: string;
  readonly follow?: true;
}

export const splitList = (text: string): readonly string[] => text.split(',').map(each => each.trim());

const addToList = (text: string, before: readonly string[] = []): readonly string[] => [...before, ...splitList(text)];

const addAccounts = (text: string, before?: readonly string[]): readonly string[] =>
  addToList(text, before).map(each => normalizeAddress(each) ?? each);

const parseFrom = accept(
  text => /^(next|\d{1,15}(:\d{1,9})?)$/.test(text),
  'place to begin',
  'give a height such as 100, the height and index of an event such as 100:3, or next',
);

export const withEventOptions = (command: Command): Command =>
  command
    .option('--module <names>', 'only events of these modules, such as tokens,kv', addToList)
    .option('--kind <kinds>', 'only events of these kinds, such as tokens.transferred', addToList)
    .option('--account <addresses>', 'only events that name one of these accounts', addAccounts)
    .option(
      '--from <place>',
      'where a new export begins: HEIGHT, HEIGHT:INDEX, or once next (default: block 1)',
      parseFrom,
    )
    .option(...GENESIS_OPTION)
    .option('--follow', 'keep sending new events, until Ctrl-C');

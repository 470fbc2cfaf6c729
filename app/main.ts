/** The command line. Its own commands are listed here, those of the modules in app/cli.ts. */

import { Command, CommanderError, Option } from 'commander';
import { addCredentialOptions } from '../cli/auth/credentials.ts';
import { HOME_DEFAULT, RPC_URL_DEFAULT } from '../cli/context.ts';
import { answerLost, exitCodeOf, faultLine, faultOf, usageError } from '../cli/fault.ts';
import { seenHeightFiles, seenHeightsDirectory } from '../cli/ledger/seen-heights.ts';
import type { CommandPlace } from '../cli/module-cli.ts';
import { HELP } from '../cli/output/help.ts';
import { outputTo } from '../cli/output/output.ts';
import { parseNodeUrl, URL_HINT, withoutPassword } from '../client/rpc/node-url.ts';
import { keepSightingsIn } from '../client/rpc/seen-height.ts';
import { assert } from '../ledger/types/assert.ts';
import { didYouMean } from '../ledger/types/support/edit-distance.ts';
import { VERSION } from '../server/version.ts';
import { CLI_MODULES } from './cli.ts';

/** In the order of the help text. */
const COMMANDS: readonly CommandPlace[] = [
  { word: 'network', load: async () => (await import('../cli/commands/network.ts')).registerNetwork },
  { word: 'node', load: async () => (await import('../cli/commands/node.ts')).registerNode },
  { word: 'genesis', load: async () => (await import('../cli/genesis/commands.ts')).registerGenesis },
  { word: 'auth', load: async () => (await import('../cli/auth/commands.ts')).registerAuth },
  { word: 'signer', load: async () => (await import('../cli/commands/signer.ts')).registerSigner },
  { word: 'doctor', load: async () => (await import('../cli/commands/doctor.ts')).registerDoctor },
  { word: 'wallet', load: async () => (await import('../cli/wallet/commands/wallet.ts')).registerWallet },
  { word: 'tx', load: async () => (await import('../cli/commands/tx.ts')).registerTx },
  { word: 'verify', load: async () => (await import('../cli/commands/verify.ts')).registerVerify },
  { word: 'block', load: async () => (await import('../cli/commands/block.ts')).registerBlock },
  { word: 'demo', load: async () => (await import('./demo/command.ts')).registerDemo },
  { word: 'bench', load: async () => (await import('../cli/commands/bench.ts')).registerBench },
  { word: 'simulate', load: async () => (await import('../cli/commands/simulate.ts')).registerSimulate },
  { word: 'completion', load: async () => (await import('../cli/commands/completion.ts')).registerCompletion },
  ...CLI_MODULES.clis.flatMap(({ commands }) => commands),
];

const seenHeights = seenHeightFiles(seenHeightsDirectory);

/** A command must not fail because nobody reads its notes on stderr. */
const ignore = (): void => {};

/** Runs one command line and sets the exit code: 0 success, 1 failure, 2 wrong usage, 3 outcome unknown. */
export async function main(args: readonly string[]): Promise<void> {
  process.stderr.off('error', ignore).on('error', ignore);
  keepSightingsIn(seenHeights);
  // Look for --json before commander parses the arguments: it stops at the first mistake, which has to be reported as
  // JSON, too.
  const output = outputTo(process, args.slice(0, endOfOptions(args)).includes('--json'));
  let hasFailed = false;
  process.stdout.on('error', error => {
    // EPIPE means that the reader has seen enough, as `head` does. After a failure there is nothing to add: stderr has
    // the error.
    if (hasFailed || (error as NodeJS.ErrnoException).code === 'EPIPE') process.exit();
    const fault = answerLost(error);
    process.stderr.write(`${faultLine(fault)}\n`);
    process.exit(exitCodeOf(fault));
  });
  try {
    const program = await createProgram(firstWordOf(args));
    await program.setOptionValue('output', output).parseAsync(withHelpOption(program, args), { from: 'user' });
  } catch (error) {
    // Commander throws after it has printed help or the version, too.
    if (error instanceof CommanderError && error.exitCode === 0) return;
    const fault = faultOf(error);
    hasFailed = true;
    process.exitCode = exitCodeOf(fault);
    output.fault(fault);
  }
}

/**
 * Rewrites `help` before or between the words of a command as `--help` behind them. Commander's own help command only
 * finds commands of one word.
 */
function withHelpOption(program: Command, args: readonly string[]): readonly string[] {
  const helpIndex = args.slice(0, endOfOptions(args)).indexOf('help');
  if (helpIndex < 0) return args;
  const words = (some: readonly string[]) => some.filter(word => !word.startsWith('-'));
  const group = words(args.slice(0, helpIndex)).reduce<Command | undefined>(subcommand, program);
  // This `help` is an argument, for example the name of a wallet.
  if (group === undefined || group.commands.length === 0) return args;
  let target = group;
  for (const word of words(args.slice(helpIndex + 1))) {
    if (target.commands.length === 0) break;
    const next = subcommand(target, word);
    // Commander refuses an unknown command as it does without `help`.
    if (next === undefined) return [...pathOf(target).split(' ').slice(1), word];
    target = next;
  }
  return [...pathOf(target).split(' ').slice(1), '--help'];
}

const subcommand = (group: Command | undefined, word: string): Command | undefined =>
  group?.commands.find(command => command.name() === word);

/** The index of `--`. Everything behind it belongs to another program. */
function endOfOptions(args: readonly string[]): number {
  const end = args.indexOf('--');
  return end < 0 ? args.length : end;
}

/** Returns the first word of the command; undefined if the command line needs all commands, or has none of them. */
function firstWordOf(args: readonly string[]): string | undefined {
  const [word] = createRoot().parseOptions([...args]).operands;
  return word !== 'completion' && COMMANDS.some(place => place.word === word) ? word : undefined;
}

/** Returns the commands that begin with `word`, or else all, with their options and help. */
export async function createProgram(word?: string): Promise<Command> {
  const program = createRoot();
  const places = COMMANDS.filter(place => word === undefined || place.word === word);
  const registers = await Promise.all(places.map(place => place.load()));
  for (const [i, { after }] of places.entries()) insertCommands(program, after?.split(' ') ?? [], registers[i]!);
  configureGroup(program);
  return program;
}

function createRoot(): Command {
  const program = new Command('quorate')
    .description('A permissioned ledger: run nodes, send transactions, verify proofs.')
    .version(VERSION, '--version', 'show the version')
    .option('--json', 'print the result as JSON')
    .addOption(
      new Option('--rpc <url>', 'address of a node; several, comma-separated, as fallbacks')
        .env('QUORATE_RPC')
        .default([RPC_URL_DEFAULT], RPC_URL_DEFAULT)
        .argParser(parseUrls),
    )
    .addOption(
      new Option('--home <dir>', 'the directory of wallets, or of a node').env('QUORATE_HOME').default(HOME_DEFAULT),
    )
    .option('--linearizable', 'read only what a quorum of validators confirms to be up to date')
    .addOption(
      new Option('--allow-stale', 'read what a node has, even if it is behind or cut off').conflicts('linearizable'),
    )
    .configureHelp(HELP)
    // `main` reports all errors in the same form.
    .configureOutput({ outputError() {} })
    .exitOverride()
    .setOptionValue('modules', CLI_MODULES);
  addCredentialOptions(program);
  return program;
}

function insertCommands(program: Command, after: readonly string[], register: (group: Command) => void): void {
  const group = after.slice(0, -1).reduce<Command | undefined>(subcommand, program);
  assert(group !== undefined, `there is no command ${after.join(' ')}`);
  // Commander lists commands in the order of this array, and can only append to it.
  const siblings = group.commands as Command[];
  const previous = siblings.findIndex(command => command.name() === after.at(-1));
  const later = previous < 0 ? [] : siblings.splice(previous + 1);
  register(group);
  siblings.push(...later);
}

/** A group that is run without a command fails and lists its commands. */
function configureGroup(command: Command): void {
  if (command.commands.length === 0) return;
  command.commands.forEach(configureGroup);
  command.helpCommand('help [command]', 'display help for a command').allowExcessArguments();
  command.action((_options, invoked: Command) => {
    const names = command.commands.map(command => command.name());
    const [unknown] = invoked.args;
    if (unknown === undefined) throw usageError(`${pathOf(command)} needs a command`, `one of ${names.join(', ')}`);
    throw usageError(
      `${pathOf(command)} has no command ${JSON.stringify(unknown)}`,
      didYouMean(unknown, names, `one of ${names.join(', ')}`),
    );
  });
}

const pathOf = (command: Command): string =>
  command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();

function parseUrls(text: string): string[] {
  return text.split(',').map(url => {
    if (parseNodeUrl(url) === null) throw usageError(`--rpc ${withoutPassword(url)} is not a valid URL`, URL_HINT);
    return url.trim();
  });
}

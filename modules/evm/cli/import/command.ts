import { type Command, Option } from 'commander';
import {
  CODE_BYTES_OPTION,
  contextOf,
  type Fields,
  indentedText,
  type ModuleCli,
  type Output,
  paragraph,
  parseMemberId,
  parseTokenSymbol,
  stateFileOf,
  usageError,
} from '../../../../cli/module.ts';
import { type ImportOptions, importOptions } from './options.ts';

const MEMBER_TEXT = 'the member that answers for the imported addresses';

async function runImport(dump: string, genesis: string, options: ImportOptions, output: Output): Promise<Fields> {
  const { importState } = await import('./import-state.ts');
  return importState(dump, genesis, options, output);
}

export function registerImport(evm: Command): void {
  const command = evm
    .command('import <file>')
    .description('add the accounts and contracts of an Ethereum network to a genesis')
    .requiredOption('--genesis <file>', 'the genesis.json of a network that has not started; it is changed')
    .requiredOption('--member <id>', MEMBER_TEXT, parseMemberId)
    .option('--ether <symbol>', 'the symbol of the token that the balances become (default: ETH)', parseTokenSymbol)
    .option(...CODE_BYTES_OPTION)
    .addHelpText(
      'after',
      paragraph(
        'The file is a genesis with alloc, or what geth dump, debug_dumpBlock or anvil --dump-state has written. ' +
          'The same file and options give each organisation the same genesis id. See docs/migrating.md.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate evm import state.json --genesis genesis.json --member org0')
    .action(async (file: string, options: ImportOptions & { readonly genesis: string }, command: Command) => {
      const { output } = contextOf(command);
      const summary = await runImport(file, options.genesis, options, output);
      const stateFile = stateFileOf(options.genesis);
      output.answer({ ...summary, stateFile }, () => indentedText(summary));
      output.note(
        `Copy ${options.genesis} and ${stateFile} into the home of each node, as genesis.json and genesis.state.`,
      );
    });
  for (const option of importOptions()) command.addOption(option);
}

const creationOptions = (): Option[] => [
  new Option('--member <id>', `with --evm-state, ${MEMBER_TEXT} (default: org0)`).argParser(parseMemberId),
  ...importOptions(),
];

export const importAtCreation: NonNullable<ModuleCli['genesis']> = {
  options: () => [
    new Option('--evm-state <file>', 'begin with the state of an Ethereum network, as evm import does'),
    ...creationOptions(),
  ],
  run(options, output) {
    const { evmState, member = 'org0' } = options;
    if (evmState !== undefined) return genesis => runImport(evmState, genesis, { ...options, member }, output);
    const stray = creationOptions().find(option => options[option.attributeName()] !== undefined);
    if (stray !== undefined) throw usageError(`${stray.long} is an option of an import`, 'give --evm-state too');
    return null;
  },
};

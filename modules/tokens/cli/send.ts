import { type Command, Option } from 'commander';
import {
  AMOUNT_OPTION,
  contextOf,
  paragraph,
  parseBaseUnits,
  resolveAddress,
  type SendOptions,
  send,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { payBatch } from './batch-payment.ts';
import { requireActivePayee } from './payees.ts';

interface Options extends SendOptions {
  readonly to?: string;
  readonly amount?: string;
  readonly token?: string;
  readonly file?: string;
  readonly dryRun?: true;
}

export function registerWalletSend(wallet: Command): void {
  withSendOptions(
    wallet
      .command('send <name>')
      .description('send tokens to an account, or make all payments of a file, and wait until they are final')
      .option('--to <address>', 'an address, or a name from wallet list')
      .option(...AMOUNT_OPTION)
      .option('--token <symbol>', 'such as QRT')
      .addOption(
        new Option(
          '--file <file>',
          'a CSV file of payments, with the columns to, amount, token and name; each name is paid only once',
        ).conflicts(['to', 'amount', 'token', 'once']),
      )
      .option('--dry-run', 'with --file: show the payments without making them')
      .option('--anyway', 'pay accounts that cannot send, too, and rows of a file that may have been paid before'),
  )
    .addHelpText(
      'after',
      paragraph(
        'With --file, the exit code is 0 if all payments are made, now or earlier, 1 if some were refused, ' +
          'and 3 if the outcome of some is unknown. --timeout is then the wait for the next payment.',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n  quorate wallet send alice --to qr1… --amount 12.5 --token QRT\n' +
        '  quorate wallet send alice --file salaries.csv',
    )
    .action(async (wallet: string, given: Omit<Options, 'wallet'>, command: Command) => {
      const context = contextOf(command);
      const options = { ...given, wallet };
      const { file, dryRun, to: payee, amount: text, token } = options;
      if (file !== undefined) return payBatch(context, file, options);
      if (dryRun) throw usageError('--dry-run requires --file', 'leave it out, or give the file');
      if (payee === undefined || text === undefined || token === undefined)
        throw usageError('give --to, --amount and --token, or --file', 'see --help of the command');
      const to = resolveAddress(context, payee);
      await send(context, options, async signing => {
        const amount = await parseBaseUnits(text, token, signing.chainInfo.decimalsOf);
        const operations = [operationOf(transfer, { token, to, amount })];
        await requireActivePayee(signing, to, operations);
        return operations;
      });
    });
}

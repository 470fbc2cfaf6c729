import type { Command } from 'commander';
import { formatAmount } from '../../../client/text/amount.ts';
import { contextOf, modulesOf } from '../../context.ts';
import { csvOf } from '../../input/csv.ts';
import { parseTokenSymbol } from '../../input/parse.ts';
import { type Period, withPeriodOptions } from '../../input/period.ts';
import { selectSynced } from '../../ledger/nodes.ts';
import { setAsideLabel } from '../../module-cli.ts';
import { toJsonValue } from '../../output/display-values.ts';
import { printable, table } from '../../output/layout.ts';
import { type Statement, statementOf } from '../statement.ts';
import { readAccountNames, resolveAddress } from '../store.ts';

interface Options extends Period {
  readonly token?: string;
  readonly csv?: true;
}

export function registerWalletStatement(wallet: Command): void {
  const statementCommand = withPeriodOptions(
    wallet
      .command('statement <name-or-address>')
      .description('print an account statement: opening balance, payments and closing balance, oldest first'),
  )
    .option('--token <symbol>', 'only this token', parseTokenSymbol)
    .option('--csv', 'CSV output');
  for (const option of modulesOf(wallet).clis.flatMap(module => module.statement?.options() ?? []))
    statementCommand.addOption(option);
  statementCommand
    .addHelpText(
      'after',
      '\nDates are days in UTC; --until ends before the day begins.\n\nExample:\n' +
        '  quorate wallet statement treasury --since 2026-03-01 --until 2026-04-01 --csv > march.csv',
    )
    .action(async (owner: string, options: Options, command: Command) => {
      const context = await selectSynced(contextOf(command));
      const { home, output } = context;
      const address = resolveAddress(context, owner);
      const statement = await statementOf(context, address, options);
      if (!statement.complete)
        output.note(
          `note: the statement begins at ${printable(statement.since)}: ` +
            'this node has no earlier history, but others may',
        );
      output.answer(toJsonValue({ address, ...statement }), () => {
        const rows = rowsOf(statement, setAsideLabel(context.modules));
        if (options.csv) return csvOf([HEAD, ...rows]);
        return table(HEAD, rows, { accountNames: readAccountNames(home) });
      });
    });
}

const HEAD = ['time', 'amount', 'token', 'balance', 'what', 'counterparty', 'reference', 'transaction'];

/** Formats a statement as rows, including the opening and the closing balance of each token. */
function rowsOf({ since, until, tokens, movements }: Statement, asideLabel: string): string[][] {
  const decimals = new Map(tokens.map(token => [token.token, token.decimals]));
  const text = (amount: bigint, token: string): string =>
    (amount < 0n ? '-' : '') + formatAmount(amount < 0n ? -amount : amount, decimals.get(token)!);
  const balanceRows = (at: 'opening' | 'closing', time: string) =>
    tokens.flatMap(({ token, [at]: balance, setAside, staked }) => [
      [time, '', token, text(balance, token), `${at} balance`, '', '', ''],
      ...(setAside[at] === 0n ? [] : [[time, '', token, text(setAside[at], token), asideLabel, '', '', '']]),
      ...(staked[at] === 0n ? [] : [[time, '', token, text(staked[at], token), 'staked', '', '', '']]),
    ]);
  return [
    ...balanceRows('opening', since),
    ...movements.map(({ time, amount, token, balance, what, counterparty, reference, transaction }) => [
      time,
      text(amount, token),
      token,
      text(balance, token),
      what,
      counterparty,
      reference,
      transaction,
    ]),
    ...balanceRows('closing', until),
  ];
}

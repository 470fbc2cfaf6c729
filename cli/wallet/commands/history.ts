import type { Command } from 'commander';
import type { HistoryItem, TransactionJson } from '../../../client/api.ts';
import { mayBeTaken } from '../../../client/idempotency/idempotency.ts';
import { decodeName } from '../../../client/idempotency/name.ts';
import { balanceDirection } from '../../../client/reading/balance-change.ts';
import { lookUpAll } from '../../../client/reading/lookups.ts';
import { parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Context, contextOf } from '../../context.ts';
import { integer, type Period, withPeriodOptions } from '../../input/parse.ts';
import { withNames } from '../../ledger/idempotency.ts';
import { fetchNewestItems } from '../../ledger/newest-items.ts';
import type { Fields } from '../../module-cli.ts';
import { type Display, displayOf, eventDescription, toDisplayValue } from '../../output/display-values.ts';
import { paragraph } from '../../output/help.ts';
import { pairsText, table } from '../../output/layout.ts';
import { readAccountNames, resolveAddress } from '../store.ts';

interface Options extends Period {
  readonly limit: number;
}

export function registerWalletHistory(wallet: Command): void {
  withPeriodOptions(
    wallet
      .command('history <name-or-address>')
      .description('list the transactions of an account, newest first, from a node that keeps the history'),
  )
    .option('--limit <count>', 'number of transactions', integer(1, 1_000_000), 20)
    .addHelpText(
      'after',
      paragraph(
        'The amounts add up to the balance, apart from what the account received at genesis. ' +
          'A node that began from a snapshot does not know earlier payments.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate wallet history alice --limit 100')
    .action(async (owner: string, { limit, ...period }: Options, command: Command) => {
      const context = contextOf(command);
      const { home, output } = context;
      const address = resolveAddress(context, owner);
      const { items, next, oldestHeight } = await fetchNewestItems(
        context,
        'account_getHistory',
        { address, ...period },
        limit,
      );
      const rows = output.json ? [] : await historyRows(items, address, context);
      output.answer({ address, items, next, oldestHeight }, () =>
        rows.length === 0
          ? `no transactions of ${address}`
          : table(['time', 'amount', 'what', 'transaction'], rows, { accountNames: readAccountNames(home) }),
      );
    });
}

async function historyRows(items: readonly HistoryItem[], address: Address, context: Context): Promise<string[][]> {
  const display = displayOf(context);
  const refused = items.filter(item => !item.succeeded);
  const reasons = new Map(
    await lookUpAll(refused, async item => [item, await refusalText(item, context, display)] as const),
  );
  const rows: string[][] = [];
  for (const item of items)
    if (item.succeeded) rows.push(...(await rowsOf(item, address, context, display)));
    else rows.push([item.time, '', reasons.get(item)!, item.transaction]);
  return rows;
}

/** Returns a line for each event of a transaction that concerns the account. The amounts add up to its balance. */
async function rowsOf(
  item: HistoryItem,
  address: Address,
  { modules }: Context,
  display: Display,
): Promise<string[][]> {
  const { time, transaction } = item;
  const events = (await toDisplayValue(item.events, display)) as typeof item.events;
  return withNames(events, item.sender).map(([event, name]) => {
    const sign = balanceDirection(address, event);
    const { amount } = event.attributes;
    const moved = sign === 0 ? '' : `${sign < 0 ? '-' : '+'}${amount}`;
    return [time, moved, eventDescription(event, sign, modules) + forName(name), transaction];
  });
}

const forName = (name: string | null): string => (name === null ? '' : ` for ${name}`);

/** The idempotency name that an operation writes; null if it writes none. */
function nameIn({ kind, payload }: TransactionJson['operations'][number]): string | null {
  const name = kind === put.kind ? parseIdempotencyKey((payload as { readonly key: string }).key) : null;
  return name && decodeName(name);
}

/** Longer fields, such as proofs, mean nothing to people. */
const FIELD_LENGTH_MAX = 100;

/** Describes an operation that the ledger refused. */
async function refusalText(
  { transaction, operation, code }: HistoryItem,
  { rpc }: Context,
  display: Display,
): Promise<string> {
  const known = await rpc.call('tx_get', { id: transaction });
  const sent = known.ok ? known.value.transaction.operations.slice(0, operation + 1) : [];
  const refused = sent.at(-1);
  if (refused === undefined) return `refused: ${code}`;
  const name = sent.map(nameIn).findLast(written => written !== null) ?? null;
  if (mayBeTaken({ code }) && nameIn(refused) !== null) return `not done again: ${name} was done before`;
  const fields = (await toDisplayValue(refused.payload, display, refused.kind)) as Fields;
  const short = Object.entries(fields).filter(
    ([, field]) => typeof field === 'string' && field.length <= FIELD_LENGTH_MAX,
  );
  const what = `${refused.kind} ${pairsText(Object.fromEntries(short))}`;
  return `refused: ${code}: ${what}${forName(name)}`;
}

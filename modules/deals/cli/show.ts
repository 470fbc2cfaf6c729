import type { Command } from 'commander';
import {
  contextOf,
  type Nodes,
  parseHash,
  printable,
  readAccountNames,
  readWallets,
  resolveAddress,
  table,
  writeStateProof,
} from '../../../cli/module.ts';
import type { DealPayment } from '../../../client/api.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { canSettle, dealStatus, dealStatusText } from '../client/status.ts';
import { endedDeals } from '../rules/deal.ts';
import {
  connectLedgers,
  dealsOf,
  dealText,
  fetchDealViews,
  type ListedDeal,
  othersOption,
  paymentAmountText,
  type QueriedLedger,
  reportUnreachable,
} from './ledgers.ts';

export function registerDealShow(deal: Command): void {
  deal
    .command('show <id>')
    .description('show the payments of a deal, what is set aside, and the outcome')
    .addOption(othersOption())
    .addHelpText('after', '\nExample:\n  quorate deal show 5a1c9d44… --other http://127.0.0.1:8401')
    .action(async (id: string, { other }: { other: readonly Nodes[] }, command: Command) => {
      const context = contextOf(command);
      const { home, rpc, output } = context;
      const { answers: views, unreachable } = await fetchDealViews(parseHash(id), [context, ...other]);
      const known = views.find(view => view.state !== null)?.state;
      if (known === undefined && unreachable.length > 0) throw new FaultError(unreachable[0]!);
      // If no ledger knows the deal, report the error of the first one.
      const state = known ?? unwrap(await rpc.call('deal_get', { deal: id }));
      const text = output.json ? '' : await dealText(state.id, views, home);
      output.answer(
        { ...state, ...dealStatus(views), unreachable: reportUnreachable(output, unreachable) },
        () => text,
      );
    });
  deal
    .command('proof <id>')
    .description('write a proof of how a deal ended on this ledger, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate deal proof 5a1c9d44… --out deal.proof')
    .action(async (id: string, { out }: { out: string }, command: Command) => {
      const context = contextOf(command);
      const deal = parseHash(id);
      const { ended } = unwrap(await context.rpc.call('deal_get', { deal }));
      // A proof that the deal has not ended yet could be mistaken for an answer.
      if (ended === null)
        throw new FaultError({
          code: 'DEAL_UNSETTLED',
          message: `the deal ${id} has not ended on this ledger yet`,
          hint: 'see quorate deal show, with --other for each other ledger',
        });
      await writeStateProof(context, out, endedDeals.path(deal));
    });
  deal
    .command('list')
    .description('list the deals of an account: open ones first, then recent ones')
    .option('--account <name-or-address>', 'an account (default: those of all wallets in --home)')
    .addOption(othersOption())
    .addHelpText('after', '\nExample:\n  quorate deal list --account alice --other http://127.0.0.1:8401')
    .action(async (options: ListOptions, command: Command) => {
      const context = contextOf(command);
      const { home, output } = context;
      const accounts =
        options.account === undefined
          ? readWallets(home).wallets.map(wallet => wallet.address)
          : [resolveAddress(context, options.account)];
      const { answers: ledgers, unreachable } = await connectLedgers([context, ...options.other]);
      const deals = (await Promise.all([...new Set(accounts)].map(address => dealsOf(address, ledgers)))).flat();
      const rows = await Promise.all(deals.map(deal => rowOf(deal, ledgers)));
      output.answer({ deals, unreachable: reportUnreachable(output, unreachable) }, () =>
        rows.length === 0
          ? 'no deals'
          : table(['deal', 'state', 'until', 'set aside', 'pays', 'gets', 'with', 'account'], rows, {
              accountNames: readAccountNames(home),
            }),
      );
      for (const text of new Set(deals.filter(canSettle).map(deal => `${deal.id}: ${dealStatusText(deal)}`)))
        output.note(printable(text));
    });
}

interface ListOptions {
  readonly account?: string;
  readonly other: readonly Nodes[];
}

/** Returns the cells of a deal in the list: its state, and what the account has set aside, pays and gets. */
async function rowOf(
  { account, id, outcome, until, allPaymentsKnown, expired, payments }: ListedDeal,
  ledgers: readonly QueriedLedger[],
): Promise<readonly string[]> {
  /** `isAll`: there are no other such payments, so an empty sum is nothing. */
  const sumOf = async (known: readonly DealPayment[], isAll: boolean): Promise<string> =>
    (await Promise.all(known.map(payment => paymentAmountText(payment, ledgers)))).join(' + ') ||
    (isAll ? 'nothing' : 'unknown');
  const outgoing = payments.filter(payment => payment.from === account);
  const incoming = payments.filter(payment => payment.to === account);
  const reserved = outgoing.filter(payment => payment.status === 'setAside');
  const isStatusKnown = outgoing.every(payment => payment.status !== 'unknown');
  const [setAside, pays, gets] = await Promise.all([
    sumOf(reserved, allPaymentsKnown && isStatusKnown),
    sumOf(outgoing, allPaymentsKnown),
    sumOf(incoming, allPaymentsKnown),
  ]);
  const state = outcome ?? (allPaymentsKnown && expired ? 'expired' : 'open');
  const partners = new Set([...outgoing.map(payment => payment.to), ...incoming.map(payment => payment.from)]);
  return [id, state, until ?? '', setAside, pays, gets, [...partners].join(' '), account];
}

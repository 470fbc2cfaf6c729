/**
 * `wallet send`: makes one payment, or those of a CSV file. Each is a transaction of its own, so that a refused payment
 * does not hold up the others. With --offline the payments share as few transactions as possible, because several
 * people may have to sign each one; all payments of one transaction take effect together or not at all.
 */

import { join, parse } from 'node:path';
import { type Command, Option } from 'commander';
import {
  AMOUNT_OPTION,
  buildSigned,
  type ChainInfo,
  type Context,
  contextOf,
  type Display,
  displayOf,
  faultLine,
  onTerminationSignal,
  openSignatory,
  paragraph,
  parseBaseUnits,
  prepareSend,
  printable,
  readAccountNames,
  readWallet,
  refusalOf,
  resolveAddress,
  roundRobinClients,
  type SendOptions,
  saveSigned,
  send,
  senderRefusal,
  table,
  toJsonValue,
  usageError,
  withSendOptions,
  writeSigned,
  writtenText,
} from '../../../cli/module.ts';
import type { FinalReceipt } from '../../../client/api.ts';
import { mayBeTaken } from '../../../client/idempotency/idempotency.ts';
import { readAccount } from '../../../client/reading/account-stream.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { submitUnlessStalled } from '../../../client/transactions/batches.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { asVaultFault, type Signatory } from '../../../client/wallet/signing-key.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { findPaid } from './earlier-payments.ts';
import { requireActivePayee } from './payees.ts';
import { isDue, type Payment, readPayments } from './payment-file.ts';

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

/**
 * Implements `wallet send --file`: checks and lists the payments of `file`, then makes them or writes them to a file to
 * be signed.
 */
async function payBatch(given: Context, file: string, options: Options): Promise<void> {
  const { context, chainInfo } = await prepareSend(given, options);
  const { home, output } = context;
  const { address } = readWallet(home, options.wallet);
  const payments = await readPayments(file, address, context, chainInfo, options);
  const names = output.json ? new Map() : readAccountNames(home);
  if (options.dryRun) output.answer(resultOf(payments), () => listText(payments, names));
  else if (!output.json && payments.some(isDue)) output.note(`${listText(payments, names)}\n`);
  if (options.offline === undefined && payments.some(isDue)) await refuseUnpayable(context, address, payments);
  if (options.dryRun) return;
  if (options.offline !== undefined) return writeOffline(context, chainInfo, options, payments);

  const due = payments.filter(isDue);
  const results =
    due.length === 0
      ? []
      : await pay(context, chainInfo, await openSignatory({ home, output }, options.wallet, options), options, due);
  const byLine = new Map(results.map(result => [result.line, result]));
  const all = payments.map(payment => byLine.get(payment.line) ?? payment);
  output.answer(resultOf(all), () => listText(all, names));
  const unknown = all.filter(payment => isDue(payment) || payment.outcome === 'unknown').length;
  if (unknown > 0)
    throw new FaultError(outcomeUnknown(`the outcome of ${unknown} of ${all.length} payments is not known yet`));
  const refused = all.filter(payment => payment.outcome === 'refused').length;
  if (refused > 0)
    throw new FaultError({
      code: 'PAYMENTS_REFUSED',
      message: `${refused} of ${all.length} payments were refused`,
      hint: 'see the reasons above; running the same command again retries only these payments',
    });
}

const outcomeUnknown = (message: string): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message,
  hint: 'run the same command again: what was paid is not paid again',
});

const resultOf = (payments: readonly Payment[]) => ({
  payments: payments.map(({ operations: _, ...payment }) => toJsonValue(payment)),
  totals: toJsonValue(totalsOf(payments)),
});

interface Total extends Pick<Payment, 'token' | 'decimals' | 'outcome' | 'amount'> {
  readonly payments: number;
}

/** Sums up the payments by token and outcome. */
function totalsOf(payments: readonly Payment[]): readonly Total[] {
  const totals = new Map<string, Total>();
  for (const { token, decimals, outcome, amount } of payments) {
    const total = totals.get(`${token} ${outcome}`) ?? { payments: 0, amount: 0n };
    const sum = { payments: total.payments + 1, amount: total.amount + amount };
    totals.set(`${token} ${outcome}`, { token, decimals, outcome, ...sum });
  }
  return [...totals.values()];
}

function listText(payments: readonly Payment[], accountNames: ReadonlyMap<string, string>): string {
  const rows = payments.map(({ line, amount, decimals, token, name, to, outcome, transaction }) => [
    line,
    formatAmount(amount, decimals),
    token,
    name,
    to,
    wordsOf(outcome),
    transaction ?? '',
  ]);
  const reasons = payments.flatMap(({ line, error }) =>
    error === null ? [] : [printable(`line ${line}: ${error.code}: ${error.message}; ${error.hint}`)],
  );
  const totals = totalsOf(payments).map(total => [
    total.token,
    formatAmount(total.amount, total.decimals),
    total.payments,
    wordsOf(total.outcome),
  ]);
  return [
    table(['line', 'amount', 'token', 'name', 'to', 'outcome', 'transaction'], rows, { accountNames }),
    table(['token', 'total', 'payments', 'outcome'], totals),
    ...(reasons.length === 0 ? [] : [reasons.join('\n')]),
  ].join('\n\n');
}

/**
 * Throws before anything is sent if the account needs several signatures or its balance does not cover all payments.
 */
async function refuseUnpayable({ rpc }: Context, sender: Address, payments: readonly Payment[]): Promise<void> {
  const { threshold, balances: held } = unwrap(await readAccount(rpc, sender));
  const severalKeys = { code: 'WRONG_KEYS', message: `${sender} needs several signatures`, hint: 'use --offline' };
  if (threshold > 1) throw new FaultError(await senderRefusal(rpc, severalKeys, sender));
  const balances = new Map(held.map(balance => [balance.token, BigInt(balance.amount)]));
  const uncovered = totalsOf(payments.filter(isDue)).filter(total => total.amount > (balances.get(total.token) ?? 0n));
  if (uncovered.length === 0) return;
  const text = uncovered.map(({ token, decimals, amount }) => {
    const balance = formatAmount(balances.get(token) ?? 0n, decimals);
    return `${formatAmount(amount, decimals)} ${token} are to be paid, and the account has ${balance}`;
  });
  throw new FaultError({
    code: 'INSUFFICIENT_BALANCE',
    message: `nothing was paid: ${text.join('; ')}`,
    hint: 'add funds to the account, or remove payments from the file',
  });
}

/** Sends the payments and returns them with their outcome. They all have names, so no attempt has to be kept. */
async function pay(
  context: Context,
  chainInfo: ChainInfo,
  wallet: Signatory,
  options: Options,
  due: readonly Payment[],
): Promise<readonly Payment[]> {
  const { output } = context;
  const sent = new Map<string, Payment>();
  async function* signed() {
    for (const payment of due) {
      const transaction = await buildSigned(wallet, chainInfo, options, payment.operations).then(ok, asVaultFault);
      // What has been sent must still be reported. The other payments stay due.
      if (!transaction.ok) return output.warn(faultLine(transaction.error));
      sent.set(transaction.value.id, payment);
      yield transaction.value;
    }
  }
  const outcomes = new Map<string, Result<FinalReceipt, Fault>>();
  const showProgress = output.progress('Payments', due.length);
  const release = onTerminationSignal(() => output.fault(outcomeUnknown('interrupted while payments were being sent')));
  await submitUnlessStalled(roundRobinClients(context), signed(), options.timeout, {
    onOutcome({ id }, outcome) {
      outcomes.set(id, outcome);
      showProgress(outcomes.size);
    },
  }).finally(release);
  const display = displayOf(context);
  const results: Payment[] = [];
  for (const [transaction, payment] of sent)
    results.push({
      ...payment,
      transaction,
      ...(await outcomeOf(payment, outcomes.get(transaction), context, display)),
    });
  return results;
}

async function outcomeOf(
  payment: Payment,
  outcome: Result<FinalReceipt, Fault> | undefined,
  context: Context,
  display: Display,
): Promise<Partial<Payment>> {
  if (outcome === undefined) return { outcome: 'unknown' };
  if (!outcome.ok) {
    const { error } = outcome;
    return error.code === 'OUTCOME_UNKNOWN' ? { outcome: 'unknown' } : { outcome: 'refused', error };
  }
  if (outcome.value.succeeded) return { outcome: 'paid' };
  // A payment under this name was recorded first: by another sender, or by an earlier run that did not learn its
  // outcome.
  const [completed] = mayBeTaken(outcome.value) ? await findPaid(context.rpc, [payment]) : [];
  if (completed?.ok && completed.value !== null)
    return { outcome: 'paidBefore', transaction: completed.value.transaction };
  if (completed?.ok === false)
    return completed.error.code === 'NAME_TAKEN'
      ? { outcome: 'refused', error: completed.error }
      : { outcome: 'unknown' };
  return { outcome: 'refused', error: await refusalOf(outcome.value, payment.operations, context, display) };
}

/** Divides the payments into as few transactions as possible. */
function inTransactions(payments: readonly Payment[], operationsMax: number): Payment[][] {
  const parts: Payment[][] = [];
  let free = 0;
  for (const payment of payments) {
    if (payment.operations.length > free) {
      parts.push([]);
      free = operationsMax;
    }
    parts.at(-1)!.push(payment);
    free -= payment.operations.length;
  }
  return parts;
}

/**
 * Signs the payments and writes them to a file, or to several numbered files if one transaction cannot hold them all.
 */
async function writeOffline(
  { home, output }: Context,
  chainInfo: ChainInfo,
  options: Options,
  payments: readonly Payment[],
): Promise<void> {
  const target = options.offline!;
  const due = payments.filter(isDue);
  if (due.length === 0) return output.answer({ ...resultOf(payments), files: [] }, () => 'all were paid before');
  const parts = inTransactions(due, chainInfo.limits.operationsMax);
  if (target === true && parts.length > 1)
    throw usageError(
      `the payments take ${parts.length} transactions, but stdout can take only one`,
      'give a file name to --offline',
    );
  const wallet = await openSignatory({ home, output }, options.wallet, options);
  const signed: IdentifiedTransaction[] = [];
  for (const part of parts) {
    const operations = part.flatMap(payment => payment.operations);
    signed.push(await buildSigned(wallet, chainInfo, options, operations));
  }
  if (target === true) return writeSigned(output, signed[0]!, chainInfo.genesisId, target);
  const { offlineTransactionsMax, windowMs } = chainInfo.limits;
  if (signed.length > offlineTransactionsMax && signed[0]!.body.validUntil > chainInfo.now() + windowMs)
    output.note(
      `note: the ledger accepts only ${offlineTransactionsMax} of these ${signed.length} files before they expire; ` +
        'then run the same command again for the rest',
    );
  const { dir, name, ext } = parse(target);
  const files = signed.map((transaction, i) =>
    saveSigned(transaction, chainInfo.genesisId, parts.length === 1 ? target : join(dir, `${name}-${i + 1}${ext}`)),
  );
  output.answer({ ...resultOf(payments), files }, () => files.map(writtenText).join('\n'));
}

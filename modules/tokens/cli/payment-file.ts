/** Reads files of payments. All lines are checked before anything is paid, and all errors are reported at once. */

import {
  badCsv,
  type ChainInfo,
  type Context,
  halfWidth,
  isChecked,
  isWithoutNode,
  numberReader,
  parseBaseUnits,
  parseOnceName,
  printable,
  readLossyText,
  readTable,
  resolveAddress,
  type SendOptions,
  type TableFormat,
  usageError,
} from '../../../cli/module.ts';
import { once, onceKey } from '../../../client/idempotency/idempotency.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Fault, FaultError, ok, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { findPaid, findRepeated, plainNumber } from './earlier-payments.ts';
import { inactivePayees } from './payees.ts';

export interface Payment {
  /** Line in the file, from 1. */
  readonly line: number;
  readonly to: Address;
  readonly amount: bigint;
  readonly token: string;
  readonly decimals: number;
  readonly name: string;
  readonly outcome: 'toPay' | 'paid' | 'paidBefore' | 'refused' | 'unknown';
  readonly transaction: string | null;
  /** Why the payment was refused; null if it was not. */
  readonly error: Fault | null;
  /** The operations that make the payment unique under its name, followed by the transfer. */
  readonly operations: readonly Operation[];
}

/** An error in one line of the file. */
type LineError = Fault & { readonly line: number };

const PAYMENTS: TableFormat<'to' | 'amount' | 'token' | 'name'> = {
  columns: ['to', 'amount', 'token', 'name'],
  isEntry: ({ to, amount, name }) => to + name !== '' && /^\D*\d[\d.,\s'’]*(E[+-]?\d+|\D*)$/i.test(halfWidth(amount)),
};

export const isDue = ({ outcome }: Payment): boolean => outcome === 'toPay';

/** Returns the result of `read`. If it fails, records the error for this line and returns null. */
type Check = <T>(line: number, read: () => T | Promise<T>) => Promise<T | null>;

const recordErrors =
  (errors: LineError[]): Check =>
  async (line, read) => {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof FaultError) || isUnanswered(error)) throw error;
      const { code, message, hint } = error;
      errors.push({ line, code, message, hint });
      return null;
    }
  };

/**
 * Reads the payments of a file. If there is a node, asks it which of them were made before, and marks these, and
 * whether the payees of the others can spend the money. Throws BAD_CSV and PAYMENTS_WRONG.
 */
export async function readPayments(
  file: string,
  sender: Address,
  context: Context,
  chainInfo: ChainInfo,
  options: SendOptions,
): Promise<readonly Payment[]> {
  const { output, rpc } = context;
  const errors: LineError[] = [];
  const check = recordErrors(errors);
  const read = await parsePayments(file, sender, context, chainInfo, check);
  const payments = await markCompleted(context, sender, read, options, check);
  if (isChecked(options)) {
    const due = payments.filter(isDue);
    const faults = await inactivePayees(
      rpc,
      due.map(payment => payment.to),
    );
    for (const { line, to } of due) if (faults.has(to)) errors.push({ line, ...faults.get(to)! });
  }
  if (errors.length === 0) return payments;
  errors.sort((a, b) => a.line - b.line);
  for (const { line, code, message, hint } of errors)
    output.note(printable(`line ${line}: ${code}: ${message}; ${hint}`));
  throw new FaultError({
    code: 'PAYMENTS_WRONG',
    message: `nothing was paid: ${errors.length} ${errors.length === 1 ? 'error' : 'errors'} in ${file}`,
    hint: 'correct the lines listed above, and run the same command again',
    data: { lines: errors },
  });
}

/** Returns the payments whose lines are correct. Each field is checked, even if another one of its line is wrong. */
async function parsePayments(
  file: string,
  sender: Address,
  context: Context,
  chainInfo: ChainInfo,
  check: Check,
): Promise<readonly Payment[]> {
  const decimals = new Map<string, Promise<number>>();
  const decimalsOf = (token: string): Promise<number> => decimals.getOrInsertComputed(token, chainInfo.decimalsOf);
  /** The line that first used each idempotency key. Two spellings of a name have the same key. */
  const linesByKey = new Map<string, number>();
  const payments: Payment[] = [];
  const { rows, separator } = readTable(readLossyText(file), PAYMENTS);
  const readAmount = numberReader(
    rows.map(row => row.amount),
    separator,
  );
  if (rows.length === 0)
    throw badCsv('the file has no payment', 'write each payment on a line below the names of the columns');
  for (const { line, to: payee, amount: text, token: symbol, name } of rows) {
    const token = halfWidth(symbol);
    const to = await check(line, () => resolveAddress(context, payee));
    const amount = await check(line, () => {
      // With a fourth decimal, 1.2340 cannot mean 1234, and tokens with three decimals need a way to write it.
      const plain = unwrap(readAmount(text)).replace(/(?<=\.\d{3})0+$/, '');
      return parseBaseUnits(plain, token, decimalsOf);
    });
    const uniqueName = await check(line, () => {
      const key = onceKey(sender, parseOnceName(name));
      const earlier = linesByKey.get(key);
      if (earlier !== undefined)
        throw usageError(`line ${earlier} has the name ${name}, too`, 'give each payment its own name');
      linesByKey.set(key, line);
      return name;
    });
    if (to === null || amount === null || uniqueName === null) continue;
    const paying = operationOf(transfer, { token, to, amount });
    // A number is also recorded as a spreadsheet saves it, so that the ledger refuses that spelling, too.
    const names = new Set([plainNumber(name) ?? name, name]);
    const operations = [...[...names].map(each => once(sender, each, [paying])), paying];
    const payment = { line, to, amount, token, decimals: await decimalsOf(token), name, operations };
    payments.push({ ...payment, outcome: 'toPay', transaction: null, error: null });
  }
  return payments;
}

/** Marks the payments that were made before, and reports those that may have been. */
async function markCompleted(
  context: Context,
  sender: Address,
  rows: readonly Payment[],
  options: SendOptions,
  check: Check,
): Promise<readonly Payment[]> {
  const hasNode = !isWithoutNode(options);
  const paid = hasNode ? await findPaid(context.rpc, rows) : rows.map(() => ok(null));
  const due = rows.filter((_, i) => paid[i]!.ok && paid[i]!.value === null);
  const repeated = await findRepeated(context, sender, { rows, due }, { hasNode, isAnyway: options.anyway === true });
  return Promise.all(
    rows.map(async (payment, i): Promise<Payment> => {
      const completed = await check(payment.line, () => unwrap(repeated.get(payment) ?? paid[i]!));
      return completed === null ? payment : { ...payment, outcome: 'paidBefore', transaction: completed.transaction };
    }),
  );
}

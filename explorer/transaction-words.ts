/** Describes transactions and their operations, in the words that the modules declare. */

import type { KnownTransaction, Receipt, TransactionJson } from '../client/api.ts';
import { wordsOf } from '../client/text/enum-words.ts';
import type { Fact, Row } from './components.ts';
import { type Html, html, type Part } from './html.ts';
import { accountLink, detailsLink, short, timeElement } from './links.ts';
import type { Modules, Operation, OperationContext, OperationDescription } from './module-pages.ts';
import type { Names } from './names.ts';
import { capitalize } from './text.ts';

/**
 * Null if no module describes the operation, or if the node could not decode its payload. Any other payload has the
 * shape of its module's schema, because the API returns no other under the same kind.
 */
function descriptionOf({ kind, payload }: Operation, modules: Modules): OperationDescription<unknown> | null {
  const found =
    modules.find(({ operations = {} }) => Object.hasOwn(operations, kind))?.operations?.[kind] ??
    modules.flatMap(({ describe }) => describe?.(kind) ?? [])[0];
  return found === undefined || payload === null ? null : (found as OperationDescription<unknown>);
}

/** Describes an operation in one line. */
export const operationWords = (
  operation: Operation,
  names: Names,
  modules: Modules,
  receipt: Receipt | null = null,
): Html => descriptionOf(operation, modules)?.words(operation.payload, names, receipt) ?? html`${operation.kind}`;

const referenceIn = (operation: Operation, modules: Modules): Html | null =>
  descriptionOf(operation, modules)?.reference?.(operation.payload) ?? null;

/** What an operation is for: the last reference before it. Null if there is none. */
export function referenceOf(operations: readonly Operation[], operation: Operation, modules: Modules): Html | null {
  const naming = operations.slice(0, operations.indexOf(operation)).findLast(earlier => referenceIn(earlier, modules));
  return naming === undefined ? null : referenceIn(naming, modules);
}

interface Circumstances {
  /** Without it, the words say only what was asked for. */
  readonly receipt?: Receipt | null;
  readonly viewedAccount?: string | null | undefined;
}

/**
 * Describes a transaction in one line: its first operation that is not auxiliary, and what it is for. On the page of
 * the account `viewedAccount`, if that is not the sender, this is the first operation that concerns the account: a
 * payroll consists of many payments.
 */
export function transactionWords(
  { sender, operations }: TransactionJson,
  names: Names,
  modules: Modules,
  { receipt = null, viewedAccount = null }: Circumstances = {},
): Html {
  const actions = operations.filter(operation => !descriptionOf(operation, modules)?.isAuxiliary?.(operation.payload));
  const own =
    viewedAccount === null || viewedAccount === sender
      ? []
      : actions.filter(({ payload }) => JSON.stringify(payload).includes(viewedAccount));
  const shown = own.length > 0 ? own : actions;
  const first = shown.find(action => descriptionOf(action, modules)?.isProminent) ?? shown[0] ?? operations.at(-1);
  if (first === undefined) return html`Nothing`;
  const reference = referenceOf(operations, first, modules);
  const more = shown.length > 1 ? ` and ${shown.length - 1} more` : null;
  return html`${operationWords(first, names, modules, receipt)}${reference && html` for ${reference}`}${more}`;
}

/** The reference that was already used, if a transaction was refused for that reason. What it does was done before. */
export function usedReference({ transaction, receipt }: KnownTransaction, modules: Modules): Html | null {
  const refused = receipt && transaction.operations[receipt.operation];
  const isDuplicate = refused && descriptionOf(refused, modules)?.duplicateCode === receipt.code;
  return isDuplicate ? referenceIn(refused, modules) : null;
}

/** Characters shown of an operation as it was sent. The rest is only useful to programs. */
const SENT_LENGTH_MAX = 20_000;

export interface OperationDetail {
  /** What the one-line description leaves out. */
  readonly facts: readonly Fact[];
  /** The payload as it was sent, cut to a maximum length unless `isWhole`. */
  readonly sent: string;
  readonly isWhole: boolean;
}

export async function detailOf(
  operation: Operation,
  context: OperationContext,
  modules: Modules,
): Promise<OperationDetail> {
  const { payload } = operation;
  const description = descriptionOf(operation, modules);
  const text = description?.sent?.(payload) ?? JSON.stringify(payload, null, 2);
  return {
    facts: description === null ? fieldsOf(payload) : ((await description.facts?.(payload, context)) ?? []),
    sent: text.slice(0, SENT_LENGTH_MAX),
    isWhole: text.length <= SENT_LENGTH_MAX,
  };
}

/** Characters shown of each field of an operation that has no description. */
const FIELD_LENGTH_MAX = 300;

const fieldsOf = (payload: unknown): readonly Fact[] =>
  Object.entries(typeof payload === 'object' ? (payload ?? {}) : { payload }).map(([name, value]) => [
    capitalize(wordsOf(name)),
    value === null ? null : short(typeof value === 'string' ? value : JSON.stringify(value), FIELD_LENGTH_MAX),
  ]);

/**
 * A transaction in a list. On the page of an account, `viewedAccount` is its address, and `sum` is what the transaction
 * changed in its balances.
 */
export function transactionRow(
  known: KnownTransaction,
  names: Names,
  modules: Modules,
  viewedAccount: string | null = null,
  sum: Part = null,
): Row {
  const { time, status } = known;
  const row = transactionInBlock(known, names, modules, viewedAccount);
  const about = [time === null || status === 'final' ? null : 'not final yet', ...row.about];
  return { ...row, when: time === null ? 'pending' : timeElement(time), about, sum };
}

/** An entry of a history. It keeps its place in the list even if its transaction is not among the `fetched` ones. */
export function listedTransactionRow(
  { transaction: id, time }: { readonly transaction: string; readonly time: string },
  fetched: readonly KnownTransaction[],
  names: Names,
  modules: Modules,
  viewedAccount: string | null = null,
  sum: Part = null,
): Row {
  const known = fetched.find(({ transaction }) => transaction.id === id);
  if (known !== undefined) return transactionRow(known, names, modules, viewedAccount, sum);
  return { when: timeElement(time), what: 'A transaction that could not be read', about: [detailsLink(id)], sum };
}

const REASON_LENGTH_MAX = 100;

/** A transaction in the list of its block, without the time and the height that all of them share. */
export function transactionInBlock(
  known: KnownTransaction,
  names: Names,
  modules: Modules,
  viewedAccount: string | null = null,
): Row {
  const { transaction, receipt } = known;
  const words = transactionWords(transaction, names, modules, { receipt, viewedAccount });
  const isRefused = receipt !== null && !receipt.succeeded;
  return {
    what: usedReference(known, modules)
      ? ['Duplicate, not repeated: ', words]
      : [isRefused ? html`<span class="fault">Refused:</span> ` : null, words],
    about: [
      receipt?.reason === undefined ? null : `reason: “${short(receipt.reason, REASON_LENGTH_MAX)}”`,
      ...modules.map(({ remark }) => (receipt && remark?.(receipt, transaction)) ?? null),
      transaction.sender === viewedAccount ? null : html`by ${accountLink(names, transaction.sender)}`,
      detailsLink(transaction.id),
    ],
  };
}

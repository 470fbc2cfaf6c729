/**
 * Finds the payments of a file that were made before: under their name, by a colleague, or under a name that a
 * spreadsheet or a person has rewritten. The ledger compares names letter by letter, so it would pay such a row again.
 */

import { type Context, halfWidth, isShortenedNumber, readWallets } from '../../../cli/module.ts';
import {
  findCompleted,
  type IdempotencyKey,
  idempotencyKeysIn,
  onceKey,
} from '../../../client/idempotency/idempotency.ts';
import { decodeName } from '../../../client/idempotency/name.ts';
import { eachPage } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { idempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { toHex } from '../../../ledger/types/bytes.ts';
import { type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';

interface Row {
  readonly line: number;
  readonly name: string;
  /** The idempotency keys, and then the transfer. */
  readonly operations: readonly Operation[];
}

/** A row was paid before, by `transaction` if the node knows it; or is due (null); or must not be paid as it is. */
type Verdict = Result<{ readonly transaction: string | null } | null, Fault>;

/** Returns whether each row was paid under one of its own keys. */
export async function findPaid(rpc: Rpc, rows: readonly Row[]): Promise<Verdict[]> {
  const keys = rows.map(({ operations }) => idempotencyKeysIn(operations));
  const results = (await findCompleted(rpc, keys.flat())).values();
  return keys.map(own => {
    const found = own.map(() => results.next().value!);
    return found.find(result => result.ok && result.value !== null) ?? found.find(result => !result.ok) ?? ok(null);
  });
}

/** A row that is due, and the digest of its transfer. */
interface Due<R> {
  readonly row: R;
  readonly digest: string;
}

const CHECK_HINT = 'if this is another payment, give it another name';

/**
 * Returns a verdict for those of the `due` rows that the ledger would pay, although they were or may have been paid.
 * With `isAnyway`, mere suspicions are left out. `rows` are all rows of the file.
 */
export async function findRepeated<R extends Row>(
  context: Context,
  sender: Address,
  { rows, due }: { readonly rows: readonly R[]; readonly due: readonly R[] },
  { hasNode, isAnyway }: { readonly hasNode: boolean; readonly isAnyway: boolean },
): Promise<ReadonlyMap<R, Verdict>> {
  const { rpc } = context;
  const verdicts = new Map<R, Verdict>();
  const refuse = (row: R, code: string, message: string, hint: string): void => {
    if (!verdicts.has(row)) verdicts.set(row, { ok: false, error: { code, message, hint } });
  };
  const suspect = (row: R, code: string, message: string, hint: string): void => {
    if (!isAnyway) refuse(row, code, message, `${hint}; ${CHECK_HINT}, or add --anyway`);
  };
  const keyOf = ({ operations }: R): IdempotencyKey => idempotencyKeysIn(operations).at(-1)!;
  const digestOf = (row: R): string => toHex(keyOf(row).value);
  const groups = Map.groupBy(
    due.map((row): Due<R> => ({ row, digest: digestOf(row) })),
    ({ row, digest }) => indexOf(row.name, digest),
  );
  /** The due rows whose name is the same number, or that make the same payment under a name that looks alike. */
  const alike = (name: string, digest: string): Due<R>[] =>
    (groups.get(indexOf(name, digest)) ?? []).filter(
      other => isSameNumber(name, other.row.name) || (other.digest === digest && looksAlike(name, other.row.name)),
    );

  const isDue = new Set(due);
  for (const other of rows) {
    const { line, name } = other;
    for (const { row } of alike(name, digestOf(other))) {
      // Of two rows that are due, the first is paid.
      if (isDue.has(other) && line >= row.line) continue;
      if (isSameNumber(row.name, name))
        refuse(row, 'NAME_SIMILAR', `line ${line} has the same number, ${name}`, `delete one line; ${CHECK_HINT}`);
      else suspect(row, 'NAME_SIMILAR', `line ${line} has the same payment as ${name}`, 'delete one line');
    }
  }
  for (const row of due.filter(({ name }) => isShortenedNumber(name)))
    suspect(row, 'NAME_SHORTENED', `a spreadsheet has shortened the name to ${row.name}`, 'enter it again, as text');
  if (!hasNode || due.length === 0) return verdicts;

  const inFile = new Set(rows.map(row => keyOf(row).key));
  const respelt = new Map<R, IdempotencyKey>();
  for await (const earlier of keysOf(rpc, sender)) {
    if (inFile.has(earlier.key)) continue;
    const digest = toHex(earlier.value);
    for (const { row, digest: own } of alike(earlier.name, digest))
      if (!isSameNumber(row.name, earlier.name))
        suspect(row, 'NAME_SIMILAR', `the same payment was made as ${earlier.name}`, 'restore that name');
      else if (own === digest) respelt.set(row, earlier);
      else refuse(row, 'NAME_TAKEN', `the same number, ${earlier.name}, was used for something else`, CHECK_HINT);
  }
  const completed = await findCompleted(rpc, [...respelt.values()]);
  for (const [i, row] of [...respelt.keys()].entries()) verdicts.set(row, completed[i]!);
  if (isAnyway) return verdicts;

  const open = due.filter(row => !verdicts.has(row));
  for (const colleague of await payingColleagues(context, sender)) {
    const keys = open.map(row => ({ ...keyOf(row), key: onceKey(colleague, row.name) }));
    for (const [i, found] of (await findCompleted(rpc, keys)).entries())
      if ((found.ok || found.error.code !== 'NAME_TAKEN') && unwrap(found) !== null)
        suspect(
          open[i]!,
          'PAID_BY_OTHER',
          `${colleague} has made this payment`,
          'use that account, or delete the line',
        );
  }
  return verdicts;
}

/** The idempotency keys that an account has written. */
async function* keysOf(rpc: Rpc, sender: Address): AsyncGenerator<IdempotencyKey> {
  const prefix = idempotencyKey(sender, '');
  for await (const page of eachPage(rpc, 'kv_list', { prefix }))
    for (const { key, value } of page)
      yield { name: decodeName(key.slice(prefix.length)), key, value: decodeResponseBase64(value) };
}

const isSameNumber = (one: string, other: string): boolean =>
  plainNumber(one) !== null && plainNumber(one) === plainNumber(other);

/** Whole numbers are compared whatever they pay, and other names only if they pay the same. */
const indexOf = (name: string, digest: string): string =>
  plainNumber(name) === null ? `${digest} ${groupOf(name)}` : groupOf(name);

/** A member with more accounts has registered its customers, who do not share files of payments. */
const COLLEAGUES_MAX = 100;

/** The other accounts in this home and of the sender's member that have ever used a name. */
async function payingColleagues({ home, rpc }: Context, sender: Address): Promise<readonly Address[]> {
  const { member } = unwrap(await rpc.call('account_get', { address: sender, limit: 1 }));
  const page =
    member === null ? null : unwrap(await rpc.call('member_listAccounts', { member, limit: COLLEAGUES_MAX }));
  const accounts = [...readWallets(home).wallets, ...(page?.next === null ? page.items : [])];
  const others = new Set(accounts.map(({ address }) => address as Address));
  others.delete(sender);
  const firstKeys = await rpc.callMany(
    'kv_list',
    [...others].map(account => ({ prefix: idempotencyKey(account, ''), limit: 1 })),
  );
  return [...others].filter((_, i) => unwrap(firstKeys[i]!).items.length > 0);
}

/** Returns a whole number as a spreadsheet saves it, such as `12` for `0012`; null for any other name. */
export const plainNumber = (name: string): string | null =>
  /^'?\+?0*(\d+?)(?:[.,]00?)?$/.exec(halfWidth(name))?.[1] ?? null;

/** The words and numbers of a name, without capitals, accents, punctuation and leading zeros. */
function partsOf(name: string): string[] {
  const plain = name
    .normalize('NFKD')
    .replace(/[\u0300-\u036f]/g, '')
    .toLowerCase();
  return plain.match(/[\p{L}\p{M}]+|\p{N}+/gu)?.map(part => part.replace(/^0+(?=\d)/, '')) ?? [name];
}

const MONTHS = ['jan', 'feb', 'mar|mrz', 'apr', 'may|mai', 'jun', 'jul', 'aug', 'sep', 'oct|okt', 'nov', 'dec|dez'].map(
  starts => new RegExp(`^(${starts})`),
);

/** The day, month and year of the century in a name that a spreadsheet may take for a date; null for any other. */
function dateNumbers(name: string): number[] | null {
  const numbers = partsOf(name).map(part =>
    /^(19|20)?\d\d?$/.test(part) ? Number(part) % 100 : MONTHS.findIndex(month => month.test(part)) + 1 || Number.NaN,
  );
  return numbers.length >= 2 && numbers.length <= 3 && !numbers.includes(Number.NaN) ? numbers : null;
}

const formatOf = (date: string): string =>
  date
    .replace(/\d{4}/g, 'Y')
    .replace(/\d+/g, 'N')
    .replace(/(?![YN]\b)\p{L}+/gu, 'M');

/** A spreadsheet changes the format and the order, and adds a missing day or year. */
function isSameDate(one: string, other: string): boolean {
  const first = dateNumbers(one);
  const second = dateNumbers(other);
  if (first === null || second === null) return false;
  if (formatOf(one) === formatOf(other)) return first.join() === second.join();
  const [fewer, more] = first.length < second.length ? [first, second] : [second, first];
  const countIn = (numbers: number[], wanted: number): number => numbers.filter(number => number === wanted).length;
  return fewer.every(number => countIn(fewer, number) <= countIn(more, number));
}

/** Spreadsheets keep 15 digits of a number, and no zeros at the end of its decimals. */
const DIGITS_KEPT = 15;

function savedNumber(name: string): string {
  const whole = plainNumber(name);
  if (whole !== null) return whole.slice(0, DIGITS_KEPT).padEnd(whole.length, '0');
  return name.replace(/^(\d+[.,]\d*[1-9])0+$/, '$1');
}

const looseName = (name: string): string => partsOf(plainNumber(name) ?? name).join(' ');

/** Whether one name may be the other, rewritten. */
export const looksAlike = (one: string, other: string): boolean =>
  looseName(one) === looseName(other) ||
  looseName(savedNumber(one)) === looseName(other) ||
  looseName(one) === looseName(savedNumber(other)) ||
  isSameDate(one, other);

/** Names that look alike have the same group, so that a long list needs no comparison of each with each. */
export const groupOf = (name: string): string =>
  plainNumber(name) === null && dateNumbers(savedNumber(name)) !== null ? 'date' : looseName(savedNumber(name));

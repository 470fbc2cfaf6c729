/**
 * Compares a file of stock with what its member has admitted. The ledger is the only witness: the file may have been
 * extended, sorted or saved in another form since, and sent with another wallet.
 */
import { usageError } from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { fetchEntries } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { payloadsOf } from '../../../client/transactions/transaction.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId, TransactionId } from '../../../ledger/types/ids.ts';
import { supplyHint } from '../capture/hints.ts';
import { type Amount, admit, isAdmission, type OpeningStock } from '../rules/admit.ts';
import { admitters } from '../rules/custody/claims.ts';
import { addDecimals, formatDecimal, parseDecimal } from '../rules/epcis/decimal.ts';
import { readId } from '../rules/epcis/epc-id.ts';
import { items, lots } from '../rules/items/item.ts';

export interface EarlierStock {
  /** The admissions that stand, by the canonical id of each item and lot of the file that has some. */
  readonly admissions: ReadonlyMap<string, readonly TransactionId[]>;
  /** How many transactions have admitted any of it, including those that were retracted. */
  readonly transactionCount: number;
}

const canonical = (id: string): string => readId(id, 'ids').uri;

/** Two pallets may be alike, but more often a line was pasted again. Throws USAGE. */
export function checkNoLineTwice({ ids, amounts }: OpeningStock): void {
  const seen = new Set<string>();
  for (const line of [...ids.map(canonical), ...amounts.map(amount => `${totalText([amount])} of ${amount.lot}`)]) {
    if (seen.has(line)) throw usageError(`two lines have ${line}`, 'delete one, or write the sum of a lot in one line');
    seen.add(line);
  }
}

/** `onProgress` is told how many of the ids that the ledger knows have been looked up. */
export async function fetchEarlierStock(
  rpc: Rpc,
  member: MemberId | null,
  { ids, amounts }: OpeningStock,
  onProgress: (done: number, total: number) => void,
): Promise<EarlierStock> {
  const itemAdmitters = await fetchEntries(rpc, admitters, ids.map(canonical));
  const knownLots = await fetchEntries(rpc, lots, [...new Set(amounts.map(({ lot }) => lot))]);
  const known = [...itemAdmitters, ...knownLots].filter(([, entry]) => entry !== null).map(([id]) => id);
  const admissions = new Map<string, readonly TransactionId[]>();
  const transactions = new Set<string>();
  for (const [i, epc] of known.entries()) {
    const events = unwrap(await everyItem(rpc, 'supply_getEvents', { epc }));
    const own = events.filter(event => event.type === 'OpeningStock' && event.member === member);
    for (const { transaction } of own) transactions.add(transaction);
    const standing = own.filter(({ voidedBy }) => voidedBy === null).map(event => event.transaction as TransactionId);
    if (standing.length > 0) admissions.set(epc, standing);
    onProgress(i + 1, known.length);
  }
  return { admissions, transactionCount: transactions.size };
}

/**
 * Returns the stock without the lines that were admitted before. Throws LOT_ADMITTED if the file says something else of
 * a lot: that may be a correction, or further stock.
 */
export async function withoutAdmitted(rpc: Rpc, stock: OpeningStock, earlier: EarlierStock): Promise<OpeningStock> {
  const isAdmitted = (id: string): boolean => earlier.admissions.has(canonical(id));
  await checkLotsOfItems(rpc, stock.ids.filter(isAdmitted));
  const linesByLot = Map.groupBy(stock.amounts, ({ lot }) => lot);
  const transactions = new Set([...linesByLot.keys()].flatMap(lot => earlier.admissions.get(lot) ?? []));
  const admitted: Amount[] = [];
  for (const transaction of transactions) admitted.push(...(await fetchAmounts(rpc, transaction)));
  const admittedByLot = Map.groupBy(admitted, ({ lot }) => canonical(lot));
  const amounts = [...linesByLot].flatMap(([lot, lines]) => {
    const before = admittedByLot.get(lot) ?? [];
    const added = addedLines(lines, before);
    if (added !== null) return added;
    const by = earlier.admissions.get(lot)!.join(' and ');
    throw lotAdmitted(
      `${lot} has ${totalText(lines)} in the file, but transaction ${by} admitted ${totalText(before)}`,
    );
  });
  return { ...stock, ids: stock.ids.filter(id => !isAdmitted(id)), amounts };
}

/** For a file that is to add to the lots that were admitted. Throws LOT_ADMITTED if it has other stock, too. */
export function checkNotExtended({ ids, amounts }: OpeningStock, { admissions }: EarlierStock): void {
  const old = amounts.find(({ lot }) => admissions.has(lot));
  const all = [...ids.map(canonical), ...amounts.map(({ lot }) => lot)];
  if (old !== undefined && all.some(id => !admissions.has(id)))
    throw lotAdmitted(
      `${old.lot} was admitted before, and the file has other stock, too`,
      'without --once, only the new lines are admitted; put further stock of admitted lots into a file of its own',
    );
}

const lotAdmitted = (message: string, hint = supplyHint('LOT_ADMITTED')): FaultError =>
  new FaultError({ code: 'LOT_ADMITTED', message: `nothing was admitted: ${message}`, hint });

async function fetchAmounts(rpc: Rpc, transaction: TransactionId): Promise<readonly Amount[]> {
  const found = await fetchTransaction(rpc, transaction);
  if (!found.ok && ['NOT_FOUND', 'PRUNED'].includes(found.error.code))
    throw lotAdmitted(
      `transaction ${transaction} admitted some of these lots, and this node no longer has it to compare the amounts`,
      'name a node that keeps all blocks with --rpc, or leave out the lots that were admitted',
    );
  const admissions = unwrap(found).body.operations.filter(isAdmission);
  const asAdmit = admissions.map(operation => ({ ...operation, kind: admit.kind }));
  return payloadsOf(admit, asAdmit).flatMap(({ amounts }) => amounts);
}

/** The sum for each unit, in one spelling. */
const totalText = (amounts: readonly Amount[]): string =>
  [...Map.groupBy(amounts, ({ unit }) => unit ?? 'pieces')]
    .map(([unit, same]) => {
      const sum = same.map(({ quantity }) => parseDecimal(quantity)!).reduce(addDecimals);
      return `${formatDecimal(sum)} ${unit}`;
    })
    .sort()
    .join(' and ');

/** The lines of one lot beyond those that were admitted; null if the file has other lines in place of some. */
function addedLines(lines: readonly Amount[], admitted: readonly Amount[]): readonly Amount[] | null {
  if (totalText(lines) === totalText(admitted)) return [];
  const textOf = (amount: Amount): string => totalText([amount]);
  const before = new Set(admitted.map(textOf));
  const added = lines.filter(line => !before.has(textOf(line)));
  return added.length === 0 || lines.length - added.length === before.size ? added : null;
}

/** Recalls find an item by its lot, so a corrected one must not pass for a repeated line. */
async function checkLotsOfItems(rpc: Rpc, admitted: readonly string[]): Promise<void> {
  const labelled = admitted.map(id => readId(id, 'ids')).filter(({ lot }) => lot !== null);
  const recorded = await fetchEntries(
    rpc,
    items,
    labelled.map(({ uri }) => uri),
  );
  const changed = labelled.find(({ uri, lot }) => recorded.get(uri)?.lot !== lot);
  if (changed !== undefined)
    throw new FaultError({
      code: 'ALREADY_COMMISSIONED',
      message: `nothing was admitted: ${changed.uri} was admitted before, but not in the lot ${changed.lot}`,
      hint: 'retract that admission first: quorate supply item shows its transaction',
    });
}

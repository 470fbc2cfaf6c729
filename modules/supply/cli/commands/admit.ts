import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  isWithoutNode,
  numberReader,
  type Prepared,
  paragraph,
  parseTimeOption,
  prepareSend,
  readGenesis,
  readLossyText,
  readTable,
  resolveAddress,
  type SendOptions,
  sendPrepared,
  type TableFormat,
  usageError,
  withSendOptions,
} from '../../../../cli/module.ts';
import { operationOf, payloadsOf } from '../../../../client/transactions/transaction.ts';
import { LOTS_ADMITTED_ONCE } from '../../../../ledger/rules-version.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { supplyHint } from '../../capture/hints.ts';
import { isMistakenUnit, unitHint } from '../../client/units.ts';
import { parseScannedId } from '../../queries/barcode.ts';
import { admit, admitMore, type OpeningStock } from '../../rules/admit.ts';
import { parseDecimal } from '../../rules/epcis/decimal.ts';
import { classUriOf, type Id } from '../../rules/epcis/epc-id.ts';
import { checkNoLineTwice, checkNotExtended, fetchEarlierStock, withoutAdmitted } from '../earlier-stock.ts';

interface AdmitOptions extends SendOptions {
  readonly since: string;
}

/** The ledger accepts at most this many items, and as many lots, in one operation. */
const LINES_MAX = 1_000;
/** Fewer are looked up within a moment. */
const PROGRESS_IDS_MIN = 100;
const UNIT = /^[A-Z0-9]{2,3}$/;

export function registerAdmit(supply: Command): void {
  withSendOptions(
    supply
      .command('admit <file>')
      .description(
        'admit stock from before the ledger; each line of the file is an item, or a lot with an amount and a unit',
      ),
  )
    .requiredOption('--since <time>', 'when you received it, such as 2026-01-01; earlier events are refused')
    .requiredOption('--wallet <name>', 'an account with the role commission, of the member that holds it')
    .addHelpText(
      'after',
      paragraph(
        'The file has up to 1,000 lines, as CSV or with spaces between the fields. A header may name the columns ' +
          'id, amount and unit. Units are those of UN/ECE Recommendation 20; an amount without one is in pieces.',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply admit stock.csv --since 2026-01-01 --wallet org0\n\n' +
        'Lines that your member has admitted before are left out. ' +
        'To add further stock of such lots, put it into a file of its own, and give that a name with --once.',
    )
    .action((file: string, options: AdmitOptions, command: Command) => admitFile(file, options, contextOf(command)));
}

async function admitFile(file: string, options: AdmitOptions, given: Context): Promise<void> {
  const heldSince = parseTimeOption('--since', options.since);
  const stock = payloadsOf(admit, [parseStock(readLossyText(file), heldSince)])[0]!;
  checkNoLineTwice(stock);
  const prepared = await prepareSend(given, options);
  if (isWithoutNode(options)) {
    if (stock.amounts.length > 0 && readGenesis(options.genesis!).rulesVersion < LOTS_ADMITTED_ONCE)
      throw new FaultError({
        code: 'NODE_NEEDED_FOR_LOTS',
        message: `the network began before version ${LOTS_ADMITTED_ONCE} of the rules, so only a node can tell which lots were admitted before`,
        hint: 'leave out --genesis: with --offline alone, the command asks a node, and still writes a file to sign',
      });
    given.output.note('note: without a node, the file is not compared with what was admitted before');
    return sendStock(prepared, options, { operation: admit, stock, name: 'stock-' });
  }
  const { context, chainInfo } = prepared;
  const { rpc, output } = context;
  const member = await chainInfo.memberOf(resolveAddress(context, options.wallet));
  let showDone: ((done: number) => void) | undefined;
  const earlier = await fetchEarlierStock(rpc, member, stock, (done, total) => {
    if (total >= PROGRESS_IDS_MIN) showDone ??= output.progress('Ids', total);
    showDone?.(done);
  });
  if (options.once !== undefined) checkNotExtended(stock, earlier);
  const left = options.once === undefined ? await withoutAdmitted(rpc, stock, earlier) : stock;
  const transactions = [...new Set([...earlier.admissions.values()].flat())];
  const skipped = lineCount(stock) - lineCount(left);
  if (lineCount(left) === 0) return reportDone(context, transactions);
  if (skipped > 0) output.note(`note: ${skipped} of ${lineCount(stock)} lines were admitted before, and are left out`);
  const addedTo = new Set(left.amounts.map(({ lot }) => lot).filter(lot => earlier.admissions.has(lot)));
  if (addedTo.size > 0) output.note(`note: this adds to ${addedTo.size} of the lots that were admitted before`);
  const { rulesVersion } = unwrap(await rpc.call('chain_getStatus', {}));
  return sendStock(prepared, options, {
    operation: addedTo.size > 0 && rulesVersion >= LOTS_ADMITTED_ONCE ? admitMore : admit,
    stock: left,
    // After a retraction, the same lines take effect again.
    name: earlier.transactionCount === 0 ? 'stock-' : `stock-${earlier.transactionCount}-`,
  });
}

const lineCount = ({ ids, amounts }: OpeningStock): number => ids.length + amounts.length;

interface Admission {
  readonly operation: typeof admit;
  readonly stock: OpeningStock;
  /** Begins the name under which it takes effect once. */
  readonly name: string;
}

const sendStock = (prepared: Prepared, options: AdmitOptions, { operation, stock, name }: Admission): Promise<void> =>
  sendPrepared(prepared, options, async () => ({
    operations: [operationOf(operation, stock)],
    withoutTimestamps: [operationOf(admit, { ...stock, heldSince: 0 })],
    oncePrefix: name,
  }));

async function reportDone({ rpc, output }: Context, transactions: readonly TransactionId[]): Promise<void> {
  const { finalityDepth } = unwrap(await rpc.call('chain_getStatus', {}));
  const id = transactions.length === 1 ? transactions[0]! : null;
  output.note(`this was already done by transaction ${transactions.join(' and ')}; nothing was done again`);
  output.answer({ id, status: 'final', finalityDepth, succeeded: true, transactions }, () => 'all lines are admitted');
}

/**
 * Returns the URI of an item with the lot from its label. The id of an item has no lot, but a recall of the lot can
 * only find the item by it.
 */
const withLot = ({ uri, lot }: Id): string => (lot === null ? uri : lot + uri.slice(classUriOf(uri).length));

/** Every id is a URI, or has the digits of a GS1 key, which a spreadsheet may have shortened to 9.52E+12. */
const ID = /^\s*\S+:\S|\d{8}|\dE\+\d/i;
const STOCK: TableFormat<'id' | 'amount' | 'unit'> = {
  columns: ['id', 'amount', 'unit'],
  isEntry: ({ id }) => ID.test(id),
  isHeaderOptional: true,
};
const LOT_FORM = 'write only the id of an item, and a lot as: (01)09521002002010(10)J-30 12.5 LTR';
const AMOUNT_FORM = 'write 12.5 with a point, 1500 without a separator, and the unit in the next field';

/** Puts tabs between the fields of a file that has only spaces there. A title keeps its spaces. */
const withTabs = (text: string): string =>
  /[,;\t]/.test(text)
    ? text
    : text.replace(/.+/g, line => (ID.test(line) || /\bid\b/i.test(line) ? line.trim().replace(/\s+/g, '\t') : line));

/**
 * Parses lines of stock: an id, and for a lot also its amount and unit, as CSV or separated by spaces. A header
 * may name these columns.
 */
export function parseStock(text: string, heldSince: number): Operation {
  const ids: string[] = [];
  const amounts: { lot: string; quantity: string; unit: string | null }[] = [];
  const { rows, separator } = readTable(withTabs(text), STOCK);
  const readAmount = numberReader(
    rows.map(row => row.amount),
    separator,
  );
  for (const { line, id: epc, amount, unit } of rows) {
    const wrong = (what: string, hint = LOT_FORM) => usageError(`line ${line}: ${what}`, hint);
    if (epc === '') throw wrong('the id is missing');
    // In a label, spaces do not count, so that an amount behind a space would become a part of the id.
    if (/\s/.test(epc))
      throw wrong(`${epc} has a space`, 'write ids without spaces, and semicolons between all fields');
    const id = parseScannedId(epc);
    if (!id.ok) {
      const { code, concerns } = id.error;
      throw new FaultError({ code, message: `line ${line}: ${concerns}`, hint: supplyHint(code) });
    }
    const { level, uri } = id.value;
    if (level === 'instance' && amount === '') {
      ids.push(withLot(id.value));
      continue;
    }
    if (level !== 'lot') throw wrong(`${epc} is not ${amount === '' ? 'an item' : 'a lot'}`);
    if (amount === '') throw wrong('the lot has no amount');
    const quantity = readAmount(amount);
    if (!quantity.ok) throw wrong(quantity.error.message, quantity.error.hint);
    if (parseDecimal(quantity.value) === null) throw wrong(`${amount} is not a valid amount`, AMOUNT_FORM);
    // Behind a comma, digits are more likely the rest of an amount such as 12,50 or 1,500 than a unit.
    if (/^\d+$/.test(unit)) throw wrong(`${amount},${unit} is not a valid amount`, AMOUNT_FORM);
    if (unit !== '' && (!UNIT.test(unit) || isMistakenUnit(unit)))
      throw wrong(`${unit} is not a valid unit`, unitHint(unit));
    amounts.push({ lot: uri, quantity: quantity.value, unit: unit === '' ? null : unit });
  }
  const count = ids.length + amounts.length;
  if (count === 0) throw usageError('the file has 0 lines with stock', LOT_FORM);
  if (count > LINES_MAX)
    throw usageError(`the file has ${count} lines with stock`, `it can have up to ${LINES_MAX}: divide it`);
  return operationOf(admit, { heldSince, ids, amounts });
}

/** Reads and writes CSV (RFC 4180) as spreadsheets save and open it. */
import { CsvError, type Info, type Options, parse } from 'csv-parse/sync';
import { stringify } from 'csv-stringify/sync';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import { printable } from '../output/layout.ts';

/**
 * Formats rows as CSV. Fields can contain text from other members, none of which a spreadsheet may run as a formula.
 */
export const csvOf = (rows: readonly (readonly string[])[]): string =>
  stringify(
    rows.map(row => row.map(defuse)),
    { quoted_match: ';', eof: false },
  );

/**
 * Where a formula could begin. A spreadsheet that splits only at semicolons ignores our quotation marks, so a cell can
 * also begin behind a semicolon, which the library's `escape_formulas` misses. East Asian versions accept the
 * full-width signs.
 */
const FORMULA = /(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g;

function defuse(text: string): string {
  if (/^-\d+(\.\d+)?$/.test(text)) return text;
  // No tab or line break is left that could begin a cell.
  return printable(text).replace(FORMULA, "$1'");
}

type Entry<Column extends string> = Readonly<Record<Column, string>>;

export interface TableFormat<Column extends string> {
  /** In lower case. */
  readonly columns: readonly Column[];
  /** Whether a row looks like an entry, even a mistyped one. Such a row is never taken for a title or a total. */
  readonly isEntry: (row: Entry<Column>) => boolean;
  /** Whether a plain list is allowed, too: it has no header and the columns in this order, and may lack the last ones. */
  readonly isHeaderOptional?: true;
}

interface Table<Column extends string> {
  readonly rows: readonly (Entry<Column> & { readonly line: number })[];
  readonly separator: string;
  /** The fields of all columns as they are written: the header, if there is one, and then each of `rows`. */
  readonly cells: readonly (readonly string[])[];
}

interface Row {
  /** Line at which the row begins, from 1. A quoted field can span several lines. */
  readonly line: number;
  /** Without surrounding spaces. */
  readonly fields: readonly string[];
}

/** The row that names the columns, and the separator with which it does. */
interface Header extends Row {
  readonly separator: string;
}

/** In countries with a decimal comma, spreadsheets separate fields by semicolon or tab. */
const SEPARATORS = [',', ';', '\t'];
/** Excel's way to name the separator, in the first line. */
const SEPARATOR_LINE = /^"?sep=(.)"?[,;\t ]*$/i;
/** What surrounds a table that was copied from Markdown. */
const CODE_FENCE = /^```\w*\s*$/;
const TOTAL = /^((sub|grand) ?)?(totals?|sum|summe|gesamt|totale|totaal|合計|合计):?$/i;
/** The header is looked for within so many rows. Otherwise a long file would be parsed once for each separator. */
const TOP_ROWS_MAX = 100;
/** Titles need not be valid CSV. Entries must: a stray quotation mark could swallow the lines below it. */
const LENIENT: Options = { relax_quotes: true, skip_records_with_error: true };

/**
 * Reads the columns of a format from a CSV file. The header is the row that names them, in any order; what stands above
 * it is a title. Other columns are ignored. Throws BAD_CSV.
 */
export function readTable<Column extends string>(saved: string, format: TableFormat<Column>): Table<Column> {
  checkIsText(saved);
  const { columns } = format;
  const { lines, separators } = splitLines(saved);
  const header = findHeader(lines.join('\n'), separators, columns);
  const separator = header?.separator ?? separators[0]!;
  const title = lines.slice(0, (header?.line ?? 1) - 1);
  // Empty lines in place of the title keep the numbers of the others.
  const text = '\n'.repeat(title.length) + lines.slice(title.length).join('\n');
  const all = readRows(text, { delimiter: separator, rtrim: true });
  const names = columnNames(header, all[0], format);
  // Files that were joined repeat their header.
  const rows = all.filter(row => header === undefined || namesIn(row).join() !== namesIn(header).join());
  const entryOf = ({ line, fields }: Row) => ({ ...byColumn(fields, names, columns), line });
  const stray = topRows(title.join('\n'), separator).map(entryOf).find(format.isEntry);
  if (stray !== undefined)
    throw badCsv(
      `line ${title.length + 1}: the names of the columns stand below line ${stray.line}, which looks like an entry`,
      'move them above all entries',
    );
  for (const row of rows) checkRow(row, names, format);
  if (rows[0] !== undefined && !format.isEntry(entryOf(rows[0]))) checkFirstRow(rows[0], header, columns);
  const cells = (header === undefined ? rows : [header, ...rows]).map(({ fields }) => fields);
  return { rows: rows.map(entryOf), separator, cells };
}

function checkIsText(saved: string): void {
  if (saved.startsWith('PK\x03\x04')) throw badCsv('the file is a workbook or another ZIP archive', SAVE_AS_UTF8);
  if (saved.slice(0, 2).includes('\0'))
    throw badCsv('the file looks like UTF-16 without a byte order mark', SAVE_AS_UTF8);
}

/**
 * Returns the lines of a file, of which those that are no CSV become empty, and the separators that it may have, in the
 * order in which they first occur.
 */
function splitLines(saved: string): { lines: readonly string[]; separators: readonly string[] } {
  const lines = saved.split(/\r\n?|\n/).map(line => (CODE_FENCE.test(line) ? '' : line));
  const declared = SEPARATOR_LINE.exec(lines[0]!)?.[1];
  if (declared !== undefined) return { lines: lines.with(0, ''), separators: [declared] };
  const present = SEPARATORS.filter(separator => saved.includes(separator));
  present.sort((a, b) => saved.indexOf(a) - saved.indexOf(b));
  return { lines, separators: present.length > 0 ? present : [','] };
}

/** Finds the first of the rows that name the most columns, if any row names one. */
function findHeader(text: string, separators: readonly string[], columns: readonly string[]): Header | undefined {
  const countNamed = (row: Row): number => columns.filter(column => namesIn(row).includes(column)).length;
  return separators
    .flatMap(separator => topRows(text, separator).map(row => ({ ...row, separator })))
    .filter(row => countNamed(row) > 0)
    .sort((a, b) => countNamed(b) - countNamed(a) || a.line - b.line)[0];
}

const topRows = (text: string, separator: string): Row[] =>
  readRows(text, { delimiter: separator, to: TOP_ROWS_MAX, ...LENIENT });

const namesIn = ({ fields }: Row): string[] => fields.map(field => halfWidth(field).toLowerCase());

/** Converts the full-width letters, digits and signs that East Asian keyboards type to ASCII. */
export const halfWidth = (text: string): string => text.replace(/[！-～]+/g, wide => wide.normalize('NFKC'));

const byColumn = <Column extends string>(
  fields: readonly string[],
  names: readonly string[],
  columns: readonly Column[],
): Entry<Column> =>
  Object.fromEntries(columns.map(column => [column, fields[names.indexOf(column)] ?? ''])) as Entry<Column>;

/** Returns the names of all columns of the file, in lower case. `first` is its first row. */
function columnNames<Column extends string>(
  header: Row | undefined,
  first: Row | undefined,
  { columns, isHeaderOptional }: TableFormat<Column>,
): readonly string[] {
  if (header === undefined && isHeaderOptional) return columns;
  const names = header === undefined ? [] : namesIn(header);
  const repeated = columns.filter(column => names.indexOf(column) !== names.lastIndexOf(column));
  if (repeated.length > 0)
    throw badCsv(
      `the file has more than one column ${repeated.join(', ')}`,
      'keep the right one, and rename the others',
    );
  const missing = columns.filter(column => !names.includes(column));
  if (missing.length === 0) return names;
  const named = names.slice(0, names.findLastIndex(name => name !== '') + 1);
  if (isHeaderOptional && named.every((name, i) => name === columns[i])) return named;
  throw badCsv(
    first === undefined
      ? 'the file is empty'
      : `the file has no column ${missing.join(', ')}: line ${first.line} has ${shown(first)}`,
    headerHint(columns),
  );
}

const headerHint = (columns: readonly string[]): string =>
  `name the columns in a line above the entries: ${columns.join(',')}`;

/** Explains a first row that does not look like an entry, unless it may be a mistyped one. */
function checkFirstRow(row: Row, header: Row | undefined, columns: readonly string[]): void {
  if (header === undefined)
    throw badCsv(`line ${row.line}: ${shown(row)} is neither an entry nor the header`, headerHint(columns));
  if (!/\p{Nd}/u.test(row.fields.join('')))
    throw badCsv(
      `line ${row.line} looks like a row of units or a second header, not an entry: ${shown(row)}`,
      'delete the line, or complete it',
    );
}

const SAVE_AS_UTF8 = 'save the file as CSV in UTF-8';
const SHOWN_LENGTH_MAX = 200;

const shown = ({ fields }: Row): string => fields.join(' | ').slice(0, SHOWN_LENGTH_MAX);

function checkRow<Column extends string>(
  row: Row,
  names: readonly string[],
  { columns, isEntry }: TableFormat<Column>,
): void {
  const { line, fields } = row;
  const label = fields.findIndex(field => field !== '');
  if (TOTAL.test(fields[label]!) && !isEntry(byColumn(fields.with(label, ''), names, columns)))
    throw badCsv(`line ${line} is a row of totals, not an entry: ${shown(row)}`, 'delete the line');
  // A separator within an amount, such as 12,50 without quotation marks, would change the amount.
  if (fields.slice(names.length).some(text => text !== ''))
    throw badCsv(
      `line ${line} has more fields than there are columns: ${shown(row)}`,
      `the columns are ${names.join(', ')}; name any others in a header line, ` +
        'and put a field that contains the separator in quotation marks',
    );
  // The file does not say which code page it has. With a wrong guess a payment would get another name, and be made
  // again.
  const misread = fields.find((field, i) => field.includes('\ufffd') && columns.includes(names[i] as Column));
  if (misread !== undefined) throw badCsv(`line ${line}: ${misread} has a character that is not UTF-8`, SAVE_AS_UTF8);
}

/** Parses CSV whose lines end with line feeds, and skips empty rows. */
function readRows(text: string, given: Options): Row[] {
  const options = { ...given, record_delimiter: '\n', relax_column_count: true, skip_empty_lines: true, ltrim: true };
  const rows: Row[] = [];
  const addRow = (record: string[], { lines }: Info): null => {
    const line = lines - (record.join('').match(/\n/g)?.length ?? 0);
    // Exports with columns of a fixed width fill them with NUL.
    const fields = record.map(text => text.replace(/(?<!\0)\0+$/, '').trim());
    if (fields.some(field => field !== '')) rows.push({ line, fields });
    return null;
  };
  try {
    parse(text, { ...options, on_record: addRow });
    return rows;
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    // The parser notices an open quotation mark only in a later line.
    const last = rows.at(-1);
    const done = last === undefined ? 0 : last.line + last.fields.join('').split('\n').length - 1;
    const lines = text.split('\n');
    const at = lines.findIndex((line, i) => i >= done && line.includes('"'));
    throw badCsv(
      `line ${at + 1}: a quotation mark is misplaced or not closed: ${lines[at]?.slice(0, SHOWN_LENGTH_MAX)}`,
      'put the whole field in quotation marks, and double those within it: "5"" disk"',
    );
  }
}

export const badCsv = (message: string, hint: string): FaultError => new FaultError({ code: 'BAD_CSV', message, hint });

/** Whether a spreadsheet has cut a long number down to its first digits, as in `4.71E+11`. */
export const isShortenedNumber = (cell: string): boolean => /^\d[.,]?\d*E\+\d+$/i.test(cell);

const NUMBER_MISTAKES: readonly { pattern: RegExp; cause: string; hint: string }[] = [
  {
    // A spreadsheet saves what it shows, which is 1.23E+03 for 1234.56.
    pattern: /^\d[\d.,]*E[+-]?\d+$/i,
    cause: 'is in exponent notation, which may have dropped digits',
    hint: 'format the column as a number with all its decimals, and save the file again',
  },
  {
    pattern: /^[\p{L}\p{Sc}]+\.?\s*\d[\d.,\s'’]*$|^\d[\d.,\s'’]*[\p{L}\p{Sc}%]+$/u,
    cause: 'has a currency, a unit or a word beside the number',
    hint: 'write only the number in this column',
  },
  {
    pattern: /^#\p{L}|^#+$/u,
    cause: 'is an error of the spreadsheet, not a number',
    hint: 'correct the cell, and save the file again',
  },
];

/**
 * Returns a function that converts the numbers of a file, which are `texts`, to plain ones with a decimal point. They
 * may look as spreadsheets save them, such as `1.250,50` or `1 250,50`. It returns the fault AMOUNT_INVALID if the text
 * can mean two numbers, such as `1.250`, or has an exponent or a unit, and any other text as it is.
 *
 * With commas between fields, a point is the decimal point unless another number shows a decimal comma: some
 * spreadsheets write `"12,50"` into such files, and 1250 as `1.250`.
 */
export function numberReader(texts: readonly string[], separator: string): (text: string) => Result<string, Fault> {
  const withPoint = (text: string) => numberIn(halfWidth(text), '.', ',');
  const withComma = (text: string) => numberIn(halfWidth(text), ',', '.');
  const hasCommas = separator !== ',' || texts.some(text => withPoint(text) === null && withComma(text) !== null);
  return written => {
    const text = halfWidth(written);
    const mistake = NUMBER_MISTAKES.find(({ pattern }) => pattern.test(text));
    if (mistake !== undefined)
      return err({ code: 'AMOUNT_INVALID', message: `${written} ${mistake.cause}`, hint: mistake.hint });
    const point = withPoint(text);
    const comma = hasCommas || text.includes(',') ? withComma(text) : null;
    if (point === null || comma === null || point === comma) return ok(point ?? comma ?? text);
    const decimal = text.replace(',', '.');
    return err({
      code: 'AMOUNT_INVALID',
      message: `${text} can mean two amounts`,
      hint:
        `write ${text.replace(/[.,]/, '')} or ` +
        `${decimal.endsWith('0') ? decimal.replace(/\.?0+$/, '') : `${decimal}0`}`,
    });
  };
}

/**
 * Reads a number with this decimal mark, and with `group`, spaces or apostrophes between thousands, or as in India:
 * `12,34,567`.
 */
function numberIn(text: string, mark: string, group: string): string | null {
  const whole = `0|[1-9]\\d*|[1-9]\\d{0,2}([${group}\\s'’])(?:\\d{2,3}\\2)*\\d{3}`;
  const found = new RegExp(`^(${whole})(?:[${mark}](\\d+))?$`).exec(text);
  if (found === null) return null;
  const digits = found[1]!.replace(/\D/g, '');
  return found[3] === undefined ? digits : `${digits}.${found[3]}`;
}

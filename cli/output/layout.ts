/** Lays out text for people as tables and name-value pairs, without characters that could deceive them. */
import { eastAsianWidth } from 'get-east-asian-width';

interface TableOptions {
  /** Local names of accounts, by address. */
  readonly accountNames?: ReadonlyMap<string, string>;
  /** Width of the terminal; undefined if the table is written elsewhere. */
  readonly columns?: number | undefined;
}

/**
 * Formats a table without borders, columns two spaces apart.
 *
 * On a terminal the table fits the width of the screen, unless a single cell is wider: cells that do not fit into the
 * line of their row move below it. Accounts appear by their local names, and addresses within a longer text are
 * shortened. An address that fills a cell stays complete, so that it can be copied. When the output is piped, nothing
 * is shortened or moved.
 */
export function table(
  head: readonly string[],
  rows: readonly (readonly unknown[])[],
  { accountNames = new Map(), columns = process.stdout.columns }: TableOptions = {},
): string {
  const cells = [head, ...rows].map(row => row.map(cell => printable(String(cell))));
  // Some terminals do not report their width.
  if (!columns) return grid(cells).join('\n');
  const shown = cells.map(row => row.map(cell => shortenAddresses(cell, accountNames)));
  /** The maximum width of a cell in each column. */
  const widthsMax: number[] = [];
  for (let i = 0, left = columns; i < head.length; i++) {
    widthsMax.push(left);
    const widths = shown.map(row => widthOf(row[i]!)).filter(width => width <= left);
    left -= GAP.length + widths.reduce((widest, width) => Math.max(widest, width), 0);
  }
  const fittingCells = shown.map(row => {
    const end = row.findIndex((cell, i) => widthOf(cell) > widthsMax[i]!);
    return end < 0 ? row : row.slice(0, end);
  });
  const lines = grid(fittingCells.map(row => head.map((_, i) => row[i] ?? '')));
  return shown
    .flatMap((row, at) => {
      const { length } = fittingCells[at]!;
      return length === 0
        ? [row[0], ...overflowLines(row.slice(1), columns)]
        : [lines[at], ...overflowLines(row.slice(length), columns)];
    })
    .join('\n');
}

const GAP = '  ';

/** Puts the cells on indented lines, as many on each as fit. */
function overflowLines(cells: readonly string[], columns: number): string[] {
  const lines: string[] = [];
  for (const cell of cells.filter(cell => cell !== '')) {
    const joined = `${lines.at(-1)}${GAP}${cell}`;
    if (lines.length > 0 && widthOf(joined) <= columns) lines[lines.length - 1] = joined;
    else lines.push(GAP + cell);
  }
  return lines;
}

/**
 * Replaces addresses with their local names, or else with their two ends. Nobody can search long enough for a key whose
 * address has the same ends.
 */
const shortenAddresses = (cell: string, names: ReadonlyMap<string, string>): string =>
  cell.replaceAll(
    ADDRESS,
    address => names.get(address) ?? (address === cell ? address : `${address.slice(0, 12)}…${address.slice(-8)}`),
  );

const ADDRESS = /\bqr1[0-9a-z]{61}\b/g;

/** The width of a text in terminal columns: two for East Asian characters and emoji, and none for combining accents. */
const widthOf = (text: string): number =>
  [...text.replace(/\p{M}/gu, '')].reduce((width, character) => width + eastAsianWidth(character.codePointAt(0)!), 0);

/** Aligns the cells of each column. Returns one line for each row. */
function grid(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) for (const [i, cell] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, widthOf(cell));
  return rows.map(row =>
    row
      .map((cell, i) => cell + ' '.repeat(widths[i]! - widthOf(cell)))
      .join(GAP)
      .trimEnd(),
  );
}

/** Formats names and values, one pair on a line, with the values aligned. */
export function fieldTable(pairs: readonly (readonly [name: string, value: unknown])[]): string {
  const width = Math.max(...pairs.map(([name]) => name.length));
  return pairs.map(([name, value]) => `${name.padEnd(width)}  ${printable(String(value))}`).join('\n');
}

/** Formats names and values on one line, as `token=QRT amount=1`. */
export const pairsText = (pairs: object): string =>
  Object.entries(pairs)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');

/** Characters that could move the cursor, fake a new line, or make two names look the same. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;

/** Makes a text one line that cannot control a terminal. */
export const printable = (text: string): string => text.replace(UNPRINTABLE, '�');

/** Like {@link printable}, but keeps line feeds. */
export const printableLines = (text: string): string =>
  text.replace(UNPRINTABLE, found => (found === '\n' ? found : '�'));

/** Escapes such characters in JSON, which keeps its value. `JSON.stringify` escapes only those below U+0020. */
export const printableJson = (json: string): string =>
  json.replace(UNPRINTABLE, found => (found === '\n' ? found : found.split('').map(jsonEscape).join('')));

const jsonEscape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

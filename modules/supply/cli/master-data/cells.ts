/** Reads the cells of attributes, so that a table gives the same values however a spreadsheet has saved it. */
import { halfWidth, numberReader } from '../../../../cli/module.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parseTime } from '../../../../ledger/types/timestamp.ts';
import { CBV_ATTRIBUTES } from '../../queries/master-data/vocabularies.ts';

/** Returns the value of a cell that is not empty. */
export type CellReader = (cell: string) => Result<string, Pick<Fault, 'message' | 'hint'>>;

const SPREADSHEET_ERROR = /^#(?:[A-Z/0]+[!?]|N\/A|#+)$/;
/** What a spreadsheet makes of a code that it takes for a number. */
const FORMATTED_NUMBER = /^\d(?:[.,]\d+)?E[+-]\d+$|^\d+[.,]0+$|^\d{1,3}(?:[.,]\d{3})+$/i;
const UNIT = / ?\p{L}+$/u;

const readText: CellReader = cell => {
  if (SPREADSHEET_ERROR.test(cell))
    return err({ message: `${cell} is an error of the spreadsheet`, hint: 'correct the cell, or empty it' });
  if (/[^\P{Cc}\t\n]/u.test(cell))
    return err({ message: `${JSON.stringify(cell)} has a control character`, hint: 'remove it' });
  // Text from web pages has no-break spaces.
  return ok(cell.normalize('NFC').replace(/[\u00a0\u202f]/g, ' '));
};

const readCode: CellReader = cell =>
  FORMATTED_NUMBER.test(cell)
    ? err({ message: `${cell} is a code that was saved as a number`, hint: 'format the column as text' })
    : readText(halfWidth(cell));

const readDate: CellReader = cell => {
  const text = halfWidth(cell);
  return parseTime(text.includes('T') ? text : `${text}T00:00:00Z`) === null
    ? err({ message: `${cell} is not a date in the order of year, month and day`, hint: 'write it like 2026-12-31' })
    : ok(text);
};

const readDegrees: CellReader = cell => {
  const text = halfWidth(cell).replace(',', '.');
  return /^-?\d+(?:\.\d+)?$/.test(text) && Math.abs(Number(text)) <= 180
    ? ok(text)
    : err({ message: `${cell} is not a number of degrees`, hint: 'write it like -45.885' });
};

function weightReader(cells: readonly string[], separator: string): CellReader {
  const numberIn = (cell: string): string => halfWidth(cell).replace(UNIT, '').trim();
  const readNumber = numberReader(cells.map(numberIn), separator);
  return cell => {
    const number = readNumber(numberIn(cell));
    if (!number.ok) return number;
    if (!/^\d+(?:\.\d+)?$/.test(number.value))
      return err({ message: `${cell} is not a weight`, hint: 'write it like 2.5 or 2.5 KGM' });
    return ok(`${number.value} ${UNIT.exec(halfWidth(cell))?.[0].trim() ?? ''}`.trimEnd());
  };
}

/** `cells` are all of the column, and `separator` is that of the file: both tell which mark begins the decimals. */
export function cellReader(attribute: string, cells: readonly string[], separator: string): CellReader {
  const name = attribute.startsWith(CBV_ATTRIBUTES) ? attribute.slice(CBV_ATTRIBUTES.length) : '';
  if (/^(?:drained|gross|net)Weight$/.test(name)) return weightReader(cells, separator);
  if (/^(?:bestBefore|firstFreeze|harvestEnd|harvestStart|itemExpiration|sellBy)Date$/.test(name)) return readDate;
  if (name === 'latitude' || name === 'longitude') return readDegrees;
  return /^(?:postalCode|site|additionalTradeItemI(?:D|dentification))$/.test(name) ? readCode : readText;
}

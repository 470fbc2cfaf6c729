/** Reads master data from a spreadsheet: a row for each id, and a column for each attribute. */

import { badCsv, halfWidth, isShortenedNumber, numberReader, readTable } from '../../../../cli/module.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parseTime } from '../../../../ledger/types/timestamp.ts';
import { supplyHint } from '../../capture/hints.ts';
import { attributeNamed } from '../../capture/master-data/attributes.ts';
import { parseScannedId } from '../../queries/barcode.ts';
import { CBV_ATTRIBUTES, mergedById, VOCABULARY_TYPES } from '../../queries/master-data/vocabularies.ts';
import { CANONICAL_DOMAIN, type Id } from '../../rules/epcis/epc-id.ts';
import type { VocabularyElement } from '../../rules/master-data/describe.ts';

/** The words of the column `type`, with their vocabulary, and the key that mere digits are, with its length. */
const TYPES = new Map([
  ['product', { vocabulary: 'EPCClass', ai: '01', digits: 14 }],
  ['place', { vocabulary: 'BusinessLocation', ai: '414', digits: 13 }],
  ['party', { vocabulary: 'SourceDest', ai: '417', digits: 13 }],
]);
const NO_ATTRIBUTES = ['id', 'type', 'parent'];
/** Every id is a URI, or has the digits of a GS1 key, which a spreadsheet may have shortened to 9.52E+12. */
const ID = /^\S+:\S|\d{8}|\dE\+\d/i;
/** Of a GTIN-8. One in ten shorter numbers, such as those of articles, would pass the test of the check digit. */
const DIGITS_MIN = 8;

/** Labels and spreadsheets group digits, and the latter may add decimals. */
function plainId(cell: string): string {
  const text = halfWidth(cell);
  const [, digits] = /^([\d\s]+|\d{1,3}(?:[.,'’]\d{3})+)(?:[.,]00?)?$/.exec(text) ?? [];
  return digits?.replace(/\D/g, '') ?? text;
}

function idIn(cell: string, type: string, line: number): Id {
  const text = plainId(cell);
  if (text === '') throw badCsv(`line ${line}: the id is missing`, 'give a GTIN, a GLN or a URI');
  if (isShortenedNumber(text))
    throw badCsv(
      `line ${line}: a spreadsheet has shortened the id to ${text}`,
      'format the column as text, and enter the ids again',
    );
  const key = /^\d+$/.test(text) ? TYPES.get(type) : undefined;
  // Spreadsheets drop leading zeros, so fewer than 13 digits can be a GLN, too.
  if (/^\d{9,13}$/.test(text) && key === undefined)
    throw badCsv(`line ${line}: ${text} may be a GTIN or a GLN`, 'add a column type, with product, place or party');
  const id = parseScannedId(
    key && text.length >= DIGITS_MIN ? `${CANONICAL_DOMAIN}${key.ai}/${text.padStart(key.digits, '0')}` : text,
  );
  if (id.ok) return id.value;
  const { code } = id.error;
  throw new FaultError({ code, message: `line ${line}: ${text} is not a valid id`, hint: supplyHint(code) });
}

function vocabulariesOf({ ai }: Id, type: string): readonly string[] {
  const known = TYPES.get(type) ?? [...TYPES.values()].find(each => each.ai === ai);
  return known === undefined ? [] : [VOCABULARY_TYPES + known.vocabulary];
}

/** Returns the value of a cell that is not empty: the same one, however a spreadsheet has saved it. */
type CellReader = (cell: string) => Result<string, Pick<Fault, 'message' | 'hint'>>;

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
function cellReader(attribute: string, cells: readonly string[], separator: string): CellReader {
  const name = attribute.startsWith(CBV_ATTRIBUTES) ? attribute.slice(CBV_ATTRIBUTES.length) : '';
  if (/^(?:drained|gross|net)Weight$/.test(name)) return weightReader(cells, separator);
  if (/^(?:bestBefore|firstFreeze|harvestEnd|harvestStart|itemExpiration|sellBy)Date$/.test(name)) return readDate;
  if (name === 'latitude' || name === 'longitude') return readDegrees;
  return /^(?:postalCode|site|additionalTradeItemI(?:D|dentification))$/.test(name) ? readCode : readText;
}

/** Throws BAD_CSV, BAD_ID or BAD_CHECK_DIGIT. An empty cell says nothing. */
export function parseMasterData(text: string): readonly VocabularyElement[] {
  const { rows, cells, separator } = readTable(text, {
    columns: ['id', 'name'],
    isEntry: ({ id }) => ID.test(plainId(id)),
  });
  const [header = [], ...body] = cells;
  const columns = header.map(name => halfWidth(name).toLowerCase());
  const repeated = NO_ATTRIBUTES.find(column => columns.indexOf(column) !== columns.lastIndexOf(column));
  if (repeated !== undefined) throw badCsv(`the file has more than one column ${repeated}`, 'keep the right one');
  const attributeIds = header.map(attributeNamed);
  const readers = attributeIds.map((id, i) =>
    cellReader(
      id,
      body.map(fields => fields[i] ?? ''),
      separator,
    ),
  );
  const lines = new Map<string, { readonly line: number; readonly said: string }>();
  const elements = rows.flatMap(({ line, id: given }, row): VocabularyElement[] => {
    const fields = body[row]!;
    const cell = (column: string): string => fields[columns.indexOf(column)] ?? '';
    const type = halfWidth(cell('type')).toLowerCase();
    if (type !== '' && !TYPES.has(type))
      throw badCsv(`line ${line}: ${cell('type')} is no type`, 'write product, place or party, or rename the column');
    const id = idIn(given, type, line);
    const attributes = fields.flatMap((value, i) => {
      if (value === '' || NO_ATTRIBUTES.includes(columns[i]!)) return [];
      if (columns[i] === '') throw badCsv(`line ${line}: the column of ${value} has no name`, 'name it, or delete it');
      if ((header[i] + value).includes('\ufffd'))
        throw badCsv(`line ${line}: ${value} has a character that is not UTF-8`, 'save the file as CSV in UTF-8');
      const read = readers[i]!(value);
      if (!read.ok) throw badCsv(`line ${line}, column ${header[i]}: ${read.error.message}`, read.error.hint);
      return [{ id: attributeIds[i]!, json: JSON.stringify(read.value) }];
    });
    const said = JSON.stringify([attributes, cell('parent')]);
    const earlier = lines.get(id.uri);
    if (earlier?.said === said) return [];
    if (earlier) throw badCsv(`lines ${earlier.line} and ${line} describe the same id differently`, 'keep one of them');
    lines.set(id.uri, { line, said });
    const own = { id: id.uri, vocabularies: vocabulariesOf(id, type), attributes, children: [] };
    if (cell('parent') === '') return [own];
    const parent = idIn(cell('parent'), type, line).uri;
    if (parent === id.uri) return [own];
    return [own, { id: parent, vocabularies: [], attributes: [], children: [id.uri] }];
  });
  return mergedById(elements);
}

/** Reads ids as they are printed on labels and encoded in barcodes, in addition to the spellings that events use. */
import type { Result } from '../../../ledger/types/errors.ts';
import { CANONICAL_DOMAIN, type Id, parseId } from '../rules/epcis/epc-id.ts';
import { keyForm } from '../rules/epcis/gs1-keys.ts';
import type { ParseError } from '../rules/epcis/parse-error.ts';

/** Keys that may be written without their application identifier, with the form of their digits. */
const BARE_KEYS: readonly (readonly [ai: string, digits: RegExp])[] = [
  ['01', /^(?:\d{8}|\d{12,14})$/],
  ['00', /^\d{18}$/],
];

/**
 * The Digital Link of what is printed below a barcode, such as `(01)09521003003016(21)3101`, or of a GTIN or SSCC
 * alone. Spaces are ignored. Null for any other text.
 */
export function linkOfLabel(text: string): string | null {
  const label = text.replaceAll(/\s/g, '');
  const bare = BARE_KEYS.find(([, digits]) => digits.test(label));
  if (bare !== undefined) return `${CANONICAL_DOMAIN}${bare[0]}/${label.padStart(14, '0')}`;
  const [before, ...parts] = label.split(/\((\d{2,4})\)/);
  const elements = parts.flatMap((ai, i) => (i % 2 === 0 ? [{ ai, value: parts[i + 1]! }] : []));
  const key = elements.find(({ ai }) => keyForm(ai) !== undefined);
  if (before !== '' || key === undefined) return null;
  // A label may contain more than the id, such as a date or a weight.
  const qualifiers = elements.filter(({ ai }) => keyForm(key.ai)!.qualifiers.includes(ai));
  const path = [key, ...qualifiers].map(({ ai, value }) => `${ai}/${encodeURIComponent(value.toWellFormed())}`);
  return CANONICAL_DOMAIN + path.join('/');
}

/** The symbology identifier that a scanner may send first (ISO/IEC 15424), such as `]C1`. */
const SYMBOLOGY = /^\][A-Za-z][0-9A-Za-z]/;
/** Scanners send the character GS for FNC1, which ends a value of variable length. */
const SEPARATOR = '\x1d';

/** An application identifier. Its length follows from its first two digits (GS1 General Specifications §3.2). */
const IDENTIFIER = /^(?:0[0-4]|1[0-35-7]|2[0-2]|3[07]|9\d|(?:2[3-5]|4[0-2]|71)\d|(?:3[1-69]|43|7[02]|8[0-2])\d\d)/;
/** The number of characters after those two digits for values of fixed length, which have no separator (§7.8.5). */
const FIXED_LENGTHS: readonly (readonly [identifiers: RegExp, length: number])[] = [
  [/^00/, 18],
  [/^0[1-3]/, 14],
  [/^04/, 16],
  [/^1[1-9]/, 6],
  [/^20/, 2],
  [/^3[1-6]/, 8],
  [/^41/, 14],
];

/**
 * Writes a scanned element string as it is printed below the barcode, such as `(01)09521003003016(21)3101`. Null if the
 * text is not an element string.
 */
function printedForm(scanned: string): string | null {
  // A parenthesis in a value would be taken for the start of another identifier.
  if (scanned.includes('(')) return null;
  let text = '';
  for (const part of scanned.split(SEPARATOR))
    for (let rest = part; rest !== '';) {
      const identifier = IDENTIFIER.exec(rest)?.[0];
      if (identifier === undefined) return null;
      const fixed = FIXED_LENGTHS.find(([identifiers]) => identifiers.test(rest));
      const end = fixed ? 2 + fixed[1] : rest.length;
      text += `(${identifier})${rest.slice(identifier.length, end)}`;
      rest = rest.slice(end);
    }
  return text;
}

/** Removes the symbology identifier from scanned text. */
export const stripSymbology = (scanned: string): string => scanned.trim().replace(SYMBOLOGY, '');

const linkIn = (content: string): string | null => linkOfLabel(content) ?? linkOfLabel(printedForm(content) ?? '');

/**
 * The canonical id in scanned text; null if there is none. Other numbers are rarely mistaken for an id, because they
 * would need its length and a right check digit.
 */
export function linkOfScan(scanned: string): string | null {
  const link = linkIn(stripSymbology(scanned));
  const id = link === null ? null : parseId(link);
  return id?.ok ? id.value.uri : null;
}

/** Reads an id that was typed in or scanned. */
export function parseScannedId(text: string): Result<Id, ParseError> {
  const content = stripSymbology(text);
  return parseId(linkIn(content) ?? content);
}

const LOT = new RegExp(`^${CANONICAL_DOMAIN}01/\\d{14}/10/([^/]+)$`);

/** The lot number on the label, beside the GTIN; null if the id is not a lot. */
export function lotNumberOf(uri: string): string | null {
  const [, number] = LOT.exec(uri) ?? [];
  return number === undefined ? null : decodeURIComponent(number);
}

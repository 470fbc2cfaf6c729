import { type Codec, text } from '../types/codec.ts';

export const NAME_BYTES_MAX = 100;

/** Returns a character class of code points and ranges, given in hex. */
const characters = (ranges: string): string =>
  `[${ranges.replace(/[0-9A-F]+/g, code => `\\u{${code}}`).replace(/\s+/g, '')}]`;

/**
 * Characters that names must not contain: invisible ones, those that change the writing direction, and those that look
 * like a space. They would allow one name to pass for another, or forged lines in a log. These are controls, format
 * characters, fillers, variation selectors, and every space except U+0020.
 *
 * This table and the next one are written out because the tables of Node change with its version, and then validators
 * would disagree.
 */
const FORBIDDEN = new RegExp(
  characters(`0-1F 7F-A0 AD 34F 600-605 61C 6DD 70F 890-891 8E2 115F-1160 1680 17B4-17B5 180B-180F 2000-200F
    2028-202F 205F-206F 2800 3000 3164 FE00-FE0F FEFF FFA0 FFF0-FFFB
    110BD 110CD 13430-1343F 1BCA0-1BCA3 1D173-1D17A E0000-E0FFF`),
  'u',
);

/**
 * Scripts in which one letter can be encoded in two ways: Latin, Greek, Cyrillic, Arabic, Devanagari, Korean and
 * Japanese. All characters in these ranges were assigned long ago, and the normal form of an assigned character never
 * changes (Unicode Normalization Stability Policy).
 */
const NORMALISED_SCRIPTS = new RegExp(
  `${characters(`0-377 384-38A 38C 38E-3A1 3A3-52F 600-6FF 900-97F 1100-11FF 1E00-1EFF
    3041-3096 3099-30FF AC00-D7A3`)}+`,
  'gu',
);

/**
 * Returns whether `value` is a valid display name: visible characters in Normalization Form C, without a space at
 * either end. {@link name} also limits the length, to 100 bytes of UTF-8.
 */
export const isName = (value: string): boolean =>
  value !== '' &&
  !value.startsWith(' ') &&
  !value.endsWith(' ') &&
  !FORBIDDEN.test(value) &&
  value.replace(NORMALISED_SCRIPTS, run => run.normalize('NFC')) === value;

export const name: Codec<string> = text(NAME_BYTES_MAX, isName);

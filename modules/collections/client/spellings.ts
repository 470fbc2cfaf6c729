/** Unicode has several spellings of one text: a keyboard gives ü as one character, a file name on macOS as two. */
import { isKey } from '../rules/version.ts';

/** The spellings under which a key is looked up. New keys get the first, which is the composed one (NFC). */
export const spellingsOf = (key: string): string[] =>
  [...new Set([key.normalize('NFC'), key, key.normalize('NFD')])].filter(isKey);

export const isSameKey = (one: string, other: string): boolean => one.normalize('NFC') === other.normalize('NFC');

/** The start that all spellings of a key have in common. */
export const commonStart = (key: string): string =>
  /^[ -~]*$/.test(key) ? key : /^[ -~]*(?=[ -~])|/.exec(key.normalize('NFD'))![0];

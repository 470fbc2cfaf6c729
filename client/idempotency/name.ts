/**
 * Converts between the name of what is done once and its form in a key, which allows only printable ASCII without
 * spaces. The form of a name must never change: what was done under it would be done again.
 */
import { sha256 } from '#crypto';
import { isKey } from '../../ledger/system/kv/key-value.ts';
import { isName } from '../../ledger/system/names.ts';
import { toHex, utf8 } from '../../ledger/types/bytes.ts';

/** Marks an encoded name, so that `a b` and `a%20b` are two names. */
const MARK = 'utf8:';
/** What fits into a key behind an address. Longer text is more likely a wrong column than a name. */
export const NAME_LENGTH_MAX = 130;
const DIGEST_DIGITS = 16;

const percentEncoded = (text: string): string => MARK + text.replace(/[^!-~]|%/gu, encodeURIComponent);

/**
 * Returns the form of `name` in a key, of at most `lengthMax` characters; null if it has none. Names that differ
 * only in their spaces, or in how accents are composed, have the same form: editors change both unnoticed.
 */
export function encodeName(name: string, lengthMax: number): string | null {
  const text = name.normalize('NFC').replace(/\s+/g, ' ').trim();
  if (isKey(text)) return text.length <= lengthMax ? text : null;
  const characters = [...text];
  // U+FFFD stands for a letter that was misread. Read correctly, the name would be another one.
  if (characters.length > NAME_LENGTH_MAX || !isName(text) || /[\p{Cs}\ufffd]/u.test(text)) return null;
  let encoded = percentEncoded(text);
  // One letter takes up to twelve characters. The digest keeps names apart that begin alike.
  const end = `…${toHex(sha256(utf8(text))).slice(0, DIGEST_DIGITS)}`;
  while (encoded.length > lengthMax && characters.pop() !== undefined)
    encoded = percentEncoded(characters.join('') + end);
  return encoded.length <= lengthMax ? encoded : null;
}

/** Returns the name for people that {@link encodeName} has encoded. Returns any other text as it is. */
export function decodeName(encoded: string): string {
  if (!encoded.startsWith(MARK)) return encoded;
  try {
    const name = decodeURIComponent(encoded.slice(MARK.length));
    // Payers can write any key, and must not be able to show two keys as the same name.
    return encodeName(name, encoded.length) === encoded ? name : encoded;
  } catch {
    return encoded;
  }
}

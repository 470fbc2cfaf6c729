/**
 * Decodes text files. Editors on Windows start UTF-8 and UTF-16 files with a byte order mark, which is not part of the
 * text.
 */
import { type Bytes, utf8 } from '../../ledger/types/bytes.ts';

const MARKS: readonly (readonly [mark: readonly number[], encoding: string])[] = [
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
];

/** Returns the text of a file in UTF-8, or in UTF-16 if its byte order mark says so. */
export const decodeText = (bytes: Bytes): string => new TextDecoder().decode(normaliseUtf8(bytes));

/**
 * Converts a text file to UTF-8 without a byte order mark. Bytes without a mark, or that are invalid in the encoding
 * that it indicates, are returned as they are.
 */
export function normaliseUtf8(bytes: Bytes): Bytes {
  const encoding = MARKS.find(([mark]) => mark.every((byte, i) => bytes[i] === byte))?.[1];
  if (encoding === undefined) return bytes;
  try {
    return utf8(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch {
    return bytes;
  }
}

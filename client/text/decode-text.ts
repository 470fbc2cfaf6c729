/** Decodes text files. Editors on Windows save them in UTF-8 or UTF-16, and begin them with a byte order mark. */
import { getBOMEncoding, legacyHookDecode, TextDecoder } from '@exodus/bytes/encoding-lite.js';
import { type Bytes, utf8 } from '../../ledger/types/bytes.ts';

/** Returns the text of a file in UTF-8, or in UTF-16 if its byte order mark says so. Invalid bytes become U+FFFD. */
export const decodeText = (bytes: Bytes): string => legacyHookDecode(bytes);

/** Converts a text file to UTF-8 without a byte order mark. A damaged one is not repaired, so that parsers refuse it. */
export function normaliseUtf8(bytes: Bytes): Bytes {
  try {
    return utf8(new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true }).decode(bytes));
  } catch {
    return bytes;
  }
}

/** Like {@link decodeText}, for a file that is read in pieces. */
export async function* decodeTextPieces(pieces: AsyncIterable<Bytes>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | null = null;
  for await (const piece of pieces) {
    decoder ??= new TextDecoder(getBOMEncoding(piece) ?? 'utf-8');
    yield decoder.decode(piece, { stream: true });
  }
  if (decoder !== null) yield decoder.decode();
}

/** Reads EPCIS as senders have it: JSON-LD or XML, in any encoding, and with contexts of their industry. */

import { normaliseUtf8 } from '../../../../client/text/decode-text.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parseJson, writeJson } from '../../../../ledger/types/json.ts';
import { parseDocument } from '../../client/epcis.ts';
import { DOCUMENT_BYTES_MAX, type SplitDocument } from '../../client/epcis-document.ts';
import { convertXml } from './epcis-xml.ts';
import { inlineContexts, type LocalContexts } from './local-contexts.ts';

export interface ReadOptions {
  readonly contexts?: LocalContexts | undefined;
}

/** Byte order marks, the zeros of UTF-16, and spaces. */
const BEFORE_TEXT = [0xef, 0xbb, 0xbf, 0xff, 0xfe, 0, 0x20, 0x09, 0x0a, 0x0d];
const firstCharacter = (bytes: Bytes): string =>
  String.fromCharCode(bytes.find(byte => !BEFORE_TEXT.includes(byte)) ?? 0);

/** Whether a file begins like XML or JSON. */
export const isDocument = (bytes: Bytes): boolean => '<{['.includes(firstCharacter(bytes));

/**
 * Returns a document as JSON-LD that needs no other file, and what was left out of it. An event that cannot be
 * converted stays in its place, to be refused by itself. Throws BAD_XML or NOT_EPCIS; JSON is not checked.
 */
export function toJsonLd(
  bytes: Bytes,
  { contexts }: ReadOptions = {},
): { readonly document: Bytes; readonly notices: readonly string[] } {
  if (firstCharacter(bytes) === '<') {
    if (bytes.length > DOCUMENT_BYTES_MAX)
      throw new FaultError({ code: 'BAD_XML', message: 'the document has more than 64 MiB', hint: 'divide it' });
    const { document, notices } = convertXml(bytes, undefined, true);
    return { document: utf8(writeJson(document)), notices };
  }
  const text = bytes.length > DOCUMENT_BYTES_MAX ? bytes : normaliseUtf8(bytes);
  if (contexts === undefined || contexts.size === 0) return { document: text, notices: [] };
  const json = parseJson(text, DOCUMENT_BYTES_MAX);
  return { document: json.ok ? utf8(writeJson(inlineContexts(json.value, contexts))) : text, notices: [] };
}

/** Splits a document into its events and master data. Returns the fault BAD_XML, BAD_JSON or NOT_EPCIS if it cannot. */
export function readDocument(bytes: Bytes, options: ReadOptions = {}): Result<SplitDocument, Fault> {
  try {
    const { document, notices } = toJsonLd(bytes, options);
    const split = parseDocument(document);
    return split.ok ? ok({ ...split.value, notices: [...notices, ...split.value.notices] }) : split;
  } catch (error) {
    if (error instanceof FaultError) return err(error.toJSON());
    throw error;
  }
}

/**
 * Disclosures as in SD-JWT (RFC 9901, §4.2): a salt, a name and a value as base64url. Their digest reveals nothing
 * about them, because nobody can guess the salt.
 */

import { base64urlnopad } from '@scure/base';
import { sha256 } from '#crypto';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { orNull } from '../../../ledger/types/errors.ts';
import { isJsonArray, type Json, parseJson, writeJson } from '../../../ledger/types/json.ts';

export interface Disclosure {
  readonly salt: string;
  readonly name: string;
  readonly value: Json;
}

/** Longer than any field that fits into an event, in base64. */
const LENGTH_MAX = 512 * 1024;

export const disclosureText = ({ salt, name, value }: Disclosure): string =>
  base64urlnopad.encode(utf8(writeJson([salt, name, value])));

/** The digest is that of the text, not of what it encodes: the same JSON can be written in several ways. */
export const disclosureDigest = (text: string): string => base64urlnopad.encode(sha256(utf8(text)));

/** Returns null if the text is no disclosure of a named field. */
export function parseDisclosure(text: string): Disclosure | null {
  const bytes = text.length > LENGTH_MAX ? null : fromBase64Url(text);
  const json = bytes && parseJson(bytes, LENGTH_MAX);
  if (!json?.ok || !isJsonArray(json.value) || json.value.length !== 3) return null;
  const [salt, name, value] = json.value as [Json, Json, Json];
  return typeof salt === 'string' && typeof name === 'string' ? { salt, name, value } : null;
}

export function fromBase64Url(text: string): Uint8Array | null {
  return orNull(() => base64urlnopad.decode(text));
}

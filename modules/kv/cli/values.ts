/** Parses and formats keys and values of the key-value store. */

import { accept, parseDuration, usageError } from '../../../cli/module.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { isKey, KEY_BYTES_MAX, TTL_MS_MAX, VALUE_BYTES_MAX } from '../../../ledger/system/kv/key-value.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';

const SHOWN_LENGTH_MAX = 80;

/** Parses a key of the key-value store, or a prefix of keys. */
export const parseKvKey = accept(isKey, 'key', `use 1 to ${KEY_BYTES_MAX} ASCII characters without spaces`);

/** Parses the lifetime of a value, in ms. */
export function parseTtl(text: string): number {
  const ttlMs = parseDuration(text);
  if (ttlMs > TTL_MS_MAX) throw usageError('--ttl is too long', 'give at most 366d');
  return ttlMs;
}

/** Returns `value`; throws USAGE if it is too long to be stored. */
export function checkValueSize(value: Bytes): Bytes {
  if (value.length > VALUE_BYTES_MAX)
    throw usageError(
      `the value has ${value.length} bytes; the maximum is ${VALUE_BYTES_MAX}`,
      'store its SHA-256 hash, and keep the value elsewhere',
    );
  return value;
}

/** Formats a value on one line and shortens it if it is long. Of binary data shows only the length. */
export function valueText(base64: string): string {
  const bytes = Buffer.from(base64, 'base64');
  const text = decodePrintable(bytes);
  if (text === null) return `(${bytes.length} bytes)`;
  const line = text.trim().replace(/\s+/g, ' ');
  return line.length > SHOWN_LENGTH_MAX ? `${line.slice(0, SHOWN_LENGTH_MAX)}…` : line;
}

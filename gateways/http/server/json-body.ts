/** Parses a body, and refuses what `JSON.parse` would change without a word. */
import { normaliseUtf8 } from '../../../client/text/decode-text.ts';
import { pointerTo } from '../../../ledger/module/json.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import {
  isJsonArray,
  isJsonNumber,
  isJsonObject,
  type Json,
  jsonErrorText,
  parseJson,
} from '../../../ledger/types/json.ts';
import { invalidAt, Problem } from './problem.ts';

/** A parsed value takes hundreds of bytes. No body of 1 MiB has as many, and a larger one is a single text. */
const VALUES_MAX = 1024 * 1024;

/** Each value but the outermost follows one of these characters. Those inside of strings count too. */
function hasTooManyValues(bytes: Bytes): boolean {
  let count = 0;
  for (const mark of Buffer.from(',[{'))
    for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) if (++count > VALUES_MAX) return true;
  return false;
}

/** No field takes a fraction. */
const isExact = (number: string): boolean => /^-?\d+(\.0+)?$/.test(number) && Number.isSafeInteger(Number(number));

function plain(json: Json, pointer: string): unknown {
  if (isJsonArray(json)) return json.map((item, i) => plain(item, `${pointer}/${i}`));
  if (isJsonObject(json))
    return Object.fromEntries(json.entries().map(([name, value]) => [name, plain(value, pointerTo(pointer, name))]));
  if (!isJsonNumber(json)) return json;
  if (isExact(json.decimal)) return Number(json.decimal);
  const hint = 'write a whole number below 2^53 in plain digits, and an amount as a string of base units';
  throw invalidAt(pointer, 'is a number that could lose digits', hint);
}

/** Throws a {@link Problem}. */
export function parseBody(body: Bytes): unknown {
  const bytes = normaliseUtf8(body);
  if (hasTooManyValues(bytes)) throw invalidAt('', 'has too many values');
  const json = parseJson(bytes, bytes.length);
  if (json.ok) return plain(json.value, '');
  throw new Problem(400, {
    code: 'PARSE_ERROR',
    message: `the body is not JSON: ${jsonErrorText(json.error, bytes)}`,
    hint: 'send one JSON object in UTF-8, uncompressed, and give each field once',
  });
}

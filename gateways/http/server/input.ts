/** Checks the parameters, the idempotency key and the body of a request by what its route declares. */

import * as v from 'valibot';
import { NAME_LENGTH_MAX } from '../../../client/idempotency/name.ts';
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
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { unwrapOptional } from '../../../node/rpc/method.ts';
import { showing, text } from '../../../server/schemas.ts';
import { invalidAt, invalidParameter, Problem } from './problem.ts';

const KEY_FORM = `1 to ${NAME_LENGTH_MAX} printable ASCII characters, without spaces and double quotes`;
export const idempotencyKeyText = showing('invoice-4711', text(KEY_FORM, new RegExp(`^[!#-~]{1,${NAME_LENGTH_MAX}}$`)));

/** Some libraries write the header in double quotes. */
export function parseIdempotencyKey(header: string | undefined): string {
  const key = header?.replace(/^"(.*)"$/, '$1');
  if (v.is(idempotencyKeyText, key)) return key;
  const hint = 'name what the request is for, such as invoice-4711, and repeat that name with every retry';
  if (header !== undefined) throw invalidParameter('Idempotency-Key', `must be ${KEY_FORM}`, hint);
  throw new Problem(400, {
    code: 'IDEMPOTENCY_KEY_MISSING',
    message: 'a write needs the header Idempotency-Key',
    hint,
  });
}

function fromText(type: string, given: string): unknown {
  if (type === 'number') return /^\d{1,16}$/.test(given) ? Number(given) : given;
  return type === 'boolean' && /^(true|false)$/i.test(given) ? given.toLowerCase() === 'true' : given;
}

/** A list is given by repeating its name. */
export function parseParams(declared: v.ObjectEntries, inPath: object, query: string): Record<string, unknown> {
  const params: Record<string, unknown> = { ...inPath };
  for (const [name, given] of new URLSearchParams(query)) {
    if (!Object.hasOwn(declared, name)) {
      const names = Object.keys(declared);
      const shown = name.slice(0, 64);
      const hint = didYouMean(shown, names, `the parameters are: ${names.join(', ') || 'none'}`);
      throw invalidParameter(shown, 'is no parameter of this route', hint);
    }
    // The parser has put it in place of bytes that are not UTF-8.
    if (given.includes('\ufffd')) throw invalidParameter(name, 'is not text in UTF-8');
    const { type } = unwrapOptional(declared[name]!);
    if (type !== 'array' && name in params) throw invalidParameter(name, 'is given twice');
    params[name] = type === 'array' ? [...((params[name] as string[]) ?? []), given] : fromText(type, given);
  }
  for (const [name, schema] of Object.entries(declared)) {
    if (v.is(schema, params[name])) continue;
    const form = v.getDescription(unwrapOptional(schema));
    throw invalidParameter(name, `is ${name in params ? 'wrong' : 'missing'}${form ? `: it must be ${form}` : ''}`);
  }
  return params;
}

function complaintOf({ kind, type, expected, received, requirement }: v.BaseIssue<unknown>): string {
  if (type === 'min_length' || type === 'max_length')
    return `has the length ${received}, and the ${type === 'min_length' ? 'least' : 'most'} is ${requirement}`;
  if (expected === 'never') return 'is no known field';
  if (received === 'undefined') return 'is missing';
  return kind === 'schema'
    ? `must be of the type ${expected}`
    : `is not valid${expected ? `: it must fit ${expected}` : ''}`;
}

/** Returns `json` as it is. `pointer` is its place in the body. */
export function checked<T>(schema: v.GenericSchema<T, unknown>, json: unknown, pointer = ''): T {
  const [issue] = v.safeParse(schema, json, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return json as T;
  const place = (issue.path ?? []).reduce((parent, { key }) => pointerTo(parent, key), pointer);
  throw invalidAt(place, complaintOf(issue));
}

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

/** Refuses what `JSON.parse` would change without a word. */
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

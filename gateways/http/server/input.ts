/** Checks the parameters, the idempotency key and the body of a request by what its route declares. */
import * as v from 'valibot';
import { NAME_LENGTH_MAX } from '../../../client/idempotency/name.ts';
import { pointerTo } from '../../../ledger/module/json.ts';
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

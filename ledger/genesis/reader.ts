/**
 * Reads the values of a `genesis.json` together with their paths, so that every fault says where it is and what to
 * write instead. Functions throw a {@link FaultError}, which `parseGenesis` catches.
 */
import { parsePublicKey, publicKeyText } from '../crypto/keys.ts';
import { ROLES } from '../module/operation.ts';
import { isName, NAME_BYTES_MAX } from '../system/names.ts';
import type { RoleSet } from '../system/roles.ts';
import { type Address, isAddress } from '../types/address.ts';
import { compareText, utf8 } from '../types/bytes.ts';
import { FaultError } from '../types/errors.ts';
import { isMemberId, isPublicKey, type MemberId, type PublicKey } from '../types/ids.ts';
import { isJsonArray, isJsonNumber, isJsonObject, type Json } from '../types/json.ts';
import { closestWord } from '../types/support/edit-distance.ts';

/** A value in the file and its path, such as `members[2].roles`. The value is undefined if it is missing. */
export interface JsonNode {
  readonly path: string;
  readonly value: Json | undefined;
}

export const fault = (code: string, path: string, what: string, hint: string): FaultError =>
  new FaultError({ code, message: `${path} ${what}`, hint, data: { path } });

const describe = (value: Json | undefined): string => {
  if (value === undefined) return 'missing';
  const text =
    typeof value === 'string'
      ? value
      : isJsonNumber(value)
        ? value.decimal
        : isJsonObject(value)
          ? 'an object'
          : isJsonArray(value)
            ? 'a list'
            : String(value);
  return text.length > 80 ? `${text.slice(0, 80)}…` : text;
};

const badValue = (part: JsonNode, expected: string): FaultError =>
  part.value === undefined
    ? fault('GENESIS_MISSING', part.path, 'is missing', `Give ${expected}.`)
    : fault('GENESIS_BAD_VALUE', part.path, `is ${describe(part.value)}`, `Give ${expected}.`);

/**
 * Returns the fields of an object by name. Throws if the object has a field that is not in `names`. A missing object
 * has no fields.
 */
export function fields<Name extends string>(part: JsonNode, names: readonly Name[]): Readonly<Record<Name, JsonNode>> {
  const { path, value } = part;
  if (value !== undefined && !isJsonObject(value)) throw badValue(part, 'an object');
  for (const key of value?.keys() ?? []) {
    if ((names as readonly string[]).includes(key)) continue;
    const missing = names.filter(name => !value?.has(name));
    const meant = closestWord(key, missing);
    // Nodes refuse each other if one has another genesis, so do not advise to remove what others have.
    const hint =
      meant === null
        ? 'If the network runs with this file, install a newer release. Otherwise remove it; valid keys here are ' +
          `${names.join(', ')}.`
        : `Did you mean ${meant}?`;
    throw fault('GENESIS_UNKNOWN_KEY', join(path, key.slice(0, 80)), 'is not a key of genesis', hint);
  }
  const parts = names.map(name => [name, { path: join(path, name), value: value?.get(name) }] as const);
  return Object.fromEntries(parts) as Record<Name, JsonNode>;
}

/** Returns the fields of an object whatever their names, at most `max`. A missing object has no fields. */
export function entries(part: JsonNode, max: number): Readonly<Record<string, JsonNode>> {
  const names = isJsonObject(part.value) ? [...part.value.keys()] : [];
  if (names.length > max) throw badValue(part, `at most ${max} keys`);
  return fields(part, names);
}

const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/** Returns the items of a list. A missing list is empty. */
export function items(part: JsonNode, max: number): JsonNode[] {
  if (part.value === undefined) return [];
  if (!isJsonArray(part.value)) throw badValue(part, 'a list');
  if (part.value.length > max)
    throw badValue({ ...part, value: `a list of ${part.value.length}` }, `at most ${max} items`);
  return part.value.map((value, i) => ({ path: `${part.path}[${i}]`, value }));
}

/** Returns a string that `accepts` accepts. `expected` describes such strings in the fault's hint. */
export function text<T extends string>(part: JsonNode, accepts: (value: string) => value is T, expected: string): T;
export function text(part: JsonNode, accepts: (value: string) => boolean, expected: string): string;
export function text(part: JsonNode, accepts: (value: string) => boolean, expected: string): string {
  if (typeof part.value !== 'string' || !accepts(part.value)) throw badValue(part, expected);
  return part.value;
}

/** Returns the result of `parse` on a string. `parse` returns null to refuse the string. */
export function parsed<T>(part: JsonNode, parse: (value: string) => T | null, expected: string): T {
  const value = typeof part.value === 'string' ? parse(part.value) : null;
  if (value === null) throw badValue(part, expected);
  return value;
}

const INTEGER = /^(0|[1-9][0-9]{0,15})$/;

/** Returns an integer from `min` to `max`, or `absent`, if given, when the value is missing. */
export function integer(part: JsonNode, min: number, max: number, absent?: number): number {
  if (part.value === undefined && absent !== undefined) return absent;
  const value = isJsonNumber(part.value) && INTEGER.test(part.value.decimal) ? Number(part.value.decimal) : -1;
  if (value >= min && value <= max) return value;
  const expected = `a whole number from ${min} to ${max}`;
  throw typeof part.value === 'string'
    ? badValue({ ...part, value: `the text "${part.value}"` }, `${expected}, without quotation marks`)
    : badValue(part, expected);
}

/** Returns an amount. It is written as a string of decimal digits, because many JSON parsers round large numbers. */
export function wholeAmount(part: JsonNode, max: bigint): bigint {
  const value = parsed(part, digits => (/^[1-9][0-9]{0,38}$/.test(digits) ? BigInt(digits) : null), AMOUNT);
  if (value > max) throw badValue(part, AMOUNT);
  return value;
}
const AMOUNT = 'a string of decimal digits: base units, at least 1, below 2^128';

export function displayName(part: JsonNode): string {
  const { path, value } = part;
  if (typeof value === 'string' && !isName(value) && isName(value.normalize('NFC')))
    throw fault(
      'GENESIS_BAD_VALUE',
      path,
      `is ${describe(value)}, with decomposed accents (Unicode NFD): a letter and its accent are two characters`,
      `Type the name again, or copy this composed form (NFC): ${value.normalize('NFC').slice(0, NAME_BYTES_MAX)}`,
    );
  const expected = `a name of 1 to ${NAME_BYTES_MAX} bytes, without invisible characters or a space at either end`;
  const hidden =
    typeof value === 'string'
      ? [...describe(value)].find(character => character !== ' ' && !isName(character))
      : undefined;
  if (hidden !== undefined) {
    const code = hidden.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
    throw fault('GENESIS_BAD_VALUE', path, `is ${describe(value)}, with the character U+${code}`, `Give ${expected}.`);
  }
  return text(part, name => isName(name) && utf8(name).length <= NAME_BYTES_MAX, expected);
}

export const member = (part: JsonNode): MemberId =>
  text(part, isMemberId, 'a member id: 1 to 32 of a-z 0-9 -, beginning with a letter');

export const key = (part: JsonNode): PublicKey =>
  parsed(part, parsePublicKey, 'a public key such as ed25519: and 64 hex digits');

export const accountAddress = (part: JsonNode): Address => text(part, isAddress, 'an account address, qr1…');

export function roles(part: JsonNode): RoleSet {
  if (part.value === undefined) throw badValue(part, `a list of roles out of ${ROLES.join(', ')}`);
  const given = items(part, ROLES.length).map(item => {
    const role = ROLES.find(known => known === item.value);
    if (role !== undefined) return role;
    const meant = typeof item.value === 'string' ? closestWord(item.value, ROLES) : null;
    throw badValue(item, meant === null ? `a role out of ${ROLES.join(', ')}` : `a role; did you mean ${meant}?`);
  });
  return ROLES.filter(role => given.includes(role));
}

/**
 * Sorts items by `text` and throws if two have the same. Calls `text` once for each item, because it may compute a
 * hash.
 */
export function sortedUnique<T>(items: readonly T[], path: string, text: (item: T) => string): readonly T[] {
  const sorted = items.map(item => ({ item, key: text(item) })).sort((a, b) => compareText(a.key, b.key));
  const duplicate = sorted.find(({ key }, i) => key === sorted[i - 1]?.key);
  if (duplicate !== undefined) {
    const { key } = duplicate;
    const written = isPublicKey(key) ? publicKeyText(key) : key;
    throw fault('GENESIS_DUPLICATE', path, `lists ${written} twice`, 'Remove one of the two.');
  }
  return sorted.map(({ item }) => item);
}

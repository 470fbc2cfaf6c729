/**
 * The event hash of CBV 2.0 (§8.9): the SHA-256 of a canonical string. An event has the same hash whatever the order of
 * its keys, its time zone and the spelling of its ids. modules/supply/spec/event-hash.md specifies what the
 * standard and the published hashes leave open.
 */

import { sha256Hex } from '#crypto';
import { compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import { type Hash, isHash, type Millis } from '../../../../ledger/types/ids.ts';
import { isJsonArray, isJsonNumber, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { formatTime, parseTime } from '../../../../ledger/types/timestamp.ts';
import { canonicalDecimal } from './decimal.ts';
import { canonicalUri } from './epc-id.ts';
import {
  ERROR_DECLARATION,
  EVENT_GROUPS,
  type EventType,
  type Field,
  type Group,
  type Scalar,
  UNHASHED,
} from './fields.ts';
import {
  expandCompact,
  extensionKey,
  isBareName,
  MASTER_DATA,
  MASTER_DATA_OF_XML,
  nestedKey,
  type Terms,
} from './json-ld-context.ts';
import { fail } from './parse-error.ts';
import { anyWordUri, unlistedWordUri, type Vocabulary, wordUri } from './vocabulary.ts';

/**
 * How to read the names in an event, which fields the hash leaves out, and how much may still be sorted for the
 * canonical string.
 */
export interface HashContext {
  readonly terms: Terms;
  readonly ignored: ReadonlySet<string>;
  readonly sortBudget: SortBudget;
  /**
   * `narrow`: as versions 1 to 5 of the rules read events. `former`: as `wide`, but with the hash that the event got
   * under these versions, if need be after `supply convert`.
   */
  readonly reading: 'narrow' | 'wide' | 'former';
  /** Whether sensor reports may have words that are not built in. */
  readonly hasOpenVocabulary?: boolean;
  /** Called if the `former` hash may be another one. */
  readonly onCorrected?: (what: 'word' | 'comment' | 'name') => void;
  /** Whether keys have the namespace of master data without its colon. */
  readonly isAsXml?: true;
}

/** Counts the characters that were sorted for an event, and limits them. */
interface SortBudget {
  readonly max: number;
  used: number;
}

/**
 * Allowance for each byte of an event. A prefix of two characters can stand for up to 256 in every member of a list, so
 * without a limit an event could take as long as thirty others of its size. The examples that GS1 publishes need less
 * than three.
 */
const SORTED_PER_BYTE = 28;
/**
 * Allowance for any event. It is enough for 5,000 sensor readings of one digit each under a namespace of 100
 * characters, which take a few milliseconds.
 */
const SORTED_BASE = 512 * 1024;

export const createSortBudget = (bytes: number): SortBudget => ({
  max: SORTED_BASE + SORTED_PER_BYTE * bytes,
  used: 0,
});

/** Maximum length of a word as written. A word of another vocabulary is a URI; expanding its prefix can double that. */
const WORD_LENGTH_MAX = 256;
const WORD = /^[\x21-\x7e]+$/;
const DECIMAL_TEXT = /^[+-]?\d+(?:\.\d+)?$/;
/**
 * The text that precedes an id in the canonical string. That string has no separators, so an event with this text
 * inside a URI could have the same hash as an event that names the id, and be recorded in its place by a member without
 * rights to the id. In the query of a URL the text is harmless.
 */
const IMITATES_ID = /(?<![?&])(?:epc|epcClass|parentID)=/;

/** The arguments of a call have to fit on the stack. */
const UNITS_PER_CALL = 4_096;

/**
 * Maps a text so that comparing UTF-16 units gives the order of Unicode code points, which is also the byte order of
 * UTF-8. UTF-16 sorts characters beyond U+FFFF before U+E000; the mapping swaps the two ranges. This takes a tenth of
 * the time of comparing code points in a loop.
 */
function sortable(text: string): string {
  if (!/[\ud800-\uffff]/.test(text)) return text;
  // One transaction can have 50 million such units sorted. A callback for each would take seconds.
  let mapped = '';
  for (let from = 0; from < text.length; from += UNITS_PER_CALL) {
    const units = new Array<number>(Math.min(UNITS_PER_CALL, text.length - from));
    for (let i = 0; i < units.length; i++) {
      const unit = text.charCodeAt(from + i);
      units[i] = unit < 0xd800 ? unit : unit + (unit < 0xe000 ? 0x2000 : -0x800);
    }
    mapped += String.fromCharCode(...units);
  }
  return mapped;
}

/**
 * Sorts strings and concatenates them. Uses `+` because `join` would copy the text again on every level. A single
 * string is returned without counting it.
 */
function sorted(parts: readonly string[], { sortBudget }: HashContext): string {
  if (parts.length < 2) return parts[0] ?? '';
  sortBudget.used += parts.reduce((length, part) => length + part.length, 0);
  if (sortBudget.used > sortBudget.max) fail('EVENT_TOO_LARGE', `more than ${sortBudget.max} characters to sort`);
  return parts
    .map(part => ({ part, by: sortable(part) }))
    .sort((a, b) => compareText(a.by, b.by))
    .reduce((text, { part }) => text + part, '');
}

export const readTime = (text: string, at: string): Millis => parseTime(text) ?? fail('BAD_TIME', `${at}: ${text}`);

/**
 * Checks a single value and writes it in canonical form. `at` is its path in the event, such as
 * `ObjectEvent.quantityList[0].uom`, which errors name.
 */
function scalarText(type: Scalar, value: Json, at: string, context: HashContext): string {
  const { terms } = context;
  if (type === 'boolean')
    return typeof value === 'boolean' ? String(value) : fail('BAD_EVENT', `${at} is not a boolean`);
  if (type === 'decimal') {
    if (!isJsonNumber(value)) return fail('BAD_EVENT', `${at} is not a number`);
    return canonicalDecimal(value.decimal) ?? fail('BAD_QUANTITY', at);
  }
  if (typeof value !== 'string') return fail('BAD_EVENT', `${at} is not text`);
  if (type === 'time') return formatTime(readTime(value, at));
  if (type === 'uri') {
    const uri = expandCompact(value, terms);
    return uri.includes(':') && !IMITATES_ID.test(uri) ? canonicalUri(uri) : fail('BAD_ID', `${at}: ${uri}`);
  }
  if (type instanceof RegExp) return type.test(value) ? value : fail('BAD_EVENT', `${at}: ${value}`);
  const word =
    value.length > WORD_LENGTH_MAX || !WORD.test(value) ? null : wordOf(type, expandCompact(value, terms), context);
  return word === null ? fail('BAD_EVENT', `${at}: ${value} is no word of the vocabulary`) : canonicalUri(word);
}

function wordOf(vocabulary: Vocabulary, text: string, context: HashContext): string | null {
  const { reading, onCorrected, hasOpenVocabulary } = context;
  const former = wordUri(vocabulary, text);
  if (reading === 'narrow' || (reading === 'former' && former !== null)) return former;
  const word = anyWordUri(vocabulary, text);
  if (former !== null && former !== word) onCorrected?.('word');
  return word ?? (hasOpenVocabulary ? unlistedWordUri(vocabulary, text) : null);
}

const items = (value: Json, at: string): readonly Json[] =>
  isJsonArray(value) ? value : fail('BAD_EVENT', `${at} is not a list`);

const object = (value: Json, at: string): JsonObject =>
  isJsonObject(value) ? value : fail('BAD_EVENT', `${at} is not an object`);

/** `name` followed by `content`, or nothing if the content is empty. */
const withName = (name: string, content: string): string => (content === '' ? '' : name + content);

function fieldText({ name, shape }: Field, value: Json, at: string, context: HashContext): string {
  const each = (prefix: string, type: Scalar, values: readonly Json[]): string =>
    sorted(
      values.map((item, i) => `${prefix}=${scalarText(type, item, `${at}[${i}]`, context)}`),
      context,
    );
  switch (shape.type) {
    case 'scalar': {
      const text = scalarText(shape.of, value, at, context);
      return text === '' ? '' : `${name}=${text}`;
    }
    case 'repeated':
      return each(name, shape.of, isJsonArray(value) ? value : [value]);
    case 'list':
      return withName(name, each(shape.item, shape.of, items(value, at)));
    case 'group':
      return withName(name, groupText(shape.of, object(value, at), at, context));
    case 'groups': {
      const members = items(value, at).map(
        (item, i) => shape.item + groupText(shape.of, object(item, `${at}[${i}]`), `${at}[${i}]`, context),
      );
      return withName(shape.headed ? name : '', sorted(members, context));
    }
    case 'extensions':
      return withName(name, extensionsText([...object(value, at)], at, context));
  }
}

/** The known fields in their fixed order, followed by the extension fields, sorted. */
function groupText(
  wide: Group,
  value: JsonObject,
  at: string,
  context: HashContext,
  unhashed?: ReadonlySet<string>,
): string {
  const group = context.reading === 'narrow' ? (wide.narrow ?? wide) : wide;
  for (const name of group.required) if (!value.has(name)) fail('BAD_EVENT', `${at}.${name} is missing`);
  const known = group.fields.map(field => {
    const member = value.get(field.name);
    return member === undefined ? '' : fieldText(field, member, `${at}.${field.name}`, context);
  });
  const others = [...value].filter(([name]) => !group.names.has(name) && !unhashed?.has(name));
  if (others.length > 0 && !group.extensible) fail('BAD_EVENT', `${at}.${others[0]![0]} is no field of it`);
  return known.join('') + extensionsText(others, at, context);
}

const COMMENT = '{http://www.w3.org/2000/01/rdf-schema#}comment';

/** The key of an extension field inside the one with the key `outer`, if any. Null for a comment, which is not hashed. */
function keyIn(outer: string | null, name: string, context: HashContext): string | null {
  const { terms, reading, onCorrected, isAsXml } = context;
  if (reading === 'narrow') return extensionKey(name, terms);
  const isBare = isBareName(name, terms);
  if (reading === 'former' && outer !== null && isBare) return outer.slice(0, outer.indexOf('}') + 1) + name;
  const key = isBare && name === 'comment' ? COMMENT : (outer === null ? extensionKey : nestedKey)(name, terms);
  if (key === COMMENT || key === name) onCorrected?.(key === name ? 'name' : 'comment');
  if (isAsXml && key.startsWith(MASTER_DATA)) return `{${MASTER_DATA_OF_XML}}${key.slice(MASTER_DATA.length)}`;
  return key === COMMENT && reading === 'wide' ? null : key;
}

function extensionsText(
  members: readonly (readonly [string, Json])[],
  at: string,
  context: HashContext,
  outer: string | null = null,
): string {
  return sorted(
    members.flatMap(([name, value]) => {
      const key = keyIn(outer, name, context);
      return key === null || context.ignored.has(key) ? [] : extensionTexts(key, value, `${at}.${name}`, context);
    }),
    context,
  );
}

function extensionTexts(key: string, value: Json, at: string, context: HashContext): string[] {
  const isNarrow = context.reading === 'narrow';
  if (isJsonArray(value)) {
    return value.flatMap((item, i) =>
      isJsonArray(item) && isNarrow
        ? fail('BAD_EVENT', `${at}[${i}] is a list in a list`)
        : extensionTexts(key, item, `${at}[${i}]`, context),
    );
  }
  if (isJsonObject(value)) return [key + extensionsText([...value], at, context, key)];
  // In JSON-LD, null is no value.
  if (value === null && !isNarrow) return [];
  const text = extensionValue(value, at);
  return [text === '' ? key : `${key}=${text}`];
}

function extensionValue(value: Exclude<Json, readonly Json[] | JsonObject>, at: string): string {
  if (value === null) return fail('BAD_EVENT', `${at} is null`);
  if (typeof value === 'boolean') return String(value);
  if (typeof value !== 'string') return canonicalDecimal(value.decimal) ?? fail('BAD_QUANTITY', at);
  return DECIMAL_TEXT.test(value) ? canonicalDecimal(value.replace(/^\+/, ''))! : canonicalUri(value);
}

/** The canonical string of an event. Checks the form of every field, and calls {@link fail} if one is invalid. */
export function prehash(type: EventType, event: JsonObject, context: HashContext): string {
  return `eventType=${type}${groupText(EVENT_GROUPS[type], event, type, context, UNHASHED)}`;
}

export const eventHash = (prehash: string): Hash => sha256Hex(utf8(prehash));

/**
 * A hash that distinguishes the error declarations of one event. It is made like an event hash, but from the
 * declaration alone.
 */
export function declarationHash(declaration: JsonObject, context: HashContext): Hash {
  const text = groupText(ERROR_DECLARATION, declaration, 'errorDeclaration', { ...context, ignored: new Set() });
  return sha256Hex(utf8(`errorDeclaration${text}`));
}

/** The RFC 6920 URI of an event hash, which CBV 2.0 uses as `eventID`. */
export const hashUri = (hash: Hash): string => `ni:///sha-256;${hash}?ver=CBV2.0`;

const HASH_URI = /^ni:\/\/\/sha-256;([0-9a-f]{64})(?:\?ver=CBV2\.0)?$/;

/** The hash in the name of an event, which is a hash or its RFC 6920 URI. Null for any other name. */
export function parseEventHash(name: string): Hash | null {
  const hash = HASH_URI.exec(name)?.[1] ?? name;
  return isHash(hash) ? hash : null;
}

/**
 * Ids of things. EPC URNs and GS1 Digital Links are converted into one canonical Digital Link, so that every spelling
 * of an id refers to the same item. Other URIs are valid ids too, and are kept as they are.
 */
import { compareText } from '../../../../ledger/types/bytes.ts';
import type { Result } from '../../../../ledger/types/errors.ts';
import { canonicalText } from '../../../../ledger/types/support/interned.ts';
import { decode, type LinkPath, urnPath } from './epc-urn.ts';
import { checkDigit, type KeyForm, keyForm, type Level, qualifierOf } from './gs1-keys.ts';
import { fail, type ParseError, tryParse } from './parse-error.ts';

export const CANONICAL_DOMAIN = 'https://id.gs1.org/';
/** Maximum length of an id. It also bounds state keys, which contain ids. */
export const ID_BYTES_MAX = 256;

/**
 * Maximum length of an id with `%` and `~` escaped, as in state keys: a key with two ids and a hash must fit into the
 * 1,024 characters that a proof allows.
 */
const ESCAPED_LENGTH_MAX = 400;

export interface Id {
  /** The canonical Digital Link, or the original URI if it is not a GS1 key. */
  readonly uri: string;
  /** Application identifier of the key; null if the id is not a GS1 key. */
  readonly ai: string | null;
  readonly level: Level;
  /** The digits that registered prefixes are compared with; null if the id is not a GS1 key. */
  readonly digits: string | null;
  /** The id of the lot, if the link names one beside the instance. */
  readonly lot: string | null;
}

interface Parsed extends Id {
  readonly checkDigitRight: boolean;
}

/**
 * Printable ASCII without `\`, which is not valid in a URI and which browsers treat as `/`. After `http:` and `https:`
 * it requires `//` and a domain, because browsers would add a missing slash.
 */
const URI = /^(?!https?:(?!\/\/[^/]))[A-Za-z][A-Za-z0-9+.-]{0,31}:[\x21-\x5b\x5d-\x7e]+$/i;
/** A key and at most three qualifiers, each with its value. */
const PATH_SEGMENTS_MAX = 8;
/** The domain and path of a link, with any scheme. */
const LINK = /^[^:]+:\/\/(?:[^/?#@]*@)?([^/?#:]*)[^/?#]*(\/[^?#]*)?/;
/**
 * A link with a path segment `.` or `..`, escaped or not. Browsers remove such segments, and would open the link of
 * another thing.
 */
const DOT_SEGMENT = /^[^:]+:\/\/[^?#]*\/(?:\.|%2e){1,2}(?:[/?#]|$)/i;

const ESCAPED = /[^A-Za-z0-9'\-.;=_]/;
const encodedChar = (code: number): string =>
  String.fromCharCode(code).replace(ESCAPED, `%${code.toString(16).toUpperCase().padStart(2, '0')}`);
/** A table, because one event can have hundreds of thousands of escapes. */
const ENCODED_ASCII = Array.from({ length: 128 }, (_, code) => encodedChar(code));

/** Percent-encodes a value for the canonical link: everything except letters, digits and `' - . ; = _`. */
function encoded(value: string): string {
  if (!ESCAPED.test(value)) return value;
  let text = '';
  for (let i = 0; i < value.length; i++) {
    const code = value.charCodeAt(i);
    text += ENCODED_ASCII[code] ?? encodedChar(code);
  }
  return text;
}

const linkOf = (...path: string[]): string =>
  CANONICAL_DOMAIN + path.map((part, i) => (i % 2 === 0 ? part : encoded(part))).join('/');

/** Pads a GTIN of 8, 12 or 13 digits with zeros to 14. */
const padded = (form: KeyForm, value: string): string =>
  form.ai === '01' && /^(\d{8}|\d{12}|\d{13})$/.test(value) ? value.padStart(14, '0') : value;

function levelOf(form: KeyForm, value: string, qualifier: string | null): Level {
  if (qualifier === '10') return 'lot';
  if (qualifier !== null) return 'instance';
  if (form.classLength !== null) return value.length === form.classLength ? 'class' : 'instance';
  return form.level;
}

/**
 * Reads an id from a decoded path: a key and its qualifiers, each followed by its value. Null if the path has another
 * form.
 */
function idOfPath(path: LinkPath): Parsed | null {
  const form = keyForm(path[0] ?? '');
  const value = form && padded(form, path[1] ?? '');
  if (form === undefined || value === undefined || !form.value.test(value) || path.length % 2 !== 0) return null;
  const given = new Map<string, string>();
  for (let i = 2; i < path.length; i += 2) {
    const ai = qualifierOf(path[i]!, path[i + 1]!);
    if (ai === null || given.has(ai) || !(form.qualifiers.includes(ai) || form.dropped.includes(ai))) return null;
    given.set(ai, path[i + 1]!);
  }
  // The canonical link contains only the most specific qualifier.
  const qualifier = form.qualifiers.find(ai => given.has(ai)) ?? null;
  const level = levelOf(form, value, qualifier);
  const digits = /^\d*/.exec(value.slice(form.prefixFrom))![0];
  return {
    uri: qualifier === null ? linkOf(form.ai, value) : linkOf(form.ai, value, qualifier, given.get(qualifier)!),
    ai: form.ai,
    level,
    digits: form.checkDigitPosition === 0 ? digits : digits.slice(0, form.checkDigitPosition - form.prefixFrom),
    lot: level === 'instance' && given.has('10') ? linkOf(form.ai, value, '10', given.get('10')!) : null,
    checkDigitRight:
      form.checkDigitPosition === 0 ||
      checkDigit(value.slice(0, form.checkDigitPosition - 1)) === value[form.checkDigitPosition - 1],
  };
}

/** Reads the id in a Digital Link on any domain, behind any path prefix. Null if the link contains no key. */
function idOfLink(uri: string): Parsed | null {
  const path = LINK.exec(uri)?.[2];
  if (path === undefined) return null;
  // The key and its qualifiers are at the end of the path. Ignoring the rest keeps long paths cheap.
  const segments = path.replace(/\/$/, '').split('/').slice(1).slice(-PATH_SEGMENTS_MAX).map(decode);
  for (let start = 0; start + 1 < segments.length; start++) {
    if (keyForm(segments[start] ?? '') === undefined) continue;
    const named = segments.slice(start);
    const id = named.includes(null) ? null : idOfPath(named as string[]);
    if (id !== null) return id;
  }
  return null;
}

const isCanonicalDomain = (uri: string): boolean => /^id\.gs1\.org\.?$/i.test(LINK.exec(uri)?.[1] ?? '');

/**
 * The ids that were parsed last. Each id of an event is needed for its hash, for the rules and for the index, and the
 * same places and classes occur in many events.
 */
const recent = new Map<string, Parsed | null>();
const RECENT_MAX = 4_096;

function parse(uri: string): Parsed | null {
  if (uri.length > ID_BYTES_MAX || !URI.test(uri)) return null;
  let parsed = recent.get(uri);
  if (parsed === undefined) {
    // `uri` may be a slice of a whole event, which it would keep in memory.
    const copy = canonicalText(uri);
    parsed = parseUri(copy);
    if (recent.size >= RECENT_MAX) recent.clear();
    recent.set(copy, parsed);
  }
  return parsed;
}

function parseUri(uri: string): Parsed | null {
  const path = urnPath(uri);
  if (path === 'bad') return null;
  const id = path === null ? idOfLink(uri) : idOfPath(path);
  // A URN may contain `.` or `..` as a serial number, which no link can express.
  if (DOT_SEGMENT.test(uri) || DOT_SEGMENT.test(id?.uri ?? '')) return null;
  if (id !== null) return id;
  // A URI under the canonical domain, or a URN of a GS1 scheme, must be a valid key.
  if (path !== null || isCanonicalDomain(uri)) return null;
  if (uri.replace(/[%~]/g, '...').length > ESCAPED_LENGTH_MAX) return null;
  return { uri, ai: null, level: 'instance', digits: null, lot: null, checkDigitRight: true };
}

/**
 * The canonical link of a URI that names a GS1 key, even if its check digit is wrong. Returns any other text unchanged.
 */
export const canonicalUri = (uri: string): string => parse(uri)?.uri ?? uri;

/** The digits of any URI that registered prefixes are compared with; null if it names no GS1 key. */
export const digitsOf = (uri: string): string | null => parse(uri)?.digits ?? null;

/** Reads an id while parsing an event. Calls {@link fail} if it is invalid; `at` is the field to name in the error. */
export function readId(uri: string, at: string): Id {
  const { uri: canonical, ai, level, digits, lot, checkDigitRight } = parse(uri) ?? fail('BAD_ID', `${at}: ${uri}`);
  return checkDigitRight ? { uri: canonical, ai, level, digits, lot } : fail('BAD_CHECK_DIGIT', uri);
}

/** Reads an id in any supported spelling. While parsing an event, use {@link readId} instead. */
export const parseId = (text: string): Result<Id, ParseError> => tryParse(() => readId(text, 'epc'));

/** Whether an id stands for a class of things, such as a product, rather than for a lot or an item. */
export function isClass(uri: string): boolean {
  const id = parseId(uri);
  return id.ok && id.value.level === 'class';
}

/** The id of the lot with this number in the class of a trade item; null if the id has no such class. */
export function lotOf(id: Id, lotNumber: string): string | null {
  if (id.ai !== '01' && id.ai !== '8006') return null;
  const value = id.uri.slice(CANONICAL_DOMAIN.length).split('/')[1]!;
  return qualifierOf('10', lotNumber) === null ? null : linkOf(id.ai, value, '10', lotNumber);
}

/**
 * A key without its qualifiers or serial number: the class of an item, lot or asset, or the location that a dock door
 * belongs to. Returns any other URI unchanged.
 */
export function classUriOf(uri: string): string {
  const [ai, value] = uri.startsWith(CANONICAL_DOMAIN) ? uri.slice(CANONICAL_DOMAIN.length).split('/') : [];
  if (value === undefined) return uri;
  return `${CANONICAL_DOMAIN}${ai}/${value.slice(0, keyForm(ai!)?.classLength ?? value.length)}`;
}

/**
 * Removes duplicates and sorts by URI. If an id is listed with several lots, the same one is kept for any order of the
 * list.
 */
export function distinct(ids: readonly Id[]): readonly Id[] {
  if (ids.length < 2) return ids;
  const sorted = ids.toSorted((a, b) => compareText(a.uri, b.uri) || compareText(a.lot ?? '', b.lot ?? ''));
  return [...new Map(sorted.map(id => [id.uri, id])).values()];
}

/**
 * Resolves the names in an event. The GS1 contexts are built in, because a node must not depend on other servers. All
 * other terms must be defined in the event itself, as a map of terms to IRIs. Such a map supports only a small part of
 * JSON-LD, which is all that events need.
 */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { isJsonArray, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { EVENT_FIELDS } from './fields.ts';
import { fail } from './parse-error.ts';

const GS1_CONTEXTS: ReadonlySet<string> = new Set([
  'https://ref.gs1.org/standards/epcis/epcis-context.jsonld',
  'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
  'https://ref.gs1.org/standards/epcis/2.0.1/epcis-context.jsonld',
  'https://gs1.github.io/EPCIS/epcis-context.jsonld',
]);

/** The prefixes that the GS1 context declares and protects. */
const GS1_PREFIXES: ReadonlyMap<string, string> = new Map([
  ['epcis', 'https://ref.gs1.org/epcis/'],
  ['cbv', 'https://ref.gs1.org/cbv/'],
  ['cbvmda', 'urn:epcglobal:cbv:mda:'],
  ['gs1', 'https://gs1.org/voc/'],
  ['rdfs', 'http://www.w3.org/2000/01/rdf-schema#'],
  ['owl', 'http://www.w3.org/2002/07/owl#'],
  ['xsd', 'http://www.w3.org/2001/XMLSchema#'],
  ['dcterms', 'http://purl.org/dc/terms/'],
]);

const ANY_GS1_CONTEXT = /^https?:\/\/(?:(?:ref|id|ns)\.gs1\.org|gs1\.github\.io)\/(?:[\w.-]+\/)*epcis-context\.jsonld$/;

/** What feeds write for GS1's prefixes: their namespaces in XML, and earlier addresses. */
const GS1_SPELLINGS: ReadonlyMap<string, RegExp> = new Map([
  ['epcis', /^(?:urn:epcglobal:epcis:xsd:[12]:?|https?:\/\/(?:ns|ref)\.gs1\.org\/epcis\/?)$/],
  ['cbv', /^https?:\/\/(?:ns|ref)\.gs1\.org\/cbv\/?$/],
  ['cbvmda', /^urn:epcglobal:cbv:mda[:#]?$/],
  ['gs1', /^https?:\/\/(?:www\.|ref\.)?gs1\.org\/voc\/?$/],
]);

/** In {@link Terms}: the namespace of names without a prefix. */
const VOCAB = '@vocab';
/** Keywords of a context that change neither a name nor an absolute IRI. */
const WITHOUT_EFFECT = ['@base', '@direction', '@language', '@propagate', '@protected', '@type', '@version'];
/** The keywords of an expanded term definition (JSON-LD 1.1, 9.15.1). */
const OF_DEFINITIONS = /^@(?:id|type|container|context|direction|index|language|nest|prefix|protected|reverse)$/;

/** The namespace of master data in XML. In JSON-LD it ends with a colon. */
export const MASTER_DATA_OF_XML = 'urn:epcglobal:cbv:mda';

/** Whether a context writes `cbvmda` as XML does. */
export const hasXmlNamespace = (context: Json): boolean =>
  [context].flat().some(part => isJsonObject(part) && part.get('cbvmda') === MASTER_DATA_OF_XML);

export const MASTER_DATA = '{urn:epcglobal:cbv:mda:}';
/** Namespaces whose fields may have an effect. Nobody may leave them out of the hash. */
export const ALWAYS_HASHED: ReadonlySet<string> = new Set(
  ['epcis', 'cbv', 'cbvmda', 'gs1'].map(name => GS1_PREFIXES.get(name)!),
);

const MAPS_MAX = 32;
const TERMS_MAX = 256;
const IRI = /^[A-Za-z][A-Za-z0-9+.-]{0,31}:[\x21-\x7e]{1,255}$/;
const TERM = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/;
/** `_` is the prefix of blank nodes. */
const ANY_TERM = /^(?!_$)(?!@)[!-.0-~\u00a1-\uffff]{1,64}$/;
/** Schemes of URIs, which no context may use as a prefix. */
export const SCHEMES: ReadonlySet<string> = new Set(['http', 'https', 'urn', 'ni', 'geo', 'tag', 'did']);

/**
 * A key is repeated for every member of its list. Without this limit the canonical string could grow with the square of
 * the event's size.
 */
const KEY_LENGTH_MAX = 256;

/** The terms and prefixes that the context of one event defines. */
export type Terms = ReadonlyMap<string, string>;

/**
 * Reads the `@context` of an event or document. Calls {@link fail} unless it includes the GS1 context, without which no
 * field has a meaning.
 */
export function readContext(context: Json | undefined, isWide = true): Terms {
  if (context === undefined) fail('UNKNOWN_CONTEXT', '@context is missing');
  const parts = isJsonArray(context) ? context : [context];
  if (parts.length > MAPS_MAX) fail('BAD_CONTEXT', `more than ${MAPS_MAX} contexts`);
  const terms = new Map(GS1_PREFIXES);
  let hasGs1Context = false;
  const imported = (part: Json): readonly Json[] =>
    isWide && isJsonObject(part) && part.has('@import') ? [part.get('@import')!, part] : [part];
  for (const part of parts.flatMap(imported)) {
    if (isJsonObject(part)) readTerms(part, terms, isWide);
    else if (typeof part !== 'string') fail('BAD_CONTEXT', 'neither a URL nor a map of terms');
    else if (isWide ? ANY_GS1_CONTEXT.test(part) : GS1_CONTEXTS.has(part)) hasGs1Context = true;
    else fail('UNKNOWN_CONTEXT', part);
  }
  if (!hasGs1Context) fail('UNKNOWN_CONTEXT', 'the EPCIS context is missing');
  return terms;
}

/**
 * Adds the terms of a map. A term can use a prefix that the same map defines, before or after it, because the order of
 * names in JSON has no meaning (JSON-LD 1.1 API, 4.2.2 and 5.2.2).
 */
function readTerms(map: JsonObject, terms: Map<string, string>, isWide: boolean): void {
  const started = new Set<string>();
  const finished = new Set<string>();

  function definePrefixOf(text: string): void {
    const prefix = prefixOf(text);
    if (prefix !== null && map.has(prefix)) define(prefix);
  }

  function define(term: string): void {
    if (finished.has(term)) return;
    if (started.has(term)) fail('BAD_CONTEXT', `${term} is defined by itself`);
    started.add(term);
    // Each started term is a call within that of the one before. A longer chain could exceed the stack.
    if (started.size - finished.size > TERMS_MAX) fail('BAD_CONTEXT', `more than ${TERMS_MAX} terms`);
    const meaning = map.get(term)!;
    const id = isJsonObject(meaning) ? meaning.get('@id') : meaning;
    for (const text of [term, id]) if (typeof text === 'string') definePrefixOf(text);
    (isWide ? addAnyTerm : addTerm)(term, meaning, terms);
    finished.add(term);
  }

  if (isWide && map.has(VOCAB)) define(VOCAB);
  for (const term of map.keys()) define(term);
}

/** Like {@link addTerm}, for everything that a context of JSON-LD 1.1 can have. */
function addAnyTerm(term: string, meaning: Json, terms: Map<string, string>): void {
  if (term === '@import' || WITHOUT_EFFECT.includes(term)) return;
  const definition = isJsonObject(meaning) ? meaning : new Map([['@id', meaning]]);
  for (const keyword of definition.keys()) if (!OF_DEFINITIONS.test(keyword)) fail('BAD_CONTEXT', `${term} ${keyword}`);
  const given = definition.has('@id') ? definition.get('@id') : definition.get('@reverse');
  if (given !== undefined && given !== null && typeof given !== 'string') fail('BAD_CONTEXT', term);
  if (term.includes(':')) {
    addTerm(term, new Map(typeof given === 'string' ? [['@id', given]] : []), terms);
    return;
  }
  if (given === null) {
    if (GS1_PREFIXES.has(term)) fail('BAD_CONTEXT', `${term} has two meanings`);
    terms.delete(term);
    return;
  }
  // Another name for a keyword, such as `id` for `@id`.
  if (given?.startsWith('@') && !term.startsWith('@')) return;
  const written = given ?? term;
  const iri = written.includes(':')
    ? expandCompact(written, terms)
    : ((given === undefined ? undefined : terms.get(written)) ?? (terms.get(VOCAB) ?? '') + written);
  if (GS1_SPELLINGS.get(term)?.test(iri)) return;
  // Contexts of industries repeat the definitions of the standard.
  if (EVENT_FIELDS.has(term) && iri.startsWith(GS1_PREFIXES.get('epcis')!)) return;
  if (given === undefined && !iri.includes(':')) fail('BAD_CONTEXT', `${term} without @id`);
  if ((term !== VOCAB && !ANY_TERM.test(term)) || SCHEMES.has(term) || EVENT_FIELDS.has(term))
    fail('BAD_CONTEXT', term);
  if (!IRI.test(iri)) fail('BAD_CONTEXT', `${term}: ${written}`);
  if ((GS1_PREFIXES.get(term) ?? iri) !== iri) fail('BAD_CONTEXT', `${term} has two meanings`);
  terms.set(term, iri);
  if (terms.size > TERMS_MAX) fail('BAD_CONTEXT', `more than ${TERMS_MAX} terms`);
}

function addTerm(term: string, meaning: Json, terms: Map<string, string>): void {
  const iri = typeof meaning === 'string' ? meaning : iriOfDefinition(term, meaning, terms);
  if (iri === null) return;
  if (!TERM.test(term) || SCHEMES.has(term) || EVENT_FIELDS.has(term)) fail('BAD_CONTEXT', term);
  const expanded = expandCompact(iri, terms);
  if (!IRI.test(expanded)) fail('BAD_CONTEXT', `${term}: ${iri}`);
  const known = terms.get(term);
  if (known !== undefined && known !== expanded) fail('BAD_CONTEXT', `${term} has two meanings`);
  terms.set(term, expanded);
  if (terms.size > TERMS_MAX) fail('BAD_CONTEXT', `more than ${TERMS_MAX} terms`);
}

/** The IRI of a term that is defined by a map. Null if the map only sets the type of the values of a known term. */
function iriOfDefinition(term: string, meaning: Json, terms: Terms): string | null {
  if (!isJsonObject(meaning)) return fail('BAD_CONTEXT', term);
  for (const [keyword, value] of meaning) {
    if (!['@id', '@type', '@container'].includes(keyword) || typeof value !== 'string')
      fail('BAD_CONTEXT', `${term} ${keyword}`);
  }
  const iri = meaning.get('@id');
  if (term.includes(':')) {
    const own = expandCompact(term, terms);
    if (own === term && !SCHEMES.has(term.split(':')[0]!)) fail('UNKNOWN_CONTEXT', term);
    if (typeof iri === 'string' && expandCompact(iri, terms) !== own) fail('BAD_CONTEXT', term);
    return null;
  }
  return typeof iri === 'string' ? iri : fail('BAD_CONTEXT', `${term} without @id`);
}

/** Returns the part of `prefix:name` before the colon; null if the text has another form. */
function prefixOf(text: string): string | null {
  const colon = text.indexOf(':');
  return colon < 1 || text.startsWith('//', colon + 1) ? null : text.slice(0, colon);
}

/** Splits `prefix:name` into the IRI of the prefix and the name. Returns null for any other text. */
function splitCompact(text: string, terms: Terms): readonly [namespace: string, name: string] | null {
  const prefix = prefixOf(text);
  if (prefix === null) return null;
  const namespace = terms.get(prefix);
  return namespace === undefined ? null : [namespace, text.slice(prefix.length + 1)];
}

/** Replaces a declared prefix in `prefix:name` by its IRI. Returns any other text unchanged. */
export const expandCompact = (text: string, terms: Terms): string => splitCompact(text, terms)?.join('') ?? text;

/** The IRI of a field outside the standard. Returns the names of the standard's fields unchanged. */
export const fieldIri = (name: string, terms: Terms): string => expandCompact(terms.get(name) ?? name, terms);

/** Whether a name has no prefix, and is no term of the context. */
export const isBareName = (name: string, terms: Terms): boolean => !name.includes(':') && !terms.has(name);

/** A field of the standard in the wrong place must not pass as an extension: the rules would read it unchecked. */
const isOfVocab = (name: string, terms: Terms): boolean =>
  terms.has(VOCAB) && isBareName(name, terms) && !EVENT_FIELDS.has(name);

/**
 * Like {@link extensionKey}, for a name inside another extension field. It needs no namespace: the schemas leave open
 * what such a field contains.
 */
export function nestedKey(name: string, terms: Terms): string {
  const isPlain = name.startsWith('@') || (isBareName(name, terms) && !isOfVocab(name, terms));
  return isPlain && name.length <= KEY_LENGTH_MAX ? name : extensionKey(name, terms);
}

/** The canonical key `{namespace}name` of a field outside the standard. */
export function extensionKey(name: string, terms: Terms): string {
  const key = keyOf(name, terms);
  return key.length > KEY_LENGTH_MAX ? fail('BAD_EVENT', `a name of ${key.length} characters: ${name}`) : key;
}

function keyOf(name: string, terms: Terms): string {
  const compact = splitCompact(name, terms);
  if (compact !== null) return `{${compact[0]}}${compact[1]}`;
  if (isOfVocab(name, terms)) return `{${terms.get(VOCAB)}}${name}`;
  const iri = terms.get(name) ?? name;
  if (!iri.includes(':')) return fail('BAD_EVENT', `${name} is no field of this event`);
  if (terms.get(name) === undefined && !SCHEMES.has(name.split(':')[0]!)) return fail('UNKNOWN_CONTEXT', name);
  const end = Math.max(iri.lastIndexOf('/'), iri.lastIndexOf('#'));
  const nameStart = (end >= 0 ? end : iri.lastIndexOf(':')) + 1;
  return `{${iri.slice(0, nameStart)}}${iri.slice(nameStart)}`;
}

/** Limits of the payload of a capture. */
export const IGNORE_FIELDS_MAX = 64;
export const IGNORE_FIELD_BYTES_MAX = 256;

/**
 * The canonical keys of the fields that the hash leaves out. They must be namespaced, and outside the GS1 vocabularies.
 */
export function ignoredKeys(fields: readonly string[], terms: Terms): ReadonlySet<string> {
  if (fields.length > IGNORE_FIELDS_MAX) fail('BAD_IGNORE_FIELD', `more than ${IGNORE_FIELDS_MAX}`);
  return new Set(
    fields.map(field => {
      if (!field.includes(':') || utf8(field).length > IGNORE_FIELD_BYTES_MAX) return fail('BAD_IGNORE_FIELD', field);
      const key = extensionKey(field, terms);
      return ALWAYS_HASHED.has(key.slice(1, key.indexOf('}'))) ? fail('BAD_IGNORE_FIELD', field) : key;
    }),
  );
}

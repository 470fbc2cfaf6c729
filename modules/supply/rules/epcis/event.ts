/**
 * Reads an EPCIS 2.0 event: checks its form, computes its hash, and extracts the content that the rules of the ledger
 * use.
 */

import { ANY_SENSOR_WORD, READ_WIDELY, RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Result } from '../../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../../ledger/types/ids.ts';
import {
  isJsonArray,
  isJsonNumber,
  isJsonObject,
  isSpace,
  type Json,
  type JsonNumber,
  type JsonObject,
  parseJson,
} from '../../../../ledger/types/json.ts';
import { DAY_MS, parseTime } from '../../../../ledger/types/timestamp.ts';
import { type Decimal, parseDecimal } from './decimal.ts';
import { canonicalUri, distinct, type Id, readId } from './epc-id.ts';
import {
  createSortBudget,
  declarationHash,
  eventHash,
  type HashContext,
  hashUri,
  prehash,
  readTime,
} from './event-hash.ts';
import { type EventType, isEventType } from './fields.ts';
import { qualifierOf } from './gs1-keys.ts';
import {
  expandCompact,
  hasXmlNamespace,
  ignoredKeys,
  MASTER_DATA,
  nestedKey,
  readContext,
  type Terms,
} from './json-ld-context.ts';
import { fail, type ParseError, tryParse } from './parse-error.ts';
import { anyWordUri, BIZ_STEP, DISPOSITION, SOURCE_DESTINATION, type Vocabulary } from './vocabulary.ts';
import { weightOfJson, weightOfSorting } from './weight.ts';

export type Action = 'ADD' | 'OBSERVE' | 'DELETE';

/** An amount of a class or lot. */
export interface Quantity {
  readonly class: Id;
  /** Null: the event states no amount, so none is counted. */
  readonly amount: Decimal | null;
  /** UN/ECE Recommendation 20 code; empty for pieces. */
  readonly unit: string;
}

/** A party or location that things come from or go to. */
export interface Party {
  /** URI of the CBV, such as `…/SDT-possessing_party`. */
  readonly type: string;
  readonly id: Id;
}

export interface Declaration {
  readonly hash: Hash;
  readonly correctives: readonly string[];
}

/** The content of an event that the rules of the ledger and queries use. */
export interface EventContent {
  readonly type: EventType;
  readonly time: Millis;
  readonly action: Action | null;
  readonly bizStep: string | null;
  readonly disposition: string | null;
  /** Dispositions that last until an event unsets them, whatever `disposition` later events have. */
  readonly persistentDisposition: { readonly set: readonly string[]; readonly unset: readonly string[] };
  readonly parent: Id | null;
  /** `epcList` or `childEPCs`, without duplicates. */
  readonly epcs: readonly Id[];
  /** `quantityList` or `childQuantityList`. */
  readonly quantities: readonly Quantity[];
  readonly inputs: readonly Id[];
  readonly inputQuantities: readonly Quantity[];
  readonly outputs: readonly Id[];
  readonly outputQuantities: readonly Quantity[];
  readonly transformation: string | null;
  readonly sources: readonly Party[];
  readonly destinations: readonly Party[];
  readonly readPoint: string | null;
  readonly bizLocation: string | null;
  /** `lotNumber` in the instance or lot master data. */
  readonly lotNumber: string | null;
  /** The end of the day of `itemExpirationDate`, in UTC. */
  readonly expires: Millis | null;
}

export interface EpcisEvent extends EventContent {
  readonly declaration: Declaration | null;
  /** The event's own `eventID`. Other members may use the same one. */
  readonly alias: string | null;
  readonly prehash: string;
  readonly hash: Hash;
  /** It may be recorded under these: the hash of versions 1 to 5 of the rules, and that of its twin in XML or JSON. */
  readonly otherHashes: readonly Hash[];
}

/** Whether an event that is recorded under `hash` is this one. */
export const hasHash = (event: EpcisEvent, hash: string | null): boolean =>
  hash !== null && (event.hash === hash || event.otherHashes.includes(hash as Hash));

/** The `eventID` of an event; null if it is only the hash of the content. */
export const ownEventId = ({ alias, hash }: Pick<EpcisEvent, 'alias' | 'hash'>): string | null =>
  alias === hashUri(hash) ? null : alias;

const CORRECTIVES_MAX = 16;
/** Maximum number of sources, and of destinations. A receipt looks for each lot at all of them. */
const PARTIES_MAX = 16;
const ALIAS = /^[A-Za-z][A-Za-z0-9+.-]{0,31}:[\x21-\x7e]{1,224}$/;

/**
 * Reads a bare event with its own `@context`. `ignoreFields` names the fields that its hash leaves out. `weigh` is told
 * the weight of that work, even for an invalid event, and may throw to end it.
 */
export function readEvent(
  bytes: Bytes,
  ignoreFields: readonly string[],
  bytesMax: number,
  weigh?: (weight: number) => void,
  rulesVersion = RULES_VERSION_MAX,
): Result<EpcisEvent, ParseError> {
  const sortBudget = createSortBudget(bytes.length);
  const budgets = [sortBudget];
  const reading = rulesVersion < READ_WIDELY ? 'narrow' : 'wide';
  const read = tryParse(() => {
    const { json, terms } = open(bytes, bytesMax, reading === 'wide');
    const weight = weigh === undefined ? 0 : weightOfJson(json, terms);
    weigh?.(weight);
    const hasOpenVocabulary = rulesVersion >= ANY_SENSOR_WORD;
    const context = {
      terms,
      ignored: ignoredKeys(ignoreFields, terms),
      sortBudget,
      reading,
      hasOpenVocabulary,
    } as const;
    const corrected = new Set<string>();
    const event = eventOf(json, { ...context, onCorrected: what => corrected.add(what) });
    if (corrected.size === 0) return event;
    const again = (other: Partial<HashContext>): string => {
      weigh?.(weight);
      budgets.push(createSortBudget(bytes.length));
      return prehash(event.type, json, { ...context, sortBudget: budgets.at(-1)!, ...other });
    };
    // The reference implementation keeps the namespace of XML. Events whose hash is corrected get exactly its hash.
    const asXml = corrected.has('name') ? again({ isAsXml: true }) : event.prehash;
    const canonical = hasXmlNamespace(json.get('@context')!) ? asXml : event.prehash;
    const former = tryParse(() => again({ reading: 'former' }));
    const others = new Set([...(former.ok ? [former.value] : []), asXml, event.prehash]);
    others.delete(canonical);
    return { ...event, prehash: canonical, hash: eventHash(canonical), otherHashes: [...others].map(eventHash) };
  });
  weigh?.(weightOfSorting(budgets.reduce((sum, { used }) => sum + used, 0)));
  return read;
}

export function open(
  bytes: Bytes,
  bytesMax: number,
  isWide: boolean,
): { readonly json: JsonObject; readonly terms: Terms } {
  const read = parseJson(bytes, bytesMax);
  if (!read.ok) return fail('BAD_JSON', `${read.error.reason} at ${read.error.offset}`);
  if (!isJsonObject(read.value)) return fail('BAD_EVENT', 'not an object');
  const json = trimmed(read.value) as JsonObject;
  return { json, terms: readContext(json.get('@context'), isWide) };
}

/** Removes the space around a text. Unlike `trim`, keeps other characters that look empty. */
export function trimSpace(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && isSpace(text.charCodeAt(start))) start++;
  while (end > start && isSpace(text.charCodeAt(end - 1))) end--;
  return text.slice(start, end);
}

/**
 * Removes the space around every text in the event. This comes first, so that the same text is checked, hashed and
 * stored.
 */
function trimmed(json: Json): Json {
  if (isJsonArray(json)) return json.map(trimmed);
  if (!isJsonObject(json)) return typeof json === 'string' ? trimSpace(json) : json;
  const members = new Map<string, Json>();
  for (const [name, value] of json) members.set(name, trimmed(value));
  return members;
}

function eventOf(json: JsonObject, context: HashContext): EpcisEvent {
  const type = json.get('type');
  if (typeof type !== 'string') return fail('UNKNOWN_EVENT_TYPE', '');
  if (!isEventType(type)) return fail('UNKNOWN_EVENT_TYPE', type);
  // Checks the form of every field, so the code below can rely on the types.
  const canonical = prehash(type, json, context);
  const event: EpcisEvent = {
    ...contentOf(type, json, context.terms, context.reading !== 'narrow'),
    declaration: declaration(json.get('errorDeclaration'), context),
    alias: alias(json.get('eventID')),
    prehash: canonical,
    hash: eventHash(canonical),
    otherHashes: [],
  };
  checkContents(event, json);
  return event;
}

/** Never change the order of these fields. If an event has two errors, every node must report the same one. */
export function contentOf(type: EventType, json: JsonObject, terms: Terms, isWide: boolean): EventContent {
  return {
    type,
    time: readTime(json.get('eventTime') as string, 'eventTime'),
    action: (json.get('action') as Action | undefined) ?? null,
    bizStep: word(json.get('bizStep'), BIZ_STEP, terms),
    disposition: word(json.get('disposition'), DISPOSITION, terms),
    persistentDisposition: persistentDisposition(json.get('persistentDisposition'), terms),
    parent: json.has('parentID') ? instance(json.get('parentID')!, 'parentID', terms) : null,
    epcs: instances(json, json.has('epcList') ? 'epcList' : 'childEPCs', terms),
    quantities: quantities(json, json.has('quantityList') ? 'quantityList' : 'childQuantityList', terms),
    inputs: instances(json, 'inputEPCList', terms),
    inputQuantities: quantities(json, 'inputQuantityList', terms),
    outputs: instances(json, 'outputEPCList', terms),
    outputQuantities: quantities(json, 'outputQuantityList', terms),
    transformation: json.has('transformationID')
      ? id(json.get('transformationID')!, 'transformationID', terms).uri
      : null,
    sources: parties(json, 'source', terms),
    destinations: parties(json, 'destination', terms),
    readPoint: place(json.get('readPoint'), terms),
    bizLocation: place(json.get('bizLocation'), terms),
    lotNumber: (isWide ? anyLotNumber : lotNumber)(json.get('ilmd'), terms),
    expires: expiry(json.get('ilmd'), terms),
  };
}

export const list = (json: JsonObject, name: string): readonly Json[] =>
  (json.get(name) as readonly Json[] | undefined) ?? [];

const id = (text: Json, at: string, terms: Terms): Id => readId(expandCompact(text as string, terms), at);

function instance(text: Json, at: string, terms: Terms): Id {
  const read = id(text, at, terms);
  return read.level === 'instance' ? read : fail('BAD_ID', `${at}: ${read.uri} names a class`);
}

const instances = (json: JsonObject, name: string, terms: Terms): readonly Id[] =>
  distinct(list(json, name).map((text, i) => instance(text, `${name}[${i}]`, terms)));

function quantities(json: JsonObject, name: string, terms: Terms): readonly Quantity[] {
  return list(json, name).map((element, i) => {
    const fields = element as JsonObject;
    const at = `${name}[${i}]`;
    const kind = id(fields.get('epcClass')!, `${at}.epcClass`, terms);
    if (kind.ai !== null && kind.level === 'instance') fail('BAD_ID', `${at}: ${kind.uri} names an instance`);
    const written = fields.get('quantity') as JsonNumber | undefined;
    const amount = written === undefined ? null : (parseDecimal(written.decimal) ?? fail('BAD_QUANTITY', at));
    return { class: kind, amount, unit: (fields.get('uom') as string | undefined) ?? '' };
  });
}

function parties(json: JsonObject, name: 'source' | 'destination', terms: Terms): readonly Party[] {
  const listed = list(json, `${name}List`);
  if (listed.length > PARTIES_MAX) fail('BAD_EVENT', `more than ${PARTIES_MAX} in ${name}List`);
  return listed.map((element, i) => ({
    type: word((element as JsonObject).get('type'), SOURCE_DESTINATION, terms)!,
    id: id((element as JsonObject).get(name)!, `${name}List[${i}]`, terms),
  }));
}

export const word = (text: Json | undefined, vocabulary: Vocabulary, terms: Terms): string | null =>
  text === undefined ? null : anyWordUri(vocabulary, expandCompact(text as string, terms));

function persistentDisposition(json: Json | undefined, terms: Terms): Record<'set' | 'unset', readonly string[]> {
  const words = (name: string): readonly string[] => {
    const given = isJsonObject(json) ? (json.get(name) ?? []) : [];
    return (isJsonArray(given) ? given : [given]).map(text => word(text, DISPOSITION, terms)!);
  };
  return { set: words('set'), unset: words('unset') };
}

export const uri = (text: Json | undefined, terms: Terms): string => canonicalUri(expandCompact(text as string, terms));

const place = (json: Json | undefined, terms: Terms): string | null =>
  isJsonObject(json) ? uri(json.get('id'), terms) : null;

const masterData = (ilmd: Json | undefined, field: string, terms: Terms): readonly Json[] =>
  isJsonObject(ilmd)
    ? [...ilmd].filter(([name]) => nestedKey(name, terms) === MASTER_DATA + field).map(([, value]) => value)
    : [];

function lotNumber(ilmd: Json | undefined, terms: Terms): string | null {
  const values = masterData(ilmd, 'lotNumber', terms);
  const [value] = values;
  if (value === undefined) return null;
  // Two lot numbers would have the same hash in either order, but different effects.
  if (values.length > 1 || typeof value !== 'string') return fail('BAD_EVENT', 'ilmd lotNumber is not one text');
  // No id can name any other lot, so a recall would not find what belongs to it.
  return qualifierOf('10', value) === null
    ? fail('BAD_EVENT', 'ilmd lotNumber has a space or another character that GS1 does not allow, or not 1 to 20')
    : value;
}

/** GS1's rules bind only its keys. A number that no key can have names no lot, but searches find it. */
function anyLotNumber(ilmd: Json | undefined, terms: Terms): string | null {
  const values = masterData(ilmd, 'lotNumber', terms)
    .flat()
    .filter(value => value !== null && value !== '');
  const [value] = values;
  if (value === undefined) return null;
  const text = isJsonNumber(value) ? value.decimal : isJsonObject(value) ? value.get('@value') : value;
  return values.length === 1 && typeof text === 'string' ? text : fail('BAD_EVENT', 'ilmd lotNumber is not one text');
}

/** Only alerts depend on the expiration date, so an invalid one is ignored. */
function expiry(ilmd: Json | undefined, terms: Terms): Millis | null {
  const [date, another] = masterData(ilmd, 'itemExpirationDate', terms);
  const midnight = another === undefined ? parseTime(`${String(date).slice(0, 10)}T00:00:00Z`) : null;
  return midnight === null ? null : midnight + DAY_MS;
}

function declaration(json: Json | undefined, context: HashContext): Declaration | null {
  if (json === undefined) return null;
  if (!isJsonObject(json)) return fail('BAD_EVENT', 'errorDeclaration is not an object');
  const hash = declarationHash(json, context);
  const named = json.get('correctiveEventIDs') ?? [];
  const correctives = (isJsonArray(named) ? named : [named]) as readonly string[];
  if (correctives.length > CORRECTIVES_MAX) fail('BAD_EVENT', `more than ${CORRECTIVES_MAX} correctiveEventIDs`);
  return { hash, correctives };
}

function alias(json: Json | undefined): string | null {
  if (json === undefined) return null;
  return typeof json === 'string' && ALIAS.test(json) ? json : fail('BAD_EVENT', 'eventID is not a URI');
}

/** Checks which fields must occur together (EPCIS 2.0 §7.4, and its JSON schema). */
function checkContents(event: EpcisEvent, json: JsonObject): void {
  const listed = event.epcs.length + event.quantities.length > 0;
  const hasSensorData = list(json, 'sensorElementList').length > 0 && json.has('readPoint');
  const require = (condition: boolean, what: string): void => {
    if (!condition) fail('BAD_EVENT', `${event.type} ${what}`);
  };
  switch (event.type) {
    case 'ObjectEvent':
      require(listed || json.has('epcList') || hasSensorData, 'names nothing');
      require(event.action === 'ADD' || !json.has('ilmd'), 'may have ilmd with action ADD alone');
      return;
    case 'AggregationEvent':
    case 'AssociationEvent':
      require(event.parent !== null || event.action === 'OBSERVE', 'has no parentID');
      require(listed || event.action === 'DELETE', 'has no children');
      return;
    case 'TransactionEvent':
      require(listed || json.has('epcList') || event.parent !== null || event.action === 'DELETE', 'names nothing');
      return;
    case 'TransformationEvent': {
      const hasInputs = event.inputs.length + event.inputQuantities.length > 0;
      const hasOutputs = event.outputs.length + event.outputQuantities.length > 0;
      require(event.transformation === null
        ? hasInputs && hasOutputs
        : hasInputs || hasOutputs, 'needs inputs and outputs, or a transformationID');
    }
  }
}

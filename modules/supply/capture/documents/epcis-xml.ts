/**
 * Converts EPCIS documents in XML, of versions 1.0 to 2.0, to EPCIS 2.0 JSON-LD with the same events. The ledger's
 * table of fields says how to write each one. What it does not have is an error, so that nothing is lost unnoticed.
 */

import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { EPCIS_CONTEXT, QUORATE_NAMESPACE, skippedNotices } from '../../client/epcis-document.ts';
import {
  ERROR_DECLARATION,
  EVENT_GROUPS,
  type Field,
  type Group,
  isEventType,
  type Scalar,
} from '../../rules/epcis/fields.ts';
import { MASTER_DATA_OF_XML, readContext } from '../../rules/epcis/json-ld-context.ts';
import { tryParse } from '../../rules/epcis/parse-error.ts';
import { renamedWord, type Vocabulary, wordUri } from '../../rules/epcis/vocabulary.ts';
import { parseXml, type XmlElement } from './xml.ts';

interface ConvertedDocument {
  readonly document: JsonObject;
  /** How many there are. */
  readonly events: number;
  /** What was left out and why, as text for the user. */
  readonly notices: readonly string[];
}

const EPCIS = /^urn:epcglobal:epcis(?:-query|-masterdata)?:xsd:[12]$/;
/** The only groups whose fields are attributes in XML. */
export const SENSOR_GROUPS: ReadonlySet<string> = new Set(['sensorMetadata', 'sensorReport']);
/** The text of an element that also has attributes (RDF Schema 1.1, 5.4.3). */
const VALUE = { namespace: 'http://www.w3.org/1999/02/22-rdf-syntax-ns#', prefix: 'rdf', name: 'value' };

/** They contain the fields that versions after 1.0 added (EPCIS 1.2, 9). */
const WRAPPERS: ReadonlySet<string> = new Set(['extension', 'baseExtension']);
const ROOTS: ReadonlySet<string> = new Set([
  'EPCISDocument',
  'EPCISQueryDocument',
  'EPCISMasterDataDocument',
  'QueryResults',
]);
/** The only field of what stands for an event that cannot be converted: the reason. */
export const UNCONVERTED = `${QUORATE_NAMESPACE}unconverted`;
/** The parts of a document around its events. */
const ENVELOPE: ReadonlySet<string> = new Set(
  'EPCISHeader EPCISMasterData EPCISBody QueryResults resultsBody extension schemaVersion queryName subscriptionID'.split(
    ' ',
  ),
);

const text = (name: string): Field => ({ name, shape: { type: 'scalar', of: /./ } });
/** The fields of events that the ledger's table lacks, because the event hash leaves them out. */
export const UNHASHED: readonly Field[] = [
  text('eventID'),
  text('recordTime'),
  { name: 'errorDeclaration', shape: { type: 'group', of: ERROR_DECLARATION } },
];

const jsonObject = (fields: Readonly<Record<string, Json>>): Map<string, Json> => new Map(Object.entries(fields));

const isStandard = (element: XmlElement): boolean => EPCIS.test(element.namespace);

function fail(element: XmlElement, reason: string, hint = 'correct the file, or leave this out'): never {
  throw new FaultError({ code: 'NOT_EPCIS', message: `${element.name} in line ${element.line} ${reason}`, hint });
}

/** The members of an element without text, with those inside its wrappers. */
function membersOf(element: XmlElement, wrappers = 0): readonly Member[] {
  if (element.text !== '') fail(element, 'contains text');
  // In EPCIS 1.2, the outer wrapper of an event has only fields of the standard.
  const isOpen = wrappers > (element.namespace.endsWith(':1') ? 1 : 0);
  return element.members.flatMap(member =>
    isStandard(member) && WRAPPERS.has(member.name)
      ? membersOf(member, wrappers + 1)
      : [isOpen ? { ...member, isOpen } : member],
  );
}

/** `isOpen`: it stands where the schemas allow any name, for later versions of the standard. */
type Member = XmlElement & { readonly isOpen?: true };

/** The QuantityEvent of EPCIS 1 is an observation of a quantity (EPCIS 1.2, 7.4.4). */
function asObjectEvent(event: XmlElement): XmlElement {
  const part = (name: string, members: XmlElement[], text = ''): XmlElement => ({ ...event, name, members, text });
  const isAmount = (member: XmlElement) => isStandard(member) && ['epcClass', 'quantity'].includes(member.name);
  const amount = part('quantityList', [part('quantityElement', event.members.filter(isAmount))]);
  const others = event.members.filter(member => !isAmount(member));
  return { ...event, name: 'ObjectEvent', members: [...others, part('action', [], 'OBSERVE'), amount] };
}

const isEvent = (element: XmlElement): boolean =>
  isStandard(element) && (isEventType(element.name) || element.name === 'QuantityEvent');

const hasDeclaration = ({ name, members }: XmlElement): boolean =>
  name === 'errorDeclaration' || members.some(hasDeclaration);

/** The members of a list, which all have the same name. */
function items(list: XmlElement, name: string): readonly XmlElement[] {
  const members = membersOf(list);
  const other = members.find(member => !isStandard(member) || member.name !== name);
  return other === undefined ? members : fail(other, `cannot be in ${list.name}`);
}

/** XML also allows `+5`, `.5`, `5.` and `007`. Apart from that, a number keeps its text. */
const NUMBER = /^[+-]?(?=\.?\d)0*((?:[1-9]\d*)?)(?:\.(\d*))?((?:[eE][+-]?\d+)?)$/;
const BOOLEANS: ReadonlyMap<string, boolean> = new Map(Object.entries({ true: true, 1: true, false: false, 0: false }));

function numberOf(element: XmlElement): Json {
  const [, whole, fraction, exponent] = NUMBER.exec(element.text) ?? fail(element, 'is no number');
  const sign = element.text.startsWith('-') ? '-' : '';
  return { decimal: `${sign}${whole || '0'}${fraction ? `.${fraction}` : ''}${exponent}` };
}

/** JSON has the words of a vocabulary without its URI. An unknown word stays as it is, for the ledger to refuse. */
function wordOf(vocabulary: Vocabulary, { uri }: XmlElement): string {
  const word = wordUri(vocabulary, renamedWord(vocabulary, uri)) ?? uri;
  return word.startsWith(vocabulary.base) ? word.slice(vocabulary.base.length) : word;
}

function scalarOf(type: Scalar, element: XmlElement): Json {
  const { text, uri, members } = element;
  if (members.length > 0) fail(members[0]!, `cannot be in ${element.name}`);
  if (text === '' || type === 'time' || type instanceof RegExp) return text;
  if (type === 'uri') return uri;
  if (type === 'decimal') return numberOf(element);
  return type === 'boolean'
    ? (BOOLEANS.get(text) ?? fail(element, 'is neither true nor false'))
    : wordOf(type, element);
}

/** The URI schemes of values, such as `urn`. None may become a prefix in `@context`, which would expand those values. */
function schemesIn(element: XmlElement, found = new Set<string>()): ReadonlySet<string> {
  const scheme =
    isStandard(element) && element.uri === element.text ? /^([\w.-]+):/.exec(element.text)?.[1] : undefined;
  if (scheme !== undefined) found.add(scheme);
  for (const member of element.members) schemesIn(member, found);
  return found;
}

/** Gives elements of other namespaces their names in JSON, and collects the prefixes for `@context`. */
function createNames(schemes: ReadonlySet<string>) {
  const prefixes = new Map<string, string>();
  const context = new Map<string, string>();
  let usesXmlNamespace = false;
  let hasPlainNames = false;
  const isAllowed = (prefix: string, iri: string): boolean =>
    !context.has(prefix) &&
    !schemes.has(prefix) &&
    tryParse(() => readContext([EPCIS_CONTEXT, new Map([...context, [prefix, iri]])], false)).ok;

  function nameOf(element: XmlElement): string {
    const { namespace, name } = element;
    const iri = namespace === MASTER_DATA_OF_XML ? `${namespace}:` : namespace;
    usesXmlNamespace ||= iri !== namespace;
    let prefix = prefixes.get(iri);
    if (prefix === undefined) {
      const others = Array.from({ length: context.size + 2 }, (_, i) => `ns${i + 1}`);
      prefix = [element.prefix, ...others].find(candidate => isAllowed(candidate, iri));
      if (prefix === undefined) return fail(element, `has a namespace that the ledger does not accept: ${namespace}`);
      prefixes.set(iri, prefix);
      context.set(prefix, iri);
    }
    return `${prefix}:${name}`;
  }

  /** The name of an element inside one of another namespace. */
  function nestedName(element: XmlElement): string {
    if (element.isQualified || (element.isAttribute && !isStandard(element))) return nameOf(element);
    hasPlainNames = true;
    return element.name;
  }

  /** The hash of an event with plain names depends on how it has the namespace of master data. */
  function withOwnContext(convert: () => JsonObject): JsonObject {
    usesXmlNamespace = false;
    hasPlainNames = false;
    const event = convert();
    const own: Json = [new Map([['cbvmda', MASTER_DATA_OF_XML]])];
    return usesXmlNamespace && hasPlainNames ? new Map([['@context', own], ...event]) : event;
  }

  return { terms: context as JsonObject, withOwnContext, nameOf, nestedName };
}

type Names = ReturnType<typeof createNames>;

/** The value of a field of another namespace: a list if there are several of the same name. */
function extensionOf(names: Names, same: readonly XmlElement[]): Json {
  const values = same.map((element): Json => {
    if (element.members.length === 0) return element.text;
    const text = element.text === '' ? [] : [{ ...element, ...VALUE, isQualified: true, members: [] }];
    const members = Map.groupBy([...text, ...element.members], names.nestedName);
    return new Map([...members].map(([name, all]) => [name, extensionOf(names, all)]));
  });
  return values.length === 1 ? values[0]! : values;
}

function fieldOf(names: Names, { name, shape }: Field, same: readonly XmlElement[]): Json {
  if (shape.type === 'repeated') {
    const elements = name === 'correctiveEventIDs' ? same.flatMap(list => items(list, 'correctiveEventID')) : same;
    return elements.map(element => scalarOf(shape.of, element));
  }
  if (shape.type === 'groups' && !shape.headed) return same.map(element => groupOf(names, element, shape.of));
  const [element, second] = same as [XmlElement, XmlElement?];
  if (second !== undefined) fail(second, 'is given twice');
  switch (shape.type) {
    case 'scalar':
      return scalarOf(shape.of, element);
    case 'list':
      return items(element, shape.item).map(item => scalarOf(shape.of, item));
    case 'group':
      return groupOf(names, element, shape.of);
    case 'groups':
      // Business transactions, sources and destinations are named like the field that has their value.
      return items(element, shape.item || shape.of.fields[1]!.name).map(item => groupOf(names, item, shape.of));
    case 'extensions':
      return groupOf(names, element, { fields: [], extensible: true });
  }
}

function groupOf(
  names: Names,
  element: XmlElement,
  { fields, extensible }: Pick<Group, 'fields' | 'extensible'>,
): JsonObject {
  const json = new Map<string, Json>();
  // Business transactions, sources and destinations have their value as text, and their type as an attribute.
  const hasValue = fields.some(({ name }) => name === element.name);
  const members: readonly Member[] = hasValue ? [...element.members, { ...element, members: [] }] : membersOf(element);
  // Other programs would ignore a field that is written as an attribute, and so read another event.
  const misplaced = members.find(member => member.isAttribute && isStandard(member));
  if (misplaced !== undefined && !hasValue && !SENSOR_GROUPS.has(element.name))
    fail(misplaced, `cannot be an attribute of ${element.name}`);
  for (const [name, same] of Map.groupBy(members, member =>
    isStandard(member) ? member.name : names.nameOf(member),
  )) {
    const field = fields.find(field => field.name === name);
    const isLater = field === undefined && isStandard(same[0]!) && same[0]!.isOpen === true;
    if (field === undefined && (!extensible || (isStandard(same[0]!) && !isLater)))
      fail(same[0]!, `is no field of ${element.name}`);
    const value = field === undefined ? extensionOf(names, same) : fieldOf(names, field, same);
    // Exporters write empty elements for what they do not know. Without its declaration, an error would be recorded.
    const isEmpty = value === '' || (isJsonObject(value) && value.size === 0);
    if (field === undefined || !isEmpty || name === 'errorDeclaration')
      json.set(isLater ? `epcis:${name}` : name, value);
  }
  return json;
}

function eventOf(names: Names, element: XmlElement): JsonObject {
  const { name } = element;
  if (isStandard(element) && name === 'QuantityEvent') return eventOf(names, asObjectEvent(element));
  if (!isStandard(element) || !isEventType(name)) return fail(element, 'is no event of EPCIS 2.0');
  const { fields, extensible } = EVENT_GROUPS[name];
  const group = { fields: [...UNHASHED, ...fields], extensible };
  return names.withOwnContext(() => new Map<string, Json>([['type', name], ...groupOf(names, element, group)]));
}

/** Separates the XML attribute `name` from the rest of an element. */
function split(element: XmlElement, name: string): readonly [value: string, rest: XmlElement] {
  const found = element.members.find(member => member.isAttribute && member.name === name);
  return [found?.uri ?? '', { ...element, members: element.members.filter(member => member !== found) }];
}

function vocabularyElementOf(names: Names, element: XmlElement): JsonObject {
  const [id, rest] = split(element, 'id');
  const attributes: Json[] = [];
  const children: Json[] = [];
  for (const member of membersOf(rest)) {
    if (isStandard(member) && member.name === 'children') {
      for (const { uri } of items(member, 'id')) children.push(uri);
      continue;
    }
    const isAttribute = isStandard(member) && member.name === 'attribute';
    const [name, value] = isAttribute ? split(member, 'id') : [names.nestedName(member), member];
    // In JSON-LD, the namespace of the CBV's attributes ends with a colon.
    const uri = name.replace(/^(urn:epcglobal:cbv:mda)(?=\w)/, '$1:');
    attributes.push(jsonObject({ id: uri, attribute: extensionOf(names, [value]) }));
  }
  return jsonObject({ id, attributes, children });
}

/** Adds the names of what it leaves out to `skipped`. */
function vocabularyOf(names: Names, vocabulary: XmlElement, skipped: string[]): JsonObject {
  const [type, rest] = split(vocabulary, 'type');
  const isList = (member: XmlElement) => isStandard(member) && member.name === 'VocabularyElementList';
  const members = membersOf(rest);
  for (const member of members) if (!isList(member)) skipped.push(member.name);
  const elements = members.filter(isList).flatMap(list => items(list, 'VocabularyElement'));
  return jsonObject({ type, vocabularyElementList: elements.map(element => vocabularyElementOf(names, element)) });
}

/**
 * Converts a document or a bare event. Throws BAD_XML, or NOT_EPCIS if EPCIS 2.0 JSON-LD cannot say the same. With
 * `keepsGoing`, such an event becomes an object with {@link UNCONVERTED} instead, which a capture refuses by itself.
 */
export function convertXml(bytes: Bytes, charset?: string, keepsGoing = false): ConvertedDocument {
  const root = parseXml(bytes, charset);
  const names = createNames(schemesIn(root));
  if (!isEvent(root) && (!isStandard(root) || !ROOTS.has(root.name)))
    fail(root, 'is no EPCIS document', 'give a document of events, query results or master data, or one event');
  const events: JsonObject[] = [];
  const ofDocument = jsonObject({ type: 'EPCISDocument', schemaVersion: '2.0' });
  const skipped: string[] = [];
  const vocabularies: JsonObject[] = [];
  let hasEvents = false;

  function eventOrFault(element: XmlElement): JsonObject {
    try {
      return eventOf(names, element);
    } catch (error) {
      // Without its declaration, an error would count beside its correction.
      if (!keepsGoing || !(error instanceof FaultError) || hasDeclaration(element)) throw error;
      return new Map([[UNCONVERTED, error.message]]);
    }
  }

  function readEnvelope(element: XmlElement, isHeader = false): void {
    for (const member of element.members) {
      const { name, prefix, text } = member;
      if (name === 'ignoreFields') ofDocument.set(names.nameOf(member), member.members.map(names.nameOf));
      else if (!isStandard(member)) skipped.push(`${prefix}:${name}`);
      else if (name === 'creationDate') ofDocument.set(name, text);
      else if (name === 'EventList') {
        // Other programs read only the list in the body, and perhaps only the first.
        if (isHeader || hasEvents) fail(member, `cannot be ${isHeader ? 'in the header' : 'given twice'}`);
        hasEvents = true;
        for (const event of membersOf(member)) events.push(eventOrFault(event));
      } else if (name === 'VocabularyList')
        for (const each of items(member, 'Vocabulary')) vocabularies.push(vocabularyOf(names, each, skipped));
      else if (ENVELOPE.has(name)) readEnvelope(member, isHeader || name === 'EPCISHeader');
      else skipped.push(name);
    }
  }

  if (isEvent(root)) events.push(eventOf(names, root));
  else readEnvelope(root);
  if (vocabularies.length > 0)
    ofDocument.set('epcisHeader', jsonObject({ epcisMasterData: jsonObject({ vocabularyList: vocabularies }) }));
  const document = new Map<string, Json>([
    ['@context', names.terms.size === 0 ? [EPCIS_CONTEXT] : [EPCIS_CONTEXT, names.terms]],
    ...ofDocument,
    ['epcisBody', new Map([['eventList', events]])],
  ]);
  return { document, events: events.length, notices: skippedNotices(skipped) };
}

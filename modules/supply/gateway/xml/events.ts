/** Writes events in the XML of EPCIS 2.0, so that reading them again gives the same hashes. */
import { isJsonArray, isJsonNumber, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { SENSOR_GROUPS, UNHASHED } from '../../capture/documents/epcis-xml.ts';
import { QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import { EVENT_GROUPS, type EventType, type Field, type Scalar } from '../../rules/epcis/fields.ts';
import { expandCompact, extensionKey, MASTER_DATA_OF_XML, readContext } from '../../rules/epcis/json-ld-context.ts';
import { tryParse } from '../../rules/epcis/parse-error.ts';
import { wordUri } from '../../rules/epcis/vocabulary.ts';
import { notAcceptable } from '../http/answer.ts';
import type { CbvFormat } from '../http/negotiation.ts';
import { objectAt, RESULTS_BODY } from '../queries/repository.ts';
import { standalone } from '../queries/results.ts';
import { type Attributes, DECLARATION, EPCIS_NAMESPACE, element, escaped, NOT_XML, textElements } from './markup.ts';

const QUERY_NAMESPACE = 'urn:epcglobal:epcis-query:xsd:2';
/** The text of an element that also has attributes. */
const VALUE = '{http://www.w3.org/1999/02/22-rdf-syntax-ns#}value';
const NAME = /^[\p{L}_][\p{L}\p{Nd}._-]*$/u;

const WHY = 'bizStep disposition readPoint bizLocation';
const REST = 'sourceList destinationList sensorElementList persistentDisposition ilmd';
/** The sequences of the XML schema, after the fields of all events. */
const SEQUENCES: Readonly<Record<EventType, string>> = {
  ObjectEvent: `epcList action ${WHY} bizTransactionList quantityList`,
  AggregationEvent: `parentID childEPCs action ${WHY} bizTransactionList childQuantityList`,
  AssociationEvent: `parentID childEPCs childQuantityList action ${WHY} bizTransactionList`,
  TransactionEvent: `bizTransactionList parentID epcList action ${WHY} quantityList`,
  TransformationEvent: `inputEPCList inputQuantityList outputEPCList outputQuantityList transformationID ${WHY} bizTransactionList`,
};
/** Lists that the schema demands even if they are empty. */
const DEMANDED: Readonly<Partial<Record<EventType, string>>> = {
  ObjectEvent: 'epcList',
  AggregationEvent: 'childEPCs',
  TransactionEvent: 'epcList',
};

function fieldsOf(type: EventType): readonly Field[] {
  const order =
    `eventTime recordTime eventTimeZoneOffset eventID errorDeclaration certificationInfo ${SEQUENCES[type]} ${REST}`.split(
      ' ',
    );
  return [...UNHASHED, ...EVENT_GROUPS[type].fields].sort((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
}

const listOf = (value: Json): readonly Json[] =>
  isJsonArray(value) ? value.flatMap(listOf) : value === null ? [] : [value];
const eachXml = (value: Json, xmlOf: (one: Json) => string): string => listOf(value).map(xmlOf).join('');
const without = (json: JsonObject, name: string) => new Map([...json].filter(([other]) => other !== name));

/** Gives the names and values of one event their text in XML, and collects the prefixes. Throws 406 if there is none. */
function createTexts(event: JsonObject, format: CbvFormat, rootPrefix: string) {
  const terms = readContext(event.get('@context'));
  const prefixes = new Map<string, string>(rootPrefix === '' ? [] : [[EPCIS_NAMESPACE, rootPrefix]]);
  const fail = (what: string): never => {
    throw notAcceptable(`XML cannot have ${what} of the event ${event.get('eventID')}`, 'accept application/json');
  };

  /** Undefined for a name without a namespace, as inside of extensions. */
  function keyOf(name: string): string | undefined {
    const key = tryParse(() => extensionKey(name, terms));
    return key.ok ? key.value : undefined;
  }

  function nameOf(name: string): string {
    const [, iri, local = name] = /^\{(.+)\}(.*)$/s.exec(keyOf(name) ?? '') ?? [];
    if (!NAME.test(local)) fail(`the name ${name}`);
    if (iri === undefined) return local;
    // In XML, the namespace of master data has no colon at its end.
    const namespace = iri === `${MASTER_DATA_OF_XML}:` ? MASTER_DATA_OF_XML : iri;
    if (!prefixes.has(namespace)) {
      const own = terms
        .entries()
        .find(([term, value]) => value === iri && NAME.test(term) && !/^(?:xml|ns\d|epcis$)/i.test(term));
      prefixes.set(namespace, own?.[0] ?? `ns${prefixes.size + 1}`);
    }
    return `${prefixes.get(namespace)}:${local}`;
  }

  function textOf(value: Json, type: Scalar = /./): string {
    if (isJsonNumber(value)) return value.decimal;
    if (typeof value === 'object') return fail('a nested value in an attribute');
    const text = String(value);
    if (text.search(NOT_XML) >= 0) fail('a control character');
    if (type === 'uri') return expandCompact(text, terms);
    if (typeof type === 'string' || type instanceof RegExp) return text;
    const given = expandCompact(text, terms);
    const uri = wordUri(type, given) ?? given;
    if (format === 'Never_Translates' && given.includes(':')) return given;
    const hasUrn = format === 'Always_URN' && type.urn !== null && uri.startsWith(type.base);
    return hasUrn ? type.urn + uri.slice(type.base.length) : uri;
  }

  const attributesOf = (json: JsonObject, fields: readonly Field[]): Attributes =>
    [...json].flatMap(([name, value]) => {
      const shape = fields.find(field => field.name === name)?.shape;
      if (value === null) return [];
      return [shape?.type === 'scalar' ? [name, textOf(value, shape.of)] : [nameOf(name), textOf(value)]] as Attributes;
    });

  return { prefixes, keyOf, nameOf, textOf, attributesOf };
}

type Texts = ReturnType<typeof createTexts>;

function extensionXml(texts: Texts, name: string, value: Json): string {
  const { keyOf, nameOf, textOf, attributesOf } = texts;
  if (!isJsonObject(value)) return element(nameOf(name), escaped(textOf(value)));
  const text = [...value].find(([inner]) => keyOf(inner) === VALUE);
  if (text === undefined) return element(nameOf(name), groupXml(texts, value, []));
  return element(nameOf(name), escaped(textOf(text[1])), attributesOf(without(value, text[0]), []));
}

function memberXml(texts: Texts, name: string, json: JsonObject, fields: readonly Field[]): string {
  const { textOf, attributesOf } = texts;
  if (SENSOR_GROUPS.has(name)) return element(name, '', attributesOf(json, fields));
  if (name !== '') return element(name, groupXml(texts, json, fields));
  // Business transactions, sources and destinations have their value as text, and their type as an attribute.
  const valueName = fields[1]!.name;
  const text = escaped(textOf(json.get(valueName)!, 'uri'));
  return element(valueName, text, attributesOf(without(json, valueName), fields));
}

function fieldXml(texts: Texts, { name, shape }: Field, value: Json): string {
  const scalars = (item: string, type: Scalar): string =>
    eachXml(value, one => element(item, escaped(texts.textOf(one, type))));
  switch (shape.type) {
    case 'scalar':
    case 'repeated':
      if (name === 'correctiveEventIDs') return element(name, scalars('correctiveEventID', shape.of));
      return scalars(name, shape.of);
    case 'list':
      return element(name, scalars(shape.item, shape.of));
    case 'group':
      return memberXml(texts, name, value as JsonObject, shape.of.fields);
    case 'groups': {
      const members = eachXml(value, one => memberXml(texts, shape.item, one as JsonObject, shape.of.fields));
      return shape.headed && members !== '' ? element(name, members) : members;
    }
    case 'extensions':
      return element(name, groupXml(texts, value as JsonObject, []));
  }
}

function groupXml(texts: Texts, json: JsonObject, fields: readonly Field[]): string {
  const given = fields.filter(({ name }) => (json.get(name) ?? null) !== null);
  const standard = given.map(field => fieldXml(texts, field, json.get(field.name)!));
  const others = [...json].filter(([name]) => name !== '@context' && !fields.some(field => field.name === name));
  const extensions = others.map(([name, values]) => eachXml(values, value => extensionXml(texts, name, value)));
  return [...standard, ...extensions].join('');
}

/** Throws 406 if XML cannot say the same. */
function eventXml(event: JsonObject, format: CbvFormat, rootPrefix = ''): string {
  const texts = createTexts(event, format, rootPrefix);
  const type = event.get('type') as EventType;
  const json = without(event, 'type');
  const demanded = DEMANDED[type];
  if (demanded !== undefined && !json.has(demanded)) json.set(demanded, []);
  const content = groupXml(texts, json, fieldsOf(type));
  const namespaces = [...texts.prefixes].map(([namespace, prefix]) => [`xmlns:${prefix}`, namespace] as const);
  return element(rootPrefix === '' ? type : `${rootPrefix}:${type}`, content, namespaces);
}

export const bareEventXml = (event: JsonObject, format: CbvFormat): string =>
  DECLARATION + eventXml(event, format, 'epcis');

export function queryDocumentXml(document: JsonObject, format: CbvFormat): string {
  const events = objectAt(document, ...RESULTS_BODY).get('eventList') as readonly JsonObject[];
  const queryName = objectAt(document, 'epcisBody', 'queryResults').get('queryName');
  const list = element('EventList', events.map(event => eventXml(standalone(event), format)).join('\n'));
  const results = element('epcisq:QueryResults', textElements({ queryName }) + element('resultsBody', list));
  const ignored = (document.get('quorate:ignoreFields') as readonly string[]).map(name => element(name, '')).join('');
  const content = element('EPCISBody', results) + element('quorate:ignoreFields', ignored);
  return (
    DECLARATION +
    element('epcisq:EPCISQueryDocument', content, [
      ['xmlns:epcisq', QUERY_NAMESPACE],
      ['xmlns:quorate', QUORATE_NAMESPACE],
      ['schemaVersion', '2.0'],
      ['creationDate', document.get('creationDate') as string],
    ])
  );
}

/** Writes events in the XML of EPCIS 2.0, so that reading them again gives the same hashes. */
import { isJsonArray, isJsonNumber, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import { ERROR_DECLARATION, EVENT_GROUPS, type EventType, type Field, type Scalar } from '../../rules/epcis/fields.ts';
import { expandCompact, extensionKey, readContext } from '../../rules/epcis/json-ld-context.ts';
import { tryParse } from '../../rules/epcis/parse-error.ts';
import { wordUri } from '../../rules/epcis/vocabulary.ts';
import { notAcceptable } from '../http/answer.ts';
import type { CbvFormat } from '../http/negotiation.ts';
import { objectAt, RESULTS_BODY } from '../queries/repository.ts';
import { standalone } from '../queries/results.ts';
import { type Attributes, DECLARATION, EPCIS_NAMESPACE, element, escaped, NOT_XML, textElements } from './markup.ts';

const QUERY_NAMESPACE = 'urn:epcglobal:epcis-query:xsd:2';
/** In XML, the namespace of master data has no colon at its end. */
const MASTER_DATA = 'urn:epcglobal:cbv:mda';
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

const textField = (name: string): Field => ({ name, shape: { type: 'scalar', of: /./ } });
const UNHASHED: readonly Field[] = [
  textField('recordTime'),
  textField('eventID'),
  { name: 'errorDeclaration', shape: { type: 'group', of: ERROR_DECLARATION } },
];

function fieldsOf(type: EventType): readonly Field[] {
  const order =
    `eventTime recordTime eventTimeZoneOffset eventID errorDeclaration certificationInfo ${SEQUENCES[type]} ${REST}`.split(
      ' ',
    );
  return [...UNHASHED, ...EVENT_GROUPS[type].fields].sort((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
}

const listOf = (value: Json): readonly Json[] =>
  isJsonArray(value) ? value.flatMap(listOf) : value === null ? [] : [value];

/** Throws 406 if XML cannot say the same. */
function eventXml(event: JsonObject, format: CbvFormat, rootPrefix = ''): string {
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
    const namespace = iri === `${MASTER_DATA}:` ? MASTER_DATA : iri;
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

  function extensionXml(name: string, values: Json): string {
    return listOf(values)
      .map(value => {
        if (!isJsonObject(value)) return element(nameOf(name), escaped(textOf(value)));
        const text = [...value].find(([inner]) => keyOf(inner) === VALUE);
        if (text === undefined) return element(nameOf(name), groupXml(value, []));
        const others = new Map([...value].filter(([inner]) => inner !== text[0]));
        return element(nameOf(name), escaped(textOf(text[1])), attributesOf(others, []));
      })
      .join('');
  }

  function memberXml(name: string, json: JsonObject, fields: readonly Field[]): string {
    if (name === 'sensorMetadata' || name === 'sensorReport') return element(name, '', attributesOf(json, fields));
    if (name !== '') return element(name, groupXml(json, fields));
    // Business transactions, sources and destinations have their value as text, and their type as an attribute.
    const valueName = fields[1]!.name;
    const type = new Map([...json].filter(([inner]) => inner !== valueName));
    return element(valueName, escaped(textOf(json.get(valueName)!, 'uri')), attributesOf(type, fields));
  }

  function fieldXml({ name, shape }: Field, value: Json): string {
    const each = (item: string, type: Scalar): string =>
      listOf(value)
        .map(one => element(item, escaped(textOf(one, type))))
        .join('');
    switch (shape.type) {
      case 'scalar':
      case 'repeated':
        return name === 'correctiveEventIDs'
          ? element(name, each('correctiveEventID', shape.of))
          : each(name, shape.of);
      case 'list':
        return element(name, each(shape.item, shape.of));
      case 'group':
        return memberXml(name, value as JsonObject, shape.of.fields);
      case 'groups': {
        const members = listOf(value)
          .map(one => memberXml(shape.item, one as JsonObject, shape.of.fields))
          .join('');
        return shape.headed && members !== '' ? element(name, members) : members;
      }
      case 'extensions':
        return element(name, groupXml(value as JsonObject, []));
    }
  }

  function groupXml(json: JsonObject, fields: readonly Field[]): string {
    const standard = fields.flatMap(field =>
      (json.get(field.name) ?? null) === null ? [] : fieldXml(field, json.get(field.name)!),
    );
    const others = [...json].filter(([name]) => name !== '@context' && !fields.some(field => field.name === name));
    return [...standard, ...others.map(([name, value]) => extensionXml(name, value))].join('');
  }

  const type = event.get('type') as EventType;
  const json = new Map(event);
  json.delete('type');
  const demanded = DEMANDED[type];
  if (demanded !== undefined && !json.has(demanded)) json.set(demanded, []);
  const content = groupXml(json, fieldsOf(type));
  const namespaces = [...prefixes].map(([namespace, prefix]) => [`xmlns:${prefix}`, namespace] as const);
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

/**
 * The query parameters of EPCIS 2.0 (§8.2.7.1) that compare a field of an event with a value, such as
 * `LT_ILMD_cbvmda:bestBeforeDate`. Their names consist of an operator, a part of the event, and a field.
 */

import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { isJsonArray, isJsonNumber, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { parameterError } from '../../../../server/errors.ts';
import { QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import type { CapturedEvent } from '../../queries/captured-events.ts';
import { expandCompact, fieldIri, SCHEMES, type Terms } from '../../rules/epcis/json-ld-context.ts';
import { parseDisposition, parseErrorReason, parseEventId, parseMeasurement, wordParser } from '../event-filters.ts';
import type { Condition } from '../event-search.ts';
import { ANY, compareValues, type Kind, numeric, TIME, text, URI, type Value, word } from './event-values.ts';

/** Whether an event matches, by how its value compares with that of the parameter. */
const OPERATORS: ReadonlyMap<string, (comparison: number) => boolean> = new Map([
  ['EQ', comparison => comparison === 0],
  ['GT', comparison => comparison > 0],
  ['GE', comparison => comparison >= 0],
  ['LT', comparison => comparison < 0],
  ['LE', comparison => comparison <= 0],
]);

/** Finds the parts of an event that have certain fields. */
type Part = (event: JsonObject) => readonly JsonObject[];

const listOf = (value: Json | undefined): readonly Json[] =>
  value === undefined ? [] : isJsonArray(value) ? value : [value];
const part =
  (...path: readonly string[]): Part =>
  event =>
    path.reduce<readonly JsonObject[]>(
      (objects, name) => objects.flatMap(object => listOf(object.get(name))).filter(isJsonObject),
      [event],
    );
const anyOf =
  (...parts: readonly Part[]): Part =>
  event =>
    parts.flatMap(part => part(event));

const EVENT = part();
const DECLARATION = part('errorDeclaration');
const QUANTITY = anyOf(
  ...['quantityList', 'childQuantityList', 'inputQuantityList', 'outputQuantityList'].map(name => part(name)),
);
const METADATA = part('sensorElementList', 'sensorMetadata');
const REPORT = part('sensorElementList', 'sensorReport');
const SENSOR = anyOf(METADATA, REPORT);

const AMOUNT = numeric('always');
const HEX = text(hex => ok(hex.toUpperCase()));

interface Field {
  readonly part: Part;
  /** Null: one can only ask whether the field exists. */
  readonly kind: Kind | null;
  readonly name: string;
}

const field = (parameter: string, part: Part, kind: Kind | null, name = parameter): readonly [string, Field] => [
  parameter,
  { part, kind, name },
];

/** The fields of the standard, by their names in parameters. Those that are search terms are in `query.ts`. */
export const FIELDS: ReadonlyMap<string, Field> = new Map([
  field('persistentDisposition_unset', part('persistentDisposition'), word(parseDisposition), 'unset'),
  field('quantity', QUANTITY, numeric('optional')),
  field('errorDeclaration', EVENT, null),
  field('errorDeclarationTime', DECLARATION, TIME, 'declarationTime'),
  field('errorReason', DECLARATION, word(parseErrorReason), 'reason'),
  field('correctiveEventID', DECLARATION, text(parseEventId), 'correctiveEventIDs'),
  field('sensorElementList', EVENT, null),
  field('time', SENSOR, TIME),
  field('startTime', METADATA, TIME),
  field('endTime', METADATA, TIME),
  field('deviceID', SENSOR, URI),
  field('dataProcessingMethod', SENSOR, URI),
  field('bizRules', SENSOR, URI),
  field('type', REPORT, word(parseMeasurement)),
  field('microorganism', REPORT, URI),
  field('chemicalSubstance', REPORT, URI),
  field('value', REPORT, AMOUNT),
  field('minValue', REPORT, AMOUNT),
  field('maxValue', REPORT, AMOUNT),
  field('meanValue', REPORT, AMOUNT),
  field('sDev', REPORT, numeric('always', true)),
  field('percRank', REPORT, numeric('never')),
  field('percValue', REPORT, AMOUNT),
  field('stringValue', REPORT, text(ok)),
  field('booleanValue', REPORT, text(wordParser(['true', 'false']))),
  field('hexBinaryValue', REPORT, HEX),
  field('uriValue', REPORT, URI),
]);

/** The parts of an event that can have extension fields, by what precedes the field in parameters. */
const EXTENSIBLE: ReadonlyMap<string, Part> = new Map([
  ['', EVENT],
  ['ILMD_', part('ilmd')],
  ['ERROR_DECLARATION_', DECLARATION],
  ['readPoint_', part('readPoint')],
  ['bizLocation_', part('bizLocation')],
  ['SENSORELEMENT_', part('sensorElementList')],
  ['SENSORMETADATA_', METADATA],
  ['SENSORREPORT_', REPORT],
]);
const EXTENSION = new RegExp(`^(INNER_)?(${[...EXTENSIBLE.keys()].filter(Boolean).join('|')}|)(.+)$`, 's');

/** The values of the extension field `iri` in some objects, or in the objects inside their extension fields. */
function extensionValues(objects: readonly JsonObject[], iri: string, isInner: boolean, context: Terms) {
  const found: Json[] = [];
  function searchInside(value: Json): void {
    for (const each of listOf(value)) if (isJsonObject(each)) search(each);
  }
  function search(object: JsonObject): void {
    for (const [name, value] of object) {
      if (fieldIri(name, context) === iri) for (const each of listOf(value)) found.push(each);
      if (isInner) searchInside(value);
    }
  }
  for (const object of objects)
    if (!isInner) search(object);
    else
      for (const [name, value] of object)
        if (fieldIri(name, context).includes(':')) listOf(value).forEach(searchInside);
  return found;
}

/** What a parameter compares. */
interface Subject {
  readonly kind: Kind | null;
  /** The unit at the end of the parameter. */
  readonly unit: string | null;
  /** The values in an event, with their units. */
  readonly valuesOf: (event: CapturedEvent) => readonly (readonly [value: Json, unit?: Json | undefined])[];
}

/** Null if the standard has no such field, or one without a unit. */
function standardField(name: string): Subject | null {
  const [, measured = '', unit] = /^(\w+)_([A-Z0-9]{2,4})$/.exec(name) ?? [];
  const plain = FIELDS.get(name);
  const found = plain ?? FIELDS.get(measured);
  if (found === undefined || (plain === undefined && (found.kind?.unit ?? 'never') === 'never')) return null;
  return {
    kind: found.kind,
    unit: plain === undefined ? unit! : null,
    valuesOf: ({ json }) =>
      found
        .part(json)
        .flatMap(object => listOf(object.get(found.name)).map(value => [value, object.get('uom')] as const)),
  };
}

/** Null if the name is not that of an extension field. */
function extensionField(parameter: string, name: string, context: Terms): Result<Subject, Fault> | null {
  const [, inner, partName = '', field = ''] = EXTENSION.exec(name)!;
  const [prefix, local] = field.split(':') as [string, string?];
  if (local === undefined)
    return inner === undefined && partName === ''
      ? null
      : parameterError(
          parameter,
          `${parameter} lacks the prefix of the field`,
          'write it like EQ_ILMD_cbvmda:lotNumber',
        );
  const iri = expandCompact(field, context);
  if (iri === field && !SCHEMES.has(prefix))
    return parameterError(
      parameter,
      `the prefix ${prefix} in ${parameter} is not defined`,
      `send the header GS1-Extensions: ${prefix}=NAMESPACE, with the namespace from the @context of the events`,
    );
  if (iri.startsWith(QUORATE_NAMESPACE))
    return parameterError(
      parameter,
      `${parameter} is a field that the ledger adds to its answers`,
      'filter the answers',
    );
  const part = EXTENSIBLE.get(partName)!;
  return ok({
    kind: ANY,
    unit: null,
    valuesOf: event =>
      extensionValues(part(event.json), iri, inner !== undefined, event.context).map(extension => [extension]),
  });
}

const parseExists = wordParser(['true', 'false']);

const textOf = (value: Json | undefined): string =>
  isJsonNumber(value) ? value.decimal : typeof value === 'object' ? '' : String(value ?? '');

/** A field can have tens of thousands of values, and consensus would wait until all of them are compared. */
const VALUES_PER_STEP = 64;

const anyValue = (
  { valuesOf }: Subject,
  holds: (event: CapturedEvent, value: Json, unit?: Json) => boolean,
): Condition =>
  function* (event) {
    yield;
    let count = 0;
    for (const [value, unit] of valuesOf(event)) {
      if (holds(event, value, unit)) return true;
      if (++count % VALUES_PER_STEP === 0) yield;
    }
    return false;
  };

/**
 * Parses a parameter that compares a field; null if it is not one. An event matches if any of its values matches any of
 * `alternatives`. `context` is that of the request.
 */
export function parseFieldFilter(
  parameter: string,
  alternatives: readonly string[],
  context: Terms,
): Result<Condition, Fault> | null {
  const [, operator = '', name = ''] = /^([A-Z]+)_(.+)$/s.exec(parameter) ?? [];
  const matches = OPERATORS.get(operator);
  if (matches === undefined && operator !== 'EXISTS') return null;
  const standard = standardField(name);
  const subject = standard === null ? extensionField(parameter, name, context) : ok(standard);
  if (!subject?.ok) return subject;
  const { kind, unit, valuesOf } = subject.value;
  if (matches === undefined) {
    if (unit !== null) return null;
    // `false` matches every event. The standard's table gives the parameter no value, its REST interface a boolean.
    const exists = parseExists(alternatives.join('|') || 'true', parameter);
    if (!exists.ok) return exists;
    return ok(function* (event) {
      yield;
      return exists.value === 'false' || valuesOf(event).length > 0;
    });
  }
  if (kind === null) return parameterError(parameter, `${name} has no value to compare`, `use EXISTS_${name}`);
  if (kind.unit === 'always' && unit === null)
    return parameterError(
      parameter,
      `${parameter} lacks a unit`,
      `add its UN/ECE code, such as ${parameter}_CEL for °C`,
    );
  const wanted: Value[] = [];
  for (const each of alternatives) {
    const value = kind.parse(each, parameter, context, unit ?? '');
    if (!value.ok) return value;
    if (typeof value.value === 'string' && operator !== 'EQ')
      return parameterError(parameter, `${parameter} can only compare numbers and times`, `use EQ_${name}`);
    wanted.push(value.value);
  }
  return ok(
    anyValue(subject.value, (event, value, valueUnit) => {
      const found = kind.parse(textOf(value), parameter, event.context, unit === null ? '' : textOf(valueUnit));
      if (!found.ok) return false;
      // A text that looks like a number can be the name of something: lot 007 is not lot 7.
      if (operator === 'EQ' && typeof value === 'string' && typeof found.value === 'object')
        return alternatives.includes(value);
      return wanted.some(alternative => matches(compareValues(found.value, alternative)));
    }),
  );
}

/** Parses the parameters of the SimpleEventQuery (EPCIS 2.0 §8.2.7.1) to an event search. */

import * as v from 'valibot';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { didYouMean } from '../../../../ledger/types/support/edit-distance.ts';
import { encodeCursor, PAGE_ITEMS_MAX, parsePeriod } from '../../../../node/module.ts';
import { parameterError } from '../../../../server/errors.ts';
import { EPCIS_CONTEXT } from '../../client/epcis-document.ts';
import { expandCompact, readContext, type Terms } from '../../rules/epcis/json-ld-context.ts';
import { tryParse } from '../../rules/epcis/parse-error.ts';
import { BUSINESS_TRANSACTION, SOURCE_DESTINATION, wordUri } from '../../rules/epcis/vocabulary.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import {
  parseBizStep,
  parseDisposition,
  parseEpcId,
  parseEventId,
  parseEventType,
  parseIdOrCompany,
  parseOrder,
  parsePlace,
  resolveTerms,
  type TermFilter,
  termFilter,
  wordParser,
} from '../event-filters.ts';
import { type Condition, type EventQuery, type SearchPosition, searchCursor } from '../event-search.ts';
import { FIELDS, parseFieldFilter } from './field-filters.ts';
import { parseAttributeFilter, withDescendants } from './master-data-filters.ts';

/** The standard's default for `perPage`. */
export const PER_PAGE_DEFAULT = 30;
/** Maximum number of values of all parameters together. The index is read once for each value. */
const VALUES_MAX = 64;
/** Maximum number of parameters that compare fields. Each can take almost as long as reading the event. */
const CONDITIONS_MAX = 8;

/** Finds an event by its id, as in the path `/epcis/events/ID`. */
export const EVENT_ID_FILTER = termFilter(parseEventId, 'eventID');
const parseOrderBy = wordParser(['recordTime', 'eventTime']);
const parseOrderDirection = wordParser(['DESC', 'ASC']);

/** The parameters that name a search term of events. */
const FILTERS: ReadonlyMap<string, TermFilter> = new Map([
  ['eventType', termFilter(parseEventType, 'eventType')],
  ['EQ_action', termFilter(wordParser(['ADD', 'OBSERVE', 'DELETE']), 'action')],
  ['EQ_bizStep', termFilter(parseBizStep, 'bizStep')],
  ['EQ_disposition', termFilter(parseDisposition, 'disposition')],
  ['EQ_persistentDisposition_set', termFilter(parseDisposition, 'persistentDisposition_set')],
  ['EQ_readPoint', termFilter(parsePlace, 'readPoint')],
  ['EQ_bizLocation', termFilter(parsePlace, 'bizLocation')],
  ['WD_readPoint', termFilter(parsePlace, 'withinReadPoint')],
  ['WD_bizLocation', termFilter(parsePlace, 'withinBizLocation')],
  ['EQ_transformationID', termFilter(parseEpcId, 'transformationID')],
  ['MATCH_epc', termFilter(parseIdOrCompany, 'epc')],
  ['MATCH_parentID', termFilter(parseIdOrCompany, 'parentID')],
  ['MATCH_inputEPC', termFilter(parseIdOrCompany, 'inputEPC')],
  ['MATCH_outputEPC', termFilter(parseIdOrCompany, 'outputEPC')],
  ['MATCH_anyEPC', termFilter(parseIdOrCompany, 'epc', 'parentID', 'inputEPC', 'outputEPC')],
  ['MATCH_epcClass', termFilter(parseIdOrCompany, 'epcClass')],
  ['MATCH_inputEPCClass', termFilter(parseIdOrCompany, 'inputEPCClass')],
  ['MATCH_outputEPCClass', termFilter(parseIdOrCompany, 'outputEPCClass')],
  ['MATCH_anyEPCClass', termFilter(parseIdOrCompany, 'epcClass', 'inputEPCClass', 'outputEPCClass')],
  ['EQ_eventID', EVENT_ID_FILTER],
]);

/** Parameters whose name ends with a type, such as `EQ_bizTransaction_po`. */
const TYPED = [
  { name: 'EQ_bizTransaction', term: 'bizTransaction', types: BUSINESS_TRANSACTION, parse: parseOrder },
  { name: 'EQ_source', term: 'source', types: SOURCE_DESTINATION, parse: parseEpcId },
  { name: 'EQ_destination', term: 'destination', types: SOURCE_DESTINATION, parse: parseEpcId },
] as const;

const NON_FILTERS = [
  ...['GE_eventTime', 'LT_eventTime', 'GE_recordTime', 'LT_recordTime'],
  ...['perPage', 'nextPageToken', 'eventCountLimit', 'maxEventCount', 'orderBy', 'orderDirection'],
] as const;

const NAMES = [...FILTERS.keys(), ...TYPED.map(typed => `${typed.name}_<type>`), ...NON_FILTERS];

function filterOf(parameter: string): TermFilter | null {
  for (const { name, term, types, parse } of TYPED) {
    if (!parameter.startsWith(`${name}_`)) continue;
    const type = wordUri(types, parameter.slice(name.length + 1));
    return type === null ? null : termFilter(parse, `${term}_${type}`);
  }
  return FILTERS.get(parameter) ?? null;
}

function unknownParameter(parameter: string): Result<never, Fault> {
  const shown = parameter.slice(0, 64);
  if (parameter === 'uom')
    return parameterError(shown, 'uom is no parameter', 'add the unit to the name: GE_value_CEL');
  const operator = /^(?:EXISTS|GT|GE|LT|LE)_/.exec(parameter)?.[0] ?? 'EQ_';
  const hint = didYouMean(
    shown,
    [...NAMES, ...FIELDS.keys().map(name => operator + name)],
    `this node supports ${NAMES.join(', ')}, and fields, as in GE_value_CEL or EQ_ILMD_cbvmda:lotNumber`,
  );
  return parameterError(shown, `this node has no query parameter ${JSON.stringify(shown)}`, hint);
}

export interface Query {
  readonly eventQuery: EventQuery;
  /** Event ids, one of which must match; null: any event. */
  readonly eventIDs: readonly string[] | null;
  readonly limit: number;
  /** If there are more events than this, the client wants an error (`maxEventCount`). */
  readonly countMax: number;
  readonly after: SearchPosition | null;
  /** null: most recently recorded first, which needs no sorting. */
  readonly order: { readonly by: 'eventTime' | 'recordTime'; readonly ascending: boolean } | null;
}

/** The filter in the path of a request, in addition to those in its parameters. */
export interface PathFilter {
  readonly filter: TermFilter;
  readonly value: string;
}

/**
 * Reads the parameters of a URL. A plus sign stays a plus sign, as in a time zone. Spaces have to be written as `%20`.
 */
export const parametersOf = (url: string): URLSearchParams =>
  new URLSearchParams(url.replace(/^[^?]*/, '').replaceAll('+', '%2B'));

/**
 * Reads the prefixes that a request defines in the header `GS1-Extensions`, such as `example=https://ns.example.com/`.
 * Those of the GS1 context are always defined.
 */
function contextIn(extensions: string): Result<Terms, Fault> {
  const prefixes = extensions.split(',').flatMap(extension => {
    const [, prefix, namespace] = /^\s*([^\s=]+)=(\S+)\s*$/.exec(extension) ?? [];
    return namespace === undefined ? [] : [[prefix!, namespace] as const];
  });
  const context = tryParse(() => readContext([EPCIS_CONTEXT, new Map(prefixes)]));
  return context.ok
    ? context
    : parameterError(
        'GS1-Extensions',
        `the header GS1-Extensions is not valid: ${context.error.concerns}`,
        'write it like example=https://ns.example.com/epcis/, and do not redefine prefixes of GS1',
      );
}

function placesWithin(reader: Reader, given: readonly string[], parameter: string): Result<readonly string[], Fault> {
  const places: string[] = [];
  for (const text of given) {
    const place = parsePlace(text, parameter);
    if (!place.ok) return place;
    places.push(place.value);
  }
  return withDescendants(reader, places, parameter);
}

/** The filters of a query, without those for times. */
function filtersIn(
  params: URLSearchParams,
  context: Terms,
  reader: Reader,
): Result<Pick<EventQuery, 'terms' | 'conditions'>, Fault> {
  const terms: EventQuery['terms'][number][] = [];
  const conditions: Condition[] = [];
  let values = 0;
  for (const [parameter, value] of params) {
    if (params.getAll(parameter).length > 1)
      return parameterError(
        parameter,
        `parameter ${parameter.slice(0, 64)} is given twice`,
        'separate several values like this: ADD|DELETE',
      );
    if ((NON_FILTERS as readonly string[]).includes(parameter)) continue;
    const alternatives = value.split('|');
    values += alternatives.length;
    if (values > VALUES_MAX)
      return parameterError(parameter, `more than ${VALUES_MAX} values`, 'split them over several requests');
    const filter = filterOf(parameter);
    if (filter === null) {
      const condition =
        parseAttributeFilter(parameter, alternatives, context, reader) ??
        parseFieldFilter(parameter, alternatives, context);
      if (condition === null) return unknownParameter(parameter);
      if (!condition.ok) return condition;
      if (conditions.push(condition.value) > CONDITIONS_MAX)
        return parameterError(parameter, `more than ${CONDITIONS_MAX} fields to compare`, 'leave out some of them');
      continue;
    }
    // An `eventID` is a mere name, in which nothing stands for anything else.
    const expanded =
      filter === EVENT_ID_FILTER ? alternatives : alternatives.map(alternative => expandCompact(alternative, context));
    const wanted = parameter.startsWith('WD_') ? placesWithin(reader, expanded, parameter) : ok(expanded);
    if (!wanted.ok) return wanted;
    const resolved = resolveTerms(filter, wanted.value, parameter);
    if (!resolved.ok) return resolved;
    terms.push(resolved.value);
  }
  return ok({ terms, conditions });
}

/** Reads a parameter that is a whole number of at least `min`; `fallback` if it is missing. */
function countIn(params: URLSearchParams, parameter: string, min: 0 | 1, fallback: number): Result<number, Fault> {
  const text = params.get(parameter);
  if (text === null) return ok(fallback);
  return /^\d{1,9}$/.test(text) && Number(text) >= min
    ? ok(Number(text))
    : parameterError(parameter, `${parameter} must be a number of at least ${min}`, 'write a whole number');
}

export const badPageToken = (): Result<never, Fault> =>
  parameterError('nextPageToken', 'nextPageToken is not valid', 'take it from the Link header of the previous page');

/** For callers that only check a query. */
const NO_MASTER_DATA: Reader = { get: () => null, list: () => [], listBack: () => [] };

/**
 * Parses the parameters of a request, its header `GS1-Extensions`, and the filter in its path. Returns INVALID_PARAMS
 * for an unknown parameter or an invalid value.
 */
export function parseQuery(
  params: URLSearchParams,
  extensions: string,
  pathFilter: PathFilter | null,
  reader: Reader = NO_MASTER_DATA,
): Result<Query, Fault> {
  const context = contextIn(extensions);
  if (!context.ok) return context;
  const filters = filtersIn(params, context.value, reader);
  if (!filters.ok) return filters;
  const { terms, conditions } = filters.value;
  const pathTerms = pathFilter && resolveTerms(pathFilter.filter, [pathFilter.value], 'path');
  if (pathTerms?.ok === false) return pathTerms;
  const param = (name: (typeof NON_FILTERS)[number]) => params.get(name) ?? undefined;
  const by = parseOrderBy(param('orderBy') ?? 'recordTime', 'orderBy');
  if (!by.ok) return by;
  const direction = parseOrderDirection(param('orderDirection') ?? 'DESC', 'orderDirection');
  if (!direction.ok) return direction;
  const perPage = countIn(params, 'perPage', 1, PER_PAGE_DEFAULT);
  if (!perPage.ok) return perPage;
  const countLimit = countIn(params, 'eventCountLimit', 1, Number.POSITIVE_INFINITY);
  if (!countLimit.ok) return countLimit;
  const countMax = countIn(params, 'maxEventCount', 0, Number.POSITIVE_INFINITY);
  if (!countMax.ok) return countMax;
  if (params.has('eventCountLimit') && params.has('maxEventCount'))
    return parameterError(
      'maxEventCount',
      'maxEventCount and eventCountLimit cannot be combined',
      'leave out one of them',
    );
  const happened = parsePeriod(param('GE_eventTime'), param('LT_eventTime'), ['GE_eventTime', 'LT_eventTime']);
  if (!happened.ok) return happened;
  const recorded = parsePeriod(param('GE_recordTime'), param('LT_recordTime'), ['GE_recordTime', 'LT_recordTime']);
  if (!recorded.ok) return recorded;
  const after = v.safeParse(searchCursor, param('nextPageToken'));
  if (!after.success) return badPageToken();
  const sorted = by.value !== 'recordTime' || direction.value !== 'DESC';
  return ok({
    eventQuery: {
      terms: pathTerms === null ? terms : [...terms, pathTerms.value],
      conditions,
      happened: happened.value,
      recorded: recorded.value,
      heights: null,
      declarations: true,
    },
    eventIDs:
      pathFilter?.filter === EVENT_ID_FILTER ? [pathFilter.value] : (params.get('EQ_eventID')?.split('|') ?? null),
    limit: Math.min(sorted ? PAGE_ITEMS_MAX : perPage.value, PAGE_ITEMS_MAX, countLimit.value, countMax.value + 1),
    countMax: countMax.value,
    after: after.output ?? null,
    order: sorted ? { by: by.value as 'eventTime' | 'recordTime', ascending: direction.value === 'ASC' } : null,
  });
}

const COUNTS = ['eventCountLimit', 'maxEventCount'];

/**
 * The parameters of the next page, after a page with `count` events; null if there are no more events, or no more are
 * wanted.
 */
export function nextPageParams(
  params: URLSearchParams,
  next: SearchPosition | null,
  count: number,
): URLSearchParams | null {
  if (next === null) return null;
  const nextParams = new URLSearchParams(params);
  nextParams.set('nextPageToken', encodeCursor(next.join('.')));
  for (const name of COUNTS) if (params.has(name)) nextParams.set(name, String(Number(params.get(name)) - count));
  return nextParams.get('eventCountLimit') === '0' ? null : nextParams;
}

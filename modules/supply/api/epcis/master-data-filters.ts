/** The query parameters of EPCIS 2.0 (§8.2.7.1) that look at the master data of what an event names. */
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parameterError } from '../../../../server/errors.ts';
import { attributeText, descriptionsInForce } from '../../queries/master-data/lookup.ts';
import { attributeUri } from '../../queries/master-data/vocabularies.ts';
import { termsOf } from '../../queries/search-terms.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import type { Terms } from '../../rules/epcis/json-ld-context.ts';
import type { Attribute } from '../../rules/master-data/describe.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import type { Condition } from '../event-search.ts';

/** The fields whose values can have master data, with the search terms that have these values. */
const FIELDS: ReadonlyMap<string, RegExp> = new Map(
  [
    ...['bizStep', 'disposition', 'readPoint', 'bizLocation', 'parentID'].map(name => [name, name] as const),
    ['epc', '(?:epc|inputEPC|outputEPC)'],
    ['epcClass', '(?:epcClass|inputEPCClass|outputEPCClass)'],
    ['bizTransaction', 'order'],
    ['source', 'source_\\S+'],
    ['destination', 'destination_\\S+'],
  ].map(([field, term]) => [field, new RegExp(`^${term} (.*:.*)$`, 's')] as const),
);

/** The standard has `EQATTR`, and its REST interface `EQ_ATTR`. */
const PARAMETER = /^(HASATTR|EQ_?ATTR)_([^_]*)(?:_(.+))?$/s;
/** Bounds what one query remembers of the ids that it has judged. */
const KEPT_MAX = 10_000;

/** Parses `HASATTR_field` or `EQATTR_field_attribute`; null for any other parameter. */
export function parseAttributeFilter(
  parameter: string,
  alternatives: readonly string[],
  context: Terms,
  reader: Reader,
): Result<Condition, Fault> | null {
  const [, operator, field = '', name] = PARAMETER.exec(parameter) ?? [];
  if (operator === undefined) return null;
  const term = FIELDS.get(field);
  const names = operator === 'HASATTR' ? alternatives : [name ?? ''];
  if (term === undefined || (operator === 'HASATTR' && name !== undefined) || names.some(each => !each.includes(':')))
    return parameterError(
      parameter.slice(0, 64),
      `${parameter.slice(0, 64)} does not name a field and an attribute`,
      'write it like HASATTR_bizLocation=cbvmda:city or EQATTR_bizLocation_cbvmda:city=Riva; ' +
        `the fields are ${[...FIELDS.keys()].join(', ')}`,
    );
  const ids = names.map(each => attributeUri(each, context));
  const values = alternatives.map(canonicalUri);
  const matches = (attribute: Attribute): boolean =>
    ids.includes(attribute.id) && (operator === 'HASATTR' || values.includes(canonicalUri(attributeText(attribute))));
  const judged = new Map<string, boolean>();
  return ok(function* (event) {
    yield;
    for (const each of termsOf(event)) {
      const id = term.exec(each)?.[1];
      if (id === undefined) continue;
      if (judged.size === KEPT_MAX) judged.clear();
      if (!judged.has(id)) {
        judged.set(
          id,
          descriptionsInForce(reader, id).some(({ attributes }) => attributes.some(matches)),
        );
        yield;
      }
      if (judged.get(id)) return true;
    }
    return false;
  });
}

/** The index is read once for each place, in every block that has one of them. */
const PLACES_MAX = 256;

/** The places, and all that master data puts within them, at any depth. */
export function withDescendants(reader: Reader, places: readonly string[], parameter: string): Result<string[], Fault> {
  const found = new Set(places);
  for (const place of found) {
    for (const { children } of descriptionsInForce(reader, place)) for (const child of children) found.add(child);
    if (found.size > PLACES_MAX)
      return parameterError(parameter, `more than ${PLACES_MAX} places are within these`, 'ask for parts of them');
  }
  return ok([...found]);
}

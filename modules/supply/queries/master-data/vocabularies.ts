/** Reads the master data of an EPCIS document in JSON. Clients do this before they sign anything. */

import { isJsonArray, isJsonObject, type Json, type JsonObject, writeJson } from '../../../../ledger/types/json.ts';
import { trimSpace } from '../../rules/epcis/event.ts';
import { expandCompact, fieldIri, type Terms } from '../../rules/epcis/json-ld-context.ts';
import type { Attribute, VocabularyElement } from '../../rules/master-data/describe.ts';
import { mergeDescriptions, NO_DESCRIPTION } from '../../rules/master-data/describe.ts';

export const CBV_ATTRIBUTES = 'urn:epcglobal:cbv:mda:';
export const VOCABULARY_TYPES = 'urn:epcglobal:epcis:vtype:';

/** The one spelling of an attribute's id. CBV 1.2 has `#` before the name, and CBV 2.0 a colon. */
export const attributeUri = (id: string, terms: Terms): string =>
  fieldIri(id, terms)
    .replace(/^urn:epcglobal:cbv:mda#/, CBV_ATTRIBUTES)
    .replace(/^https?:\/\/(?:www\.|ref\.)?gs1\.org\/voc\//, 'https://gs1.org/voc/');

const listOf = (json: Json | undefined): readonly Json[] =>
  json === undefined || json === null ? [] : isJsonArray(json) ? json : [json];
/** What is no object stands for one with only an id, so that it is judged and not lost. */
const objectsIn = (json: Json | undefined): readonly JsonObject[] =>
  listOf(json).map(each => (isJsonObject(each) ? each : new Map([['id', each]])));
const textOf = (json: Json | undefined): string => (typeof json === 'string' ? trimSpace(json) : writeJson(json ?? ''));

/** The value is in `attribute`, or else in the other fields, as converters of XML write it. */
function attributeOf(attribute: JsonObject, terms: Terms): Attribute {
  const others = [...attribute].filter(([name]) => name !== 'id');
  const isPlain = others.every(([name]) => name === 'attribute');
  const value = isPlain ? (attribute.get('attribute') ?? '') : new Map(others);
  return { id: attributeUri(textOf(attribute.get('id')), terms), json: writeJson(value) };
}

const OF_ELEMENTS = ['id', 'attributes', 'children'];

/** Returns the elements of a `vocabularyList` unchecked. Their extension fields become attributes. */
export const elementsIn = (vocabularyList: Json | undefined, terms: Terms): readonly VocabularyElement[] =>
  objectsIn(vocabularyList).flatMap(vocabulary => {
    const uriOf = (json: Json | undefined): string => expandCompact(textOf(json), terms);
    const vocabularies = vocabulary.has('type') ? [uriOf(vocabulary.get('type'))] : [];
    return objectsIn(vocabulary.get('vocabularyElementList')).map(element => ({
      id: uriOf(element.get('id')),
      vocabularies,
      attributes: [
        ...objectsIn(element.get('attributes')).map(attribute => attributeOf(attribute, terms)),
        ...[...element]
          .filter(([name]) => !OF_ELEMENTS.includes(name))
          .map(([name, value]) => ({ id: attributeUri(name, terms), json: writeJson(value) })),
      ],
      children: listOf(element.get('children')).map(uriOf),
    }));
  });

/** One element for each id, in the order of their first mention. */
export const mergedById = (elements: readonly VocabularyElement[]): readonly VocabularyElement[] =>
  [...Map.groupBy(elements, ({ id }) => id)].map(([id, same]) => ({
    id,
    ...same.reduce(mergeDescriptions, NO_DESCRIPTION),
  }));

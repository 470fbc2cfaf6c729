/**
 * Decides which attributes are published. Headers and spreadsheets come from other systems, with contacts and prices
 * beside the names, and every member can read master data for ever.
 */

import { unescape as percentDecoded } from 'node:querystring';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { isJsonArray, isJsonObject, type Json, parseJson, writeJson } from '../../../../ledger/types/json.ts';
import { EPCIS_CONTEXT } from '../../client/epcis-document.ts';
import { attributeUri, CBV_ATTRIBUTES, VOCABULARY_TYPES } from '../../queries/master-data/vocabularies.ts';
import { canonicalUri, digitsOf } from '../../rules/epcis/epc-id.ts';
import { readContext } from '../../rules/epcis/json-ld-context.ts';
import type { Attribute, VocabularyElement } from '../../rules/master-data/describe.ts';

const wordsIn = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The attributes of trade items, lots, locations and parties in the Core Business Vocabulary. */
const CBV_NAMES = wordsIn(`
  additionalTradeItemID additionalTradeItemIdentification additionalTradeItemIdentificationTypeCode countryOfOrigin
  descriptionShort dosageFormType drainedWeight functionalName grossWeight labelDescription
  manufacturerOfTradeItemPartyName netContentDescription netWeight preservationTechniqueCode regulatedProductName
  speciesForFisheryStatisticsPurposesCode speciesForFisheryStatisticsPurposesName strengthDescription
  tradeItemConditionCode tradeItemDescription
  bestBeforeDate certificationList countryOfExport farmList firstFreezeDate growingMethodCode harvestEndDate
  harvestStartDate itemExpirationDate lotNumber productionMethodForFishAndSeafoodCode sellByDate storageStateCode
  unloadingPort vesselCatchInformationList
  additionalPartyIDList city countryCode geoFence geoLocation latitude longitude name postalCode site ssa ssd sst state
  streetAddressOne streetAddressThree streetAddressTwo`);

const STANDARD: ReadonlySet<string> = new Set([
  ...CBV_NAMES.map(name => CBV_ATTRIBUTES + name),
  // Of the GS1 Web Vocabulary only the names: it also has telephone numbers and prices.
  ...wordsIn('productName organizationName physicalLocationName').map(name => `https://gs1.org/voc/${name}`),
]);

/** The fields within the values of these attributes, and those that JSON-LD and converted XML add. */
const STANDARD_FIELDS: ReadonlySet<string> = new Set(
  wordsIn(`
  @language @type @value attribute rdf:value type value xml:lang xsi:type
  measurement measurementUnitCode unitCode additionalTradeItemID tradeItemIDTypeCode
  AdditionalPartyID additionalPartyID partyIDTypeCode farm farmIdentification farmIdentificationTypeCode
  certification certificationAgency certificationIdentification certificationStandard certificationValue
  vesselCatchInformation catchArea economicZone fishConservationReferenceSizeCode fishingGearTypeCode vesselFlagState
  vesselID vesselName vesselOperatorGLN`),
);

const BY_LETTERS: ReadonlyMap<string, string> = new Map(CBV_NAMES.map(name => [name.toLowerCase(), name]));

/** The attribute that a column or an option names: `Postal code` and `POSTALCODE` are `cbvmda:postalCode`. */
export function attributeNamed(name: string): string {
  const text = name.normalize('NFKC').replace(/^cbvmda:/i, '');
  if (/^[A-Za-z][\w+.-]*:\S+$/.test(text)) return attributeUri(text, readContext(EPCIS_CONTEXT));
  const words = text.split(/[\s_]+/).map(word => (word === word.toUpperCase() ? word.toLowerCase() : word));
  const cased = words.map(
    (word, i) => (i === 0 ? word.charAt(0).toLowerCase() : word.charAt(0).toUpperCase()) + word.slice(1),
  );
  const standard = BY_LETTERS.get(words.join('').replaceAll('-', '').toLowerCase());
  return CBV_ATTRIBUTES + (standard ?? encodeURIComponent(cased.join('')));
}

/** A name for which {@link attributeNamed} returns the id. */
function nameOf(id: string): string {
  const word = percentDecoded(id.slice(CBV_ATTRIBUTES.length));
  return attributeNamed(word) === id && !word.includes(',') ? word : id;
}

/** `named` are the attributes, the vocabularies, and the fields within standard ones, that the user publishes besides the standard's. */
export function createAttributeFilter(named: readonly string[] = []) {
  const allowed = new Set([...named, ...named.map(attributeNamed)]);
  /** The names of what it has left out so far, as `--attributes` takes them. */
  const leftOut = new Set<string>();

  function standardPart(value: Json): Json {
    if (isJsonArray(value)) return value.map(standardPart);
    if (!isJsonObject(value)) return value;
    const fields = new Map<string, Json>();
    for (const [name, inner] of value) {
      if (allowed.has(name)) fields.set(name, inner);
      else if (STANDARD_FIELDS.has(name.replace(/^(?:cbvmda|gs1):/, ''))) fields.set(name, standardPart(inner));
      else leftOut.add(name);
    }
    // What is left of a text with further fields is that text.
    const text = fields.size === 1 && value.size > 1 ? (fields.get('attribute') ?? fields.get('rdf:value')) : null;
    return text ?? fields;
  }

  function publishedPart(attribute: Attribute): readonly Attribute[] {
    const { id } = attribute;
    if (!STANDARD.has(id)) {
      if (allowed.has(id)) return [attribute];
      leftOut.add(nameOf(id));
      return [];
    }
    const value = parseJson(utf8(attribute.json), Number.MAX_SAFE_INTEGER);
    if (!value.ok) return [attribute];
    const json = writeJson(standardPart(value.value));
    return json === '{}' && attribute.json !== json ? [] : [{ id, json }];
  }

  /** False for an entry of a vocabulary that the standard lacks, such as one of employees, unless it has a GS1 key. */
  function isPublished({ id, vocabularies }: VocabularyElement): boolean {
    const isStandard = (type: string): boolean => type.startsWith(VOCABULARY_TYPES) || allowed.has(type);
    if (vocabularies.length === 0 || vocabularies.some(isStandard) || digitsOf(canonicalUri(id)) !== null) return true;
    for (const type of vocabularies) leftOut.add(type);
    return false;
  }

  return { isPublished, published: (attributes: readonly Attribute[]) => attributes.flatMap(publishedPart), leftOut };
}

/** A document can have thousands, and the gateway keeps this text with each job. */
const NAMES_SHOWN_MAX = 50;
const NAME_LENGTH_MAX = 256;

export function leftOutText(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN_MAX).map(name => name.slice(0, NAME_LENGTH_MAX));
  const more = names.length > shown.length ? ` and ${names.length - shown.length} more` : '';
  return (
    `left out of the master data, because the standard does not have them: ${shown.join(', ')}${more}. ` +
    'To publish some to all members for ever, name them with --attributes'
  );
}

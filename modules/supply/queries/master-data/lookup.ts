/** Reads master data: whose description of an id counts, and which of its attributes is the name. */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { isJsonArray, isJsonObject, type Json, parseJson } from '../../../../ledger/types/json.ts';
import { classUriOf, digitsOf } from '../../rules/epcis/epc-id.ts';
import { issuerOf } from '../../rules/items/registration.ts';
import {
  type Attribute,
  type Description,
  descriptions,
  MASTER_DATA_PREFIX,
  type StoredDescription,
} from '../../rules/master-data/describe.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import { segment } from '../../rules/state-keys.ts';
import { lastPart } from '../search-terms.ts';

export interface MemberDescription extends StoredDescription {
  readonly member: MemberId;
}

export interface MasterData {
  /** The member that has the GS1 prefix of the id. */
  readonly owner: MemberId | null;
  readonly record: MemberDescription | null;
  /** What other members say, the longest standing first. */
  readonly claims: readonly MemberDescription[];
}

/** Claims that are read of one id. The owner's record is read whatever their number. */
const CLAIMS_MAX = 8;

export function masterDataOf(reader: Reader, uri: string): MasterData {
  const owner = issuerOf(reader, { digits: digitsOf(uri) });
  const of = (member: MemberId): MemberDescription | null => {
    const stored = descriptions.get(reader, uri, member);
    return stored && { ...stored, member };
  };
  const prefix = `${MASTER_DATA_PREFIX}${segment(uri)}/`;
  const claims = reader
    .list(prefix, null, CLAIMS_MAX + 1)
    .map(({ key }) => key.slice(prefix.length) as MemberId)
    .filter(member => member !== owner)
    .slice(0, CLAIMS_MAX)
    .flatMap(member => of(member) ?? []);
  return { owner, record: owner && of(owner), claims: claims.sort((a, b) => a.recordTime - b.recordTime) };
}

/** The owner's description of an id; without one, the claims of others. */
export function descriptionsInForce(reader: Reader, uri: string): readonly MemberDescription[] {
  const { record, claims } = masterDataOf(reader, uri);
  return record === null ? claims : [record];
}

const valueOfAttribute = ({ json }: Attribute): Json => {
  const read = parseJson(utf8(json), Number.MAX_SAFE_INTEGER);
  return read.ok ? read.value : json;
};

/** A text as it is, and any other value as JSON. */
export function attributeText(attribute: Attribute): string {
  const value = valueOfAttribute(attribute);
  return typeof value === 'string' ? value : attribute.json;
}

/** The attributes that are names in the CBV, the GS1 Web Vocabulary and schema.org, the best for a label first. */
const NAMES: readonly string[] = [
  'name',
  'productName',
  'organizationName',
  'physicalLocationName',
  'descriptionShort',
  'regulatedProductName',
  'tradeItemDescription',
  'functionalName',
];
const NAME_LENGTH_MAX = 200;

/** JSON-LD writes a text with its language as an object, and translations as a list. */
function textsIn(value: Json | undefined): readonly string[] {
  if (isJsonArray(value)) return value.flatMap(textsIn);
  if (isJsonObject(value)) return textsIn(value.get('@value') ?? value.get('rdf:value'));
  return typeof value === 'string' && value !== '' ? [value.slice(0, NAME_LENGTH_MAX).toWellFormed()] : [];
}

export const namesIn = ({ attributes }: Description): readonly string[] =>
  NAMES.flatMap(name =>
    attributes.filter(({ id }) => lastPart(id) === name).flatMap(attribute => textsIn(valueOfAttribute(attribute))),
  );

export interface Name {
  readonly text: string;
  /** The id that has the name: the one that was asked for, or its product or site. */
  readonly of: string;
  readonly member: MemberId;
  readonly isClaim: boolean;
}

/** The name of an id, or else of its product or site. Any name by the owner comes before a claim. */
export function nameOf(reader: Reader, uri: string): Name | null {
  const names = [...new Set([uri, classUriOf(uri)])].flatMap(of => {
    const { owner, record, claims } = masterDataOf(reader, of);
    return (record === null ? claims : [record, ...claims]).flatMap(({ member, ...described }) =>
      namesIn(described).map(text => ({ text, of, member, isClaim: member !== owner })),
    );
  });
  return names.find(name => !name.isClaim) ?? names[0] ?? null;
}

/**
 * Master data: names and other attributes of products, places and parties. Each member has its own description of an
 * id. Which of them counts is decided when it is read, because the owner of a prefix can change.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import { done, type Outcome, operation, refuse, weigh } from '../../../../ledger/module/operation.ts';
import { DESCRIPTIONS_KEPT } from '../../../../ledger/rules-version.ts';
import { compareText, equalBytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { bool, type Codec, encode, list, struct, text } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, timestamp } from '../../../../ledger/types/ids.ts';
import { parseJson } from '../../../../ledger/types/json.ts';
import { ID_BYTES_MAX, readId } from '../epcis/epc-id.ts';
import { fail, tryParse } from '../epcis/parse-error.ts';
import { weightOfId } from '../epcis/weight.ts';
import { refusal } from '../refusals.ts';
import { segment } from '../state-keys.ts';

export const ELEMENTS_MAX = 100;
/** A description is one value of the state, and an answer has hundreds. */
const DESCRIPTION_BYTES_MAX = 32 * 1024;
const LIST_MAX = 1_000;

export interface Attribute {
  /** A URI, such as `urn:epcglobal:cbv:mda:name`. An attribute with several values is repeated. */
  readonly id: string;
  /** The value as JSON. */
  readonly json: string;
}

export interface Description {
  /** URIs, such as `urn:epcglobal:epcis:vtype:BusinessLocation`. */
  readonly vocabularies: readonly string[];
  readonly attributes: readonly Attribute[];
  /** The ids of what is within it, such as the rooms of a site. */
  readonly children: readonly string[];
}

/** A vocabulary element of EPCIS. */
export interface VocabularyElement extends Description {
  readonly id: string;
}

const uri = text(ID_BYTES_MAX);
const descriptionFields = {
  vocabularies: list(uri, LIST_MAX),
  attributes: list(struct<Attribute>({ id: uri, json: text(DESCRIPTION_BYTES_MAX) }), LIST_MAX),
  children: list(uri, LIST_MAX),
};
const description: Codec<Description> = struct<Description>(descriptionFields);

export interface StoredDescription extends Description {
  /** Of the last change. */
  readonly recordTime: Millis;
  readonly transaction: Hash;
}

export const MASTER_DATA_PREFIX = 'supply/masterData/';

export const descriptions = entry(
  struct<StoredDescription>({ ...descriptionFields, recordTime: timestamp, transaction: hash }),
  (id: string, member: MemberId) => `${MASTER_DATA_PREFIX}${segment(id)}/${member}`,
);

export const NO_DESCRIPTION: Description = { vocabularies: [], attributes: [], children: [] };

/** Documents repeat some of the attributes of an id, so those that they leave out are kept. */
export function mergeDescriptions(before: Description, added: Description): Description {
  const replaced = new Set(added.attributes.map(({ id }) => id));
  const attributes = [...before.attributes.filter(({ id }) => !replaced.has(id)), ...added.attributes];
  return {
    vocabularies: [...new Set([...before.vocabularies, ...added.vocabularies])],
    attributes: attributes.sort((a, b) => compareText(a.id, b.id)),
    children: [...new Set([...before.children, ...added.children])],
  };
}

export const sizeOf = (described: Description): number => encode(description, described).length;

/** Whether the ledger can store a description. */
export function fits(described: Description): boolean {
  const { vocabularies, attributes, children } = described;
  const uris = [...vocabularies, ...attributes.map(({ id }) => id), ...children];
  return (
    [vocabularies, attributes, children].every(({ length }) => length <= LIST_MAX) &&
    uris.every(each => utf8(each).length <= ID_BYTES_MAX) &&
    attributes.every(({ json }) => utf8(json).length <= DESCRIPTION_BYTES_MAX) &&
    sizeOf(described) <= DESCRIPTION_BYTES_MAX
  );
}

export const isSameDescription = (a: Description, b: Description): boolean =>
  equalBytes(encode(description, a), encode(description, b));

/** Checks an element, and writes its ids in canonical form. Calls {@link fail} if it is invalid. */
export function readElement(element: VocabularyElement): VocabularyElement {
  const id = readId(element.id, 'id').uri;
  const children = element.children.map(child => readId(child, 'children').uri);
  for (const attribute of element.attributes) {
    const value = parseJson(utf8(attribute.json), Number.MAX_SAFE_INTEGER);
    if (!value.ok) fail('BAD_JSON', `${value.error.reason} at ${value.error.offset}`);
  }
  return { ...element, id, children };
}

/**
 * Adds to the descriptions that the sender's member has of some ids. With `replace`, its earlier ones are dropped, so
 * that an element without attributes and children removes one.
 */
export const describe = operation({
  kind: 'supply.describe',
  since: DESCRIPTIONS_KEPT,
  schema: struct<{ readonly elements: readonly VocabularyElement[]; readonly replace: boolean }>({
    elements: list(struct<VocabularyElement>({ id: uri, ...descriptionFields }), ELEMENTS_MAX),
    replace: bool,
  }),
  refusals: ['BAD_ID', 'BAD_CHECK_DIGIT', 'BAD_JSON', 'MASTER_DATA_TOO_LARGE'],
  apply(context, { elements, replace }): Outcome {
    const { state, sender, time, transaction, emit } = context;
    for (const given of elements) {
      for (const id of [given.id, ...given.children]) weigh(context, weightOfId(id));
      const read = tryParse(() => readElement(given));
      if (!read.ok) return refuse(read.error.code, read.error.concerns);
      const { id } = read.value;
      const before = descriptions.get(state, id, sender.member) ?? NO_DESCRIPTION;
      const after = mergeDescriptions(replace ? NO_DESCRIPTION : before, read.value);
      // Nodes also parse the values, and index the words of names.
      for (const { json } of after.attributes) weigh(context, 2 + Math.floor(json.length / 4));
      if (!fits(after)) return refusal('MASTER_DATA_TOO_LARGE', id);
      if (isSameDescription(before, after)) continue;
      const isRemoved = replace && after.attributes.length + after.children.length === 0;
      descriptions.set(state, isRemoved ? null : { ...after, recordTime: time, transaction }, id, sender.member);
      emit('supply.described', { id, member: sender.member });
    }
    return done;
  },
});

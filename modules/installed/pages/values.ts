/** Shows the JSON of a payload or of a stored value, and the attributes of an event, by their declared types. */
import { wordsOf } from '../../../client/text/enum-words.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import {
  accountLink,
  capitalize,
  type Fact,
  foldedList,
  html,
  memberLink,
  type Names,
  type Part,
  short,
  timeElement,
  tokenLink,
} from '../../../explorer/module.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isJsonRecord, type JsonRecord, type JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { parseRfc3339 } from '../../../ledger/types/timestamp.ts';

/** A value can have 512 KiB, and a page has many. */
const JSON_LENGTH_MAX = 10_000;
const TEXT_LENGTH_MAX = 2_000;

const fieldName = (name: string): string => capitalize(wordsOf(name));

/** A refused payload can be anything, so a text is shown by its meaning only if it has that form. */
function textPart(text: string, meaning: string | undefined, names: Names): Part {
  const ms = meaning === 'time' ? parseRfc3339(text) : null;
  if (ms !== null) return timeElement(formatTimestamp(ms));
  if (meaning === 'address' && isAddress(text)) return accountLink(names, text);
  if (meaning === 'member' && names.members.has(text)) return memberLink(names, text);
  if (meaning === 'token' && names.tokenDecimals.has(text)) return tokenLink(text);
  const shown = short(text, TEXT_LENGTH_MAX);
  return meaning === 'hash' ? html`<code>${shown}</code>` : html`<bdi>${shown}</bdi>`;
}

function fieldShapes(shape: Shape | undefined, { type }: JsonRecord): Readonly<Record<string, Shape>> {
  if (shape?.type === 'struct') return shape.fields;
  const isVariant = shape?.type === 'union' && typeof type === 'string' && Object.hasOwn(shape.variants, type);
  return isVariant ? fieldShapes(shape.variants[type]!.shape, {}) : {};
}

function nestedPart(json: JsonValue, shape: Shape | undefined, names: Names): Part {
  if (shape?.type === 'option') return nestedPart(json, shape.item, names);
  if (json === null) return 'none';
  if (typeof json === 'boolean') return json ? 'yes' : 'no';
  if (typeof json === 'number') return json;
  if (typeof json === 'string') return textPart(json, shape?.meaning ?? shape?.type, names);
  if (isJsonRecord(json))
    return fieldFacts(json, shape, names).map(([name, value]) => html`<div><small>${name}</small> ${value}</div>`);
  const item = shape?.type === 'list' ? shape.item : undefined;
  return foldedList(json as readonly JsonValue[], each => nestedPart(each, item, names)) ?? 'none';
}

/** `shape` is undefined if the node lacks the bundle. */
export function valuePart(json: JsonValue, shape: Shape | undefined, names: Names): Part {
  const text = typeof json === 'object' ? JSON.stringify(json) : '';
  if (text.length <= JSON_LENGTH_MAX) return nestedPart(json, shape, names);
  return html`<code>${short(text, JSON_LENGTH_MAX)}</code> <small>the first ${JSON_LENGTH_MAX} of ${text.length} characters</small>`;
}

export function fieldFacts(json: JsonRecord, shape: Shape | undefined, names: Names): readonly Fact[] {
  const shapes = fieldShapes(shape, json);
  return Object.entries(json).map(([name, field]) => [fieldName(name), valuePart(field, shapes[name], names)]);
}

/** Those that are empty are left out. */
export function attributeParts(
  attributes: Readonly<Record<string, string>>,
  types: Readonly<Record<string, string>>,
  names: Names,
): readonly Part[] {
  const given = Object.entries(attributes).filter(([, text]) => text !== '');
  return given.map(([name, text]) => {
    const shown = types[name] === 'time' ? formatTimestamp(Number(text)) : text;
    return html`${fieldName(name)}: ${textPart(shown, types[name], names)}`;
  });
}

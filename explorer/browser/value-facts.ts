/** Shows a decoded value as the other pages would: amounts with their decimals, local times, and documents as fields. */
import { wordsOf } from '../../client/text/enum-words.ts';
import { meaningOf } from '../../client/text/meanings.ts';
import { decodePrintable } from '../../client/text/printable-text.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import { isPublicKey } from '../../ledger/types/ids.ts';
import { isJsonArray, isJsonNumber, isJsonObject, type Json, parseJson } from '../../ledger/types/json.ts';
import { parseTime } from '../../ledger/types/timestamp.ts';
import { printable } from '../html.ts';
import { capitalize, exactDuration, indented } from '../text.ts';
import { element } from './element.ts';
import { localTime } from './local-time.ts';
import type { Denomination, Units } from './units.ts';

const sheet = new CSSStyleSheet();
sheet.replaceSync(`
.fields > div { display: grid; grid-template-columns: minmax(0, 8rem) minmax(0, 1fr); gap: 0 var(--m); align-items: baseline; }
.fields > div:has(.fields, pre) { display: block; }
.fields, .fields dd > ul { margin: 0; }
.fields .fields { padding-left: var(--m); border-left: 1px solid var(--line); }
.facts li + li:has(.fields) { margin-top: var(--m); }
@media (max-width: 40rem) {
  .fields > div { display: block; }
}`);
document.adoptedStyleSheets.push(sheet);

export type Shown = Node | string;

export interface Scope extends Denomination {
  /** The kind of the operation or event, or the key of the state. Its module declares what the fields mean. */
  readonly owner: string;
  readonly units: Units;
}

/** Entries of a list, and characters of a text, that are shown at first. A proof can have megabytes. */
const ENTRIES_MAX = 100;
const LENGTH_MAX = 20_000;

/** The beginning of something, and a button that puts the whole in its place. */
function partly(beginning: Shown, missing: string, whole: () => Shown): HTMLElement {
  const button = element('button', { type: 'button', className: 'plain' }, `Show ${missing}`);
  const part = element('div', {}, beginning, button);
  button.onclick = () => part.replaceChildren(whole());
  return part;
}

export function list<T>(items: readonly T[], show: (item: T) => Shown): Shown {
  if (items.length === 0) return 'none';
  const shown = items.map(item => element('li', {}, show(item)));
  const first = element('ul', {}, ...shown.slice(0, ENTRIES_MAX));
  if (items.length <= ENTRIES_MAX) return first;
  return partly(first, `${items.length - ENTRIES_MAX} more`, () => {
    for (const entry of shown.slice(ENTRIES_MAX)) first.append(entry);
    return first;
  });
}

function block(text: string): HTMLElement {
  const pre = (shown: string): HTMLElement => element('pre', {}, printable(shown));
  if (text.length <= LENGTH_MAX) return pre(text);
  return partly(pre(text.slice(0, LENGTH_MAX)), `${text.length - LENGTH_MAX} more characters`, () => pre(text));
}

export const code = (text: string): HTMLElement => element('code', {}, printable(text));

export function factList(facts: readonly (readonly [name: string, value: Shown])[], className = 'fields'): HTMLElement {
  const all = element('dl', { className });
  for (const [name, value] of facts)
    all.append(element('div', {}, element('dt', {}, printable(name)), element('dd', {}, value)));
  return all;
}

function time(ms: number): HTMLElement {
  const dateTime = formatTimestamp(ms);
  return element('time', { dateTime, title: dateTime }, localTime(Date.parse(dateTime)));
}

/** Such as `Event time` for `eventTime`, and `Parent id` for `parentID`. Names of other forms are their writer's. */
function fieldName(name: string): string {
  if (!/^[a-z][A-Za-z0-9]*$/.test(name)) return name;
  const camelCase = name.replace(/(?<=[A-Z])[A-Z]+?(?=[A-Z][a-z]{2}|s?$)/g, letters => letters.toLowerCase());
  return capitalize(wordsOf(camelCase));
}

const ID = /^(qr1[0-9a-z]{61}|(0x)?[0-9a-f]{40,})$/;

const text = (value: string): Shown => (ID.test(value) ? code(value) : printable(value));

function documentPart(value: Json): Shown {
  if (isJsonNumber(value)) return value.decimal;
  if (isJsonArray(value)) return list(value, documentPart);
  if (isJsonObject(value)) return factList([...value].map(([name, field]) => [fieldName(name), documentPart(field)]));
  const ms = typeof value === 'string' ? parseTime(value) : null;
  return ms === null ? text(String(value)) : time(ms);
}

export function bytesPart(bytes: Bytes): Shown {
  if (bytes.length === 0) return 'empty';
  const readable = decodePrintable(bytes);
  if (readable !== null) return block(indented(readable));
  return element('div', {}, block(toHex(bytes)), element('small', {}, 'Not text: shown in hexadecimal'));
}

function eventPart(bytes: Bytes): Shown {
  const parsed = parseJson(bytes, bytes.length);
  if (!parsed.ok) return bytesPart(bytes);
  const sent = element('details', {}, element('summary', {}, 'As sent'), bytesPart(bytes));
  return element('div', {}, documentPart(parsed.value), sent);
}

function scalarPart(value: string, name: string, scope: Scope): Shown {
  const meaning = /^\d+$/.test(value) ? meaningOf(name, scope.owner) : undefined;
  if (meaning === 'amount') return scope.units.show(value, scope);
  if (meaning === 'time') return time(Number(value));
  return isPublicKey(value) ? code(publicKeyText(value)) : text(value);
}

function fieldsPart(fields: Readonly<Record<string, unknown>>, outer: Scope): HTMLElement {
  const scope: Scope = {
    ...outer,
    token: typeof fields.token === 'string' ? fields.token : outer.token,
    ledger: typeof fields.ledger === 'string' ? fields.ledger : outer.ledger,
  };
  return factList(
    Object.entries(fields).map(([name, field]) =>
      name.endsWith('Ms') && typeof field === 'number'
        ? [fieldName(name.slice(0, -2)), exactDuration(field)]
        : [fieldName(name), valuePart(field, scope, name)],
    ),
  );
}

/** `name` is that of the field which has the value. */
export function valuePart(value: unknown, scope: Scope, name = ''): Shown {
  if (value === null || value === '') return 'none';
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (value instanceof Uint8Array) return name === 'event' ? eventPart(value) : bytesPart(value);
  if (Array.isArray(value)) return list(value, item => valuePart(item, scope, name));
  if (typeof value === 'object') return fieldsPart(value as Readonly<Record<string, unknown>>, scope);
  return scalarPart(String(value), name, scope);
}

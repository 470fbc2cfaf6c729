/** What a bundle declares, as plain JSON. Clients, gateways, exports and pages follow from it, and run no bundle. */
import type { EventAttributes } from '../../../ledger/module/module.ts';
import type { Result } from '../../../ledger/types/errors.ts';
import type { JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';

export interface Declarations {
  readonly name: string;
  readonly text: string;
  readonly operations: readonly DeclaredOperation[];
  readonly queries: readonly DeclaredQuery[];
  readonly state: readonly DeclaredEntry[];
  /** By kind. It has `NAME.signed` if an operation has signers. */
  readonly events: Readonly<Record<string, EventAttributes>>;
  /** A sentence for each code, also for those of the calls that it imports. */
  readonly refusals: Readonly<Record<string, string>>;
  readonly tables: readonly DeclaredTable[];
}

export interface DeclaredOperation {
  readonly kind: string;
  readonly text: string;
  readonly payload: Shape;
  /** Whether it takes effect only once several members have sent it. */
  readonly hasSigners: boolean;
}

export interface DeclaredQuery {
  readonly name: string;
  readonly text: string;
  readonly params: Shape;
  readonly result: Shape;
}

export interface DeclaredEntry {
  /** The form of its keys, such as `credit/letter/<id>`. */
  readonly key: string;
  readonly text: string;
  readonly value: Shape;
  /** The shapes that its migrations read, the oldest first. */
  readonly earlier: readonly Shape[];
  readonly isListed: boolean;
}

/** Its rows follow from events alone. Its columns are their attributes. */
export interface DeclaredTable {
  readonly name: string;
  readonly text: string;
  /** Attributes that all its events have. Without any, each event adds a row. */
  readonly key: readonly string[];
  /** Each sets the columns of its attributes in the row with its key, and adds that row if it is missing. */
  readonly events: readonly string[];
  readonly deletedBy: readonly string[];
}

/** What a migration of an entry returns for a value, or its key function for a list of parts. */
export interface Example {
  readonly entry: DeclaredEntry['key'];
  readonly migration: number | null;
  readonly input: JsonValue;
  readonly output: JsonValue;
}

/** Runs a migration of the entry with this form, or else its key function on a list of parts. It has no ledger. */
export type Attempt = (form: string, migration: number | null, input: JsonValue) => Result<JsonValue, string>;

/** By the name of each, its type. */
export const columnsOf = (
  table: DeclaredTable,
  { events }: { readonly events: Readonly<Record<string, object>> },
): Readonly<Record<string, string>> => Object.assign({}, ...table.events.map(kind => events[kind]));

/** What all keys of a form begin with. */
export const prefixOf = (form: string): string => (form.includes('<') ? form.slice(0, form.indexOf('<')) : form);

export const hasForm = (key: string, form: string): boolean =>
  form.includes('<') ? key.startsWith(prefixOf(form)) : key === form;

/** Keys of the state are printable ASCII, so any other character is written as in a URL. */
export const escapeKey = (key: string): string =>
  /^[!-$&-~]*$/.test(key) ? key : key.replace(/[^!-$&-~]/gu, encodeURIComponent);

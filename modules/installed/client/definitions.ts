/**
 * How an installed module declares itself. Outside a ledger these only describe it, so that an application can import
 * the module's own operations and queries, and send them with their types.
 */
import type { Address, Context, ModuleState, Outcome, Refusal, StateReader } from '../../../ledger/module/contract.ts';
import { entry, type StateEntry } from '../../../ledger/module/entry.ts';
import { installedPayload } from '../../../ledger/module/installed.ts';
import { fromJson, Mismatch, toBinaryJson } from '../../../ledger/module/json.ts';
import type { EventAttributes } from '../../../ledger/module/module.ts';
import { type Codec, encode } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { JsonRecord } from '../../../ledger/types/json-value.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import type { Signers } from '../rules/signers.ts';

export interface Operation<P> {
  /** `module.operation`. */
  readonly kind: string;
  readonly text?: string;
  /** A `struct`. */
  readonly schema: Codec<P>;
  /** The codes with which it can refuse. The module explains them. */
  readonly refusals?: readonly string[];
  /** With it, `apply` runs only once these members have each sent the operation with the same payload. */
  signers?(context: Context, payload: P): Signers | Refusal;
  /** Checks and applies the operation. A refusal undoes the whole transaction. */
  apply(context: Context, payload: P): Outcome;
  /** For clients: what the operation is about, in the message of a refusal. */
  subject?(payload: P): string;
  /** For clients: names the setting that it overwrites, if it does nothing else. */
  overwrites?(payload: P, sender: Address): string;
  /** For clients: whether what it writes expires, so that it is sent again to renew that. */
  expires?(payload: P): boolean;
  /** Only for built-in modules. */
  isIdempotencyKey?(payload: P, sender: Address): boolean;
}

/** The same values, encoded as their JSON. */
function asPayload<P>(schema: Codec<P>): Codec<P> {
  const shape = shapeOf(schema);
  return {
    write(writer, value) {
      // Only the codec knows all its conditions.
      encode(schema, value);
      installedPayload.write(writer, toBinaryJson(shape, value) as JsonRecord);
    },
    read(reader) {
      try {
        return fromJson(shape, installedPayload.read(reader)) as P;
      } catch (error) {
        if (error instanceof Mismatch) reader.fail(error.message);
        throw error;
      }
    },
    shape,
  };
}

export const operation = <P>(definition: Operation<P>): Operation<P> => ({
  ...definition,
  schema: asPayload(definition.schema),
});

/** What a query is given: the ledger after a block. */
export type View = Pick<Context, 'chainId' | 'time' | 'height'> & { readonly state: StateReader };

export interface Query<P, R> {
  /** `module.query`. */
  readonly name: string;
  readonly text?: string;
  /** A `struct`. */
  readonly params: Codec<P>;
  readonly result: Codec<R>;
  answer(view: View, params: P): NoInfer<R>;
}

export const query = <P, R>(definition: Query<P, R>): Query<P, R> => definition;

/** Its texts are what follows the fixed beginning of a key: the `<id>` of `credit/letter/<id>`. */
export interface PageRequest {
  readonly prefix?: string | null;
  /** The `next` of the page before. */
  readonly cursor?: string | null;
  /** From 1 to 1,000; 100 by default. */
  readonly limit?: number | null;
}

export interface Page<T> {
  readonly items: readonly { readonly key: string; readonly value: T }[];
  /** Null on the last page. */
  readonly next: string | null;
}

export interface ListedEntry<T, K extends readonly unknown[]> extends StateEntry<T, K> {
  /** Lists its values in the order of their keys. */
  list(state: StateReader | ModuleState, request?: PageRequest): Page<T>;
}

function outsideLedger(): never {
  throw new FaultError({
    code: 'NOT_IN_A_LEDGER',
    message: 'the rules of an installed module run only in a ledger',
    hint: 'ask a node with runQuery, or use testLedger of quorate/module/testing',
  });
}

/** An `entry` whose keys are also kept in order, which takes about one more write for each new key. */
export const listedEntry = <T, K extends readonly unknown[]>(
  codec: Codec<T>,
  path: (...key: K) => string,
): ListedEntry<T, K> => ({ ...entry(codec, path), list: outsideLedger });

export interface Migration {
  readonly from: Codec<unknown>;
  convert(value: never): unknown;
}

/** Converts the values that earlier versions have stored as `from`, to the type of the next migration or of the entry. */
export const migration = <T>(from: Codec<T>, convert: (value: T) => unknown): Migration =>
  ({ from, convert }) as Migration;

export interface StateDeclaration {
  readonly entry: { readonly codec: unknown };
  readonly text?: string;
  /** The oldest first. A later version only appends to them. */
  readonly migrations?: readonly Migration[];
}

export interface TableDeclaration {
  readonly text?: string;
  /** Attributes that all its events have. Without a key, each event adds a row. */
  readonly key?: readonly string[];
  /** Each sets the columns of its attributes in the row with its key, and adds that row if it is missing. */
  readonly events: readonly string[];
  readonly deletedBy?: readonly string[];
}

export interface Module {
  /** The prefix of its operations, queries, events, keys and tables. */
  readonly name: string;
  readonly text?: string;
  /** Only for built-in modules. What an installed one imports says what it uses. */
  readonly uses?: readonly string[];
  readonly operations: readonly Pick<Operation<never>, 'kind' | 'apply'>[];
  readonly queries?: readonly Pick<Query<never, unknown>, 'name' | 'answer'>[];
  /** By the form of their keys, with a `<placeholder>` for each part that varies. */
  readonly state?: Readonly<Record<string, StateDeclaration>>;
  /** By kind, the type of each attribute. All values are texts, and an empty one stands for none. */
  readonly events?: Readonly<Record<string, EventAttributes>>;
  /** By code. */
  readonly refusals?: Readonly<Record<string, { readonly text: string; readonly concerns?: string }>>;
  /** For `quorate export sql`, by name. */
  readonly tables?: Readonly<Record<string, TableDeclaration>>;
}

export const ledgerModule = (module: Module): Module => module;

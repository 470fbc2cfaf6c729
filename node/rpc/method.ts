/**
 * Defines RPC methods. Each has one schema for its parameters and one for its result. Validation, the types of the
 * handler and the published description follow from these. Invalid parameters are refused by name before the handler
 * runs.
 */

import { isGeneratorFunction } from 'node:util/types';
import * as v from 'valibot';
import { assert } from '../../ledger/types/assert.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { type Scope, scopeFault } from '../../server/auth/scopes.ts';
import { fault, KNOWN_ERRORS } from '../../server/errors.ts';
import type { ValueOf } from '../../server/schemas.ts';
import type { CallContext } from './call-context.ts';
import type { Awaitable } from './ports.ts';
import { runInTurn, runWork, type WorkClass } from './work.ts';

/** Responses of at least this size count against the quota of {@link CallContext.tryReserve}. */
export const LARGE_BYTES = 64 * 1024;
/**
 * The same for the body of a request, and for the memory that it takes once parsed. Ordinary calls stay below it, and
 * save the time of a reservation. A connection has one such request in progress over HTTP, or 16 over a WebSocket: with
 * the default of 1,000 connections, they take at most 64 MB besides the headers of each connection.
 */
export const LARGE_REQUEST_BYTES = 4 * 1024;
/** An estimate of the memory that a parsed value takes besides its text. A single character can begin a value. */
export const VALUE_BYTES = 128;

export type { CallContext };

/** Raises the memory that is reserved for a call to `bytes`. Returns false if the caller has used up its share. */
export type Reserve = (bytes: number) => boolean;

export function createReservation(context: CallContext): Reserve {
  let reserved = 0;
  return bytes => {
    if (bytes - reserved < LARGE_BYTES) return true;
    if (!context.tryReserve(bytes - reserved)) return false;
    reserved = bytes;
    return true;
  };
}

/** What `rpc.discover`, client/api.ts and the reference pages say about a method. Texts are Markdown without links. */
interface MethodDescription {
  /** `namespace_verbNoun`. Part of the API, so it never changes. */
  readonly name: string;
  readonly summary: string;
  /** The scope that a caller needs; `read` by default. */
  readonly scope?: Scope;
  /** What else a caller has to know, one point in each. */
  readonly notes?: readonly string[];
  /** Completes "it counts as …" against the rate limit, if the handler charges more than one call. */
  readonly cost?: string;
  /** Parameters for the example. Required ones that are missing get the example of their schema. */
  readonly example?: Readonly<Record<string, unknown>>;
  /** The fields that `data` of its errors can have, where they need a type. */
  readonly errorData?: v.GenericSchema;
  readonly needsWebSocket?: true;
}

export interface MethodDefinition<P extends v.ObjectEntries, R extends v.GenericSchema> extends MethodDescription {
  /** The schemas of the parameters, in the order of their positions. */
  readonly params: P;
  /**
   * Set this if one position can stand for several parameters of different types, such as a height or an id. By
   * default, every parameter has its own position.
   */
  readonly positions?: readonly (keyof P & string)[][];
  readonly result: R;
  /** Error codes other than those that every method can return, of the node or of the module. */
  readonly errors?: readonly string[];
  /**
   * The class of work of the whole handler, which then waits for a permit of that class. A handler that is a generator
   * needs one, and runs in its slices.
   */
  readonly work?: WorkClass;
  readonly handler: (
    params: v.InferOutput<v.StrictObjectSchema<P, undefined>>,
    context: CallContext,
  ) => Awaitable<Result<ValueOf<R>, Fault>> | Coroutine<Result<ValueOf<R>, Fault>>;
}

export type Params = Readonly<Record<string, unknown>> | readonly unknown[];

type ParamsSchema = v.StrictObjectSchema<v.ObjectEntries, undefined>;

export interface Method extends MethodDescription {
  readonly scope: Scope;
  readonly params: ParamsSchema;
  readonly positions: readonly (readonly string[])[];
  readonly result: v.GenericSchema;
  readonly errors: readonly string[];
  /** The same method without the check that this node is up to date, for callers that warn of old state themselves. */
  readonly local?: Method;
  /** Checks the scope and the parameters of a call, then runs the handler. */
  call(params: Params, context: CallContext): Awaitable<Result<unknown, Fault>>;
}

type Answer = Result<unknown, Fault>;
type Handler<T> = (params: object, context: CallContext) => T;

function scheduled(handler: Handler<unknown>, work: WorkClass | undefined): Handler<Awaitable<Answer>> {
  if (isGeneratorFunction(handler)) {
    assert(work !== undefined, 'a handler that yields has no class of work');
    return (params, context) => runWork(work, context, handler(params, context) as Coroutine<Answer>);
  }
  const answer = handler as Handler<Awaitable<Answer>>;
  return work === undefined
    ? answer
    : (params, context) => runInTurn(work, context, async () => answer(params, context));
}

/** Creates a method from its definition. */
export function method<const P extends v.ObjectEntries, const R extends v.GenericSchema>(
  definition: MethodDefinition<P, R>,
): Method {
  const { name, scope = 'read', errors = [], work } = definition;
  const handler = scheduled(definition.handler as Handler<unknown>, work);
  const params = v.strictObject(definition.params);
  const names = Object.keys(definition.params);
  const positions = definition.positions ?? names.map(parameter => [parameter]);
  assert(positions.flat().length === names.length, `${name}: a parameter has no position, or two`);
  for (const code of errors) assert(KNOWN_ERRORS.has(code), `${name}: the error ${code} is not declared`);
  const parse = createParser(params, positions);
  return {
    ...definition,
    scope,
    params,
    positions,
    errors,
    call(given, context) {
      const refusal = scopeFault(context.scopes, scope);
      if (refusal) return err(refusal);
      const checked = parse(given);
      return checked.ok ? handler(checked.value, context) : checked;
    },
  };
}

/**
 * Returns a function that validates parameters, given by name or by position, and converts them to the object that a
 * handler takes.
 */
function createParser(params: ParamsSchema, positions: readonly (readonly string[])[]) {
  const names = Object.keys(params.entries);

  /** The parameter that a value in a position stands for. */
  const parameterFor = (choices: readonly string[], value: unknown): string =>
    (choices.length > 1 && choices.find(choice => v.is(params.entries[choice]!, value))) || choices[0]!;

  return (given: Params): Result<object, Fault> => {
    const object: Record<string, unknown> = {};
    let entries: (readonly [string, unknown])[];
    if (Array.isArray(given)) {
      if (given.length > positions.length) return err(tooMany(given.length, names));
      entries = given.map((value, i) => [parameterFor(positions[i]!, value), value]);
    } else {
      entries = Object.entries(given);
      const unknown = entries.find(([key]) => !Object.hasOwn(params.entries, key));
      if (unknown) return err(unknownParameter(unknown[0], names));
    }
    // Many clients send null for a parameter that they omit.
    for (const [key, value] of entries) if (value !== null || isRequired(params, key)) object[key] = value;
    const { success, output, issues } = v.safeParse(params, object, { abortEarly: true });
    return success ? ok(output) : err(refusal(params, issues[0]));
  };
}

export const isRequired = ({ entries }: ParamsSchema, name: string): boolean => entries[name]?.type !== 'optional';

/** The schema of a parameter without `v.optional`. */
export const unwrapOptional = (schema: v.ObjectEntries[string]): v.GenericSchema =>
  ('wrapped' in schema ? schema.wrapped : schema) as v.GenericSchema;

const listNames = (names: readonly string[]): string => (names.length === 0 ? 'none' : names.join(', '));

function tooMany(count: number, names: readonly string[]): Fault {
  return fault('INVALID_PARAMS', `${count} parameters are too many`, {
    hint: `the parameters are: ${listNames(names)}`,
  });
}

function unknownParameter(key: string, names: readonly string[]): Fault {
  const shown = key.slice(0, 64);
  return fault('INVALID_PARAMS', `unknown parameter ${JSON.stringify(shown)}`, {
    hint: didYouMean(shown, names, `the parameters are: ${listNames(names)}`),
    data: { parameter: shown },
  });
}

/** Looks inside a schema that is optional or nullable. */
function descriptionOf(entry: v.ObjectEntries[string]): string | undefined {
  const schema = unwrapOptional(entry);
  const [type, other] = 'options' in schema ? (schema.options as v.GenericSchema[]) : [];
  return v.getDescription(schema) ?? (other?.type === 'null' ? v.getDescription(type!) : undefined);
}

/** A fault for the first parameter that is missing or wrong, in the order of the schema, which says what it must be. */
function refusal(params: ParamsSchema, { path }: v.InferIssue<ParamsSchema>): Fault {
  const [{ key, input }] = path as [v.ObjectPathItem];
  const parameter = key as string;
  const description = descriptionOf(params.entries[parameter]!);
  const must = description === undefined ? '' : `: it must be ${description}`;
  return fault('INVALID_PARAMS', `parameter ${parameter} is ${parameter in input ? 'wrong' : 'missing'}${must}`, {
    data: { parameter },
  });
}

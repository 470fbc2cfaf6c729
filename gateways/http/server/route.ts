/** What a route declares. The server checks requests by it, and the OpenAPI document describes it. */

import type * as v from 'valibot';
import type { ModuleDeclarations } from '../../../client/api.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import type { Answer } from '../../../server/routes/protocol.ts';

export interface Call<P = Record<string, unknown>, B = unknown> {
  /** Of the path and the query. They are checked, but have no defaults. */
  readonly params: P;
  readonly body: B;
  readonly scopes: readonly Scope[];
  /** Empty unless the route needs `submit`. */
  readonly idempotencyKey: string;
  header(name: string): string | undefined;
  /** Is aborted when the connection closes. */
  signal(): AbortSignal;
}

interface Described {
  readonly description: string;
  readonly schema: v.GenericSchema;
  /** The media type; JSON by default. */
  readonly type?: string;
  /** With their descriptions. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Route<P extends v.ObjectEntries = v.ObjectEntries, B = unknown> {
  /** Generated clients name their functions by it, so it never changes. */
  readonly id: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** A parameter is written as `{name}`. */
  readonly path: string;
  readonly tag: string;
  readonly summary: string;
  readonly notes?: readonly string[];
  /**
   * `token`: any scope but `admin`. `submit`: that scope or one for a kind, and an idempotency key.
   */
  readonly needs: 'nothing' | 'token' | 'read' | 'submit';
  /** For a route that needs nothing: it gets the scopes of a caller who gives a token all the same. */
  readonly usesToken?: true;
  /** Of the operation, for the scope. A route that needs `submit` and names none must check the kinds itself. */
  readonly kind?: string;
  readonly params?: P;
  /** Optional headers, with their descriptions. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: v.GenericSchema<B, unknown>;
  /** What the document shows in place of `body`, if the route checks the rest itself. */
  readonly wholeBody?: v.GenericSchema;
  /** What the document shows in place of the route, given what the network declares. */
  typedBy?(declared: readonly ModuleDeclarations[]): readonly Route[];
  readonly bodyBytesMax?: number;
  /** By status. */
  readonly answers: Readonly<Record<number, Described>>;
  /** Codes besides those that every route can return. */
  readonly errors?: readonly string[];
  /** Throws a `FaultError` to refuse. */
  answer(call: Call<v.InferInput<v.StrictObjectSchema<P, undefined>>, B>): Answer | Promise<Answer>;
}

/** Gives the handler the types of its parameters and its body. */
export const route = <const P extends v.ObjectEntries, B>(definition: Route<P, B>): Route =>
  definition as unknown as Route;

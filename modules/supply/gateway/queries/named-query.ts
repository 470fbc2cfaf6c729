/** Queries that clients have stored under a name. */
import * as v from 'valibot';
import { checked } from '../http/body.ts';

export interface NamedQuery {
  readonly name: string;
  /** As it was sent. */
  readonly query: Readonly<Record<string, Value | readonly Value[]>>;
  /** The prefixes that it uses, as in the header GS1-Extensions. */
  readonly extensions: string;
}

type Value = string | number | boolean;

/** Nodes take `|` for the separator of values. */
const value = v.union([v.pipe(v.string(), v.excludes('|')), v.number(), v.boolean()]);

const definition = v.object({
  '@context': v.optional(v.unknown()),
  name: v.pipe(v.string(), v.regex(/^(?!\.\.?$)[^\p{Cc}\p{Cs}]{1,128}$/u)),
  query: v.pipe(
    v.custom<object>(input => !Array.isArray(input)),
    v.record(v.pipe(v.string(), v.notValues(['perPage', 'nextPageToken'])), v.union([value, v.array(value)])),
  ),
});

const HINT =
  'send {"name": "shipments", "query": {"EQ_bizStep": ["shipping"]}}, with a name of up to 128 characters, ' +
  'no "|" in values, and no parameters for pages';

const prefixesIn = (context: unknown): readonly string[] =>
  [context]
    .flat()
    .flatMap(part => (typeof part === 'object' && part !== null ? Object.entries(part) : []))
    .flatMap(([prefix, iri]) => (typeof iri === 'string' ? `${prefix}=${iri}` : []))
    .filter(text => /^\w[\x21-\x2b\x2d-\x7e]+$/.test(text));

/** Prefixes can be defined in the body's `@context`, or in the header. */
export function parseNamedQuery(body: unknown, header: string): NamedQuery {
  const { name, query, '@context': context } = checked(definition, body, HINT);
  return { name, query, extensions: [...prefixesIn(context), header].filter(Boolean).join(',') };
}

/** An empty list restricts nothing. */
export const paramsOf = ({ query }: NamedQuery): URLSearchParams =>
  new URLSearchParams(
    Object.entries(query)
      .filter(([, values]) => [values].flat().length > 0)
      .map(([name, values]): [string, string] => [name, [values].flat().join('|')]),
  );

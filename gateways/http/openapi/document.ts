/** Describes a table of routes as an OpenAPI 3.1 document. */
import { unwrapOptional } from '../../../node/rpc/method.ts';
import { exampleOf } from '../../../node/rpc/openrpc/structure.ts';
import { VERSION } from '../../../server/version.ts';
import { idempotencyKeyText } from '../server/input.ts';
import { problemObject } from '../server/problem.ts';
import type { Route } from '../server/route.ts';
import { type Components, createComponents, type Schema, typeName } from './schemas.ts';

export interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'header';
  readonly required: boolean;
  readonly description: string | undefined;
  readonly schema: Schema;
}

/** By media type. */
export type Content = Readonly<Record<string, { readonly schema: Schema; readonly example?: unknown }>>;

export interface OperationItem {
  readonly operationId: string;
  readonly tags: readonly [string];
  readonly summary: string;
  readonly description: string;
  readonly security?: readonly [];
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly required: true; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content: Content }>>;
}

export interface OpenApiDocument {
  readonly info: {
    readonly title: string;
    readonly version: string;
    readonly description: string;
    readonly license: object;
  };
  readonly tags: readonly { readonly name: string; readonly description: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, OperationItem>>>>;
  readonly components: Pick<Components, 'schemas'> & { readonly securitySchemes: object };
  readonly [field: string]: unknown;
}

const DESCRIPTION = [
  'The gateway signs transactions for its callers with one account, and reads the ledger for them.',
  'Give a token in the header `Authorization: Bearer TOKEN`. Every write needs an `Idempotency-Key`. Amounts are ' +
    'strings of base units, and bytes are base64. Errors follow RFC 9457, and are told apart by their `code`.',
  'The operations and queries of installed modules are in this document if it is requested with a token.',
].join('\n\n');

const TAGS: Readonly<Record<string, string>> = {
  transactions: 'Changes of the ledger, each of which takes effect at most once.',
  ledger: 'Blocks, transactions, accounts and proofs.',
  gateway: 'This gateway itself.',
};

const NEEDS: Readonly<Record<Route['needs'], string>> = {
  nothing: 'It needs no token.',
  token: 'It needs the scope `read`, or one to submit.',
  read: 'It needs the scope `read`.',
  submit: 'It needs the scope `submit`, or `submit:KIND` for each kind of operation.',
};

function parametersOf({ id, path, params = {}, headers = {}, needs }: Route, { convert }: Components): Parameter[] {
  const parameters = Object.entries(params).map(([name, entry]): Parameter => {
    const { description, ...schema } = convert(unwrapOptional(entry), typeName(`${id} ${name}`));
    const place = path.includes(`{${name}}`) ? 'path' : 'query';
    return { name, in: place, required: entry.type !== 'optional', description, schema };
  });
  for (const [name, description] of Object.entries(headers))
    parameters.push({ name, in: 'header', required: false, description, schema: { type: 'string' } });
  if (needs !== 'submit') return parameters;
  const { description: form, ...schema } = convert(idempotencyKeyText, '');
  const description = `Names what the write is for. Repeat it with every retry. It is ${form}.`;
  return [{ name: 'Idempotency-Key', in: 'header', required: true, description, schema }, ...parameters];
}

function responsesOf({ id, answers, errors = [] }: Route, { convert }: Components): OperationItem['responses'] {
  const responses = Object.entries(answers).map(([status, { description, schema, type, headers }]) => {
    const described = Object.entries(headers ?? {}).map(([name, text]) => [
      name,
      { description: text, schema: { type: 'string' } },
    ]);
    const example = type === undefined && status === '200' ? exampleOf(schema) : undefined;
    const content = {
      [type ?? 'application/json']: { schema: convert(schema, `${typeName(id)}Result`), example },
    };
    return [status, { description, ...(headers && { headers: Object.fromEntries(described) }), content }];
  });
  const content = { 'application/problem+json': { schema: convert(problemObject, '') } };
  const codes = errors.map(code => `\`${code}\``).join(', ');
  return {
    ...Object.fromEntries(responses),
    '4XX': {
      description: `The request is refused.${codes && ` Besides the codes of every route: ${codes}.`}`,
      content,
    },
    '5XX': { description: 'It cannot be served now. Send it again later.', content },
  };
}

function operationOf(route: Route, components: Components): OperationItem {
  const { id, tag, summary, notes = [], needs, body, wholeBody = body } = route;
  const json = wholeBody && {
    schema: components.convert(wholeBody, `${typeName(id)}Request`),
    example: exampleOf(wholeBody),
  };
  return {
    operationId: id,
    tags: [tag],
    summary,
    description: [...notes, NEEDS[needs]].join('\n\n'),
    ...(needs === 'nothing' && { security: [] }),
    parameters: parametersOf(route, components),
    ...(json && { requestBody: { required: true, content: { 'application/json': json } } }),
    responses: responsesOf(route, components),
  };
}

/** `tagTexts` describe the tags that the gateway itself does not have. */
export function openApiDocument(routes: readonly Route[], tagTexts: typeof TAGS): OpenApiDocument {
  const components = createComponents();
  const paths: Record<string, Record<string, OperationItem>> = {};
  for (const route of routes)
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operationOf(route, components) };
  const tags = [...new Set(routes.map(({ tag }) => tag))];
  return {
    openapi: '3.1.0',
    info: {
      title: 'Quorate',
      version: VERSION,
      description: DESCRIPTION,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/' }],
    security: [{ token: [] }],
    tags: tags.map(name => ({
      name,
      description: TAGS[name] ?? tagTexts[name] ?? `What the module ${name} has recorded.`,
    })),
    paths,
    components: {
      schemas: components.schemas,
      securitySchemes: { token: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' } },
    },
  };
}

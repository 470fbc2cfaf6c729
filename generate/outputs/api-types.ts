/** Writes client/api.ts. Inferred types would make applications depend on valibot, and deep ones decay to `any`. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type * as v from 'valibot';
import { consistencyParam } from '../../node/rpc/consistency.ts';
import type { Method } from '../../node/rpc/method.ts';
import { structureOf } from '../../node/rpc/openrpc/structure.ts';
import { annotationsOf } from '../../server/schemas.ts';
import { type Field, isPaged, METHODS, namedTypes, ownFieldsOf, ownParamsOf, schemasOf, TOPICS } from '../api.ts';
import type { GeneratedFiles } from '../main.ts';

const FILE = 'client/api.ts';
const ROOT = join(import.meta.dirname, '../..');
/** Leaves room for the indentation that the formatter adds. */
const COMMENT_COLUMNS = 104;

const HEAD = `// Written by \`npm run generate\` from the definitions of the methods and topics.

/**
 * The JSON-RPC API of a node as types. docs/reference/rpc.md has the notes and the errors of each method.
 *
 * Unless a field says otherwise, hashes are lower-case hex, keys are hex with their type in front (\`ed25519:…\`),
 * bytes are base64, amounts are decimal strings in base units of their token, and times are RFC 3339 in UTC.
 */
import type { Address } from '../ledger/types/address.ts';
import type { ChainId, Hash, TransactionId } from '../ledger/types/ids.ts';

export interface PageRequest {
  /** Maximum number of items, 1 to 500; 50 unless given. */
  readonly limit?: number;
  /** \`next\` of the page before; the first page unless given. */
  readonly cursor?: string | undefined;
}

export interface Page<T> {
  readonly items: readonly T[];
  /** The \`cursor\` of the next page; null on the last one. A page can be short, or empty, without being the last. */
  readonly next: string | null;
}

type Method<P, R> = { readonly params: P; readonly result: R };
type None = Readonly<Record<string, never>>;
`;

/** Every method that reads the ledger has it. */
const CONSISTENCY: Field = { name: 'consistency', schema: consistencyParam.wrapped, isOptional: true };

function comment(text: string | undefined): string {
  if (text === undefined) return '';
  const lines = text.match(new RegExp(`\\S.{0,${COMMENT_COLUMNS - 1}}(?= |$)`, 'g'))!;
  return lines.length === 1 ? `/** ${text} */\n` : `/**\n${lines.map(line => ` * ${line}\n`).join('')} */\n`;
}

/** Parameters take plain strings, so that callers need not check what they pass on. */
type Use = 'param' | 'result';

function bodyOf(fields: readonly Field[], use: Use): string {
  const lines = fields.map(({ name, schema, isOptional }) => {
    const key = `${use === 'result' ? 'readonly ' : ''}${name}${isOptional ? '?' : ''}`;
    return `${comment(annotationsOf(schema).note)}${key}: ${typeOf(schema, use)};`;
  });
  // The formatter keeps a break after the brace.
  return `{${lines.some(line => line.includes('\n')) ? '\n' : ''}${lines.join('\n')}}`;
}

function typeOf(schema: v.GenericSchema, use: Use = 'result'): string {
  const { typeName, brand, base, pageOf } = annotationsOf(schema);
  if (typeName !== undefined) return typeName;
  if (brand && use === 'result') return brand;
  if (pageOf !== undefined) return `Page<${typeOf(pageOf)}>`;
  const structure = structureOf(schema);
  switch (structure.type) {
    case 'literal':
      return `'${structure.literal}'`;
    case 'picklist':
      return structure.options.map(option => `'${option}'`).join(' | ');
    case 'union':
      return structure.options.map(option => `(${typeOf(option, use)})`).join(' | ');
    case 'array':
      return `readonly (${typeOf(structure.item, use)})[]`;
    case 'record':
      return `Readonly<Record<string, ${typeOf(structure.value, use)}>>`;
    case 'object':
    case 'strict_object':
      return `${base === undefined ? '' : `${typeOf(base)} & `}${bodyOf(ownFieldsOf(schema), use)}`;
    default:
      return structure.type;
  }
}

function declaration([name, schema]: readonly [string, v.GenericSchema]): string {
  const { typeDoc, base } = annotationsOf(schema);
  const heritage = base === undefined ? '' : ` extends ${typeOf(base)}`;
  return `${comment(typeDoc)}export interface ${name}${heritage} ${bodyOf(ownFieldsOf(schema), 'result')}`;
}

function methodLine(method: Method): string {
  const declared = ownParamsOf(method);
  const own = declared.filter(({ schema }) => schema !== CONSISTENCY.schema);
  const shared = [isPaged(method) ? 'PageRequest' : [], own.length < declared.length ? 'ReadRequest' : []].flat();
  const params = [own.length > 0 ? bodyOf(own, 'param') : [], shared].flat();
  const key = /^\w+$/.test(method.name) ? method.name : `'${method.name}'`;
  const type = `Method<${params.join(' & ') || 'None'}, ${typeOf(method.result)}>`;
  return `${comment(method.summary)}readonly ${key}: ${type};`;
}

const table = (doc: string, name: string, lines: readonly string[]): string =>
  `${comment(doc)}export interface ${name} {\n${lines.join('\n')}\n}`;

export function files(): GeneratedFiles {
  const source = [
    HEAD,
    `interface ReadRequest ${bodyOf([CONSISTENCY], 'param')}`,
    ...[...namedTypes([...METHODS.flatMap(schemasOf), ...TOPICS.map(({ item }) => item)])].map(declaration),
    table(
      'The parameters and the result of each method.',
      'Methods',
      METHODS.filter(method => !method.needsWebSocket).map(methodLine),
    ),
    'export type MethodName = keyof Methods;',
    table(
      'The methods that need a WebSocket.',
      'SocketMethods',
      METHODS.filter(method => method.needsWebSocket).map(methodLine),
    ),
    table(
      'The topics of subscriptions, with the type of their items.',
      'Topics',
      TOPICS.map(({ name, summary, item }) => `${comment(summary)}readonly ${name}: ${typeOf(item)};`),
    ),
  ].join('\n\n');
  const biome = join(ROOT, 'node_modules/.bin/biome');
  const formatted = execFileSync(biome, ['format', `--stdin-file-path=${FILE}`], {
    cwd: ROOT,
    input: source,
    encoding: 'utf8',
  });
  return { [FILE]: formatted };
}

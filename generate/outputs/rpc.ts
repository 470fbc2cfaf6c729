/** The reference of the API: an index with the topics, a page of methods and types for each module, and the errors. */
import * as v from 'valibot';
import type { Method } from '../../node/rpc/method.ts';
import type { Topic } from '../../node/rpc/module-api.ts';
import { exampleParams, structureOf } from '../../node/rpc/openrpc/structure.ts';
import { KNOWN_ERRORS } from '../../server/errors.ts';
import { annotationsOf } from '../../server/schemas.ts';
import {
  fieldsOf,
  isPaged,
  METHOD_GROUPS,
  namedTypes,
  ownFieldsOf,
  ownParamsOf,
  partsOf,
  schemasOf,
  TOPICS,
} from '../api.ts';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const MODULES_PAGE = '../../docs/reference/modules/README.md';
const SOURCE = 'the definitions of the methods and topics';

/** Each type stands on the page of the first method that uses it. */
const GROUP_OF_TYPE = new Map(
  METHOD_GROUPS.toReversed().flatMap(({ name, methods }) =>
    [...namedTypes(methods.flatMap(schemasOf)).keys()].map(type => [type, name]),
  ),
);

const anchorOf = (heading: string): string => heading.toLowerCase().replace('.', '');
const codes = (words: readonly string[]): string => words.map(code).join(', ');

/** `folder` leads from the page that is written to those of the modules. */
function typeText(schema: v.GenericSchema, folder = ''): string {
  const { typeName, kind, base, pageOf } = annotationsOf(schema);
  if (typeName !== undefined) return `[${typeName}](${folder}${GROUP_OF_TYPE.get(typeName)}.md#${anchorOf(typeName)})`;
  if (kind !== undefined) return kind;
  if (pageOf !== undefined) return `page of ${typeText(pageOf, folder)}`;
  const structure = structureOf(schema);
  switch (structure.type) {
    case 'literal':
      return code(structure.literal);
    case 'picklist':
      return codes(structure.options);
    case 'union':
      return structure.options.map(option => typeText(option, folder)).join(' or ');
    case 'array':
      return `list of ${typeText(structure.item, folder)}`;
    case 'record':
      return `map of ${typeText(structure.value, folder)}`;
    case 'object':
    case 'strict_object': {
      const names = ownFieldsOf(schema).map(({ name, schema: field }) =>
        field.type === 'literal' ? `${name}: ${typeText(field)}` : name,
      );
      const own = `{${names.join(', ')}}`;
      return base === undefined ? own : `${typeText(base, folder)} with ${own}`;
    }
    default:
      return { string: 'text', number: 'integer', boolean: 'boolean', null: 'null', unknown: 'any JSON' }[
        structure.type
      ];
  }
}

/** A row for each field, also of the objects inside that have no name. */
function fieldRows(schema: v.GenericSchema, folder: string, path: string): string[][] {
  const inside = (part: v.GenericSchema, at: string) =>
    annotationsOf(part).typeName ? [] : fieldRows(part, folder, at);
  const { base, pageOf } = annotationsOf(schema);
  if (pageOf !== undefined) return inside(pageOf, `${path}items.`);
  if (fieldsOf(schema).length === 0) return partsOf(schema).flatMap(part => inside(part, path));
  return [
    ...(base === undefined ? [] : inside(base, path)),
    ...ownFieldsOf(schema).flatMap(({ name, schema: field, isOptional }) => [
      [code(`${path}${name}${isOptional ? '?' : ''}`), typeText(field, folder), annotationsOf(field).note ?? ''],
      ...inside(field, `${path}${name}.`),
    ]),
  ];
}

/** Variants can have the same field. */
const fieldTable = (schema: v.GenericSchema, folder = '', path = ''): string =>
  table(
    ['field', 'type', 'meaning'],
    [...new Map(fieldRows(schema, folder, path).map(row => [row.join(), row])).values()],
  );

function paramTable(method: Method): string {
  const rows = ownParamsOf(method).map(({ name, schema, isOptional }) => {
    const { typeName, note = '' } = annotationsOf(schema);
    const fallback = v.getDefault(method.params.entries[name]!);
    return [
      code(`${name}${isOptional ? '?' : ''}`),
      (typeName === undefined && v.getDescription(schema)) || typeText(schema),
      fallback === undefined ? note : `${note} ${fallback} by default.`,
    ];
  });
  const paging = ['`limit?`, `cursor?`', '', 'For [paging](../../rpc.md#paging).'];
  return table(['parameter', 'type', 'meaning'], isPaged(method) ? [...rows, paging] : rows);
}

function methodBlocks(method: Method): string[] {
  const { name, summary, notes = [], cost, positions, result, errors, errorData } = method;
  const params = exampleParams(method);
  const request = { jsonrpc: '2.0', id: 1, method: name, ...(Object.keys(params).length > 0 && { params }) };
  const shared = positions.filter(choices => choices.length > 1);
  return [
    `### ${name}`,
    summary,
    paramTable(method),
    ...shared.map(choices => `By position, ${choices.map(code).join(' and ')} share one place.`),
    `Result: ${typeText(result)}.`,
    annotationsOf(result).typeName === undefined ? fieldTable(result) : '',
    notes.map(note => `- ${note}`).join('\n'),
    method.scope === 'read' ? '' : `It needs the [scope](../../access.md#scopes) ${code(method.scope)}.`,
    cost === undefined ? '' : `Against the rate limit it counts as ${cost}.`,
    errors.length === 0 ? '' : `[Errors](../errors.md): ${codes(errors)}.`,
    errorData === undefined ? '' : fieldTable(errorData, '', 'error.data.'),
    `\`\`\`json\n${JSON.stringify(request)}\n\`\`\``,
  ];
}

function typeBlocks([name, schema]: readonly [string, v.GenericSchema]): string[] {
  const { typeDoc = '', base } = annotationsOf(schema);
  return [`### ${name}`, base === undefined ? typeDoc : `${typeDoc} It extends ${typeText(base)}.`, fieldTable(schema)];
}

function groupPage({ name, methods }: (typeof METHOD_GROUPS)[number]): string {
  const types = [...namedTypes(methods.flatMap(schemasOf))].filter(([type]) => GROUP_OF_TYPE.get(type) === name);
  return page(name === 'node' ? 'Methods of the node' : `Methods of the module ${name}`, SOURCE, [
    '[All methods](../rpc.md), and [how to call them](../../rpc.md). A question mark means optional.',
    '## Methods',
    ...methods.flatMap(methodBlocks),
    types.length === 0 ? '' : '## Types',
    ...types.sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(typeBlocks),
  ]);
}

const topicBlocks = ({ name, summary, filter, item }: Topic): string[] => [
  `### ${name}`,
  summary,
  filter.length === 0 ? 'It has no filter.' : `Its [filter](rpc/node.md#filter) can have ${codes(filter)}.`,
  `Item: ${typeText(item, 'rpc/')}.`,
  fieldTable(item, 'rpc/'),
];

const indexPage = (): string =>
  page('Methods and topics', SOURCE, [
    '[The guide](../rpc.md) explains calls, paging and limits. [Errors](errors.md) have a page of their own, as do ' +
      'the ' +
      `[operations and events](${MODULES_PAGE}) of each module. client/api.ts has the same types for TypeScript.`,
    ...METHOD_GROUPS.flatMap(({ name: group, methods }) => [
      `## Methods of ${group === 'node' ? 'the node' : group}`,
      ...methods.map(({ name, summary }) => `### [${name}](rpc/${group}.md#${anchorOf(name)})\n\n${summary}`),
    ]),
    '## Topics',
    'What [subscriptions](../rpc.md#subscriptions) deliver.',
    ...TOPICS.flatMap(topicBlocks),
  ]);

const errorsPage = (): string =>
  page('Errors', 'server/errors.ts and the modules', [
    '`error.data` always has `code`, a word that never changes and that programs should use, and `hint`, which says ' +
      'what to do next. Any method can return those about the request itself, the rate limit, or a fault of the node, and a read `NOT_CURRENT`.',
    'If a transaction is recorded but a rule refuses one of its operations, that is no error of a call: the code ' +
      'is in ' +
      `its receipt, and [the module](${MODULES_PAGE}) explains it. An error whose code is not in this table is ` +
      'such ' +
      'a refusal too, with the number -32010.',
    'The column HTTP applies to [routes](../rpc.md#http-routes) other than `POST /`.',
    table(
      ['number', 'code', 'HTTP', 'hint'],
      [...KNOWN_ERRORS].map(([name, { number, status, hint }]) => [`${number}`, code(name), `${status}`, hint]),
    ),
  ]);

export const files = (): GeneratedFiles => ({
  'docs/reference/rpc.md': indexPage(),
  'docs/reference/errors.md': errorsPage(),
  ...Object.fromEntries(METHOD_GROUPS.map(group => [`docs/reference/rpc/${group.name}.md`, groupPage(group)])),
});

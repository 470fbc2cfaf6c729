/** The reference of each module, and the sentences for refusals that the client library carries. */

import { MODULES } from '../../app/rules.ts';
import { COMMON_REFUSALS, INSTALLED_REFUSALS, type LedgerModule } from '../../ledger/module/module.ts';
import type { OperationDefinition } from '../../ledger/module/operation.ts';
import { type Meaning, type Shape, shapeOf } from '../../ledger/types/shape.ts';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const MEANINGS: Readonly<Record<Meaning, string>> = {
  time: 'time',
  amount: 'amount',
  height: 'height',
  hash: 'hash',
  address: 'address',
  publicKey: 'public key',
  member: 'member id',
  token: 'token symbol',
  chainId: 'chain id',
};

const numbered = (values: readonly unknown[], label: (i: number) => string): string =>
  values.map((value, i) => `${label(i)} ${value ?? 'none'}`).join(', ');

function layoutOf(shape: Shape): string {
  if (shape.meaning) return MEANINGS[shape.meaning];
  switch (shape.type) {
    case 'bool':
      return 'boolean';
    case 'uint':
      return shape.max === Number.MAX_SAFE_INTEGER ? 'integer' : `integer ≤ ${shape.max}`;
    case 'bigUint':
      return `big integer ≤ ${shape.bytesMax} bytes`;
    case 'bytes':
    case 'text':
      return `${shape.type} ≤ ${shape.bytesMax}`;
    case 'fixed':
    case 'hex':
      return `exactly ${shape.length} bytes`;
    case 'list':
    case 'set':
      return `${shape.type} ≤ ${shape.max} of ${layoutOf(shape.item)}`;
    case 'option':
      return `optional ${layoutOf(shape.item)}`;
    case 'struct':
      return `{${Object.entries(shape.fields).map(([name, field]) => ` ${name}: ${layoutOf(field)}`)} }`;
    case 'union': {
      const variants = Object.entries(shape.variants);
      return `union (${variants.map(([type, { tag, shape }]) => `${tag} ${type} ${layoutOf(shape)}`).join('; ')})`;
    }
    case 'oneOf':
      return `one of (${numbered(shape.values, String)})`;
    case 'flags':
      return `flags (${numbered(shape.values, bit => String(2 ** bit))})`;
    default:
      return 'see the description';
  }
}

function operationBlocks({ kind, since, schema, refusals = [] }: OperationDefinition): string[] {
  const shape = shapeOf(schema);
  const fields = shape.type === 'struct' ? Object.entries(shape.fields) : [];
  const codes = refusals.filter((refusal, i) => refusals.indexOf(refusal) === i).map(code);
  return [
    `### ${kind}`,
    since ? `From version ${since} of the rules on.` : '',
    table(
      ['field', 'encoding'],
      fields.map(([name, field]) => [code(name), layoutOf(field)]),
    ) || `Payload: ${layoutOf(shape)}.`,
    codes.length === 0 ? 'No refusals of its own.' : `Refusals: ${codes.join(', ')}.`,
  ];
}

const refusalTable = (refusals: LedgerModule['refusals']): string =>
  table(
    ['code', 'meaning', 'concerns'],
    Object.entries(refusals).map(([name, { text, concerns }]) => [code(name), text, concerns]),
  );

function modulePage({ name, uses, operations, events, refusals, reasons, state }: LedgerModule): string {
  const folder = `../../../modules/${name}`;
  const typed = ([attribute, type]: [string, string]): string =>
    type === 'text' ? attribute : `${attribute} (${MEANINGS[type as Meaning] ?? type})`;
  return page(`The module ${name}`, 'the declaration of the module', [
    `[How to use it](${folder}/README.md), [its rules](${folder}/SPEC.md), and [how to read this page](README.md).`,
    uses.length === 0 ? '' : `It uses ${uses.map(used => `[${used}](${used}.md)`).join(', ')}.`,
    '## Operations',
    ...operations.flatMap(operationBlocks),
    '## Events',
    table(
      ['event', 'attributes'],
      Object.entries(events).map(([kind, fields]) => [code(kind), Object.entries(fields).map(typed).join(', ')]),
    ),
    table(
      ['reason', 'meaning'],
      Object.entries(reasons ?? {}).map(([reason, text]) => [code(reason), text]),
    ),
    '## Refusals',
    refusalTable(refusals),
    '## State',
    table(
      ['key', 'value', 'description'],
      Object.entries(state).map(([key, { entry, text }]) => [code(key), layoutOf(shapeOf(entry.codec)), text]),
    ),
  ]);
}

const indexPage = (): string =>
  page('Modules', 'the declarations of the modules', [
    `Operations, events, refusals and state of ${MODULES.map(({ name }) => `[${name}](${name}.md)`).join(', ')}.`,
    `Fields are listed in the order of their [encoding](../../protocol/encoding.md). Bounds of texts are in bytes. Refusals are
listed in the order of their first check, and the module's specification says when each applies. Each is explained on
the page of the module, of one that it uses, or below.
The attributes of events are text in a receipt: numbers, amounts in base units and times in ms are decimal, and public
keys are hex with their type byte. An entry of the state that is an index and a boolean is always true.`,
    '## Payloads in JSON',
    table(
      ['encoding', 'in the API', 'in the client library'],
      [
        ['time', 'RFC 3339 in UTC', 'a number of ms'],
        ['amount, big integer', 'a decimal string', '`bigint`'],
        ['public key', '`ed25519:` and hex, or another type', 'what `parsePublicKey` returns'],
        ['bytes', 'base64', '`Uint8Array`'],
        ['hash', 'hex', 'the same'],
        ['optional', 'the value, or null', 'the same'],
        ['union', 'the fields of the variant, and its name as `type`', 'the same'],
        ['one of, flags', 'the name, or a list of names', 'the same'],
      ],
    ),
    '## Refusals of every module',
    refusalTable(COMMON_REFUSALS),
    '## Refusals of every installed module',
    refusalTable(INSTALLED_REFUSALS),
  ]);

export const files = (): GeneratedFiles => ({
  'docs/reference/modules/README.md': indexPage(),
  ...Object.fromEntries(MODULES.map(module => [`docs/reference/modules/${module.name}.md`, modulePage(module)])),
});

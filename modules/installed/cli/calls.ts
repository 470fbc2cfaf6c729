/** The commands that use a module: they follow from its declarations, and need no bundle. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { sha256Hex } from '#crypto';
import {
  type Context,
  contextOf,
  integer,
  isWithoutNode,
  paragraph,
  printable,
  readText,
  resolveAddress,
  type SigningContext,
  sendAction,
  usageError,
  withSendOptions,
  writeOutputFile,
  writeStateProof,
} from '../../../cli/module.ts';
import { lookUpAll } from '../../../client/reading/lookups.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { installedPayload, isOfInstalledModule, moduleNameOf } from '../../../ledger/module/installed.ts';
import { fromJson, Mismatch, PLAIN, toBinaryJson, toJson, typedLeafOf } from '../../../ledger/module/json.ts';
import { InvariantError } from '../../../ledger/types/assert.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { jsonErrorText, parseJson } from '../../../ledger/types/json.ts';
import { isJsonRecord, type JsonRecord } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { shapeText } from '../client/shape-text.ts';
import { type Declarations, escapeKey, hasForm } from '../rules/declarations.ts';

const JSON_HELP = paragraph(
  'JSON is one object, or @FILE. Amounts are base units in quotes, and an address can be the name of a wallet.',
);

const SIGNERS_HELP = paragraph(
  'An operation that several members sign runs when its event says missing=0. If missing is empty, it had run before.',
);

/** Unlike `JSON.parse`, the ledger's parser refuses a field that stands twice. */
function objectIn(argument: string): JsonRecord {
  const text = argument.startsWith('@') ? readText(argument.slice(1)) : argument;
  const bytes = utf8(text);
  const checked = parseJson(bytes, bytes.length);
  const json = checked.ok ? JSON.parse(text) : null;
  if (isJsonRecord(json)) return json;
  const problem = checked.ok ? 'it is no object' : jsonErrorText(checked.error, bytes);
  throw usageError(
    `the JSON is not valid: ${problem}`,
    `give one object in single quotes, such as '{"amount": "2"}', or @FILE`,
  );
}

async function declarationsOf(rpc: Rpc, owned: string): Promise<Declarations> {
  const name = moduleNameOf(owned);
  if (!isOfInstalledModule(owned))
    throw usageError(
      `${JSON.stringify(owned)} is not of an installed module`,
      'quorate module list shows those; built-in modules have their own commands',
    );
  const { active, scheduled, declarations } = unwrap(await rpc.call('module_get', { name }));
  if (declarations !== null) return declarations as Declarations;
  if (active === null) {
    const message = `the module ${name} runs only from height ${scheduled!.from} on`;
    throw new FaultError({ code: 'NOT_FOUND', message, hint: 'try again then' });
  }
  const message = `the node lacks the bundle ${active.hash}`;
  throw new FaultError({ code: 'MODULE_NOT_INSTALLED', message, hint: 'ask another with --rpc' });
}

function unknown(what: string, name: string, known: readonly string[]): FaultError {
  const hint = didYouMean(name, known, `it has ${known.join(', ') || 'none'}`);
  return usageError(`the module ${moduleNameOf(name)} has no ${what} ${name}`, hint);
}

/** Replaces the names of wallets by their addresses, and leaves whatever does not fit the shape as it is. */
function withAddresses(context: Context, shape: Shape | undefined, json: unknown): unknown {
  if (shape?.type === 'address' && typeof json === 'string') return resolveAddress(context, json);
  if (shape?.type === 'option') return withAddresses(context, shape.item, json);
  if (shape?.type === 'list' && Array.isArray(json)) return json.map(item => withAddresses(context, shape.item, item));
  if (shape?.type === 'union' && isJsonRecord(json))
    return withAddresses(context, shape.variants[String(json.type)]?.shape, json);
  if (shape?.type !== 'struct' || !isJsonRecord(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([name, field]) => [name, withAddresses(context, shape.fields[name], field)]),
  );
}

/** Returns the value that the JSON stands for. Throws USAGE. */
function checked(context: Context, name: string, shape: Shape, json: JsonRecord): unknown {
  try {
    return fromJson(shape, withAddresses(context, shape, json), { ...PLAIN, leaf: typedLeafOf });
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    throw usageError(`${name}: ${error.message}`, error.hint ?? `it takes ${shapeText(shape)}`);
  }
}

async function operationOf(context: SigningContext, kind: string, argument = '{}'): Promise<Operation[]> {
  const { rpc, options } = context;
  let json = objectIn(argument);
  if (isWithoutNode(options))
    context.output.note(
      'without a node the payload is not checked, and names of wallets in it do not become addresses',
    );
  else {
    const { operations, queries } = await declarationsOf(rpc, kind);
    const declared = operations.find(each => each.kind === kind);
    if (declared === undefined && queries.some(({ name }) => name === kind))
      throw usageError(`${kind} is a query`, 'ask it with quorate module query');
    const kinds = operations.map(each => each.kind);
    if (declared === undefined) throw unknown('operation', kind, kinds);
    json = toBinaryJson(declared.payload, checked(context, kind, declared.payload, json)) as JsonRecord;
  }
  try {
    return [{ kind, payload: encode(installedPayload, json) }];
  } catch (error) {
    if (!(error instanceof InvariantError)) throw error;
    throw usageError(`${kind}: ${error.message}`, 'quorate module show lists the fields of its payload');
  }
}

interface QueryOptions {
  readonly height?: number;
  readonly proofs?: string;
}

interface WrittenProof {
  readonly key: string;
  readonly file: string;
}

/** The name of a file follows from what it proves, so queries can share a folder. */
async function writeProofs(rpc: Rpc, folder: string, keys: readonly string[], height: number): Promise<WrittenProof[]> {
  mkdirSync(folder, { recursive: true });
  return lookUpAll(keys, async key => {
    const file = join(folder, `${height}-${sha256Hex(utf8(key)).slice(0, 16)}.proof`);
    writeOutputFile(file, decodeResponseBase64(unwrap(await rpc.call('state_getProof', { key, height })).bundle));
    return { key, file };
  });
}

async function query(name: string, argument: string, options: QueryOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const { rpc, output } = context;
  const json = objectIn(argument);
  const { queries } = await declarationsOf(rpc, name);
  const declared = queries.find(each => each.name === name);
  // At an earlier height, another version may answer.
  const isPast = options.height !== undefined;
  const names = queries.map(each => each.name);
  if (declared === undefined && !isPast) throw unknown('query', name, names);
  const params = isPast
    ? withAddresses(context, declared?.params, json)
    : toJson(declared!.params, checked(context, name, declared!.params, json));
  const answer = unwrap(
    await rpc.call('module_query', { query: name, params, ...(isPast && { height: options.height }) }),
  );
  const proofs =
    options.proofs === undefined ? null : await writeProofs(rpc, options.proofs, answer.keys, answer.height);
  for (const { file, key } of proofs ?? []) output.note(printable(`${file} proves ${key}`));
  output.answer({ ...answer, ...(proofs && { proofs }) }, () => JSON.stringify(answer.result, null, 2));
}

async function proof(given: string, { out }: { readonly out: string }, command: Command): Promise<void> {
  const context = contextOf(command);
  const forms = (await declarationsOf(context.rpc, given)).state.map(({ key }) => key);
  if (!forms.some(form => hasForm(given, form))) throw unknown('key like', given, forms);
  const key = escapeKey(given);
  if (key !== given) context.output.note(`in the state, and for quorate verify --key, it is written ${key}`);
  await writeStateProof(context, out, key);
}

export function registerCalls(group: Command): void {
  withSendOptions(group.command('send <module.operation> [json]').description('send an operation of a module'))
    .requiredOption('--wallet <name>', 'the account that sends it')
    .addHelpText('after', JSON_HELP)
    .addHelpText('after', SIGNERS_HELP)
    .addHelpText('after', `\nExample:\n  quorate module send counter.add '{"amount": "2"}' --wallet org0`)
    .action(sendAction(operationOf));
  group
    .command('query')
    .description('ask a query of a module')
    .argument('<module.query>')
    .argument('[json]', 'its parameters', '{}')
    .option('--height <height>', 'answer from the state after this recent block', integer(0, Number.MAX_SAFE_INTEGER))
    .option('--proofs <dir>', 'write a proof of each value that the query has read into this folder')
    .addHelpText('after', JSON_HELP)
    .addHelpText('after', `\nExample:\n  quorate module query counter.total '{}'`)
    .action(query);
  group
    .command('proof <key>')
    .description('write a proof of a value that a module has stored')
    .requiredOption('--out <file>', 'where to write it')
    .addHelpText('after', '\nExample:\n  quorate module proof counter/total --out total.proof')
    .action(proof);
}

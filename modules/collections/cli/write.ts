import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  fieldTable,
  paragraph,
  parseDuration,
  readAtMost,
  usageError,
} from '../../../cli/module.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { CollectionClient, Written } from '../client/collection.ts';
import { VALUE_BYTES_MAX } from '../rules/version.ts';
import { type AnchorOptions, anchorVersion, paymentOf, withPayment } from './anchoring.ts';
import { eraseCopies } from './doc.ts';
import {
  chooseVersion,
  notFound,
  openCollection,
  type PrivateOptions,
  parseKey,
  quorumOption,
  VERSION_OPTION,
  withWallet,
} from './options.ts';

interface PutOptions extends AnchorOptions {
  readonly file?: string;
  readonly ttl?: number;
  readonly context?: string;
}

const CONTEXT_OPTION = [
  '--context <text>',
  'replace exactly the versions that get has shown with this context',
] as const;

function readValue(text: string | undefined, file: string | undefined): Bytes {
  if ((text === undefined) === (file === undefined))
    throw usageError('give exactly one value', 'write it after the key, or use --file');
  const value = file === undefined ? utf8(text!) : readAtMost(file, VALUE_BYTES_MAX);
  if (value === null) throw usageError(`${file} has more than 16 MiB`, 'divide it among several keys');
  return value;
}

function fieldsOf(result: Result<Written, Fault>) {
  if (!result.ok && result.error.code === 'CONFLICT')
    throw new FaultError({ ...result.error, hint: 'see them with quorate collection get, and add its --context' });
  const { id: version, members } = unwrap(result);
  return { version, members };
}

function report({ output }: Context, fields: ReturnType<typeof fieldsOf>, held = 'held by'): void {
  output.answer(fields, () =>
    fieldTable([
      ['version', fields.version],
      [held, fields.members.join(', ')],
    ]),
  );
}

/** So that a mistyped key is not reported as erased. A member that is away may have it, though. */
async function checkEverWritten(collection: CollectionClient, key: string): Promise<void> {
  const read = await collection.peek(key, { readQuorum: 'all' });
  if (!read.ok) return;
  for await (const _ of collection.history(key, { readQuorum: 'one' })) return;
  throw notFound(`no member has a version of ${key}`);
}

export function registerWrites(group: Command): void {
  withPayment(withWallet(group.command('put <name> <key> [value]').description('set the value of a key')))
    .option('--file <file>', 'read the value from a file, of up to 16 MiB')
    .option(...CONTEXT_OPTION)
    .addOption(quorumOption('write'))
    .option('--ttl <time>', 'erase this version after that time, such as 90s, 10m, 24h, 7d', parseDuration)
    .option('--anchor', 'record its salted hash on the ledger, so that it can be proven')
    .addHelpText('after', '\nExample:\n  quorate collection put prices juice 1.85 --wallet org0')
    .action(async (name: string, key: string, text: string | undefined, options: PutOptions, command: Command) => {
      const context = contextOf(command);
      const value = readValue(text, options.file);
      const payment = await paymentOf(context, options);
      const collection = await openCollection(context, name, options);
      const { ttl: ttlMs, writeQuorum } = options;
      const parsed = parseKey(key);
      const write = async () =>
        fieldsOf(await collection.put(parsed, value, { context: options.context, writeQuorum, ttlMs }));
      if (options.anchor)
        await anchorVersion(context, collection, { subject: [parsed, value], write }, payment, options);
      else report(context, await write());
    });
  withWallet(group.command('delete <name> <key>').description('remove the value of a key, but not its history'))
    .option(...CONTEXT_OPTION)
    .addOption(quorumOption('write'))
    .addHelpText('after', '\nExample:\n  quorate collection delete prices juice --wallet org0')
    .action(async (name: string, key: string, options: PutOptions, command: Command) => {
      const context = contextOf(command);
      const collection = await openCollection(context, name, options);
      await checkEverWritten(collection, parseKey(key));
      report(context, fieldsOf(await collection.delete(key, options)));
    });
  withWallet(group.command('purge <name> <key>').description('erase all versions of a key for good, on all nodes'))
    .addOption(quorumOption('write', 'all'))
    .addHelpText('after', paragraph('Members that are away erase it when they return. Backups keep it.'))
    .addHelpText('after', '\nExample:\n  quorate collection purge prices juice --wallet org0')
    .action(async (name: string, key: string, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const collection = await openCollection(context, name, options);
      await checkEverWritten(collection, parseKey(key));
      const purged = await collection.purge(key, options);
      // With a version, the purge has begun, although not all members have confirmed it.
      if (purged.ok || purged.error.data?.version !== undefined) eraseCopies(context.home, name, key);
      report(context, fieldsOf(purged), 'erased by');
    });
  withPayment(
    withWallet(group.command('anchor <name> <key>').description('record the salted hash of a version of yours')),
  )
    .option(...VERSION_OPTION)
    .addHelpText('after', '\nExample:\n  quorate collection anchor prices juice --wallet org0')
    .action(async (name: string, key: string, given: AnchorOptions & { id?: string }, command: Command) => {
      const context = contextOf(command);
      const options = { ...given, anchor: true } as const;
      const payment = await paymentOf(context, options);
      const collection = await openCollection(context, name, options);
      const { id, author } = await chooseVersion(collection, parseKey(key), options.id);
      if (author !== collection.wallet.address)
        throw new FaultError({
          code: 'NOT_AUTHOR',
          message: `${author} has written that version`,
          hint: 'only its author can anchor it',
        });
      await anchorVersion(context, collection, { subject: id, write: async () => ({ version: id }) }, payment, options);
    });
}

import type { Command } from 'commander';
import {
  contextOf,
  fieldTable,
  integer,
  printable,
  printableLines,
  table,
  writeOutputFile,
} from '../../../cli/module.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { VersionInfo } from '../client/versions.ts';
import { SALT_BYTES, version as versionCodec } from '../rules/version.ts';
import {
  chooseVersion,
  notFound,
  openCollection,
  type PrivateOptions,
  parseKey,
  quorumOption,
  summaryOf,
  VERSION_OPTION,
  versionFields,
  withWallet,
} from './options.ts';

interface GetOptions extends PrivateOptions {
  readonly raw?: true;
  readonly out?: string;
  readonly id?: string;
}

const withValue = (version: VersionInfo, value: Bytes | undefined = version.body?.subarray(SALT_BYTES)) => ({
  ...versionFields(version),
  ...(value && { text: decodePrintable(value), value: toBase64(value) }),
});

const versionTable = (versions: readonly (VersionInfo & { readonly value?: Bytes })[]): string =>
  table(
    ['time', 'value', 'by', 'version'],
    versions.map(each => [formatTimestamp(each.time), summaryOf(each, each.value), each.member, each.id]),
  );

async function get(name: string, key: string, options: GetOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const { output } = context;
  const collection = await openCollection(context, name, options);
  if (options.raw || options.out !== undefined || options.id !== undefined) {
    const chosen = await chooseVersion(collection, parseKey(key), options.id, options);
    const value = unwrap(await collection.fetchValue(chosen));
    if (options.out !== undefined) writeOutputFile(options.out, value, 0o600);
    // Any member may have written the value.
    if (options.raw && !output.json)
      process.stdout.write(process.stdout.isTTY ? printableLines(Buffer.from(value).toString()) : value);
    else
      output.answer(options.out ? versionFields(chosen) : withValue(chosen, value), () =>
        versionTable([{ ...chosen, value }]),
      );
    return;
  }
  const { versions, context: seen, members } = unwrap(await collection.get(parseKey(key), options));
  const [first] = versions;
  if (first === undefined) throw notFound(`${key} has no value`);
  const isConflict = versions.length > 1;
  output.answer(
    { key, isConflict, versions: versions.map(each => withValue(each, each.value)), context: seen, members },
    () =>
      isConflict
        ? `conflict: ${versions.length} versions were written concurrently\n\n${versionTable(versions)}\n\n` +
          `to resolve it, put the right value with --context ${seen}`
        : fieldTable([
            ['value', summaryOf(first, first.value)],
            ['by', `${first.member}, ${first.author}`],
            ['time', formatTimestamp(first.time)],
            ...(first.erasesAt ? [['expires', formatTimestamp(first.erasesAt)] as const] : []),
            ['version', first.id],
            ['context', seen],
          ]),
  );
}

export function registerReads(group: Command): void {
  withWallet(group.command('get <name> <key>').description('show the value of a key, or its conflicting values'))
    .addOption(quorumOption('read'))
    .option('--raw', 'print the whole value only; byte for byte, except on a terminal')
    .option('--out <file>', 'write the value to a file')
    .option(...VERSION_OPTION)
    .addHelpText('after', '\nExample:\n  quorate collection get prices juice --wallet org0')
    .action(get);
  withWallet(group.command('keys <name> [prefix]').description('list the keys that have a value'))
    .addOption(quorumOption('read'))
    .addHelpText('after', '\nExample:\n  quorate collection keys prices --wallet org0')
    .action(async (name: string, prefix: string | undefined, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const keys: { key: string; isConflict: boolean; member: string; time: string; bytes: number }[] = [];
      const collection = await openCollection(context, name, options);
      for await (const { key, versions } of collection.keys(prefix && parseKey(prefix), options)) {
        const { member, time, bytes } = versionFields(versions.reduce((a, b) => (a.time > b.time ? a : b)));
        keys.push({ key, isConflict: versions.length > 1, member, time, bytes });
      }
      const rows = keys.map(each => [each.key, each.bytes, each.member, each.time, each.isConflict ? 'conflict' : '']);
      context.output.answer({ keys }, () =>
        keys.length === 0 ? 'no keys' : table(['key', 'bytes', 'by', 'time', ''], rows),
      );
    });
  withWallet(group.command('history <name> <key>').description('show the versions of a key, newest first'))
    .addOption(quorumOption('read'))
    .option('--limit <count>', 'number of versions', integer(1, 1_000_000), 20)
    .addHelpText('after', '\nExample:\n  quorate collection history prices juice --wallet org0')
    .action(async (name: string, key: string, options: PrivateOptions & { limit: number }, command: Command) => {
      const context = contextOf(command);
      const collection = await openCollection(context, name, options);
      const versions: VersionInfo[] = [];
      for await (const version of collection.history(parseKey(key), options)) {
        versions.push(version);
        if (versions.length === options.limit) break;
      }
      context.output.answer({ key, versions: versions.map(each => withValue(each)) }, () =>
        versions.length === 0 ? 'no versions' : versionTable(versions),
      );
    });
  withWallet(
    group.command('watch <name> [prefix]').description('show new versions until Ctrl-C; with --json one per line'),
  )
    .addHelpText('after', '\nExample:\n  quorate collection watch prices --wallet org0')
    .action(async (name: string, prefix: string | undefined, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const { output } = context;
      const onMissed = () => output.warn('versions were left out: quorate collection keys shows the present ones');
      const watching = { onMissed, onReady: () => output.note(`watching ${name}`) };
      const collection = await openCollection(context, name, options);
      for await (const version of collection.watch(prefix && parseKey(prefix), watching)) {
        const line = [formatTimestamp(version.time), version.member, version.key, summaryOf(version)].join('  ');
        output.answerLine(withValue(version), () => printable(line));
        await output.drained();
      }
    });
  withWallet(group.command('evidence <name>').description('show authors that have signed two versions with one dot'))
    .addHelpText('after', '\nExample:\n  quorate collection evidence prices --wallet org0')
    .action(async (name: string, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const evidence = unwrap(await (await openCollection(context, name, options)).evidence()).map(pair => {
        const { author, key, time } = pair[0]!.header;
        const signed = pair.map(each => toBase64(encode(versionCodec, each)));
        return { author, key, time: formatTimestamp(time), signed };
      });
      const rows = evidence.map(({ author, key, time }) => [author, key, time]);
      context.output.answer({ evidence }, () =>
        rows.length === 0 ? 'no evidence' : table(['author', 'key', 'time'], rows),
      );
    });
}

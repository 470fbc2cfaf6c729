/** The commands on documents, which work on a copy in the home directory. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Command } from 'commander';
import { sha256Hex } from '#crypto';
import {
  type Context,
  contextOf,
  fieldTable,
  paragraph,
  readBytes,
  readWallet,
  readWallets,
  replaceFile,
  table,
  usageError,
} from '../../../cli/module.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { spellingsOf } from '../client/spellings.ts';
import { type AnchorOptions, anchorVersion, paymentOf, withPayment } from './anchoring.ts';
import {
  openCollection,
  type PrivateOptions,
  parseKey,
  parseName,
  quorumOption,
  summaryOf,
  versionFields,
  withWallet,
} from './options.ts';

const OWN_COPY = ['--wallet <name>', 'whose copy; it needs no passphrase'] as const;

/** Where an account's copy of a document can be. */
const copyFiles = (home: string, address: string, name: string, key: string): string[] =>
  spellingsOf(parseKey(key)).map(spelling =>
    join(home, 'documents', `${parseName(name)}-${sha256Hex(utf8(`${address} ${spelling}`)).slice(0, 16)}`),
  );

/** Erases the copies that the wallets of a home have, and what a killed command has left of them. */
export function eraseCopies(home: string, name: string, key: string): void {
  for (const { address } of readWallets(home).wallets)
    for (const file of copyFiles(home, address, name, key))
      for (const path of [file, `${file}.new`]) rmSync(path, { force: true });
}

async function openCopy({ home }: Context, name: string, key: string, { wallet }: { readonly wallet: string }) {
  const { address } = readWallet(home, wallet);
  const files = copyFiles(home, address, name, key);
  const file = files.find(existsSync) ?? files[0]!;
  const { openDocument } = await import('../client/document.ts');
  const read = () => (existsSync(file) ? readBytes(file) : undefined);
  const saved = read();
  const document = await openDocument(key, saved).catch(error => {
    throw error instanceof FaultError ? new FaultError({ ...error, message: `${file}: ${error.message}` }) : error;
  });
  function save(): void {
    // A sync takes a while, and must not overwrite an edit of that time. Its own work can be repeated.
    if (Buffer.compare(read() ?? Buffer.of(), saved ?? Buffer.of()) !== 0)
      throw new FaultError({
        code: 'DOCUMENT_CHANGED',
        message: 'another command has changed the copy',
        hint: 'run this one again',
      });
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, document.save(), 0o600);
  }
  return { document, file, save };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw usageError('the value is not JSON', 'leave --as-json out for a text');
  }
}

type SetOptions = PrivateOptions & { readonly asJson?: true };

async function set(name: string, key: string, field: string, text: string, options: SetOptions, command: Command) {
  const context = contextOf(command);
  const value = options.asJson ? parseJson(text) : text;
  if (!/^[^_]/.test(field)) throw usageError('that is no name of a field', 'it must not be empty, or begin with _');
  const { document, save } = await openCopy(context, name, key, options);
  document.change(content => {
    if (value === null) delete content[field];
    else content[field] = value;
  });
  save();
  const unsent = document.unsent();
  context.output.answer({ unsent }, () => `${unsent} changes wait for quorate doc sync`);
}

async function sync(name: string, key: string, options: AnchorOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const payment = await paymentOf(context, options);
  const collection = await openCollection(context, name, options);
  const { document, file, save } = await openCopy(context, name, key, options);
  const synced = await document.sync(collection, options);
  if (!synced.ok && synced.error.code === 'DOCUMENT_PURGED') {
    rmSync(file);
    rmSync(`${file}.new`, { force: true });
    throw new FaultError({
      ...synced.error,
      hint: `your copy is now erased too, with ${document.unsent()} unsent changes`,
    });
  }
  save();
  if (!synced.ok && synced.error.code === 'NOT_YOUR_FOLDER')
    throw new FaultError({
      ...synced.error,
      hint: `to drop your ${document.unsent()} unsent changes, delete ${file} and sync again`,
    });
  const counts = unwrap(synced);
  async function write() {
    const state = await document.writeState(collection, options);
    save();
    return { ...counts, version: unwrap(state).id };
  }
  if (options.anchor) await anchorVersion(context, collection, { subject: [key], write }, payment, options);
  else context.output.answer(counts, () => `sent ${counts.sent} changes, and received ${counts.received} versions`);
}

export function registerDoc(program: Command): void {
  const doc = program.command('doc').description('edit documents of a collection offline, and merge them');
  doc
    .command('set <name> <key> <field> <value>')
    .description('set a field in your copy of a document, without a node')
    .option('--as-json', 'the value is JSON, such as 4, true or [1, 2]; null removes the field')
    .requiredOption(...OWN_COPY)
    .addHelpText('after', '\nExample:\n  quorate doc set prices inspection-7 seal intact --wallet org0')
    .action(set);
  doc
    .command('show <name> <key>')
    .description('show your copy of a document, without a node')
    .requiredOption(...OWN_COPY)
    .addHelpText('after', '\nExample:\n  quorate doc show prices inspection-7 --wallet org0')
    .action(async (name: string, key: string, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const { document, file } = await openCopy(context, name, key, options);
      if (!existsSync(file))
        throw new FaultError({
          code: 'NOT_FOUND',
          message: `${options.wallet} has no copy of ${key}`,
          hint: 'run quorate doc sync',
        });
      const content = document.content();
      const unsent = document.unsent();
      const conflicts = new Map(
        Object.keys(content)
          .map(field => [field, document.conflicts(field)] as const)
          .filter(([, all]) => all.length > 1),
      );
      const shown = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));
      const cell = (field: string): string =>
        shown(content[field]) +
        (conflicts.has(field) ? `  (conflict: ${conflicts.get(field)!.map(shown).join(' or ')})` : '');
      if (unsent > 0) context.output.note(`${unsent} changes wait for quorate doc sync`);
      context.output.answer({ content, conflicts: Object.fromEntries(conflicts), unsent }, () =>
        Object.keys(content).length === 0
          ? 'empty'
          : fieldTable(Object.keys(content).map(field => [field, cell(field)])),
      );
    });
  withPayment(withWallet(doc.command('sync <name> <key>').description('send your changes, and merge those of others')))
    .addOption(quorumOption('read', '--write-quorum, or that of the collection'))
    .addOption(quorumOption('write'))
    .option('--anchor', 'record a salted hash of the merged document, for quorate collection proof')
    .addHelpText('after', paragraph('If the document was purged, this erases your copy.'))
    .addHelpText('after', '\nExample:\n  quorate doc sync prices inspection-7 --wallet org0')
    .action(sync);
  withWallet(doc.command('history <name> <key>').description('show who has changed which fields, newest first'))
    .addOption(quorumOption('read'))
    .addHelpText('after', '\nExample:\n  quorate doc history prices inspection-7 --wallet org0')
    .action(async (name: string, key: string, options: PrivateOptions, command: Command) => {
      const context = contextOf(command);
      const collection = await openCollection(context, name, options);
      const { fieldsChangedBy } = await import('../client/document.ts');
      const versions: (ReturnType<typeof versionFields> & { fields: string[] })[] = [];
      const rows: string[][] = [];
      for await (const version of collection.history(parseKey(key), options)) {
        const hasChanges = version.kind === 'changes' && !version.isErased;
        const fields = hasChanges ? await fieldsChangedBy(unwrap(await collection.fetchValue(version))) : [];
        versions.push({ ...versionFields(version), fields });
        rows.push([versions.at(-1)!.time, version.member, version.author, fields.join(', ') || summaryOf(version)]);
      }
      context.output.answer({ key, versions }, () =>
        rows.length === 0 ? 'no versions' : table(['time', 'member', 'author', 'fields'], rows),
      );
    });
}

/** The commands that make, fetch and install the files of bundles. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  checkDirectoryOwner,
  contextOf,
  installFile,
  nodesAt,
  paragraph,
  parseHash,
  readLossyText,
  readText,
  usageError,
  writeOutputFile,
} from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { type Hash, isHash } from '../../../ledger/types/ids.ts';
import { bundleFile } from '../bundle/folder.ts';
import { hashOf, isBundleOrEmpty, withUnixLines } from '../bundle/format.ts';
import { packFolder } from '../bundle/pack.ts';
import { problemsOfBundle } from '../bundle/problems.ts';
import { type LoadedModule, loadBundle } from '../realm/load.ts';
import { checkConformance } from '../testing/conformance.ts';

const otherHash = (what: string, found: Hash, wanted: string, hint: string): FaultError =>
  new FaultError({ code: 'MODULE_CHANGED', message: `${what} has the hash ${found}, not ${wanted}`, hint });

/** Throws NOT_A_BUNDLE, MODULE_CHANGED and MODULE_INVALID. */
export const readModule = (file: string): LoadedModule => loadBundle(withUnixLines(readText(file)));

const counted = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`;

/** A source can be JavaScript too. */
function writeBundleFile(out: string, bundle: string): void {
  const isOther = statSync(out, { throwIfNoEntry: false })?.isFile() && !isBundleOrEmpty(readLossyText(out));
  if (isOther || /\.[cm]?ts$/.test(out))
    throw usageError(`--out ${out} could overwrite a source`, 'give a new file, or an earlier bundle, such as NAME.js');
  writeOutputFile(out, bundle);
}

function pack(folder: string, { out }: { readonly out: string }, command: Command): void {
  const module = packFolder(folder);
  const trials = checkConformance(module);
  const { bundle, hash, declarations } = module;
  const { name, operations, queries } = declarations;
  writeBundleFile(out, bundle);
  const has = `${counted(operations.length, 'operation', 'operations')} and ${counted(queries.length, 'query', 'queries')}`;
  contextOf(command).output.answer(
    { name, hash, file: out, bytes: utf8(bundle).length, trials },
    () => `${out} is the module ${name} with ${has}, and has passed ${trials} trial runs\nhash ${hash}`,
  );
}

async function install(file: string, options: { readonly hash?: Hash }, command: Command): Promise<void> {
  const { home, output } = contextOf(command);
  if (!['config.toml', 'genesis.json'].every(name => existsSync(join(home, name))))
    throw usageError(
      `${home} is not the home of a node`,
      'give --home the directory with its config.toml, such as net/node0',
    );
  checkDirectoryOwner(home);
  const { bundle, hash, declarations } = readModule(file);
  if (options.hash !== undefined && options.hash !== hash)
    throw otherHash(
      file,
      hash,
      options.hash,
      'get the file that was proposed; quorate validators proposals shows its hash',
    );
  const installed = bundleFile(home, hash);
  const bytes = utf8(bundle);
  const isNew = !existsSync(installed) || !readFileSync(installed).equals(bytes);
  if (isNew) await installFile(installed, bytes);
  for (const problem of problemsOfBundle(bundle)) output.warn(problem);
  const { name } = declarations;
  output.answer(
    { name, hash, file: installed, isNew },
    () =>
      `${isNew ? 'installed' : 'already installed:'} the module ${name} in ${home}; the node runs it once the validators have admitted it\nhash ${hash}`,
  );
}

async function hashNamed(rpc: Rpc, wanted: string): Promise<string> {
  if (isHash(wanted)) return wanted;
  const { active, scheduled } = unwrap(await rpc.call('module_get', { name: wanted }));
  return (active ?? scheduled)!.hash;
}

async function get(wanted: string, { out }: { readonly out: string }, command: Command): Promise<void> {
  const { rpc, urls, clients, output } = contextOf(command);
  const hash = await hashNamed(rpc, wanted);
  // No node is current while a quorum has stopped for the lack of it, and the hash vouches for the answer.
  const local = nodesAt({ urls, clients, consistency: 'local' });
  const { bundle } = unwrap(await local.rpc.call('module_getBundle', { hash }));
  if (hashOf(bundle) !== hash)
    throw otherHash('what the node has sent', hashOf(bundle), hash, 'ask another node with --rpc');
  writeBundleFile(out, bundle);
  output.answer({ hash, file: out }, () => `${out}; read it before you install it\nhash ${hash}`);
}

export function registerBundles(group: Command): void {
  group
    .command('pack <dir>')
    .description('check the module in a folder, and write its bundle')
    .requiredOption('--out <file>', 'the bundle, which the same sources always give byte for byte')
    .addHelpText('after', '\nExample:\n  quorate module pack counter --out counter.js')
    .action(pack);
  group
    .command('install <file>')
    .description('let the node of --home run a bundle, once the validators have admitted it')
    .option('--hash <hash>', 'refuse a bundle with any other hash', parseHash)
    .addHelpText(
      'after',
      paragraph('Read the bundle first: a node trusts what its operator installs. It needs no restart.'),
    )
    .addHelpText('after', '\nExample:\n  quorate module install counter.js --home net/node0')
    .action(install);
  group
    .command('get <name-or-hash>')
    .description('fetch a bundle from a node that has installed it')
    .requiredOption('--out <file>', 'where to write it')
    .addHelpText('after', '\nExample:\n  quorate module get counter --out counter.js')
    .action(get);
}

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import type { RestoredCode } from '../../node/backup/code.ts';
import type { Description, Progress } from '../../node/backup/description.ts';
import type { Restored } from '../../node/backup/restore.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { listDirectory } from '../input/input-files.ts';
import { configOf, hideFromGit } from '../network/directory.ts';
import { checkNotRunning } from '../network/process.ts';
import { paragraph } from '../output/help.ts';
import { fieldTable } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { checkPlace } from '../output/protected-files.ts';
import { quoted } from '../output/shell.ts';
import { abortOnTerminationSignal } from '../termination-signals.ts';

const MEGABYTE = 1_000_000;

export function registerBackup(node: Command): void {
  node
    .command('backup')
    .description('write a consistent copy of the node of --home to one file, also while it runs')
    .requiredOption('--out <file>', 'the file to create')
    .option('--with-keys', 'include keys/, unencrypted')
    .addHelpText(
      'after',
      paragraph(
        'Has the chain, the state, the settings, the genesis, the installed modules, and the private collections, which only keys/node.key opens. See docs/backup.md.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate node backup --home net/node0 --out node0.tar')
    .action((options: { out: string; withKeys?: true }, command: Command) =>
      backup(resolve(options.out), options.withKeys === true, contextOf(command)),
    );
  node
    .command('restore')
    .description('check a backup, and restore it into --home')
    .argument('<file>', 'a file of node backup, as it is or compressed with gzip')
    .option('--check', 'only check the file')
    .addHelpText('after', paragraph('The home may have keys and settings, which stay, but no data.'))
    .addHelpText('after', '\nExample:\n  quorate node restore node0.tar --home restored')
    .action((file: string, { check }: { check?: true }, command: Command) =>
      (check ? checkOnly : restore)(resolve(file), contextOf(command)),
    );
}

/** Runs `work` with a progress bar. On Ctrl-C it cleans up first. */
const withProgress = <T>(output: Output, work: (progress: Progress) => Promise<T>): Promise<T> =>
  abortOnTerminationSignal(signal =>
    work({
      signal,
      stage(what, totalBytes) {
        const show = output.progress(`${what} (MB)`, Math.ceil(totalBytes / MEGABYTE));
        return bytes => show(Math.ceil(bytes / MEGABYTE));
      },
    }),
  );

const fieldsOf = ({ chainId, height, createdAt, withKeys }: Description) =>
  [
    ['chain', chainId],
    ['height', height],
    ['created', createdAt],
    ['keys', withKeys ? 'included: keep the file secret' : 'not included'],
  ] as const;

const COLLECTIONS: Readonly<Record<Restored['collections'], string>> = {
  none: 'none',
  restored: 'restored',
  sealed: 'encrypted: the node opens them when it starts with its former keys/node.key',
  withheld: 'left out: they are of another node',
  kept: 'those of the home stay',
};

const moduleRows = (label: string, files: readonly string[]): (readonly [string, string])[] =>
  files.map((name, i) => [i === 0 ? label : '', name]);

/** A restore decides what code a node runs, which its operator must not overlook. */
function moduleAdvice(file: string, home: string, { restored, withheld }: RestoredCode): string[] {
  const advice: string[] = [];
  if (restored.length > 0)
    advice.push('The node will run the modules above. If the backup is not your own, read them, or delete them.');
  if (withheld.length > 0)
    advice.push(
      'The modules that are left out were not installed under the key of this node. Read those that quorate doctor asks for:',
      `  tar --extract --to-stdout --file ${quoted(file)} ${withheld[0]} > bundle.js`,
      `  quorate module install bundle.js --home ${quoted(home)}`,
    );
  return advice;
}

async function backup(file: string, withKeys: boolean, { home, modules, output }: Context): Promise<void> {
  checkPlace(file);
  const { writeBackup } = await import('../../node/backup/backup.ts');
  const written = await withProgress(output, async progress =>
    writeBackup(home, file, withKeys, await modules.loadNode(), progress),
  );
  if (withKeys && configOf(home).validator.signer !== null)
    output.note('the validator’s key is not in the backup: its signer has it');
  if (!withKeys && written.hasCollections)
    output.note('the private collections are encrypted: keep a copy of keys/node.key, or they cannot be restored');
  for (const name of written.modules.changed)
    output.note(`${name} is not in the backup: it was changed after its installation, so install it again`);
  const size = `${(written.bytes / MEGABYTE).toFixed(1)} MB`;
  output.answer({ file, ...written }, () =>
    fieldTable([['file', file], ['size', size], ...fieldsOf(written), ...moduleRows('modules', written.modules.saved)]),
  );
}

async function checkOnly(file: string, { modules, output }: Context): Promise<void> {
  const { checkBackup } = await import('../../node/backup/restore.ts');
  const { description, code } = await withProgress(output, async progress =>
    checkBackup(file, await modules.loadNode(), progress),
  );
  const saved = [...code.files.keys()];
  const rows = [...fieldsOf(description), ...moduleRows('modules', saved)];
  output.answer({ file, ...description, modules: { saved } }, () => `${fieldTable(rows)}\nThe backup is whole.`);
}

async function restore(file: string, { home, output }: Context): Promise<void> {
  checkNotRunning(home);
  if (existsSync(join(home, 'node0')))
    throw usageError(`${home} is the directory of a network`, 'give the home of one node with --home');
  const { restoreBackup } = await import('../../node/backup/restore.ts');
  const isNew = listDirectory(home).length === 0;
  const restored = await withProgress(output, progress => restoreBackup(file, home, progress));
  if (isNew) hideFromGit(home);
  for (const name of restored.lacking)
    output.note(`${name} is not in the backup, and its blocks need it: get it from another node`);
  const hasKeys = existsSync(join(home, 'keys', 'node.key'));
  output.answer({ home, ...restored, hasKeys }, () =>
    [
      fieldTable([
        ['home', home],
        ...fieldsOf(restored),
        ['collections', COLLECTIONS[restored.collections]],
        ['kept', restored.kept.join(', ') || '-'],
        ...moduleRows('modules installed', restored.modules.restored),
        ...moduleRows('modules kept', restored.modules.kept),
        ...moduleRows('modules left out', restored.modules.withheld),
      ]),
      '',
      ...moduleAdvice(file, home, restored.modules),
      ...(hasKeys ? [] : [`Copy the keys of the node to ${join(home, 'keys')}.`]),
      `Make sure that no other node runs with these keys. Then: quorate node start --home ${quoted(home)}`,
      'A validator votes again once the others show that it cannot contradict its earlier votes.',
      'If they are no quorum without it, start it once with --votes-lost, which gives up the blocks that no running node has.',
    ].join('\n'),
  );
}

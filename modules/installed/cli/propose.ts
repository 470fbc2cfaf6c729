import type { Command } from 'commander';
import { paragraph } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { asProposal, fromHeightOption, type ScheduledOptions, sendChange } from '../../validators/cli/propose.ts';
import { checkUpgrade } from '../client/upgrade.ts';
import type { LoadedModule } from '../realm/load.ts';
import type { Declarations, Example } from '../rules/declarations.ts';

/** A scheduled version counts too, as it can come into force before this one is decided. */
async function checkFollows(rpc: Rpc, module: LoadedModule): Promise<void> {
  const { hash, declarations } = module;
  const known = await rpc.call('module_get', { name: declarations.name });
  if (!known.ok && known.error.code === 'NOT_FOUND') return;
  const { active, scheduled } = unwrap(known);
  // That only calls off the scheduled one.
  if (active?.hash === hash) return;
  for (const version of [active, scheduled]) {
    if (version === null || version.hash === hash) continue;
    const earlier = unwrap(await rpc.call('module_getBundle', { hash: version.hash }));
    checkUpgrade(
      { declarations: earlier.declarations as Declarations, examples: earlier.examples as Example[] },
      module,
    );
  }
}

async function propose(file: string, options: ScheduledOptions, command: Command): Promise<void> {
  const { readModule } = await import('./bundles.ts');
  const module = readModule(file);
  const change = {
    type: 'module',
    name: module.declarations.name,
    hash: module.hash,
    from: options.fromHeight ?? 0,
  } as const;
  await sendChange(command, options, change, ({ rpc }) => checkFollows(rpc, module));
}

export function registerProposeModule(group: Command): void {
  asProposal(group.command('module <file>').description('run a bundle as a new module, or as the next version of one'))
    .addOption(fromHeightOption('that runs it'))
    .addHelpText(
      'after',
      paragraph(
        'It runs once a quorum of the validators has installed it, and has tried it on the stored values; --anyway ' +
          'leaves out that trial. Any other node stops before its first block, until its operator has installed it.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate validators propose module counter.js --wallet org0')
    .action(propose);
}

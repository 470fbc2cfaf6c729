/** Who has installed a bundle. */
import { printable } from '../../../cli/module.ts';
import type { ModuleInstallation } from '../../../client/api.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { unwrap } from '../../../ledger/types/errors.ts';

export const installationsOf = async (rpc: Rpc, hash: string): Promise<readonly ModuleInstallation[]> =>
  unwrap(await rpc.call('module_pollInstallations', { hash })).validators;

const STANDINGS = [
  [true, 'installed by'],
  [false, 'not installed by'],
  [null, 'no answer from'],
] as const;

export function installationsText(validators: readonly ModuleInstallation[]): string {
  const parts = STANDINGS.flatMap(([standing, words]) => {
    const names = validators
      .filter(each => each.isInstalled === standing)
      .map(each => `${each.name} of ${each.member}`);
    return names.length === 0 ? [] : `${words} ${names.join(', ')}`;
  });
  return printable(parts.join('; '));
}

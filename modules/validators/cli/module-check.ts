/** Shows a voter who has installed a bundle, and refuses the deciding vote while the network would stop at it. */
import { isChecked, printable, readWallet, type SigningContext } from '../../../cli/module.ts';
import type { ModuleInstallation, ProposalState } from '../../../client/api.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { quorumForEngine } from '../../../ledger/types/certificate.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { powerOf } from './quorum-check.ts';

type ModuleChange = Extract<ProposalState['change'], { readonly type: 'module' }>;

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

/** `votes` are the members that are in favour already. Throws MODULE_NOT_INSTALLED, unless --anyway is given. */
export async function reviewModuleChange(
  { rpc, home, output, options, chainInfo }: SigningContext,
  { name, hash }: ModuleChange,
  votes: readonly string[],
): Promise<void> {
  const validators = await installationsOf(rpc, hash);
  output.note(`the module ${name} with the hash ${hash}\n${installationsText(validators)}`);
  const needed = quorumForEngine(chainInfo.engine)(powerOf(validators));
  const ready = powerOf(validators.filter(each => each.isInstalled));
  if (!isChecked(options) || ready >= needed) return;
  const { member } = unwrap(await rpc.call('account_get', { address: readWallet(home, options.wallet).address }));
  if (powerOf(validators.filter(each => each.member === member || votes.includes(each.member))) < needed) return;
  throw new FaultError({
    code: 'MODULE_NOT_INSTALLED',
    message:
      `this vote would decide, and the network would stop: a block needs a voting power of ${needed}, and validators ` +
      `with ${ready} have the bundle; ${installationsText(validators.filter(each => !each.isInstalled))}`,
    hint: 'their operators read it, and run quorate module install FILE --home NODE; if they will in time, give --anyway',
  });
}

/** Which bundles a node needs, by the state of a ledger or by the answers of a node. */
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { ModuleVersion } from '../../../ledger/module/installed.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import { proposalsOfValidators } from '../../../ledger/system/validators/proposal.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';

export interface Need extends ModuleVersion {
  readonly standing: 'running' | 'scheduled' | 'proposed' | 'earlier';
}

const needOf =
  (standing: Need['standing']) =>
  ({ name, hash, from }: Omit<ModuleVersion, 'hash'> & { readonly hash: string }): Need => ({
    name,
    hash: hash as Hash,
    from,
    standing,
  });

export function needsIn(state: StateReader, now: Millis): Need[] {
  const running = activeModules.get(state) ?? [];
  const changes = Array.from(proposalsOfValidators(state, now).values(), ({ change }) => change);
  return [
    ...running.map(needOf('running')),
    ...(scheduledModules.get(state) ?? []).map(needOf('scheduled')),
    ...changes.filter(change => change.type === 'module').map(needOf('proposed')),
    ...running.flatMap(({ name }) => moduleVersions.get(state, name)!.slice(0, -1)).map(needOf('earlier')),
  ];
}

/** Throws the fault of a call that fails. */
export async function needsAt(rpc: Rpc): Promise<Need[]> {
  // These first: one that is decided between the two calls is then in both answers, and not in neither.
  const proposals = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
  const needs = proposals.flatMap(({ change }) => (change.type === 'module' ? needOf('proposed')(change) : []));
  for (const { name } of unwrap(await everyItem(rpc, 'module_list', {}))) {
    const { active, scheduled, versions } = unwrap(await rpc.call('module_get', { name }));
    if (active !== null) needs.push(needOf('running')({ ...active, name }));
    if (scheduled !== null) needs.push(needOf('scheduled')({ ...scheduled, name }));
    needs.push(...versions.slice(0, -1).map(version => needOf('earlier')({ ...version, name })));
  }
  return needs;
}

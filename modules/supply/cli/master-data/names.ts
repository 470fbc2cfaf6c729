/** Shows ids with their names. */

import type { MasterData } from '../../../../client/api.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { idBatches } from '../../client/id-batches.ts';
import { classUriOf } from '../../rules/epcis/epc-id.ts';

/** Returns the name of an id; null if it has none. */
export type Names = (id: string) => NonNullable<MasterData['name']> | null;

export const NO_NAMES: Names = () => null;

/** Of more ids, the later ones get only the name of their product. */
const IDS_MAX = 2_000;

/** Names are an aid: if a node does not tell them, the answer is shown without. */
export async function fetchNames(rpc: Rpc, given: readonly (string | null)[]): Promise<Names> {
  const ids = given.filter(id => id !== null);
  const classes = [...new Set(ids.map(classUriOf))].slice(0, IDS_MAX);
  const wanted = [...new Set([...classes, ...ids.slice(0, IDS_MAX)])];
  const names = new Map<string, MasterData['name']>();
  for (const batch of idBatches(wanted)) {
    const found = await rpc.call('supply_getMasterData', {
      ids: batch,
      namesOnly: true,
    });
    if (!found.ok) break;
    for (const { id, name } of found.value) names.set(id, name);
  }
  return id => names.get(id) ?? names.get(classUriOf(id)) ?? null;
}

/** The name of an id, with who claims it if that is not its owner. Empty if it has none. */
export function nameText(names: Names, id: string): string {
  const name = names(id);
  return name === null ? '' : name.text + (name.isClaim ? ` (says ${name.member})` : '');
}

/** The quotation marks keep a name from passing for what the ledger says. */
export function namedId(names: Names, id: string): string {
  const name = names(id);
  return name === null ? id : `${id} ${JSON.stringify(name.text)}${name.isClaim ? ` (says ${name.member})` : ''}`;
}

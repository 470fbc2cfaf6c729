/** The names that master data gives to ids. A page leaves places for them, which are filled with one call. */

import type { MasterData } from '../../../../client/api.ts';
import {
  fillPlaceholders,
  type Html,
  html,
  type Part,
  placeholder,
  placeholdersIn,
  type RpcCall,
  short,
  withinRateLimit,
} from '../../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { idBatches } from '../../client/id-batches.ts';
import { ID_BYTES_MAX } from '../../rules/epcis/epc-id.ts';

type Name = NonNullable<MasterData['name']>;

/** By the id as it was asked for. Ids without a name are left out. */
export type MasterNames = ReadonlyMap<string, Name>;

/** Waits for a busy node until `isDue` returns true. */
export async function fetchMasterNames(
  call: RpcCall,
  wanted: readonly string[],
  isDue?: () => boolean,
): Promise<Result<MasterNames, Fault>> {
  // A refused event can have any text for an id, for which the node would refuse the whole call.
  const all = [...new Set(wanted)].filter(id => id.length <= ID_BYTES_MAX && /^[!-~]+$/.test(id));
  const names = new Map<string, Name>();
  for (const ids of idBatches(all)) {
    const found = await withinRateLimit(() => call('supply_getMasterData', { ids, namesOnly: true }), isDue);
    if (!found.ok) return found;
    for (const [i, { name }] of found.value.entries()) if (name !== null) names.set(ids[i]!, name);
  }
  return ok(names);
}

/** Further ids are shown without their names, and so are all if the node stays busy for this long. */
const PAGE_IDS_MAX = 2_000;
const WAIT_MS_MAX = 1_000;

export async function fetchPageNames(call: RpcCall, ids: readonly string[]): Promise<MasterNames> {
  const endsAt = performance.now() + WAIT_MS_MAX;
  const found = await fetchMasterNames(call, ids.slice(0, PAGE_IDS_MAX), () => performance.now() > endsAt);
  return found.ok ? found.value : new Map();
}

/** Anybody can claim any name for an id of another member, so such a name never looks like the owner's. */
export const nameText = ({ text, isClaim }: Pick<Name, 'text' | 'isClaim'>): string =>
  isClaim ? `claimed name “${text}”` : text;

/** A name must not push the id out of sight. */
const NAME_LENGTH_MAX = 60;

const nameHtml = (name: Name): Html =>
  html`<bdi>${nameText({ ...name, text: short(name.text, NAME_LENGTH_MAX) })}</bdi>`;

/** The name of an id and a comma, if it has one. */
export const nameBefore = (id: string): Html => placeholder('nameBefore', id);
/** The name of an id in bold type, if it has one. */
export const nameAlone = (id: string): Html => placeholder('nameAlone', id);

export async function fillNames(call: RpcCall, body: Html): Promise<Html> {
  const names = await fetchPageNames(call, placeholdersIn(body, ['nameBefore', 'nameAlone']));
  const filler =
    (show: (name: Html) => Html) =>
    (id: string): Part =>
      names.has(id) ? show(nameHtml(names.get(id)!)) : null;
  return fillPlaceholders(body, {
    nameBefore: filler(name => html`${name}, `),
    nameAlone: filler(name => html`<b>${name}</b>`),
  });
}

/** Puts the name of an id, if it has one, before its `label`. */
export const withName = (names: MasterNames, id: string, label: string): string =>
  names.has(id) ? `${nameText(names.get(id)!)}, ${label}` : label;

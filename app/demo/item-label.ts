/** Short names for the items of the demo, from their master data. */

import type { Rpc } from '../../client/rpc/rpc.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { UNIT_SYMBOLS } from '../../modules/supply/client/units.ts';
import { lastPart } from '../../modules/supply/queries/search-terms.ts';
import { classUriOf, lotNumberOf } from '../../modules/supply/rules/epcis/epc-id.ts';

interface ItemLabel {
  /** The plural, or the substance if it is weighed. */
  readonly kind: string;
  /** What distinguishes it from others of its kind. */
  readonly name: string;
  /** The complete name: `bottle 3101`. */
  readonly label: string;
}

/** Returns the label of an item by its canonical Digital Link. */
export type ItemLabels = (id: string) => ItemLabel;

const FUNCTIONAL_NAME = 'urn:epcglobal:cbv:mda:functionalName';

/** Asks a node for the master data of the products and containers among `ids`. */
export async function fetchItemLabels(rpc: Rpc, ids: readonly string[]): Promise<ItemLabels> {
  const found = unwrap(await rpc.call('supply_getMasterData', { ids: [...new Set(ids.map(classUriOf))] }));
  return id => {
    const { record } = found.find(each => each.id === classUriOf(id))!;
    const product = record!.attributes.find(attribute => attribute.id === FUNCTIONAL_NAME)?.value;
    // A container has a name of its own, such as `Carton 4`.
    const [one, name] = product === undefined ? record!.name!.toLowerCase().split(' ') : [product, lastPart(id)];
    return { kind: lotNumberOf(id) === null ? `${one}s` : one!, name: name!, label: `${one} ${name}` };
  };
}

export const amountText = (quantity: string, unit: string | null): string =>
  unit === null ? quantity : `${quantity} ${UNIT_SYMBOLS.get(unit) ?? unit}`;

/** Each unit of a lot has its own balance, so a wrong unit loses goods or finds none. */
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { isMistakenUnit } from '../client/units.ts';
import type { EpcisEvent, Quantity } from '../rules/epcis/event.ts';
import { withStatedLot } from '../rules/items/registration.ts';

const quantitiesOf = (event: EpcisEvent): readonly Quantity[] =>
  [...event.quantities, ...event.inputQuantities, ...event.outputQuantities].map(each => withStatedLot(each, event));

/** The units in which a lot is counted; empty for pieces. None if the node does not tell. */
async function unitsOf(rpc: Rpc, epc: string): Promise<readonly string[]> {
  const lot = await rpc.call('supply_getItem', { epc });
  const stock = lot.ok && lot.value.type === 'lot' ? lot.value.stock : [];
  return [...new Set(stock.filter(({ quantity }) => quantity !== null).map(({ unit }) => unit ?? ''))];
}

/** A unit of the event such as `KG`; null if there is none. Stock that is counted in such a unit can still be moved. */
export async function mistakenUnitIn(rpc: Rpc, event: EpcisEvent): Promise<string | null> {
  if (event.declaration !== null) return null;
  for (const { class: kind, unit } of quantitiesOf(event))
    if (isMistakenUnit(unit) && !(await unitsOf(rpc, kind.uri)).includes(unit)) return unit;
  return null;
}

/** Returns a function that explains INSUFFICIENT_QUANTITY of a lot by its unit, or returns null. It asks once per lot. */
export function createUnitExplainer(rpc: Rpc): (event: EpcisEvent, lot: string) => Promise<string | null> {
  const known = new Map<string, readonly string[]>();
  const words = (unit: string): string => unit || 'pieces';
  return async (event, lot) => {
    const held = known.get(lot) ?? (await unitsOf(rpc, lot));
    known.set(lot, held);
    const other = quantitiesOf(event).find(({ class: kind, unit }) => kind.uri === lot && !held.includes(unit));
    return held.length === 0 || other === undefined
      ? null
      : `the lot is held in ${held.map(words).join(' and ')}, not in ${words(other.unit)}: ` +
          'units are not converted, so state the amount in that unit';
  };
}

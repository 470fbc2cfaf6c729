/** Finds out where the items are at the end of the scenario: who holds what, and what became of the recalled lot. */

import type { RecallStep, Stock, Whereabouts } from '../../client/api.ts';
import { everyItem } from '../../client/reading/pages.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { whereaboutsText } from '../../modules/supply/cli/format.ts';
import { UNIT_SYMBOLS } from '../../modules/supply/client/units.ts';
import { lotNumberOf } from '../../modules/supply/queries/barcode.ts';
import { lastPart } from '../../modules/supply/queries/search-terms.ts';
import { classUriOf } from '../../modules/supply/rules/epcis/epc-id.ts';
import { RECALLED } from './chapters.ts';
import type { DemoNetwork } from './network.ts';
import { ORGANISATIONS, organisationName } from './participants.ts';

export interface Holding {
  readonly member: string;
  readonly kind: string;
  /** Such as `A-0903 100 kg`, `3102`, `2 (3 inside)`. */
  readonly things: readonly string[];
}

/** Returns holdings in the order of the organisations, then of ids. Organisations that hold nothing are left out. */
export async function holdingsOf({ rpcOf }: DemoNetwork): Promise<Holding[]> {
  const holdings: Holding[] = [];
  for (const { id: member } of ORGANISATIONS) {
    const lines = unwrap(await everyItem(rpcOf(member), 'supply_listItems', { holder: member }));
    const itemLabelOf = await fetchItemLabels(
      rpcOf(member),
      lines.map(({ id }) => id),
    );
    const kinds = new Map<string, string[]>();
    for (const { id, quantity, unit, contents } of lines) {
      const { kind, name } = itemLabelOf(id);
      const detail =
        quantity === null ? (contents === 0 ? '' : ` (${contents} inside)`) : ` ${amountText(quantity, unit)}`;
      kinds.set(kind, [...(kinds.get(kind) ?? []), name + detail]);
    }
    for (const [kind, things] of kinds) holdings.push({ member, kind, things });
  }
  return holdings;
}

interface ItemLabel {
  /** The plural, or the substance if it is weighed. */
  readonly kind: string;
  /** What distinguishes it from others of its kind. */
  readonly name: string;
  /** The complete name: `bottle 3101`. */
  readonly label: string;
}

/** Returns the label of an item by its canonical Digital Link. */
type ItemLabels = (id: string) => ItemLabel;

const FUNCTIONAL_NAME = 'urn:epcglobal:cbv:mda:functionalName';

/** Asks a node for the master data of the products and containers among `ids`. */
async function fetchItemLabels(rpc: Rpc, ids: readonly string[]): Promise<ItemLabels> {
  const found = unwrap(await rpc.call('supply_getMasterData', { ids: [...new Set(ids.map(classUriOf))] }));
  return id => {
    const { record } = found.find(each => each.id === classUriOf(id))!;
    const product = record!.attributes.find(attribute => attribute.id === FUNCTIONAL_NAME)?.value;
    // A container has a name of its own, such as `Carton 4`.
    const [one, name] = product === undefined ? record!.name!.toLowerCase().split(' ') : [product, lastPart(id)];
    return { kind: lotNumberOf(id) === null ? `${one}s` : one!, name: name!, label: `${one} ${name}` };
  };
}

const amountText = (quantity: string, unit: string | null): string =>
  unit === null ? quantity : `${quantity} ${UNIT_SYMBOLS.get(unit) ?? unit}`;

export interface RecallLine {
  readonly id: string;
  /** The id of the item because of which it is affected; null for the recalled lot itself. */
  readonly reachedFrom: string | null;
  readonly label: string;
  readonly where: string;
}

export interface Recall {
  /** The lot and what was made from it. */
  readonly made: readonly RecallLine[];
  /** What these were packed in or with. */
  readonly packed: readonly RecallLine[];
}

/** Asks the node of the grocer, who has to take the products off the shelf. */
export async function recallOf({ rpcOf }: DemoNetwork): Promise<Recall> {
  const rpc = rpcOf('grocer');
  const steps = unwrap(await everyItem(rpc, 'supply_recall', { epc: RECALLED }));
  const itemLabelOf = await fetchItemLabels(
    rpc,
    steps.flatMap(({ id, where }) => [id, where?.container ?? id]),
  );
  const made: RecallLine[] = [];
  const packed: RecallLine[] = [];
  for (const step of steps) {
    const line = {
      id: step.id,
      reachedFrom: step.reachedFrom,
      label: itemLabelOf(step.id).label,
      where: stepPlace(step, itemLabelOf),
    };
    const isPacking = step.reason === 'contained' || step.reason === 'packedWith';
    (isPacking ? packed : made).push(line);
  }
  return { made, packed };
}

function stepPlace({ where, stock }: RecallStep, itemLabelOf: ItemLabels): string {
  if (where === null) return stock.map(stockText).join(', ');
  const inside = where.container === null ? '' : `, in ${itemLabelOf(where.container).label}`;
  return whereText(where) + inside;
}

const memberName = ({ member }: Whereabouts): string => (member === null ? 'nobody' : organisationName(member));
const whereText = (where: Whereabouts): string => whereaboutsText({ ...where, member: memberName(where) });
/** All events of the demo state amounts. */
const stockText = (stock: Stock): string => `${amountText(stock.quantity!, stock.unit)} ${whereText(stock)}`;

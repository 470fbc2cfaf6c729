/** Finds everything that was made from the recalled lot, and where it is now. */

import type { RecallStep, Stock, Whereabouts } from '../../client/api.ts';
import { everyItem } from '../../client/reading/pages.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { whereaboutsText } from '../../modules/supply/cli/format.ts';
import { RECALLED } from './chapters.ts';
import { amountText, fetchItemLabels, type ItemLabels } from './item-label.ts';
import type { DemoNetwork } from './network.ts';
import { organisationName } from './participants.ts';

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

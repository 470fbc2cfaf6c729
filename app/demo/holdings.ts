/** Finds out who holds what at the end of the scenario, by asking the own node of each organisation. */
import { everyItem } from '../../client/reading/pages.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { amountText, fetchItemLabels } from './item-label.ts';
import type { DemoNetwork } from './network.ts';
import { ORGANISATIONS } from './participants.ts';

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

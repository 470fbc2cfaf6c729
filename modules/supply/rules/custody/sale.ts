/**
 * Sales to consumers. A sale by the custodian takes the item out of the network. A sale by another member, or of an
 * item that was sold before, is recorded without effect and raises an alert: one of the two items may be a copy.
 */
import type { Refusal } from '../../../../ledger/module/operation.ts';
import type { SupplyContext } from '../context.ts';
import type { Id } from '../epcis/epc-id.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { dispensing, partiallyDispensed, retailSelling } from '../epcis/vocabulary.ts';
import { eachOutermostItem, enforceClaim, looseQuantities, unpackItem } from '../items/containers.ts';
import { type Item, items, moveItem } from '../items/item.ts';
import { heldBy, soldBy } from '../items/place.ts';
import { ensureLot, noteUncounted, transferQuantity } from '../lots/balances.ts';
import { firstRefusal, type RefusalCode } from '../refusals.ts';
import { alertConditions } from './dispositions.ts';

/** After partial dispensing the rest of the item is still there, so that is not a sale. */
export const isSale = ({ bizStep, disposition }: EpcisEvent): boolean =>
  (bizStep === retailSelling || bizStep === dispensing) && disposition !== partiallyDispensed;

/**
 * Like an observation, a sale is refused only for ids that cannot exist. Anything else that is wrong raises an alert.
 */
export function applySale(context: SupplyContext, event: EpcisEvent, named: readonly Id[]): Refusal | null {
  alertConditions(context, event, named);
  return (
    eachOutermostItem(context, named, (id, item) => {
      const claimed = enforceClaim(context, id, item);
      return claimed.ok ? sellItem(context, id.uri, claimed.item) : claimed;
    }) ??
    firstRefusal(looseQuantities(context, event), quantity => {
      const unknown = ensureLot(context, quantity);
      if (unknown !== null) return unknown;
      const refused = transferQuantity(context, quantity, heldBy(context.member), soldBy(context.member));
      if (refused === null) return null;
      // Shops sell from pallets that they did not record as unpacked. A recall notice must say that some was sold.
      noteUncounted(context, quantity, soldBy(context.member));
      context.alert(quantity.class.uri, refused.code as RefusalCode);
      return null;
    })
  );
}

function sellItem(context: SupplyContext, uri: string, item: Item): null {
  const refused = unpackItem(context, uri, item);
  if (refused === null) moveItem(context, uri, items.get(context.state, uri)!, soldBy(context.member));
  else context.alert(uri, refused.code as RefusalCode);
  return null;
}

/** An ObjectEvent ADD commissions nothing under a prefix that no member has. Captured again later, it does. */

import type { Context } from '../../../../ledger/module/operation.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import { admitters, hasClaimed } from '../custody/claims.ts';
import type { Id } from '../epcis/epc-id.ts';
import type { EpcisEvent, Quantity } from '../epcis/event.ts';
import { journalEntries } from '../journal.ts';
import { hasBroughtIn } from '../lots/surplus.ts';
import { isVoid } from '../record.ts';
import { segment } from '../state-keys.ts';
import { isLotCommissioned, items } from './item.ts';
import { withStatedLot } from './registration.ts';

/** The entries that commissioning changes, up to the id. */
const COMMISSIONED = /^supply\/(?:item|balance|uncounted)\/([^/]+)/;

/** The sender's recorded event with only the things that it may issue now and has not commissioned; null if none. */
export function uncommissionedPart({ state, sender, time }: Context, event: EpcisEvent): EpcisEvent | null {
  if (event.type !== 'ObjectEvent' || event.action !== 'ADD' || isVoid(state, event.hash)) return null;
  const changed = new Set((journalEntries.get(state, event.hash) ?? []).map(({ key }) => COMMISSIONED.exec(key)?.[1]));
  const isOpen = ({ uri, digits }: Id): boolean =>
    digits !== null && !changed.has(segment(uri)) && mayIssue(state, sender.member, digits, time);
  const isNew = ({ uri }: Id): boolean =>
    items.get(state, uri)?.origin !== 'commissioned' &&
    admitters.get(state, uri) !== sender.member &&
    !hasClaimed(state, sender.member, uri);
  const epcs = event.epcs.filter(id => isOpen(id) && isNew(id));
  /** As opening stock, or from outside: the amount of the event would count twice. */
  const wasBroughtIn = ({ class: { uri }, unit }: Quantity): boolean =>
    !isLotCommissioned(state, uri) && hasBroughtIn(state, { type: 'lot', uri, unit });
  const quantities = event.quantities
    .map(quantity => withStatedLot(quantity, event))
    .filter(each => each.class.level === 'lot' && isOpen(each.class) && !wasBroughtIn(each));
  return epcs.length + quantities.length === 0 ? null : { ...event, epcs, quantities };
}

/** Links to the pages of things and to searches for events. */

import type { Methods } from '../../../../client/api.ts';
import { type Html, html, link, type Part, pageUrl, short } from '../../../../explorer/module.ts';
import { lastPart } from '../../queries/search-terms.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import { cbvText, cbvWord, isPlace, itemLabelHtml, quantityText } from './labels.ts';

export const itemUrl = (id: string): string => pageUrl('/item', { id: canonicalUri(id) });

export const aboutUrl = (id: string): string =>
  isPlace(id) ? pageUrl('/about', { id: canonicalUri(id) }) : itemUrl(id);

/** The page of all that an event recalls. */
export const recallUrl = (event: string): string => pageUrl('/recall', { event });

/** Filters for events, as parameters of `supply_findEvents`. */
export type EventFilter = Omit<
  Methods['supply_findEvents']['params'],
  'limit' | 'cursor' | 'void' | 'includeContainers' | 'allThings'
>;
export const eventsUrl = (filter: EventFilter): string => pageUrl('/events', filter);
export const placeLink = (id: string): Html => link(eventsUrl({ place: id }), itemLabelHtml(id));
export const orderLink = (id: string): Html => link(eventsUrl({ order: id }), lastPart(id));
export const stepLink = (step: string): Html => link(eventsUrl({ bizStep: cbvWord(step) }), cbvText(step));

export const itemLink = (id: string): Html => itemLabelHtml(id, name => link(itemUrl(id), name));

/** An item, or an amount of a lot or class. `quantity` null: no amount is given. `unit` null: pieces. */
export interface Thing {
  readonly id: string;
  readonly quantity: string | null;
  readonly unit: string | null;
}

export const thingLink = ({ id, quantity, unit }: Thing): Html =>
  quantity === null ? itemLink(id) : html`${quantityText(quantity, unit)} of ${itemLink(id)}`;

/** Characters shown of a text that a member wrote. */
const TEXT_MAX = 300;
/** An https address whose host can be read: no user name in front of it, and no letters that look like others. */
const WEB_ADDRESS = /^https:\/\/[a-z0-9.-]+(?::\d+)?(?:[/?#][!-~]*)?$/i;

/** A text that a member wrote. If it is a web address, it is a link, and shown in full so that readers see where to. */
export const memberText = (text: string): Part =>
  text.length <= TEXT_MAX && WEB_ADDRESS.test(text) ? link(text, text) : short(text, TEXT_MAX);

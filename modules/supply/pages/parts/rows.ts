/** Events and goods as entries of lists. */

import type { StockLine, SupplyEvent } from '../../../../client/api.ts';
import {
  detailsLink,
  html,
  memberLink,
  memberLinks,
  type Names,
  type Part,
  proofLink,
  type Row,
  timeElement,
} from '../../../../explorer/module.ts';
import { type Conditions, conditionsOf, eventTitle, withDispositions } from './event.ts';
import { quantityText } from './labels.ts';
import { itemLink } from './links.ts';
import { concernWords } from './recalls.ts';
import { conflictWords, unconfirmedMark } from './unconfirmed.ts';
import { receiver } from './whereabouts.ts';

/**
 * Events are often captured at the end of the day, or when a driver returns. If an event was recorded later than this,
 * the row also shows when, because `eventTime` is only the recorder's statement.
 */
const LATE_MS = 86_400_000;

/** An event in a list. `of` names what it happened to; the page of a thing only names the container, if any. */
export function eventRow(
  event: SupplyEvent,
  names: Names,
  isProvable: boolean,
  of: Part = event.container === null ? null : html`, in ${itemLink(event.container)}`,
  conditions: Conditions = conditionsOf(event),
): Row {
  const { type, action, bizStep, eventTime, recordTime } = event;
  const isLate = Date.parse(recordTime) - Date.parse(eventTime) > LATE_MS;
  const title = [eventTitle(type, action, bizStep), of];
  const what = withDispositions(title, conditions);
  return {
    when: timeElement(eventTime),
    what:
      event.voidedBy === null
        ? [what, unconfirmedMark(event)]
        : html`<s>${what}</s> <span class="fault">declared an error</span>`,
    about: [
      event.conflict ? conflictWords(event.conflict) : null,
      event.unconfirmed && !event.conflict && event.container !== null ? 'only a flagged event puts it in there' : null,
      isLate ? html`recorded ${timeElement(recordTime)}` : null,
      html`by ${memberLink(names, event.member)}`,
      event.attestedBy.length === 0 ? null : html`confirmed by ${memberLinks(names, event.attestedBy)}`,
      detailsLink(event.transaction),
      // The receipt of opening stock does not have the hash that lists give it.
      isProvable
        ? proofLink({ transaction: event.transaction, ...(type !== 'OpeningStock' && { mentions: event.hash }) })
        : null,
    ],
  };
}

export function stockRow(line: StockLine, names: Names): Row {
  const { id, type, quantity, unit, contents, from, to, recall = 'none' } = line;
  return {
    what: type === 'lot' ? html`${quantityText(quantity, unit)} of ${itemLink(id)}` : itemLink(id),
    about: [
      recall === 'none' ? null : concernWords(recall, id),
      contents === 0 ? null : `contains ${contents}`,
      from === undefined ? null : html`from ${memberLink(names, from)}`,
      to ? html`to ${receiver(names, to)}` : null,
    ],
  };
}

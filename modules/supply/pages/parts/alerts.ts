/** Alerts about a thing: what looked wrong when an event about it was recorded. */

import type { Receipt, SupplyAlert } from '../../../../client/api.ts';
import { decodeEntry } from '../../../../client/reading/state-reader.ts';
import { refusalText } from '../../../../client/transactions/refusals.ts';
import {
  capitalize,
  detailsLink,
  foldedList,
  html,
  memberLink,
  type Names,
  type Part,
  type RpcCall,
  rows,
  section,
  timeElement,
} from '../../../../explorer/module.ts';
import { type EventRecord, eventRecords } from '../../rules/record.ts';
import { itemLink } from './links.ts';

export interface AlertWithRecord {
  readonly alert: SupplyAlert;
  /** The event that raised the alert; null if the node could not return it. */
  readonly record: EventRecord | null;
}

/** Fetches the event behind each alert with one call per alert. A thing has only a few alerts. */
export const fetchAlertRecords = (call: RpcCall, alerts: readonly SupplyAlert[]): Promise<readonly AlertWithRecord[]> =>
  Promise.all(
    alerts.map(async alert => {
      const found = await call('state_get', { key: eventRecords.path(alert.event) });
      return { alert, record: found.ok ? decodeEntry(eventRecords, found.value.value, alert.event) : null };
    }),
  );

/** Shows the problem, followed by the advice. The texts separate the two with a colon. */
function meaningHtml(reason: string): Part {
  const [wrong = '', ...advice] = capitalize(refusalText(reason)).split(/(?=: )/);
  return [html`<span class="fault">${wrong}</span>`, advice.join('')];
}

export const alertsPart = (alerts: readonly AlertWithRecord[], names: Names): Part =>
  alerts.length === 0
    ? null
    : section(
        'Alerts',
        rows(
          alerts.map(({ alert: { reason, member, time }, record }) => ({
            when: timeElement(time),
            what: meaningHtml(reason),
            about: [
              html`contact ${memberLink(names, member)}`,
              record && html`recorded by ${memberLink(names, record.member)}`,
              record && detailsLink(record.transaction),
            ],
          })),
        ),
        'alerts',
      );

/** Whether two members report having this thing. The state then names only the first of them. */
export const isDisputed = (alerts: readonly SupplyAlert[]): boolean =>
  alerts.some(({ reason }) => reason === 'DISPUTED');

/** Alerts that the transaction raised: it was recorded, but something looks wrong. */
export function raisedAlerts(receipt: Receipt | null): Part {
  const found = receipt?.events.filter(event => event.kind === 'supply.alert') ?? [];
  if (found.length === 0) return null;
  return section(
    'Alerts',
    foldedList(found, ({ attributes: { id = '', reason = '' } }) => html`${itemLink(id)}: ${refusalText(reason)}`),
  );
}

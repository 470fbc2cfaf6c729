import { html, type ModulePages } from '../../../explorer/module.ts';
import { about } from './about.ts';
import { conflicts } from './conflicts.ts';
import { events } from './events.ts';
import { item, itemProof } from './item.ts';
import { memberGoods } from './member-goods.ts';
import { operations } from './operations.ts';
import { raisedAlerts } from './parts/alerts.ts';
import { eventsUrl, itemLink } from './parts/links.ts';
import { fillNames } from './parts/master-names.ts';
import { fillRecallMarks } from './parts/recalls.ts';
import { flagWarnings, isFlagged } from './parts/unconfirmed.ts';
import { recall } from './recall.ts';
import { recalls } from './recalls.ts';
import { digitalLinks, search } from './search.ts';
import { eventsSheet, historySheet, recallSheet } from './sheets.ts';
import { trace } from './trace.ts';

export const supplyPages: ModulePages = {
  routes: {
    '/about': about,
    '/conflicts': conflicts,
    '/events': events,
    '/events/sheet': eventsSheet,
    '/item': item,
    '/item/proof': itemProof,
    '/item/sheet': historySheet,
    '/trace': trace,
    '/recall': recall,
    '/recalls': recalls,
    '/recall/sheet': recallSheet,
    ...digitalLinks,
  },
  navigation: [
    { rank: 10, name: 'Events', to: '/events' },
    { rank: 20, name: 'Recalls', to: eventsUrl({ disposition: 'recalled' }) },
    { rank: 25, name: 'Conflicts', to: '/conflicts' },
  ],
  search,
  operations,
  complete: async (call, body) => fillNames(call, await fillRecallMarks(call, body)),
  outcome: receipt => (isFlagged(receipt) ? 'Recorded' : null),
  remark: receipt => (isFlagged(receipt) ? html`<strong class="doubt">flagged</strong>` : null),
  concern: ({ concerns }) => (/^https:\/\/id\.gs1\.org\/\S+$/.test(concerns) ? itemLink(concerns) : null),
  additions: {
    transaction: async (_call, { receipt }) => ({ body: () => [flagWarnings(receipt), raisedAlerts(receipt)] }),
    member: memberGoods,
  },
};

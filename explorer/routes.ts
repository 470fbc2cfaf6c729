/**
 * All pages by their address. Parameters in the path begin with a colon. Handlers receive them together with the query
 * parameters.
 */
import type { Fault } from '../ledger/types/errors.ts';
import { faultHint } from './components.ts';
import { capitalize } from './event.ts';
import { html } from './html.ts';
import { type HtmlPage, type PageHandler, page } from './page-handler.ts';
import { account } from './pages/account.ts';
import { block } from './pages/block.ts';
import { blocks } from './pages/blocks.ts';
import { deal } from './pages/deal.ts';
import { events } from './pages/events.ts';
import { front, type Readiness } from './pages/front.ts';
import { item, itemProof } from './pages/item.ts';
import { key, keyProof } from './pages/key.ts';
import { keys } from './pages/keys.ts';
import { member } from './pages/member.ts';
import { members } from './pages/members.ts';
import { recall } from './pages/recall.ts';
import { eventsSheet, historySheet, recallSheet } from './pages/sheets.ts';
import { token, tokens } from './pages/tokens.ts';
import { trace } from './pages/trace.ts';
import { proof, transaction } from './pages/transaction.ts';
import { digitalLinks, search } from './search.ts';
import { warnIfIncomplete } from './unanswered-calls.ts';

const handlers = (readiness: () => Readiness): Readonly<Record<string, PageHandler>> => ({
  '/': front(readiness),
  '/search': search,
  '/blocks': blocks,
  '/block/:at': block,
  '/tx/:id': transaction,
  '/tx/:id/proof': proof,
  '/deal/:id': deal,
  '/account/:address': account,
  '/tokens': tokens,
  '/token/:symbol': token,
  '/members': members,
  '/member/:id': member,
  '/keys': keys,
  '/key': key,
  '/key/proof': keyProof,
  '/events': events,
  '/events/sheet': eventsSheet,
  '/item': item,
  '/item/proof': itemProof,
  '/item/sheet': historySheet,
  '/trace': trace,
  '/recall': recall,
  '/recall/sheet': recallSheet,
  ...digitalLinks,
});

export const routes: typeof handlers = readiness =>
  Object.fromEntries(Object.entries(handlers(readiness)).map(([path, handle]) => [path, warnIfIncomplete(handle)]));

/** The page that is shown if a page does not exist or the node cannot answer. */
export const faultPage = (fault: Fault): HtmlPage => {
  const { code, message } = fault;
  const title = code === 'NOT_FOUND' ? 'Nothing found' : 'Not possible';
  return page(
    title,
    html`<h1>${title}</h1>
<p class="state">${capitalize(message)}.</p>
${faultHint(fault)}`,
  ).value;
};

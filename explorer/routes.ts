/** Puts the explorer together from its own pages and those of the modules. */

import type { Fault } from '../ledger/types/errors.ts';
import { faultHint } from './components.ts';
import { html, withoutPlaceholders } from './html.ts';
import { type PageLayout, renderDocument } from './layout.ts';
import { pageUrl } from './links.ts';
import type { ComposedHandler, Modules } from './module-pages.ts';
import { navigationOf } from './navigation.ts';
import { type HtmlPage, type PageHandler, page } from './page-handler.ts';
import { account } from './pages/account.ts';
import { block } from './pages/block.ts';
import { blocks } from './pages/blocks.ts';
import { front, type Readiness } from './pages/front.ts';
import { proof, transaction } from './pages/transaction.ts';
import { verify } from './pages/verify.ts';
import { search, searchExamples } from './search.ts';
import { redirect } from './searcher.ts';
import { capitalize } from './text.ts';
import { warnIfIncomplete } from './unanswered-calls.ts';

/** If the address of a page has a text instead of an id, such as `/account/alice`, searches for that. */
const orSearch =
  (path: string, handle: ComposedHandler): ComposedHandler =>
  async (call, query, modules) => {
    const answer = await handle(call, query, modules);
    const q = query[/:(\w+)$/.exec(path)?.[1] ?? 'id'];
    // With further parameters, one of those may be invalid.
    const isNoId =
      !answer.ok &&
      (answer.error.code === 'BAD_ID' || (answer.error.code === 'INVALID_PARAMS' && Object.keys(query).length === 1));
    if (!isNoId || !q) return answer;
    const found = await search(call, { q }, modules);
    const id =
      found.ok && found.value.type === 'redirect' ? new URLSearchParams(found.value.to.split('?')[1]).get('id') : null;
    return id === null || path.includes(':') || id === q ? found : redirect(pageUrl(path, { ...query, id }));
  };

const completed =
  (handle: ComposedHandler, modules: Modules): PageHandler =>
  async (call, query) => {
    const answer = await handle(call, query, modules);
    if (!answer.ok || answer.value.type !== 'page') return answer;
    let { title, body, isLive } = answer.value;
    for (const { complete } of modules) body = (await complete?.(call, body)) ?? body;
    return page(title, withoutPlaceholders(body), isLive);
  };

/** All pages by their address. */
export function routes(readiness: () => Readiness, modules: Modules): Readonly<Record<string, PageHandler>> {
  const own: Readonly<Record<string, ComposedHandler>> = {
    '/': front(readiness),
    '/search': search,
    '/blocks': blocks,
    '/block/:at': block,
    '/tx/:id': transaction,
    '/tx/:id/proof': proof,
    '/account/:address': account,
    '/verify': verify,
  };
  return Object.fromEntries(
    [own, ...modules.map(module => module.routes ?? {})]
      .flatMap(handlers => Object.entries(handlers))
      .map(([path, handle]) => [path, warnIfIncomplete(completed(orSearch(path, handle), modules))]),
  );
}

export const renderPage = (content: HtmlPage, layout: PageLayout, modules: Modules): string =>
  renderDocument(content, layout, {
    links: navigationOf(modules),
    searchExamples: searchExamples(modules),
  });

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

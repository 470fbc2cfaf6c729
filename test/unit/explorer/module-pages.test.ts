import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../app/pages.ts';
import { html } from '../../../explorer/html.ts';
import type { ModulePages, Modules } from '../../../explorer/module-pages.ts';
import { type HtmlPage, page, type Query } from '../../../explorer/page-handler.ts';
import { faultPage, renderPage, routes } from '../../../explorer/routes.ts';
import { membersPages } from '../../../modules/members/pages/module.ts';
import { tokensPages } from '../../../modules/tokens/pages/module.ts';
import { addressOf, transferOf } from '../node/rpc/ledger.ts';
import { createTestLedger } from './test-ledger.ts';
import { layout } from './visit.ts';

const { call } = createTestLedger();
const PAYMENT = transferOf('alice', 'bob', 5n).id;

async function shownWith(modules: Modules, route: string, query: Query): Promise<string> {
  const answer = await routes(() => ({ ready: true, reasons: [] }), modules)[route]!(call, query);
  return renderPage(answer.ok ? (answer.value as HtmlPage) : faultPage(answer.error), layout, modules);
}

test('an operation of a module without pages is shown with its kind and its fields', async () => {
  const text = await shownWith([], '/tx/:id', { id: PAYMENT });
  expect(text).toContain('<h1>tokens.transfer</h1>');
  expect(text).toContain('<dt>Token</dt><dd>QRT</dd>');
  expect(text).toContain(`<dt>To</dt><dd>${addressOf('bob')}</dd>`);
});

test.each<[string, Query]>([
  ['/', {}],
  ['/account/:address', { address: addressOf('alice') }],
  ['/member/:id', { id: 'org' }],
  ['/search', { q: 'nobody' }],
])('%s offers nothing of a module that is not in the list', async (route, query) => {
  const others = /\/(deal|keys|events|item)\b|Shared values|Goods|deals|\blot\b|a key/;
  const main = (text: string) => text.slice(text.indexOf('<body>'));
  expect(main(await shownWith(MODULE_PAGES, route, query))).toMatch(others);
  expect(main(await shownWith([membersPages, tokensPages], route, query))).not.toMatch(others);
});

test('a module adds its pages, its link by rank, and a part of a shared page', async () => {
  const notes: ModulePages = {
    routes: { '/notes': async () => page('Notes', html`<h1>Notes</h1>`) },
    navigation: [{ rank: 1, name: 'Notes', to: '/notes' }],
    additions: { account: async (_call, { address }) => ({ body: () => `No notes on ${address}` }) },
  };
  const modules = [...MODULE_PAGES, notes];
  const text = await shownWith(modules, '/notes', {});
  expect(text).toContain('<h1>Notes</h1>');
  expect(text).toContain('<a href="/">test</a> <a href="/notes">Notes</a> <a href="/events">');
  const address = addressOf('alice');
  expect(await shownWith(modules, '/account/:address', { address })).toContain(`No notes on ${address}`);
});

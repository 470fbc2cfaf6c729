/** Shows pages as a node does. */

import { expect } from 'vitest';
import { MODULE_PAGES } from '../../../app/pages.ts';
import type { Html } from '../../../explorer/html.ts';
import type { Operation } from '../../../explorer/module-pages.ts';
import { fetchNames } from '../../../explorer/names.ts';
import type { PageResponse, Query, RpcCall } from '../../../explorer/page-handler.ts';
import { renderPage, routes } from '../../../explorer/routes.ts';
import { detailOf, type OperationDetail } from '../../../explorer/transaction-words.ts';
import { addressOf } from '../node/rpc/ledger.ts';

const asOf = '2026-01-02T03:04:05.000Z';
export const layout = { chainId: 'test', version: '1', searchText: '', asOf, address: '/tokens', isReady: true };
export const pages = routes(() => ({ ready: true, reasons: [] }), MODULE_PAGES);

export async function visit(call: RpcCall, route: string, query: Query): Promise<string> {
  const answer = await pages[route]!(call, query);
  if (!answer.ok) throw new Error(`${route}: ${answer.error.message}`);
  expect(answer.value.type).toBe('page');
  return renderPage(answer.value as Extract<PageResponse, { type: 'page' }>, layout, MODULE_PAGES);
}

export const textOf = ({ markup }: Html): string =>
  markup
    .replace(/<[^>]*>/g, '')
    .replaceAll('&#39;', "'")
    .replaceAll(/[\u00a0\u202f]/g, ' ');

/** What the page of a transaction shows of an operation below its description. */
export async function detailFor(call: RpcCall, operation: Operation): Promise<OperationDetail> {
  const names = await fetchNames(call, operation);
  return detailOf(operation, { call, names, sender: addressOf('alice'), reference: null, receipt: null }, MODULE_PAGES);
}

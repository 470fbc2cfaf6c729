import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../app/pages.ts';
import type { MethodName } from '../../../client/api.ts';
import type { Query, RpcCall } from '../../../explorer/page-handler.ts';
import { faultPage, routes } from '../../../explorer/routes.ts';
import { fault } from '../../../server/errors.ts';
import { SERIAL } from '../../modules/supply/rules/ids.ts';
import { addressOf, DEAL_IDS, transferOf } from '../node/rpc/ledger.ts';
import { createTestLedger, failing } from './test-ledger.ts';

const { call } = createTestLedger();
const INCOMPLETE = 'This page is incomplete';

/** The markup of a page, or else the code of its fault or the type of the response. */
async function load(caller: RpcCall, path: string, query: Query = {}): Promise<string> {
  const answer = await routes(() => ({ ready: true, reasons: [] }), MODULE_PAGES)[path]!(caller, query);
  if (!answer.ok) return answer.error.code;
  return answer.value.type === 'page' ? answer.value.body.markup : answer.value.type;
}

test.each<[string, Query]>([
  ['/', {}],
  ['/search', { q: '1' }],
  ['/blocks', {}],
  ['/block/:at', { at: '1' }],
  ['/tx/:id', { id: transferOf('alice', 'bob', 5n).id }],
  ['/deal/:id', { id: DEAL_IDS[0] }],
  ['/account/:address', { address: addressOf('alice') }],
  ['/token/:symbol', { symbol: 'QRT' }],
  ['/members', {}],
  ['/member/:id', { id: 'org' }],
  ['/keys', {}],
  ['/key', { name: 'org/price' }],
  ['/key', { name: 'old' }],
  ['/events', { order: 'P-700' }],
  ['/item', { id: SERIAL(3) }],
  ['/item', { id: 'https://id.gs1.org/01/04012345111118' }],
  ['/recall', { id: SERIAL(9) }],
])('%s %j says that the node is busy, whichever method fails', async (path, query) => {
  const used = new Set<MethodName>();
  const noting: RpcCall = (method, params) => {
    used.add(method);
    return call(method, params);
  };
  const complete = await load(noting, path, query);
  expect(complete).toContain('<h1');
  expect(complete).not.toContain(INCOMPLETE);
  for (const method of used) expect(await load(failing(call, method), path, query), method).toContain('BUSY');
});

test('a page is complete if a call succeeds when it is repeated', async () => {
  const limited = [failing(call, 'tx_get', 'RATE_LIMITED', { retryAfterMs: 1 })];
  const once: RpcCall = (method, params) => ((method === 'tx_get' && limited.pop()) || call)(method, params);
  expect(await load(once, '/item', { id: SERIAL(3) })).toBe(await load(call, '/item', { id: SERIAL(3) }));
  expect(limited).toEqual([]);
});

test.each(['BUSY', 'RATE_LIMITED'] as const)('a page tells its reader what to do about %s', code => {
  expect(faultPage(fault(code, 'too much')).body.markup).toContain('Load the page again');
});

test('a live page has the same parts with and without the warning', async () => {
  const [complete, incomplete] = [await load(call, '/'), await load(failing(call, 'member_list'), '/')];
  expect(incomplete).toContain(INCOMPLETE);
  expect(incomplete).not.toContain('0 organisations');
  expect(incomplete.match(/class="[^"]*live/g)).toEqual(complete.match(/class="[^"]*live/g));
});

test('a graph says if the recalls of its things could not be looked up', async () => {
  expect(await load(call, '/item', { id: SERIAL(9) })).not.toContain('recalls not checked');
  expect(await load(failing(call, 'supply_checkRecalls'), '/item', { id: SERIAL(9) })).toContain('recalls not checked');
});

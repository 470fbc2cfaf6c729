import { expect, test } from 'vitest';
import type { Methods } from '../../../../client/api.ts';
import type { HtmlPage, RpcCall } from '../../../../explorer/page-handler.ts';
import { err, ok, unwrap } from '../../../../ledger/types/errors.ts';
import { recall } from '../../../../modules/supply/pages/recall.ts';
import { trace } from '../../../../modules/supply/pages/trace.ts';
import { createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { visit } from '../../../unit/explorer/visit.ts';
import { useFastClock } from '../../../unit/node/fast-clock.ts';
import { LOT, SERIAL } from '../rules/ids.ts';

const { call } = createTestLedger();
const [START] = unwrap(await call('supply_recall', { epc: SERIAL(9) })).items;

/** The page of a recall for which `answer` gives all results after the first thing. */
async function pageWith(answer: () => unknown): Promise<string> {
  const changed: RpcCall = async (method, params) => {
    if (method !== 'supply_recall') return call(method, params);
    return ('cursor' in params && params.cursor ? answer() : ok({ items: [START], next: 'MQ' })) as never;
  };
  return (unwrap(await recall(changed, { id: SERIAL(9) })) as HtmlPage).body.markup;
}

test.each([
  ['slow', ok({ items: [], next: 'MQ' })],
  ['busy', err({ code: 'BUSY', message: 'busy', hint: 'wait', data: { retryAfterMs: 0 } })],
])('the summary ends in time on a %s node, and says that it is incomplete', async (_, answer) => {
  let calls = 0;
  const now = performance.now.bind(performance);
  useFastClock(() => now() + calls * 60_000);
  const text = await pageWith(() => (++calls < 10 ? answer : ok({ items: [], next: null })));
  expect(calls).toBe(1);
  expect(text).toContain('it covers only the first 1 things. Download the spreadsheet');
});

test('the summary does not grow with the number of lots and holders, and says what it leaves out', async () => {
  const withLots = (length: number) => {
    const items = Array.from({ length }, (_, i) => ({
      ...START,
      id: LOT(`L${i}`),
      reason: 'madeFrom',
      lot: null,
      where: null,
      stockIncomplete: true,
      stock: [{ status: 'held', member: `shop${i}`, to: null, container: null, quantity: '1', unit: null }],
    }));
    return pageWith(() => ok({ items, next: null }));
  };
  const [large, larger] = [await withLots(2_000), await withLots(4_000)];
  expect(larger.length).toBe(large.length);
  for (const what of ['lots', 'contacts']) expect(larger).toContain(`only 1000 of 4001 ${what}`);
});

test('the page searches once, for its list and its summary', async () => {
  const cursors: unknown[] = [];
  const counting: RpcCall = async (method, params) => {
    if (method !== 'supply_recall') return call(method, params);
    const { cursor } = params as { cursor?: string };
    cursors.push(cursor);
    return ok({ items: [START], next: cursor ? null : 'MQ' }) as never;
  };
  const { markup } = (unwrap(await recall(counting, { id: SERIAL(9) })) as HtmlPage).body;
  expect(cursors).toEqual([undefined, 'MQ']);
  expect(markup).toContain('cursor=MQ');
});

test.each([recall, trace])('a list that has changed links to its first page', async handler => {
  const changed: RpcCall = async () => err({ code: 'LIST_CHANGED', message: 'changed', hint: '' });
  const { markup } = (unwrap(await handler(changed, { id: SERIAL(9), cursor: 'MQ' })) as HtmlPage).body;
  expect(markup).toMatch(new RegExp(`href="/${handler.name}\\?id=.*Begin again`));
  expect(markup).not.toContain('cursor');
});

test('the summary of a recall covers all pages of results, or says that it is incomplete', async () => {
  const things = async (answer: Partial<Methods['supply_recall']['result']>) => {
    const changedCall: RpcCall = async (method, params) => {
      if (method !== 'supply_recall') return call(method, params);
      const page = await call('supply_recall', { ...(params as Methods['supply_recall']['params']), limit: 1 });
      return (page.ok ? ok({ ...page.value, ...answer }) : page) as never;
    };
    return visit(changedCall, '/recall', { id: SERIAL(9) });
  };
  const all = await things({});
  expect(all).toContain('may have been made from them (2)');
  expect(all).toContain('/recall?id=');
  expect(all).not.toContain('Incomplete summary');
  expect(await things({ next: 'MQ' })).toContain('Incomplete summary');
  const found = await call('supply_recall', { epc: SERIAL(9) });
  const items = found.ok ? found.value.items.map(each => ({ ...each, stockIncomplete: true })) : [];
  expect(await things({ items, next: null })).toContain('there may be more of');
});

import { expect, test } from 'vitest';
import type { Recall } from '../../../../client/api.ts';
import type { RpcCall } from '../../../../explorer/page-handler.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Hash, TransactionId } from '../../../../ledger/types/ids.ts';
import { fetchRecallStatus } from '../../../../modules/supply/client/recalls.ts';
import { type EventRecord, eventRecords } from '../../../../modules/supply/rules/record.ts';
import { changing, createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { visit } from '../../../unit/explorer/visit.ts';
import { PALLET, SERIAL } from '../rules/ids.ts';

const { call } = createTestLedger();

test('the page of an item shows whether it is recalled, or that this is not known', async () => {
  const events = await call('supply_getEvents', { epc: SERIAL(3) });
  const recall = (concern: Recall['concern']) => ({
    id: SERIAL(4),
    concern,
    members: ['org'],
    event: events.ok && events.value.items[0],
  });
  const answering =
    (answer: Result<unknown, Fault>): RpcCall =>
    async (method, params) =>
      method === 'supply_getRecalls'
        ? (('cursor' in params ? ok({ items: [], next: params.cursor }) : answer) as never)
        : call(method, params);
  const shown = async (answer: Result<unknown, Fault>) => {
    const text = await visit(answering(answer), '/item', { id: SERIAL(3) });
    return [...text.matchAll(/<p class="state"><strong(?: class="(fault)")?>(.*?)<\/strong>/g)].map(
      ([, fault, words]) => `${fault === undefined ? '' : '! '}${words}`,
    );
  };
  expect(await shown(ok({ items: [], next: null }))).toEqual(['No recall is recorded']);
  expect(await shown(ok({ items: [recall('itself'), recall('perhaps')], next: null }))).toEqual([
    '! Recalled',
    'May be affected',
  ]);
  const unknown = '! Not known whether it is recalled';
  expect(await shown(ok({ items: [], next: 'MQ' }))).toEqual([unknown]);
  expect(await shown(ok({ items: [recall('perhaps')], next: 'MQ' }))).toEqual(['May be affected', unknown]);
  expect(await shown(ok({ items: [recall('contains')], next: 'MQ' }))).toEqual(['! Something in it was recalled']);
  expect(await shown(err({ code: 'RESPONSE_TOO_LARGE', message: 'too much', hint: '' }))).toEqual([unknown]);
  const pageOf = (concern: Recall['concern']) =>
    visit(answering(ok({ items: [recall(concern)], next: null })), '/item', { id: SERIAL(3) });
  expect(await pageOf('contains')).toContain('What a recall would affect');
  expect(await pageOf('itself')).not.toContain('What a recall would affect');
  // A recall of one bottle is not a recall of its lot.
  for (const next of [null, 'MQ']) {
    const some = ok({ items: [recall('itemsOfIt')], next });
    expect(await shown(some)).toEqual(['! Some items of it are affected by a recall']);
    expect((await fetchRecallStatus(answering(some), SERIAL(3), 25)).recalled).toBeNull();
  }
});

test('the page of an item does not say that nothing was made from it before the search has ended', async () => {
  const shown = (next: string | null) =>
    visit(
      changing(call, 'supply_trace', () => ({ items: [], next })),
      '/item',
      { id: SERIAL(3) },
    );
  expect(await shown(null)).toContain('Nothing is recorded.');
  expect(await shown('MC4x')).toContain('Nothing found so far, but there is more to search.');
});

test('the page of an item shows its alerts, with the member to contact and the event', async () => {
  const event = '44'.repeat(32) as Hash;
  const [transaction, bizStep, disposition] = ['55'.repeat(32) as TransactionId, null, null];
  const record = { member: 'shop', height: 1, recordTime: 0, transaction, type: 'ObjectEvent', action: 'OBSERVE' };
  const state = new Map<string, Uint8Array | null>();
  const rest = { bizStep, disposition, eventTime: 0, alias: null, void: null };
  eventRecords.set(
    { get: () => null, set: (key, value) => state.set(key, value) },
    { ...record, ...rest } as EventRecord,
    event,
  );
  const alert = { reason: 'DISPUTED', member: 'org', event, time: '2026-01-02T03:04:05.000Z' };
  const withAlert = changing(call, 'supply_getItem', () => ({ alerts: [alert] }));
  const disputed = changing(withAlert, 'state_get', ({ value }, { key }) => {
    const stored = state.get(key);
    return { value: stored ? Buffer.from(stored).toString('base64') : value };
  });
  const text = await visit(disputed, '/item', { id: SERIAL(3) });
  expect(text).toContain(`/tx/${transaction}`);
  const words = text.replace(/<[^>]*>/g, '');
  expect(words).toMatch(/Two members report having the id.*contact The org recorded by The shop details/);
  expect(words).toContain('another member also reports having it');
});

test('the trace graph marks the things that a recall concerns', async () => {
  const titlesWith = async (concern: string) => {
    const changedCall: RpcCall = async (method, params) =>
      method === 'supply_checkRecalls' ? (ok(['none', concern]) as never) : call(method, params);
    return (await visit(changedCall, '/item', { id: SERIAL(9) })).match(/(?<=<title>Item \d, GTIN \d+, )[^,<]*/g);
  };
  expect(await titlesWith('itself')).toEqual(['made by acme', 'recalled']);
  expect(await titlesWith('madeFrom')).toEqual(['made by acme', 'affected by a recall']);
  expect(await titlesWith('none')).toEqual(['made by acme', 'made by acme']);
});

test('a list of goods marks those that a recall concerns, or for which that is not known', async () => {
  const marked = (recall: string) => {
    const changedCall = changing(call, 'supply_listItems', ({ items }) => ({
      items: items.map(each => ({ ...each, recall })),
    }));
    return visit(changedCall, '/item', { id: PALLET(1) });
  };
  expect(await marked('madeFrom')).toContain('<strong class="fault">Made from what was recalled</strong>');
  expect(await marked('unknown')).toContain('not known whether it is recalled');
  expect(await marked('none')).not.toContain('not known whether');
});

test('a history shows the disposition of a thing, and the recording time if it was more than a day later', async () => {
  const recordedAt = async (recordTime: string): Promise<string> => {
    const claimed = { eventTime: '2026-01-02T03:04:05.000Z', disposition: 'https://ref.gs1.org/cbv/Disp-recalled' };
    const lateCall = changing(call, 'supply_getEvents', ({ items }) => ({
      items: [{ ...items[0], ...claimed, recordTime }],
    }));
    const text = await visit(lateCall, '/item', { id: SERIAL(3) });
    expect(text).toContain(', <strong class="fault">recalled</strong>');
    return text.replace(/<[^>]*>/g, '');
  };
  expect(await recordedAt('2026-01-03T03:04:05.001Z')).toContain('recorded 2026-01-03 03:04:05 UTC');
  expect(await recordedAt('2026-01-03T03:04:05.000Z')).not.toContain('recorded 2026');
});

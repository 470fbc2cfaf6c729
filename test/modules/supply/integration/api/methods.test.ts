import { afterAll, expect, test } from 'vitest';
import { supplyApi } from '../../../../../modules/supply/api/index.ts';
import { unlimited } from '../../../../unit/node/rpc/context.ts';
import { type Json, rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { CRATE, LOT, PALLET, SERIAL } from '../../rules/ids.ts';

const rpc = await rpcServer({}, afterAll);

const link = (serial: number) => `https://id.gs1.org/01/04012345111118/21/${serial}`;
const ids = (answer: Json) => answer.items.map((each: Json) => each.id);

test('getItem accepts an id in every spelling', async () => {
  const item = await rpc.call('supply_getItem', { epc: SERIAL(1) });
  expect(item).toMatchObject({
    id: link(1),
    type: 'item',
    origin: 'commissioned',
    where: { status: 'transit', member: 'acme', to: 'beta' },
    changedAt: '2026-01-01T04:00:00.000Z',
  });
  expect(item.containers).toHaveLength(1);
  for (const spelling of [
    link(1),
    '(01)04012345111118(21)1',
    '(17) 270131 (01) 04012345111118 (10) L1 (21) 1',
    ']d20104012345111118211',
  ])
    expect(await rpc.call('supply_getItem', [spelling])).toEqual(item);
  expect(await rpc.call('supply_getItem', [SERIAL(9)])).toMatchObject({
    where: { status: 'consumed', member: 'acme' },
  });
  expect((await rpc.refused('supply_getItem', [SERIAL(404)])).code).toBe(-32004);
  expect(await rpc.refused('supply_getItem', ['4012345111118'])).toMatchObject({
    code: -32004,
    message: expect.stringContaining('is a class of products'),
  });
  expect(await rpc.refused('supply_getItem', ['apples'])).toMatchObject({
    message: expect.stringMatching(/^apples is not an EPC/),
    data: { code: 'BAD_ID', concerns: 'epc: apples' },
  });
  const hint = expect.stringMatching(/^if it is a lot number, quorate supply lots K-77 finds/);
  expect(await rpc.refused('supply_getItem', ['K-77'])).toMatchObject({ data: { hint } });
  const wrong = await rpc.refused('supply_getItem', ['https://id.gs1.org/01/04012345111110/21/1']);
  expect(wrong).toMatchObject({ code: -32602, data: { code: 'BAD_CHECK_DIGIT' } });
  const misread = await rpc.refused('supply_getItem', ['0104012345111110211']);
  expect(misread).toMatchObject({ code: -32602, data: { code: 'BAD_CHECK_DIGIT' } });
});

test('getEvents returns pages', async () => {
  const first = await rpc.call('supply_getEvents', { epc: SERIAL(1), limit: 1 });
  expect(first.items.map((each: Json) => each.type)).toEqual(['AggregationEvent']);
  const rest = await rpc.call('supply_getEvents', { epc: SERIAL(1), cursor: first.next });
  expect(rest.items).toMatchObject([
    { type: 'ObjectEvent', action: 'ADD', member: 'acme', eventTime: '2026-01-01T01:00:00.000Z' },
  ]);
  expect(rest.next).toBeNull();
});

test('getEvents counts as several calls if it looks through the containers of a lot', async () => {
  let charged = 0;
  const charge = (calls: number) => {
    charged += calls;
    return null;
  };
  const method = rpc.methods.find(each => each.name === 'supply_getEvents')!;
  for (const params of [{ epc: LOT('MILK') }, { epc: SERIAL(1), includeContainers: true }])
    await method.call(params, { ...unlimited, charge });
  expect(charged).toBe(0);
  await method.call({ epc: LOT('MILK'), includeContainers: true }, { ...unlimited, charge });
  expect(charged).toBe(19);
});

test('trace and recall follow transformations and containers, with stable pages', async () => {
  expect(ids(await rpc.call('supply_trace', { epc: SERIAL(3), direction: 'upstream' }))).toEqual([link(3), link(9)]);
  expect(ids(await rpc.call('supply_trace', [SERIAL(9), 'downstream']))).toEqual([link(9), link(3)]);
  expect((await rpc.call('supply_trace', [SERIAL(9), 'downstream'])).items[0].issuer).toBe('acme');
  const { items } = await rpc.call('supply_recall', [SERIAL(9)]);
  expect(items.map((each: Json) => [each.reason, each.where.status])).toEqual([
    ['bad', 'consumed'],
    ['madeFrom', 'transit'],
    ['contained', 'transit'],
    ['packedWith', 'transit'],
  ]);
  for (const method of ['supply_getRecalls', 'supply_getEndedRecalls'])
    expect(await rpc.call(method, [SERIAL(9)])).toEqual({ items: [], next: null });
  expect((await rpc.call('supply_recall', [SERIAL(9), 1, null, 'local'])).items).toHaveLength(1);
  const first = await rpc.call('supply_listOfProduct', [SERIAL(9), 1]);
  const rest = await rpc.call('supply_listOfProduct', [SERIAL(9), 500, first.next]);
  expect([...first.items, ...rest.items]).toEqual((await rpc.call('supply_listOfProduct', [SERIAL(9)])).items);
  expect(rest.items).toContain(link(9));
  expect((await rpc.refused('supply_trace', [SERIAL(9), 'sideways'])).message).toContain('one of upstream, downstream');
  // Request every page twice, as if the first response had been lost.
  const pages: Json[] = [];
  for (let cursor: string | null = null; pages.length === 0 || cursor !== null;) {
    const request = { epc: SERIAL(9), limit: 1, ...(cursor === null ? {} : { cursor }) };
    const lost = await rpc.call('supply_recall', request);
    const page = await rpc.call('supply_recall', request);
    // A first page may be that of another reader, which gets its own cursor.
    expect(page).toEqual(cursor === null ? { ...lost, next: expect.any(String) } : lost);
    pages.push(...page.items);
    cursor = page.next;
  }
  expect(pages).toEqual(items);
});

test('a caller with many recalls delays others by one recall at most', async () => {
  const recall = rpc.methods.find(each => each.name === 'supply_recall')!;
  const done: string[] = [];
  const ask = async (caller: string) => {
    await recall.call([SERIAL(9)], { ...unlimited, caller });
    done.push(caller);
  };
  await Promise.all([...Array.from({ length: 10 }, () => ask('greedy')), ask('modest')]);
  expect(done.indexOf('modest')).toBeLessThan(3);
  // A recall also ends when its caller disconnects in the middle of it.
  let checks = 0;
  const leaving = {
    ...unlimited,
    get isCancelled() {
      return ++checks > 3;
    },
  };
  expect(await recall.call([SERIAL(9)], leaving)).toMatchObject({ ok: false });
  expect(checks).toBe(4);
  const list = rpc.methods.find(each => each.name === 'supply_listItems')!;
  expect(await list.call({ holder: 'acme', includeRecalls: true }, leaving)).toMatchObject({ ok: false });
});

test('getEvents ends when its caller has left', async () => {
  const events = rpc.methods.find(each => each.name === 'supply_getEvents')!;
  const params = { epc: SERIAL(3), includeContainers: true };
  expect(await events.call(params, unlimited)).toMatchObject({ ok: true });
  expect(await events.call(params, { ...unlimited, isCancelled: true })).toMatchObject({ ok: false });
});

test('an empty list does not wait for the recall lookups of others', async () => {
  const list = rpc.methods.find(each => each.name === 'supply_listItems')!;
  const done: string[] = [];
  const ask = async (caller: string, goods: object) => {
    expect(await list.call({ ...goods, includeRecalls: true }, { ...unlimited, caller })).toMatchObject({ ok: true });
    done.push(caller);
  };
  await Promise.all([ask('full', { holder: 'acme' }), ask('empty', { container: SERIAL(3) })]);
  expect(done).toEqual(['empty', 'full']);
});

test('checkRecalls clears only things that are recorded, and at most 500', async () => {
  const epcs = ['no id', SERIAL(3), SERIAL(987_654), SERIAL(3)];
  expect(await rpc.call('supply_checkRecalls', { epcs })).toEqual(['unknown', 'none', 'unknown', 'none']);
  const refused = await rpc.refused('supply_checkRecalls', { epcs: Array(501).fill(SERIAL(3)) });
  expect(refused.message).toContain('a list of at most 500 ids');
});

test('findItems finds an item by its serial number', async () => {
  const items = ['https://id.gs1.org/01/04012345111118/21/2'];
  expect(await rpc.call('supply_findItems', { number: '2' })).toEqual({ items, next: null });
});

test('findLots returns a list, which is empty if no lot matches', async () => {
  expect(await rpc.call('supply_findLots', { number: '0901' })).toEqual({ items: [], next: null });
});

test('listItems lists things by holder, addressee and container', async () => {
  const pallet = (await rpc.call('supply_getItem', [SERIAL(1)])).containers[0];
  expect(ids(await rpc.call('supply_listItems', { holder: 'acme' }))).toEqual([link(2)]);
  expect((await rpc.call('supply_listItems', { addressee: 'beta' })).items).toEqual([
    { id: pallet, type: 'item', quantity: null, unit: null, contents: 2, from: 'acme', to: 'beta' },
  ]);
  expect((await rpc.call('supply_listItems', { holder: 'acme', includeRecalls: true })).items[0].recall).toBe('none');
  const first = await rpc.call('supply_listItems', { container: PALLET(1), limit: 1 });
  const second = await rpc.call('supply_listItems', { container: PALLET(1), cursor: first.next });
  expect([...ids(first), ...ids(second)]).toEqual([link(1), link(3)]);
  for (const params of [{}, { holder: 'acme', addressee: 'beta' }])
    expect((await rpc.refused('supply_listItems', params)).code).toBe(-32602);
});

test.each([
  ['supply_recall', { epc: SERIAL(404) }],
  ['supply_getRecalls', { epc: SERIAL(404) }],
  ['supply_trace', { epc: SERIAL(404), direction: 'upstream' }],
  ['supply_listItems', { container: PALLET(404) }],
  ['supply_listItems', { holder: 'nobody' }],
  ['supply_listItems', { addressee: 'nobody' }],
])('%s returns NOT_FOUND for an unknown id instead of an empty list: %o', async (name, params) => {
  expect((await rpc.refused(name, params)).data.code).toBe('NOT_FOUND');
});

test('findEvents validates each parameter', async () => {
  expect(await rpc.call('supply_findEvents', { bizStep: 'shipping', place: '4012345000009' })).toEqual({
    items: [],
    next: null,
    oldestHeight: 0,
  });
  for (const [params, parameter] of [
    [{ bizStep: 'shiping' }, 'bizStep'],
    [{ place: '4012345000008' }, 'place'],
    [{ epc: 'apples' }, 'epc'],
    [{ since: 'monday' }, 'since'],
    [{ cursor: 'AAAA' }, 'cursor'],
  ] as const)
    expect((await rpc.refused('supply_findEvents', params)).data.parameter).toBe(parameter);
});

test.each([
  ['urn:epc:idpat:grai:4012345.55555.*', true],
  [CRATE, true],
  [CRATE.slice(0, -1), false],
  ['urn:epc:idpat:sgtin:4012345.011111.*', true],
  ['urn:epc:idpat:sgtin:4012345.011112.*', false],
])('findEvents returns NOT_FOUND only for an id without records: %s', async (epc, isKnown) => {
  const answer = isKnown ? rpc.call('supply_findEvents', { epc }) : rpc.refused('supply_findEvents', { epc });
  expect(await answer).toMatchObject(isKnown ? { items: [] } : { data: { code: 'NOT_FOUND' } });
});

test('lists are empty for a member without goods and an item that nothing was made of', async () => {
  expect((await rpc.call('supply_listItems', { holder: 'idle' })).items).toEqual([]);
  expect((await rpc.call('supply_listItems', { container: SERIAL(2) })).items).toEqual([]);
  expect(ids(await rpc.call('supply_recall', [SERIAL(2)]))).toEqual([link(2)]);
});

test('without conflicts and master data, their lists are empty, and ids have only an owner', async () => {
  expect(await rpc.call('supply_listConflicts', { member: 'acme' })).toEqual({ items: [], next: null });
  expect((await rpc.refused('supply_listConflicts', { member: 'nobody' })).data.code).toBe('NOT_FOUND');
  expect(await rpc.call('supply_findByName', { name: '?' })).toEqual({ items: [], next: null });
  const nothing = { name: null, record: null, claims: [] };
  expect(await rpc.call('supply_getMasterData', { ids: [SERIAL(1), 'apples'] })).toEqual([
    { id: link(1), owner: 'acme', ...nothing },
    { id: 'apples', owner: null, ...nothing },
  ]);
});

test('checkEventIds finds only the events of the member, and getParents nothing without master data', async () => {
  const [{ hash, eventID }] = (await rpc.call('supply_getEvents', { epc: SERIAL(1), limit: 1 })).items;
  const eventIDs = [eventID, 'urn:example:unused'];
  expect(await rpc.call('supply_checkEventIds', { member: 'acme', eventIDs })).toEqual([[hash], []]);
  expect(await rpc.call('supply_checkEventIds', { member: 'beta', eventIDs })).toEqual([[], []]);
  expect(await rpc.call('supply_getParents', { member: 'acme', ids: [SERIAL(1), 'apples'] })).toEqual([[], []]);
});

test('every method is called successfully by a test above', () => {
  expect(rpc.untested(supplyApi.methods!(rpc.ledger as never))).toEqual([]);
});

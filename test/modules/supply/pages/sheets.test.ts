import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import type { Page } from '../../../../client/api.ts';
import { everyPage, type Query, type RpcCall, type Sheet } from '../../../../explorer/page-handler.ts';
import { routes } from '../../../../explorer/routes.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { spreadsheet } from '../../../../modules/supply/pages/parts/spreadsheet.ts';
import { eventRecords } from '../../../../modules/supply/rules/record.ts';
import { workbook } from '../../../../node/rpc/http/workbook.ts';
import { cellsIn, rowsIn } from '../../../support/spreadsheet.ts';
import { changing, createTestLedger, failing } from '../../../unit/explorer/test-ledger.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import { pack, receive, ship, transform, unpack } from '../rules/event-builders.ts';
import { captureAll, createSupplyLedger, event, hashOf } from '../rules/harness.ts';
import { ACME, amount, BETA, DOCK, from, LOT, PALLET, PREFIXES, SERIAL, to } from '../rules/ids.ts';

const { call } = createTestLedger();
const pages = routes(() => ({ ready: true, reasons: [] }), MODULE_PAGES);

const fileOf = async (sheet: Sheet) => new Uint8Array(await buffer(await workbook(sheet, unlimited)));

async function rowsAt(route: string, query: Query, caller: RpcCall = call) {
  const answer = await pages[route]!(caller, query);
  if (!answer.ok) throw new Error(answer.error.code);
  if (answer.value.type !== 'spreadsheet') throw new Error(answer.value.type);
  expect(answer.value.name).toMatch(/^[\w-]+\.xlsx$/);
  return rowsIn(await fileOf(answer.value.sheet));
}

test('the spreadsheet of a recall has a row for each place of each thing', async () => {
  const stock = { status: 'held', member: 'shop', to: null, container: null, quantity: '12.50', unit: 'KGM' };
  const lot = {
    id: 'https://id.gs1.org/01/04012345111118/10/09-03',
    reason: 'madeFrom',
    reachedFrom: SERIAL(9),
    event: null,
    void: false,
    lot: null,
    where: null,
    stockIncomplete: true,
    stock: [stock],
  };
  const mistake = { ...lot, void: true, stockIncomplete: false, stock: [] };
  const withLot = changing(call, 'supply_recall', ({ items }) => ({ items: [items[0], lot, mistake] }));
  const what = { Thing: 'Lot 09-03', GTIN: '04012345111118', Lot: '09-03', 'Affected (hypothetical)': 'would be' };
  expect(await rowsAt('/recall/sheet', { id: SERIAL(9) }, withLot)).toEqual([
    expect.objectContaining({ Thing: 'Item 9', Quantity: '1', Where: 'used up', Why: 'starting point' }),
    expect.objectContaining({ ...what, Quantity: '12.5', Unit: 'kg', Where: 'held', Responsible: 'The shop' }),
    expect.objectContaining({ ...what, Where: 'not recorded: there may be more' }),
    expect.objectContaining({
      ...what,
      Where: 'not recorded',
      'Affected (hypothetical)': 'no',
      Why: 'made from Item 9 GTIN 04012345111118, by an event that was declared an error',
    }),
  ]);
});

test('the spreadsheet of a search has the things of each event, and says if the node lacks blocks', async () => {
  const onePage = changing(call, 'supply_findEvents', () => ({ next: null }));
  const event = {
    'Happened (UTC)': '2026-01-02 03:04:05',
    Event: 'Shipping',
    Disposition: 'in transit',
    From: 'Party 9521321000001, Location 9521321000001',
    Where: 'Location 9521321000001',
    Documents: 'purchase order P-700',
    'Recorded by': 'The org',
  };
  expect(await rowsAt('/events/sheet', { order: 'P-700' }, onePage)).toEqual([
    expect.objectContaining({ ...event, Thing: 'SSCC 040123450000000016' }),
    expect.objectContaining({ ...event, Thing: 'Item 1' }),
    { 'Happened (UTC)': 'This node has no events from before block 5.' },
  ]);
});

test('the spreadsheet of a lot follows it from the field through containers to its products', async () => {
  const goods = createSupplyLedger(PREFIXES);
  const sent = new Map<string, object>();
  const record = (member: string, event: Bytes): void => {
    captureAll(goods, [[member, event]]);
    const { transaction } = eventRecords.get(goods.reader, hashOf(event) as Hash)!;
    const payload = { event: Buffer.from(event).toString('base64') };
    sent.set(transaction, {
      transaction: { operations: [{ kind: 'supply.capture', payload }] },
      receipt: { events: [{ kind: 'supply.recorded', attributes: { hash: hashOf(event) } }] },
    });
  };
  const [field, other, packed] = ['FIELD', 'OTHER', 'PACKED'].map(LOT) as [string, string, string];
  const salad = 'urn:epc:class:lgtin:4000001.022222.SALAD';
  const at = { eventTimeZoneOffset: '-08:00', readPoint: { id: DOCK } };
  record('acme', event(1, { ...at, action: 'ADD', quantityList: [amount(field, 9, 'KGM')], 'example:row': 'R4' }));
  record('acme', event(1, { action: 'ADD', quantityList: [amount(other, 5)] }));
  record(
    'acme',
    transform(2, [], [], {
      inputQuantityList: [amount(field, 9, 'KGM')],
      outputQuantityList: [amount(packed, 3)],
      ...at,
    }),
  );
  record('acme', pack(3, PALLET(1), [], { childQuantityList: [amount(packed, 2), amount(other, 5)] }));
  record('acme', ship(4, [PALLET(1)], { ...from(ACME), ...to(BETA) }));
  record('beta', receive(5, [PALLET(1)]));
  record('beta', unpack(6, PALLET(1), []));
  record(
    'beta',
    transform(7, [], [], {
      inputQuantityList: [amount(packed, 2), amount(other, 5)],
      outputQuantityList: [amount(salad, 4)],
    }),
  );
  const ledger = createTestLedger({ supply: goods.reader });
  const called: string[] = [];
  const withEvents: RpcCall = async (method, params) => {
    called.push(method);
    return method === 'tx_get' ? (ok(sent.get((params as { id: string }).id)) as never) : ledger.call(method, params);
  };
  const rows = await rowsAt('/item/sheet', { id: packed }, withEvents);
  const container = 'SSCC 040123450000000016';
  const shown = rows.map(row =>
    ['Lot', 'Event', 'Role', 'Quantity', 'Unit', 'In', 'To'].map(name => row[name] ?? '').join(' | '),
  );
  expect(shown).toEqual([
    'PACKED | Transformation | used | 2 | pieces |  | ',
    `PACKED | Unpacking |  |  |  | ${container} | `,
    `PACKED | Receiving |  |  |  | ${container} | `,
    `PACKED | Shipping |  |  |  | ${container} | Party 4000001000050`,
    `PACKED | Packing |  | 2 | pieces | ${container} | `,
    'PACKED | Transformation | made | 3 | pieces |  | ',
    'FIELD | Transformation | used | 9 | kg |  | ',
    'FIELD | Commissioning |  | 9 | kg |  | ',
    'SALAD | Transformation | made | 4 | pieces |  | ',
  ]);
  // Once for each lot, because it counts as 20 calls.
  expect(called.filter(each => each === 'supply_getEvents')).toHaveLength(3);
  const place = 'Location 4012345000252';
  expect(rows[3]).toMatchObject({ 'Made at': place });
  expect(rows[7]).toMatchObject({ Where: place, Details: 'row: R4', 'Local time': '2025-12-31 17:00:00 -08:00' });
  expect(rows[8]!['Made from or into']).toBe(
    'Lot PACKED GTIN 04012345222227 2 pieces, Lot OTHER GTIN 04012345222227 5 pieces',
  );
  const pruned = err({ code: 'NOT_FOUND', message: '', hint: '' });
  const withoutEvents: RpcCall = async (method, params) => (method === 'tx_get' ? pruned : ledger.call(method, params));
  const incomplete = await rowsAt('/item/sheet', { id: packed }, withoutEvents);
  expect(incomplete.map(({ Remark }) => Remark)).toEqual(
    rows.map(() => 'this node does not have the details: ask another'),
  );
  for (const method of ['tx_get', 'supply_getItem'] as const)
    await expect(rowsAt('/item/sheet', { id: packed }, failing(ledger.call, method))).rejects.toThrow('BUSY');
});

/** A spreadsheet of a list whose pages, after the first, are given by their cursors. */
async function sheetOf(pages: Readonly<Record<string, Result<Page<string>, Fault>[]>>) {
  const answer = await spreadsheet<string, string>(call, {
    name: 'list',
    columns: [{ name: 'Name', cell: row => row }],
    pages: everyPage(async cursor =>
      cursor === undefined ? ok({ items: ['first'], next: 'a' }) : pages[cursor]!.shift()!,
    ),
    rowsOf: item => [item],
  });
  if (!answer.ok || answer.value.type !== 'spreadsheet') throw new Error('no spreadsheet');
  return (await cellsIn(await fileOf(answer.value.sheet))).flat();
}

test('a spreadsheet has all pages of a list, or is not completed', async () => {
  const [next, last] = [ok({ items: ['second'], next: 'b' }), ok({ items: ['third'], next: null })];
  const limited = err({ code: 'RATE_LIMITED', message: '', hint: '', data: { retryAfterMs: 1 } });
  const sheet = await sheetOf({ a: [limited, next], b: [last] });
  expect(sheet).toEqual(['Name', 'first', 'second', 'third']);
  const failed = err({ code: 'RESPONSE_TOO_LARGE', message: 'too much', hint: '' });
  await expect(sheetOf({ a: [next], b: [failed] })).rejects.toThrow('too much');
});

async function* rowsOf(cells: readonly string[]) {
  for (const cell of cells) yield [cell];
}

test('text stays text, and says so if it does not fit into a cell', async () => {
  const texts = ['L_x0041_', '_x000d_x0041_', '_x005F_', 'a_x_b', '=1+1', '0012', ' <&> '];
  const rows = rowsOf([...texts, 'x'.repeat(40_000)]);
  const cells = (await cellsIn(await fileOf({ title: 'Lots', columns: ['Lot'], rows }))).flat();
  expect(cells).toEqual(['Lot', ...texts, expect.stringMatching(/^x{32000,32740}… \(the rest does not fit/)]);
});

test('spreadsheets have the names of things and places, and mark claims and unconfirmed events', async () => {
  const flagged = changing(call, 'supply_findEvents', ({ items }) => ({
    items: items.map(each => ({ ...each, unconfirmed: true, conflict: { code: 'NOT_HOLDER', concerns: '' } })),
    next: null,
  }));
  const named: RpcCall = async (method, params) => {
    if (method !== 'supply_getMasterData') return flagged(method, params);
    const nameOf = (id: string) =>
      id.includes('/414/') ? { text: 'Dock', isClaim: true } : { text: '=Jam & co', isClaim: false };
    return ok((params as { ids: string[] }).ids.map(id => ({ name: nameOf(id) }))) as never;
  };
  expect((await rowsAt('/events/sheet', { order: 'P-700' }, named))[1]).toMatchObject({
    Thing: 'Item 1',
    Name: '=Jam & co',
    Where: 'claimed name “Dock” (Location 9521321000001)',
    Remark: 'unconfirmed: NOT_HOLDER',
  });
  for (const route of ['/recall/sheet', '/item/sheet'])
    expect((await rowsAt(route, { id: SERIAL(9) }, named))[0]).toMatchObject({ Name: '=Jam & co' });
});

test('a long spreadsheet is sent while its rows are made', async () => {
  let made = 0;
  async function* rows() {
    for (; made < 50_000; made++) yield [hash('sha256', String(made))];
  }
  let bytes = 0;
  for await (const piece of await workbook({ title: 'Long', columns: ['Id'], rows: rows() }, unlimited)) {
    bytes += piece.length;
    if (bytes > 10_000) break;
  }
  expect(made).toBeLessThan(25_000);
});

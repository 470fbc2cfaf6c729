import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import { type Html, html } from '../../../../explorer/html.ts';
import { fetchNames } from '../../../../explorer/names.ts';
import { operationWords } from '../../../../explorer/transaction-words.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { eventFacts, parseEvent } from '../../../../modules/supply/pages/parts/event.ts';
import type { Issuers } from '../../../../modules/supply/pages/parts/issuers.ts';
import { itemLabelOf } from '../../../../modules/supply/pages/parts/labels.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import { presentValue } from '../../../../node/rpc/presentation.ts';
import { captured } from '../../../unit/explorer/operation-words.ts';
import { createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { detailFor, textOf } from '../../../unit/explorer/visit.ts';
import { transform } from '../rules/event-builders.ts';
import { DOCK, OUTSIDER, SERIAL } from '../rules/ids.ts';

const { call } = createTestLedger();

/** The facts on the page of an event, which is given as it was sent. */
const factsOf = (sent: object | Uint8Array, issuers: Issuers = new Map()) => {
  const text = sent instanceof Uint8Array ? Buffer.from(sent).toString() : JSON.stringify(sent);
  const facts = eventFacts(parseEvent(text), issuers);
  return facts.flatMap(([name, value]) => (value === null ? [] : [[name, html`${value}`] as const]));
};

test('shows sensor readings, and highlights their alarms', () => {
  const sensorMetadata = { time: '2026-12-10T18:30:00Z' };
  const sensorReport = [
    { type: 'Temperature', value: 26.0, uom: 'CEL' },
    { type: 'gs1:Temperature', minValue: -2, maxValue: 4.1, meanValue: 0, uom: 'CEL', exception: 'ALARM_CONDITION' },
    { type: 'https://gs1.org/voc/AbsoluteHumidity', maxValue: 9, uom: 'A93', time: '2026-12-10T19:30:00Z' },
    { type: 'DoorOpen', booleanValue: false },
    {
      type: 'MassConcentration',
      value: 71.5,
      uom: 'H29',
      chemicalSubstance: 'https://identifiers.org/inchikey:ZRWP-N',
    },
    { type: {}, value: [], uom: 7 },
    null,
  ];
  const sent = { type: 'ObjectEvent', sensorElementList: [{ sensorMetadata, sensorReport }, { sensorReport: 3 }, 7] };
  const { markup } = new Map(factsOf(sent)).get('Measured')!;
  expect([...markup.matchAll(/<li>(.*?)<\/li>/g)].map(([, each]) => textOf({ markup: each! } as Html))).toEqual([
    'Temperature 26 °C 2026-12-10 18:30:00 UTC',
    'Temperature from -2 up to 4.1 °C, 0 °C on average, alarm condition 2026-12-10 18:30:00 UTC',
    'Absolute humidity up to 9 A93 2026-12-10 19:30:00 UTC',
    'Door open false 2026-12-10 18:30:00 UTC',
    'Mass concentration 71.5 µg/l of ZRWP-N 2026-12-10 18:30:00 UTC',
    'Reading 2026-12-10 18:30:00 UTC',
  ]);
  expect(markup).toContain('<strong class="fault">alarm condition</strong>');
});

test('shows both sides of a transformation if its description leaves out a part of one', () => {
  const namesOf = (sent: Uint8Array) => factsOf(sent).map(([name]) => name);
  expect(namesOf(transform(1, [SERIAL(1), SERIAL(2)], [SERIAL(3)]))).toEqual(expect.arrayContaining(['From', 'Into']));
  expect(namesOf(transform(1, [SERIAL(1)], [SERIAL(3)]))).not.toContain('From');
});

test('shows the extension fields of an event, and the owners of its places', () => {
  const additions = {
    'alta:finding': 'patulin above the limit',
    'alta:labRow': 4,
    ilmd: { 'cbvmda:lotNumber': 'A-1' },
  };
  const places = { readPoint: { id: DOCK }, destinationList: [{ destination: OUTSIDER }] };
  const facts = factsOf(
    { type: 'ObjectEvent', ...additions, ...places },
    new Map([['4012345', { id: 'acme', name: 'Acme' }]]),
  );
  expect(facts.map(([name, value]) => [name, textOf(value)])).toEqual([
    ['Finding', 'patulin above the limit'],
    ['Lab row', '4'],
    ['Lot number', 'A-1'],
    ['Where', 'Location 4012345000252 of Acme'],
    ['Destination', 'Party 0614141000050'],
  ]);
});

test('shows the certificates of an event, with links only to https addresses whose host can be read', () => {
  const pdf = 'https://dairy.example/K-77.pdf?a=1&b=2';
  const others = [
    'urn:x:c',
    'http://a.example/c',
    'https://a.example@b.example/',
    'https://\u0430.example/',
    'javascript:1',
  ];
  const certificatesOf = (certificationInfo: unknown) =>
    factsOf({ type: 'ObjectEvent', certificationInfo, ilmd: { organic: pdf } }).map(([name, { markup }]) => [
      name,
      markup,
    ]);
  const link = '<a href="https://dairy.example/K-77.pdf?a=1&amp;b=2">https://dairy.example/K-77.pdf?a=1&amp;b=2</a>';
  expect(certificatesOf(pdf)).toEqual([
    ['Organic', link],
    ['Certificate', link],
  ]);
  expect(certificatesOf([pdf, ...others])[1]).toEqual(['Certificate', [link, ...others].join(', ')]);
  expect(certificatesOf({ id: pdf })).toEqual([['Organic', link]]);
});

test('names a business document by its type', () => {
  const btt = 'https://ref.gs1.org/cbv/BTT-';
  const bizTransactionList = [
    { type: 'testres', bizTransaction: 'urn:x:T-1' },
    { type: `${btt}po`, bizTransaction: 'urn:x:P-1' },
    { type: 'urn:epcglobal:cbv:btt:po', bizTransaction: 'urn:x:P-2' },
    { bizTransaction: 'urn:x:D-1' },
  ];
  const facts = factsOf({ type: 'ObjectEvent', bizTransactionList });
  expect(facts.map(([name, value]) => [name, textOf(value)])).toEqual([
    ['Test result', 'T-1'],
    ['Purchase order', 'P-1, P-2'],
    ['Document', 'D-1'],
  ]);
});

/** Refused events are stored as they were sent: with values of any type, and names that every object has. */
const anyText = fc.oneof(
  fc.constantFrom('constructor', 'prototype', '__proto__', 'toString', 'ADD', 'https://id.gs1.org/01/%/10/%'),
  fc.string(),
);
const anyValue = fc.oneof(anyText, fc.jsonValue(), fc.array(anyText), fc.constant({ toString: 1, valueOf: 1 }));
const FIELDS = [
  'type',
  'action',
  'bizStep',
  'eventTime',
  'parentID',
  'epcList',
  'readPoint',
  'sourceList',
  'errorDeclaration',
  'sensorElementList',
];
const anyEvent = fc.record(
  {
    ...Object.fromEntries(FIELDS.map(each => [each, anyValue])),
    quantityList: fc.array(fc.record({ epcClass: anyText, quantity: anyValue, uom: anyValue })),
  },
  { requiredKeys: [] },
);

test('describes anything that was sent as an event', async () => {
  const names = await fetchNames(call, []);
  await fc.assert(
    fc.property(anyEvent, async sent => {
      const operation = {
        kind: 'supply.capture',
        payload: presentValue(capture.schema, captured(utf8(JSON.stringify(sent)))),
      };
      expect(textOf(operationWords(operation, names, MODULE_PAGES))).not.toMatch(/undefined|native code/);
      const { facts } = await detailFor(call, operation);
      expect(() => facts.map(([, value]) => html`${value}`)).not.toThrow();
    }),
  );
});

test('shows deeply nested JSON as it was sent, without indentation', async () => {
  const shownOf = async (text: string) =>
    (await detailFor(call, { kind: 'supply.capture', payload: presentValue(capture.schema, captured(utf8(text))) }))
      .sent;
  expect(await shownOf('{"a":[1]}')).toBe('{\n  "a": [\n    1\n  ]\n}');
  expect(await shownOf('{"2":12.50,"1":[{},[]],"ü":"\\n"}')).toBe(
    '{\n  "2": 12.50,\n  "1": [\n    {},\n    []\n  ],\n  "ü": "\\n"\n}',
  );
  for (const text of [`${'['.repeat(2500)}1${']'.repeat(2500)}`, '\ufeff{}', '{"a":1,"a":2}'])
    expect(await shownOf(text)).toBe(text);
});

test.each([
  ['https://id.gs1.org/01/09521001001014/10/A%2F1', 'Lot A/1', 'GTIN 09521001001014'],
  ['https://id.gs1.org/00/095210030000000107', 'SSCC 095210030000000107', ''],
  ['https://id.gs1.org/01/09521001001014/21/%', 'Item %', 'GTIN 09521001001014'],
  ['https://id.gs1.org/999/1', 'https://id.gs1.org/999/1', ''],
  ['urn:uuid:1', 'urn:uuid:1', ''],
])('labels %s as %s', (id, name, of) => {
  expect(itemLabelOf(id)).toEqual({ name, of });
});

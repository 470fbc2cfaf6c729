import { describe, expect, it } from 'vitest';
import { registerPrefix } from '../../../../ledger/system/members/prefixes.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { readRecorded } from '../../../../modules/supply/queries/captured-events.ts';
import { commission, declared, inspect, observePacked, ship, transform } from './event-builders.ts';
import { code, createSupplyLedger, EXAMPLE_CONTEXT, type Fields, hashOf, type Result, read, stock } from './harness.ts';
import { amount, BETA, FOREIGN, FOREIGN_LOT, PREFIXES, SERIAL, to } from './ids.ts';

const create = (version = 6) => createSupplyLedger(PREFIXES, 16_384, version);
const kinds = ({ emitted }: Result): string[] => emitted.map(({ kind }) => kind);
const withContext = (context: unknown, more: Fields = {}) =>
  inspect(1, [FOREIGN(1)], { '@context': [...EXAMPLE_CONTEXT, context], ...more });
const seen = (more: Fields) => inspect(1, [FOREIGN(1)], more);
const sensed = (report: Fields) => seen({ sensorElementList: [{ sensorReport: [report] }] });

it.each([
  ['nested names without a prefix', seen({ 'example:a': { b: [{ c: 'd' }], '@type': 'e' } })],
  ['null, and lists in lists', seen({ 'example:a': null, 'example:b': [[1], [2]] })],
  ['cbvmda without its colon', withContext({ cbvmda: 'urn:epcglobal:cbv:mda' })],
  ['another address of the GS1 vocabulary', withContext({ gs1: 'https://ref.gs1.org/voc/' })],
  ['keywords of a context', withContext({ '@version': 1.1, '@protected': true, '@language': 'en', '@base': null })],
  ['a default vocabulary', withContext({ '@vocab': 'https://v.example/' }, { grade: { size: 1 } })],
  ['aliases of keywords', withContext({ id: '@id', type: '@type' })],
  [
    'expanded definitions',
    withContext({ a: { '@id': 'example:a', '@container': ['@set'], '@language': null }, b: null }),
  ],
  ['a prefix that is defined again', withContext({ example: 'https://other.example/' })],
  ['an imported EPCIS context', seen({ '@context': { '@import': EXAMPLE_CONTEXT[0] } })],
  ['an alarm without a type', sensed({ exception: 'ALARM_CONDITION' })],
  ['a measurement of the drafts', sensed({ type: 'gs1:MT-Temperature', value: 1 })],
  ['a disposition of CBV 1.0', seen({ disposition: 'urn:epcglobal:cbv:disp:non_sellable_expired' })],
  [
    'a persistent disposition of a container',
    observePacked(1, FOREIGN(1), [FOREIGN(2)], { persistentDisposition: { set: ['active'] } }),
  ],
  ['a lot number with a space', commission(1, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'A 1' } })],
  ['a lot number that is a number', commission(1, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 12 } })],
  [
    'outputs that are no GS1 keys',
    transform(1, [FOREIGN(1)], ['urn:fish:1'], { outputQuantityList: [amount('urn:fish:2', 1)] }),
  ],
])('version 6 records %s, which version 5 refuses', (_, event) => {
  expect(create(5).capture('acme', event).ok).toBe(false);
  expect(create().capture('acme', event)).toMatchObject({ ok: true });
  expect(readRecorded(event).content.disposition).toBe(read(event).disposition);
});

it.each([
  [withContext({ cbvmda: 'https://mine.example/' }), 'BAD_CONTEXT'],
  [withContext({ '@colour': 'red' }), 'BAD_CONTEXT'],
  [withContext({ '@import': 'https://other.example/context' }), 'UNKNOWN_CONTEXT'],
  [withContext({ '@vocab': 'https://v.example/' }, { inputEPCList: 1 }), 'BAD_EVENT'],
  [seen({ colour: 'red' }), 'BAD_EVENT'],
])('still refuses what is wrong (%#)', (event, expected) => {
  expect(code(create().capture('acme', event))).toBe(expected);
});

describe('a corrected hash', () => {
  it('leaves out comments, and knows one address of the GS1 vocabulary', () => {
    expect(hashOf(seen({ 'rdfs:comment': 'a', comment: 'b' }))).toBe(hashOf(seen({})));
    expect(hashOf(sensed({ type: 'https://ref.gs1.org/voc/Mass' }))).toBe(hashOf(sensed({ type: 'Mass' })));
    const ofXml = (value: unknown) => read(withContext({ cbvmda: 'urn:epcglobal:cbv:mda' }, { 'cbvmda:a': value }));
    expect(ofXml('b').hash).toBe(hashOf(seen({ 'cbvmda:a': 'b' })));
    expect(ofXml({ b: 'c' })).toMatchObject({
      prehash: expect.stringMatching(/:mda\}ab=c$/),
      otherHashes: [hashOf(seen({ 'cbvmda:a': { 'cbvmda:b': 'c' } })), hashOf(seen({ 'cbvmda:a': { b: 'c' } }))],
    });
    expect(read(seen({ 'example:a': { b: 'c' } })).prehash).toMatch(/epcis\/\}ab=c$/);
  });

  it.each([
    [seen({ 'rdfs:comment': 'a' }), seen({ 'rdfs:comment': 'a' })],
    [sensed({ type: 'https://ref.gs1.org/voc/Mass' }), sensed({ type: 'https://ref.gs1.org/voc/Mass' })],
    [seen({ 'example:a': { 'example:b': 'c' } }), seen({ 'example:a': { b: 'c' } })],
  ])('does not replace that of a recorded event (%#)', (before, now) => {
    const ledger = create(5);
    const { hash } = ledger.capture('acme', before).emitted[0]!.attributes;
    expect(hash).not.toBe(hashOf(now));
    ledger.upgrade(6);
    expect(ledger.capture('acme', now).emitted).toMatchObject([
      { kind: 'supply.alreadyRecorded', attributes: { hash } },
    ]);
    expect(ledger.capture('acme', declared(now)).emitted[0]).toMatchObject({
      kind: 'supply.voided',
      attributes: { hash },
    });
  });
});

it.each([5, 6])('commissions what version %i recorded before its prefix was registered, once', version => {
  const ledger = create(version);
  const quantityList = [amount(FOREIGN_LOT('A'), 5), amount('urn:epc:class:lgtin:4012345.022222.B', 7)];
  const added = commission(1, [FOREIGN(1), SERIAL(1)], { quantityList, ilmd: { 'cbvmda:lotNumber': 'A' } });
  const goods = () => ledger.dump(/^supply\/(?:item|balance|held|lots?|lotOf|effects)\//);
  ledger.capture('acme', added);
  ledger.upgrade(6);
  expect(kinds(ledger.capture('acme', added))).toEqual(['supply.alreadyRecorded']);
  registerPrefix(ledger.state, 'acme' as MemberId, '0614141');
  const shipment = ship(2, [FOREIGN(1)], to(BETA));
  expect(code(ledger.capture('acme', shipment))).toBe('NOT_COMMISSIONED');
  expect(kinds(ledger.capture('acme', added))).toEqual(['supply.confirmed']);
  expect(kinds(ledger.capture('acme', added))).toEqual(['supply.alreadyRecorded']);
  expect(quantityList.flatMap(({ epcClass }) => stock(ledger, epcClass))).toEqual(['5 held acme', '7 held acme']);
  expect([shipment, declared(shipment), declared(added)].map(each => code(ledger.capture('acme', each)))).toEqual([
    'OK',
    'OK',
    'OK',
  ]);
  expect(goods()).toEqual({});
});

it('records an event once, whether XML or JSON has spelt the namespace of master data', () => {
  const fields = { 'cbvmda:a': { b: 'c' } };
  const twins = [withContext({ cbvmda: 'urn:epcglobal:cbv:mda' }, fields), seen(fields)];
  for (const [first, second] of [twins, twins.toReversed()]) {
    const ledger = create();
    ledger.capture('acme', first!);
    expect(kinds(ledger.capture('acme', second!))).toEqual(['supply.alreadyRecorded']);
  }
});

it('does not commission a lot late that was admitted meanwhile', () => {
  const ledger = create();
  const added = commission(1, [], { quantityList: [amount(FOREIGN_LOT('A'), 5)] });
  ledger.capture('acme', added);
  registerPrefix(ledger.state, 'acme' as MemberId, '0614141');
  ledger.admit('acme', 1, [], [{ lot: FOREIGN_LOT('A'), quantity: '5', unit: null }]);
  expect(kinds(ledger.capture('acme', added))).toEqual(['supply.alreadyRecorded']);
  expect(stock(ledger, FOREIGN_LOT('A'))).toEqual(['5 held acme']);
});

it('reads any word of the GS1 Web Vocabulary in a sensor report from version 7 on, but no new word of the CBV', () => {
  const peak = sensed({ type: 'gs1:SoundPressureLevelPeak', exception: 'https://www.gs1.org/voc/LOW_BATTERY' });
  expect([6, 7].map(version => code(create(version).capture('acme', peak)))).toEqual(['BAD_EVENT', 'OK']);
  expect(read(peak).prehash).toContain('PressureLevelPeakexception=https://gs1.org/voc/LOW_BATTERY');
  const wrong = [
    sensed({ type: 'Temperatur' }),
    sensed({ type: 'gs1:Massvalue=1' }),
    seen({ bizStep: 'cbv:BizStep-x' }),
  ];
  for (const event of wrong) expect(code(create(7).capture('acme', event))).toBe('BAD_EVENT');
});

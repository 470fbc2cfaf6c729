import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../../ledger/types/support/coroutine.ts';
import { parametersOf, parseQuery } from '../../../../../modules/supply/api/epcis/query.ts';
import { splitDocument } from '../../../../../modules/supply/client/epcis-document.ts';
import type { CapturedEvent } from '../../../../../modules/supply/queries/captured-events.ts';
import { readRecorded } from '../../../../../modules/supply/queries/captured-events.ts';
import { capture } from '../../../../../modules/supply/rules/capture.ts';
import { SHARED_FOLDER, VECTORS } from '../../../../support/shared-vectors.ts';
import { alice, op, transaction } from '../../../../unit/ledger/fixtures.ts';
import { inspect } from '../../rules/event-builders.ts';
import { at, EXAMPLE_CONTEXT } from '../../rules/harness.ts';
import { FOREIGN } from '../../rules/ids.ts';
import { captureOf, type StoredEvents } from '../../rules/stored-events.ts';
import { type Event, repository } from './repository.ts';

async function recordExamples(ledger: StoredEvents): Promise<void> {
  const directory = join(SHARED_FOLDER, 'epcis/examples');
  for (const name of readdirSync(directory)) {
    const document = splitDocument(readFileSync(join(directory, name)));
    if (!document.ok) throw new Error(name);
    for (const event of document.value.events) {
      // The examples only contain the declaration of an error, without the event that it voids.
      const { errorDeclaration, ...bare } = JSON.parse(new TextDecoder().decode(event.json));
      const events = errorDeclaration === undefined ? [event] : [event, { ...event, json: utf8(JSON.stringify(bare)) }];
      for (const each of events)
        await ledger.record([transaction(alice, captureOf(each), { validUntil: ledger.state().header.time + 60_000 })]);
    }
  }
}

const orders = (event: Event) => (event.bizTransactionList ?? []) as { type?: string; bizTransaction: string }[];
const things = (event: Event): string[] => [
  ...(event.epcList ?? []),
  ...(event.childEPCs ?? []),
  ...(event.inputEPCList ?? []),
  ...(event.outputEPCList ?? []),
  ...(event.parentID === undefined ? [] : [event.parentID]),
];
const quantities = (event: Event): Event[] =>
  ['quantityList', 'childQuantityList', 'inputQuantityList', 'outputQuantityList'].flatMap(name => event[name] ?? []);
const classes = (event: Event): string[] => quantities(event).map(each => each.epcClass);
const reports = (event: Event): Event[] => (event.sensorElementList ?? []).flatMap((each: Event) => each.sensorReport);
const readings = (event: Event): Event[] => [
  ...(event.sensorElementList ?? []).map((each: Event) => each.sensorMetadata ?? {}),
  ...reports(event),
];
const time = (text: string): number => Date.parse(text);
const declaredAt = (event: Event): number => time(event.errorDeclaration?.declarationTime);
const ITEM = FOREIGN(2018);
const EXTENSIONS = [
  'example=http://ns.example.com/epcis/',
  ...[1, 2, 3].map(nr => `ext${nr}=http://example.com/ext${nr}/`),
].join(', ');
/** The expected result of each query, as a predicate on the captured events. */
const PARAMETERS: readonly (readonly [query: string, holds: (event: Event) => boolean])[] = [
  ['eventType=TransactionEvent', each => each.type === 'TransactionEvent'],
  ['eventType=ObjectEvent|AssociationEvent', each => /^(Object|Association)/.test(each.type)],
  ['EQ_action=OBSERVE', each => each.action === 'OBSERVE'],
  ['EQ_bizStep=shipping', each => each.bizStep === 'shipping'],
  ['EQ_bizStep=urn:epcglobal:cbv:bizstep:shipping|inspecting', each => /^(shipping|inspecting)$/.test(each.bizStep)],
  [
    'EQ_bizStep=http://epcis.example.org/hc/bizstep/summarising_discharge',
    each => each.bizStep?.endsWith('summarising_discharge'),
  ],
  ['EQ_disposition=in_transit', each => each.disposition === 'in_transit'],
  ['GE_eventTime=2013-06-08T14:58:56.591Z', each => time(each.eventTime) >= time('2013-06-08T14:58:56.591Z')],
  ['LT_eventTime=2013-06-08T16:58:56.591+02:00', each => time(each.eventTime) < time('2013-06-08T14:58:56.591Z')],
  [
    'GE_eventTime=2013-06-08T14:58:56.591Z&LT_eventTime=2013-06-08T14:58:56.592Z',
    each => time(each.eventTime) === time('2013-06-08T14:58:56.591Z'),
  ],
  ['EQ_readPoint=urn:epc:id:sgln:0614141.07346.1234', each => each.readPoint.id.endsWith('.07346.1234')],
  ['EQ_bizLocation=urn:epc:id:sgln:0614141.00888.0', each => each.bizLocation?.id.endsWith('0614141.00888.0')],
  [
    'EQ_bizTransaction_po=http://transaction.acme.com/po/12345678',
    each => orders(each).some(({ type, bizTransaction }) => type === 'po' && bizTransaction.endsWith('/12345678')),
  ],
  [
    'EQ_bizTransaction_urn:epcglobal:cbv:btt:desadv=1152',
    each => orders(each).some(({ type, bizTransaction }) => type === 'desadv' && bizTransaction.endsWith(':1152')),
  ],
  [
    'EQ_source_possessing_party=urn:epc:id:pgln:4012345.00225',
    each => each.sourceList?.some((of: Event) => of.type === 'possessing_party' && /4012345.00225/.test(of.source)),
  ],
  [`MATCH_epc=${ITEM}`, each => [...(each.epcList ?? []), ...(each.childEPCs ?? [])].includes(ITEM)],
  ['MATCH_epc=urn:epc:idpat:sgtin:0614141.107346.*', each => /sgtin:0614141\.107346/.test(things(each).join())],
  ['MATCH_parentID=urn:epc:id:sscc:0614141.1234567890', each => each.parentID === 'urn:epc:id:sscc:0614141.1234567890'],
  [
    'MATCH_anyEPC=urn:epc:id:sscc:0614141.1234567890',
    each => things(each).includes('urn:epc:id:sscc:0614141.1234567890'),
  ],
  [
    'MATCH_anyEPCClass=urn:epc:class:lgtin:4012345.012345.998877',
    each => /012345\.998877|04012345123456\/10\/998877/.test(classes(each).join()),
  ],
  ['EQ_persistentDisposition_unset=completeness_inferred', each => each.persistentDisposition?.unset !== undefined],
  ['EQ_bizStep=receiving&EQ_action=OBSERVE', each => each.bizStep === 'receiving' && each.action === 'OBSERVE'],
  ['EXISTS_errorDeclaration=true', each => each.errorDeclaration !== undefined],
  ['EQ_errorReason=incorrect_data', each => each.errorDeclaration?.reason === 'incorrect_data'],
  // Error declarations.
  ['GE_errorDeclarationTime=2013-11-07', each => declaredAt(each) >= time('2013-11-07')],
  ['LT_errorDeclarationTime=2013-11-07T13:00:00Z', each => declaredAt(each) < time('2013-11-07T13:00:00Z')],
  [
    'EQ_correctiveEventID=urn:uuid:404d95fc-9457-4a51-bd6a-0bba133845a8',
    each => /404d95fc/.test(each.errorDeclaration?.correctiveEventIDs),
  ],
  [
    'EQ_ERROR_DECLARATION_example:vendorExtension=Test1',
    each => each.errorDeclaration?.['example:vendorExtension'] === 'Test1',
  ],
  // Quantities, in any unit or in a certain one.
  ['EQ_quantity=10|52.0', each => quantities(each).some(of => [10, 52].includes(of.quantity))],
  ['GT_quantity=200', each => quantities(each).some(of => of.quantity > 200)],
  ['LT_quantity=20&GE_quantity=200', each => quantities(each).some(of => of.quantity === 10)],
  ['GE_quantity_KGM=200', each => quantities(each).some(of => of.uom === 'KGM' && of.quantity >= 200)],
  ['LE_quantity_GRM=52000', each => quantities(each).some(of => of.uom === 'KGM' && of.quantity <= 52)],
  // Sensor data.
  ['EXISTS_sensorElementList=true', each => each.sensorElementList !== undefined],
  ['EQ_type=AbsoluteHumidity|gs1:Speed', each => reports(each).some(of => /^(AbsoluteH|Speed)/.test(of.type))],
  ['EQ_type=example:someSensorProperty', each => reports(each).some(of => of.type === 'example:someSensorProperty')],
  ['EQ_value_CEL=26.10', each => reports(each).some(of => of.value === 26.1)],
  ['GE_value_CEL=26.2', each => reports(each).some(of => of.uom === 'CEL' && of.value >= 26.2)],
  ['GT_value_KEL=299.15', each => reports(each).some(of => of.uom === 'CEL' && of.value > 26)],
  ['LE_value_FAH=78.8', each => reports(each).some(of => of.uom === 'CEL' && of.value <= 26)],
  ['GE_value_A93=12', each => reports(each).some(of => of.uom === 'A93' && of.value >= 12)],
  ['LT_minValue_CEL=20', each => reports(each).some(of => of.uom === 'CEL' && of.minValue < 20)],
  ['GE_maxValue_CEL=26.2', each => reports(each).some(of => of.uom === 'CEL' && of.maxValue >= 26.2)],
  ['LT_meanValue_CEL=13.5', each => reports(each).some(of => of.uom === 'CEL' && of.meanValue < 13.5)],
  ['GT_sDev_CEL=0.4', each => reports(each).some(of => of.uom === 'CEL' && of.sDev > 0.4)],
  ['GE_sDev_FAH=0.738', each => reports(each).some(of => of.uom === 'CEL' && of.sDev >= 0.41)],
  ['EQ_percRank=50', each => reports(each).some(of => of.percRank === 50)],
  ['GE_percValue_CEL=12.7', each => reports(each).some(of => of.percValue >= 12.7)],
  ['EQ_stringValue=SomeString', each => reports(each).some(of => of.stringValue === 'SomeString')],
  ['EQ_booleanValue=true', each => reports(each).some(of => of.booleanValue)],
  ['EQ_hexBinaryValue=F0F0F0', each => reports(each).some(of => of.hexBinaryValue === 'f0f0f0')],
  ['EQ_uriValue=https://id.gs1.org/8004/4000001111', each => reports(each).some(of => of.uriValue !== undefined)],
  [
    'EQ_microorganism=https://www.ncbi.nlm.nih.gov/taxonomy/1126011',
    each => reports(each).some(of => of.microorganism?.endsWith('/1126011')),
  ],
  [
    'EQ_chemicalSubstance=https://identifiers.org/inchikey:CZMRCDWAGMRECN-UGDNZRGBSA-N',
    each => reports(each).some(of => of.chemicalSubstance !== undefined),
  ],
  [
    'EQ_deviceID=https://id.gs1.org/8004/4000001111',
    each => readings(each).some(of => of.deviceID === 'urn:epc:id:giai:4000001.111'),
  ],
  [
    'EQ_dataProcessingMethod=https://example.com/253/4012345000054987',
    each => readings(each).some(of => of.dataProcessingMethod !== undefined),
  ],
  [
    'EQ_bizRules=https://example.org/253/4012345000054987',
    each => readings(each).some(of => of.bizRules !== undefined),
  ],
  ['GE_time=2019-07-19', each => readings(each).some(of => time(of.time) >= time('2019-07-19'))],
  ['LT_startTime=2019-04-02', each => readings(each).some(of => time(of.startTime) < time('2019-04-02'))],
  ['GE_endTime=2019-04-02T13:55:00Z', each => readings(each).some(of => time(of.endTime) >= time('2019-04-02T13:55Z'))],
  // Extension fields, at the top of each part of an event or inside other extension fields.
  ['EQ_example:myField=Example%20of%20a%20vendor/user%20extension', each => each['example:myField'] !== undefined],
  ['EXISTS_http://ns.example.com/epcis/myField', each => each['example:myField'] !== undefined],
  ['GE_ext1:float=19.5', each => each['ext1:float'] === '20'],
  ['LT_ext1:time=2013-06-09', each => each['ext1:time'] !== undefined],
  ['EQ_ext1:array=stringInArray', each => each['ext1:array'] !== undefined],
  ['EQ_INNER_ext2:int=13', each => each['ext1:array'] !== undefined],
  ['EQ_ILMD_cbvmda:lotNumber=ABC123|X', each => each.ilmd?.['cbvmda:lotNumber'] === 'ABC123'],
  ['EXISTS_ILMD_cbvmda:countryOfOrigin=true', each => each.ilmd?.['cbvmda:countryOfOrigin'] !== undefined],
  ['EXISTS_INNER_ILMD_ext3:string', each => each.ilmd?.['ext1:array'] !== undefined],
  ['GE_SENSORELEMENT_ext1:int=10', each => each.sensorElementList?.some((of: Event) => of['ext1:int'] === '10')],
  ['GT_INNER_SENSORELEMENT_example:measure1=123', each => /example:measure1/.test(JSON.stringify(each))],
  [
    'EQ_SENSORMETADATA_ext1:someFurtherMetadata=someText',
    each => /ext1:someFurtherMetadata/.test(JSON.stringify(each)),
  ],
  ['EQ_SENSORREPORT_example:cv=123', each => reports(each).some(of => of['example:cv'] === '123')],
];

describe('the query parameters of EPCIS, on the examples of the standard', VECTORS, () => {
  it('find exactly the matching events', async () => {
    const { ledger, queryEvents } = await repository();
    await recordExamples(ledger);
    const all = await queryEvents('');
    expect(new Set(all.map(each => each.type)).size).toBe(5);
    for (const [query, holds] of PARAMETERS) {
      const found = await queryEvents(query, EXTENSIONS);
      expect.soft(found, query).toEqual(all.filter(holds));
      expect.soft(found.length, query).toBeGreaterThan(0);
      expect.soft(found.length, query).toBeLessThan(all.length);
    }
  });
});

it('resolves prefixes with the context of the event, and with the header of the request', async () => {
  const { ledger, get, queryEvents } = await repository();
  const graded = (hour: number, context: object, fields: object) =>
    inspect(hour, [ITEM], { '@context': [EXAMPLE_CONTEXT[0], context], ...fields });
  const namespace = 'https://dairy.example/terms/';
  await ledger.capture([
    graded(1, { a: namespace }, { 'a:grade': 'A', bizStep: 'a:ripening' }),
    graded(2, { grade: `${namespace}grade` }, { grade: 'A' }),
    graded(3, { a: 'https://other.example/' }, { 'a:grade': 'A', bizStep: 'a:ripening' }),
    graded(4, { a: namespace }, { 'a:grade': 'B' }),
  ]);
  const times = async (query: string) =>
    (await queryEvents(query, `x=${namespace}, some-other-extension`)).map(event => event.eventTime);
  expect(await times('EQ_x:grade=A')).toEqual([at(2), at(1)]);
  expect(await times(`EQ_${namespace}grade=B`)).toEqual([at(4)]);
  expect(await times('EQ_bizStep=x:ripening')).toEqual([at(1)]);
  const { status, json } = await get('/epcis/events', 'cbvmda=https://dairy.example/');
  expect([status, json.title]).toEqual([400, expect.stringContaining('cbvmda has two meanings')]);
});

it('finds inner fields in a list in a list, which a field outside the hash may have', async () => {
  const { ledger, queryEvents } = await repository();
  const event = inspect(1, [ITEM], { 'example:grid': [[{ 'example:cell': 4 }]] });
  await ledger.record([transaction(alice, [op(capture, { type: 'event', event, ignoreFields: ['example:grid'] })])]);
  expect(await queryEvents('EQ_INNER_example:cell=4', 'example=https://ns.example.com/epcis/')).toHaveLength(1);
});

it('compares extension fields of places, numbers and texts', async () => {
  const { ledger, queryEvents } = await repository();
  const place = { id: 'urn:epc:id:sgln:0614141.00777.0', 'example:door': { 'example:number': 7 } };
  await ledger.capture([
    inspect(1, [ITEM], { readPoint: place, 'example:weight': 12.5 }),
    inspect(2, [ITEM], { bizLocation: place, 'example:weight': ['1', 9.75] }),
    inspect(3, [ITEM], { 'example:weight': 'heavy', 'example:checked': true, 'example:code': '007' }),
  ]);
  for (const [query, hours] of [
    ['EQ_INNER_readPoint_example:number=7.0', [1]],
    ['EXISTS_bizLocation_example:door', [2]],
    ['GE_example:weight=9.75', [2, 1]],
    ['LT_example:weight=9.75', [2]],
    ['EQ_example:weight=heavy|12.50', [3, 1]],
    ['EQ_example:checked=true', [3]],
    ['EQ_example:code=007', [3]],
    ['EQ_example:code=7', []],
    ['GE_example:code=7', [3]],
    ['EXISTS_example:checked=false', [3, 2, 1]],
  ] as const) {
    const found = await queryEvents(query, 'example=https://ns.example.com/epcis/');
    expect(
      found.map(event => event.eventTime),
      query,
    ).toEqual(hours.map(at));
  }
});

it.each([
  ['EQ_bizStp=shipping', 'no query parameter "EQ_bizStp"', 'did you mean EQ_bizStep?'],
  [
    'HASATTR_readPoint=site',
    'HASATTR_readPoint does not name a field and an attribute',
    'HASATTR_bizLocation=cbvmda:city',
  ],
  [
    'EQATTR_bizLocation_site=1',
    'EQATTR_bizLocation_site does not name a field and an attribute',
    'HASATTR_bizLocation=cbvmda:city',
  ],
  ['GE_quanity=1', 'no query parameter "GE_quanity"', 'did you mean GE_quantity?'],
  ['GE_quantity=many', 'GE_quantity cannot be "many"', 'a number'],
  ['GE_value=5', 'GE_value lacks a unit', 'GE_value_CEL'],
  ['uom=CEL', 'uom is no parameter', 'GE_value_CEL'],
  ['EQ_type_CEL=Temperature', 'no query parameter "EQ_type_CEL"', ''],
  ['EXISTS_value_CEL=true', 'no query parameter "EXISTS_value_CEL"', ''],
  ['EQ_type=Temprature', 'EQ_type cannot be "Temprature"', 'did you mean Temperature?'],
  ['GT_type=Temperature', 'GT_type can only compare numbers and times', 'EQ_type'],
  ['GE_startTime=noon', 'GE_startTime cannot be "noon"', '2027-12-31'],
  ['EQ_sensorElementList=1', 'sensorElementList has no value', 'EXISTS_sensorElementList'],
  ['LT_ILMD_bestBeforeDate=2026-06-01', 'lacks the prefix of the field', 'EQ_ILMD_cbvmda:lotNumber'],
  ['EQ_example:grade=A', 'the prefix example in EQ_example:grade is not defined', 'GS1-Extensions: example='],
  ['GE_ILMD_cbvmda:lotNumber=L', 'can only compare numbers and times', 'EQ_ILMD_cbvmda:lotNumber'],
  ['EQ_urn:quorate:epcis:void=true', 'a field that the ledger adds', ''],
  [Array.from({ length: 9 }, (_, i) => `EXISTS_cbvmda:${i}`).join('&'), 'more than 8 fields to compare', ''],
  ['EQ_bizTransaction_PO=1', 'no query parameter "EQ_bizTransaction_PO"', ''],
  ['__proto__=1', 'no query parameter "__proto__"', ''],
  [`${'x'.repeat(2_000)}=1`, `no query parameter "${'x'.repeat(64)}"`, ''],
  ['EQ_bizStep=shiping', 'EQ_bizStep cannot be "shiping"', 'did you mean shipping?'],
  ['EQ_bizStep=', 'EQ_bizStep cannot be ""', ''],
  ['EQ_action=ADD&EQ_action=DELETE', 'EQ_action is given twice', 'ADD|DELETE'],
  ['EQ_action=add', 'EQ_action cannot be "add"', ''],
  ['MATCH_anyEPC=apples', 'BAD_ID', ''],
  ['MATCH_anyEPC=urn:epc:idpat:pallet:0614141.*.*', 'BAD_ID', ''],
  ['MATCH_anyEPC=https://id.gs1.org/01/04012345111110/21/1', 'BAD_CHECK_DIGIT', ''],
  [`MATCH_anyEPC=${new Array(65).fill('urn:x:y').join('|')}`, 'more than 64 values', ''],
  ['GE_eventTime=yesterday', 'GE_eventTime cannot be "yesterday"', ''],
  ['perPage=0', 'perPage', ''],
  ['perPage=1e3', 'perPage', ''],
  ['nextPageToken=AAAA', 'nextPageToken', ''],
  ['nextPageToken=%00', 'nextPageToken', ''],
  ['orderBy=quantity', 'orderBy cannot be "quantity"', 'recordTime, eventTime'],
  ['eventCountLimit=0', 'eventCountLimit must be a number of at least 1', ''],
  ['maxEventCount=-1', 'maxEventCount must be a number of at least 0', ''],
  ['maxEventCount=1&eventCountLimit=1', 'cannot be combined', ''],
  ['EQ_errorReason=typo', 'EQ_errorReason cannot be "typo"', ''],
  ['EXISTS_errorDeclaration=no', 'EXISTS_errorDeclaration cannot be "no"', ''],
])('refuses %s, and names the parameter', async (query, title, detail) => {
  const { get, called } = await repository();
  const { status, headers, json } = await get(`/epcis/events?${query}`);
  expect(headers['content-type']).toContain('application/problem+json');
  expect({ status, type: json.type }).toEqual({ status: 400, type: 'epcisException:QueryParameterException' });
  expect(json.title).toContain(title);
  expect(json.detail).toContain(detail);
  expect(called).toHaveLength(1);
});

function eventQueryOf(parameters: string) {
  const query = parseQuery(parametersOf(`?${parameters}`), 'example=https://ns.example.com/epcis/', null);
  return query.ok ? query.value.eventQuery : expect.unreachable();
}

it('looks for the ids of many companies with one pattern', async () => {
  const { ledger, queryEvents } = await repository();
  await ledger.capture([ITEM, 'urn:x:1', 'urn:x:2'].map((id, i) => inspect(i + 1, [id])));
  const companies = Array.from({ length: 63 }, (_, i) => `urn:epc:idpat:sgtin:0${614_100 + i}.*.*`).join('|');
  expect(eventQueryOf(`MATCH_anyEPC=${companies}`).terms).toEqual([[expect.any(RegExp)]]);
  const found = await queryEvents(`MATCH_anyEPC=${companies}|urn:x:2`);
  expect(found.map(each => each.eventTime)).toEqual([at(3), at(1)]);
  expect(await queryEvents(`MATCH_parentID=${companies}`)).toEqual([]);
});

it('compares the values of a long field in steps', () => {
  const weights = Array.from({ length: 1_000 }, (_, i) => i + 1);
  const event = readRecorded(inspect(1, [ITEM], { 'example:weight': weights })) as CapturedEvent;
  const { conditions } = eventQueryOf('GE_example:weight=1000&GT_example:weight=1000');
  expect(conditions.map(holds => runToCompletion(holds(event)))).toEqual([true, false]);
  for (const holds of conditions) expect([...holds(event)].length).toBeGreaterThan(10);
});

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import { convertXml } from '../../../../modules/supply/capture/documents/epcis-xml.ts';
import { type SplitDocument, splitDocument } from '../../../../modules/supply/client/epcis-document.ts';
import { readEvent } from '../../../../modules/supply/rules/epcis/event.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli } from '../../../unit/cli/run.ts';

const GS1 = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld';
const NAMESPACES = `xmlns:cbvmda="urn:epcglobal:cbv:mda" xmlns:gs1="https://gs1.org/voc/" xmlns:mill="https://mill.example/epcis/"
  xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"`;
const WHEN = '<eventTime>2026-01-05T08:00:00.5+01:00</eventTime><eventTimeZoneOffset>+01:00</eventTimeZoneOffset>';
const when = { eventTime: '2026-01-05T07:00:00.500Z', eventTimeZoneOffset: '+01:00' };
const ITEM = 'urn:epc:id:sgtin:9521001.000201.J1';
const LOT = 'urn:epc:class:lgtin:9521001.000101.L1';
const PALLET = 'urn:epc:id:sscc:9521001.0000000001';

const documentOf = (events: string, { version = 1, header = '', start = '' } = {}) =>
  `${start}<epcis:EPCISDocument xmlns:epcis="urn:epcglobal:epcis:xsd:${version}" ${NAMESPACES} schemaVersion="${version}.2"
  creationDate="2026-01-06T00:00:00Z">${header}<EPCISBody><EventList>${events}</EventList></EPCISBody></epcis:EPCISDocument>`;

function splitXml(xml: string | Uint8Array): SplitDocument {
  const { document } = convertXml(typeof xml === 'string' ? utf8(xml) : xml);
  const split = splitDocument(utf8(writeJson(document)));
  if (!split.ok) throw new Error(split.error.concerns);
  return split.value;
}

function read({ json, ignoreFields }: SplitDocument['events'][number]) {
  const event = readEvent(json, ignoreFields, 100_000);
  if (!event.ok) throw new Error(`${event.error.code} ${event.error.concerns}`);
  return event.value;
}

const quantity = (amount: string, unit = '<uom>KGM</uom>') =>
  `<quantityElement><epcClass>${LOT}</epcClass><quantity${amount}</quantity>${unit}</quantityElement>`;

/** Events in XML, and the same in JSON. */
const TWINS: readonly (readonly [what: string, version: 1 | 2, xml: string, json: object])[] = [
  [
    'an ObjectEvent of 1.2, with master data and fields of another namespace',
    1,
    `<ObjectEvent>${WHEN}<baseExtension><eventID>urn:uuid:0b3ae3a2-3b52-4b1c-8ab1-7a3f6a7f5f10</eventID></baseExtension><epcList/>
     <action>ADD</action><bizStep> urn:epcglobal:cbv:bizstep:commissioning </bizStep><disposition/>
     <readPoint><id>urn:epc:id:sgln:9521001.00001.0</id><mill:gate>7</mill:gate></readPoint>
     <extension><quantityList>${quantity('>+0120.50')}</quantityList><ilmd><cbvmda:lotNumber>L1</cbvmda:lotNumber>
       <cbvmda:netWeight measurementUnitCode="KGM">120.5</cbvmda:netWeight></ilmd></extension>
     <mill:checks by="Ann"><mill:check>1</mill:check><mill:check xsi:type="text">2 &lt; 3</mill:check><mill:result><![CDATA[<ok>]]></mill:result>
     </mill:checks><!-- no field --></ObjectEvent>`,
    {
      type: 'ObjectEvent',
      epcList: [],
      action: 'ADD',
      bizStep: 'commissioning',
      readPoint: { id: 'urn:epc:id:sgln:9521001.00001.0', 'mill:gate': '7' },
      quantityList: [{ epcClass: LOT, quantity: 120.5, uom: 'KGM' }],
      ilmd: {
        'cbvmda:lotNumber': 'L1',
        'cbvmda:netWeight': { 'rdf:value': '120.5', 'cbvmda:measurementUnitCode': 'KGM' },
      },
      'mill:checks': { 'mill:by': 'Ann', 'mill:check': ['1', '2 < 3'], 'mill:result': '<ok>' },
    },
  ],
  [
    'a TransactionEvent with parties',
    1,
    `<TransactionEvent>${WHEN}<bizTransactionList><bizTransaction type="urn:epcglobal:cbv:btt:po">https://orders.example/1</bizTransaction>
     <bizTransaction>https://orders.example/2</bizTransaction></bizTransactionList><epcList><epc>${ITEM}</epc></epcList><action>ADD</action>
     <extension><sourceList><source type="urn:epcglobal:cbv:sdt:owning_party">urn:epc:id:pgln:9521001.00000</source></sourceList>
     <destinationList><destination type="urn:epcglobal:cbv:sdt:location">urn:epc:id:sgln:9521002.00000.0</destination></destinationList>
     </extension></TransactionEvent>`,
    {
      type: 'TransactionEvent',
      bizTransactionList: [
        { type: 'po', bizTransaction: 'https://orders.example/1' },
        { bizTransaction: 'https://orders.example/2' },
      ],
      epcList: [ITEM],
      action: 'ADD',
      sourceList: [{ type: 'owning_party', source: 'urn:epc:id:pgln:9521001.00000' }],
      destinationList: [{ type: 'location', destination: 'urn:epc:id:sgln:9521002.00000.0' }],
    },
  ],
  [
    'a TransformationEvent in the extension of the list',
    1,
    `<extension><TransformationEvent>${WHEN}<inputQuantityList>${quantity(' xsi:nil="true">', '')}</inputQuantityList>
     <outputEPCList><epc>${ITEM}</epc></outputEPCList></TransformationEvent></extension>`,
    { type: 'TransformationEvent', inputQuantityList: [{ epcClass: LOT }], outputEPCList: [ITEM] },
  ],
  [
    'an AggregationEvent that is declared an error',
    1,
    `<AggregationEvent>${WHEN}<baseExtension><errorDeclaration><declarationTime>2026-01-06T00:00:00Z</declarationTime>
     <reason>urn:epcglobal:cbv:er:incorrect_data</reason><correctiveEventIDs><correctiveEventID>urn:uuid:1</correctiveEventID>
     <correctiveEventID>urn:uuid:2</correctiveEventID></correctiveEventIDs></errorDeclaration></baseExtension>
     <parentID>${PALLET}</parentID><childEPCs><epc>${ITEM}</epc></childEPCs><action>ADD</action></AggregationEvent>`,
    {
      type: 'AggregationEvent',
      errorDeclaration: {
        declarationTime: '2026-01-06T00:00:00Z',
        reason: 'incorrect_data',
        correctiveEventIDs: ['urn:uuid:1', 'urn:uuid:2'],
      },
      parentID: PALLET,
      childEPCs: [ITEM],
      action: 'ADD',
    },
  ],
  [
    'an ObjectEvent of 2.0 with sensors and lasting dispositions',
    2,
    `<ObjectEvent>${WHEN}<epcList><epc>${ITEM}</epc></epcList><action>OBSERVE</action><sensorElementList><sensorElement>
     <sensorMetadata time="2026-01-05T07:00:00Z" mill:shelf="3"/><sensorReport type="gs1:Temperature" value="-.50" uom="CEL"/>
     <sensorReport type="mill:Dust" booleanValue="1"/></sensorElement></sensorElementList><persistentDisposition>
     <unset>urn:epcglobal:cbv:disp:recalled</unset><set>urn:epcglobal:cbv:disp:damaged</set></persistentDisposition></ObjectEvent>`,
    {
      type: 'ObjectEvent',
      epcList: [ITEM],
      action: 'OBSERVE',
      sensorElementList: [
        {
          sensorMetadata: { time: '2026-01-05T07:00:00Z', 'mill:shelf': '3' },
          sensorReport: [
            { type: 'Temperature', value: -0.5, uom: 'CEL' },
            { type: 'https://mill.example/epcis/Dust', booleanValue: true },
          ],
        },
      ],
      persistentDisposition: { unset: ['recalled'], set: ['damaged'] },
    },
  ],
  [
    'an AssociationEvent',
    2,
    `<AssociationEvent>${WHEN}<parentID>${PALLET}</parentID><childEPCs><epc>${ITEM}</epc></childEPCs><action>ADD</action></AssociationEvent>`,
    { type: 'AssociationEvent', parentID: PALLET, childEPCs: [ITEM], action: 'ADD' },
  ],
];

describe('a document in XML', () => {
  it.each(TWINS)('has the hash of its twin in JSON: %s', (_what, version, xml, json) => {
    const context = {
      mill: 'https://mill.example/epcis/',
      rdf: 'http://www.w3.org/1999/02/22-rdf-syntax-ns#',
    };
    const twin = read({
      json: utf8(JSON.stringify({ '@context': [GS1, context], ...when, ...json })),
      ignoreFields: [],
    });
    const events = splitXml(documentOf(xml, { version })).events.map(read);
    expect(events.map(({ prehash }) => prehash)).toEqual([twin.prehash]);
    expect(events[0]).toEqual({ ...twin, alias: events[0]!.alias });
  });

  const event = (more = '') =>
    `<ObjectEvent>${WHEN}<epcList><epc>${ITEM}</epc></epcList><action>OBSERVE</action>${more}</ObjectEvent>`;
  const eventJson = (xml: string | Uint8Array) => JSON.parse(fromUtf8(splitXml(xml).events[0]!.json)!);

  it('can be the result of a query', () => {
    const results = `<q:EPCISQueryDocument xmlns:q="urn:epcglobal:epcis-query:xsd:1"><EPCISBody><q:QueryResults><queryName>all</queryName>
      <resultsBody><EventList>${event()}${event()}</EventList></resultsBody></q:QueryResults></EPCISBody></q:EPCISQueryDocument>`;
    expect(splitXml(results).events.map(each => read(each).epcs.length)).toEqual([1, 1]);
  });

  it('can name fields that the hash leaves out', () => {
    const header = '<mill:ignoreFields><mill:received/></mill:ignoreFields>';
    const [first] = splitXml(documentOf(event('<mill:received>today</mill:received>'), { header })).events;
    expect(read(first!).hash).toBe(read(splitXml(documentOf(event())).events[0]!).hash);
  });

  it('keeps the digits of numbers, and characters that only look empty', () => {
    const long = '0.1000000000000000000000000001';
    const xml = documentOf(
      event(`<extension><quantityList>${quantity(`>${long}`)}</quantityList></extension><mill:a> \u00a0</mill:a>`),
    );
    expect(fromUtf8(splitXml(xml).events[0]!.json)).toContain(`"quantity":${long},`);
    expect(eventJson(xml)['mill:a']).toBe('\u00a0');
  });

  it('gets other prefixes where JSON-LD does not allow its own', () => {
    const fields = `<geo:a xmlns:geo="https://geo.example/">1</geo:a><a xmlns="urn:example:a:">2</a><ns1:a xmlns:ns1="urn:example:b:">3</ns1:a>
      <readPoint><id>geo:52.1,4.3</id></readPoint>`;
    const json = eventJson(documentOf(event(fields)));
    expect(json).toMatchObject({ 'ns1:a': '1', 'ns2:a': '2', 'ns3:a': '3', readPoint: { id: 'geo:52.1,4.3' } });
    expect(json['@context'][1]).toEqual({ ns1: 'https://geo.example/', ns2: 'urn:example:a:', ns3: 'urn:example:b:' });
  });

  it.each([
    ['utf-16le', '\ufeff', 'UTF-16'],
    ['latin1', '', 'ISO-8859-1'],
    ['utf8', '\ufeff', 'ISO-8859-1'],
    ['utf8', '', 'utf-16'],
  ] as const)('is read in %s with "%s" before the declaration of %s', (encoding, mark, declared) => {
    const start = `${mark}<?xml version="1.0" encoding="${declared}"?>`;
    const bytes = Buffer.from(documentOf(event('<mill:name>Zoë</mill:name>'), { start }), encoding);
    expect(eventJson(bytes)['mill:name']).toBe('Zoë');
  });

  it.each([
    ['UTF-8', 'the text is not in the encoding UTF-8'],
    ['EBCDIC', 'the encoding EBCDIC is unknown'],
  ])('is refused in Latin-1 with the declaration of %s', (declared, message) => {
    const start = `<?xml version="1.0" encoding="${declared}"?>`;
    const bytes = Buffer.from(documentOf(event('<mill:name>Zoë</mill:name>'), { start }), 'latin1');
    expect(() => convertXml(bytes)).toThrow(message);
  });

  it('says what was left out', () => {
    const header = `<EPCISHeader><extension><EPCISMasterData/></extension><us:statement xmlns:us="urn:example:us"/></EPCISHeader>`;
    expect(convertXml(utf8(documentOf(event(), { header }))).notices).toEqual([
      'only events and master data are recorded: what the document says beside them was skipped (us:statement)',
    ]);
  });

  const EVENTS_IN_HEADER = '\n<EPCISHeader><EPCISBody><EventList/></EPCISBody></EPCISHeader>';
  const nested = '<mill:a>'.repeat(40) + '</mill:a>'.repeat(40);
  it.each([
    ['not well-formed', documentOf('<ObjectEvent>'), /^unexpected close tag in line 3$/],
    ['an entity', documentOf(event('<mill:a>&name;</mill:a>')), /^undefined entity in line/],
    ['definitions', documentOf('', { start: '<!DOCTYPE a[<!ENTITY b "c">]>' }), /^definitions in a DOCTYPE/],
    ['an included file', documentOf('', { start: '<!DOCTYPE a SYSTEM "b.dtd">' }), /^definitions in a DOCTYPE/],
    [
      'events in the header',
      documentOf('', { header: EVENTS_IN_HEADER }),
      /^EventList in line 4 cannot be in the header$/,
    ],
    [
      'a field as attribute',
      documentOf('\n<ObjectEvent action="ADD"/>'),
      /^action in line 4 cannot be an attribute of/,
    ],
    ['too deep', documentOf(event(nested)), /^more than 32 elements/],
    ['another encoding', Buffer.from(documentOf(event('<mill:a>ë</mill:a>')), 'latin1'), /encoding utf-8/],
    ['text beside fields', documentOf(event('b')), /^ObjectEvent in line \d+ contains text/],
    ['another document', '<invoice/>', /^invoice in line 1 is no EPCIS document$/],
    ['an unknown event', documentOf('\n<OtherEvent/>'), /^OtherEvent in line 4 is no event/],
    ['an unknown field', documentOf(event('\n<colour/>')), /^colour in line 4 is no field of ObjectEvent$/],
    ['a field twice', documentOf(event('\n<action>ADD</action>')), /^action in line 4 is given twice$/],
    ['text for an element', documentOf(event('<readPoint>urn:a:b</readPoint>')), /^readPoint in line 3 contains text$/],
    [
      'another member',
      documentOf(event('<quantityList><epc/></quantityList>')),
      /^epc in line 3 cannot be in quantityList$/,
    ],
    [
      'no number',
      documentOf(event(`<quantityList>${quantity('>1,5')}</quantityList>`)),
      /^quantity in line 3 is no number$/,
    ],
    ['a namespace without URI', documentOf(event('<a:b xmlns:a="c"/>')), /^b in line 3 has a namespace .*: c$/],
  ])('is refused as a whole: %s', (_what, xml, message) => {
    expect(() => convertXml(typeof xml === 'string' ? utf8(xml) : xml)).toThrow(message);
  });

  it('is converted on the command line', async () => {
    const folder = temporaryDirectory();
    const [xml, json] = [join(folder, 'a.xml'), join(folder, 'a.jsonld')];
    writeFileSync(xml, documentOf(event(`<extension><quantityList>${quantity('>1.50')}</quantityList></extension>`)));
    const { stdout } = await runCli(['supply', 'convert', xml]);
    expect(stdout).toContain('"quantity": 1.50,');
    expect((await runCli(['supply', 'convert', xml, '--json'])).stdout).toBe(stdout);
    expect((await runCli(['supply', 'convert', xml, '--out', json])).stdout).toBe(`${json}, 1 event\n`);
    expect(readFileSync(json, 'utf8')).toBe(stdout);
  });
});

it('converts documents with hundreds of thousands of events', () => {
  expect(convertXml(utf8(documentOf('<ObjectEvent/>'.repeat(200_000)))).events).toBe(200_000);
});

it('does not turn an event with an empty error declaration into one that counts', () => {
  const declared = '<baseExtension><errorDeclaration><reason/></errorDeclaration></baseExtension>';
  const event = `<ObjectEvent>${WHEN}${declared}<epcList><epc>${ITEM}</epc></epcList><action>OBSERVE</action></ObjectEvent>`;
  const { json, ignoreFields } = splitXml(documentOf(event)).events[0]!;
  expect(readEvent(json, ignoreFields, 100_000)).toMatchObject({ ok: false, error: { code: 'BAD_EVENT' } });
});

it('gives an event the same hash whatever its neighbours declare', () => {
  const event = (more: string) =>
    `<ObjectEvent>${WHEN}<epcList><epc>${ITEM}</epc></epcList><action>OBSERVE</action>${more}</ObjectEvent>`;
  const events = [
    '<bizTransactionList><bizTransaction>erp:4711</bizTransaction></bizTransactionList>',
    '<m:a xmlns:m="urn:epcglobal:cbv:mda:"><b>c</b></m:a>',
    '<erp:x xmlns:erp="https://erp.example/">1</erp:x><cbvmda:a><b>c</b></cbvmda:a>',
  ].map(event);
  const hashes = (xml: string) => splitXml(documentOf(xml, { version: 2 })).events.map(each => read(each).hash);
  expect(hashes(events.join(''))).toEqual(events.flatMap(hashes));
});

import { expect, it } from 'vitest';
import { fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { parseJson } from '../../../../ledger/types/json.ts';
import { readDocument, toJsonLd } from '../../../../modules/supply/capture/documents/read-document.ts';
import { GS1_CONTEXT, read } from '../rules/harness.ts';

const WHEN = '<eventTime>2026-01-05T08:00:00Z</eventTime><eventTimeZoneOffset>+00:00</eventTimeZoneOffset>';
const SITE = 'urn:epc:id:sgln:9521001.00001.0';
const jsonOf = (value: unknown) => utf8(JSON.stringify(value));
const v12 = (events: string) =>
  utf8(
    `<e:EPCISDocument xmlns:e="urn:epcglobal:epcis:xsd:1"><EPCISBody><EventList>${events}</EventList></EPCISBody></e:EPCISDocument>`,
  );

it('converts a QuantityEvent with the words of CBV 1.0, beside an event that is wrong', () => {
  const counted = `<QuantityEvent>${WHEN}<epcClass>urn:epc:idpat:sgtin:9521001.000101.*</epcClass><quantity>5</quantity>
    <disposition>urn:epcglobal:cbv:disp:non_sellable_recalled</disposition>
    <extension><extension><shelf>4</shelf></extension></extension></QuantityEvent>`;
  const { events } = unwrap(readDocument(v12(`<ObjectEvent><colour/></ObjectEvent>${counted}`)));
  expect(fromUtf8(events[0]!.json)).toContain('colour in line 1 is no field of ObjectEvent');
  expect(JSON.parse(fromUtf8(events[1]!.json)!)).toMatchObject({
    type: 'ObjectEvent',
    action: 'OBSERVE',
    disposition: 'recalled',
    quantityList: [{ quantity: 5 }],
    'epcis:shelf': '4',
  });
});

it('reads the same master data from XML and from JSON', () => {
  const type = 'urn:epcglobal:epcis:vtype:BusinessLocation';
  const xml = `<m:EPCISMasterDataDocument xmlns:m="urn:epcglobal:epcis-masterdata:xsd:1"><EPCISBody><VocabularyList>
    <Vocabulary type="${type}"><VocabularyElementList><VocabularyElement id="${SITE}">
    <attribute id="urn:epcglobal:cbv:mda#name">Yard</attribute>
    <attribute id="urn:example:size"><width>4</width></attribute><children><id>urn:example:dock</id></children>
    </VocabularyElement></VocabularyElementList></Vocabulary></VocabularyList></EPCISBody></m:EPCISMasterDataDocument>`;
  const attributes = [
    { id: 'cbvmda:name', attribute: 'Yard' },
    { id: 'urn:example:size', attribute: { width: '4' } },
  ];
  const vocabularyList = [{ type, vocabularyElementList: [{ id: SITE, attributes, children: ['urn:example:dock'] }] }];
  const json = jsonOf({ type: 'EPCISMasterDataDocument', epcisBody: { vocabularyList } });
  const expected = {
    id: SITE,
    vocabularies: [type],
    attributes: [
      { id: 'urn:epcglobal:cbv:mda:name', json: '"Yard"' },
      { id: 'urn:example:size', json: '{"width":"4"}' },
    ],
    children: ['urn:example:dock'],
  };
  for (const bytes of [utf8(xml), Buffer.from(`\ufeff${xml}`, 'utf16le'), json])
    expect(unwrap(readDocument(bytes))).toEqual({ events: [], masterData: [expected], notices: [] });
});

it('writes the terms of a local context that are used into the events', () => {
  const url = 'https://fish.example/context.jsonld';
  const unused = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`term${i}`, `fish:term${i}`]));
  const copy = parseJson(
    jsonOf([GS1_CONTEXT, url, { ...unused, vessel: 'fish:vessel', fish: 'https://fish.example/' }]),
    1e6,
  );
  const event = {
    type: 'ObjectEvent',
    action: 'OBSERVE',
    eventTime: '2026-01-05T08:00:00Z',
    eventTimeZoneOffset: '+00:00',
    epcList: [],
    vessel: 'Ida',
  };
  const bytes = jsonOf({ '@context': url, type: 'EPCISDocument', epcisBody: { eventList: [event, 7] } });
  const { events } = unwrap(readDocument(bytes, { contexts: new Map([[url, copy.ok ? copy.value : null]]) }));
  expect(read(events[0]!.json).prehash).toMatch(/\{https:\/\/fish\.example\/\}vessel=Ida$/);
  expect(events.map(({ json }) => json.length < 400)).toEqual([true, true]);
});

it('leaves JSON as it is', () => expect(fromUtf8(toJsonLd(utf8('\ufeff{ }')).document)).toBe('{ }'));

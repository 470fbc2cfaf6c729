/** Feeds as companies have them, sent to a gateway that flags conflicts. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { readDocument } from '../../../../../modules/supply/capture/documents/read-document.ts';
import { readEvent } from '../../../../../modules/supply/rules/epcis/event.ts';
import { hashUri } from '../../../../../modules/supply/rules/epcis/event-hash.ts';
import { SHARED_FOLDER, VECTORS } from '../../../../support/shared-vectors.ts';
import { type Any, CONTEXT, documentOf, eventsIn, itemOf, made, type Scene, serialsIn, startScene } from './gateway.ts';

const INDUSTRY = 'https://industry.example/context.jsonld';
const EXAMPLES = join(SHARED_FOLDER, 'epcis/examples');
const ROLLBACK = { 'GS1-Capture-Error-Behaviour': 'rollback' };
const XML = { 'content-type': 'application/xml' };

let scene: Scene;
beforeAll(async () => {
  scene = await startScene();
  const copy = join(scene.network.scratch, 'context.jsonld');
  writeFileSync(copy, JSON.stringify({ '@context': { fish: 'https://industry.example/ns/' } }));
  await scene.start('--on-conflict', 'flag', '--context', `${INDUSTRY}=${copy}`);
});
afterAll(() => scene?.close());

const eventsOf = async (serial: number): Promise<Any[]> =>
  eventsIn((await scene.get(`/epcs/${itemOf(serial)}/events`)).json);

it.each([
  [1, {}],
  [2, ROLLBACK],
])('flags the shipment of the unknown item %i, and confirms it when it comes again: %j', async (serial, headers) => {
  const shipment = documentOf([
    made(serial, { action: 'OBSERVE', bizStep: 'shipping', eventTime: '2026-02-01T00:00:00Z' }),
  ]);
  expect(await scene.capture(shipment, headers)).toMatchObject({
    running: false,
    success: true,
    warnings: [expect.stringMatching(/^event 1: flagged: NOT_COMMISSIONED/)],
  });
  expect(await eventsOf(serial)).toMatchObject([{ 'quorate:conflict': 'NOT_COMMISSIONED' }]);
  await scene.capture(documentOf([made(serial)]));
  expect((await scene.capture(shipment, headers)).warnings).toEqual([expect.stringContaining('alert NO_DESTINATION')]);
  expect((await eventsOf(serial)).map(event => event['quorate:conflict'])).toEqual([undefined, undefined]);
});

it('reads a bare event in XML, and the good events of XML with a bad one', async () => {
  const fields = (
    serial: number,
  ) => `<eventTime>2026-01-01T00:00:00Z</eventTime><eventTimeZoneOffset>+00:00</eventTimeZoneOffset>
    <epcList><epc>${itemOf(serial)}</epc></epcList><action>ADD</action>`;
  const namespace = 'xmlns:e="urn:epcglobal:epcis:xsd:2"';
  const bare = await scene.call('POST', '/events', `<e:ObjectEvent ${namespace}>${fields(10)}</e:ObjectEvent>`, {
    ...XML,
    accept: 'application/xml',
  });
  expect([bare.status, bare.text]).toEqual([201, expect.stringContaining('<recordTime>')]);
  const list = `<ObjectEvent><colour/></ObjectEvent><ObjectEvent>${fields(11)}</ObjectEvent>`;
  const job = await scene.capture(
    `<e:EPCISDocument ${namespace}><EPCISBody><EventList>${list}</EventList></EPCISBody></e:EPCISDocument>`,
    XML,
  );
  expect(job.errors).toMatchObject([{ position: 1, title: expect.stringContaining('colour') }]);
  expect(await eventsOf(11)).toHaveLength(1);
});

it('reads a context from its local copy', async () => {
  const event = (context: string) => ({ '@context': [CONTEXT, context], ...made(20, { 'fish:vessel': 'Alba' }) });
  const refused = await scene.call('POST', '/events', event('https://other.example/context.jsonld'));
  expect(refused.json).toMatchObject({ status: 400, detail: expect.stringContaining('--context') });
  expect((await scene.call('POST', '/events', event(INDUSTRY))).status).toBe(201);
  expect(
    serialsIn(
      (await scene.get('/events?EQ_f:vessel=Alba', { 'GS1-Extensions': 'f=https://industry.example/ns/' })).json,
    ),
  ).toEqual([20]);
});

it.each([
  [30, {}],
  [31, ROLLBACK],
])('keeps the master data that comes with item %i, and finds events by it: %j', async (serial, headers) => {
  const id = `urn:epc:id:sgln:9521001.000${serial}.0`;
  const describing = (...ids: string[]) => {
    const vocabularyElementList = ids.map(id => ({
      id,
      attributes: [{ id: 'cbvmda:name', attribute: `Hall${serial}` }],
    }));
    const vocabularyList = [{ type: 'urn:epcglobal:epcis:vtype:BusinessLocation', vocabularyElementList }];
    return documentOf([made(serial, { bizLocation: { id } })], {
      epcisHeader: { epcisMasterData: { vocabularyList } },
    });
  };
  const found = async () => serialsIn((await scene.get(`/events?EQATTR_bizLocation_cbvmda:name=Hall${serial}`)).json);
  expect((await scene.capture(describing(id, 'urn:epc:id:sgln:1'), headers)).errors).toMatchObject([
    { title: expect.stringMatching(/^master data/) },
  ]);
  expect(await found()).toEqual(headers === ROLLBACK ? [] : [serial]);
  expect((await scene.capture(describing(id), headers)).errors).toEqual([]);
  expect(await found()).toEqual([serial]);
});

it.each([
  [40, {}],
  [41, ROLLBACK],
])('leaves out a private attribute, and refuses an edited event of item %i: %j', async (serial, headers) => {
  const id = `urn:epc:id:sgln:9521001.000${serial}.0`;
  const attributes = [
    { id: 'cbvmda:name', attribute: 'Hall' },
    { id: 'https://erp.example/contact', attribute: 'private' },
  ];
  const epcisHeader = { epcisMasterData: { vocabularyList: [{ vocabularyElementList: [{ id, attributes }] }] } };
  const event = made(serial, { bizLocation: { id }, eventID: `urn:example:${serial}` });
  const { warnings } = await scene.capture(documentOf([event], { epcisHeader }), headers);
  expect(warnings).toEqual([expect.stringMatching(/^note: left out .*erp.example\/contact/)]);
  const having = async (name: string) => serialsIn((await scene.get(`/events?HASATTR_bizLocation=${name}`)).json);
  expect(await having('cbvmda:name')).toContain(serial);
  expect(await having('https://erp.example/contact')).toEqual([]);
  const edited = await scene.capture(documentOf([{ ...event, action: 'OBSERVE' }]), headers);
  expect(edited.errors).toMatchObject([{ title: expect.stringContaining('EVENT_ID_TAKEN') }]);
});

it("returns the standard's examples in XML with the same hashes", VECTORS, async () => {
  for (const name of readdirSync(EXAMPLES)) await scene.capture(readFileSync(join(EXAMPLES, name), 'utf8'));
  const ids = eventsIn((await scene.get('/events?perPage=500')).json).map(event => event.eventID);
  expect(ids.length).toBeGreaterThan(readdirSync(EXAMPLES).length);
  for (const id of ids) {
    const { status, text } = await scene.get(`/events/${encodeURIComponent(id)}`, { accept: 'application/xml' });
    expect(status, text).toBe(200);
    const { json, ignoreFields } = unwrap(readDocument(utf8(text))).events[0]!;
    const read = readEvent(json, ignoreFields, json.length);
    expect(read.ok ? hashUri(read.value.hash) : read.error, text).toBe(id);
  }
});

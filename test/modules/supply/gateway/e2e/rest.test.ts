import { once } from 'node:events';
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Any, CONTEXT, documentOf, eventsIn, itemOf, made, type Scene, serialsIn, startScene } from './gateway.ts';

let scene: Scene;
beforeAll(async () => {
  scene = await startScene();
  await scene.start();
});
afterAll(() => scene?.close());

const ROLLBACK = { 'GS1-Capture-Error-Behaviour': 'rollback' };
const XML = { 'content-type': 'application/xml' };
const shipped = (serial: number) =>
  made(serial, { action: 'OBSERVE', bizStep: 'shipping', eventTime: '2026-02-01T00:00:00Z' });
const eventsOf = async (serial: number): Promise<Any[]> =>
  eventsIn((await scene.get(`/epcs/${itemOf(serial)}/events`)).json);

it('records the good events of a document, or none if the sender asks for a rollback', async () => {
  for (const bad of [shipped(2), made(3, { action: 'TAKE' })]) {
    const job = await scene.capture(documentOf([made(1), bad]), ROLLBACK);
    expect(job).toMatchObject({
      running: false,
      success: false,
      captureErrorBehaviour: 'rollback',
      errors: [{ position: 2 }],
    });
  }
  expect(await eventsOf(1)).toEqual([]);
  expect((await scene.capture(documentOf([made(1), made(3, { action: 'TAKE' })]))).errors).toMatchObject([
    { position: 2 },
  ]);
  expect(await eventsOf(1)).toHaveLength(1);
  // In the order in which they happened, and again without an error.
  for (const _ of ['first', 'again'])
    expect(await scene.capture(documentOf([shipped(2), made(2)]), ROLLBACK)).toMatchObject({ success: true });
  expect((await eventsOf(2)).map(event => event.bizStep)).toEqual(['shipping', 'commissioning']);
  const long = await scene.call(
    'POST',
    '/capture',
    documentOf(Array.from({ length: 101 }, (_, i) => made(i))),
    ROLLBACK,
  );
  expect(long.json).toMatchObject({ status: 413, detail: expect.stringContaining('proceed') });
});

it('says of an event in a rollback that it is void only if another document has declared that', async () => {
  const declaration = (serial: number) =>
    made(serial, { errorDeclaration: { declarationTime: '2026-03-01T00:00:00Z' } });
  const together = await scene.capture(documentOf([made(901), declaration(901)]), ROLLBACK);
  expect([together.success, together.warnings ?? []]).toEqual([true, []]);
  await scene.capture(documentOf([declaration(902)]));
  const later = await scene.capture(documentOf([made(902)]), ROLLBACK);
  expect(later.warnings).toEqual([expect.stringMatching(/^event 1: recorded: DECLARED_ERROR \(\w.+\)$/)]);
});

it('answers POST /events with the recorded event, or with why it was refused', async () => {
  const post = (event: object) => scene.call('POST', '/events', { '@context': CONTEXT, ...event });
  const { status, json, headers } = await post(made(10));
  expect([status, json['quorate:recordedBy']]).toEqual([201, 'org0']);
  expect(eventsIn((await scene.get(headers.get('location')!)).json)).toMatchObject([{ eventID: json.eventID }]);
  expect((await post(made(10))).headers.get('location')).toBe(headers.get('location'));
  expect((await post(shipped(11))).json).toMatchObject({
    status: 400,
    title: expect.stringContaining('NOT_COMMISSIONED'),
  });
  expect((await post(documentOf([made(12), made(13)]))).status).toBe(400);
});

it('lists the things, places and words that events name, also those that came after the first list', async () => {
  const members = async (name: string) => (await scene.pages(`/${name}?perPage=20`)).flatMap(page => page.member);
  expect(await members('readPoints')).toEqual([]);
  const places = (id: string) => ({ readPoint: { id }, bizLocation: { id: 'https://example.com/hall' } });
  const dock = 'https://id.gs1.org/414/9521001000017/254/7';
  const events = [
    made(20, places('urn:epc:id:sgln:9521001.00001.7')),
    made(21, { ...places(dock), disposition: 'ex:glued' }),
  ];
  expect((await scene.capture(documentOf(events))).errors).toEqual([]);
  expect(await members('readPoints')).toEqual([dock]);
  expect(await members('bizLocations')).toEqual(['https://example.com/hall']);
  expect(await members('dispositions')).toEqual(
    expect.arrayContaining(['active', 'https://example.com/ns/glued', 'unknown']),
  );
  expect(await members('epcs')).toContain('https://id.gs1.org/01/09521001006019/21/21');
  const linked = await scene.get(`/readPoints/${encodeURIComponent(dock)}/events`, {
    'GS1-EPC-Format': 'Always_GS1_Digital_Link',
  });
  expect(eventsIn(linked.json).map(event => event.readPoint.id)).toEqual([dock, dock]);
  expect(eventsIn((await scene.get(`/readPoints/${dock}/events/`)).json)).toHaveLength(2);
  expect((await scene.get(`/readPoints/${dock}%2Fevents`)).status).toBe(404);
  expect((await scene.get('/events', { 'GS1-EPC-Format': 'Always_EPC_URN' })).status).toBe(406);
});

it('pages through a named query with a limit, an order, and a space in a value', async () => {
  await scene.capture(documentOf([30, 31, 32, 33, 34].map(serial => made(serial, { 'ex:line': 'line 1+' }))));
  async function pagesOf(name: string, more: object): Promise<number[][]> {
    const query = { 'EQ_ex:line': ['line 1+'], ...more };
    const { headers } = await scene.call(
      'POST',
      '/queries',
      { name, query },
      { 'GS1-Extensions': 'ex=https://example.com/ns/' },
    );
    return (await scene.pages(`${headers.get('location')}/events?perPage=2`)).map(serialsIn);
  }
  expect(await pagesOf('newest/3', { eventCountLimit: 3 })).toEqual([[34, 33], [32]]);
  expect(await pagesOf('älteste', { orderDirection: 'ASC' })).toEqual([[30, 31], [32, 33], [34]]);
  const misspelled = await scene.call('POST', '/queries', { name: 'x', query: { EQ_bizstep: ['shipping'] } });
  expect(misspelled.json).toMatchObject({ status: 400, detail: expect.stringContaining('EQ_bizStep') });
});

it('answers in XML with events that have the same hashes, or with 406 if XML cannot say the same', async () => {
  const event = made(40, {
    epcList: [itemOf(40)],
    disposition: 'active',
    persistentDisposition: { set: ['completeness_verified'] },
    bizTransactionList: [{ type: 'po', bizTransaction: 'https://example.com/po?a=1&b=2' }],
    sourceList: [{ type: 'owning_party', source: 'urn:epc:id:pgln:9521001.00000' }],
    sensorElementList: [
      {
        sensorMetadata: { time: '2026-01-01T00:00:00Z' },
        sensorReport: [{ type: 'Temperature', value: 4.5, uom: 'CEL', 'ex:probe': 'a' }],
      },
    ],
    ilmd: { 'cbvmda:lotNumber': 'L1' },
    'ex:note': ['<b> & "c"\nd', { 'ex:inner': 7 }],
  });
  expect((await scene.capture(documentOf([event]))).errors).toEqual([]);
  const accept = 'application/xml; charset=utf-8';
  const { text } = await scene.get(`/epcs/${itemOf(40)}/events`, { accept, 'GS1-CBV-XML-Format': 'Always_URN' });
  expect(text).toContain('<bizStep>urn:epcglobal:cbv:bizstep:commissioning</bizStep>');
  const job = await scene.capture(text, XML);
  await expect
    .poll(() => scene.log.find(line => line.captureID === job.captureID)?.events)
    .toMatchObject([{ outcome: 'alreadyRecorded' }]);
  await scene.capture(documentOf([made(41, { 'ex:note': 'bell \u0007' })]));
  const refused = await scene.get(`/epcs/${itemOf(41)}/events`, { accept: 'application/xml' });
  expect([refused.status, refused.headers.get('content-type')]).toEqual([406, 'application/problem+xml']);
});

it('serves a client that offers an upgrade to HTTP/2', async () => {
  const headers = { connection: 'Upgrade', upgrade: 'h2c', 'content-type': 'application/json' };
  const sent = request(`${scene.url()}/capture`, { method: 'POST', headers }).end(
    JSON.stringify(documentOf([made(50)])),
  );
  expect((await once(sent, 'response'))[0].resume().statusCode).toBe(202);
});

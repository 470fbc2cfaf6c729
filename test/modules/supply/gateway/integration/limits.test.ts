import { once } from 'node:events';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Bytes, utf8 } from '../../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import type { Conceal } from '../../../../../modules/supply/capture/disclosures.ts';
import type { CaptureResult } from '../../../../../modules/supply/capture/results.ts';
import { parseDocument } from '../../../../../modules/supply/client/epcis.ts';
import { openAcceptedDocuments } from '../../../../../modules/supply/gateway/accepted-documents.ts';
import { CaptureJobs } from '../../../../../modules/supply/gateway/capture-jobs.ts';
import { captureRoutes } from '../../../../../modules/supply/gateway/capture-routes.ts';
import { startGateway } from '../../../../../modules/supply/gateway/gateway.ts';
import { createPages } from '../../../../../modules/supply/gateway/http/pages.ts';
import type { CaptureJob } from '../../../../../modules/supply/gateway/job-records.ts';
import * as openFiles from '../../../../../server/open-files.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { waitUntil } from '../../../../support/wait-until.ts';

const ITEM = 'urn:epc:id:sgtin:9521001.000601.123456';
const EVENT = {
  type: 'ObjectEvent',
  eventTime: '2026-01-08T09:00:00Z',
  eventTimeZoneOffset: '+00:00',
  action: 'OBSERVE',
  epcList: [ITEM],
  bizStep: 'shipping',
  readPoint: { id: 'urn:epc:id:sgln:9521001.00001.0' },
};
const XML_EVENT = `<ObjectEvent><eventTime>2026-01-08T09:00:00Z</eventTime><eventTimeZoneOffset>+00:00</eventTimeZoneOffset>
  <epcList><epc>${ITEM}</epc></epcList><action>OBSERVE</action></ObjectEvent>`;

const many = <T>(count: number, value: T): T[] => new Array<T>(count).fill(value);
const json = (eventList: readonly object[], more: object = {}): string =>
  JSON.stringify({ type: 'EPCISDocument', ...more, epcisBody: { eventList } });
const xml = (events: string, header = ''): string =>
  `<e:EPCISDocument xmlns:e="urn:epcglobal:epcis:xsd:1" xmlns:s="urn:${'s'.repeat(250)}">${header}
  <EPCISBody><EventList>${events}</EventList></EPCISBody></e:EPCISDocument>`;

/** A gateway whose queue has `freeBytes`, and only notes what is added. */
async function scene({ conceal = null as Conceal | null, freeBytes = Number.POSITIVE_INFINITY } = {}) {
  const added: { document: Bytes; notices: readonly string[] }[] = [];
  let heldBytes = 0;
  const jobs: Partial<CaptureJobs> = {
    overBudget: null,
    reserve(bytes) {
      if (heldBytes + bytes > freeBytes) return false;
      heldBytes += bytes;
      return true;
    },
    release(bytes) {
      heldBytes -= bytes;
    },
    add: async (document, notices = []) => ({ captureID: String(added.push({ document, notices })) }) as CaptureJob,
  };
  const gateway = await startGateway(captureRoutes({ jobs: jobs as CaptureJobs, conceal }, createPages()), { port: 0 });
  onTestFinished(() => gateway.close());
  const post = (text: string, body: string | ReadableStream = text) =>
    fetch(`${gateway.url}/capture`, {
      method: 'POST',
      body,
      duplex: 'half',
      headers: { 'content-type': text.startsWith('<') ? 'application/xml' : 'application/json' },
    });
  const open = () => connect(Number(new URL(gateway.url).port), '127.0.0.1').on('error', () => {});
  return { post, open, added };
}

const headOf = (length: number, more = ''): string =>
  `POST /capture HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${length}\r\n${more}\r\n`;

it('reserves space for what has arrived of a document, not for what may follow', async () => {
  const { post, open } = await scene({ freeBytes: 2_000_000 });
  const silent = open();
  silent.write(`${headOf(2_000_000, 'Expect: 100-continue\r\n')}{`);
  await once(silent, 'data');
  const text = json(many(2_000, EVENT));
  expect((await post(text, new Blob([text]).stream())).status).toBe(202);
});

it('leaves half of its file descriptors to documents and nodes', async () => {
  const limit = vi.spyOn(openFiles, 'openFilesLimit').mockReturnValue(6);
  onTestFinished(() => limit.mockRestore());
  const { open } = await scene();
  const areServed = [];
  for (let i = 0; i < 4; i++) {
    const socket = open();
    socket.write(headOf(2, 'Expect: 100-continue\r\n'));
    await new Promise(resolve => socket.once('data', resolve).once('close', resolve));
    areServed.push(socket.bytesRead > 0);
  }
  expect(areServed).toEqual([true, true, true, false]);
});

it('lets a sender finish a document for which there is no space, so that it gets the answer', async () => {
  const socket = (await scene({ freeBytes: 1_000_000 })).open();
  const error = await new Promise(resolve => socket.write(headOf(30_000_000) + ' '.repeat(30_000_000), resolve));
  expect(error).toBeFalsy();
  expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 503/);
});

it('refuses pipelined requests after it has answered the first', async () => {
  const { open, added } = await scene();
  const [socket, text] = [open(), json([EVENT])];
  socket.write((headOf(text.length) + text).repeat(5));
  expect((await readText(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['202', '503']);
  expect(added).toHaveLength(1);
});

it.each([
  ['/capture', 400],
  ['/capture/%', 400],
  ['/nothing', 404],
])('refuses a WebSocket at %s with a problem, and closes the connection', async (path, status) => {
  const socket = (await scene()).open();
  socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
  expect(await readText(socket)).toMatch(new RegExp(`^HTTP/1.1 ${status}.*epcisException`, 's'));
});

it('answers a sender that has closed its side of the connection', async () => {
  const { open } = await scene({ conceal: document => sleep(50, { document, notices: [] }) });
  const text = json([EVENT]);
  expect(await readText(open().end(headOf(text.length) + text))).toMatch(/^HTTP\/1.1 202/);
});

it('tells a sender to try again if the disk is full', async () => {
  const { post } = await scene({ conceal: () => Promise.reject(Object.assign(new Error('full'), { code: 'ENOSPC' })) });
  const { status, headers } = await post(json([EVENT]));
  expect([status, headers.get('retry-after')]).toEqual([503, '30']);
});

it.each<[string, () => string]>([
  ['millions of objects', () => `[${'{},'.repeat(2_000_000)}{}]`],
  ['millions of escapes', () => json([{ ...EVENT, 'a:b': '\n'.repeat(5_000_000) }])],
  ['too many events', () => json(many(100_001, {}))],
  ['many ignored fields for many events', () => json(many(5_100, {}), { ignoreFields: many(5_100, '') })],
  [
    'a long field that each part of an event would repeat',
    () => json([{ ...EVENT, 'a:b': 'x'.repeat(100_000), epcList: many(200_000, '') }]),
  ],
  ['millions of XML elements', () => xml('<a/>'.repeat(2_200_000))],
  ['millions of line ends in XML', () => xml('\r'.repeat(9_000_000))],
  [
    'a long namespace in many values',
    () => xml(`<ObjectEvent><epcList>${'<epc>s:</epc>'.repeat(220_000)}</epcList></ObjectEvent>`),
  ],
])('refuses a document with %s, and says what to do', async (_, documentOf) => {
  const { post, added } = await scene();
  const answer = await post(documentOf());
  expect([answer.status, added.length]).toEqual([413, 0]);
  expect(await answer.json()).toMatchObject({
    type: 'epcisException:CaptureLimitExceededException',
    detail: expect.stringMatching(/^divide /),
  });
});

it('accepts tens of thousands of ordinary events, also in chunks', async () => {
  const { post, added } = await scene();
  const text = json(many(30_000, EVENT));
  const answer = await post(text, new Blob([text]).stream());
  expect([answer.status, answer.headers.get('gs1-epcis-capture-limit')]).toEqual([202, '100000']);
  expect(Buffer.from(text).equals(added[0]!.document)).toBe(true);
  expect((await post(xml(XML_EVENT.repeat(20_000)))).status).toBe(202);
});

it('counts what events inherit if they are to be concealed', async () => {
  const { post } = await scene({ conceal: async document => ({ document, notices: [] }) });
  expect((await post(json(many(2_000, EVENT), { '@context': many(1_000, {}) }))).status).toBe(413);
});

it('reserves space for what a document gains by its conversion', async () => {
  const { post } = await scene({ freeBytes: 100_000 });
  const answer = await post(xml(`<ObjectEvent><epcList>${'<epc>s:</epc>'.repeat(1_000)}</epcList></ObjectEvent>`));
  expect(answer.status).toBe(503);
});

it('refuses a long prefix, which the conversion would repeat', async () => {
  const { post } = await scene();
  const prefix = 'p'.repeat(257);
  const answer = await post(xml(`<ObjectEvent><${prefix}:a xmlns:${prefix}="urn:p"/></ObjectEvent>`));
  expect(await answer.json()).toMatchObject({ status: 400, title: expect.stringMatching(/^a prefix of more than/) });
});

it('keeps only the beginning of a long notice', async () => {
  const { post, added } = await scene();
  await post(xml(XML_EVENT, '<s:skipped/>'.repeat(10_000)));
  expect(added[0]!.notices.map(({ length }) => length)).toEqual([1_001]);
});

it('does not read short documents together whose events are long', async () => {
  const documents = openAcceptedDocuments(temporaryDirectory());
  const inflated = utf8(json(many(500, {}), { '@context': 'x'.repeat(10_000) }));
  const left = await Promise.all(many(3, inflated).map(each => documents.add(each)));
  const none = { events: [], notices: [], firstUnrecorded: [] } as unknown as CaptureResult;
  const together: number[] = [];
  let ended = 0;
  const jobs = new CaptureJobs({
    documents: { ...documents, left },
    parse: async document => unwrap(parseDocument(document)),
    async capture(read) {
      together.push(read.length);
      return read.map(() => none);
    },
    statesOf: async () => [],
    onResult: () => ended++,
    onDelay() {},
  });
  onTestFinished(async () => void (await jobs.stop()));
  await waitUntil(() => ended === 3);
  expect(together).toEqual([1, 1, 1]);
});

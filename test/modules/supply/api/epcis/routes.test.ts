import { expect, it, vi } from 'vitest';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { splitDocument } from '../../../../../modules/supply/client/epcis-document.ts';
import { hashUri } from '../../../../../modules/supply/rules/epcis/event-hash.ts';
import { alice, bob, clerk, transaction } from '../../../../unit/ledger/fixtures.ts';
import { unlimited } from '../../../../unit/node/rpc/context.ts';
import { declared, inspect } from '../../rules/event-builders.ts';
import { at, EXAMPLE_CONTEXT, read } from '../../rules/harness.ts';
import { FOREIGN } from '../../rules/ids.ts';
import { captureOf } from '../../rules/stored-events.ts';
import { type Event, repository } from './repository.ts';

const idOf = (event: Uint8Array): string => hashUri(read(event).hash);

const ITEM = FOREIGN(2018);

it('returns a document that can be captured again, with the hash of each event as its id', async () => {
  const { ledger, get } = await repository();
  const bytes = inspect(1, [ITEM], { 'example:weight': 12.5, recordTime: at(2) });
  const mistake = declared(bytes);
  expect(await ledger.capture([bytes, bytes, mistake])).toEqual(['ok', 'ok', 'ok']);
  const { headers, json, body } = await get('/epcis/events');
  expect(headers).toMatchObject({ 'gs1-epcis-version': '2.0.0', 'gs1-epc-format': 'Never_Translates' });
  expect(headers['quorate-recorded-since']).toBe(new Date(ledger.reader.header(0)!.header.time).toISOString());
  expect(headers.link).toBeUndefined();
  expect(json).toMatchObject({
    type: 'EPCISQueryDocument',
    schemaVersion: '2.0',
    creationDate: '2026-01-31T12:00:03.000Z',
  });
  const document = splitDocument(utf8(body));
  const events = document.ok ? document.value.events.map(each => read(each.json, each.ignoreFields)) : [];
  // The event that was captured twice appears once. The declaration is a separate event with the same id.
  expect(events.map(each => [each.hash, each.declaration !== null])).toEqual([
    [read(bytes).hash, true],
    [read(bytes).hash, false],
  ]);
  expect(events.map(each => each.alias)).toEqual(new Array(2).fill(idOf(bytes)));
  const times = json.epcisBody.queryResults.resultsBody.eventList.map((each: Event) => each.recordTime);
  expect(times).toEqual(['2026-01-31T12:00:03.000Z', '2026-01-31T12:00:01.000Z']);
});

it('names the fields that the hash of an event leaves out, so that it keeps its id elsewhere', async () => {
  const { ledger, get } = await repository();
  const [plain, partly] = [1, 2].map(hour => inspect(hour, [ITEM], { 'example:weight': 12.5, 'example:note': 'x' }));
  const ignoreFields = ['example:note'];
  const hashes = [read(partly!, ignoreFields).hash, read(plain!).hash];
  const validUntil = ledger.state().header.time + 60_000;
  const captures = captureOf(plain!, { json: partly!, ignoreFields });
  expect(await ledger.record([transaction(alice, captures, { validUntil })])).toEqual(['ok']);
  const document = splitDocument(utf8((await get('/epcis/events')).body));
  const events = document.ok ? document.value.events : [];
  expect(events.map(each => read(each.json, each.ignoreFields).hash)).toEqual(hashes);
});

it('adds who recorded an event and whether it is void, which captured events cannot forge', async () => {
  const { ledger, queryEvents } = await repository();
  const [right, wrong, later] = [1, 2, 3].map(hour => inspect(hour, [ITEM], { eventID: `urn:uuid:${hour}` }));
  await ledger.capture([right!, wrong!, declared(wrong!)]);
  // Another member uses the id of somebody else's event for its own, and adds fields in the ledger's namespace.
  const context = [...EXAMPLE_CONTEXT, { x: 'urn:quorate:', quorate: 'https://other.example/' }];
  const forgedFields = { 'x:epcis:recordedBy': 'org0', 'quorate:void': 'yes', 'urn:quorate:epcis:void': true };
  const forged = inspect(4, [FOREIGN(1)], { '@context': context, eventID: idOf(right!), ...forgedFields });
  expect(await ledger.capture([forged, declared(forged), declared(later!)], clerk)).toEqual(['ok', 'ok', 'ok']);
  await ledger.capture([later!]);
  const facts = ({ eventID, errorDeclaration, '@context': _, ...event }: Event) => [
    eventID,
    errorDeclaration?.reason ?? event['quorate:void'],
    event['quorate:recordedBy'],
    event['quorate:clientEventID'],
  ];
  const found = await queryEvents('');
  expect(found.map(facts)).toEqual([
    [idOf(later!), false, 'org0', 'urn:uuid:3'],
    [idOf(forged), 'incorrect_data', 'org2', idOf(right!)],
    [idOf(forged), true, 'org2', idOf(right!)],
    [idOf(wrong!), 'incorrect_data', 'org0', 'urn:uuid:2'],
    [idOf(wrong!), true, 'org0', 'urn:uuid:2'],
    [idOf(right!), false, 'org0', 'urn:uuid:1'],
  ]);
  expect(JSON.stringify(found)).not.toMatch(/x:epcis:|"urn:quorate:epcis:void"/);
  expect((await queryEvents(`EQ_eventID=${encodeURIComponent(idOf(right!))}`)).map(facts)).toEqual([facts(found[5])]);
});

it('links to the next page, and filters by record time', async () => {
  const { ledger, get, queryEvents } = await repository();
  await ledger.capture([1, 2, 3, 4, 5].map(hour => inspect(hour, [ITEM])));
  const times: string[] = [];
  for (let url: string | undefined = '/epcis/events?EQ_bizStep=inspecting&perPage=2'; url !== undefined;) {
    const { headers, json } = await get(url);
    times.push(...json.epcisBody.queryResults.resultsBody.eventList.map((each: Event) => each.eventTime));
    url = /^<(.+)>; rel="next"$/.exec(String(headers.link))?.[1];
  }
  expect(times).toEqual([5, 4, 3, 2, 1].map(at));
  const recorded = await queryEvents('GE_recordTime=2026-01-31T12:00:02Z&LT_recordTime=2026-01-31T12:00:04Z');
  expect(recorded.map(each => each.eventTime)).toEqual([at(3), at(2)]);
});

it('finds assets, documents and coupons by their class', async () => {
  const { ledger, queryEvents } = await repository();
  const classes = ['grai:0614141.77777', 'gdti:0614141.06012', 'sgcn:0614141.68907'];
  await ledger.capture(
    classes.flatMap((each, i) => [1, 2].map(nr => inspect(10 * i + nr, [`urn:epc:id:${each}.${nr}`]))),
  );
  for (const [i, each] of classes.entries()) {
    const times = async (query: string) => (await queryEvents(query)).map(event => event.eventTime);
    expect(await times(`MATCH_epc=urn:epc:idpat:${each}.*`)).toEqual([at(10 * i + 2), at(10 * i + 1)]);
    expect(await times(`MATCH_epc=urn:epc:id:${each}.1`)).toEqual([at(10 * i + 1)]);
  }
});

it('finds all ids of a company', async () => {
  const { ledger, queryEvents } = await repository();
  const lot = { quantityList: [{ epcClass: 'urn:epc:class:lgtin:0614141.107346.L', quantity: 1 }] };
  await ledger.capture([
    inspect(1, ['urn:epc:id:sgtin:0614141.107346.1']),
    inspect(2, ['urn:epc:id:sgtin:0614141.907346.1', 'urn:epc:id:sgtin:0614142.107346.1']),
    inspect(3, ['urn:epc:id:sgtin:0614142.107346.1']),
    inspect(4, ['urn:epc:id:grai:0614141.77777.1']),
    inspect(5, ['urn:epc:id:sscc:0614141.1234567890']),
    inspect(6, [], lot),
  ]);
  for (const [query, hours] of [
    ['MATCH_epc=urn:epc:idpat:sgtin:0614141.*.*', [2, 1]],
    ['MATCH_anyEPC=urn:epc:idpat:sgtin:0614142.*.*|urn:epc:idpat:grai:0614141.*.*', [4, 3, 2]],
    ['MATCH_epc=urn:epc:idpat:sscc:0614141.*', [5]],
    ['MATCH_epcClass=urn:epc:idpat:sgtin:0614141.*.*', [6]],
    ['MATCH_anyEPCClass=urn:epc:idpat:sgtin:0614141.107346.*', [6]],
    ['MATCH_anyEPCClass=urn:epc:idpat:sgtin:0614141.107347.*', []],
    ['MATCH_parentID=urn:epc:idpat:sgtin:0614141.*.*', []],
    ['MATCH_epc=urn:epc:idpat:sgtin:0614141.*.*&EQ_bizStep=shipping', []],
  ] as const)
    expect(
      (await queryEvents(query)).map(event => event.eventTime),
      query,
    ).toEqual(hours.map(at));
});

it('finds an event and its error declaration by each of its ids', async () => {
  const { ledger, queryEvents } = await repository();
  const right = inspect(2, [ITEM], { eventID: 'urn:uuid:2' });
  const wrong = inspect(1, [ITEM], { eventID: 'urn:uuid:1' });
  const others = [3, 4, 5].map(hour => inspect(hour, [ITEM], { eventID: `urn:uuid:3${hour}` }));
  const mistake = declared(wrong, { correctiveEventIDs: ['urn:uuid:2'] });
  await ledger.capture([wrong, ...others, [right, inspect(6, [ITEM])], mistake]);
  const times = async (query: string) => (await queryEvents(query)).map(event => event.eventTime);
  const hash = read(wrong).hash;
  for (const name of ['urn:uuid:1', hash, `ni:///sha-256;${hash}?ver=CBV2.0`, `ni:///sha-256;${hash}`]) {
    const found = await queryEvents(`EQ_eventID=${encodeURIComponent(name)}`);
    expect(found.map(event => event.errorDeclaration?.correctiveEventIDs)).toEqual([['urn:uuid:2'], undefined]);
    expect(found.map(event => event.eventTime)).toEqual([at(1), at(1)]);
  }
  expect(await times('EQ_eventID=urn:uuid:2')).toEqual([at(2)]);
  expect(await times(`EQ_eventID=urn:uuid:2|urn:uuid:33|urn:uuid:34|urn:uuid:35&LT_eventTime=${at(5)}`)).toEqual([
    at(2),
    at(4),
    at(3),
  ]);
  expect(await times('EQ_eventID=urn:uuid:2&EQ_bizStep=shipping')).toEqual([]);
  expect(await times('EQ_eventID=urn:uuid:4')).toEqual([]);
});

it('shows a declaration once, as that of the administrator who repeated it', async () => {
  const { ledger, queryEvents } = await repository();
  const wrong = inspect(1, [ITEM]);
  await ledger.capture([wrong, declared(wrong)], clerk);
  await ledger.capture([declared(wrong)]);
  for (const query of ['EXISTS_errorDeclaration=true', `EXISTS_errorDeclaration=true&EQ_eventID=${read(wrong).hash}`])
    expect((await queryEvents(query)).map(event => event['quorate:recordedBy'])).toEqual(['org0']);
});

it('respects eventCountLimit and maxEventCount', async () => {
  const { ledger, get } = await repository();
  await ledger.capture([1, 2, 3, 4, 5].map(hour => inspect(hour, [ITEM])));
  /** Returns the number of events on each page; for an error, its type. */
  async function pages(query: string): Promise<unknown[]> {
    const counts: unknown[] = [];
    for (let url: string | undefined = `/epcis/events?${query}`; url !== undefined;) {
      const { headers, json } = await get(url);
      counts.push(json.epcisBody?.queryResults.resultsBody.eventList.length ?? json.type);
      url = /^<(.+)>; rel="next"$/.exec(String(headers.link))?.[1];
    }
    return counts;
  }
  expect(await pages('eventCountLimit=3')).toEqual([3]);
  expect(await pages('eventCountLimit=3&perPage=2')).toEqual([2, 1]);
  expect((await pages('eventCountLimit=9')).slice(0, 1)).toEqual([5]);
  expect(await pages('maxEventCount=4')).toEqual(['epcisException:QueryTooLargeException']);
  expect(await pages('maxEventCount=4&perPage=3')).toEqual([3, 'epcisException:QueryTooLargeException']);
  expect((await pages('maxEventCount=5')).slice(0, 1)).toEqual([5]);
});

it('sorts events if all of them fit on one page', async () => {
  const { ledger, queryEvents, get } = await repository();
  await ledger.capture([2, 5, 1, 4, 3].map(hour => inspect(hour, [ITEM])));
  for (const [query, hours] of [
    ['orderBy=eventTime', [5, 4, 3, 2, 1]],
    ['orderBy=eventTime&orderDirection=ASC&perPage=2', [1, 2, 3, 4, 5]],
    ['orderBy=eventTime&eventCountLimit=1', [5]],
    ['orderDirection=ASC', [2, 5, 1, 4, 3]],
  ] as const) {
    const { headers, json } = await get(`/epcis/events?${query}`);
    const times = json.epcisBody.queryResults.resultsBody.eventList.map((each: Event) => each.eventTime);
    expect([times, headers.link], query).toEqual([hours.map(at), undefined]);
  }
  await ledger.capture([Array.from({ length: 500 }, (_, i) => inspect(10 + i, [ITEM]))]);
  const tooMany = await get('/epcis/events?orderBy=eventTime');
  expect(tooMany.json).toMatchObject({ status: 413, type: 'epcisException:QueryTooLargeException' });
  expect(await queryEvents(`orderBy=eventTime&GE_eventTime=${at(10)}`)).toHaveLength(500);
});

it('writes only the sorted events that are wanted, and for which there is room', async () => {
  let room = 0;
  function tryReserve(bytes: number): boolean {
    room -= bytes;
    return room >= 0;
  }
  const { ledger, get } = await repository({ ...unlimited, tryReserve });
  // Each of these characters is written as six.
  const note = { 'example:note': '\x7f'.repeat(60_000) };
  await ledger.capture(Array.from({ length: 50 }, (_, i) => inspect(i + 1, [ITEM], note)));
  // The state is asked twice for each event that is written.
  const read = vi.spyOn(ledger.supply, 'get');
  for (const [limit, megabytes, status, written] of [
    [2, 4, 200, 2],
    [50, 1, 503, 0],
    [50, 4, 503, 12],
    [50, 99, 413, 47],
  ] as const) {
    room = megabytes * 1_000_000;
    read.mockClear();
    const answer = await get(`/epcis/events?orderDirection=ASC&eventCountLimit=${limit}`);
    expect([answer.status, read.mock.calls.length]).toEqual([status, 2 * written]);
  }
});

it('does not count declarations without effect towards the limit of sorted events', async () => {
  const { ledger, queryEvents } = await repository();
  await ledger.capture([declared(inspect(2, [ITEM]))], bob);
  await ledger.capture([
    declared(inspect(2, [ITEM]), { reason: 'did_not_occur' }),
    inspect(1, [ITEM]),
    inspect(2, [ITEM]),
  ]);
  expect((await queryEvents('orderBy=eventTime&eventCountLimit=3')).map(each => each.eventTime)).toEqual([
    at(2),
    at(2),
    at(1),
  ]);
});

it('finds events by the paths for things, places, steps, types and ids', async () => {
  const { ledger, get } = await repository();
  const lot = 'urn:epc:class:lgtin:0614141.107346.L';
  const door = { readPoint: { id: 'urn:epc:id:sgln:0614141.00777.7' } };
  const first = inspect(1, [ITEM], { ...door, eventID: 'urn:uuid:1' });
  await ledger.capture([first, inspect(2, [], { bizStep: 'storing', quantityList: [{ epcClass: lot, quantity: 1 }] })]);
  const times = async (path: string) => {
    const { json, status } = await get(`/epcis/${path}`);
    return json.epcisBody?.queryResults.resultsBody.eventList.map((each: Event) => each.eventTime) ?? status;
  };
  const digitalLink = 'https://example.com/01/10614141073464/10/L';
  for (const [path, hours] of [
    [`epcs/${ITEM}/events`, [1]],
    [`epcs/${lot}/events`, [2]],
    [`epcs/${encodeURIComponent(digitalLink)}/events?EQ_bizStep=storing`, [2]],
    [`epcs/${digitalLink}/events`, [2]],
    ['bizSteps/storing/events', [2]],
    ['bizSteps/storing/events?EQ_bizStep=inspecting', []],
    ['eventTypes/ObjectEvent/events', [2, 1]],
    ['readPoints/urn:epc:id:sgln:0614141.00777.7/events', [1]],
    ['readPoints/urn:epc:id:sgln:0614141.00777.0/events', []],
    ['events?WD_readPoint=urn:epc:id:sgln:0614141.00777.0', [1]],
    ['events?WD_bizLocation=urn:epc:id:sgln:0614141.00777.0', []],
    ['events/urn:uuid:1', [1]],
    [`events/${idOf(first)}`, [1]],
    [`events/${encodeURIComponent(idOf(first))}`, [1]],
  ] as const)
    expect(await times(path), path).toEqual(hours.map(at));
  const { headers } = await get('/epcis/eventTypes/ObjectEvent/events?perPage=1');
  expect(headers.link).toMatch(/^<\/epcis\/eventTypes\/ObjectEvent\/events\?perPage=1&nextPageToken=/);
  expect((await get('/epcis')).json).toMatchObject({ type: 'Collection', member: expect.arrayContaining(['epcs']) });
  expect((await get('/epcis/eventTypes')).json.member).toContain('TransformationEvent');
  expect((await get('/epcis/bizSteps/shipping')).json.member).toEqual(['events']);
});

it('lists ids, and orders the events of one block as they were recorded', async () => {
  const { ledger, get, queryEvents } = await repository();
  const items = [1, 2, 3].map(serial => `https://id.gs1.org/01/10614141073464/21/${serial}`);
  await ledger.capture(items.map((item, i) => inspect(i + 1, [item])));
  const first = await get('/epcis/epcs?perPage=2');
  const second = await get(/<(.*)>/.exec(String(first.headers.link))![1]!);
  expect([first.json.member, second.json.member, second.headers.link]).toEqual([
    items.slice(0, 2),
    [items[2]],
    undefined,
  ]);
  expect((await queryEvents('orderDirection=ASC')).flatMap(event => event.epcList)).toEqual(items);
});

it('writes a space in the link to the next page so that it is read as one', async () => {
  const { ledger, get } = await repository();
  await ledger.capture([1, 2].map(hour => inspect(hour, [ITEM], { 'gs1:name': 'a b' })));
  expect((await get('/epcis/events?perPage=1&EQ_gs1:name=a%20b')).headers.link).toContain('=a%20b&');
});

it.each(['queries', 'readPoints', 'events/urn:uuid:9', 'eventTypes/events', 'x/y/z'])(
  'returns NoSuchResourceException for /epcis/%s',
  async path => {
    const { get } = await repository();
    const { headers, json } = await get(`/epcis/${path}`);
    expect(headers['content-type']).toMatch(/^application\/problem\+json/);
    expect(json).toMatchObject({ status: 404, type: 'epcisException:NoSuchResourceException' });
  },
);

it.each(['GET', 'POST'] as const)('says what to use instead of named queries at %s /epcis/queries', async method => {
  const { app } = await repository();
  for (const url of ['/epcis/queries', '/epcis/queries/mine/subscriptions']) {
    const { statusCode, body } = await app.inject({ method, url });
    expect([statusCode, JSON.parse(body).detail]).toEqual([404, expect.stringContaining('GET /epcis/events')]);
  }
});

it.each(['/epcis/capture', '/epcis/events'])('explains how to capture events at POST %s', async url => {
  const { app } = await repository();
  const { statusCode, body } = await app.inject({ method: 'POST', url, payload: { type: 'EPCISDocument' } });
  expect(statusCode).toBe(404);
  expect(JSON.parse(body)).toMatchObject({
    type: 'epcisException:NoSuchResourceException',
    detail: expect.stringContaining('quorate supply capture'),
  });
});

it('finds an order by its number, even with a slash or a space', async () => {
  const { ledger, queryEvents } = await repository();
  const numbers = ['2026/0815', 'PO 7'];
  const ordered = (number: string) => ({
    bizTransactionList: [
      { type: 'po', bizTransaction: `urn:epcglobal:cbv:bt:9521005000013:${encodeURIComponent(number)}` },
    ],
  });
  await ledger.capture(numbers.map((number, i) => inspect(i + 1, [ITEM], ordered(number))));
  for (const [i, number] of numbers.entries()) {
    const found = await queryEvents(`EQ_bizTransaction_po=${encodeURIComponent(number)}`);
    expect(found.map(each => each.eventTime)).toEqual([at(i + 1)]);
  }
});

/**
 * One test for each operation in the standard's openapi.json. Requests are built from its parameters and examples, and
 * answers are checked against its statuses, headers, media types and schemas.
 */
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import formats from 'ajv-formats';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import WebSocket from 'ws';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { parseXml } from '../../../../../modules/supply/capture/documents/xml.ts';
import { SHARED_FOLDER, VECTORS } from '../../../../support/shared-vectors.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { type Any, eventsIn, type Scene, startReceiver, startScene } from './gateway.ts';

const FILE = join(SHARED_FOLDER, 'epcis/rest/openapi.json');
const api: Any = existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : null;

/** Where the file contradicts itself, so that no answer fits both its schema and its example. The examples decide. */
function correctErrata({ components, paths }: Any): void {
  // Every job matches both alternatives.
  const [, errors] = components.schemas.CaptureJob.allOf;
  Object.assign(errors, { anyOf: errors.oneOf, oneOf: undefined });
  // The schema is that of the list of all queries.
  const query = paths['/queries/{queryName}'].get.responses[200].content['application/json'];
  query.schema = query.schema.items;
  // Its status is given as 406.
  for (const { schema } of Object.values<Any>(components.responses['409ResourceAlreadyExistsException'].content))
    schema.allOf[0].properties.status.enum = [409];
}

const resolved = (node: Any): Any =>
  node?.$ref === undefined
    ? node
    : resolved(
        node.$ref
          .split('/')
          .slice(1)
          .reduce((at: Any, name: string) => at[name], api),
      );

const operations = Object.entries<Any>(api?.paths ?? {}).flatMap(([path, item]) =>
  ['options', 'get', 'post', 'delete']
    .filter(method => method in item)
    .map(method => ({
      method: method.toUpperCase(),
      path,
      ...item[method],
      parameters: [...(item.parameters ?? []), ...(item[method].parameters ?? [])].map(resolved),
    })),
);

describe('the REST interface of EPCIS 2.0', VECTORS, () => {
  // The patterns of schedules are in the syntax of another language.
  const regExp = Object.assign((pattern: string) => new RegExp(pattern.includes('\\g<') ? '' : pattern), { code: '' });
  const ajv = formats.default(new Ajv({ strict: false, validateSchema: false, code: { regExp } }));
  let scene: Scene;
  let receiver: Awaited<ReturnType<typeof startReceiver>>;
  let captureID: string;
  let count = 0;

  function expectValid(schema: Any, value: unknown, what: string): void {
    const validate = ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/components', '"api#/components')));
    expect(validate(value) ? null : ajv.errorsText(validate.errors), `${what}: ${JSON.stringify(value)}`).toBeNull();
  }

  const exampleOf = (path: string): Any => api.paths[path].post.requestBody.content['application/json'].example;
  const newQuery = () => ({ ...api.components.schemas.QueryDefinition.example, name: `query ${count++}` });
  const newSubscription = () => ({
    ...api.components.schemas.AbstractQuerySubscription.example,
    dest: receiver.dest,
    stream: true,
  });

  beforeAll(async () => {
    correctErrata(api);
    ajv.addSchema({ components: api.components }, 'api');
    [scene, receiver] = await Promise.all([startScene(), startReceiver()]);
    await scene.start('--webhook-hosts', receiver.host);
    const job = await scene.capture(exampleOf('/capture'));
    expect(job.errors).toEqual([]);
    captureID = job.captureID;
  });
  afterAll(async () => {
    receiver?.close();
    await scene?.close();
  });

  /** The value of a parameter in a path: the example of the file, or a resource that is created for it. */
  async function pathValue({ name, example }: Any, path: string): Promise<string> {
    if (name === 'captureID') return captureID;
    // The id in the example is not the hash of its event, which is the id on the ledger.
    if (name === 'eventID') return eventsIn((await scene.get('/events')).json)[0].eventID;
    if (name === 'queryName') return (await scene.call('POST', '/queries', newQuery())).json.name;
    if (name === 'subscriptionID')
      return (await scene.call('POST', path.replace(/\/[^/]+$/, ''), newSubscription())).json.subscriptionID;
    if (name === 'token') return (await scene.get('/events?perPage=1')).next!.split('nextPageToken=')[1]!;
    return example;
  }

  async function pathOf(operation: Any): Promise<string> {
    let { path } = operation;
    for (const parameter of operation.parameters.filter((each: Any) => each.in === 'path'))
      path = path.replace(`{${parameter.name}}`, encodeURIComponent(await pathValue(parameter, path)));
    return path;
  }

  function bodyOf({ method, path }: Any): object | undefined {
    if (method !== 'POST') return undefined;
    if (path === '/capture') return exampleOf(path);
    if (path === '/events') return { ...exampleOf(path), eventID: undefined, bizStep: 'inspecting' };
    return path === '/queries' ? newQuery() : newSubscription();
  }

  /** A value for a parameter of a query: its example, or one that its schema allows. */
  function sampleOf({ name, example, schema }: Any): string {
    const { type, items, enum: words, format } = resolved(schema);
    if (name === 'orderBy') return 'eventTime';
    if (example !== undefined || words !== undefined) return example ?? words[0];
    if (type === 'array') return sampleOf({ name, schema: items });
    if (name === 'EQ_errorReason') return 'incorrect_data';
    if (format === 'uri' || name === 'EQ_transformationID') return 'urn:epc:id:sgtin:0614141.107346.2018';
    return { number: '1', integer: '100', boolean: 'true' }[type as string] ?? 'AB';
  }

  function expectDeclared(operation: Any, answer: Awaited<ReturnType<Scene['call']>>, status: number): void {
    expect(answer.status, answer.text).toBe(status);
    const { headers = {}, content = {} } = resolved(
      operation.responses[status] ?? expect.fail(`${status} is not declared`),
    );
    for (const [name, header] of Object.entries<Any>(headers)) {
      const value = answer.headers.get(name);
      if (/^(?:Link|GS1-Next-Page-Token-Expires)$/.test(name) && answer.next === undefined) continue;
      expect(value, name).not.toBeNull();
      const schema = resolved(resolved(header).schema);
      if (name === 'Allow') expect(value!.split(', ').sort()).toEqual(schema.default.split(', ').sort());
      else if (name === 'Link' || name === 'Location')
        expectValid(schema, new URL(answer.next ?? value!, scene.url()).href, name);
      else if (schema.type === 'object') expect(value).toMatch(/^\w+=\S+$/);
      else expectValid(schema, schema.type === 'integer' ? Number(value) : value, name);
    }
    if (Object.keys(content).length === 0) return;
    const type = answer.headers.get('content-type')!.split(';')[0]!;
    expect(Object.keys(content)).toContain(type);
    if (type.endsWith('json')) expectValid(content[type].schema, answer.json, 'the body');
    else {
      const { name, namespace } = parseXml(utf8(answer.text));
      const { xml } = resolved(content[type].schema);
      if (xml !== undefined) expect({ name, namespace }).toEqual({ name: xml.name, namespace: xml.namespace });
    }
  }

  async function expectReads(operation: Any, path: string): Promise<void> {
    const { parameters, responses } = operation;
    const hasXml = 'application/xml' in resolved(responses[200]).content;
    expectDeclared(operation, await scene.get(path, { accept: 'application/xml' }), hasXml ? 200 : 406);
    expectDeclared(operation, await scene.get(path, { accept: 'text/csv' }), 406);
    const { json } = await scene.get(path);
    const itemsIn = (page: Any): Any[] => (page.epcisBody ? eventsIn(page) : (page.member ?? page));
    if (path.includes('/events')) expect(itemsIn(json)).not.toEqual([]);
    if (!parameters.some(({ name }: Any) => name === 'perPage')) return;
    expectDeclared(operation, await scene.get(`${path}?perPage=1`), 200);
    const [single, whole] = [await scene.pages(`${path}?perPage=1`), await scene.get(`${path}?perPage=500`)];
    const keyOf = (item: Any) => item.eventID ?? item.captureID ?? item;
    expect(single.every(page => itemsIn(page).length <= 1)).toBe(true);
    expect(single.flatMap(itemsIn).map(keyOf)).toEqual(itemsIn(whole.json).map(keyOf));
    // Those of a named query are for its WebSocket.
    if (101 in responses) return;
    for (const parameter of parameters.filter((each: Any) => each.in === 'query' && !/Page/.test(each.name))) {
      const { status, text } = await scene.get(`${path}?${parameter.name}=${encodeURIComponent(sampleOf(parameter))}`);
      expect(status, `${parameter.name}: ${text}`).toBe(200);
    }
  }

  async function expectStream(path: string): Promise<void> {
    const socket = new WebSocket(`${scene.url()}${path}?stream=true&initialRecordTime=2020-04-04T20:33:31.116-06:00`);
    const [[response], [message]] = await Promise.all([once(socket, 'upgrade'), once(socket, 'message')]);
    socket.close();
    expectValid(
      api.components.schemas['GS1-Query-Min-Record-Time'],
      response.headers['gs1-query-min-record-time'],
      'time',
    );
    expectValid(api.components.schemas.epcisQueryDocument, JSON.parse(message), 'a message');
  }

  async function expectCallback({ callbacks }: Any, path: string): Promise<void> {
    const body = { ...newSubscription(), initialRecordTime: '2020-01-01T00:00:00Z' };
    const { subscriptionID } = (await scene.call('POST', path, body)).json;
    const request = () => receiver.received.find(({ text }) => text.includes(subscriptionID));
    await eventually('the webhook is called', () => request() !== undefined);
    const [{ post }] = Object.values<Any>(callbacks.querySubscriptionResults);
    expectValid(post.requestBody.content['application/json'].schema, request()!.json, 'the callback');
    for (const { name } of post.parameters.map(resolved)) expect(request()!.headers).toHaveProperty(name.toLowerCase());
  }

  it('has 63 operations', () => expect(operations).toHaveLength(63));

  it.each(operations.map(operation => [operation.method, operation.path, operation]))(
    '%s %s',
    async (method, template, operation) => {
      const { responses } = operation;
      const [path, body] = [await pathOf(operation), bodyOf(operation)];
      const send = (headers = {}, to = path, content: object | string | undefined = body) =>
        scene.call(method, to, content, headers);
      const versions = operation.parameters.filter(({ name }: Any) => /^GS1-(EPCIS|CBV)-(Min|Max|Version)$/.test(name));
      const headers = Object.fromEntries(
        versions.map(({ name, schema }: Any) => [name, resolved(schema).allOf[0].example]),
      );
      const success = Number(Object.keys(responses).find(status => status.startsWith('2')));
      const answer = await send(headers);
      expectDeclared(operation, answer, success);

      if (method === 'GET') await expectReads(operation, path);
      if (method === 'POST') expect((await scene.get(answer.headers.get('location')!)).status).toBe(200);
      if (template === '/nextPageToken/{token}')
        expect((await scene.get(`/events?perPage=1&nextPageToken=${path.split('/')[2]}`)).status).toBe(400);
      else if (method === 'DELETE') expectDeclared(operation, await send(), 404);
      if (101 in responses) await expectStream(path);
      if (operation.callbacks) await expectCallback(operation, path);

      if (403 in responses) expectDeclared(operation, await send({ origin: 'https://other.example' }), 403);
      if (406 in responses) expectDeclared(operation, await send({ 'GS1-EPCIS-Max': '1.2' }), 406);
      if (409 in responses) expectDeclared(operation, await send(), 409);
      if (414 in responses) expectDeclared(operation, await send({}, `${path}?EQ_bizStep=${'x'.repeat(9_000)}`), 414);
      if (415 in responses) expectDeclared(operation, await send({ 'content-type': 'text/csv' }), 415);
      if (400 in responses && method === 'POST') expectDeclared(operation, await send({}, path, '{}'), 400);
      if (404 in responses) expectDeclared(operation, await send({}, template.replace(/\{\w+\}/g, 'nothing')), 404);
    },
  );
});

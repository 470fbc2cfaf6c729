import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import WebSocket from 'ws';
import { openStore } from '../../../../../modules/supply/gateway/store.ts';
import { runCommand } from '../../../../e2e/command-line.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { spawnCli } from '../../../../unit/cli/run.ts';
import { type Any, documentOf, made, type Scene, serialsIn, startReceiver, startScene } from './gateway.ts';

let scene: Scene;
beforeAll(async () => {
  scene = await startScene();
});
afterAll(() => scene?.close());

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);
const tagged = (tag: string, serials: readonly number[]) => documentOf(serials.map(n => made(n, { 'ex:tag': tag })));

async function receiver(...args: Parameters<typeof startReceiver>) {
  const started = await startReceiver(...args);
  onTestFinished(started.close);
  return started;
}

/** Creates a query for the events with a tag, and returns its path. */
async function queryFor(tag: string): Promise<string> {
  const body = { '@context': { my: 'https://example.com/ns/' }, name: tag, query: { 'EQ_my:tag': [tag] } };
  const { status, headers, text } = await scene.call('POST', '/queries', body);
  expect(status, text).toBe(201);
  return headers.get('location')!;
}

it('delivers each event to a webhook, signed and in order, although the receiver fails and the gateway is killed', async () => {
  const taken: number[] = [];
  let mode: 'fail' | 'take' | 'hang' = 'fail';
  let isHanging = false;
  const { dest, host, received } = await receiver(({ json }) => {
    isHanging = mode === 'hang' && taken.length > 10;
    if (isHanging) return null;
    if (mode === 'fail') return 500;
    taken.push(...serialsIn(json));
    return 200;
  });
  await scene.start('--webhook-hosts', host);
  const created = await scene.call('POST', `${await queryFor('kill')}/subscriptions`, {
    dest,
    signatureToken: 'sesame',
    stream: true,
  });
  const subscription = async () => (await scene.get(created.headers.get('location')!)).json;
  await scene.capture(tagged('kill', range(0, 10)));
  await scene.capture(tagged('other', [9_000]));
  await eventually('the failure is shown', async () => /status 500/.test((await subscription()).lastError));
  mode = 'take';
  await eventually('the first events have arrived', () => taken.length === 10);

  // Several requests' worth is recorded while no gateway runs.
  await scene.kill();
  const file = join(scene.network.scratch, 'events.json');
  writeFileSync(file, JSON.stringify(tagged('kill', range(10, 260))));
  await scene.quorate('supply', 'capture', file, ...scene.wallet('org0'));
  mode = 'hang';
  await scene.start('--webhook-hosts', host);
  await eventually('a request is under way', () => isHanging);
  expect(taken).not.toContain(259);
  await scene.kill();
  mode = 'take';
  await scene.start('--webhook-hosts', host);
  await scene.capture(tagged('kill', range(260, 270)));
  await eventually('the last event has arrived', () => taken.includes(269));

  expect([...new Set(taken)]).toEqual(range(0, 270));
  for (const { headers, text } of received)
    expect(headers['gs1-signature']).toBe(`sha256=${createHmac('sha256', 'sesame').update(text).digest('hex')}`);
  expect(await subscription()).toMatchObject({ lastNotifiedAt: expect.any(String), stream: true });
  expect(JSON.stringify(await subscription())).not.toMatch(/sesame|lastError/);

  // What was acknowledged is not sent again, and an ended subscription stays so.
  await eventually(
    'it is acknowledged',
    async () =>
      (await subscription()).minRecordTime >
      received.at(-1)!.json.epcisBody.queryResults.resultsBody.eventList.at(-1).recordTime,
  );
  taken.length = 0;
  await scene.start('--webhook-hosts', host);
  await scene.capture(tagged('kill', [270]));
  await eventually('the next event has arrived', () => taken.length > 0);
  expect(taken).toEqual([270]);
  expect((await scene.call('DELETE', '/queries/kill')).status).toBe(204);
});

it('takes up a stored webhook that names no network, and keeps one of another network waiting', async () => {
  const { dest, host, received } = await receiver(() => 200);
  await scene.start('--webhook-hosts', host);
  const path = `${await queryFor('network')}/subscriptions`;
  const { subscriptionID } = (await scene.call('POST', path, { dest, stream: true })).json;
  async function restartWith(genesisId: string | undefined) {
    await scene.kill();
    const store = openStore(join(scene.network.directory, 'gateway', 'org0'));
    const webhooks = store.table<object>('webhooks');
    webhooks.set([subscriptionID, { ...webhooks.get(subscriptionID), genesisId }]);
    store.close();
    await scene.start('--webhook-hosts', host);
  }
  await restartWith('ab');
  await scene.capture(tagged('network', [9_002]));
  await eventually('it says why', async () => /^OTHER_NETWORK/.test((await scene.get(path)).json[0].lastError));
  expect(received).toEqual([]);
  await restartWith(undefined);
  await eventually('the event has arrived', () => received.length > 0);
  expect(serialsIn(received[0]!.json)).toEqual([9_002]);
  await scene.call('DELETE', '/queries/network');
});

it('sends smaller batches after 413, and waits with an event that is too large by itself', async () => {
  const taken: number[] = [];
  let bytesMax = 3_000;
  const { dest, host } = await receiver(({ text, json }) => {
    if (text.length > bytesMax) return 413;
    taken.push(...serialsIn(json));
    return 200;
  });
  await scene.start('--webhook-hosts', host);
  const path = `${await queryFor('small')}/subscriptions`;
  await scene.call('POST', path, { dest, stream: true });
  const notes = (n: number) => (n === 4_020 ? { 'ex:note': 'long '.repeat(800) } : {});
  await scene.capture(documentOf(range(4_000, 4_030).map(n => made(n, { 'ex:tag': 'small', ...notes(n) }))));
  const lastError = async () => (await scene.get(path)).json[0].lastError;
  await eventually('the size is shown', async () => /status 413; let it take \d+ bytes/.test(await lastError()));
  expect(taken).toEqual(range(4_000, 4_020));
  bytesMax = 10_000;
  await eventually('all have arrived', () => taken.includes(4_029));
  expect(taken).toEqual(range(4_000, 4_030));
  await scene.call('DELETE', '/queries/small');
});

it('sends smaller batches after a timeout, and names itself', async () => {
  const taken: number[] = [];
  const { dest, host } = await receiver(({ headers, json }) => {
    if (headers['user-agent'] === undefined) return 403;
    if (serialsIn(json).length > 10) return 504;
    taken.push(...serialsIn(json));
    return 200;
  });
  await scene.start('--webhook-hosts', host);
  const path = `${await queryFor('slow')}/subscriptions`;
  await scene.capture(documentOf(range(5_000, 5_030).map(n => made(n, { 'ex:tag': 'slow' }))));
  await scene.call('POST', path, { dest, stream: true, initialRecordTime: '2020-01-01T00:00:00Z' });
  await eventually('all have arrived', () => taken.includes(5_029));
  expect(taken).toEqual(range(5_000, 5_030));
  await scene.call('DELETE', '/queries/slow');
});

it('calls only hosts that the operator allows, also after a redirect and after the list has changed', async () => {
  const other = await receiver();
  const allowed = await receiver(() => 307, other.dest);
  await scene.start('--webhook-hosts', allowed.host);
  const path = `${await queryFor('guard')}/subscriptions`;
  const subscribe = (dest: string) => scene.call('POST', path, { dest, stream: true });
  for (const dest of [other.dest, `http://${allowed.host}@${other.host}/`])
    expect((await subscribe(dest)).json).toMatchObject({
      status: 403,
      detail: expect.stringContaining(`--webhook-hosts ${other.host}`),
    });
  expect((await subscribe(`ftp://${allowed.host}/`)).status).toBe(400);
  expect((await subscribe(`http://erp:pw@${allowed.host}/`)).json.dest).toBe(`http://${allowed.host}/`);
  await scene.capture(tagged('guard', [1_000]));
  const lastError = async () => (await scene.get(path)).json[0].lastError;
  await eventually('the redirect is a failure', async () => /status 307/.test(await lastError()));
  expect(allowed.received[0]!.headers.authorization).toBe(`Basic ${btoa('erp:pw')}`);

  await scene.kill();
  allowed.received.length = 0;
  await scene.start();
  await eventually('the webhook waits for the operator', async () => /may not go to/.test(await lastError()));
  expect((await subscribe(allowed.dest)).status).toBe(403);
  expect([allowed.received, other.received]).toEqual([[], []]);
  await scene.call('DELETE', '/queries/guard');
});

it('reports on a schedule, and also when nothing has happened if that is asked for', async () => {
  const { dest, host, received } = await receiver();
  await scene.start('--webhook-hosts', host);
  const path = `${await queryFor('timed')}/subscriptions`;
  for (const controls of [
    {},
    { stream: true, schedule: { hour: '1' } },
    { schedule: { hour: '24' } },
    { schedule: { dayOfMonth: '30', month: '2' } },
  ])
    expect((await scene.call('POST', path, { dest, ...controls })).json.type).toBe(
      'epcisException:SubscriptionControlsException',
    );
  await scene.call('POST', path, { dest, schedule: { second: '[0-59]' }, reportIfEmpty: true });
  await eventually('an empty report has arrived', () => received.length > 0);
  await scene.capture(tagged('timed', [2_000, 2_001]));
  await eventually('the events have arrived', () => received.some(({ json }) => serialsIn(json).includes(2_001)));
  expect(serialsIn(received[0]!.json)).toEqual([]);
  expect(received.flatMap(({ json }) => serialsIn(json))).toEqual([2_000, 2_001]);
  await scene.call('DELETE', '/queries/timed');
});

it('streams new events on a WebSocket, across a restart of the node, until the query is deleted', async () => {
  await scene.start();
  const path = await queryFor('live');
  await scene.capture(tagged('live', [3_000]));
  const [, refusal] = await once(new WebSocket(`${scene.url()}${path}/events`), 'unexpected-response');
  expect(await json(refusal)).toMatchObject({ status: 400, detail: expect.stringContaining('stream') });

  const socket = new WebSocket(`${scene.url()}${path}/events?stream=true`);
  const messages: Any[] = [];
  socket.on('message', data => messages.push(JSON.parse(String(data))));
  await once(socket, 'open');
  await scene.capture(tagged('live', [3_001, 3_002]));
  await runCommand(['network', 'down', scene.network.directory]);
  expect((await scene.get('/events')).json).toMatchObject({
    status: 503,
    title: expect.stringContaining('does not answer'),
  });
  await runCommand(['network', 'up', scene.network.directory], spawnCli);
  await scene.capture(tagged('live', [3_003]));
  await eventually('all have arrived', () => messages.flatMap(serialsIn).includes(3_003));
  expect(messages.flatMap(serialsIn)).toEqual([3_001, 3_002, 3_003]);
  expect(messages[0].epcisBody.queryResults.queryName).toBe('live');
  const closed = once(socket, 'close');
  await scene.call('DELETE', path);
  expect((await closed)[0]).toBe(1000);
});

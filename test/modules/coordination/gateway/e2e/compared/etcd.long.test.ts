/** Sends the same random requests to etcd and to a gateway, and compares the answers and the events of watches. */
import { Etcd3, type IWatchResponse } from 'etcd3';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { randomOf } from '../../../../../support/random.ts';
import { eventually } from '../../../../../support/wait-until.ts';
import { type Gateways, startGateways } from '../gateway.ts';
import { type Call, EtcdRequests } from './etcd-requests.ts';
import { REQUESTS, SEEDS } from './runs.ts';
import { startEtcd } from './servers.ts';

/** What names the server, and the copy of `message` for clients of etcd 3.4. */
const OWN_FIELDS = ['cluster_id', 'member_id', 'raft_term', 'error'];
const ALL_WATCHERS = '-1';

/** By default, the library closes its connection after some cancelled streams. */
const direct = { execute: async (run: () => unknown) => run() } as never;
const faultHandling = { global: direct, host: () => direct };

let all: Gateways;
beforeAll(async () => {
  all = await startGateways(1);
});
afterAll(() => all.close());

async function call(port: number, [route, body]: Call) {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${route}`, { method: 'POST', body: JSON.stringify(body) });
  const answer = JSON.parse(await response.text(), (name, value) => (OWN_FIELDS.includes(name) ? undefined : value));
  // etcd has these in no order, and the time that is left depends on the moment.
  answer.keys?.sort();
  answer.leases?.sort((a: { ID: string }, b: { ID: string }) => a.ID.localeCompare(b.ID));
  if (answer.grantedTTL) answer.TTL = Number(answer.TTL) > 0;
  return { status: response.status, answer };
}

/** Returns a function that waits until the watch is up to date, ends it, and returns what has come. */
async function watch(client: Etcd3, request: object): Promise<() => Promise<object[]>> {
  const stream = await client.watchClient.watch();
  const seen: object[] = [];
  let [isCreated, isEnded, isCurrent] = [false, false, false];
  stream.on('error', error => {
    seen.push(error);
    [isCreated, isEnded] = [true, true];
  });
  stream.on('data', ({ created, canceled, compact_revision, cancel_reason, events, watch_id }: IWatchResponse) => {
    if (canceled) seen.push({ compact_revision, cancel_reason });
    seen.push(...events);
    isCreated ||= created;
    isEnded ||= canceled;
    isCurrent ||= watch_id === ALL_WATCHERS;
  });
  stream.write({ create_request: request });
  await eventually('the watch is created', () => isCreated);
  return async () => {
    await eventually('the watch is up to date', () => {
      if (!isCurrent) stream.write({ progress_request: {} });
      return isCurrent || isEnded;
    });
    const result = [...seen];
    stream.cancel();
    return result;
  };
}

it.each(SEEDS)('answers like etcd, with the seed %i', async seed => {
  const gateway = await all.start('etcd', 0, `seed-${seed}`);
  const ports = [gateway.port, await startEtcd()];
  const clients = ports.map(port => new Etcd3({ hosts: `127.0.0.1:${port}`, faultHandling }));
  onTestFinished(async () => {
    for (const client of clients) client.close();
    await gateway.kill();
  });
  const random = randomOf(seed);
  const requests = new EtcdRequests(random);
  const statuses = new Set<number>();
  let watches: { readonly request: object; readonly ends: Awaited<ReturnType<typeof watch>>[] }[] = [];
  let events = 0;

  async function endWatches(): Promise<void> {
    for (const { request, ends } of watches) {
      const [ours, real] = await Promise.all(ends.map(end => end()));
      expect(ours, `watch ${JSON.stringify(request)}`).toEqual(real);
      events += real!.length;
    }
    watches = [];
  }

  for (let count = 0; count < REQUESTS; count++) {
    const next = requests.next();
    // A watch that lags behind a compaction gets answers that depend on the moment.
    if (next[0] === 'kv/compaction') await endWatches();
    const [ours, real] = await Promise.all(ports.map(port => call(port, next)));
    expect(ours, `request ${count}: ${JSON.stringify(next)}`).toEqual(real);
    statuses.add(real!.status);
    requests.revision = Math.max(requests.revision, Number(real!.answer.header?.revision ?? 0));
    if (random.oneIn(next[0] === 'kv/compaction' ? 1 : 10)) {
      const request = requests.watch();
      watches.push({ request, ends: await Promise.all(clients.map(client => watch(client, request))) });
    }
  }
  await endWatches();
  expect([...statuses]).toEqual(expect.arrayContaining([200, 400, 404]));
  expect(events).toBeGreaterThan(REQUESTS / 10);
});

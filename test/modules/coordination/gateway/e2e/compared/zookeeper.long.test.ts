/** Sends the same random requests to ZooKeeper and to a gateway, and compares the replies and the events of watches. */
import { inspect } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { randomOf } from '../../../../../support/random.ts';
import { type Gateways, startGateways } from '../gateway.ts';
import { askWord } from '../zookeeper-session.ts';
import { REQUESTS, SEEDS } from './runs.ts';
import { startZooKeeper } from './servers.ts';
import { ZooKeeperRequests } from './zookeeper-requests.ts';
import { ComparedServer } from './zookeeper-server.ts';

const SESSIONS = 3;

let all: Gateways;
beforeAll(async () => {
  all = await startGateways(1);
});
afterAll(() => all.close());

/** Of the numbers, only those of the last line and of the connections are the same. */
const shapeOf = (text: string): string[] =>
  text
    .split('\n')
    .map(line =>
      /^(Connections|Node count)/.test(line) ? line : line.replace(/-\w+,|0x\w+/, '').replaceAll(/[\d.]+/g, '0'),
    );

it.each(SEEDS)('answers like ZooKeeper, with the seed %i', async seed => {
  const gateway = await all.start('zookeeper', 0, `seed-${seed}`, '--allow-public-acls');
  onTestFinished(() => gateway.kill());
  const ports = [gateway.port, await startZooKeeper()];
  const servers = ports.map(port => new ComparedServer(port));
  for (let at = 0; at < SESSIONS; at++) for (const server of servers) await server.open(at);
  const random = randomOf(seed);
  const requests = new ZooKeeperRequests(random);
  const errors = new Set<number>();
  let events = 0;
  for (let count = 0; count < REQUESTS; count++) {
    const [at, next] = [random.below(SESSIONS), requests.next()];
    const [ours, real] = await Promise.all(servers.map(server => server.call(at, count, next)));
    const shown = inspect(next, { depth: null, compact: true, breakLength: Number.POSITIVE_INFINITY });
    expect(ours, `request ${count} of session ${at}: ${shown}`).toEqual(real);
    errors.add(real!.error);
    events += real!.events.flat().length;
    const [path] = real!.result ?? [];
    if (typeof path === 'string' && /\d{10}$/.test(path)) requests.numbered.push(path);
  }
  for (const word of ['srvr', 'stat']) {
    const [ours, real] = await Promise.all(ports.map(port => askWord(port, word)));
    expect(shapeOf(ours!)).toEqual(shapeOf(real!));
  }
  expect(errors.size).toBeGreaterThan(6);
  expect(events).toBeGreaterThan(REQUESTS / 20);
});

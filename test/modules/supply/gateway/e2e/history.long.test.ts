import { once } from 'node:events';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import WebSocket from 'ws';
import { nodeHomes } from '../../../../../cli/network/directory.ts';
import { runCommand } from '../../../../e2e/command-line.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { spawnCli } from '../../../../unit/cli/run.ts';
import { type Any, documentOf, made, serialsIn, startReceiver, startScene } from './gateway.ts';

it('does not go on in another history, whose earlier events it would skip', async () => {
  const scene = await startScene();
  onTestFinished(() => scene.close());
  const { dest, host, received, close } = await startReceiver();
  onTestFinished(close);
  const { directory, scratch } = scene.network;
  const data = join(nodeHomes(directory)[0]!.home, 'data');
  const taken = () => received.flatMap(({ json }) => serialsIn(json));

  /** Keeps the node's ledger under a name, and goes on with one that was kept. */
  async function swap(keepAs: string, next: string) {
    await runCommand(['network', 'down', directory]);
    cpSync(data, join(scratch, keepAs), { recursive: true });
    rmSync(data, { recursive: true });
    cpSync(join(scratch, next), data, { recursive: true });
    (await runCommand(['network', 'up', directory, '--json'], spawnCli)).json();
  }
  async function record(serial: number) {
    const file = join(scratch, `${serial}.json`);
    writeFileSync(file, JSON.stringify(documentOf([made(serial)])));
    await scene.quorate('supply', 'capture', file, ...scene.wallet('org0'));
  }

  await swap('common', 'common');
  await record(1);
  await swap('kept', 'common');
  await scene.start('--webhook-hosts', host);
  await scene.call('POST', '/queries', { name: 'all', query: {} });
  const path = '/queries/all/subscriptions';
  await scene.call('POST', path, { dest, stream: true });
  const socket = new WebSocket(`${scene.url()}/queries/all/events?stream=true`);
  const messages: Any[] = [];
  socket.on('message', text => messages.push(JSON.parse(String(text))));
  await once(socket, 'open');
  await record(2);
  await eventually('the event has arrived', () => taken().length > 0 && messages.length > 0);

  await swap('given-up', 'kept');
  await record(3);
  await record(4);
  async function expectToWait() {
    const lastError = async () => (await scene.get(path)).json[0].lastError;
    await eventually('it has met the history', async () => taken().length > 1 || /^OTHER_/.test(await lastError()));
    expect(taken()).toEqual([2]);
    expect(await lastError()).toMatch(/^OTHER_HISTORY/);
  }
  await expectToWait();
  await eventually('the WebSocket is closed', () => socket.readyState === WebSocket.CLOSED);
  expect(messages.slice(1)).toMatchObject([{ title: expect.stringMatching(/^OTHER_HISTORY/) }]);
  await scene.start('--webhook-hosts', host);
  await expectToWait();

  await scene.call('POST', path, { dest, stream: true, initialRecordTime: '2026-01-01T00:00:00Z' });
  await eventually('a new subscription has all', () => taken().includes(4));
  expect(taken()).toEqual([2, 1, 3, 4]);
});

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Repository } from '../../../../../modules/supply/gateway/queries/repository.ts';

async function nodeThat(answer: (response: ServerResponse) => unknown): Promise<string> {
  const server = createServer((_, response) => answer(response)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const nodeAt = (height: number, status = 200) =>
  nodeThat(response =>
    response.writeHead(status, { 'quorate-final-height': `${height} ${height}` }).end(`{"title":"at ${height}"}`),
  );

async function read(...nodes: Promise<string>[]) {
  const repository = new Repository(await Promise.all(nodes));
  repository.require(5);
  return (await repository.get('events', new URLSearchParams())).body.get('title');
}

it('passes over nodes that are behind, busy or silent', async () => {
  const silent = nodeThat(() => {});
  expect(await read(nodeAt(4), nodeAt(5, 503), silent, nodeAt(6))).toBe('at 6');
});

it('takes the refusal of a query for an answer', async () => {
  await expect(read(nodeAt(5, 400), nodeAt(6))).rejects.toMatchObject({ problem: { status: 400, title: 'at 5' } });
});

it('tells for each node why it has no answer', async () => {
  const broken = nodeThat(response => response.destroy());
  const title = expect.stringMatching(/^\S+ refuses the gateway: at 5; \S+ does not answer$/);
  await expect(read(nodeAt(5, 401), broken)).rejects.toMatchObject({ problem: { status: 503, title } });
});

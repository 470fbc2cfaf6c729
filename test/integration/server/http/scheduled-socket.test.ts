import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { PIECE_BYTES, scheduleInput, UNBUFFERED } from '../../../../server/http/scheduled-socket.ts';
import { endOfTurn } from '../../../../server/scheduling/scheduler.ts';
import { LINUX } from '../../../support/needs.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { waitUntil } from '../../../support/wait-until.ts';

async function serve(listener: RequestListener = () => {}) {
  const server = createServer(UNBUFFERED, listener);
  scheduleInput(server, testScheduler());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  async function open(localAddress = '127.0.0.1') {
    const client = connect({ port, host: '127.0.0.1', localAddress }).on('error', () => {});
    const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
    return { client, accepted: accepted as Socket };
  }
  return { server, open, url: `http://127.0.0.1:${port}` };
}

/** A request of exactly one piece. */
const pieceFor = (path: string) => `${`GET ${path} HTTP/1.1\r\nHost: `.padEnd(PIECE_BYTES - 4, 'a')}\r\n\r\n`;

const useUpSlice = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6);

test('a turn of the event loop has one direct and one queued slice, however many connections send', async () => {
  const countsInTurn: number[] = [];
  let count = 0;
  const { open } = await serve(() => {
    countsInTurn.push(++count);
    void endOfTurn().then(() => (count = 0));
    useUpSlice();
  });
  for (const { client } of [await open(), await open(), await open()]) client.write(pieceFor('/').repeat(10));
  await waitUntil(() => countsInTurn.length === 30);
  expect(Math.max(...countsInTurn)).toBeLessThanOrEqual(2);
});

// Other systems only have one loopback address.
test('an address with many connections gets no more turns than another', LINUX, async () => {
  const paths: unknown[] = [];
  const { open } = await serve(({ url }) => {
    paths.push(url);
    useUpSlice();
  });
  const other = await open();
  const many = [];
  for (let i = 0; i < 10; i++) many.push(await open('127.0.0.2'));
  for (const { client } of many) client.write(pieceFor('/many').repeat(4));
  other.client.write(pieceFor('/other').repeat(4));
  await waitUntil(() => paths.length === 44);
  expect(paths.lastIndexOf('/other')).toBeLessThan(10);
});

test('a body arrives whole and in order, although its reader pauses', async () => {
  const { url } = await serve((request, response) => {
    request.once('data', useUpSlice).pipe(response);
  });
  const body = randomBytes(2_000_000);
  const response = await fetch(url, { method: 'POST', body });
  expect(body.equals(await response.bytes())).toBe(true);
});

test('little is read of a body that nobody wants yet', async () => {
  const { server, open } = await serve();
  const { client, accepted } = await open();
  client.write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2000000\r\n\r\n${'x'.repeat(2_000_000)}`);
  const [request] = await once(server, 'request');
  await sleep(100);
  expect(accepted.bytesRead).toBeLessThan(300_000);
  expect(await text(request as IncomingMessage)).toHaveLength(2_000_000);
});

test('the end of the input comes after what has queued', async () => {
  const { open } = await serve((_request, response) => {
    useUpSlice();
    response.end();
  });
  const { client } = await open();
  expect((await text(client.end(pieceFor('/').repeat(4)))).match(/200 OK/g)).toHaveLength(4);
});

test('what has queued is not parsed once its connection is closed', async () => {
  let requests = 0;
  const { open } = await serve(({ socket }) => {
    useUpSlice();
    if (++requests === 2) socket.destroy();
  });
  const { client, accepted } = await open();
  client.write(pieceFor('/').repeat(6));
  await once(accepted, 'close');
  await sleep(50);
  expect(requests).toBe(2);
});

test('an idle connection times out', async () => {
  const { server, open } = await serve();
  server.setTimeout(20);
  expect(await text((await open()).client)).toBe('');
});

test('a connection is closed after its last response, even if the client keeps its side open', async () => {
  const { open } = await serve((_request, response) => response.end());
  const { client, accepted } = await open();
  client.write('GET / HTTP/1.0\r\n\r\n');
  await once(accepted, 'close');
  expect(await text(client)).toContain('200 OK');
});

import { once } from 'node:events';
import http, { createServer, type RequestListener } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { postTo as postByFetch, TOO_LARGE } from '../../../../client/rpc/http-post.ts';
import { postTo as postUnderNode } from '../../../../client/rpc/http-post-node.ts';
import { type NodeUrl, parseNodeUrl } from '../../../../client/rpc/node-url.ts';
import { readBytesMax } from '../../../../client/rpc/response-size.ts';
import { deadUrl } from '../../../unit/client/stub-server.ts';

async function serve(listener: RequestListener): Promise<NodeUrl> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return parseNodeUrl(`http://ann:secret@127.0.0.1:${(server.address() as AddressInfo).port}/rpc?a=1`)!;
}

const never = new AbortController().signal;

describe.each([
  ['fetch', postByFetch],
  ['node:http', postUnderNode],
])('a request by %s', (name, postTo) => {
  it('carries its body and credentials, and returns the response', async () => {
    const node = await serve(async (request, response) => {
      const { method, url, headers } = request;
      const echo = Buffer.from(JSON.stringify({ body: await text(request), method, url, headers }));
      // The first chunk ends within a character.
      response.writeHead(429, { 'Quorate-Final-Height': '7' }).write(echo.subarray(0, 10));
      response.end(echo.subarray(10));
    });
    const reply = await postTo(node)('€', never);
    const headers = {
      authorization: `Basic ${btoa('ann:secret')}`,
      'content-type': 'application/json',
      'content-length': '3',
    };
    expect(reply).toMatchObject({
      status: 429,
      finalHeight: '7',
      json: { body: '€', method: 'POST', url: '/rpc?a=1', headers },
    });
    expect(JSON.stringify(reply).includes('sec-fetch-mode')).toBe(name === 'fetch');
  });

  it('tells that a connection was refused', async () => {
    const post = postTo(parseNodeUrl(await deadUrl())!);
    await expect(post('', never)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
  });

  it.each<[string, RequestListener]>([
    ['a redirect', ({ url }, response) => response.writeHead(url === '/' ? 200 : 307, { location: '/' }).end('{}')],
    ['an upgrade', (_, response) => response.writeHead(101, { connection: 'upgrade', upgrade: 'x' }).end()],
    ['no response', request => request.socket.destroy()],
    ['half a response', (_, response) => response.write('{}', () => response.destroy())],
    ['something other than HTTP', request => request.socket.end('hello\r\n\r\n')],
  ])('fails after %s', async (_, listener) => {
    await expect(postTo(await serve(listener))('', never)).rejects.toThrow();
  });

  it('stops reading a response that is too large', async () => {
    const node = await serve((_, response) => response.write(new Uint8Array(readBytesMax(false) + 1)));
    await expect(postTo(node)('', never)).rejects.toThrow(TOO_LARGE);
  });

  it('closes its connection when it is aborted', async () => {
    const [controller, closed] = [new AbortController(), Promise.withResolvers<void>()];
    const post = postTo(
      await serve((_, response) => response.on('close', closed.resolve).write('{', () => controller.abort('enough'))),
    );
    await expect(post('', controller.signal)).rejects.toBe('enough');
    await closed.promise;
    await expect(post('', controller.signal)).rejects.toBe('enough');
  });

  it('goes to a fetch that the application has put in place', async () => {
    const spy = vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json('mine'));
    onTestFinished(() => spy.mockRestore());
    expect((await postTo(parseNodeUrl('http://node.invalid')!)('', never)).json).toBe('mine');
  });
});

describe('a connection of node:http', () => {
  it('is used again, unless the server has closed it while the event loop was blocked', async () => {
    const sockets = new Set<Socket>();
    const post = postUnderNode(await serve(({ socket }, response) => response.end(`${sockets.add(socket).size}`)));
    expect([(await post('', never)).json, (await post('', never)).json]).toEqual([1, 1]);
    for (const each of sockets) each.destroy();
    expect((await post('', never)).json).toBe(2);
  });

  it('is closed if the server answers without reading the request', async () => {
    const requests = vi.spyOn(http, 'request');
    onTestFinished(() => requests.mockRestore());
    const node = await serve(({ socket }) => socket.write('HTTP/1.1 413 No\r\ncontent-length: 0\r\n\r\n'));
    expect((await postUnderNode(node)('x'.repeat(64 * 2 ** 20), never)).status).toBe(413);
    expect(requests.mock.results[0]!.value.socket.destroyed).toBe(true);
  });
});

/**
 * `#http-post` under Node. Requests without TLS go through `node:http`, which takes less processor time than `fetch`
 * (docs/decisions/client.md). `http-post.ts` is the portable version; both pass the same tests.
 */

import type { IncomingMessage, RequestOptions } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import {
  FINAL_HEIGHT_HEADER,
  GENESIS_HEADER,
  headersFor,
  type Post,
  postTo as postByFetch,
  type Reply,
  TOO_LARGE,
} from './http-post.ts';

/** An `import` would evaluate all its exports, and so load Node's WebSocket client, which takes as long as Node's start. */
const http = process.getBuiltinModule('node:http');

import type { NodeUrl } from './node-url.ts';
import { credentialsOf } from './node-url.ts';
import { readBytesMax } from './response-size.ts';
import { tryParseJson } from './untrusted-json.ts';

const initialFetch = globalThis.fetch;
const decoder = new TextDecoder();
/** The statuses that `fetch` takes for redirects. */
const REDIRECTS = [301, 302, 303, 307, 308];

export function postTo(node: NodeUrl, fetch?: typeof globalThis.fetch): Post {
  const url = new URL(node.url);
  // An application that has replaced `fetch` expects to see the requests.
  if (fetch !== undefined || globalThis.fetch !== initialFetch || url.protocol !== 'http:')
    return postByFetch(node, fetch);
  // Common firewalls refuse a request without a user agent, which `fetch` adds by itself.
  const fixed = { 'user-agent': 'Quorate', ...headersFor(node), 'accept-encoding': 'identity' };
  return async (body, signal, withReceipt = false) => {
    const headers = node.authToken === undefined ? fixed : { ...fixed, ...(await credentialsOf(node)) };
    // The server may have closed idle connections while the event loop was blocked, and a request on one of them would
    // count as lost. Between two of these the loop polls its sockets, and notices that.
    await setImmediate();
    await setImmediate();
    return send(url, { method: 'POST', headers }, body, signal, readBytesMax(withReceipt));
  };
}

function send(url: URL, options: RequestOptions, body: string, signal: AbortSignal, bytesMax: number): Promise<Reply> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = http.request(url, options, read);
    const onAbort = (): void => fail(signal.reason);

    function fail(reason: unknown): void {
      signal.removeEventListener('abort', onAbort);
      request.destroy();
      reject(reason);
    }

    /** As with `fetch`, the reason is the cause of the error. */
    const onError = (cause: Error): void => fail(new Error('request failed', { cause }));

    function read(response: IncomingMessage): void {
      const status = response.statusCode!;
      const chunks: Uint8Array[] = [];
      let bytes = 0;
      response.on('error', onError);
      response.on('data', (chunk: Uint8Array) => {
        bytes += chunk.length;
        if (bytes > bytesMax) fail(new Error(TOO_LARGE));
        else chunks.push(chunk);
      });
      response.on('end', () => {
        signal.removeEventListener('abort', onAbort);
        // A server that answers early may never read the rest.
        if (!request.writableFinished) request.destroy();
        const finalHeight = response.headers[FINAL_HEIGHT_HEADER]?.toString() ?? null;
        const genesisId = response.headers[GENESIS_HEADER]?.toString() ?? null;
        resolve({ status, finalHeight, genesisId, json: tryParseJson(decoder.decode(Buffer.concat(chunks))) });
      });
      if (REDIRECTS.includes(status)) fail(new Error('unexpected redirect'));
    }

    signal.addEventListener('abort', onAbort);
    request.on('upgrade', (_, socket) => {
      socket.destroy();
      fail(new Error('unexpected upgrade'));
    });
    request.on('error', onError).end(body);
  });
}

import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished, vi } from 'vitest';

/** How a stub node answers a call: with a result, an error, any text, a dropped connection, or not at all. */
export type StubAnswer =
  | { readonly result: unknown }
  | { readonly error: { code: number; message: string; data?: Record<string, unknown> } }
  | 'drop'
  | 'hang'
  | { readonly raw: string };

export interface StubServer {
  readonly url: string;
  /** The `Quorate-Final-Height` header of each response; null: none. */
  finalHeight: string | null;
  /** The header `Quorate-Genesis`; none by default. */
  genesisId?: string;
  /** Every call, in the order of arrival. */
  readonly calls: { readonly method: string; readonly params: Record<string, unknown> }[];
  close(): Promise<void>;
}

export const failure = (code: string, number = -32010, data: Record<string, unknown> = {}): StubAnswer => ({
  error: { code: number, message: `refused: ${code}`, data: { code, hint: 'do something', ...data } },
});

/** What the client library requires of the results of a node. Stubs only state what their test is about. */
const RESULT_DEFAULTS: Readonly<Record<string, object>> = {
  chain_getStatus: {
    chainId: 'test',
    genesisId: '0e'.repeat(32),
    finalHeight: 1,
    successions: [],
    now: '2026-12-21T00:00:00.000Z',
  },
  chain_getBlock: { transactions: [] },
  tx_get: { raw: '' },
  account_get: { member: 'org', roles: [], threshold: 1, keys: [], balances: [], next: null },
  deal_get: { open: null, ended: null, setAside: [] },
};

function completed(method: string, answer: StubAnswer): StubAnswer {
  const [defaults, result] = [
    RESULT_DEFAULTS[method],
    typeof answer === 'object' && 'result' in answer ? answer.result : null,
  ];
  return defaults && result !== null ? { result: { ...defaults, ...(result as object) } } : answer;
}

/** `count` is the number of calls of that method so far, from 1. */
export type Respond = (
  method: string,
  params: Record<string, unknown>,
  count: number,
) => StubAnswer | Promise<StubAnswer>;

/**
 * Returns a function that answers the text of a request, and adds its calls to `calls`. A `tx_submitAndWait` becomes a
 * call of `tx_submit` and one of `tx_wait`.
 */
function answering(respond: Respond, calls: StubServer['calls']) {
  async function answerTo(method: string, params: Record<string, unknown>): Promise<StubAnswer> {
    if (method === 'tx_submitAndWait') return submitAndWait(params);
    calls.push({ method, params });
    const count = calls.filter(each => each.method === method).length;
    return completed(method, await respond(method, params, count));
  }

  async function submitAndWait({ tx, timeoutMs }: Record<string, unknown>): Promise<StubAnswer> {
    const sent = await answerTo('tx_submit', { tx });
    if (typeof sent !== 'object' || 'raw' in sent) return sent;
    if ('error' in sent) return sent.error.data?.receipt ? { result: sent.error.data.receipt } : sent;
    const waited = await answerTo('tx_wait', { id: sent.result, timeoutMs });
    if (typeof waited !== 'object' || !('error' in waited)) return waited;
    const { code, included } = waited.error.data ?? {};
    // The node has accepted the transaction, so most errors of the wait do not count.
    return code === 'EXPIRED' || code === 'INTERNAL_ERROR'
      ? waited
      : failure('NOT_FINAL_YET', -32011, { id: sent.result, included });
  }

  return async (request: string): Promise<'drop' | 'hang' | { readonly raw: string } | { readonly json: string }> => {
    const body = JSON.parse(request);
    const answers: unknown[] = [];
    for (const { method, params, id } of Array.isArray(body) ? body : [body]) {
      const answer = await answerTo(method, params);
      if (typeof answer === 'string' || 'raw' in answer) return answer;
      answers.push({ jsonrpc: '2.0', id, ...answer });
    }
    // In another order than the calls, as the specification allows.
    return { json: JSON.stringify(Array.isArray(body) ? answers.reverse() : answers[0]) };
  };
}

/** Starts an HTTP server on loopback that answers JSON-RPC calls with what `respond` returns. */
export async function startStubServer(respond: Respond): Promise<StubServer> {
  const calls: StubServer['calls'] = [];
  const answerTo = answering(respond, calls);
  const server = createServer((request, response) => void handle(request, response));

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // An attempt to open a WebSocket, which is not supported.
    if (request.method !== 'POST') return void response.writeHead(404).end();
    const answer = await answerTo(await text(request));
    if (answer === 'drop') return void request.socket.destroy();
    if (answer === 'hang') return;
    if ('raw' in answer) return void response.end(answer.raw);
    if (node.finalHeight !== null) response.setHeader('quorate-final-height', node.finalHeight);
    if (node.genesisId !== undefined) response.setHeader('quorate-genesis', node.genesisId);
    response.end(answer.json);
  }

  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const node: StubServer = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    finalHeight: null,
    calls,
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
  return node;
}

/** A URL where nothing listens. */
export async function deadUrl(): Promise<string> {
  const node = await startStubServer(() => 'drop');
  await node.close();
  return node.url;
}

/**
 * Replaces the clocks and `fetch` until the test ends, and returns the URL of a stub node without a socket for each of
 * `responders`. Nothing then takes time, except what the test passes with `vi.advanceTimersByTimeAsync`.
 */
export function stubNodesInVirtualTime(...responders: readonly Respond[]): string[] {
  const nodes = new Map(responders.map((respond, i) => [`http://node${i}.invalid/`, answering(respond, [])]));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
  const requests = vi.spyOn(globalThis, 'fetch').mockImplementation(
    (url, init) =>
      new Promise((resolve, reject) => {
        init?.signal?.addEventListener('abort', () => reject(init.signal?.reason));
        void nodes.get(new URL(String(url)).href)!(String(init?.body)).then(answer => {
          if (answer === 'drop') reject(new TypeError('fetch failed'));
          else if (answer !== 'hang') resolve(new Response('raw' in answer ? answer.raw : answer.json));
        });
      }),
  );
  onTestFinished(() => {
    requests.mockRestore();
    vi.useRealTimers();
  });
  return [...nodes.keys()];
}

/** Lets `ms` of virtual time pass, and returns the result that `work` has by then, if any. */
export async function resultAfter<T>(ms: number, work: Promise<T>): Promise<T | 'pending'> {
  await vi.advanceTimersByTimeAsync(ms);
  return Promise.race([work, Promise.resolve('pending' as const)]);
}

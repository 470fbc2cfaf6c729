import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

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

/**
 * Starts an HTTP server on loopback that answers JSON-RPC calls with what `respond` returns. `count` is the number of
 * calls of that method so far, from 1. A `tx_submitAndWait` becomes a call of `tx_submit` and one of `tx_wait`.
 */
export async function startStubServer(
  respond: (method: string, params: Record<string, unknown>, count: number) => StubAnswer | Promise<StubAnswer>,
): Promise<StubServer> {
  const calls: StubServer['calls'] = [];
  const server = createServer((request, response) => void handle(request, response));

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

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // An attempt to open a WebSocket, which is not supported.
    if (request.method !== 'POST') return void response.writeHead(404).end();
    const body = JSON.parse(await text(request));
    const answers: unknown[] = [];
    for (const { method, params, id } of Array.isArray(body) ? body : [body]) {
      const answer = await answerTo(method, params);
      if (answer === 'drop') return void request.socket.destroy();
      if (answer === 'hang') return;
      if ('raw' in answer) return void response.end(answer.raw);
      answers.push({ jsonrpc: '2.0', id, ...answer });
    }
    if (node.finalHeight !== null) response.setHeader('quorate-final-height', node.finalHeight);
    if (node.genesisId !== undefined) response.setHeader('quorate-genesis', node.genesisId);
    // In another order than the calls, as the specification allows.
    response.end(JSON.stringify(Array.isArray(body) ? answers.reverse() : answers[0]));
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

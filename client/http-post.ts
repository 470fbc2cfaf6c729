/** Sends one HTTP request to a node, and reads its response. */
import type { NodeUrl } from './node-url.ts';
import { tryParseJson } from './untrusted-json.ts';

/** Without this bound, a faulty server could fill the client's memory. Nodes send at most 16 MiB. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;

export interface Reply {
  readonly status: number;
  /** The header `Quorate-Final-Height` (docs/rpc.md). */
  readonly finalHeight: string | null;
  /** The body; undefined if it is not JSON. */
  readonly json: unknown;
}

/** Rejects if the connection fails, the response is too large, or `signal` is aborted. */
export type Post = (body: string, signal: AbortSignal) => Promise<Reply>;

export function postTo(node: NodeUrl, fetch: typeof globalThis.fetch): Post {
  const headers = { 'content-type': 'application/json', ...node.headers };
  return async (body, signal) => {
    const response = await fetch(node.url, { method: 'POST', headers, body, redirect: 'error', signal });
    const json = tryParseJson(await readText(response));
    return { status: response.status, finalHeight: response.headers.get('quorate-final-height'), json };
  };
}

async function readText(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  // Some browsers cannot iterate over streams.
  const reader = response.body?.getReader();
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    bytes += part.value.length;
    if (bytes > RESPONSE_BYTES_MAX) {
      await reader?.cancel();
      throw new Error(`an answer of more than ${RESPONSE_BYTES_MAX} bytes`);
    }
    text += decoder.decode(part.value, { stream: true });
  }
  return text + decoder.decode();
}

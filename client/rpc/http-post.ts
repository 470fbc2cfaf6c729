/** Sends one HTTP request to a node with `fetch`, and reads its response. Import `postTo` from `#http-post`. */

import type { NodeUrl } from './node-url.ts';
import { credentialsOf } from './node-url.ts';
import { RECEIPT_RESPONSE_BYTES_MAX } from './response-size.ts';
import { tryParseJson } from './untrusted-json.ts';

/** Without a bound, a faulty server could fill the client's memory. */
export const TOO_LARGE = `an answer of more than ${RECEIPT_RESPONSE_BYTES_MAX} bytes`;

export const FINAL_HEIGHT_HEADER = 'quorate-final-height';
export const GENESIS_HEADER = 'quorate-genesis';

export const headersFor = (node: NodeUrl) => ({ 'content-type': 'application/json', ...node.headers });

export interface Reply {
  readonly status: number;
  /** The header `Quorate-Final-Height` (docs/rpc.md). */
  readonly finalHeight: string | null;
  /** The header `Quorate-Genesis`: the network that the height belongs to. */
  readonly genesisId: string | null;
  /** The body; undefined if it is not JSON. */
  readonly json: unknown;
}

/** Rejects if the connection fails, the response is too large, or `signal` is aborted. */
export type Post = (body: string, signal: AbortSignal) => Promise<Reply>;

export function postTo(node: NodeUrl, fetch = globalThis.fetch): Post {
  return async (body, signal) => {
    const headers = { ...headersFor(node), ...(node.authToken !== undefined && (await credentialsOf(node))) };
    const response = await fetch(node.url, { method: 'POST', headers, body, redirect: 'error', signal });
    const json = tryParseJson(await readText(response));
    const finalHeight = response.headers.get(FINAL_HEIGHT_HEADER);
    return { status: response.status, finalHeight, genesisId: response.headers.get(GENESIS_HEADER), json };
  };
}

export async function readText(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  // Some browsers cannot iterate over streams.
  const reader = response.body?.getReader();
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    bytes += part.value.length;
    if (bytes > RECEIPT_RESPONSE_BYTES_MAX) {
      await reader?.cancel();
      throw new Error(TOO_LARGE);
    }
    text += decoder.decode(part.value, { stream: true });
  }
  return text + decoder.decode();
}

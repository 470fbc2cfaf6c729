/** Sends one HTTP request to a node with `fetch`, and reads its response. Import `postTo` from `#http-post`. */

import type { NodeUrl } from './node-url.ts';
import { credentialsOf } from './node-url.ts';
import { readBytesMax } from './response-size.ts';
import { tryParseJson } from './untrusted-json.ts';

export const TOO_LARGE = 'an answer that is larger than any of a node';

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
export type Post = (body: string, signal: AbortSignal, withReceipt?: boolean) => Promise<Reply>;

export function postTo(node: NodeUrl, fetch = globalThis.fetch): Post {
  return async (body, signal, withReceipt) => {
    const headers = { ...headersFor(node), ...(node.authToken !== undefined && (await credentialsOf(node))) };
    const response = await fetch(node.url, { method: 'POST', headers, body, redirect: 'error', signal });
    const json = tryParseJson(await readText(response, withReceipt));
    const finalHeight = response.headers.get(FINAL_HEIGHT_HEADER);
    return { status: response.status, finalHeight, genesisId: response.headers.get(GENESIS_HEADER), json };
  };
}

export async function readText(response: Response, withReceipt = false): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  // Some browsers cannot iterate over streams.
  const reader = response.body?.getReader();
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    bytes += part.value.length;
    if (bytes > readBytesMax(withReceipt)) {
      await reader?.cancel();
      throw new Error(TOO_LARGE);
    }
    text += decoder.decode(part.value, { stream: true });
  }
  return text + decoder.decode();
}

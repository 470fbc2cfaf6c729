import type { RpcCall } from '../../../explorer/page-handler.ts';
import { idempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { addressOf } from '../node/rpc/ledger.ts';
import { pages } from './visit.ts';

export const search = pages['/search']!;

export const item = (id: string) => `/item?id=${encodeURIComponent(`https://id.gs1.org/${id}`)}`;
export const paidOnce = (by: string, name: string) =>
  `/key?name=${encodeURIComponent(idempotencyKey(addressOf(by), name))}`;

/** The links on the page of results. */
export async function resultsOf(call: RpcCall, q: string): Promise<readonly (readonly [to: string, name: string])[]> {
  const found = await search(call, { q });
  if (!found.ok || found.value.type !== 'page') throw new Error('no page');
  return [...found.value.body.markup.matchAll(/<a href="(.*?)">(.*?)</g)].map(([, to, name]) => [to!, name!.trim()]);
}

/** Searches the idempotency keys that accounts have used. */

import type { IdempotencyKey } from '../../../client/idempotency/idempotency.ts';
import { decodeName } from '../../../client/idempotency/name.ts';
import { eachPage } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { idempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { unwrap } from '../../../ledger/types/errors.ts';

export async function* keysOf(rpc: Rpc, sender: Address): AsyncGenerator<IdempotencyKey> {
  const prefix = idempotencyKey(sender, '');
  for await (const page of eachPage(rpc, 'kv_list', { prefix }))
    for (const { key, value } of page)
      yield { name: decodeName(key.slice(prefix.length)), key, value: decodeResponseBase64(value) };
}

export async function withKeys(rpc: Rpc, accounts: readonly Address[]): Promise<Address[]> {
  const pages = await rpc.callMany(
    'kv_list',
    accounts.map(account => ({ prefix: idempotencyKey(account, ''), limit: 1 })),
  );
  return accounts.filter((_, i) => unwrap(pages[i]!).items.length > 0);
}

import * as v from 'valibot';
import { expect, it } from 'vitest';
import type { Filter } from '../../../../client/api.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { keysTopic } from '../../../../modules/kv/api/index.ts';
import { followKeys } from '../../../../modules/kv/client/key-stream.ts';
import { startTestNetwork } from '../../../e2e/network.ts';

const write = (key: string, text: string) => operationOf(put, { key, value: utf8(text), ttlMs: null, condition: null });
const textOf = ({ key, value }: { key: string; value: string | null }) => `${key}=${value && atob(value)}`;

async function take<T>(count: number, stream: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const each of stream) if (items.push(each) === count) break;
  return items;
}

it('the topic keys delivers each change with its value, at the cursor of its event', async context => {
  const { nodes, senders } = await startTestNetwork(context, { senders: 2, validators: 1 });
  const { rpc, url } = nodes[0]!;
  const send = (...operations: Operation[]) => sendOperations(rpc, senders[0]!, operations);
  const pay = (amount: bigint) => operationOf(transfer, { token: 'QRT', to: senders[1]!.address, amount });
  const deletion = operationOf(remove, { key: 'a', condition: null });
  unwrap(await send(pay(1n), write('a', 'one'), write('b', ''), pay(1n), write('a', 'two'), deletion));
  expect((await send(write('a', 'refused'), pay(2n ** 120n))).ok).toBe(false);
  unwrap(await send(write('kv', 'three'), write('1', 'four')));
  const read = (count: number, filter: Filter, from = '1:0') => take(count, subscribe([url], 'keys', { filter, from }));
  const texts = async (...query: Parameters<typeof read>) => (await read(...query)).map(({ item }) => textOf(item));

  const expected = ['a=one', 'b=', 'a=two', 'a=null', 'kv=three', '1=four'];
  const all = await read(6, {});
  expect(all.map(({ item }) => textOf(item))).toEqual(expected);
  for (const { item } of all) expect(v.parse(keysTopic.item, item)).toEqual(item);
  const events = await take(8, subscribe([url], 'events', { from: '1:0' }));
  expect(all.map(each => each.next)).toEqual(events.filter(({ item }) => item.attributes.key).map(each => each.next));
  expect(await texts(4, {}, all[1]!.next)).toEqual(expected.slice(2));
  // These are also how the kind of each event and a revision begin.
  expect(await texts(2, { prefix: ['kv', '1'] })).toEqual(expected.slice(4));
  expect((await take(3, followKeys([url], 'a', { from: '1:0' }))).map(textOf)).toEqual(['a=one', 'a=two', 'a=null']);
});

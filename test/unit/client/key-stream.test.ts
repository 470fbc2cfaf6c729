import { expect, test } from 'vitest';
import type { Topics } from '../../../client/api.ts';
import { createValueReader } from '../../../client/key-stream.ts';
import type { Rpc } from '../../../client/rpc.ts';
import { ok } from '../../../ledger/types/errors.ts';

test('fetches a transaction that changed many keys only once', async () => {
  const revisions = Array.from({ length: 100 }, (_, i) => String(i));
  const operations = revisions.map(value => ({ kind: 'kv.put', payload: { value } }));
  const events = revisions.map(revision => ({ kind: 'kv.changed', attributes: { revision } }));
  let calls = 0;
  const call = async (_method: string, { id }: { id: string }) => {
    calls++;
    return ok({ status: 'final', transaction: { id, operations }, receipt: { events } });
  };
  const { signal } = new AbortController();
  const valueIn = createValueReader([{ call } as unknown as Rpc]);
  for (const transaction of ['one', 'other'])
    expect(
      await Promise.all(events.map(event => valueIn({ transaction, ...event } as unknown as Topics['events'], signal))),
    ).toEqual(revisions);
  expect(calls).toBe(2);
});

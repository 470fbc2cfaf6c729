import { expect, onTestFinished, test, vi } from 'vitest';
import type { Topics } from '../../../client/api.ts';
import { createValueReader } from '../../../client/key-stream.ts';
import type { Rpc } from '../../../client/rpc.ts';
import { err, ok } from '../../../ledger/types/errors.ts';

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

const known = { transaction: { operations: [{ kind: 'kv.put', payload: { value: 'v' } }] }, status: 'final' };
const event = { transaction: 'one', kind: 'kv.changed', attributes: { revision: '1' } };

test.each([
  ['UNREACHABLE', Number.POSITIVE_INFINITY, 'v'],
  ['UNREACHABLE', 60_000, 'UNREACHABLE'],
  ['NOT_FOUND', Number.POSITIVE_INFINITY, 'NOT_FOUND'],
])('five minutes of %s with a retryTimeoutMs of %d result in %s', async (code, retryTimeoutMs, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const call = vi.fn().mockResolvedValue(err({ code }));
  const valueIn = createValueReader([{ call } as unknown as Rpc], retryTimeoutMs);
  const outcome = valueIn(event as unknown as Topics['events'], new AbortController().signal).catch(
    error => error.code,
  );
  await vi.advanceTimersByTimeAsync(300_000);
  call.mockResolvedValue(ok({ ...known, receipt: { events: [event] } }));
  await vi.runAllTimersAsync();
  expect(await outcome).toBe(expected);
});

test.each([
  ['UNREACHABLE', 'v'],
  ['NOT_FOUND', 'NOT_FINAL_YET'],
])('five minutes of %s, beside a node that has the transaction as pending, result in %s', async (code, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const behind = { call: async () => ok({ ...known, status: 'pending', receipt: null }) };
  const call = vi.fn().mockResolvedValue(err({ code }));
  setTimeout(() => call.mockResolvedValue(ok({ ...known, receipt: { events: [event] } })), 300_000);
  const onRetry = vi.fn();
  const valueIn = createValueReader([behind, { call }] as unknown as Rpc[], Number.POSITIVE_INFINITY, onRetry);
  const outcome = valueIn(event as unknown as Topics['events'], new AbortController().signal).catch(({ code }) => code);
  await vi.runAllTimersAsync();
  expect(await outcome).toBe(expected);
  expect(onRetry.mock.calls.length > 0).toBe(code === 'UNREACHABLE');
});

test('fetches a transaction again after a failure', async () => {
  const call = vi.fn().mockRejectedValueOnce(new Error('failed'));
  call.mockResolvedValue(ok({ ...known, receipt: { events: [event] } }));
  const valueIn = createValueReader([{ call } as unknown as Rpc]);
  const read = () => valueIn(event as unknown as Topics['events'], new AbortController().signal);
  await expect(read()).rejects.toThrow('failed');
  expect(await read()).toBe('v');
});

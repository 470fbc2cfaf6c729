import { afterAll, expect, test, vi } from 'vitest';
import { keyValues } from '../../../../../ledger/system/kv/key-value.ts';
import { kvApi } from '../../../../../modules/kv/api/index.ts';
import { rpcServer } from '../../../../unit/node/rpc/harness.ts';

const rpc = await rpcServer({}, afterAll);

test('kv_get, kv_list and kv_getHistory return keys and their changes', async () => {
  const { height, ...found } = await rpc.call('kv_get', ['org/price']);
  expect(found).toMatchObject({ key: 'org/price', value: 'Ny4yMA==', member: 'org', until: null });
  expect((await rpc.call('kv_list', ['org/'])).items).toEqual([found]);
  expect(await rpc.call('kv_getHistory', ['org/price'])).toEqual({ items: [], next: null, oldestHeight: 1 });
});

test('kv_list shows nothing of a block that becomes final during the call, except for a renewal', async () => {
  const { ledger, call } = await rpcServer();
  const status = ledger.chain.status();
  function entriesOf(untils: Record<string, number | null>) {
    const entries = new Map<string, Uint8Array>();
    const state = { get: () => null, set: (key: string, value: Uint8Array | null) => void entries.set(key, value!) };
    for (const [key, until] of Object.entries(untils))
      keyValues.set(state, { value: Uint8Array.of(1), member: 'acme' as never, created: 1, changed: 1, until }, key);
    return entries;
  }
  const clock = vi.spyOn(ledger.chain, 'status').mockReturnValue(status);
  vi.spyOn(ledger.state, 'list').mockImplementation(() => {
    ledger.record();
    const later = entriesOf({ 'job/2': null, lapsed: status.now + 5, renewed: status.now + 100 });
    vi.spyOn(ledger.state, 'newest').mockReturnValue({ get: key => later.get(key) ?? null });
    clock.mockReturnValue({ ...status, now: status.now + 10 });
    return [...entriesOf({ 'job/1': null, lapsed: status.now + 5, renewed: status.now + 5 })];
  });
  expect((await call('kv_list')).items).toMatchObject([{ key: 'job/1' }, { key: 'renewed' }]);
});

test('every method is called successfully by a test above', () => {
  expect(rpc.untested(kvApi.methods!(rpc.ledger as never))).toEqual([]);
});

import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../../app/client.ts';
import { type SendOptions, sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { parseTransactionFile } from '../../../../client/transactions/transaction-file.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { ChainId, TransactionId } from '../../../../ledger/types/ids.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { failure, startStubServer } from '../../../unit/client/stub-server.ts';

const key = { type: 'ed25519', secret: new Uint8Array(32).fill(7) } as const;
const address = accountAddress(1, [publicKeyOf(key)]);

it('does not report a refusal if another call may have done the same, and no node can tell', async () => {
  let id = '';
  const node = await startStubServer((method, { tx }, count) => {
    if (method === 'chain_getStatus') return { result: { chainId: 'test', now: new Date().toISOString() } };
    // The name is free at first, and taken when the transaction is recorded.
    if (method === 'kv_get') return count === 1 ? failure('NOT_FOUND') : 'drop';
    if (method === 'tx_submit') id = unwrap(parseTransactionFile(String(tx))).id;
    const refused = { succeeded: false, operation: 0, code: 'CONDITION_FAILED', concerns: '1', events: [] };
    return { result: method === 'tx_submit' ? id : { transaction: id, height: 5, index: 0, ...refused } };
  });
  onTestFinished(() => node.close());
  const rpc = rpcClient({ urls: [node.url], retryTimeoutMs: 0 });
  const payment = [operationOf(transfer, { token: 'QRT', to: address, amount: 1n })];
  const sent = await sendOperations(rpc, { address, key }, payment, { once: 'invoice-1' });
  expect(sent).toMatchObject({ ok: false, error: { code: 'OUTCOME_UNKNOWN', data: { id, lastError: 'UNREACHABLE' } } });
});

const price = { key: 'org0/price', value: new Uint8Array(), ttlMs: null, condition: null };
const terms = {
  payments: [{ ledger: 'test' as ChainId, from: address, to: address, token: 'QRT', amount: 1n }],
  until: 1,
};

it.each([
  ['kv.put of org0/price', [operationOf(put, price)]],
  ['tokens.transfer of QRT', [operationOf(transfer, { token: 'QRT', to: address, amount: 1n })]],
  [
    'deals.setAside of QRT',
    [operationOf(open, terms), operationOf(setAside, { which: { type: 'here', deal: null }, payment: 0 })],
  ],
  [
    'deals.setAside of payment 0',
    [operationOf(setAside, { which: { type: 'here', deal: '0e'.repeat(32) as TransactionId }, payment: 0 })],
  ],
  ['deals.open', [operationOf(open, terms)]],
])('names what the ledger refused: %s', async (what, operations) => {
  const refused = { succeeded: false, operation: operations.length - 1, code: 'REFUSED', concerns: '57', events: [] };
  const node = await startStubServer((method, { tx, id }) => {
    if (method === 'chain_getStatus') return { result: { chainId: 'test', now: new Date().toISOString() } };
    if (method === 'tx_submit') return { result: unwrap(parseTransactionFile(String(tx))).id };
    return { result: { transaction: id, height: 5, index: 0, ...refused } };
  });
  onTestFinished(() => node.close());
  const sent = await sendOperations(rpcClient({ urls: [node.url] }), { address, key }, operations);
  const message = `the ledger refused ${what} by ${address}: see docs/reference/modules/ for this code (57)`;
  expect(sent).toMatchObject({ error: { message } });
});

it('sends nothing to another network with the same chain id, once a client has sent to one', async () => {
  const nodeOf = async genesisId => {
    const node = await startStubServer(method =>
      method === 'chain_getStatus' ? { result: { genesisId, now: new Date().toISOString() } } : failure('PRUNED'),
    );
    onTestFinished(() => node.close());
    return Object.assign(node, { genesisId });
  };
  const [own, other] = [await nodeOf('01'.repeat(32)), await nodeOf('02'.repeat(32))];
  const rpc = rpcClient({ urls: [own.url, other.url], retryTimeoutMs: 0 });
  const send = () => sendOperations(rpc, { address, key }, [operationOf(put, price)], { timeoutMs: 1_000 });
  // The first node refuses in a way that lets the client ask the next.
  expect((await send()).ok).toBe(false);
  expect(own.calls.map(({ method }) => method)).toContain('tx_submit');
  await own.close();
  expect((await send()).ok).toBe(false);
  expect(new Set(other.calls.map(({ method }) => method))).toEqual(new Set(['chain_getStatus']));
});

it('returns the earlier transaction if the name was used for other operations', async () => {
  const id = '0e'.repeat(32);
  const node = await startStubServer(method => {
    if (method === 'kv_get') return { result: { value: 'AAAA' } };
    return { result: method === 'kv_getHistory' ? { items: [{ transaction: id }], next: null } : {} };
  });
  onTestFinished(() => node.close());
  const deal = [operationOf(open, terms)];
  const sent = await sendOperations(rpcClient({ urls: [node.url] }), { address, key }, deal, { once: 'ticket-1' });
  expect(sent).toMatchObject({ ok: false, error: { code: 'NAME_TAKEN', data: { transaction: id } } });
});

it('waits for at most six minutes, even if the local clock is hours behind', async () => {
  const now = vi.spyOn(performance, 'now');
  onTestFinished(() => now.mockRestore());
  const began = performance.now();
  const node = await startStubServer(method => {
    if (method === 'chain_getStatus')
      return { result: { chainId: 'test', now: new Date(Date.now() + 3 * 3_600_000).toISOString() } };
    now.mockReturnValue(began + 6 * 60_000 + 1_000);
    return 'drop';
  });
  onTestFinished(() => node.close());
  const rpc = rpcClient({ urls: [node.url], retryTimeoutMs: 0 });
  const payment = [operationOf(transfer, { token: 'QRT', to: address, amount: 1n })];
  expect(await sendOperations(rpc, { address, key }, payment)).toMatchObject({ error: { code: 'OUTCOME_UNKNOWN' } });
});

it('ends when its time is up or its signal is aborted, even before there is a transaction', async () => {
  const node = await startStubServer(() => 'hang');
  onTestFinished(() => node.close());
  const rpc = rpcClient({ urls: [node.url], timeoutMs: 60_000 });
  const payment = [operationOf(transfer, { token: 'QRT', to: address, amount: 1n })];
  const send = (options: SendOptions) => sendOperations(rpc, { address, key }, payment, { once: 'rent', ...options });
  expect(await send({ timeoutMs: 200 })).toMatchObject({ error: { code: 'UNREACHABLE' } });
  await expect(send({ signal: AbortSignal.timeout(200) })).rejects.toThrow('aborted due to timeout');
});

it('signs for the ledger of the caller, whatever chain id a node reports', async () => {
  let signedFor = '';
  const node = await startStubServer((method, { tx }) => {
    if (method === 'chain_getStatus') return { result: { chainId: 'other', now: new Date().toISOString() } };
    signedFor = unwrap(parseTransactionFile(String(tx))).body.chainId;
    return failure('WRONG_CHAIN');
  });
  onTestFinished(() => node.close());
  const payment = [operationOf(transfer, { token: 'QRT', to: address, amount: 1n })];
  await sendOperations(rpcClient({ urls: [node.url] }), { address, key }, payment, { chainId: 'own' });
  expect(signedFor).toBe('own');
});

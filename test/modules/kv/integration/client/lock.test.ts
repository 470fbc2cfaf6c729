import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { pause } from '../../../../../client/rpc/timer.ts';
import { parseTransactionFile } from '../../../../../client/transactions/transaction-file.ts';
import { accountAddress } from '../../../../../ledger/crypto/keys.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { acquireLock } from '../../../../../modules/kv/client/lock.ts';
import { LONG } from '../../../../support/long.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import {
  failure,
  type Respond,
  resultAfter,
  type StubAnswer,
  startStubServer,
  stubNodesInVirtualTime,
} from '../../../../unit/client/stub-server.ts';

const key = { type: 'ed25519', secret: new Uint8Array(32).fill(7) } as const;
const holder = { address: accountAddress(1, [publicKeyOf(key)]), key };

const ttlMs = 5_000;

/** A node that grants every lease. It awaits `delay` before it tells its status for the `count`th time. */
function granting(driftMs: number, delay: (count: number) => Promise<void> | null = () => null): Respond {
  let id = '';
  return async (method, { tx }, count): Promise<StubAnswer> => {
    const now = Date.now();
    if (method === 'chain_getStatus') {
      await delay(count);
      return { result: { now: new Date().toISOString(), driftMs } };
    }
    if (method === 'kv_get') return failure('NOT_FOUND', -32004);
    if (method === 'kv_list') return { result: { items: [], next: null } };
    if (method === 'tx_submit') id = unwrap(parseTransactionFile(String(tx))).id;
    const events = [{ kind: 'kv.changed', attributes: { created: '1', until: String(now + ttlMs) } }];
    const receipt = { transaction: id, height: 1, index: 0, succeeded: true, operation: null, code: null };
    return { result: method === 'tx_submit' ? id : { ...receipt, concerns: null, events } };
  };
}

/** Takes the lock in virtual time, and returns whether it is lost `afterMs` after the request. */
async function isLostAfter(afterMs: number, ...nodes: readonly Respond[]): Promise<boolean> {
  const taken = await resultAfter(
    afterMs,
    acquireLock('job', { urls: stubNodesInVirtualTime(...nodes), holder, ttlMs }),
  );
  if (taken === 'pending') throw new Error('the lock was not granted');
  const lock = unwrap(taken);
  const isLost = lock.lost.aborted;
  await resultAfter(ttlMs, lock.release());
  return isLost;
}

const freezing = (): Respond => granting(500, count => (count === 1 ? null : new Promise(() => {})));

it('loses the lock if its only node freezes', async () => {
  expect(await isLostAfter(ttlMs, freezing())).toBe(true);
});

it('renews the shortest lock on a second node if the first one freezes', async () => {
  expect(await isLostAfter(ttlMs, freezing(), granting(500))).toBe(false);
});

it('renews a lock in time that a slow node has granted late', async () => {
  const slow = granting(0, count => (count === 1 ? pause(3_500) : null));
  expect(await isLostAfter(ttlMs + 500, slow)).toBe(false);
});

it(
  'does not take a held lock for expired if the local clock is ahead, and so does not ask for it in a loop',
  LONG,
  async () => {
    const now = Date.now();
    let id = '';
    const node = await startStubServer((method, { tx } = {}): StubAnswer => {
      if (method === 'chain_getStatus') return { result: { chainId: 'test', now: new Date(now).toISOString() } };
      if (method === 'kv_get')
        return { result: { key: 'job', createRevision: 1, until: new Date(now + 60_000).toISOString(), height: 1 } };
      if (method === 'kv_list') return { result: { items: [], next: null } };
      if (method === 'tx_submit') id = unwrap(parseTransactionFile(String(tx))).id;
      const receipt = { succeeded: true, operation: null, code: null, concerns: null, events: [] };
      return { result: method === 'tx_submit' ? id : { transaction: id, height: 1, index: 0, ...receipt } };
    });
    const clock = vi.spyOn(Date, 'now').mockReturnValue(now + 3_600_000);
    onTestFinished(() => {
      clock.mockRestore();
      return node.close();
    });
    const controller = new AbortController();
    const onWaiting = vi.fn();
    const frozen = await startStubServer(() => 'hang');
    const sockets: string[] = [];
    vi.stubGlobal(
      'WebSocket',
      class extends WebSocket {
        constructor(url: string) {
          super(url);
          sockets.push(url);
        }
      },
    );
    onTestFinished(() => {
      vi.unstubAllGlobals();
      return frozen.close();
    });
    const urls = [frozen.url, node.url];
    const taken = acquireLock('job', { urls, holder, ttlMs: 30_000, signal: controller.signal, onWaiting });
    const reads = () => node.calls.filter(each => each.method === 'kv_get').length;
    await waitUntil(() => onWaiting.mock.calls.length > 0);
    const before = reads();
    await pause(1_500);
    expect(reads()).toBe(before);
    controller.abort(new Error('enough'));
    await expect(taken).rejects.toThrow('enough');
    expect(sockets[0], 'it subscribes at the node that answers').toContain(new URL(node.url).host);
  },
);

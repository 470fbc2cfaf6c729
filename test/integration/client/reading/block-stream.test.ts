import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { blocksFrom } from '../../../../client/reading/block-stream.ts';
import type { CallOptions, Rpc } from '../../../../client/rpc/rpc.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import { failure, startStubServer } from '../../../unit/client/stub-server.ts';

const network = { result: { genesisId: 'a1' } };

it('throws OTHER_NETWORK when the network was created again, instead of waiting for ever', async () => {
  // The network is created again while the client waits for block 7.
  const node = await startStubServer((method, _, count) => {
    if (method === 'chain_getStatus') return count < 3 ? network : { result: { genesisId: 'b2' } };
    return failure('NOT_FOUND', -32004);
  });
  onTestFinished(() => node.close());
  const rpc = rpcClient({ urls: [node.url] });
  const refusal = { code: 'OTHER_NETWORK', data: { genesisId: 'a1' } };
  await expect(blocksFrom(rpc, 7, { genesisId: 'c3' }).next()).rejects.toMatchObject(refusal);
  await expect(blocksFrom(rpc, 7).next()).rejects.toMatchObject({ ...refusal, data: { genesisId: 'b2' } });
});

it('switches to another node when one is cut off from its network', async () => {
  let isCut = false;
  const cut = await startStubServer((method, { height }) => {
    if (method === 'chain_getStatus') return network;
    return isCut ? failure('NOT_FOUND', -32004) : { result: { header: { height } } };
  });
  const good = await startStubServer((method, { height }) =>
    method === 'chain_getStatus' ? network : { result: { header: { height } } },
  );
  onTestFinished(async () => void (await Promise.all([cut.close(), good.close()])));
  const blocks = blocksFrom(rpcClient({ urls: [cut.url, good.url] }), 6);
  await blocks.next();
  // The node has not noticed yet.
  isCut = true;
  expect((await blocks.next()).value.header.height).toBe(7);
});

it('yields blocks in order, retries one that is not final yet, and throws PRUNED', async () => {
  const node = await startStubServer((method, { height }, count) => {
    if (method === 'chain_getStatus') return network;
    // The first request for block 7 comes too early.
    if (height === 7 && count === 2) return failure('NOT_FOUND', -32004);
    return height === 8 ? failure('PRUNED', -32004) : { result: { header: { height } } };
  });
  onTestFinished(() => node.close());
  const heights: number[] = [];
  const follow = async () => {
    for await (const { header } of blocksFrom(rpcClient({ urls: [node.url] }), 6)) heights.push(header.height);
  };
  await expect(follow()).rejects.toMatchObject({ code: 'PRUNED' });
  expect(heights).toEqual([6, 7]);
  const asked = node.calls.filter(({ method }) => method === 'chain_getBlock');
  expect(asked.map(({ params }) => params.height)).toEqual([6, 7, 7, 8]);
  expect(asked[0]!.params).toMatchObject({ full: true, timeoutMs: expect.any(Number) });
});

it('fetches the transactions of a block one by one if the block is too large for one response', async () => {
  const transactions = [{ id: 'a' }, { id: 'b' }];
  const node = await startStubServer((method, { height, full, id }) => {
    if (method === 'chain_getStatus') return network;
    if (method === 'tx_get') return { result: { transaction: { id }, receipt: { succeeded: id === 'a' } } };
    if (height === 7) return failure('PRUNED', -32009);
    return full
      ? failure('RESPONSE_TOO_LARGE', -32005)
      : { result: { transactions: transactions.map(each => each.id) } };
  });
  onTestFinished(() => node.close());
  const blocks = blocksFrom(rpcClient({ urls: [node.url] }), 6);
  expect((await blocks.next()).value.transactions).toEqual([
    { id: 'a', receipt: { succeeded: true } },
    { id: 'b', receipt: { succeeded: false } },
  ]);
  await expect(blocks.next()).rejects.toMatchObject({ code: 'PRUNED' });
});

/** Follows a node with the final height `finalHeight()`, whose blocks have `transactionsAt(height)` transactions. */
function follow(
  finalHeight: () => number,
  transactionsAt = (_height: number) => 1,
  limitedAbove = Number.POSITIVE_INFINITY,
  answeredHeight = 0,
) {
  const signals: AbortSignal[] = [];
  async function call(
    method: string,
    { height }: { readonly height: number },
    { signal, onRetry, onAnswer }: CallOptions,
  ) {
    if (method === 'chain_getStatus') return ok({ genesisId: 'a1', finalHeight: finalHeight() });
    signals.push(signal!);
    onAnswer?.(answeredHeight, '');
    if (height > limitedAbove) onRetry!({ code: 'BUSY', message: '', hint: '' });
    return ok({ header: { height }, transactions: { length: transactionsAt(height) } });
  }
  const blocks = blocksFrom({ call } as unknown as Rpc, 1);
  let height = 0;
  /** Returns how many blocks after `last` have been asked for by then. */
  async function aheadAt(last: number): Promise<number> {
    while (height < last) expect((await blocks.next()).value.header.height).toBe(++height);
    await setImmediate();
    return signals.length - last;
  }
  return { blocks, signals, aheadAt };
}

it('fetches many small blocks at a time, and few large ones, but none that may not be final', async () => {
  const { aheadAt } = follow(
    () => 100,
    height => (height <= 50 ? 0 : 500),
  );
  expect([await aheadAt(1), await aheadAt(2), await aheadAt(30), await aheadAt(80)]).toEqual([0, 1, 15, 3]);
  expect([await aheadAt(99), await aheadAt(100), await aheadAt(101)]).toEqual([1, 0, 0]);
});

it('notices that it has fallen behind', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let finalHeight = 0;
  const { aheadAt } = follow(() => finalHeight);
  await aheadAt(20);
  finalHeight = 30;
  expect(await aheadAt(21)).toBe(0);
  vi.advanceTimersByTime(1_001);
  expect(await aheadAt(22)).toBe(8);
});

it('learns that from the answers with blocks, too', async () => {
  expect(await follow(() => 0, undefined, undefined, 30).aheadAt(22)).toBe(8);
});

it('fetches one block at a time while its calls have to be repeated', async () => {
  const { aheadAt } = follow(() => 100, undefined, 40);
  expect(await aheadAt(20)).toBe(15);
  expect(await aheadAt(60)).toBe(0);
});

it('cancels its calls when the caller stops, so that the process can end', async () => {
  const { blocks, signals, aheadAt } = follow(() => 100);
  await aheadAt(20);
  await blocks.return(undefined as never);
  expect(signals.at(-1)!.aborted).toBe(true);
});

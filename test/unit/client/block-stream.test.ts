import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { blocksFrom } from '../../../client/block-stream.ts';
import { type Rpc, rpcClient } from '../../../client/rpc.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { failure, startStubServer } from './stub-server.ts';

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

/** Follows a node with the final height `finalHeight()`. `rounds` has the blocks that were asked for at the same time. */
function follow(finalHeight: () => number, transactionsAt: (height: number, attempt: number) => number | null) {
  const rounds: number[][] = [];
  let isRoundOpen = false;
  async function call(method: string, { height }: { readonly height: number }) {
    if (method === 'chain_getStatus') return ok({ genesisId: 'a1', finalHeight: finalHeight() });
    if (!isRoundOpen) rounds.push([]);
    isRoundOpen = true;
    rounds.at(-1)!.push(height);
    const length = transactionsAt(height, rounds.flat().filter(each => each === height).length);
    await setImmediate();
    isRoundOpen = false;
    return length === null ? err({ code: 'BUSY' }) : ok({ header: { height }, transactions: { length } });
  }
  const blocks = blocksFrom({ call } as unknown as Rpc, 1);
  let height = 0;
  return {
    sizes: () => rounds.map(each => each.length),
    async readUpTo(last: number) {
      while (height < last) expect((await blocks.next()).value.header.height).toBe(++height);
    },
  };
}

it('fetches many small blocks at a time, and few large ones, but none that may not be final', async () => {
  const { sizes, readUpTo } = follow(
    () => 44,
    height => (height <= 17 ? 1 : 500),
  );
  await readUpTo(46);
  expect(sizes()).toEqual([1, 16, 16, 4, 4, 3, 1, 1]);
});

it('notices that it has fallen behind', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let finalHeight = 0;
  const { sizes, readUpTo } = follow(
    () => finalHeight,
    () => 1,
  );
  await readUpTo(2);
  finalHeight = 10;
  vi.advanceTimersByTime(1_001);
  await readUpTo(10);
  expect(sizes()).toEqual([1, 1, 8]);
});

it('asks again for a block that it could not fetch in advance', async () => {
  const { sizes, readUpTo } = follow(
    () => 6,
    (height, attempt) => (height === 4 && attempt === 1 ? null : 1),
  );
  await readUpTo(6);
  expect(sizes()).toEqual([1, 5, 1, 2]);
});

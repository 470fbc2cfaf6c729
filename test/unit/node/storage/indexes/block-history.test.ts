import { expect, it, onTestFinished, vi } from 'vitest';
import { appendHistory } from '../../../../../ledger/block-state.ts';
import { EMPTY_FRONTIER, frontierRoot } from '../../../../../ledger/crypto/merkle.ts';
import { nodeKey, openBlockHistory, SUBTREE_BLOCKS } from '../../../../../node/storage/indexes/block-history.ts';
import { openLevel } from '../../../../../node/storage/level/level.ts';
import { deleteMeta, SAVED_SUBTREES } from '../../../../../node/storage/metadata.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { makeChain } from '../chain.ts';
import { open } from '../fixtures.ts';

const { blocks, finals } = makeChain(4 * SUBTREE_BLOCKS + 1, { transactions: 0 });
const last = blocks.at(-1)!.header;
const root = frontierRoot(
  blocks
    .slice(0, -1)
    .map(each => each.id)
    .reduce(appendHistory, EMPTY_FRONTIER),
);

it('a store saves the upper nodes as its chain grows, also across restarts', async () => {
  const directory = temporaryDirectory();
  for (const part of [finals.slice(0, 800), finals.slice(800)]) {
    const store = await open(directory);
    for (const final of part) await store.commit(final);
    await store.close();
  }
  const { blockHistory, close } = await open(directory);
  onTestFinished(close);
  expect(blockHistory.hasNodesBelow(last.height)).toBe(true);
  expect([blockHistory.node(10, 0), blockHistory.node(8, 4)]).toEqual([root, null]);
});

async function startLagging() {
  const database = await openLevel(temporaryDirectory());
  onTestFinished(() => database.close());
  const header = vi.fn((height: number) => blocks[height] ?? null);
  const damaged = vi.fn();
  return { database, header, damaged, history: openBlockHistory(database, { header }, damaged) };
}

it('nodes that lag behind catch up by one step with each batch', async () => {
  const { header, history } = await startLagging();
  for (const steps of [1, 2, 3, 4, 4]) {
    await history.append([last]);
    expect(header).toHaveBeenCalledTimes(steps * SUBTREE_BLOCKS);
  }
  expect(history.node(10, 0)).toBe(root);
});

it('the nodes of a database that holds only one level are completed in one step, without headers', async () => {
  const { database, history } = await startLagging();
  while (!history.hasNodesBelow(last.height)) await history.saveNextNodes();
  await database.write(batch => {
    deleteMeta(batch, SAVED_SUBTREES);
    for (const key of [nodeKey(9, 0), nodeKey(9, 1), nodeKey(10, 0)]) batch.delete(key);
  });
  const upgraded = openBlockHistory(database, { header: () => null });
  await upgraded.saveNextNodes();
  expect(upgraded.node(10, 0)).toBe(root);
});

it('a damaged old header fails proofs, but not new blocks', async () => {
  const { header, damaged, history } = await startLagging();
  header.mockReturnValue(null);
  await history.append([last]);
  await history.append([last]);
  expect(damaged).toHaveBeenCalledOnce();
  await expect(history.saveNextNodes()).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
});

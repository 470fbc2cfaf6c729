import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { type Chain, createChain } from '../../../../ledger/chain.ts';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { genesisId, rulesOf } from '../../../../ledger/genesis/genesis.ts';
import { pathOf } from '../../../../ledger/state/path.ts';
import { treeFrom, treeRoot, treeSize, update } from '../../../../ledger/state/tree.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Hash, Height } from '../../../../ledger/types/ids.ts';
import { REBUILT_BYTES_MAX, stateVersions } from '../../../../node/state/state-versions.ts';
import { NO_INDEXES } from '../../../../node/storage/indexes/module-indexes.ts';
import { UNDO_BLOCKS } from '../../../../node/storage/level/level.ts';
import { openStore } from '../../../../node/storage/store.ts';
import { collectGarbage } from '../../../support/garbage-collection.ts';
import { callSlices, testScheduler } from '../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { alice, bob, clerk, GENESIS_TIME, key, op, readGenesis, transaction } from '../../ledger/fixtures.ts';

/** A stored chain with one payment in each block. */
async function scene() {
  const genesis = readGenesis();
  const start = genesisBlock(genesis);
  const chain = createChain(rulesOf(genesis, MODULES), start.state);
  const store = await openStore(temporaryDirectory(), {
    genesisId: genesisId(genesis),
    indexes: NO_INDEXES,
    failed: fault => {
      throw fault;
    },
  });
  onTestFinished(() => store.close());
  const undo = new Map([...start.changes.keys()].map(each => [each, null]));
  const block0 = { id: start.state.id, header: start.state.header, transactions: [] };
  await store.commit({ block: block0, receipts: [], certificate: null, changes: start.changes, undo });
  const roots: Hash[] = [start.state.header.stateRoot];
  async function grow(blocks: number): Promise<void> {
    for (const end = roots.length + blocks; roots.length < end;) {
      const i = roots.length;
      const time = GENESIS_TIME + i;
      const [from, to] = i % 2 === 0 ? [alice, bob] : [clerk, alice];
      const payment = transaction(from, [op(transfer, { token: 'QRT', to: to.address, amount: 1n })], { salt: i });
      const made = chain.build(sourceOf([payment]), { parent: chain.head.id, time, proposer: key(100), seal: EMPTY });
      for (const final of chain.adopt(made!.block.id, i)) await store.commit({ ...final, certificate: null });
      roots.push(chain.final.header.stateRoot);
    }
  }
  /** The heights of the blocks that were undone, in order. */
  const undone: Height[] = [];
  const undoOf = (height: Height) => {
    undone.push(height);
    return store.undo(height);
  };
  return {
    versions: stateVersions(chain, { oldest: store.oldest, undo: undoOf }, testScheduler()),
    roots,
    grow,
    undone,
  };
}

describe('the state after an earlier block', () => {
  it('is rebuilt from the newest one, for the last 128 blocks', async () => {
    const { versions, roots, grow } = await scene();
    await grow(UNDO_BLOCKS + 5);
    const newest = roots.length - 1;
    expect([versions.oldest, versions.newest]).toEqual([newest - UNDO_BLOCKS + 1, newest]);
    for (const height of [newest, newest - 1, newest - 2, newest - 40, versions.oldest, newest - 1])
      expect(treeRoot((await versions.at(height))!)).toBe(roots[height]);
    expect(await versions.at(versions.oldest - 1)).toBeNull();
    expect(await versions.at(newest + 1)).toBeNull();
    expect(new Set(roots).size).toBeGreaterThan(UNDO_BLOCKS / 2);
  });

  it('is rebuilt in slices, between which votes are handled', async () => {
    const keys = Array.from({ length: 20_000 }, (_, i) => `tokens/balance/QRT/${i}`);
    const before = treeFrom(keys.map(each => [each, EMPTY]));
    const after = treeFrom(keys.map(each => [each, Uint8Array.of(1)]));
    const chain = { final: { tree: after, header: { height: 20 } } } as Chain;
    const undo = (height: number) => new Map(keys.slice(1_000 * (height - 1), 1_000 * height).map(key => [key, EMPTY]));
    const rebuilt = stateVersions(chain, { oldest: 0, undo }, testScheduler()).at(0);
    let turns = 0;
    const turn = setInterval(() => turns++);
    expect(treeRoot((await rebuilt)!)).toBe(treeRoot(before));
    clearInterval(turn);
    expect(turns).toBeGreaterThan(3);
  });

  it('is rebuilt from the next later one in memory', async () => {
    const { versions, roots, grow, undone } = await scene();
    await grow(9);
    for (const height of [7, 4, 5, 3, 4]) expect(treeRoot((await versions.at(height))!)).toBe(roots[height]);
    expect(undone).toEqual([...[8, 9], ...[5, 6, 7], ...[6, 7], 4]);
  });

  it('is rebuilt once for all who wait for it, and not for those who have left', async () => {
    const { versions, grow, undone } = await scene();
    await grow(3);
    const read = (height: Height, caller: string) => versions.at(height, { caller, isCancelled: caller === 'gone' });
    const [abandoned, ...trees] = await Promise.all([read(0, 'gone'), read(2, 'a'), read(2, 'b')]);
    expect([abandoned, undone]).toEqual([null, [3]]);
    expect(trees[1]).toBe(trees[0]);
  });

  it('is rebuilt for callers in turn, however many reads one of them has queued', async () => {
    const { versions, grow } = await scene();
    await grow(9);
    const served: string[] = [];
    const read = (height: Height, caller: string) =>
      versions.at(height, { caller, isCancelled: false }).then(() => served.push(caller));
    await Promise.all([read(1, 'greedy'), read(2, 'greedy'), read(3, 'greedy'), read(8, 'modest')]);
    expect(served).toEqual(['greedy', 'modest', 'greedy', 'greedy']);
  });

  it('is released once it is too old', async () => {
    const { versions, grow } = await scene();
    await grow(2);
    const state = new WeakRef((await versions.at(1))!);
    await grow(UNDO_BLOCKS);
    versions.prune(new Map());
    await waitUntil(() => {
      collectGarbage();
      return state.deref() === undefined;
    });
  });
});

describe('the memory for earlier states', () => {
  const MB = 1024 * 1024;
  const LONG = new Uint8Array(4_096).fill(1);
  const entries = (prefix: string, count: number, value: Bytes | null) =>
    new Map(Array.from({ length: count }, (_, i) => [`${prefix}/${i}`, value]));

  /** A chain whose blocks replaced these values, from height 1 on. */
  function history(records: readonly Map<string, Bytes | null>[], bytesMax?: number, tree = treeFrom([])) {
    const undo = vi.fn((height: Height) => records[height - 1]!);
    const chain = { final: { tree, header: { height: records.length } } } as Chain;
    return { versions: stateVersions(chain, { oldest: 0, undo }, testScheduler(), bytesMax), undo };
  }
  /** Each block has deleted 200 KB. */
  const deletions = (blocks: number) => Array.from({ length: blocks }, (_, i) => entries(`${i}`, 50, LONG));

  it('suffices for all blocks of a busy ledger, here at an eighth of the size', async () => {
    const records = Array.from({ length: UNDO_BLOCKS - 1 }, (_, i) =>
      entries(`${i}`.padEnd(250, 'x'), 2_000 / 8, null),
    );
    const tree = treeFrom(
      records.flatMap(record => [...record.keys()].map(each => [each, new Uint8Array(256)] as const)),
    );
    expect(treeSize((await history(records, REBUILT_BYTES_MAX / 8, tree).versions.at(0))!)).toBe(0);
  });

  it('is not spent on a state before a block that has replaced too much', async () => {
    const { versions, undo } = history([entries('a', 1, LONG), entries('b', 20_000, LONG), entries('c', 1, LONG)]);
    expect(await Promise.all([versions.at(0), versions.at(1)])).toEqual([null, null]);
    expect([versions.oldest, undo.mock.calls]).toEqual([2, [[1], [2]]]);
    expect((await versions.at(2))!.get('c/0')).toEqual(LONG);
  });

  it('is not spent on a state before blocks that together have replaced too much', async () => {
    const { versions, undo } = history(deletions(8), MB);
    expect(await versions.at(0)).toBeNull();
    expect([versions.oldest, undo.mock.calls.length]).toEqual([4, 5]);
    expect((await versions.at(4))!.get('4/0')).toEqual(LONG);
  });

  it('does not count long values that states share', async () => {
    const tree = treeFrom(entries('a', 2_000, LONG) as Map<string, Bytes>);
    expect(await history([entries('a', 200, null)], MB, tree).versions.at(0)).not.toBeNull();
  });

  it('limits the cached states together', async () => {
    const { versions, undo } = history(deletions(12), 4 * MB);
    for (const height of [0, 1, 1]) await versions.at(height);
    expect(undo).toHaveBeenCalledTimes(12 + 11);
    await versions.at(0);
    expect(undo).toHaveBeenCalledTimes(12 + 11 + 1);
  });

  it('includes what later blocks replace in a cached state', async () => {
    const { versions } = history(deletions(1), MB);
    const first = await versions.at(0);
    versions.prune(entries('b', 100, LONG));
    expect(await versions.at(0)).toBe(first);
    versions.prune(entries('c', 100, LONG));
    expect(await versions.at(0)).not.toBe(first);
  });

  it('is filled in short steps, even if all keys are in one part of the tree', async () => {
    const record = new Map([...entries('a', 200_000, LONG)].filter(([each]) => pathOf(each).charCodeAt(0) === 0));
    const steps = vi.spyOn(callSlices(), 'shouldYield').mockReturnValue(false);
    onTestFinished(() => steps.mockRestore());
    const stepsFor = async (values: Map<string, Bytes | null>) => {
      steps.mockClear();
      expect(treeRoot((await history([values]).versions.at(0))!)).toBe(treeRoot(update(treeFrom([]), values)));
      return steps.mock.calls.length;
    };
    expect(await stepsFor(record)).toBeGreaterThan((await stepsFor(entries('a', 1, LONG))) + 5);
  });
});

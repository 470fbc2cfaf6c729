import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { blockId } from '../../../../../ledger/crypto/ids.ts';
import type { Genesis } from '../../../../../ledger/genesis/genesis.ts';
import { manifest } from '../../../../../ledger/snapshot.ts';
import { nodeOf } from '../../../../../ledger/state/node.ts';
import { type ChunkEntries, verifiedChunks, verifyChunk } from '../../../../../ledger/state/outline.ts';
import { type Tree, treeFrom, treeRoot } from '../../../../../ledger/state/tree.ts';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../../../ledger/types/certificate.ts';
import { decodeTrusted } from '../../../../../ledger/types/codec.ts';
import type { Height } from '../../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../../ledger/types/support/coroutine.ts';
import { SNAPSHOT_AGE_MS, SNAPSHOT_AGE_MS_MAX, SNAPSHOT_RESPONSE_BYTES_MAX } from '../../../../../node/limits.ts';
import type { StateVersions } from '../../../../../node/state/state-versions.ts';
import type { BlockRef } from '../../../../../node/storage/log/recovery.ts';
import type { Store } from '../../../../../node/storage/store.ts';
import { chunkEntries } from '../../../../../node/sync/messages.ts';
import { createSnapshotOffer, SNAPSHOT_IDLE_MS, SNAPSHOT_RETRY_MS } from '../../../../../node/sync/snapshot/offer.ts';
import { collectGarbage } from '../../../../support/garbage-collection.ts';
import { LINUX } from '../../../../support/needs.ts';
import { testScheduler } from '../../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { makeChain, setOf, stateKey } from '../../../ledger/proof/proof-chain.ts';

const HEIGHT = 3;

/** The files in a directory that this process has open, including deleted ones. */
const openFiles = (directory: string): string[] =>
  readdirSync('/proc/self/fd').flatMap(fd => {
    try {
      const path = readlinkSync(join('/proc/self/fd', fd));
      return path.startsWith(directory) ? [path] : [];
    } catch {
      return [];
    }
  });

/** `state` replaces that of the chain. */
function setup(state?: ChunkEntries, stateTree = state && treeFrom(state)) {
  const directory = temporaryDirectory();
  const disk = { isBroken: false, isFull: false, written: async () => {} };
  let now = 0;
  const validators = setOf({ a: 1, b: 1, c: 1, d: 1 });
  const chain = makeChain({ length: HEIGHT, validators });
  const { header, ...of } = chain.block(HEIGHT);
  const tree = stateTree ?? of.tree;
  const final = { height: HEIGHT, id: blockId(header) };
  let written = { height: 0, id: blockId(chain.block(1).parent) };
  const store: { final: BlockRef } & Partial<Omit<Store, 'final'>> = {
    final,
    async flush() {
      written = final;
    },
    stateView: () => ({
      final: written,
      async *entries() {
        for (const entry of state ?? [[stateKey(1), tree.get(stateKey(1))!] as const]) yield [entry];
        if (disk.isBroken) throw new Error('no space left on device');
      },
      close: async () => {},
    }),
    header: at => {
      const found = at === 0 ? chain.block(1).parent : chain.block(at as Height).header;
      return { id: blockId(found), header: found };
    },
    certificate: () => of.certificate,
    blockBytes: () => null,
    blockHistory: { node: () => null, hasNodesBelow: () => true } as unknown as Store['blockHistory'],
    listState: async () => [],
  };
  const failures: unknown[] = [];
  const versions: WeakRef<Tree>[] = [];
  const offer = createSnapshotOffer({
    scheduler: testScheduler(),
    genesis: { consensus: { engine: 'pbft' }, validators } as unknown as Genesis,
    rule: BYZANTINE_COMMIT,
    store: store as Store,
    versions: {
      oldest: 0,
      newest: HEIGHT,
      final: tree,
      prune() {},
      async at() {
        const version = { nodeAt: tree.nodeAt.bind(tree), prepareNodes: tree.prepareNodes.bind(tree) } as Tree;
        versions.push(new WeakRef(version));
        return version;
      },
    } satisfies StateVersions,
    dataDirectory: directory,
    async checkSpace() {
      await disk.written();
      if (disk.isFull) throw new Error('the disk is nearly full');
    },
    now: () => now,
    failed: error => failures.push(error),
  });
  const advance = (ms: number) => {
    now += ms;
  };
  return { directory, disk, store, offer, failures, versions, advance };
}

it('sends as many whole chunks as fit into a response, each in one message even if it was written in pieces', async () => {
  // More than is sorted in memory at once.
  const state = Array.from({ length: 2_000 }, (_, i) => [stateKey(i), new Uint8Array(20_000).fill(i)] as const);
  const { offer } = setup(state);
  await waitUntil(() => offer.manifest() !== null);
  const chunks = verifiedChunks(treeRoot(treeFrom(state)), decodeTrusted(manifest, offer.manifest()!).state)!;
  const response = (index: number, count: number): Promise<Bytes[]> =>
    Readable.from(offer.chunks(HEIGHT, index, count)).toArray();
  const sizes: number[] = [];
  for (let index = 0; index < chunks.length;) {
    const messages = await response(index, chunks.length);
    sizes.push(messages.reduce((sum, each) => sum + each.length, 0));
    expect(messages).not.toHaveLength(0);
    for (const each of messages)
      expect(runToCompletion(verifyChunk(chunks[index++]!, decodeTrusted(chunkEntries, each)))).toBe(true);
  }
  expect(sizes).toHaveLength(5);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(SNAPSHOT_RESPONSE_BYTES_MAX);
  expect(await response(1, 2)).toHaveLength(2);
  expect(await response(chunks.length, 2)).toEqual([]);
  await offer.close();
});

it('releases the disk space when a snapshot could not be written', LINUX, async () => {
  const { directory, disk, offer, failures, advance } = setup();
  disk.isBroken = true;
  expect(offer.manifest()).toBeNull();
  await waitUntil(() => failures.length > 0);
  expect(openFiles(directory)).toEqual([]);
  disk.isBroken = false;
  advance(SNAPSHOT_RETRY_MS);
  await waitUntil(() => offer.manifest() !== null);
  expect(failures).toEqual([new Error('no space left on device')]);
  await offer.close();
  expect(openFiles(directory)).toEqual([]);
});

it('creates no snapshot when the disk is nearly full, and does not retry at every request', LINUX, async () => {
  const { directory, disk, offer, failures, advance } = setup();
  disk.isFull = true;
  expect(offer.manifest()).toBeNull();
  await waitUntil(() => failures.length > 0);
  expect(failures).toEqual([new Error('the disk is nearly full')]);
  expect(openFiles(directory)).toEqual([]);
  disk.isFull = false;
  advance(SNAPSHOT_RETRY_MS - 1);
  expect(offer.manifest()).toBeNull();
  await setImmediate();
  expect(offer.manifest()).toBeNull();
  advance(1);
  await waitUntil(() => offer.manifest() !== null);
  expect(failures).toHaveLength(1);
  await offer.close();
});

it('does not retry at every request if no snapshot can be created', async () => {
  const { store, offer, versions } = setup();
  store.certificate = () => null;
  for (let i = 0; i < 20; i++) {
    expect(offer.manifest()).toBeNull();
    await setImmediate();
  }
  expect(versions).toHaveLength(1);
  await offer.close();
});

it('holds no reference to the state tree while it proves and writes, so that replaced nodes can be collected', async () => {
  const { disk, store, offer, versions } = setup();
  const isKept: boolean[] = [];
  disk.written = async () => {
    await setImmediate();
    collectGarbage();
    isKept.push(versions[0]!.deref() !== undefined);
  };
  store.listState = () => disk.written().then(() => []);
  await waitUntil(() => offer.manifest() !== null);
  expect(isKept).toEqual([false, false]);
  await offer.close();
});

it('frees the disk space of a snapshot that is not read any more', LINUX, async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { directory, offer, advance } = setup();
  while (offer.manifest() === null) await setImmediate();
  for await (const _ of offer.chunks(HEIGHT, 0, 1)) advance(SNAPSHOT_AGE_MS + 1);
  vi.advanceTimersByTime(SNAPSHOT_IDLE_MS);
  expect(openFiles(directory)).toHaveLength(1);
  advance(SNAPSHOT_IDLE_MS + 1);
  vi.advanceTimersByTime(SNAPSHOT_IDLE_MS);
  while (openFiles(directory).length > 0) await setImmediate();
  await offer.close();
});

it.each(['header', 'blockBytes'] as const)(
  'keeps a snapshot while a peer reads what follows its state: %s',
  async part => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { offer, advance } = setup();
    while (offer.manifest() === null) await setImmediate();
    advance(SNAPSHOT_AGE_MS + 1);
    offer[part](1);
    vi.advanceTimersByTime(SNAPSHOT_IDLE_MS);
    expect(offer.manifest()).not.toBeNull();
    await offer.close();
  },
);

it('can be closed while it prepares a snapshot, which takes minutes for a long chain', async () => {
  const { store, offer, failures } = setup();
  const listState = vi.fn(() => new Promise<never>(() => {}));
  store.listState = listState;
  expect(offer.manifest()).toBeNull();
  await waitUntil(() => listState.mock.calls.length > 0);
  await offer.close();
  expect(failures).toEqual([]);
});

it('does not offer an outdated snapshot while it creates a new one', async () => {
  const { store, offer, advance } = setup();
  await waitUntil(() => offer.manifest() !== null);
  advance(SNAPSHOT_AGE_MS_MAX + 1);
  expect(offer.manifest()).not.toBeNull();
  store.final = { ...store.final, height: HEIGHT + 1 };
  expect(offer.manifest()).toBeNull();
  await waitUntil(() => offer.manifest() !== null);
  await offer.close();
});

/** A tree in which each of 128 large values is at the end of a long way down, with short ones on both sides. */
function treeOfChosenPaths(valueBytes: number): Tree {
  const headOf = (path: string, length: number) => path.padEnd(128, '0') + length.toString(16).padStart(8, '0');
  const parts = Array.from({ length: 128 }, (_, first) => {
    const path = first.toString(16).padStart(2, '0').padEnd(7, '0');
    const short = [2, 3, 4, 5, 6, 7].flatMap(depth => [...'123456789abcdef'].map(each => path.slice(0, depth) + each));
    return [headOf(path, valueBytes), ...short.map(each => headOf(each, 0))].sort();
  });
  function nodeAt(prefix: string) {
    const heads = prefix.length < 2 ? parts.flat() : parts[Number.parseInt(prefix.slice(0, 2), 16)]!;
    const matching = heads.filter(head => head.startsWith(prefix));
    return nodeOf(
      matching.map(head => Buffer.from(head, 'hex').toString('latin1')),
      prefix.length,
    );
  }
  return { nodeAt, *prepareNodes() {} } as unknown as Tree;
}

it.each([
  [9_000_000, []],
  [70_000_000, [{ code: 'SNAPSHOT_TOO_LARGE' }]],
])('chosen paths to leaves of %d bytes result in a snapshot, or the reason for none', async (bytes, expected) => {
  const { offer, failures } = setup([], treeOfChosenPaths(bytes));
  onTestFinished(() => offer.close());
  await waitUntil(() => offer.manifest() !== null || failures.length > 0);
  expect(failures).toMatchObject(expected);
});

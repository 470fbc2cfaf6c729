/**
 * A worker process that loads a state larger than its cache, as a node does when it starts, applies blocks to it, and
 * reports the times.
 */
import { setImmediate } from 'node:timers/promises';
import { treeRoot, update } from '../../ledger/state/tree.ts';
import { loadTree } from '../../node/state/resume.ts';
import { openStateCache } from '../../node/state/state-cache.ts';
import type { StateEntry } from '../../node/storage/state-values.ts';
import { balances, changedBalances } from './balances.ts';
import { createBenchDirectory } from './cleanup.ts';
import { mean } from './statistics.ts';

export interface StateCacheTask {
  readonly keys: number;
  readonly valueBytes: number;
  readonly cacheBytes: number;
  readonly updates: number;
  readonly blocks: number;
}

/** Times are means, in µs per key. */
export interface StateCacheReport {
  /** The state root after the last block. */
  readonly root: string;
  readonly read: number;
  readonly update: number;
  /** The sum of the two. */
  readonly all: number;
  /** Pages read from disk per key. */
  readonly pageReads: number;
  readonly pages: number;
  readonly diskMb: number;
  readonly startSeconds: number;
  readonly residentMb: number;
  readonly residentMbMax: number;
  readonly heapMb: number;
}

const PAGE_ENTRIES = 1_000;
const { gc: collectGarbage } = globalThis as unknown as { gc(): void };

/** Yields the state in pages, as the store of a node does. */
async function* pagesOf(keys: number, valueBytes: number): AsyncGenerator<readonly StateEntry[]> {
  let page: StateEntry[] = [];
  for (const entry of balances(keys, valueBytes)) {
    page.push(entry);
    if (page.length < PAGE_ENTRIES) continue;
    yield page;
    page = [];
  }
  yield page;
}

async function report({ keys, valueBytes, cacheBytes, updates, blocks }: StateCacheTask): Promise<StateCacheReport> {
  const directory = createBenchDirectory();
  const cache = await openStateCache(directory.path, cacheBytes, error => {
    throw error;
  });
  const started = performance.now();
  let tree = await loadTree(pagesOf(keys, valueBytes), cache, () => {});
  const startSeconds = (performance.now() - started) / 1_000;
  const times = { read: [] as number[], update: [] as number[], all: [] as number[] };
  let readsBefore = 0;
  for (let i = 0; i < 2 * blocks; i++) {
    if (i === blocks) readsBefore = cache.reads;
    const changes = changedBalances(keys, updates, valueBytes);
    const timestamps = [performance.now()];
    for (const key of changes.keys()) if (tree.get(key) === null) throw new Error(`${key} is missing`);
    timestamps.push(performance.now());
    tree = update(tree, changes);
    timestamps.push(performance.now());
    await setImmediate();
    if (i < blocks) continue;
    const [readTime, updateTime] = [1, 2].map(at => ((timestamps[at]! - timestamps[at - 1]!) * 1_000) / updates);
    times.read.push(readTime!);
    times.update.push(updateTime!);
    times.all.push(readTime! + updateTime!);
  }
  const { pages, reads, diskBytes } = cache;
  const residentMb = process.memoryUsage().rss / 2 ** 20;
  const residentMbMax = process.resourceUsage().maxRSS / 2 ** 10;
  collectGarbage();
  collectGarbage();
  const heapMb = process.memoryUsage().heapUsed / 2 ** 20;
  await cache.close();
  directory.remove();
  return {
    read: mean(times.read),
    update: mean(times.update),
    all: mean(times.all),
    pageReads: (reads - readsBefore) / (blocks * updates),
    pages,
    diskMb: diskBytes / 2 ** 20,
    root: treeRoot(tree),
    startSeconds,
    residentMb,
    residentMbMax,
    heapMb,
  };
}

report(JSON.parse(process.argv[2]!)).then(
  result => process.send!(result, () => process.disconnect!()),
  (error: unknown) => {
    process.stderr.write(`${error}\n`);
    process.exit(1);
  },
);

/**
 * A worker process that builds a state tree of a given size, applies blocks of updates to it, and reports the times.
 */

import { sha256Binary } from '#crypto';
import { type Tree, treeFrom, update } from '../../ledger/state/tree.ts';
import { balances, changedBalances } from './balances.ts';
import { rehashedBytes } from './hashed-nodes.ts';
import { percentile } from './result.ts';
import { mean } from './statistics.ts';

export interface StateTask {
  readonly keys: number;
  /** Length to which the initial values are padded. */
  readonly valueBytes?: number;
  /** Runs on the same tree, one after the other. Each applies `blocks` blocks of `updates` updates. */
  readonly runs: readonly { readonly updates: number; readonly blocks: number }[];
}

/** Times are in µs per key updated or read. */
export interface StateRun {
  readonly updates: number;
  /** Median time of an update whose keys were not read before. */
  readonly median: number;
  /** Mean of the same. Unlike the median, it includes garbage collection. */
  readonly mean: number;
  /** Median time to read the keys before they are updated, as the execution of a block does. */
  readonly read: number;
  /** Median time of an update after such a read. */
  readonly afterRead: number;
  /** Hashes computed per updated key. */
  readonly hashes: number;
  /** Bytes hashed per updated key. */
  readonly bytesHashed: number;
  /** Time that this machine needs for these hashes alone. */
  readonly limit: number;
}

export interface StateReport {
  readonly buildSeconds: number;
  readonly bytesPerKey: number;
  readonly residentMb: number;
  readonly runs: readonly StateRun[];
}

const WARM_UP_UPDATES = 40_000;
const HASH_ROUNDS = 100_000;
/** Number of blocks in which hashes are counted. */
const COUNTED_BLOCKS = 4;

const { gc: collectGarbage } = globalThis as unknown as { gc(): void };

function heapBytes(): number {
  // The first collection leaves some work to be finished later. The second one waits for it.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Measures the time of a hash in µs, as a fixed cost per call plus a cost per byte. */
function hashCost(): { readonly call: number; readonly byte: number } {
  const cost = (length: number): number => {
    const bytes = new Uint8Array(length).fill(7);
    const rounds = Array.from({ length: 5 }, () => {
      const { ms } = timed(() => {
        for (let i = 0; i < HASH_ROUNDS / 5; i++) sha256Binary(bytes);
      });
      return (ms * 1000) / (HASH_ROUNDS / 5);
    });
    return percentile(rounds, 0.5);
  };
  const [short, long] = [cost(64), cost(1_024)];
  const byte = (long - short) / (1_024 - 64);
  return { call: short - 64 * byte, byte };
}

/** The newest version. An older one would keep all later changes in memory. */
let version: Tree = treeFrom([]);

function measure(keys: number, updates: number, blocks: number): StateRun {
  const updateTimes: number[] = [];
  const readTimes: number[] = [];
  const afterReadTimes: number[] = [];
  const perKey = (ms: number): number => (ms * 1000) / updates;
  for (let i = 0; i < WARM_UP_UPDATES / updates; i++) version = update(version, changedBalances(keys, updates));
  for (let i = 0; i < 2 * blocks; i++) {
    const changes = changedBalances(keys, updates);
    const readFirst = i % 2 === 1;
    if (readFirst) {
      const { ms } = timed(() => {
        for (const key of changes.keys()) if (version.get(key) === null) throw new Error(`${key} is missing`);
      });
      readTimes.push(perKey(ms));
    }
    const { result, ms } = timed(() => update(version, changes));
    version = result;
    (readFirst ? afterReadTimes : updateTimes).push(perKey(ms));
  }
  let hashes = 0;
  let bytesHashed = 0;
  const countHash = (bytes: number) => {
    hashes++;
    bytesHashed += bytes;
  };
  for (let i = 0; i < COUNTED_BLOCKS; i++) {
    const changes = changedBalances(keys, updates);
    const after = update(version, changes);
    for (const [key, value] of changes) {
      countHash(key.length);
      countHash(value.length);
    }
    for (const bytes of rehashedBytes(version, after)) countHash(bytes);
    version = after;
  }
  hashes /= COUNTED_BLOCKS * updates;
  bytesHashed /= COUNTED_BLOCKS * updates;
  const cost = hashCost();
  return {
    updates,
    median: percentile(updateTimes, 0.5),
    mean: mean(updateTimes),
    read: percentile(readTimes, 0.5),
    afterRead: percentile(afterReadTimes, 0.5),
    hashes,
    bytesHashed,
    limit: hashes * cost.call + bytesHashed * cost.byte,
  };
}

function report({ keys, valueBytes, runs }: StateTask): StateReport {
  // Generating the entries takes time that is not the tree's.
  const generating = timed(() => {
    for (const _ of balances(keys, valueBytes));
  });
  const before = heapBytes();
  const building = timed(() => {
    version = treeFrom(balances(keys, valueBytes));
  });
  const bytesPerKey = (heapBytes() - before) / keys;
  const measured = runs.map(({ updates, blocks }) => measure(keys, updates, blocks));
  return {
    buildSeconds: (building.ms - generating.ms) / 1000,
    bytesPerKey,
    residentMb: process.memoryUsage().rss / 2 ** 20,
    runs: measured,
  };
}

function timed<T>(work: () => T): { readonly result: T; readonly ms: number } {
  const start = performance.now();
  const result = work();
  return { result, ms: performance.now() - start };
}

process.send!(report(JSON.parse(process.argv[2]!)), () => process.disconnect!());

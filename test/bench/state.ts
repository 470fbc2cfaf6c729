import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import type { StateReport, StateRun, StateTask } from './state-worker.ts';
import { runWorker } from './workers.ts';

export interface StateOptions {
  /** Entries in the largest tree. Trees that are smaller by factors of ten show how the cost grows. */
  readonly keys: number;
  /** Blocks of 1,000 updates measured on each tree. */
  readonly blocks: number;
}

const KEYS_MIN = 10_000;
const UPDATES = 1_000;
/** The options of the garbage collector with which cli/quorate.js starts a node. */
const NODE_FLAGS = ['--max-semi-space-size=64', '--heap-growing-percent=110'];
/** While a tree is built, it needs several times the memory of the finished tree. */
const HEAP_BYTES_PER_KEY = 1_000;
const HEAP_MB_MIN = 1_024;

/** The measurements of one tree. The first run has blocks of 1,000 updates. */
interface MeasuredTree extends StateReport {
  readonly keys: number;
}

/** Returns the mean time to update a key, in µs, in blocks of 1,000 updates on the largest tree. */
export async function benchState(options: StateOptions, progress: BenchProgress): Promise<BenchResult> {
  const { keys, blocks } = options;
  const trees = await measureTrees(options, progress);
  const largest = trees.at(-1)!;
  const [run, ...others] = largest.runs;
  const { mean, limit } = run!;
  return {
    name: 'state',
    value: rounded(mean, 2),
    unit: 'µs',
    ratio: rounded(limit / mean, 3),
    limit: rounded(limit, 2),
    figures: {
      keys,
      updatesPerBlock: UPDATES,
      blocks,
      ...figuresOf(run!),
      ...sizeOf(largest),
      updatesPerBlockOtherwise: Object.fromEntries(others.map(each => [each.updates, figuresOf(each)])),
      growth: trees.map(statePoint),
    },
  };
}

/** Measures trees of `keys` entries, a tenth of them, a hundredth, and so on. Returns the smallest first. */
async function measureTrees({ keys, blocks }: StateOptions, progress: BenchProgress): Promise<MeasuredTree[]> {
  const sizes: number[] = [];
  for (let size = keys; size >= Math.min(keys, KEYS_MIN); size = Math.floor(size / 10)) sizes.unshift(size);
  const trees: MeasuredTree[] = [];
  for (const [i, size] of sizes.entries()) {
    progress('Measuring trees', i, sizes.length);
    const others = [100, 5_000].filter(updates => updates * 2 <= size);
    const largestRuns = others.map(updates => ({ updates, blocks: Math.ceil((blocks * UPDATES) / updates / 4) }));
    const runs = [{ updates: UPDATES, blocks }, ...(size === keys ? largestRuns : [])];
    trees.push({ keys: size, ...(await measureTree({ keys: size, runs })) });
  }
  progress('Measuring trees', sizes.length, sizes.length);
  return trees;
}

/** Returns the figures of a tree as a point of a curve. */
const statePoint = (tree: MeasuredTree) => ({ keys: tree.keys, ...figuresOf(tree.runs[0]!), ...sizeOf(tree) });

const figuresOf = (run: StateRun) => ({
  microsecondsPerKey: rounded(run.mean, 2),
  medianMicrosecondsPerKey: rounded(run.median, 2),
  afterReadMicrosecondsPerKey: rounded(run.afterRead, 2),
  readMicrosecondsPerKey: rounded(run.read, 2),
  hashesPerKey: rounded(run.hashes, 2),
  hashedBytesPerKey: rounded(run.bytesHashed, 0),
  hashingMicrosecondsPerKey: rounded(run.limit, 2),
});

const sizeOf = ({ bytesPerKey, buildSeconds, residentMb }: StateReport) => ({
  bytesPerKey: rounded(bytesPerKey, 0),
  buildSeconds: rounded(buildSeconds, 2),
  residentMb: rounded(residentMb, 0),
});

/** The heap that a process needs to keep a whole tree in memory. */
export const heapMbFor = (keys: number, valueBytes = 0): number =>
  Math.max(HEAP_MB_MIN, Math.ceil((keys * (HEAP_BYTES_PER_KEY + 2 * valueBytes)) / 2 ** 20));

export const measureTree = (task: StateTask): Promise<StateReport> =>
  runWorker('state-worker', task, flagsForHeap(heapMbFor(task.keys, task.valueBytes)));

/** The options of Node for a worker that measures a state. */
export const flagsForHeap = (heapMb: number): string[] => [
  ...NODE_FLAGS,
  `--max-old-space-size=${heapMb}`,
  '--expose-gc',
];

/** Measures how long a new node takes to download a large state as a snapshot and reach the head of the chain. */
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { stopNode } from '../../cli/network/process.ts';
import { treeFrom } from '../../ledger/state/tree.ts';
import { BUCKET, textKey } from '../../node/storage/level/database-keys.ts';
import { openLevel } from '../../node/storage/level/level.ts';
import type { Line } from '../support/slow-lines.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { catchUp } from './catch-up.ts';
import { addStateBlock, balanceEntries, type Entries } from './large-state.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

export interface SnapshotOptions extends Pick<Line, 'delayMs' | 'megabits'> {
  readonly keys: number;
}

const TIMEOUT_MS = 600_000;
const PAGE = 4_096;

/**
 * Returns the seconds from the start of a node without data until it has the state. The limit is the time to hash the
 * state and write it to disk.
 */
export async function benchSnapshot({ keys, ...line }: SnapshotOptions, progress: BenchProgress): Promise<BenchResult> {
  await using network = await startBenchNetwork({ validators: 2, senders: 1, ...line });
  const [full, fresh] = network.nodes as [BenchNode, BenchNode];
  await Promise.all([stopNode(full.home), stopNode(fresh.home)]);
  progress('Creating the state', 0, 1);
  const entries = balanceEntries(keys);
  const height = await addStateBlock(
    full.home,
    network.nodes.map(each => each.home),
    entries,
  );
  progress('Creating the state', 1, 1);
  const limit = await hashAndWrite(join(fresh.home, 'limit'), entries);
  rmSync(join(fresh.home, 'data'), { recursive: true });
  appendFileSync(join(fresh.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 0\n');
  await catchUp(full, height, TIMEOUT_MS, () => progress(`Starting ${full.name}`, 0, 1));
  const { secondsSinceStart: seconds } = await catchUp(fresh, height, TIMEOUT_MS, () =>
    progress('Loading the snapshot', 0, 1),
  );
  return {
    name: 'snapshot',
    value: rounded(seconds, 2),
    unit: 's',
    ratio: rounded(limit / seconds, 3),
    limit: rounded(limit, 2),
    figures: { keys, ...line, keysPerSecond: rounded(keys / seconds), ...network.memory() },
  };
}

/** Returns the seconds to hash a state and write it to disk, which any kind of sync needs. */
async function hashAndWrite(directory: string, entries: Entries): Promise<number> {
  const start = performance.now();
  treeFrom(entries);
  const level = await openLevel(directory);
  const all = [...entries];
  for (let i = 0; i < all.length; i += PAGE)
    await level.write(batch => {
      for (const [key, value] of all.slice(i, i + PAGE)) batch.put(textKey(BUCKET.state, key), value);
    });
  await level.flush();
  await level.close();
  return (performance.now() - start) / 1_000;
}

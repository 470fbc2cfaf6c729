/** Measures how long a new node takes to download a large state as a snapshot and reach the head of the chain. */
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex } from '#crypto';
import { stopNode } from '../../cli/network/process.ts';
import type { Chain } from '../../ledger/chain.ts';
import { nextState } from '../../ledger/next-state.ts';
import { treeFrom } from '../../ledger/state/tree.ts';
import { type Bytes, utf8 } from '../../ledger/types/bytes.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { loadHome } from '../../node/home.ts';
import { BUCKET, textKey } from '../../node/storage/database-keys.ts';
import { openLevel } from '../../node/storage/level.ts';
import { putMeta, SNAPSHOT_BASE } from '../../node/storage/metadata.ts';
import type { BlockRef } from '../../node/storage/recovery.ts';
import type { Store } from '../../node/storage/store.ts';
import type { Line } from '../slow-lines.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { catchUp } from './catch-up.ts';
import { certifier, withChain } from './certified-chain.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

export interface SnapshotOptions extends Pick<Line, 'delayMs' | 'megabits'> {
  readonly keys: number;
}

const TIMEOUT_MS = 600_000;
const PAGE = 4_096;
const VALUE = utf8('a balance');

type Entries = ReadonlyMap<string, Bytes>;

/**
 * Returns the seconds from the start of a node without data until it has the state. The limit is the time to hash the
 * state and write it to disk.
 */
export async function benchSnapshot({ keys, ...line }: SnapshotOptions, progress: BenchProgress): Promise<BenchResult> {
  const network = await startBenchNetwork({ validators: 2, senders: 1, ...line });
  try {
    const [full, fresh] = network.nodes as [BenchNode, BenchNode];
    await Promise.all([stopNode(full.home), stopNode(fresh.home)]);
    progress('Creating the state', 0, 1);
    const entries: Entries = new Map(Array.from({ length: keys }, (_, i) => [keyOf(i), VALUE]));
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
      ...{ name: 'snapshot', value: rounded(seconds, 2), unit: 's', ratio: rounded(limit / seconds, 3) },
      limit: rounded(limit, 2),
      figures: { keys, ...line, keysPerSecond: rounded(keys / seconds), ...network.memory() },
    };
  } finally {
    await network.close();
  }
}

/** Returns a unique key that is as long as the key of a balance. */
const keyOf = (i: number): string => `tokens/balance/BENCH/${sha256Hex(utf8(`${i}`))}`;

/**
 * Adds a block that writes all `entries` to the data of the stopped node in `home`, and certifies it with the validator
 * keys in `homes`. This creates a large state without the many blocks that it takes in practice.
 */
async function addStateBlock(home: string, homes: readonly string[], entries: Entries): Promise<Height> {
  const final = await withChain(home, (chain, store) => commit(chain, store, homes, entries));
  // The block has no transactions that produce its state, so nobody can replay it. Mark it as the snapshot from which
  // this node started. Then the node offers a snapshot to peers instead of the block.
  const level = await openLevel(join(loadHome(home, {}).dataDirectory, 'level'));
  await level.write(batch => putMeta(batch, SNAPSHOT_BASE, final), true);
  await level.close();
  return final.height;
}

async function commit(chain: Chain, store: Store, homes: readonly string[], entries: Entries): Promise<BlockRef> {
  const undo = new Map([...entries.keys()].map(key => [key, null]));
  const executed = { transactions: [], receipts: [], changes: entries, undo, ids: new Set<never>(), failures: [] };
  const { proposer, time } = chain.final.header;
  const { id, header } = nextState(chain.rules, chain.final, executed, {
    ...{ proposer, seal: chain.final.header.seal },
    time: Math.max(time + 1, Date.now() - 1_000),
  });
  const certificate = certifier(homes)({ id, header });
  await store.commit({ block: { id, header, transactions: [] }, receipts: [], changes: entries, undo, certificate });
  return { height: header.height, id };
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

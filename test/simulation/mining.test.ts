/** A proof-of-work network that is partitioned for less time than the finality depth tolerates, and then healed. */
import { describe, expect, it } from 'vitest';
import { tokens } from '../../ledger/system/tokens/token.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { profileOf } from './engine-profiles.ts';
import { findDifference, TOKEN, transferOf } from './ledger-model.ts';
import { admit, type Replica, start, tip, wipe } from './replica.ts';
import { SYNC_ATTACKS } from './sync-attacks.ts';
import { newWorld, run, startAll, type World } from './world.ts';

const { partitionMsMax } = profileOf('pow');
const PAYMENTS = 5;
const CHAIN_LENGTH = 150;
/** Longest time to sync one block on average: much less than a request takes, so blocks must arrive in batches. */
const BLOCK_MS_MAX = 10;

interface PartitionedNetwork {
  readonly world: World;
  readonly sides: readonly (readonly Replica[])[];
  /** The payments that clients submitted on each side. */
  readonly payments: readonly (readonly IdentifiedTransaction[])[];
}

/** Four miners, partitioned into two pairs for the longest tolerated time, with payments on both sides. */
function startPartitioned(seed: number): PartitionedNetwork {
  const world = newWorld({ engine: 'pow', seed, powers: [1, 1, 1, 1] });
  startAll(world);
  run(world, 3000);
  world.network.partition = [0, 0, 1, 1];
  const sides = [world.replicas.slice(0, 2), world.replicas.slice(2)];
  const payments = sides.map((side, i) =>
    Array.from({ length: PAYMENTS }, (_, n) => {
      const payment = transferOf(world.model, i * PAYMENTS + n, world.now);
      for (const replica of side) admit(world, replica, payment);
      return payment;
    }),
  );
  run(world, partitionMsMax);
  return { world, sides, payments };
}

const includedIds = ({ runtime }: Replica): string[] =>
  runtime!.chain.blocksAboveFinal().flatMap(({ block }) => block.transactions.map(each => each.id));

const finalIds = ({ disk }: Replica): string[] =>
  disk.blocks.flatMap(({ block }) => block.transactions.map(each => each.id));

const idsOf = (transactions: readonly IdentifiedTransaction[]): string[] => transactions.map(each => each.id).sort();

it('a miner without blocks syncs a long chain quickly, despite every sync attack', () => {
  const world = newWorld({ engine: 'pow', seed: 1, powers: [1, 1, 1, 1], byzantine: [0] });
  const others = world.replicas.slice(0, 3);
  const late = world.replicas[3]!;
  for (const each of others) start(world, each);
  const height = () => Math.min(...others.map(each => tip(each).height));
  for (let n = 0; height() < CHAIN_LENGTH; n++) {
    for (const each of others) admit(world, each, transferOf(world.model, n, world.now));
    run(world, 3000);
  }
  world.faults.liePermille = 1000;
  for (const [name, attack] of SYNC_ATTACKS) {
    world.faults.syncAttack = attack;
    wipe(world, late);
    start(world, late);
    expect(
      run(world, CHAIN_LENGTH * BLOCK_MS_MAX, () => tip(late).height >= CHAIN_LENGTH),
      name,
    ).toBe(true);
  }
});

describe('four miners, partitioned into two pairs', () => {
  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'mine on both sides, and converge on one chain with every payment exactly once (seed %i)',
    seed => {
      const { world, sides, payments } = startPartitioned(seed);
      for (const [i, side] of sides.entries())
        for (const replica of side) {
          expect(includedIds(replica).sort()).toEqual(idsOf(payments[i]!));
          expect(replica.disk.blocks).toEqual([]);
        }
      const [left, right] = sides.map(side => side[0]!.runtime!.chain.head.id);
      expect(left).not.toBe(right);
      expect(world.checks.coverage.get('reorganisation') ?? 0).toBe(0);

      world.network.partition = null;
      const all = idsOf(payments.flat());
      const isFinal = () => world.replicas.every(each => finalIds(each).length >= all.length);
      expect(run(world, world.profile.recoveryMsMax, isFinal)).toBe(true);
      const chains = world.replicas.map(each => each.disk.blocks.map(({ block }) => block.id));
      const shared = Math.min(...world.replicas.map(each => tip(each).height));
      expect(new Set(chains.map(each => each.slice(0, shared).join())).size).toBe(1);
      for (const replica of world.replicas) expect(finalIds(replica).sort()).toEqual(all);
      // Both miners of one side have left their branch, and its transactions returned to the mempool.
      expect(world.checks.coverage.get('reorganisation')).toBeGreaterThanOrEqual(2);
      expect(world.checks.coverage.get('transactions returned to the mempool')).toBeGreaterThanOrEqual(2);
    },
  );

  it('finalise conflicting blocks if the partition lasts too long, which the simulator detects', () => {
    const { world } = startPartitioned(1);
    expect(() => run(world, world.profile.recoveryMsMax)).toThrow(/two blocks at height 1:/);
  });

  it('neither create nor lose tokens', () => {
    const { world, payments } = startPartitioned(9);
    const supplyOf = ({ runtime }: Replica) => tokens.get(runtime!.chain.final.tree, TOKEN)!.supply;
    const before = world.replicas.map(supplyOf);
    world.network.partition = null;
    const count = payments.flat().length;
    expect(
      run(world, world.profile.recoveryMsMax, () => world.replicas.every(each => finalIds(each).length >= count)),
    ).toBe(true);
    run(world, 60_000);
    expect(world.replicas.map(supplyOf)).toEqual(before);
    for (const { runtime } of world.replicas) expect(findDifference(world.model, runtime!.chain.final.tree)).toBeNull();
  });
});

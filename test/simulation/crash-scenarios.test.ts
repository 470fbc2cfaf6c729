/** Failures of real crash-tolerant systems, reproduced as scripts. Titles name the system and the issue. */
import { describe, expect, it } from 'vitest';
import { propose } from '../../ledger/system/validators/propose.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import { certifyingEngines } from './engine-profiles.ts';
import { operationOf, operatorOf } from './ledger-model.ts';
import { submitOperation } from './operators.ts';
import { crash, type Replica, start, tip } from './replica.ts';
import { measureBlockTime, startWorld, submitTo, viewOf } from './scenario.ts';
import { keyOf } from './stub-keys.ts';
import { commonHeight, newWorld, run, startAll, type World } from './world.ts';

const leaderOf = (world: World): Replica => {
  const leaders = new Set(world.replicas.map(each => each.runtime!.core.status().leader));
  expect(leaders.size, 'all nodes know the same leader').toBe(1);
  return world.replicas.find(each => leaders.has(each.key))!;
};

/** A Raft network with a leader that all nodes know. */
function startWithLeader(): World {
  const world = startWorld({ engine: 'raft', powers: [1, 1, 1] });
  for (let i = 0; i < 3; i++) measureBlockTime(world, 20_000);
  run(world, 1000);
  return world;
}

describe.each(certifyingEngines)('%s', engine => {
  it('etcd #14370 (6): a single node that loses power right after it acknowledges a block still has that block', () => {
    const world = startWorld({ engine, powers: [1] });
    const [only] = world.replicas as [Replica];
    world.faults.syncMs = 5;
    for (let height = 1; height <= 20; height++) {
      submitTo(world);
      expect(run(world, 20_000, () => tip(only).height >= height)).toBe(true);
      const block = world.checks.decided.get(height);
      crash(world, only);
      start(world, only);
      expect(
        run(world, 20_000, () => tip(only).height >= height),
        `height ${height} is recovered`,
      ).toBe(true);
      expect(world.checks.decided.get(height)).toBe(block);
    }
  });
});

describe.each(certifyingEngines)('%s', engine => {
  it('NATS 2.12.1 (27): no block is lost when all nodes lose power at the first acknowledgement', () => {
    const world = startWorld({ engine, powers: [1, 1, 1, 1] });
    world.faults.syncMs = 5;
    for (let height = 1; height <= 12; height++) {
      submitTo(world);
      expect(run(world, 30_000, () => world.checks.decided.size >= height)).toBe(true);
      for (const each of world.replicas) crash(world, each);
      for (const each of world.replicas) start(world, each);
    }
    const acknowledged = world.checks.decided.size;
    submitTo(world);
    expect(run(world, 30_000, () => commonHeight(world) > acknowledged)).toBe(true);
  });

  it('OpenRaft (12): all nodes agree on the validator set after two simultaneous changes of it', () => {
    const world = newWorld({ engine, seed: 3, powers: [1, 1, 1, 1], initialValidators: [0, 1, 2] });
    startAll(world);
    run(world, 3000);
    const addition = submitOperation(
      world,
      0,
      operationOf(propose, { change: { type: 'add', key: keyOf(4), power: 1, ...operatorOf(3) } }),
    );
    const removal = submitOperation(world, 1, operationOf(propose, { change: { type: 'remove', key: keyOf(1) } }));
    run(world, 20_000, () => commonHeight(world) >= 1);
    for (const organisation of [0, 1, 2])
      for (const proposal of [addition, removal]) submitOperation(world, organisation, operationOf(vote, { proposal }));
    run(world, 20_000);
    measureBlockTime(world, 20_000);
    run(world, 1000);
    const sets = world.replicas.map(each => each.runtime!.chain.final.validators.map(({ key }) => key));
    for (const each of sets) expect(each).toEqual(sets[0]);
    expect(sets[0]!.length === 4 || !sets[0]!.includes(keyOf(1))).toBe(true);
    for (let i = 0; i < 5; i++) measureBlockTime(world, 20_000);
  });
});

describe('raft', () => {
  it('a new validator joins although the only other one repeatedly lost power before announcing it', () => {
    const world = newWorld({ engine: 'raft', seed: 3, powers: [1, 1], initialValidators: [0] });
    const [validator] = world.replicas as [Replica];
    startAll(world);
    run(world, 3000);
    for (let i = 0; i < 4; i++) measureBlockTime(world, 20_000);
    submitOperation(
      world,
      0,
      operationOf(propose, { change: { type: 'add', key: keyOf(2), power: 1, ...operatorOf(1) } }),
    );
    for (let crashes = 0; crashes < 3; crashes++) {
      world.onPacketSent = (_, { type }) => {
        if (type === 'block') crash(world, validator);
      };
      expect(run(world, 20_000, () => validator.runtime === null)).toBe(true);
      world.onPacketSent = () => {};
      start(world, validator);
    }
    measureBlockTime(world, 20_000);
    measureBlockTime(world, 20_000);
    expect(world.replicas.map(each => each.runtime!.core.status().voting)).toEqual([true, true]);
  });

  it('recovers at once after forty leaders in a row have failed before their block arrived anywhere', () => {
    const world = startWithLeader();
    crash(world, world.replicas[2]!);
    for (let leaders = 0; leaders < 40; leaders++) {
      submitTo(world);
      world.onPacketSent = (_, { type }) => {
        if (type === 'block') world.network.partition = [0, 1, 2];
      };
      run(world, 40_000, () => world.network.partition !== null);
      run(world, 20_000);
      world.onPacketSent = () => {};
      world.network.partition = null;
    }
    const height = Math.max(...world.replicas.map(each => tip(each).height));
    submitTo(world);
    expect(run(world, 20_000, () => world.replicas.slice(0, 2).every(each => tip(each).height > height))).toBe(true);
  });

  it.each([40, 44, 48])('elects a leader within a few base timeouts after %d s without a majority', seconds => {
    const world = startWithLeader();
    const survivor = leaderOf(world);
    const followers = world.replicas.filter(each => each !== survivor);
    for (const each of followers) crash(world, each);
    // With this block in its log, only the survivor can win.
    submitTo(world, [survivor]);
    run(world, seconds * 1000);
    const { height } = tip(survivor);
    start(world, followers[0]!);
    expect(run(world, 2500, () => tip(survivor).height > height)).toBe(true);
  });

  it('makes progress when replies take longer than the initial timeout', () => {
    const world = startWithLeader();
    const height = commonHeight(world);
    world.network.latencyMs = () => 1100;
    for (let i = 0; i < 60; i++) {
      submitTo(world);
      run(world, 1000);
    }
    expect(commonHeight(world)).toBeGreaterThan(height + 5);
    expect(viewOf(leaderOf(world))).toBeLessThan(10);
  });

  it('etcd, prevote (10): a node that returns from a partition does not disrupt the current term', () => {
    const world = startWithLeader();
    const leader = leaderOf(world);
    const view = viewOf(leader);
    const isolated = world.replicas.find(each => each !== leader)!;
    world.network.partition = world.replicas.map(each => (each === isolated ? 1 : 0));
    for (let i = 0; i < 30; i++) {
      submitTo(world);
      run(world, 1000);
    }
    world.network.partition = null;
    const height = Math.max(...world.replicas.map(each => tip(each).height));
    submitTo(world);
    expect(run(world, 20_000, () => commonHeight(world) > height)).toBe(true);
    expect([leaderOf(world).slot, viewOf(leader)]).toEqual([leader.slot, view]);
  });

  it('etcd, checkquorum (10): a leader without a majority steps down, and the others continue without it', () => {
    const world = startWithLeader();
    const leader = leaderOf(world);
    world.network.partition = world.replicas.map(each => (each === leader ? 1 : 0));
    const others = world.replicas.filter(each => each !== leader);
    const height = tip(leader).height;
    submitTo(world, others);
    expect(run(world, 20_000, () => others.every(each => tip(each).height > height))).toBe(true);
    run(world, 5000);
    expect(leader.runtime!.core.status().leader).not.toBe(leader.key);
    world.network.partition = null;
    expect(run(world, 20_000, () => tip(leader).height > height)).toBe(true);
  });
});

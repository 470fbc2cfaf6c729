/** Failures of real networks, reproduced as scripts. Titles name the project and the issue. */
import { describe, expect, it } from 'vitest';
import type { Message } from '../../consensus/bft/messages.ts';
import { emptyRecord, recordIn, writeOf } from '../../consensus/bft/record.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { longCases } from '../support/long.ts';
import { certifyingEngines } from './engine-profiles.ts';
import { operatorOf } from './ledger-model.ts';
import { crash, start, tip, wipe } from './replica.ts';
import { changeValidators, FOUR, measureBlockTime, restart, sent, startWorld, submitTo, viewOf } from './scenario.ts';
import { flushNow, openStore } from './store.ts';
import { keyOf } from './stub-keys.ts';
import { commonHeight, newWorld, run, startAll, type World } from './world.ts';

/**
 * Largest number of messages per second from two live validators of four, which cannot decide anything: each sends one
 * message per base timeout, and one status request and one reply per maximum timeout.
 */
const STANDING_MESSAGES_MAX = 2.6;

const sentOf = (world: World, type: Message['type']): number => world.checks.sent.get(type) ?? 0;

describe('the normal case', () => {
  it.each([
    [[1], 1],
    [[1, 1], 2],
    [FOUR, 4],
    [[5, 1, 2, 1], 4],
    [[1, 1, 1, 1, 1, 1, 1], 7],
  ])(
    'decides a block within a few message delays, with each vote sent once, for validators of power %j',
    (powers, n) => {
      const world = startWorld({ powers, observers: 1 });
      for (let i = 0; i < 20; i++) {
        expect(measureBlockTime(world, 200)).toBeLessThan(80);
        run(world, 30);
      }
      expect(commonHeight(world)).toBe(20);
      expect([sentOf(world, 'proposal'), sentOf(world, 'prepare')]).toEqual([20, 20 * n]);
      // If a few validators have most of the power, others may receive their commits before their prepares, and skip
      // their own.
      const commits = sentOf(world, 'commit');
      expect(commits).toBeLessThanOrEqual(20 * n);
      expect(commits).toBeGreaterThan(19 * n);
      expect([sentOf(world, 'round-change'), sentOf(world, 'decision')]).toEqual([0, 0]);
    },
  );

  it('rotates the leader', () => {
    const world = startWorld();
    for (let i = 0; i < 8; i++) measureBlockTime(world, 200);
    const proposers = world.replicas[0]!.disk.blocks.map(each => each.block.header.proposer);
    expect(new Set(proposers.slice(0, 4)).size).toBe(4);
    expect(proposers.slice(4)).toEqual(proposers.slice(0, 4));
  });

  it('sends nothing while the network is idle, except for a block at each heartbeat', () => {
    const world = startWorld();
    measureBlockTime(world, 200);
    const before = sent(world);
    run(world, 9_900);
    expect(sent(world)).toBe(before);
    run(world, 1000);
    expect(commonHeight(world)).toBe(2);
    run(world, 30_000);
    expect(commonHeight(world)).toBe(5);
    expect(sentOf(world, 'round-change')).toBe(0);
  });

  it('starts a network of four within a round trip, even if the nodes come up one by one', () => {
    const world = newWorld({ seed: 1, powers: FOUR });
    for (const replica of world.replicas) {
      run(world, 300);
      start(world, replica);
    }
    run(world, 50);
    expect(world.replicas.map(each => each.runtime!.core.status().voting)).toEqual([true, true, true, true]);
  });

  it('starts a network with three of four nodes in little more than the base timeout', () => {
    const world = newWorld({ seed: 1, powers: FOUR });
    for (const replica of world.replicas.slice(0, 3)) start(world, replica);
    run(world, 1100);
    expect(world.replicas.slice(0, 3).map(each => each.runtime!.core.status().voting)).toEqual([true, true, true]);
  });
});

describe('a dead leader', () => {
  it.each([
    [4, 1, 1000],
    [7, 2, 3000],
    [10, 3, 7000],
  ])('costs a timeout only at its first turn: %i validators, of which %i in a row are dead', (count, dead, waitMs) => {
    const world = startWorld({ powers: Array.from({ length: count }, () => 1) });
    measureBlockTime(world, 200);
    const inOrder = world.replicas.toSorted((a, b) => compareText(a.key!, b.key!));
    for (const each of inOrder.slice(-dead)) crash(world, each);
    const times = Array.from({ length: 3 * count }, () => {
      run(world, 50);
      return measureBlockTime(world, 10_000);
    });
    const [first, ...later] = times.filter(each => each > 150);
    expect(first).toBeGreaterThanOrEqual(waitMs);
    expect(first).toBeLessThan(waitMs + 200);
    expect(later).toEqual([]);
  });

  it.each<readonly [string, number, number, number]>([
    ['pos', 4, 80, 20],
    ...longCases(['pbft', 7, 80, 20], ['pbft', 4, 250, 5]),
  ])(
    'leads again when it is back, even far from a busy network: %s, %i validators, %i ms',
    (engine, count, farMs, blockIntervalMinMs) => {
      const world = startWorld({
        engine,
        powers: Array.from({ length: count }, () => 1),
        params: { blockIntervalMinMs },
      });
      const far = world.replicas.at(-1)!;
      world.network.latencyMs = (from, to) => (from === far.slot || to === far.slot ? farMs : 2);
      const proposersDuring = (ms: number) => {
        const from = tip(world.replicas[0]!).height;
        for (const end = world.now + ms; world.now < end; run(world, blockIntervalMinMs)) submitTo(world);
        return world.replicas[0]!.disk.blocks.slice(from).map(each => each.block.header.proposer);
      };
      proposersDuring(1_000);
      crash(world, far);
      proposersDuring(5_000);
      start(world, far);
      proposersDuring(4_000);
      const proposers = proposersDuring(3_000);
      expect(proposers.filter(each => each === far.key).length).toBeGreaterThan(proposers.length / count - 2);
    },
  );

  it('cannot censor transactions: waiting work triggers a view change before the next heartbeat', () => {
    const world = startWorld();
    const leader = world.replicas[0]!.runtime!.core.status().leader;
    const others = world.replicas.filter(each => each.key !== leader);
    submitTo(world, others);
    expect(run(world, 2000, () => commonHeight(world) === 1)).toBe(true);
    expect(tip(world.replicas[0]!).proposer).not.toBe(leader);
  });
});

describe('failures of other networks', () => {
  it('Malachite, CometBFT (2): a validator that crashes at any effect never makes two statements for one vote', () => {
    let restarts = 0;
    let lost = 0;
    for (let seed = 0; seed < 30; seed++) {
      const world = startWorld({ seed });
      world.faults.crashPermille = 30;
      world.faults.syncMs = 5;
      world.onCrash = replica => {
        crash(world, replica);
        start(world, replica);
      };
      for (let i = 0; i < 20; i++) {
        submitTo(world);
        run(world, 100);
      }
      restarts += world.checks.coverage.get('restart') ?? 0;
      lost += world.checks.coverage.get('lost persist') ?? 0;
    }
    expect(restarts).toBeGreaterThan(200);
    expect(lost).toBeGreaterThan(20);
  });

  it('babylon-node PR 243 (3): makes progress after all nodes restart right after a round change', () => {
    const world = startWorld();
    const dead = world.replicas.find(each => each.key === world.replicas[0]!.runtime!.core.status().leader)!;
    crash(world, dead);
    submitTo(world);
    run(world, 1100, () => world.replicas.some(each => each.runtime !== null && viewOf(each) === 1));
    for (const replica of world.replicas) if (replica !== dead) restart(world, replica);
    submitTo(world);
    expect(run(world, 4000, () => commonHeight(world) >= 1)).toBe(true);
  });

  it('IBFT (15): decides although some validators are locked on a block that the others never saw prepared', () => {
    const world = startWorld();
    submitTo(world);
    // Some validators are prepared when the network is partitioned, before any could decide.
    run(world, 1000, () => world.replicas.some(each => each.runtime!.core.status().phase === 'prepared'));
    expect(commonHeight(world)).toBe(0);
    world.network.partition = [0, 0, 1, 1];
    run(world, 20_000);
    world.network.partition = [0, 1, 0, 1];
    run(world, 20_000);
    expect(commonHeight(world)).toBe(0);
    world.network.partition = null;
    expect(run(world, 20_000, () => commonHeight(world) >= 1)).toBe(true);
    expect(world.checks.coverage.get('re-proposal')).toBeGreaterThan(0);
  });

  it('GoQuorum #1664 (17): with two of four down for 1,000 rounds, the others send little and recover at once', () => {
    const world = startWorld();
    measureBlockTime(world, 200);
    for (const replica of world.replicas.slice(2)) crash(world, replica);
    submitTo(world);
    const before = sent(world);
    run(world, 8_000_000);
    expect((sent(world) - before) / 8_000_000).toBeLessThan(STANDING_MESSAGES_MAX / 1000);
    const views = world.replicas.slice(0, 2).map(each => viewOf(each));
    expect(Math.max(...views)).toBeLessThan(5);
    for (const replica of world.replicas.slice(2)) start(world, replica);
    expect(measureBlockTime(world, 8000 + 2 * 2000)).toBeLessThan(8000 + 2 * 2000);
  });

  it.each([0, 1, 2, 3])(
    'two of four down for ten minutes: few messages, bounded timers, and a block soon after node %i returns',
    returning => {
      for (const other of [0, 1, 2, 3].filter(each => each !== returning)) {
        for (let seed = 1; seed <= 3; seed++) {
          const world = startWorld({ seed });
          measureBlockTime(world, 200);
          for (const i of [returning, other]) crash(world, world.replicas[i]!);
          submitTo(world);
          const height = commonHeight(world);
          const before = sent(world);
          run(world, 600_000);
          expect(commonHeight(world)).toBe(height);
          expect((sent(world) - before) / 600).toBeLessThan(STANDING_MESSAGES_MAX);
          const latestTimerMs = Math.max(...world.eventQueue.map(each => each.at - world.now));
          expect(latestTimerMs).toBeLessThanOrEqual(world.params.viewTimeoutMsMax);

          start(world, world.replicas[returning]!);
          expect(
            run(world, 3000, () => commonHeight(world) > height),
            `no block within 3 s (${other} stays down, seed ${seed})`,
          ).toBe(true);
        }
      }
    },
  );

  it('Celo #706, Polygon Edge #187 (18): validators at views 0, 0, 7 and 9 converge', () => {
    const world = startWorld();
    atViews(world, [0, 0, 7, 9]);
    submitTo(world);
    expect(run(world, 2 * 8000, () => commonHeight(world) >= 1)).toBe(true);
  });

  it.each([[[0, 7, 9]], [[0, 0, 9]], [[3, 7, 9]], [[0, 9, 9]]])(
    'three of four validators converge from views %j',
    views => {
      const world = startWorld();
      crash(world, world.replicas[3]!);
      atViews(world, views);
      submitTo(world);
      expect(run(world, 9 * 8000, () => commonHeight(world) >= 1)).toBe(true);
    },
  );

  it('Besu #2095 (19): a block interval longer than the timeout causes no view change', () => {
    const world = startWorld({ params: { blockIntervalMinMs: 3000, viewTimeoutMs: 500 } });
    for (let i = 0; i < 5; i++) {
      submitTo(world);
      run(world, 3100);
    }
    expect(commonHeight(world)).toBe(5);
    expect(sentOf(world, 'round-change')).toBe(0);
  });

  it('Besu #8307 (20): one wiped validator of four catches up, and votes only once that is safe', () => {
    const world = startWorld();
    for (let i = 0; i < 5; i++) measureBlockTime(world, 200);
    const wiped = world.replicas[1]!;
    wipe(world, wiped);
    start(world, wiped);
    run(world, 2000);
    expect([tip(wiped).height, wiped.runtime!.core.status().voting]).toEqual([5, false]);
    for (let i = 0; i < 3; i++) {
      run(world, 50);
      measureBlockTime(world, 4000);
    }
    expect(wiped.runtime!.core.status().voting).toBe(true);
    crash(world, world.replicas[0]!);
    expect(measureBlockTime(world, 4000)).toBeGreaterThan(0);
  });

  it('Besu #8307 (20): two wiped validators of four catch up, and vote only after the operators consent', () => {
    const world = startWorld();
    for (let i = 0; i < 5; i++) measureBlockTime(world, 200);
    const wiped = world.replicas.slice(2);
    for (const replica of wiped) wipe(world, replica);
    for (const replica of wiped) start(world, replica);
    submitTo(world);
    run(world, 60_000);
    expect(world.replicas.map(each => tip(each).height)).toEqual([5, 5, 5, 5]);
    expect(world.replicas.map(each => each.runtime!.core.status().voting)).toEqual([true, true, false, false]);
    for (const replica of wiped) {
      replica.votesLost = true;
      restart(world, replica);
    }
    expect(run(world, 20_000, () => commonHeight(world) >= 6)).toBe(true);
  });

  it.each(certifyingEngines)(
    '%s: the three genesis validators, all wiped, recover the history from a validator that was added later',
    engine => {
      const world = newWorld({ engine, seed: 5, powers: FOUR, initialValidators: [0, 1, 2] });
      startAll(world);
      run(world, 3000);
      changeValidators(world, { type: 'add', key: keyOf(4), power: 1, ...operatorOf(3) }, [0, 1, 2]);
      for (let i = 0; i < 5; i++) measureBlockTime(world, 20_000);
      // Final blocks reach the log a little later.
      run(world, 1000);
      const survivor = world.replicas[3]!;
      const { height } = tip(survivor);
      crash(world, survivor);
      const wiped = world.replicas.slice(0, 3);
      for (const replica of wiped) {
        wipe(world, replica);
        replica.votesLost = true;
      }
      for (const replica of wiped) start(world, replica);
      submitTo(world);
      run(world, 3000);
      start(world, survivor);
      submitTo(world);
      expect(run(world, 20_000, () => commonHeight(world) > height)).toBe(true);
    },
  );
});

/** Moves validators to later views, by writing a vote record to their log and restarting them. */
function atViews(world: World, views: readonly number[]): void {
  views.forEach((view, i) => {
    const replica = world.replicas[i]!;
    crash(world, replica);
    const { logState, writer } = openStore(world, replica).store;
    const record = recordIn(logState.records)!;
    const height = tip(replica).height + 1;
    logState.persist(
      writer.append,
      [writeOf({ ...emptyRecord(record.votesFrom, height, null), view, hasSentRoundChange: view > 0 })],
      [],
    );
    flushNow(replica.disk, logState, writer);
    start(world, replica);
  });
}

describe('membership', () => {
  it.each(certifyingEngines)(
    '%s: a new key that every block needs votes without consent, however late it starts',
    engine => {
      const world = newWorld({ engine, seed: 2, powers: [1, 1], initialValidators: [0] });
      const [founder, newcomer] = world.replicas;
      start(world, founder!);
      run(world, 3000);
      changeValidators(world, { type: 'add', key: keyOf(2), power: 1, ...operatorOf(1) }, [0]);
      start(world, newcomer!);
      run(world, 20_000);
      measureBlockTime(world, 20_000);
      expect(newcomer!.runtime!.chain.final.validators).toHaveLength(2);
    },
  );

  it('an observer votes immediately when it becomes a validator, and a removed validator keeps following', () => {
    const world = newWorld({ seed: 2, powers: FOUR, initialValidators: [0, 1, 2] });
    startAll(world);
    run(world, 1500);
    const newcomer = { key: keyOf(4), power: 1, ...operatorOf(3) };
    changeValidators(world, { type: 'add', ...newcomer }, [0, 1, 2]);
    expectVotersToVote(world, [0, 1, 2, 3]);
    changeValidators(world, { type: 'remove', key: keyOf(1) }, [1, 2, 3]);
    expectVotersToVote(world, [1, 2, 3]);
    expect(world.checks.coverage.get('view change') ?? 0).toBe(0);
  });
});

/** Expects that exactly these validators vote during the next blocks, and that all nodes follow. */
function expectVotersToVote(world: World, voters: readonly number[]): void {
  for (let i = 0; i < 8; i++) {
    measureBlockTime(world, 4000);
    run(world, 30);
    expect(world.replicas.map(each => each.runtime!.core.status().voting)).toEqual(
      [0, 1, 2, 3].map(n => voters.includes(n)),
    );
  }
}

/**
 * Block sync between simulated nodes: every attack, on a node that returns and can reach only Byzantine peers at first,
 * and the way back to the head of a busy network.
 */
import { describe, expect, it } from 'vitest';
import { certifyingEngines } from './engine-profiles.ts';
import { linkKey } from './network.ts';
import { crash, start, submit, tip } from './replica.ts';
import { startWorld, submitTo } from './scenario.ts';
import { SYNC_ATTACKS } from './sync-attacks.ts';
import { newWorld, run, startAll, type World } from './world.ts';

const FOUR = [1, 1, 1, 1];
const BLOCKS = 12;
/** The slot of the validator that is run twice, and that of the observer which is attacked. */
const TWIN = 3;
const OBSERVER = 5;

/** Long, so that the network decides only the blocks that the test submits. */
const HEARTBEAT_MS = 600_000;
/** Longer than every timeout of block sync. */
const ALONE_MS = 60_000;

/** A network of four, one of them a pair of Byzantine twins, in which an observer has missed some blocks. */
function startBehind(attack: string): World {
  const world = newWorld({ seed: 1, powers: FOUR, twins: [TWIN], observers: 1, params: { heartbeatMs: HEARTBEAT_MS } });
  startAll(world);
  crash(world, world.replicas[OBSERVER]!);
  for (let i = 0; i < BLOCKS; i++) commitBlock(world, i);
  world.faults.liePermille = 1000;
  world.faults.syncAttack = SYNC_ATTACKS.get(attack)!;
  for (const slot of [0, 1, 2]) world.network.blocked.add(linkKey(slot, OBSERVER));
  start(world, world.replicas[OBSERVER]!);
  return world;
}

function commitBlock(world: World, transaction: number): void {
  const before = tip(world.replicas[0]!).height;
  for (const replica of world.replicas) submit(world, replica, transaction);
  expect(run(world, 10_000, () => [0, 1, 2].every(slot => tip(world.replicas[slot]!).height > before))).toBe(true);
}

const heightOf = (world: World): number => tip(world.replicas[OBSERVER]!).height;
const rejections = (world: World): number => world.checks.coverage.get('lie refused') ?? 0;

/**
 * For each attack, whether the observer can catch up from the two Byzantine peers alone, and whether it detects them.
 */
const EXPECTED: ReadonlyMap<string, readonly ['stays behind' | 'catches up', 'detected' | 'not detected']> = new Map([
  ['a block without its certificate', ['stays behind', 'detected']],
  ['a certificate with a single signature', ['stays behind', 'detected']],
  ['a block with every transaction twice', ['stays behind', 'detected']],
  ['an altered block with the signatures of the original', ['stays behind', 'detected']],
  ['a block of another height', ['stays behind', 'detected']],
  ['a truncated frame', ['stays behind', 'detected']],
  ['more blocks than requested', ['catches up', 'detected']],
  ['an endless response', ['catches up', 'detected']],
  ['no response', ['stays behind', 'not detected']],
  ['half of the response, then silence', ['catches up', 'not detected']],
  ['half of the response, then a closed connection', ['catches up', 'not detected']],
  ['one frame at a time, each just before its timeout', ['catches up', 'not detected']],
  ['an empty response', ['stays behind', 'not detected']],
  ['a single block per response', ['catches up', 'not detected']],
]);

describe('a node that syncs from Byzantine peers alone', () => {
  it('is tested with every attack', () => {
    expect([...EXPECTED.keys()]).toEqual([...SYNC_ATTACKS.keys()]);
  });

  it.each([...EXPECTED])(
    '%s: keeps valid blocks, and catches up once it reaches honest peers',
    (attack, [progress, detection]) => {
      const world = startBehind(attack);
      run(world, ALONE_MS);
      expect(heightOf(world)).toBe(progress === 'catches up' ? BLOCKS : 0);
      expect(rejections(world) > 0 ? 'detected' : 'not detected').toBe(detection);
      world.network.blocked.clear();
      commitBlock(world, 100);
      commitBlock(world, 101);
      expect(run(world, ALONE_MS, () => heightOf(world) > BLOCKS)).toBe(true);
    },
  );
});

it.each(certifyingEngines)(
  'a distant node that has fallen behind a busy network gets out of block sync: %s',
  engine => {
    const world = startWorld({ engine, powers: FOUR, observers: 1 });
    const distant = world.replicas.at(-1)!;
    world.network.latencyMs = (from, to) => ([from, to].includes(distant.slot) ? 75 : 1);
    function keepBusy(ms: number): void {
      for (let passed = 0; passed < ms; passed += 25) {
        submitTo(world, world.replicas.slice(0, -1));
        run(world, 25);
      }
    }
    run(world, 3_000);
    crash(world, distant);
    keepBusy(1_000);
    start(world, distant);
    keepBusy(2_000);
    const sent = new Set<string>();
    world.onPacketSent = (_, { type }) => void sent.add(type);
    const { height } = tip(distant);
    keepBusy(500);
    expect(tip(distant).height).toBeGreaterThan(height + 10);
    expect([...sent]).not.toContain('question');
  },
);

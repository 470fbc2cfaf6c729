/**
 * Tests that the simulator detects engines with planted bugs, reports the expected violation and shrinks it to a few
 * faults.
 */
import { describe, expect, it } from 'vitest';
import { longCases, sized } from '../support/long.ts';
import { excessive, profileOf } from './engine-profiles.ts';
import {
  echoesRequests,
  fetchesForever,
  forgetsItsVotes,
  hidesPrepared,
  sendsTwice,
  staysSilent,
  triplesOwnPower,
} from './faulty-engines.ts';
import { violationOf } from './outcome.ts';
import { shrinkSeed } from './shrink.ts';
import { runTrial, type TrialOptions } from './trial.ts';
import type { World } from './world.ts';

type BugInjector = NonNullable<TrialOptions['injectBug']>;

/** A run with this many faults takes less time to shrink than finding a better one. */
const FEW_FAULTS = 100;

/**
 * The first of `seeds` that fails with the expected violation and has few faults, which take little time to shrink. If
 * there is none, the seed with the fewest.
 */
function failureWithFewFaults(engine: string, seeds: readonly number[], expected: RegExp, options: TrialOptions) {
  let best: { readonly seed: number; readonly faults: number; readonly violation: string } | null = null;
  for (const seed of seeds) {
    if (best !== null && best.faults <= FEW_FAULTS) break;
    let world: World | null = null;
    const watch = (started: World): void => {
      world = started;
    };
    try {
      runTrial(engine, seed, { ...options, watch });
    } catch (error) {
      const faults = world!.faultInjector.injected.length;
      const violation = violationOf(error);
      if (expected.test(violation) && (best === null || faults < best.faults)) best = { seed, faults, violation };
    }
  }
  return best;
}

/** `failing` is a seed that fails, so that the others need not run until a change of the simulator affects it. */
type PlantedBug = [engine: string, injectBug: BugInjector, seeds: number, violation: RegExp, failing: number];

describe('a planted bug', () => {
  it.each<PlantedBug>([
    ['pbft', hidesPrepared, 100, /^two blocks at height |: a quorum decided a block /, 76],
    ['pbft', triplesOwnPower, 20, /^bad certificate at /, 1],
    ['raft', triplesOwnPower, 20, /^two statements for leader |^bad certificate at /, 1],
    ['paxos', triplesOwnPower, 20, /^two statements for |^bad certificate at /, 1],
    ...longCases<PlantedBug>(
      ['pbft', forgetsItsVotes, 60, /^two (statements for|blocks at height) /, 1],
      ['paxos', forgetsItsVotes, 60, /^two (statements for|blocks at height) /, 44],
    ),
  ])('%s: %o is found within %i seeds, and shrunk to a few faults', (engine, injectBug, count, violation, failing) => {
    const options = { injectBug };
    const seeds = [failing, ...Array.from({ length: count }, (_, i) => i + 1)];
    const failure = failureWithFewFaults(engine, seeds, violation, options);
    expect(failure?.violation).toMatch(violation);
    const { seed } = failure!;
    const { choices, before, violation: shrunkViolation } = shrinkSeed(engine, seed, options);
    expect(shrunkViolation).toMatch(violation);
    expect(choices.length, `of ${before} faults`).toBeLessThanOrEqual(SHRUNK_FAULTS_MAX);
    const replay = (only: readonly string[]) => () => runTrial(engine, seed, { ...options, only: new Set(only) });
    expect(replay(choices)).toThrow(shrunkViolation);
    // Without the bug the same faults are harmless.
    expect(() => runTrial(engine, seed, { only: new Set(choices) })).not.toThrow();
  });
});

it.each([
  [fetchesForever, 'virtual time does not advance'],
  [echoesRequests, 'ever more messages'],
])('%o violates an invariant, instead of keeping the simulator busy for ever', (injectBug, violation) => {
  expect(() => runTrial('raft', 1, { injectBug })).toThrow(violation);
});

it('a standstill is reported with the state of each node', () => {
  const run = () => runTrial('raft', 1, { injectBug: staysSilent, faultMs: 1000 });
  expect(run).toThrow(
    /^no progress within 60000 ms after faults ended\nnode 0: height 1, view 0, no leader, recovering, not voting\nnode 1: /,
  );
});

/** A reader can still follow a run with this many faults. */
const SHRUNK_FAULTS_MAX = 20;

describe('an engine that sends every message twice', () => {
  const SEEDS = sized(3, 10);

  it.each<[string, string[]]>([
    ['paxos', ['accept', 'beat']],
    ...longCases<[string, string[]]>(
      ['pbft', ['proposal', 'commit']],
      ['pos', ['proposal', 'commit']],
      ['raft', ['append', 'append-reply']],
      ['pow', ['tip']],
    ),
  ])('%s: exceeds the limit on messages per block', (engine, types) => {
    // The limits are made for the 200 seeds of a campaign, in which sound engines respect them. With few seeds the
    // number of elections varies, so other types are ignored.
    expect(excessiveTypes(engine)).toEqual(expect.arrayContaining(types));
  });

  function excessiveTypes(engine: string): string[] {
    const sent = new Map<string, number>();
    let blocks = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { checks } = runTrial(engine, seed, { injectBug: sendsTwice }).world;
      blocks += checks.decided.size;
      for (const [type, count] of checks.sent) sent.set(type, (sent.get(type) ?? 0) + count);
    }
    return excessive(profileOf(engine), Object.fromEntries([...sent].map(([type, count]) => [type, count / blocks])));
  }
});

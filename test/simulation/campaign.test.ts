/** Runs a fault campaign for every engine of the registry, with the number of seeds that the engine's profile sets. */

import { describe, expect, it } from 'vitest';
import { LONG, sized } from '../support/long.ts';
import { engineNames, runCampaign, type Summary } from './campaign.ts';
import { excessive, HANDOVER, profileOf } from './engine-profiles.ts';
import { FAULTS } from './fault-injection.ts';
import type { Outcome } from './outcome.ts';
import { ddmin, regressions } from './shrink.ts';
import { addOutcome, newTally } from './tally.ts';
import { runTrial } from './trial.ts';

/** Transactions that nodes must accept in a minute of faults, so that a campaign really tests the ledger. */
const SUBMITTED_MIN = 100;
/** Too few for the required coverage, and for the average numbers of messages. */
const FEW_SEEDS = sized(6, 15);
/** The other runs need not be live, and have their own test. */
const TOLERATED_FAULTS = new Set(FAULTS.filter(each => each !== 'lost disks'));

describe.each([...engineNames, HANDOVER])('%s in the simulator', engine => {
  const profile = profileOf(engine);
  const { seeds, faultMs, requiredCoverage } = profile;

  async function expectSafeAndLive(count: number): Promise<Summary> {
    const summary = await runCampaign({
      engine,
      first: 1,
      seeds: count,
      only: TOLERATED_FAULTS,
      jobs: count > 200 ? 2 : 1,
    });
    expect(summary.failure).toBeNull();
    expect(summary.submittedMin).toBeGreaterThanOrEqual(SUBMITTED_MIN * (faultMs / 60_000));
    return summary;
  }

  it(`${FEW_SEEDS} seeds: safe under faults, and live afterwards`, async () => {
    await expectSafeAndLive(FEW_SEEDS);
  });

  it(`${seeds} seeds: safe under faults, live afterwards, with the required coverage`, LONG, async () => {
    const summary = await expectSafeAndLive(seeds);
    for (const name of requiredCoverage)
      expect(summary.reached[name] ?? 0, `never reached: ${name}`).toBeGreaterThan(2);
    expect(excessive(profile, summary.messagesPerBlock), JSON.stringify(summary.messagesPerBlock)).toEqual([]);
  });

  it('gives the same history for the same seed, and a different one for another seed', () => {
    const digestOf = (seed: number): string => runTrial(engine, seed, { faultMs: 5000 }).digest;
    const first = digestOf(3);
    expect([digestOf(3), digestOf(4)]).toEqual([first, expect.not.stringMatching(first)]);
  });
});

describe('a campaign', () => {
  it('has the same results on one thread and on three', async () => {
    const [one, three] = await Promise.all(
      [1, 3].map(async jobs => {
        const { cpuSeconds, elapsedSeconds, simulatedHoursPerCpuHour, simulatedHoursPerHour, ...findings } =
          await runCampaign({ engine: 'raft', first: 5, seeds: 8, jobs, faultMs: 5000 });
        expect(Math.min(cpuSeconds, elapsedSeconds, simulatedHoursPerCpuHour, simulatedHoursPerHour)).toBeGreaterThan(
          0,
        );
        return findings;
      }),
    );
    expect(one).toMatchObject({ seeds: 8, failure: null });
    expect(three).toEqual(one);
  });

  it('stops when it is aborted, and reports the seeds that are complete', async () => {
    const stop = new AbortController();
    const seeds = 1_000_000;
    const progress = (done: number): void => {
      if (done >= 3) stop.abort();
    };
    const summary = await runCampaign({
      engine: 'raft',
      first: 1,
      seeds,
      jobs: 2,
      faultMs: 1000,
      signal: stop.signal,
      progress,
    });
    expect(summary.failure).toBeNull();
    expect(summary.seeds).toBeGreaterThanOrEqual(3);
    expect(summary.seeds).toBeLessThan(seeds);
  });

  const outcome = (seed: number, violation: string | null = null): Outcome => ({
    seed,
    simulatedMs: 10,
    events: seed,
    finalityMs: 0,
    blocks: 1,
    submitted: 7 - seed,
    reached: new Map(),
    sent: new Map(),
    faults: new Map([['loss', 1]]),
    digest: `${seed}`,
    violation,
  });
  const tallyOf = (...outcomes: Outcome[]) => {
    const tally = newTally(1);
    for (const each of outcomes) addOutcome(tally, each);
    return tally;
  };

  it('adds outcomes in the order of their seeds, whatever the order in which they arrive', () => {
    const inOrder = tallyOf(outcome(1), outcome(2), outcome(3));
    expect(inOrder).toMatchObject({
      seeds: 3,
      events: 6,
      submitted: 15,
      submittedMin: 4,
      faults: new Map([['loss', 3]]),
    });
    expect(tallyOf(outcome(3), outcome(1), outcome(2))).toEqual(inOrder);
    expect(tallyOf(outcome(1), outcome(2)).digest).not.toBe(inOrder.digest);
    expect(tallyOf(outcome(1), outcome(3))).toMatchObject({ seeds: 1, events: 1 });
  });

  it('reports the violation with the lowest seed, not the one that was found first', () => {
    const { seeds, events, failure } = tallyOf(outcome(4, 'late'), outcome(3, 'early'), outcome(2), outcome(1));
    expect({ seeds, events, failure }).toEqual({ seeds: 3, events: 3, failure: { seed: 3, violation: 'early' } });
  });
});

describe('recorded regressions', () => {
  const recorded = regressions().filter(each => [...engineNames, HANDOVER].includes(each.engine));

  it('violate no invariant', () => {
    for (const { engine, seed, choices } of recorded) runTrial(engine, seed, { only: new Set(choices) });
  });
});

describe('shrinking', () => {
  const all = Array.from({ length: 100 }, (_, i) => `loss@${i}:0`);

  it.each([[[]], [[7]], [[0, 99]], [[3, 50, 51, 98]]])(
    'reduces a hundred faults to the necessary ones: %j',
    neededIndexes => {
      const needed = neededIndexes.map(i => `loss@${i}:0`);
      let runs = 0;
      const fails = (some: readonly string[]): boolean => {
        runs++;
        return needed.every(each => some.includes(each));
      };
      expect(ddmin(all, fails)).toEqual(needed);
      expect(runs).toBeLessThan(200);
    },
  );
});

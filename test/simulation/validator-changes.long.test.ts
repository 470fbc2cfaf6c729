/** Validators leave and join while the network has the faults of a campaign. */
import { describe, expect, it } from 'vitest';
import { rng } from '../../consensus/rng.ts';
import { changeValidatorsRepeatedly } from './operators.ts';
import { runTrial } from './trial.ts';

const SEEDS = 40;

describe('validators leave and join under faults', () => {
  it.each([
    ['pbft', 4],
    ['raft', 3],
    ['paxos', 3],
  ])('%s agrees, and makes progress afterwards', (engine, least) => {
    let changes = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { world } = runTrial(engine, seed, {
        losesDisks: false,
        watch(world) {
          // With fewer honest validators, the Byzantine ones could have too much power.
          if (world.byzantineKeys.size > 0) return;
          const options = { forMs: 48_000, pauseMsMax: 8_000, least, powerMax: 1 };
          changeValidatorsRepeatedly(world, rng(BigInt(seed), 9), options);
        },
      });
      changes += world.checks.coverage.get('validators changed') ?? 0;
    }
    expect(changes).toBeGreaterThan(SEEDS);
  });
});

/** Cold starts with one clock ahead and no other fault: the ledger keeps the true time, and the network goes on. */
import { describe, expect, it } from 'vitest';
import { sized } from '../support/long.ts';
import { engineNames } from './campaign.ts';
import { tip } from './replica.ts';
import { runTrial } from './trial.ts';

const COLD_STARTS = sized(8, 25);
const only = new Set(['wrong clock']);

describe.each(engineNames)('%s', engine => {
  it(`a cold start with one clock ahead keeps the time of the ledger under ${engine}`, () => {
    for (let seed = 1, count = 0; count < COLD_STARTS; seed++) {
      // The simulator itself checks that no block is dated ahead.
      const { world } = runTrial(engine, seed, { faultMs: 0, only });
      if (world.clockSync === null) continue;
      count++;
      const ageMs = world.now - tip(world.replicas[0]!).time;
      expect(ageMs, `seed ${seed}`).toBeLessThan(world.profile.recoveryMsMax);
    }
  });
});

/** Operators repeatedly delete databases, in addition to all other faults. The logs stay, with the votes in them. */

import { expect, it } from 'vitest';
import { sized } from '../support/long.ts';
import { engineNames } from './campaign.ts';
import { HANDOVER, profileOf } from './engine-profiles.ts';
import { deleteDatabase, start, tip } from './replica.ts';
import { runTrial } from './trial.ts';
import { schedule, type World } from './world.ts';

const SEEDS = sized(8, 20);
const FAULT_MS = 20_000;
const INTERVAL_MS = 3_000;
const DOWN_MS = 500;

/**
 * Schedules the deletion of the database of one node after the other, provided that another honest node has the same
 * blocks. Returns a function that counts the deletions so far.
 */
function deleteDatabases(world: World): () => number {
  let deleted = 0;
  for (let turn = 0; turn * INTERVAL_MS < FAULT_MS; turn++)
    schedule(world, (turn + 1) * INTERVAL_MS, () => {
      const replica = world.replicas[turn % world.replicas.length]!;
      const { height } = tip(replica);
      const hasCopy = world.replicas.some(each => each !== replica && !each.byzantine && tip(each).height >= height);
      if (replica.runtime === null || height === 0 || !hasCopy) return;
      deleteDatabase(world, replica);
      deleted++;
      schedule(world, DOWN_MS, () => {
        if (replica.runtime === null) start(world, replica);
      });
    });
  return () => deleted;
}

/** Engines without certificates give no guarantee for lost databases. */
const enginesWithFinality = [...engineNames, HANDOVER].filter(each => profileOf(each).module.spec.certificate !== null);

it.each(enginesWithFinality)(
  '%s continues after databases are deleted, without contradicting earlier votes',
  engine => {
    let deleted = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      let count = () => 0;
      runTrial(engine, seed, {
        faultMs: FAULT_MS,
        losesDisks: false,
        watch(world) {
          count = deleteDatabases(world);
        },
      });
      deleted += count();
    }
    expect(deleted).toBeGreaterThan(SEEDS);
  },
);

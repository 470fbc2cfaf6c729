import { expect, it } from 'vitest';
import { sized } from '../support/long.ts';
import { certifyingEngines, HANDOVER } from './engine-profiles.ts';
import { runTrial } from './trial.ts';

const SEEDS = sized(12, 100);

it.each([...certifyingEngines, HANDOVER])('there is one history, whatever disks are lost: %s', engine => {
  const reached = new Set();
  for (let seed = 1; seed <= SEEDS; seed++)
    for (const point of runTrial(engine, seed, { losesDisks: true }).world.checks.coverage.keys()) reached.add(point);
  expect([...reached]).toEqual(
    expect.arrayContaining(['votes again after a wipe', 'validators changed', 'stopped by lost disks']),
  );
});

it('a validator whose log is damaged while block 1 is undecided does not vote on it again', () => {
  const { world } = runTrial(HANDOVER, 840748616);
  expect(world.faultInjector.injected).toContain('damaged log@13416:0');
  expect(world.checks.coverage.get('votes again after a wipe')).toBeGreaterThan(0);
});

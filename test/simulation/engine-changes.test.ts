import { expect, it } from 'vitest';
import { HANDOVER } from './engine-profiles.ts';
import { runTrial } from './trial.ts';

it('each height is decided by its own engine', () => {
  const reached = [1, 2, 3].flatMap(seed => [
    ...runTrial(HANDOVER, seed, { losesDisks: false }).world.checks.coverage.keys(),
  ]);
  expect(reached).toEqual(expect.arrayContaining(['to raft', 'to paxos', 'to pbft']));
});

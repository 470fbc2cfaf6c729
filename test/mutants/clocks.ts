/** Rules that keep one wrong clock from setting the time of the ledger. The simulator detects their absence. */
import type { Mutant } from './mutant.ts';

const coldStart = (engine: string): Mutant['killedBy'] => ({
  file: 'test/simulation/cold-start.test.ts',
  test: `a cold start with one clock ahead keeps the time of the ledger under ${engine}`,
});

export const CLOCK_MUTANTS: readonly Mutant[] = [
  ...['raft', 'paxos'].map(engine => ({
    engine,
    name: 'starts after a view timeout although no other clock was read',
    file: 'node/membership/clock-sync.ts',
    find: 'if (offsets.length > 0) return true;',
    replace: 'if (offsets.length >= 0) return true;',
    killedBy: coldStart(engine),
  })),
  {
    engine: 'paxos',
    name: 'goes by its own clock while it has read fewer than a quorum',
    file: 'node/membership/clock-sync.ts',
    find: 'clock.limit(Math.max(...offsets))',
    replace: 'clock.limit(systemOffset())',
    killedBy: coldStart('paxos'),
  },
  {
    engine: 'raft',
    name: 'lets the clock with most of the power of a bare majority set the time',
    file: 'node/membership/clock-sync.ts',
    find: "rule?.faultModel !== 'crash'",
    replace: 'true',
    killedBy: coldStart('raft'),
  },
];

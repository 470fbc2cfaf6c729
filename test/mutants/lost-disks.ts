/** Rules without which lost disks split a network. */
import { type Mutant, unit } from './mutant.ts';

export const LOST_DISK_MUTANTS: readonly Mutant[] = [
  ...['pbft', 'pos', 'raft', 'paxos', 'handover'].map(engine => ({
    engine,
    name: 'takes the network for new if a quorum reports height 0',
    file: 'consensus/amnesia.ts',
    find: 'if (isNew && final === 0) return true;',
    replace:
      'if (final === 0 && (isNew || powerOf(validators, key => key === self) < arguments[0].quorum)) return true;',
    killedBy: {
      file: 'test/simulation/lost-disks.test.ts',
      test: `there is one history, whatever disks are lost: ${engine}`,
    },
  })),
  {
    engine: 'pbft',
    name: 'bounds its lost votes by validators that may have been replaced',
    file: 'consensus/amnesia.ts',
    find: 'hasQuorumUpTo(input, input.final)',
    replace: 'hasQuorumUpTo(input, input.final + 1)',
    killedBy: unit(
      'pbft/follow',
      'counts the validators of the last height that it skips, not those who have answered before they were replaced',
    ),
  },
  {
    engine: 'raft',
    name: 'takes the term of its head for a new one if the servers that answer do not know it',
    file: 'consensus/raft/amnesia.ts',
    find: 'Math.max(termOfHead(head), ',
    replace: 'Math.max(0, ',
    killedBy: unit(
      'raft/restart',
      'waits for a leader that has changed the servers, although those who answer know nothing of its term',
    ),
  },
];

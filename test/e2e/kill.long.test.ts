import { describe, it } from 'vitest';
import { killRounds } from './kill.ts';

describe.each([
  ['pbft', 4],
  ['raft', 3],
  ['raft', 5],
  ['paxos', 3],
  ['paxos', 5],
])('under %s with %i validators', (engine, validators) => {
  it('twenty rounds of kill -9 lose and repeat nothing, and blocks go on without each victim', context =>
    killRounds(context, 20, { engine, validators }));
});

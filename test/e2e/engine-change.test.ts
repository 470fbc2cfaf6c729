import { it } from 'vitest';
import { LONG } from '../support/long.ts';
import { changeEngines } from './engine-change.ts';

it('a network moves from raft to pbft and raises a limit, and new nodes follow', context =>
  changeEngines(context, ['raft', 'pbft']));

it('so does a network that has voted for version 7, through every pair of engines', LONG, context =>
  changeEngines(context, ['raft', 'pbft', 'paxos', 'raft', 'paxos', 'pbft', 'raft'], 6),
);

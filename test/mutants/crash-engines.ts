/** Mutants of Raft and Paxos. */
import { type Mutant, SENDS_BEFORE_PERSIST, unit } from './mutant.ts';

const RAFT = 'consensus/raft';
const PAXOS = 'consensus/paxos';

export const RAFT_MUTANTS: readonly Mutant[] = [
  {
    engine: 'raft',
    name: 'votes twice in one term',
    file: `${RAFT}/election.ts`,
    find: 'const canVote = state.vote === null || state.vote === from;',
    replace: 'const canVote = true;',
    killedBy: unit('raft/election', 'is given once per term, and repeated to the same candidate'),
  },
  {
    engine: 'raft',
    name: 'forgets its vote in a restart',
    file: `${RAFT}/core.ts`,
    find: 'writeOf({ term, vote, base:',
    replace: 'writeOf({ term, vote: vote && null, base:',
    killedBy: unit('raft/election', 'is given once per term, also across a restart'),
  },
  {
    engine: 'raft',
    ...SENDS_BEFORE_PERSIST,
    killedBy: unit('raft/election', 'is durable before it is sent'),
  },
  {
    engine: 'raft',
    name: 'votes for a candidate whose log may lack committed entries',
    file: `${RAFT}/log.ts`,
    find: 'theirs.term > ours.term || (theirs.term === ours.term && theirs.height >= ours.height);',
    replace: 'theirs.term >= ours.term;',
    killedBy: unit('raft/election', 'for a log with the same term, shorter (5.4.1)'),
  },
  {
    engine: 'raft',
    name: 'becomes leader with one vote too few',
    file: `${RAFT}/log.ts`,
    find: 'powerOf(set, counts) >= crashQuorum(totalPower(set))',
    replace: 'powerOf(set, counts) >= crashQuorum(totalPower(set)) - 1',
    killedBy: unit(
      'raft/election',
      'needs a majority, and counts no server twice and no votes of another term or stage',
    ),
  },
  {
    engine: 'raft',
    name: 'lets a server that was isolated depose a working leader',
    file: `${RAFT}/election.ts`,
    find: 'if (hasLiveLeader(state) && !request.transfer) return;',
    replace: '',
    killedBy: unit(
      'raft/election',
      'is refused, without taking over the term, while a leader is heard: removed servers do not disrupt (thesis 4.2.3)',
    ),
  },
  {
    engine: 'raft',
    name: 'acknowledges entries of earlier terms before it has the complete log of the leader',
    file: `${RAFT}/replication.ts`,
    find: 'if (!mayVote(state) || leader === null || positionOf(state).term !== term) return;',
    replace: 'if (!mayVote(state) || leader === null) return;',
    killedBy: unit('raft/replication', 'is not acknowledged before the server has the complete log of the new leader'),
  },
  {
    engine: 'raft',
    name: 'compares only the terms of the last entries in an election (figure 8)',
    file: `${RAFT}/election.ts`,
    find: 'isUpToDate(theirs, positionOf(state))',
    replace: 'isUpToDate(theirs, positionOf({ ...state, logTerm: 0 }))',
    killedBy: {
      file: 'test/exploration/exploration.test.ts',
      test: 'Raft: all states in terms 3 and 4, after two leaders have each left a block that is not final',
    },
  },
  {
    engine: 'raft',
    name: 'forgets its log term in a restart',
    file: `${RAFT}/core.ts`,
    find: 'logTermRecord.writeOf(logTerm)',
    replace: 'logTermRecord.writeOf(logTerm && 0)',
    killedBy: unit(
      'raft/replication',
      'is protected by acks of a later term from a candidate whose last entry is later, but whose log is older',
    ),
  },
  {
    engine: 'raft',
    name: 'acknowledges a block without persisting it',
    file: `${RAFT}/replication.ts`,
    find: 'headers.delete(id);\n    markRecordChanged(state, id);',
    replace: 'headers.delete(id);\n    markRecordChanged(state);',
    killedBy: unit('raft/replication', 'fetches, executes and persists a block before it acknowledges it'),
  },
  {
    engine: 'raft',
    name: 'commits a block that only a minority has',
    file: `${RAFT}/commit.ts`,
    find: 'powerOf(validators, key => received.has(key)) < quorum) return;',
    replace: 'powerOf(validators, key => received.has(key)) < 1) return;',
    killedBy: unit('raft/replication', 'passes only executed blocks to the ledger'),
  },
];

export const PAXOS_MUTANTS: readonly Mutant[] = [
  {
    engine: 'paxos',
    name: 'uses a majority that is too small by one',
    file: 'ledger/types/validator.ts',
    find: 'return (checkTotal(total) - (total % 2)) / 2 + 1;',
    replace: 'return (checkTotal(total) - (total % 2)) / 2;',
    killedBy: {
      file: 'test/exploration/exploration.test.ts',
      test: 'Paxos: all states in which each node times out once, up to ballot 2',
    },
  },
  {
    engine: 'paxos',
    name: 'breaks its promise to a higher ballot',
    file: `${PAXOS}/record.ts`,
    find: 'if (promised === null || round > promised.round) return true;',
    replace: 'if (promised === null || round > 0) return true;',
    killedBy: unit('paxos/ballot', 'after a promise no lower ballot is promised or accepted, also across a restart'),
  },
  {
    engine: 'paxos',
    name: 'takes part in two ballots of one round',
    file: `${PAXOS}/record.ts`,
    find: 'return round === promised.round && proposer === promised.proposer;',
    replace: 'return round === promised.round && proposer !== undefined;',
    killedBy: unit(
      'paxos/ballot',
      'a round belongs to the first proposer that requests it: no other gets a promise or an acceptance in it',
    ),
  },
  {
    engine: 'paxos',
    name: 'forgets its promise in a restart',
    file: `${PAXOS}/record.ts`,
    find: '  promised: option(ballot),',
    replace: '  promised: { read: () => null, write() {} },',
    killedBy: unit('paxos/ballot', 'after a promise no lower ballot is promised or accepted, also across a restart'),
  },
  {
    engine: 'paxos',
    ...SENDS_BEFORE_PERSIST,
    killedBy: unit('paxos/ballot', 'a promise is durable before it is sent, and names the accepted block'),
  },
  {
    engine: 'paxos',
    name: 'omits its accepted block from a promise',
    file: `${PAXOS}/acceptor.ts`,
    find: 'const accepted = acceptedAt(state, height);',
    replace: 'acceptedAt(state, height);\n  const accepted = null;',
    killedBy: {
      file: 'test/exploration/exploration.test.ts',
      test: 'Paxos: all states in which each node times out once, up to ballot 2',
    },
  },
  {
    engine: 'paxos',
    name: 'proposes the accepted block with the lowest round again instead of the highest',
    file: `${PAXOS}/proposer.ts`,
    find: 'accepted.round > (highest?.round ?? -1)',
    replace: 'accepted.round < (highest?.round ?? 2 ** 48)',
    killedBy: unit('paxos/ballot', 'of two blocks the one with the higher round'),
  },
  {
    engine: 'paxos',
    name: 'becomes leader with one promise too few',
    file: `${PAXOS}/proposer.ts`,
    find: 'if (powerOf(state.validators, key => ownBallot.promises.has(key)) < state.quorum) return;',
    replace: 'if (powerOf(state.validators, key => ownBallot.promises.has(key)) < state.quorum - 1) return;',
    killedBy: unit(
      'paxos/ballot',
      'a proposer with work and no leader prepares once for all heights, and builds after a majority of promises',
    ),
  },
];

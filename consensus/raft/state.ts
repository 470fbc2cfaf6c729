/** The state of a Raft core, as plain data that core.ts owns, and the functions that change what is persisted. */

import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import type { EarlyDecisions } from '../catch-up.ts';
import type { VoteCertificate } from '../certificate.ts';
import type { Config, JobId } from '../core.ts';
import type { VotingState } from '../state.ts';
import { viewTimeout } from '../timers.ts';
import type { Reports } from './amnesia.ts';
import {
  entriesAbove,
  isMajority,
  LOG_ENTRIES_MAX,
  type Log,
  lastOf,
  openValidatorSets,
  type Position,
  termOfHead,
} from './log.ts';
import type { Append, Message } from './messages.ts';
import { termOf } from './term.ts';

/**
 * Maximum number of cached headers. Those that are needed are never evicted, even above this number. Without it, anyone
 * could fill the memory with blocks that nobody decides.
 */
export const HEADERS_MAX = 2 * LOG_ENTRIES_MAX;
/**
 * Maximum number of cached execution results: for the blocks of the log, and for blocks that recent leaders wanted to
 * append.
 */
export const VERDICTS_MAX = 4 * LOG_ENTRIES_MAX;

export interface Campaign {
  /** `pre`: asks whether this server could win an election. `vote`: asks for votes in the current term. */
  readonly stage: 'pre' | 'vote';
  readonly granted: ReadonlySet<NodeId>;
}

export interface State extends VotingState<Message> {
  /** Persisted together with `vote`, `log` and `logTerm`. */
  term: number;
  vote: NodeId | null;
  log: Log;
  /** The last term in which this server had the complete log of the leader. Never decreases. */
  logTerm: number;
  /**
   * The stored log of an earlier run whose base height the ledger, having lost blocks, has yet to reach again. Until
   * then this server neither votes nor acknowledges.
   */
  futureLog: { readonly base: Height; readonly log: readonly BlockId[] } | null;

  role: 'follower' | 'candidate' | 'leader';
  leader: NodeId | null;
  /** When the leader was last heard from. If this server is the leader: when it was elected. */
  leaderContactAt: Millis;
  campaign: Campaign | null;
  /** Elections that this server has started since the last message from a leader. Pre-votes do not count. */
  attempts: number;

  /** Leader: the acks for each height of its log in this term. */
  readonly acks: Map<Height, Map<NodeId, Bytes>>;
  /** When each validator was last heard from. */
  readonly contacts: Map<NodeId, Millis>;
  job: JobId | null;
  /** Earliest time of the next build request. Set when the host had nothing to build. */
  buildAt: Millis;

  /** Follower: the leader's latest append. Its log replaces this server's once all of its blocks are here. */
  incoming: { readonly from: NodeId; readonly message: Append } | null;
  /** The log was acknowledged up to this height in this term. */
  ackedTo: Height;

  /** The decision for the height above the head. */
  decision: VoteCertificate | null;
  /** Whether the ledger was told to adopt the decided block. */
  adopted: boolean;
  readonly early: EarlyDecisions;

  /** Headers of blocks that this node has and that are not in its log. */
  readonly headers: Map<BlockId, Header>;
  readonly verdicts: Map<BlockId, 'pending' | 'invalid' | Config>;
  /** The block that is being fetched. */
  wanted: BlockId | null;

  /** Answers to the status requests of this server while it recovers from the loss of its record. */
  reports: Reports;
  /** During that recovery: the highest term and log end that a lost vote or ack can concern; null while unknown. */
  horizon: Position | null;
  /** The highest term that any validator was seen in. */
  seenTerm: number;

  /**
   * The highest final height reported by a node that is not a validator here. Cleared once block sync was requested for
   * it.
   */
  unverifiedFinal: { readonly from: NodeId; readonly height: Height } | null;
  elections: number;
}

/** Leader: whether a majority has been in contact after `since`. */
export const isQuorumActive = (state: State, since: Millis): boolean =>
  isMajority(openSets(state), key => key === state.self || (state.contacts.get(key) ?? 0) > since);

/**
 * How long a leader may go without contact to a majority before it steps down (thesis 6.2): the maximum first election
 * timeout. It doubles, up to a limit, with each term since the last final block that decided nothing, so that even on a
 * slow network some leader leads long enough.
 */
export const stepDownMs = ({ params, term, head }: State): Millis =>
  2 * viewTimeout(params, term - termOfHead(head) - 1);

/** The validator sets of all open heights. */
export const openSets = (state: State): readonly ValidatorSet[] => openValidatorSets(state.validators, state.log);

export const isValidator = (state: State, key: NodeId): boolean =>
  openSets(state).some(set => set.some(each => each.key === key));

/**
 * How up to date this server's log is. The term of the last block counts too: whoever has a block also has the log that
 * its leader had below it.
 */
export function positionOf({ head, log, logTerm }: State): Position {
  const { term, height } = lastOf(head, log);
  return { term: Math.max(logTerm, term), height };
}

/** Whether this server has its record and the log that the record names. */
export const hasRecord = ({ self, amnesic, futureLog }: State): boolean =>
  self !== null && !amnesic && futureLog === null;

/** Whether this node votes: it has its record and belongs to the validator set of an open height. */
export const mayVote = (state: State): boolean => hasRecord(state) && isValidator(state, state.self!);

/**
 * Restores the log of the previous run once the ledger is at the height where that log began. If the ledger lost
 * blocks, it may have been above that height before, because a decision alone does not change the record. The blocks
 * that it lost are then stored nowhere on this node, and the log is restored after block sync has delivered them.
 */
export function restoreLog(state: State): void {
  const { futureLog: stored, head, headers } = state;
  if (stored === null || head.header.height < stored.base) return;
  const ids = stored.log.slice(head.header.height - stored.base);
  if (ids[0] !== undefined && !headers.has(ids[0])) return;
  const entries = ids.map(id => {
    const header = headers.get(id);
    assert(header !== undefined, `the log names a block that this node does not have: ${id}`);
    return { id, header, term: termOfEntry(header), next: null };
  });
  state.log = entriesAbove(head, entries);
  state.futureLog = null;
}

function termOfEntry(header: Header): number {
  const term = termOf(header);
  assert(term !== null, 'a block of the log has no term');
  return term;
}

/**
 * Records that this server has the complete log of the current leader. An empty log does not need it, because nothing
 * in it is acknowledged.
 */
export function markLogComplete(state: State): void {
  state.logTerm = state.term;
  markRecordChanged(state);
}

/** Marks the record as changed. It becomes durable before any effect of this step is released. */
export function markRecordChanged(state: State, block: BlockId | null = null): void {
  assert(hasRecord(state), 'a record change of a node that has lost its record');
  state.isRecordChanged = true;
  if (block !== null && !state.blocksToPersist.includes(block)) state.blocksToPersist.push(block);
}

/**
 * Log replication (Ongaro and Ousterhout 2014, section 5.3): the leader orders blocks; followers append and acknowledge
 * them.
 */

import { assert } from '../../ledger/types/assert.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, NodeId } from '../../ledger/types/ids.ts';
import { quarterTimeoutMs } from '../catch-up.ts';
import { type EventOf, send, setTimer } from '../state-machine.ts';
import { buildDue } from '../timers.ts';
import { answerLaggingPeer, fetchBlock, recordFinalHeight } from './catch-up.ts';
import { blockAt, type Entry, entryAt, isUpToDate, type Log, lastOf, truncateAt } from './log.ts';
import type { Ack, Append, AppendReply, Message } from './messages.ts';
import { acceptLeader, becomeFollower } from './role.ts';
import {
  hasRecord,
  isValidator,
  markLogComplete,
  markRecordChanged,
  mayVote,
  positionOf,
  type State,
  VERDICTS_MAX,
} from './state.ts';
import { sealOf, termOf } from './term.ts';

/** Leader: requests the next block. Only one block is undecided at a time, whoever built it. */
export function build(state: State): void {
  const { role, job, decision, log, head, term } = state;
  if (role !== 'leader' || job !== null || decision !== null || log.length > 0) return;
  const due = Math.max(state.buildAt, buildDue(state));
  setTimer(state, 'propose', due > state.now ? due : null);
  if (due > state.now) return;
  state.job = `${head.header.height + 1}/${term}`;
  state.effects.push({ type: 'build', job: state.job, parent: head.id, seal: sealOf(term), work: null });
}

/** Leader: appends its block. The block and the log are durable before any message about them is sent. */
export function onBuilt(state: State, { job, block }: EventOf<Message, 'built'>): void {
  if (job !== state.job) return;
  state.job = null;
  if (block === null) {
    state.buildAt = state.now + quarterTimeoutMs(state);
    return;
  }
  const { id, header } = block;
  const { term } = state;
  // The log or the ledger's head changed during the build. The next block will build on the new one.
  if (header.parent !== lastOf(state.head, state.log).id) return;
  assert(header.proposer === state.self, 'a block built here names another proposer');
  assert(termOf(header) === term, 'a block built here has the seal of another term');
  state.log = [...state.log, { id, header, term, next: null }];
  markRecordChanged(state, id);
  state.effects.push({ type: 'publish', block: id });
  sendLog(state, false);
  acknowledge(state);
}

function sendLog(state: State, beat: boolean): void {
  const { head, log, term } = state;
  const entries = log.map(each => each.id);
  send(state, 'all', { type: 'append', term, height: head.header.height, block: head.id, entries, beat });
}

/** Leader: sends a heartbeat, which carries its log. It asks for lost acks, also of the leader itself. */
export function beat(state: State): void {
  sendLog(state, true);
  // Its own ack is lost if its signer is away. While the followers answer, nothing else would end that wait.
  if (state.log.some(({ header }) => !state.acks.get(header.height)?.has(state.self!))) state.ackedTo = 0;
}

/** Figure 2, AppendEntries: stores the leader's log, which {@link appendFromLeader} then processes. */
export function onAppend(state: State, from: NodeId, message: Append): void {
  const { term, height, entries } = message;
  recordFinalHeight(state, from, height);
  if (!isValidator(state, from)) return;
  if (!mayVote(state)) {
    if (term < state.seenTerm) return;
    if (hasRecord(state)) {
      // The block that admits this server may exist only in the leader's log. Then the leader counts this server's
      // replies, although the server cannot know that it is a validator.
      if (term > state.term) becomeFollower(state, term);
      if (message.beat) reply(state, from);
    }
    state.leader = from;
    state.leaderContactAt = state.now;
    return;
  }
  if (term < state.term) {
    if (message.beat) reply(state, from);
    return;
  }
  // Do not follow a leader whose blocks are invalid.
  if (entries.some(id => state.verdicts.get(id) === 'invalid')) return;
  if (!acceptLeader(state, from, term)) return;
  const endHeight = (append: Append | undefined): number =>
    append === undefined ? 0 : append.height + append.entries.length;
  // A leader's log only grows within a term, so a shorter one is an old message.
  if (endHeight(message) >= endHeight(state.incoming?.message)) state.incoming = { from, message };
  if (!message.beat) return;
  reply(state, from);
  answerLaggingPeer(state, from, height);
  state.ackedTo = 0;
}

function reply(state: State, to: NodeId): void {
  send(state, [to], { type: 'append-reply', term: state.term, height: state.head.header.height });
}

/** Leader: records the contact with a follower. A reply from a later term ends this leader's term. */
export function onAppendReply(state: State, from: NodeId, { term, height }: AppendReply): void {
  recordFinalHeight(state, from, height);
  if (!mayVote(state) || !isValidator(state, from)) return;
  if (term > state.term) becomeFollower(state, term);
  if (term !== state.term || state.role !== 'leader') return;
  state.contacts.set(from, state.now);
  answerLaggingPeer(state, from, height);
}

/**
 * Follower: takes over the log of the leader, and drops its own entries that conflict. It does so only once it has all
 * blocks of that log: voters rely on a log of the leader's term to contain everything that the leader began with.
 */
export function appendFromLeader(state: State): void {
  const { incoming, head } = state;
  if (incoming === null || !mayVote(state) || state.role === 'leader') return;
  const { term, height: base, block, entries } = incoming.message;
  const { height } = head.header;
  // Consistency check: the entries follow a block of this log, or include the head of this ledger.
  if (base >= height ? blockAt(head, state.log, base) !== block : entries[height - base - 1] !== head.id) return;
  // After a restart, an old append may arrive that lacks entries which this server has acknowledged in the same term.
  if (isUpToDate(positionOf(state), { term, height: base + entries.length })) return;
  let log = truncateAt(head, state.log, Math.max(base, height) + 1);
  for (let at = Math.max(base, height) + 1; at <= base + entries.length; at++) {
    const id = entries[at - base - 1]!;
    const existing = entryAt(head, state.log, at);
    const entry = existing?.id === id ? existing : entryFor(state, incoming.from, term, log, id);
    if (entry === null) return;
    log = [...log, entry];
  }
  if (log.length === 0 && state.log.length === 0) return;
  const added = log.filter(each => !state.log.includes(each));
  state.log = log;
  markLogComplete(state);
  for (const { id } of added) {
    state.headers.delete(id);
    markRecordChanged(state, id);
  }
}

/**
 * Returns the log entry for a block, or null if it is not available yet or can never be appended. The block must have
 * been fetched and executed, follow the last entry of `below`, and not be too far in the future.
 */
function entryFor(state: State, leader: NodeId, term: number, below: Log, id: BlockId): Entry | null {
  const header = state.headers.get(id);
  if (header === undefined) {
    fetchBlock(state, id, [leader]);
    return null;
  }
  const parent = lastOf(state.head, below);
  const builtIn = termOf(header);
  const followsParent = header.height === parent.height + 1 && header.parent === parent.id && builtIn !== null;
  const isTermInOrder = followsParent && builtIn >= parent.term && builtIn <= term;
  if (!isTermInOrder || (builtIn === term && header.proposer !== leader)) {
    state.verdicts.set(id, 'invalid');
    return null;
  }
  if (builtIn === term && !isTimely(state, header)) return null;
  const next = ensureValidated(state, id);
  return next && { id, header, term: builtIn, next };
}

/** Whether the block's timestamp is at most `driftMs` in the future. If not, a timer is set for when it will be. */
function isTimely(state: State, header: Header): boolean {
  const at = header.time - state.params.driftMs;
  const isEarly = at > state.now;
  // Set no timer beyond the longest election timeout: a leader could choose any timestamp.
  setTimer(state, 'drift', isEarly && at <= state.now + state.params.viewTimeoutMsMax ? at : null);
  return !isEarly;
}

/**
 * Returns the configuration that execution of the block yielded, and requests the execution if necessary. null: the
 * result is pending, or the block is invalid.
 */
export function ensureValidated(state: State, id: BlockId): Entry['next'] {
  const verdict = state.verdicts.get(id);
  if (verdict === undefined) {
    for (const other of state.verdicts.keys()) if (state.verdicts.size >= VERDICTS_MAX) state.verdicts.delete(other);
    state.verdicts.set(id, 'pending');
    state.effects.push({ type: 'validate', block: id });
  }
  return verdict === undefined || verdict === 'pending' || verdict === 'invalid' ? null : verdict;
}

/** Executes the blocks of the log in order, so that the validator sets above them are known. */
export function validateLog(state: State): void {
  const index = state.log.findIndex(each => each.next === null);
  const entry = state.log[index];
  if (entry === undefined) return;
  assert(state.verdicts.get(entry.id) !== 'invalid', `a block of the log is invalid here: ${entry.id}`);
  const next = ensureValidated(state, entry.id);
  if (next === null) return;
  state.log = state.log.with(index, { ...entry, next });
  validateLog(state);
}

/**
 * Acknowledges the entries of the log once it is that of the current leader and durable here. After a majority has done
 * so, no server can be elected without these entries (section 5.4.2, figure 8). Each entry is acknowledged once, and
 * again after a heartbeat.
 */
export function acknowledge(state: State): void {
  const { log, term, leader } = state;
  if (!mayVote(state) || leader === null || positionOf(state).term !== term) return;
  for (const { id, header } of log) {
    if (header.height <= state.ackedTo) continue;
    send(state, [leader], { type: 'ack', term, height: header.height, block: id });
    state.ackedTo = header.height;
  }
}

/** Leader: counts an ack for a block of its current log in the current term. Any other ack is outdated. */
export function onAck(state: State, from: NodeId, { term, height, block }: Ack, signature: Uint8Array): void {
  if (state.role !== 'leader' || term !== state.term || !isValidator(state, from)) return;
  state.contacts.set(from, state.now);
  if (entryAt(state.head, state.log, height)?.id !== block) return;
  const acks = state.acks.get(height) ?? new Map<NodeId, Uint8Array>();
  state.acks.set(height, acks.set(from, signature));
}

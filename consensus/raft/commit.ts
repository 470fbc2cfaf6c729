/**
 * Commitment: the leader counts acks (section 5.4.2) and announces decisions, and every node hands decided blocks to
 * its ledger, one height at a time.
 */

import { assert } from '../../ledger/types/assert.ts';
import { CRASH_ACK } from '../../ledger/types/certificate.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Height, NodeId } from '../../ledger/types/ids.ts';
import { keepEarlyDecision, takeEarlyDecision } from '../catch-up.ts';
import { certificateOf, signersPower, sortSigners, type VoteCertificate } from '../certificate.ts';
import { powerOf } from '../quorum.ts';
import { send } from '../state-machine.ts';
import { fetchBlock, recordFinalHeight } from './catch-up.ts';
import type { Decision } from './messages.ts';
import { ensureValidated } from './replication.ts';
import type { State } from './state.ts';
import { termOf } from './term.ts';

/**
 * Leader: decides the lowest open block once a majority of that height's validators has acknowledged it in this term.
 */
export function countAcks(state: State): void {
  const { role, decision, log, head, term, validators, quorum } = state;
  const entry = log[0];
  if (role !== 'leader' || decision !== null || entry === undefined) return;
  const height = head.header.height + 1;
  const received = state.acks.get(height);
  if (received === undefined || powerOf(validators, key => received.has(key)) < quorum) return;
  const acks = [...received].map(([signer, signature]) => ({ signer, signature }));
  const signatures = sortSigners(acks.filter(({ signer }) => validators.some(each => each.key === signer)));
  decide(state, { view: term, block: entry.id, signatures });
  send(state, 'all', { type: 'decision', term, height, block: entry.id, signatures });
}

function decide(state: State, decision: VoteCertificate): void {
  state.decision = decision;
  state.adopted = false;
}

/**
 * Processes a decision from a peer: accepts it for the open height, or keeps it for a later one. Also
 * records the sender's final height. Decisions for past heights are ignored.
 */
export function onDecision(state: State, from: NodeId, message: Decision): void {
  const { height, term, block, signatures } = message;
  const open = state.head.header.height + 1;
  if (height < open) return;
  recordFinalHeight(state, from, height);
  if (signersPower(state.validators, signatures) < state.quorum) return;
  const decision = { view: term, block, signatures };
  if (height > open) keepEarlyDecision(state.early, open, height, decision);
  else if (state.decision === null) decide(state, decision);
}

/** Accepts a decision that arrived early for the height that has just opened. */
export function replayEarly(state: State): void {
  const early = takeEarlyDecision(state, state.early);
  if (early !== null) decide(state, early);
}

/** Hands the decided block to the ledger as soon as this node has it and has executed it. */
export function adopt(state: State): void {
  const { decision, head, log } = state;
  if (decision === null || state.adopted) return;
  const height = head.header.height + 1;
  const { block } = decision;
  const entry = log[0]?.id === block ? log[0] : undefined;
  const header = entry?.header ?? state.headers.get(block);
  if (header === undefined) {
    fetchBlock(state, block, holdersOf(state, decision));
    return;
  }
  assert(
    extendsHead(state, header, height),
    `a majority decided a block that does not extend this ledger at height ${height}`,
  );
  const next = entry?.next ?? ensureValidated(state, block);
  assert(
    state.verdicts.get(block) !== 'invalid',
    `a majority decided a block that is invalid here at height ${height}`,
  );
  if (next === null) return;
  state.adopted = true;
  state.effects.push({
    type: 'adopt',
    head: block,
    final: height,
    certificate: certificateOf(CRASH_ACK, state.validators, height, decision),
  });
}

const extendsHead = ({ head }: State, header: Header, height: Height): boolean =>
  header.height === height && header.parent === head.id && termOf(header) !== null;

function holdersOf({ leader, self }: State, { signatures }: VoteCertificate): readonly NodeId[] {
  const keys = new Set(signatures.map(each => each.signer));
  if (leader !== null) keys.add(leader);
  if (self !== null) keys.delete(self);
  return [...keys];
}

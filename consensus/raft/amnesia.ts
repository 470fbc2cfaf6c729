/**
 * Recovery of a server that has lost its record: it does not know whom it voted for or what it acknowledged. It asks
 * all servers for their status, and waits until its ledger has a height L such that a majority of the servers of L + 1,
 * all with records, have reported logs that end at L or below (../amnesia.ts). Let M be the highest of the reported
 * terms and that of block L. It stays silent until the head of its ledger is one of these:
 *
 * - a block of a later term than M;
 * - a block of M, at least two heights above L.
 *
 * Why that is sufficient: L + 1 was not committed when the record was lost, and a block is built only after the one
 * below is committed. So the acknowledged blocks lie at L + 1 or below. Whoever led at L + 1 had either built L, or was
 * elected by a majority of the servers of L + 1, which shares one with those that answered. So it led in a term up to
 * M. Neither kind of head above can have been certified with a lost ack, and this server sends none now. So a majority
 * without this server has that head, in the same term or a later one. It follows that:
 *
 * - Blocks that this server acknowledged and others committed lie below that head, so they are in its ledger again.
 * - The majority that has that head elects no candidate without it, whatever this server votes.
 * - It no longer votes in any term that it has heard of.
 */
import type { NodeId } from '../../ledger/types/ids.ts';
import { type Answered, boundsLostVotes, type Report as HeightReport, type RecoveryInput } from '../amnesia.ts';
import type { Head } from '../state.ts';
import { type Position, termOfHead } from './log.ts';

/** A server's answer to a status request. `votedUpTo` is the end of its log. */
export interface Report extends HeightReport {
  readonly term: number;
}

export type Reports = ReadonlyMap<NodeId, Report & Answered>;

/** How many heights above the horizon the ledger has to reach. Lost acks may reach one height above it. */
const HEIGHTS_SKIPPED = 2;

export const highestTerm = (head: Head, reports: ReadonlyMap<NodeId, Report>): number =>
  Math.max(termOfHead(head), ...reports.values().map(({ term }) => term));

/** Returns M and L, which bound this server's lost votes and acks, or null while too little is known. */
export const horizonOf = (head: Head, input: RecoveryInput<Report>): Position | null =>
  boundsLostVotes(input) ? { term: highestTerm(head, input.reports), height: input.final } : null;

/** Whether the ledger's head lies so far above `horizon` that a new vote or ack cannot conflict with a lost one. */
export function isBeyond(head: Head, horizon: Position): boolean {
  const term = termOfHead(head);
  if (term > horizon.term) return true;
  return term === horizon.term && head.header.height >= horizon.height + HEIGHTS_SKIPPED;
}

/**
 * The log above the ledger's head: the blocks that are not final here yet. Final blocks are in the ledger. A block
 * determines all its ancestors, so two logs that share a block are equal up to it (log matching, section 5.3).
 */
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Height, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Config } from '../core.ts';
import { crashQuorum, powerOf } from '../quorum.ts';
import type { Head } from '../state.ts';
import { termOf } from './term.ts';

/**
 * Maximum number of blocks in a log. Only one block is undecided at a time, so a log with more belongs to a server
 * whose ledger is behind. Without the limit, it would exceed the size of a message and the number of bodies that the
 * host keeps.
 */
export const LOG_ENTRIES_MAX = 32;

export interface Entry {
  readonly id: BlockId;
  readonly header: Header;
  readonly term: number;
  /** The configuration for the height above; null until the block has been executed in this run. */
  readonly next: Config | null;
}

export type Log = readonly Entry[];

/** How up to date a log is. Elections compare it. */
export interface Position {
  /** The last term in which the server had the complete log of the leader. */
  readonly term: number;
  /** The height of the last entry. */
  readonly height: Height;
}

/**
 * The term of the ledger's head. The seal is valid, as validators check it before they acknowledge a block. Genesis has
 * none, and neither has the last block of another engine.
 */
export const termOfHead = ({ header }: { readonly header: Header }): number => termOf(header) ?? 0;

/** The last block of a log, and the term in which it was built. */
export function lastOf(head: Head, log: Log): { readonly id: BlockId; readonly term: number; readonly height: Height } {
  const entry = log.at(-1);
  if (entry === undefined) return { id: head.id, term: termOfHead(head), height: head.header.height };
  return { id: entry.id, term: entry.term, height: entry.header.height };
}

export const entryAt = (head: Head, log: Log, height: Height): Entry | undefined =>
  log[height - head.header.height - 1];

/** The id of the block at `height` if that is the head or in the log, otherwise null. */
export function blockAt(head: Head, log: Log, height: Height): BlockId | null {
  if (height === head.header.height) return head.id;
  return entryAt(head, log, height)?.id ?? null;
}

/** Section 5.4.1: whether a log at `theirs` is at least as up to date as one at `ours`. */
export const isUpToDate = (theirs: Position, ours: Position): boolean =>
  theirs.term > ours.term || (theirs.term === ours.term && theirs.height >= ours.height);

/** Returns the entries of the log below `height`. */
export const truncateAt = (head: Head, log: Log, height: Height): Log =>
  log.slice(0, Math.max(0, height - head.header.height - 1));

/** Returns the entries above the ledger's new head. Returns an empty log if they do not descend from it. */
export function entriesAbove(head: Head, log: Log): Log {
  const left = log.filter(each => each.header.height > head.header.height);
  const first = left[0];
  return first === undefined || first.header.parent === head.id ? left : [];
}

/**
 * The validator sets of all heights that the log leaves open: the height above the head, and the height above each
 * entry.
 */
export function openValidatorSets(validators: ValidatorSet, log: Log): readonly ValidatorSet[] {
  const sets = [validators];
  for (const { next } of log) if (next !== null && next.validators !== sets.at(-1)) sets.push(next.validators);
  return sets;
}

/** Whether the validators for which `counts` returns true form a majority in every set. */
export const isMajority = (sets: readonly ValidatorSet[], counts: (key: NodeId) => boolean): boolean =>
  sets.every(set => powerOf(set, counts) >= crashQuorum(totalPower(set)));

/** Transactions on their way into the pool, each with what has been decided about it. */
import { packTransactions } from '../../ledger/crypto/ids.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { DecodeError } from '../../ledger/types/codec.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { LedgerRefusal } from '../../server/errors.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Bottleneck } from './bottleneck.ts';

/** Who has sent a batch, and what follows from that for the stages that clients and peers share. */
export interface Source {
  /** A client, or the member whose node it is. */
  readonly caller: CallerId;
  /** The scheduler's class for its work. */
  readonly work: 'call' | 'peerBatch';
  /** How many transactions count against the caller's share of the backlog while the batch pauses. */
  readonly backlog: number;
  /** How much may wait for a block before its transactions are refused, by the cost of their signatures. */
  readonly backlogMax: number;
  /** Whether each transaction came in a request of its own. */
  readonly areSingles: boolean;
  /** Whether it is told the first reason for each refusal. If not, checks end as soon as the outcome is certain. */
  readonly wantsReasons: boolean;
  /** The most transactions that are checked before other work may run. */
  readonly sliceLength: number;
}

export const clientSource = (caller: CallerId, count: number, backlogMax: number, areSingles: boolean): Source => ({
  caller,
  work: 'call',
  backlog: count,
  backlogMax,
  areSingles,
  wantsReasons: true,
  sliceLength: Number.POSITIVE_INFINITY,
});

export const peerSource = (member: CallerId): Source => ({
  caller: member,
  work: 'peerBatch',
  // Peers are limited by their share of the verifier instead.
  backlog: 0,
  backlogMax: Number.POSITIVE_INFINITY,
  areSingles: false,
  wantsReasons: false,
  // Votes come over the same connections as batches, and must not wait for whole ones.
  sliceLength: BATCH_SLICE,
});

export type Decision =
  | { readonly type: 'admitted' }
  /** The pool has it already, and needs no other signatures for it. */
  | { readonly type: 'waiting' }
  | { readonly type: 'refused'; readonly refusal: LedgerRefusal }
  | { readonly type: 'forged' }
  | { readonly type: 'busy'; readonly bottleneck: Bottleneck }
  /** See `forgottenDependency` in outcomes.ts. */
  | { readonly type: 'orphaned'; readonly fault: Fault };

export interface Candidate {
  readonly transaction: IdentifiedTransaction;
  isVerified: boolean;
  /** null until a stage has decided. Later stages then leave it alone. */
  decision: Decision | null;
}

export interface Malformed {
  readonly transaction: null;
  readonly error: DecodeError;
}

export type Entry = Candidate | Malformed;

/** Transactions that are decoded and hashed together: some 3 ms with their checks. */
export const BATCH_SLICE = 256;

function decodeSlice(encodings: readonly Bytes[]): readonly Entry[] {
  const packed = packTransactions(encodings);
  if (packed.ok) return packed.value.map(transaction => ({ transaction, isVerified: false, decision: null }));
  if (encodings.length === 1) return [{ transaction: null, error: packed.error }];
  // A malformed transaction must not keep out the others.
  return encodings.flatMap(encoding => decodeSlice([encoding]));
}

/** Decodes transactions as they are asked for. */
export function* decodeBatch(encodings: readonly Bytes[]): Generator<Entry, void> {
  for (let at = 0; at < encodings.length; at += BATCH_SLICE) yield* decodeSlice(encodings.slice(at, at + BATCH_SLICE));
}

export const undecided = (batch: readonly Entry[]): Candidate[] =>
  batch.filter((entry): entry is Candidate => entry.transaction !== null && entry.decision === null);

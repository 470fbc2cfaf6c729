/** Transactions on their way into the pool, each with what has been decided about it. */
import { packTransactions } from '../../ledger/crypto/ids.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { DecodeError } from '../../ledger/types/codec.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { LedgerRefusal } from '../../server/errors.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Bottleneck } from './bottleneck.ts';

export interface ClientSource {
  readonly type: 'client';
  readonly caller: CallerId;
  /** How much may wait for a block before its transactions are refused, by the cost of their signatures. */
  readonly backlogMax: number;
  /** Whether each transaction came in a request of its own. */
  readonly areSingles: boolean;
}

interface PeerSource {
  readonly type: 'peer';
  /** The member whose node it is. */
  readonly caller: CallerId;
  /** Whether new transactions enter the pool on its word. Whoever builds a block with them verifies them. */
  readonly isTrusted: boolean;
}

/** Who has sent a batch. */
export type Source = ClientSource | PeerSource;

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

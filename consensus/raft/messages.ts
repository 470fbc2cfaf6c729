/** Raft's messages, and the exact bytes that each message's signature covers. */
import { CRASH_ACK } from '../../ledger/types/certificate.ts';
import type { BlockId, ChainId, Height } from '../../ledger/types/ids.ts';
import { type Claim, type SignerSignature, voteClaims } from '../certificate.ts';
import type { StatusRequest } from '../status.ts';

/**
 * Asks whether the sender could win an election, without starting one (thesis 9.6). It changes neither the term nor the
 * vote of the receiver.
 */
export interface PreVote {
  readonly type: 'pre-vote';
  /** The term in which the sender would campaign. */
  readonly term: number;
  /** The last term in which the sender had the complete log of the leader. */
  readonly logTerm: number;
  readonly lastHeight: Height;
  /** The sender's final height. While there is no leader, peers that are behind learn it from here. */
  readonly height: Height;
}

/** Asks for the receiver's vote (RequestVote, figure 2). */
export interface VoteRequest {
  readonly type: 'vote-request';
  readonly term: number;
  readonly logTerm: number;
  readonly lastHeight: Height;
  /** The leader requested this election. Servers that still hear from that leader vote nevertheless (thesis 3.10). */
  readonly transfer: boolean;
}

export interface Vote {
  readonly type: 'vote';
  /** The term of a granted request, or the sender's own. */
  readonly term: number;
  readonly pre: boolean;
  readonly granted: boolean;
  /** The sender's final height, from which a receiver that is behind learns that it is. */
  readonly height: Height;
}

/**
 * The leader's complete log above its ledger (AppendEntries, figure 2). Also serves as heartbeat. Headers and bodies
 * are sent separately.
 */
export interface Append {
  readonly type: 'append';
  readonly term: number;
  /** The leader's final height. `block` is the block at that height, which the entries follow. */
  readonly height: Height;
  readonly block: BlockId;
  readonly entries: readonly BlockId[];
  /** Whether this is a heartbeat. It asks for an immediate reply, and for a repetition of earlier acks. */
  readonly beat: boolean;
}

/** The answer to a heartbeat. It shows a leader of an earlier term that its term is over. */
export interface AppendReply {
  readonly type: 'append-reply';
  readonly term: number;
  /** The sender's final height. */
  readonly height: Height;
}

/**
 * The sender has durably stored the complete log of the leader of `term`, with this block. The signature is a vote: the
 * acks of a majority form the block's certificate and make it final.
 */
export interface Ack {
  readonly type: 'ack';
  readonly term: number;
  readonly height: Height;
  readonly block: BlockId;
}

/** The acks that made a block final. */
export interface Decision {
  readonly type: 'decision';
  readonly term: number;
  readonly height: Height;
  readonly block: BlockId;
  /** In ascending order of signer. */
  readonly signatures: readonly SignerSignature[];
}

/** The leader steps down and chooses the receiver as its successor (thesis 3.10). */
export interface TimeoutNow {
  readonly type: 'timeout-now';
  readonly term: number;
}

export interface StatusMessage {
  readonly type: 'status';
  /** The sender's final height. */
  readonly height: Height;
  readonly nonce: number;
  readonly term: number;
  /** The height of the last entry of the sender's log. */
  readonly lastHeight: Height;
  /** Whether the sender has its record. */
  readonly recorded: boolean;
}

export type Message =
  PreVote | VoteRequest | Vote | Append | AppendReply | Ack | Decision | TimeoutNow | StatusRequest | StatusMessage;

/** Returns the signatures of other servers that a decision carries, each with the bytes it signs. */
export function claimsOf(chainId: ChainId, { height, term, block, signatures }: Decision): Claim[] {
  return voteClaims(CRASH_ACK.tag, chainId, height, { view: term, block }, signatures);
}

/** The messages of Paxos, and the exact bytes that each message's signature covers. */
import { CRASH_ACK } from '../../ledger/types/certificate.ts';
import type { BlockId, ChainId, Height, NodeId } from '../../ledger/types/ids.ts';
import { type Claim, voteClaims } from '../certificate.ts';
import type { Decision, StatusMessage, StatusRequest } from '../status.ts';

/** The block that an acceptor accepted at a height, and the round in which it did. */
export interface Accepted {
  readonly round: number;
  readonly block: BlockId;
}

/** Phase 1a: the sender asks to lead from `height` on, in the ballot (round, sender). */
export interface Prepare {
  readonly type: 'prepare';
  readonly height: Height;
  readonly round: number;
}

/**
 * Phase 1b: the sender no longer takes part in any ballot below (round, proposer), nor in any other ballot of that
 * round.
 */
export interface PromiseMessage {
  readonly type: 'promise';
  /** The height of the prepare. */
  readonly height: Height;
  readonly round: number;
  readonly proposer: NodeId;
  /** The block that the sender accepted last at `height`. */
  readonly accepted: Accepted | null;
  /** The sender's final height, below `height`. */
  readonly final: Height;
}

/** The sender refuses the receiver's ballot of `round`, because it has promised the round `promised`. */
export interface Nack {
  readonly type: 'nack';
  readonly round: number;
  readonly promised: number;
}

/** Phase 2a: the proposer asks to accept this block. Its header and body are sent separately. */
export interface Accept {
  readonly type: 'accept';
  readonly height: Height;
  readonly round: number;
  readonly block: BlockId;
  /** Whether the sender built the block for this ballot. Otherwise a promise named it. */
  readonly fresh: boolean;
}

/**
 * Phase 2b: the sender has durably accepted the block. Acceptances by more than half of the power in one round make it
 * final.
 */
export interface AcceptedMessage extends Accepted {
  readonly type: 'accepted';
  readonly height: Height;
}

/** Heartbeat of the leader, which works on `height`. */
export interface Beat {
  readonly type: 'beat';
  readonly height: Height;
  readonly round: number;
}

export type Message =
  Prepare | PromiseMessage | Nack | Accept | AcceptedMessage | Beat | Decision | StatusRequest | StatusMessage;

/**
 * Returns the signatures of other validators that a message carries, each with the bytes it signs. The result depends
 * on the message alone.
 */
export function claimsOf(chainId: ChainId, message: Message): Claim[] {
  if (message.type !== 'decision') return [];
  return voteClaims(CRASH_ACK.tag, chainId, message.height, message, message.signatures);
}

/** The messages of a three-phase engine, and the exact bytes that each message's signature covers. */
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { votePayload } from '../../ledger/types/certificate.ts';
import { encode } from '../../ledger/types/codec.ts';
import { tagPrefix } from '../../ledger/types/domain-tags.ts';
import type { BlockId, ChainId, Height } from '../../ledger/types/ids.ts';
import { type Claim, type VoteCertificate, type VotedBlock, voteClaims } from '../certificate.ts';
import { type Decision, type StatusMessage, type StatusRequest, status, statusRequest } from '../status.ts';
import { type Justification, roundChangePayload, type Tags } from './statement.ts';

/**
 * All engines of this family use the same tags. Their signatures cannot be confused, because each chain has one engine
 * and every signed byte string contains the chain id.
 */
export const TAGS: Tags = {
  proposal: 'quorate/pbft/proposal/1',
  prepare: 'quorate/pbft/prepare/1',
  commit: 'quorate/pbft/commit/1',
  'round-change': 'quorate/pbft/round-change/1',
};

/** The tags of messages that promise nothing: a validator may sign any number of them. */
export const INFORMATION_TAGS = {
  decision: 'quorate/pbft/decision/1',
  'status-request': 'quorate/pbft/status-request/1',
  status: 'quorate/pbft/status/1',
} as const;

/** The leader proposes this block. Its header and body are sent separately. */
export interface Proposal {
  readonly type: 'proposal';
  readonly height: Height;
  readonly view: number;
  readonly block: BlockId;
  /** null if and only if the view is 0. */
  readonly justification: Justification | null;
}

/** The sender has the block, found it valid, and accepts no other in this view. */
export interface Prepare extends VotedBlock {
  readonly type: 'prepare';
  readonly height: Height;
}

/** The sender has durably stored a quorum of prepares. A quorum of commits makes the block final. */
export interface Commit extends VotedBlock {
  readonly type: 'commit';
  readonly height: Height;
}

/**
 * QBFT's name for PBFT's view-change message. The sender no longer votes in earlier views. The prepares in `prepared`
 * are an attachment: this message's signature does not cover them, but their own signatures are checked.
 */
export interface RoundChangeMessage {
  readonly type: 'round-change';
  readonly height: Height;
  readonly view: number;
  readonly prepared: VoteCertificate | null;
}

export type Message = Proposal | Prepare | Commit | RoundChangeMessage | Decision | StatusRequest | StatusMessage;

/** Messages that are statements about one (height, view). An honest validator signs at most one per phase. */
export type ViewMessage = Proposal | Prepare | Commit | RoundChangeMessage;

export function signed(chainId: ChainId, message: Message): Bytes {
  switch (message.type) {
    case 'proposal':
    case 'prepare':
    case 'commit':
      return votePayload(TAGS[message.type], chainId, message.height, message.view, message.block);
    case 'round-change': {
      const { height, view, prepared } = message;
      const body = prepared && { view: prepared.view, block: prepared.block };
      return roundChangePayload(TAGS, chainId, height, view, body);
    }
    case 'decision':
      return votePayload(INFORMATION_TAGS.decision, chainId, message.height, message.view, message.block);
    case 'status-request':
      return concatBytes(tagPrefix(INFORMATION_TAGS[message.type], chainId), encode(statusRequest, message));
    case 'status':
      return concatBytes(tagPrefix(INFORMATION_TAGS[message.type], chainId), encode(status, message));
  }
}

/**
 * Returns the signatures of other validators that a message carries, each with the bytes it signs. The result depends
 * on the message alone.
 */
export function claimsOf(chainId: ChainId, message: Message): Claim[] {
  switch (message.type) {
    case 'proposal': {
      if (message.justification === null) return [];
      const { height, view, justification } = message;
      const claims = justification.roundChanges.map(({ signer, signature, prepared }) => ({
        signer,
        signature,
        signed: roundChangePayload(TAGS, chainId, height, view, prepared),
      }));
      // Only prepares of the highest named view prove anything.
      const highest = Math.max(...justification.roundChanges.map(each => each.prepared?.view ?? 0), 0);
      const vote = { view: highest, block: message.block };
      return [...claims, ...voteClaims(TAGS.prepare, chainId, height, vote, justification.prepares)];
    }
    case 'round-change': {
      const { height, prepared } = message;
      return prepared === null ? [] : voteClaims(TAGS.prepare, chainId, height, prepared, prepared.signatures);
    }
    case 'decision':
      return voteClaims(TAGS.commit, chainId, message.height, message, message.signatures);
    default:
      return [];
  }
}

/** The events, the effects and the state of block sync, which `sync.ts` and the parts of its state machine share. */
import type { BlockLimits, IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { BlockId, Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { RequestFailure } from '../network/requests.ts';
import type { CertifiedBlock, SyncQuestion } from './messages.ts';
import { createPeerScores, type MemberOf, type PeerScores } from './peer-scores.ts';

export type RequestId = number;

/**
 * `outdated`: the ledger already has a final block at this height. `bad`: the block is invalid or does not continue
 * this ledger. An honest peer sends such a block only if the chain has forked.
 */
export type ApplyVerdict = 'ok' | 'bad' | 'outdated';

/** The host's state at the time of a step. */
export interface SyncView {
  readonly now: Millis;
  /** The ledger's final height. */
  readonly height: Height;
  /** The connected peers. */
  readonly peers: readonly PublicKey[];
}

export type SyncEvent =
  /** Consensus has proof that this height exists. `from`: the peers that should have it. */
  | { readonly type: 'proven'; readonly height: Height; readonly from: readonly PublicKey[] }
  /** A peer claims to be at this height. */
  | { readonly type: 'claimed'; readonly peer: PublicKey; readonly height: Height }
  | { readonly type: 'disconnected'; readonly peer: PublicKey }
  /**
   * Fetch the block `id` and its ancestors, `count` blocks in total. `from`: the peers that should have it; they are
   * asked first, then all others.
   */
  | { readonly type: 'wanted'; readonly id: BlockId; readonly from: readonly PublicKey[]; readonly count: number }
  | { readonly type: 'frame'; readonly request: RequestId; readonly bytes: Bytes }
  /**
   * `bytes` more of the response have arrived. A host that does not post this event makes peers on slow connections
   * time out. `frameCount`: all of the response has arrived, and it has so many frames.
   */
  | {
      readonly type: 'received';
      readonly request: RequestId;
      readonly bytes: number;
      readonly frameCount?: number | undefined;
    }
  /** The response is complete (`failure` is null) or failed. */
  | { readonly type: 'ended'; readonly request: RequestId; readonly failure: RequestFailure | null }
  /** The result of an `apply` effect. */
  | { readonly type: 'verdict'; readonly verdict: ApplyVerdict }
  /** The timer set by the `timer` effect has fired. */
  | { readonly type: 'timeout' }
  /** Request no further ranges until `resumed`: a snapshot is being downloaded instead. */
  | { readonly type: 'paused' }
  | { readonly type: 'resumed' }
  | { readonly type: 'stopped' };

export type SyncEffect =
  /** Send `question` to the peer. The response comes back as `frame` events and a final `ended`. */
  | { readonly type: 'ask'; readonly request: RequestId; readonly peer: PublicKey; readonly question: SyncQuestion }
  /** Deliver the next frame of the response. */
  | { readonly type: 'next'; readonly request: RequestId }
  | { readonly type: 'cancel'; readonly request: RequestId }
  /** Verify the certificate of a block, execute the block and append it to the ledger. */
  | { readonly type: 'apply'; readonly block: CertifiedBlock; readonly from: PublicKey }
  /**
   * The result of a `wanted` event: the block and the ancestors that came with it, highest first. Empty if no peer had
   * the block, or if it exceeds the limits.
   */
  | { readonly type: 'found'; readonly id: BlockId; readonly blocks: readonly IdentifiedBlock[] }
  | { readonly type: 'progress'; readonly height: Height; readonly target: Height }
  /**
   * A peer stalled, sent invalid data, or has a later part of the chain only (`empty`). `at`: the ledger's height at
   * that time.
   */
  | {
      readonly type: 'peer-failed';
      readonly peer: PublicKey;
      readonly outcome: 'stalled' | 'lied' | 'empty';
      readonly at: Height;
    }
  /** Post `timeout` after this many milliseconds. Replaces the previous timer; null cancels it. */
  | { readonly type: 'timer'; readonly after: Millis | null };

/** A request whose response has not ended yet. */
export interface PendingRequest {
  readonly id: RequestId;
  readonly peer: PublicKey;
  /** When this node began to wait for the next frame; null while it processes the last one. */
  waitingSince: Millis | null;
  /** Time spent waiting for earlier frames. Time that this node spent processing them does not count. */
  waitedMs: Millis;
  /** An estimate of the bytes that would have arrived in total if this response had the connection to itself. */
  bytes: number;
  /** The same estimate since `waitingSince`. */
  frameBytes: number;
}

/** A range of blocks that is being downloaded from one peer. */
export interface Range {
  readonly request: PendingRequest;
  readonly from: Height;
  readonly count: number;
  /** How many blocks of the range the peer has delivered and this node has accepted or already had. */
  delivered: number;
  /** The next block, if it arrived while a block of another range was being applied. */
  block: CertifiedBlock | null;
  /** How many frames the response has; undefined until all of it has arrived. */
  frameCount?: number | undefined;
  /** Whether the range after this one has been considered for a {@link Prefetch}, which happens once. */
  isPrefetchDecided: boolean;
}

/** A range that was requested while the one before it is being applied. It is not judged before its turn has come. */
interface Prefetch {
  readonly range: Range;
  firstFrame: Bytes | null;
}

/**
 * Fetches a block by id, with its ancestors if `count` is above 1. Asks one peer at a time, and further peers while
 * those are silent.
 */
export interface Fetch {
  readonly id: BlockId;
  readonly count: number;
  /** The peers that should have the block. */
  readonly from: Set<PublicKey>;
  readonly tried: Set<PublicKey>;
  /** The peers that have sent a block that exceeds the limits, each with the id of that block. */
  readonly oversized: Map<PublicKey, BlockId>;
  /** Pending requests, oldest first. */
  requests: readonly PendingRequest[];
}

/** Returns the limits for a child of this block; null if this node does not know the block's state. */
export type LimitsAbove = (parent: BlockId) => BlockLimits | null;

export class SyncState {
  readonly memberOf: MemberOf;
  readonly limitsAbove: LimitsAbove;
  readonly peerScores: PeerScores;
  /** The height that each peer claims to be at. */
  readonly claimedHeights = new Map<PublicKey, Height>();
  /** The greatest height that consensus has proved to exist. */
  provenHeight: Height = 0;
  /** The peers that should have the block at {@link provenHeight}. */
  holders: readonly PublicKey[] = [];
  /** Ranges being downloaded, in the order in which they were requested. */
  ranges: readonly Range[] = [];
  prefetch: Prefetch | null = null;
  /** The range whose block is being applied. */
  applying: Range | null = null;
  /** How long this node waited for the last range that was delivered. */
  lastRangeMs: Millis = 0;
  /** How long it has waited for delivered ranges since it last probed a peer. */
  waitedSinceProbeMs: Millis = 0;
  /** Peers that were asked in vain since a range was last delivered. */
  readonly tried = new Set<PublicKey>();
  /** No range is requested before this time: no peer could help. */
  retryAt: Millis = 0;
  readonly fetches = new Map<BlockId, Fetch>();
  lastRequestId: RequestId = 0;
  paused = false;
  stopped = false;
  /** The view and the effects of the current step. */
  view: SyncView = { now: 0, height: 0, peers: [] };
  effects: SyncEffect[] = [];

  constructor(memberOf: MemberOf, limitsAbove: LimitsAbove) {
    this.memberOf = memberOf;
    this.limitsAbove = limitsAbove;
    this.peerScores = createPeerScores(memberOf);
  }
}

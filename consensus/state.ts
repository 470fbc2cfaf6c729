/**
 * State shared by the engines: {@link VotingState} for all that count votes of validators, {@link HeightState} for
 * those that decide one height at a time.
 */
import type { Header } from '../ledger/types/header.ts';
import type { BlockId, ChainId, Height, Millis, NodeId } from '../ledger/types/ids.ts';
import type { ValidatorSet } from '../ledger/types/validator.ts';
import type { Reports } from './amnesia.ts';
import type { VoteCertificate } from './certificate.ts';
import type { JobId, Params } from './core.ts';
import type { Rng } from './rng.ts';
import type { CoreState } from './state-machine.ts';

export interface Head {
  readonly id: BlockId;
  readonly header: Header;
}

export interface VotingState<M = unknown> extends CoreState<M> {
  readonly self: NodeId | null;
  readonly chainId: ChainId;
  params: Params;
  readonly rng: Rng;

  head: Head;
  /** The validators of the height above the head. */
  validators: ValidatorSet;
  quorum: number;
  /** When the ledger adopted its last block. {@link HeightState} engines also set this when a block is decided. */
  lastBlockAt: Millis;
  /** Since when the oldest eligible transaction has been waiting; null if none is. */
  work: Millis | null;
  /** Whether that is a lone writer's: `isAlone` of the event `work`. */
  isWorkAlone: boolean;
  /** The certificate of the head; null if block sync delivered it. */
  certificate: VoteCertificate | null;

  /** Whether the vote record is missing. If so, this node must not vote. */
  amnesic: boolean;
  /** Whether the operator consents to voting without a vote record. */
  readonly hasConsent: boolean;
  /** Whether the record is missing because the key has never voted. False with consent, which is more cautious. */
  readonly isNew: boolean;
  nonce: number;
  /** Whether the time for late answers to a status request is over. */
  isWaitOver: boolean;
  /** The highest final height known of each validator. */
  readonly finalHeights: Map<NodeId, Height>;
  /** When this node last answered each peer. All non-validators share one entry. */
  readonly answeredAt: Map<NodeId | typeof NON_VALIDATOR, Millis>;
}

export interface HeightState<M = unknown> extends VotingState<M> {
  readonly instance: BaseInstance;
  /** The persisted vote record. This validator does not vote below the height `votesFrom`. */
  record: { readonly votesFrom: Height };
  reports: Reports;
  /**
   * The height that was open when the previous run last wrote its record. The ledger may have lost blocks since. 0 if
   * there was no record.
   */
  readonly lastRunHeight: Height;
  /** When this node last sent a status request to all. */
  statusRequestedAt: Millis;
  /** The latest status request of each validator. */
  readonly statusRequests: Map<NodeId, { readonly nonce: number; readonly time: Millis }>;
  /** Headers of the blocks that this node has for this height and the next. */
  readonly headers: Map<BlockId, Header>;
  /** Messages of validators about later heights, kept until these open. */
  readonly early: Map<NodeId, unknown>;
  readonly lastSeen: Map<NodeId, LastSeen>;
  equivocations: number;
}

/** The single key under which all non-validators are tracked, so that unknown peers cannot grow the table. */
export const NON_VALIDATOR = 'non-validator';

export const isValidator = ({ validators }: { readonly validators: ValidatorSet }, key: NodeId | null): boolean =>
  validators.some(each => each.key === key);

/** The state of one height that all these engines have. */
export interface BaseInstance {
  readonly height: Height;
  readonly verdicts: Map<BlockId, 'pending' | 'valid' | 'invalid'>;
  /** The block that is being fetched. */
  wanted: BlockId | null;
  /** The build request in progress. */
  job: { readonly id: JobId } | null;
  /** Earliest time of the next build request. Set when the host had nothing to build. */
  buildAt: Millis;
  decision: VoteCertificate | null;
  adopted: boolean;
}

/** The most advanced message received from a validator. */
export interface LastSeen {
  readonly height: Height;
  /** Position of the message in the order in which an honest validator sends its messages at that height. */
  readonly step: number;
  readonly at: Millis;
}

/** What the nodes of a standby pair send their signer besides bytes to sign (docs/protocol/signers.md). */
import type { Params } from '../../../consensus/core.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { bool, bytes, encode, list, option, struct, type TypeOf, text, union } from '../../../ledger/types/codec.ts';
import { height, type Millis } from '../../../ledger/types/ids.ts';

/** Limit of a frame once a node has joined. The record of a validator among 100 has less than 64 KiB. */
export const LEASE_FRAME_BYTES_MAX = 256 * 1_024;

/** A shorter lease would be lost in a pause of the garbage collector. */
export const leaseMsOf = ({ viewTimeoutMs }: Params): Millis => Math.max(viewTimeoutMs, 1_000);

/** What a node needs to continue where another has stopped: the engine's records, and the greatest height voted at. */
export const votes = struct({
  records: list(struct({ key: text(64), value: bytes(LEASE_FRAME_BYTES_MAX) }), 16),
  height,
});
export type Votes = TypeOf<typeof votes>;

const claim = struct({
  /** The final height of the node. */
  height,
  /** Whether it reaches validators that are a quorum with its own. */
  hasQuorum: bool,
  /** Whether it has a record of votes, or knows that the key never voted. */
  hasVotes: bool,
  /** Whether an operator has promoted it. */
  isUrgent: bool,
});
export type Claim = TypeOf<typeof claim>;

export const leaseRequest = union({
  join: [1, struct({})],
  claim: [2, struct({ claim })],
  replicate: [3, struct({ votes })],
  release: [4, struct({})],
});
export type LeaseRequest = TypeOf<typeof leaseRequest>;

export const claimAnswer = union({
  granted: [1, struct({ votes: option(votes) })],
  renewed: [2, struct({})],
  /** `isSuperseded`: the signer has a record of votes, so the one of this node is of no use. */
  denied: [3, struct({ isSuperseded: bool })],
});
export type ClaimAnswer = TypeOf<typeof claimAnswer>;

/** Bytes to sign begin with the length of their tag, which is never 0. */
export const isLeaseFrame = (frame: Bytes): boolean => frame[0] === 0;
export const leaseFrame = (request: LeaseRequest): Bytes =>
  concatBytes(Uint8Array.of(0), encode(leaseRequest, request));

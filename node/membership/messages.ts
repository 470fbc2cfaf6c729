/** What nodes send each other on the channel `members` (docs/protocol/membership.md). */
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { bool, encode, fixed, list, option, struct, type TypeOf, text, uint, union } from '../../ledger/types/codec.ts';
import { tagPrefix } from '../../ledger/types/domain-tags.ts';
import { type ChainId, height, publicKey } from '../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';
import { binding } from '../network/hello.ts';

/** Reports in one message. */
export const REPORTS_MAX = 8;
/** Nodes that may forward one ping. */
export const RELAYS_MAX = 8;
/** The year 5138. A later time could not be shown. */
const TIME_MAX = 10 ** 14;

/** What a node says about itself. */
const statement = struct({
  node: publicKey,
  /** Raised at each start, and to refute a suspicion. */
  incarnation: uint(),
  /** Orders the statements of one incarnation. */
  sequence: uint(),
  isLeaving: bool,
  /** That of the probe which the statement begins or answers. */
  nonce: uint(),
  /** By the clock of its machine. */
  time: uint(TIME_MAX),
  height,
  version: text(32, version => /^[\w.+-]+$/.test(version)),
  validator: option(binding),
});

const signed = struct({ statement, signature: fixed(SIGNATURE_BYTES) });
/** The latest statement that the sender has of a node. Nobody can invent an incarnation of another node. */
const report = struct({ signed, isSuspected: bool });
/** The nodes before the sender of a ping, or after the receiver of an ack, beginning with the one that probes. */
const route = list(publicKey, RELAYS_MAX);
/** What the signer holds against the other end of the probe, so that it can refute that at once. */
const doubt = option(report);

const body = union({
  ping: [1, struct({ target: publicKey, signed, route, doubt })],
  ack: [2, struct({ signed, route, doubt })],
  /** The first relay has got the ping. */
  receipt: [3, struct({ target: publicKey, nonce: uint() })],
  news: [4, struct({})],
});

export const message = struct({ body, reports: list(report, REPORTS_MAX) });

export type Statement = TypeOf<typeof statement>;
export type Signed = TypeOf<typeof signed>;
export type Report = TypeOf<typeof report>;
export type Body = TypeOf<typeof body>;
export type Message = TypeOf<typeof message>;

export const signedBytes = (chainId: ChainId, said: Statement): Bytes =>
  concatBytes(tagPrefix('quorate/membership/statement/1', chainId), encode(statement, said));

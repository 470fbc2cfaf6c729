/**
 * Decides how long this node executes transactions for a block that it proposes. Every validator takes as long to check
 * the block, and does nothing while votes are on their way. So distant validators need larger blocks to be busy, but
 * the round must still end before its view times out (docs/decisions/0036-blocks-grow-with-distance.md).
 */
import { highestReachedBy } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Peer } from '../network/network.ts';

/** The budget among validators that are close to each other, and at first. */
export const BUILD_MS_MIN = 30;
/** The state tree is updated without a pause, which takes about half as long as the execution. */
export const BUILD_MS_MAX = 200;
/** The part of the base view timeout that a round should take. The rest is for pauses of the validators. */
const ROUND_SHARE = 0.6;
/** The most that the budget grows from one block to the next. */
const GROWTH_MAX = 1.5;

export interface BuildBudget {
  /** The execution time of the next block. */
  ms(): Millis;
  /** This node has built a block, beginning at the time `since`. `isFull`: it has used up the budget. */
  built(height: Height, since: Millis, isFull: boolean): void;
  /** A block has become final, whoever has built it. */
  finalised(height: Height, at: Millis): void;
}

/** `roundTripMs` returns {@link quorumRoundTripMs}, which the budget does not exceed. */
export function createBuildBudget(viewTimeoutMs: Millis, roundTripMs: () => Millis): BuildBudget {
  let allowedMs = BUILD_MS_MIN;
  /** The block whose round is being timed. */
  let timed: { readonly height: Height; readonly since: Millis; readonly isFull: boolean } | null = null;
  const bounded = (ms: Millis): Millis => Math.max(BUILD_MS_MIN, Math.min(ms, roundTripMs(), BUILD_MS_MAX));
  return {
    ms: () => bounded(allowedMs),
    built(height, since, isFull) {
      timed ??= { height, since, isFull };
    },
    finalised(height, at) {
      if (timed === null || height < timed.height) return;
      // Only a part of a round grows with the block, so this factor does not make the next one too long. A block that
      // was not full proves nothing about a larger one.
      const factor = Math.min((ROUND_SHARE * viewTimeoutMs) / (at - timed.since), timed.isFull ? GROWTH_MAX : 1);
      allowedMs = bounded(allowedMs * factor);
      timed = null;
    },
  };
}

/**
 * Returns the round trip to the nearest validators that are a quorum with this one; 0 if no quorum is connected, or the
 * engine has none. Validators that delay their answers can only make it that of a more distant one.
 */
export function quorumRoundTripMs(
  validators: ValidatorSet,
  rule: CertificateRule | null,
  self: NodeId | null,
  peers: readonly Pick<Peer, 'hello' | 'roundTripMs'>[],
): Millis {
  if (rule === null) return 0;
  const measured = new Map(peers.map(({ hello, roundTripMs }) => [hello.validator?.key, roundTripMs()]));
  const nearness = (key: NodeId): number => -(key === self ? 0 : (measured.get(key) ?? Number.POSITIVE_INFINITY));
  const ms = -highestReachedBy(validators, rule.quorum(totalPower(validators)), nearness)!;
  return Number.isFinite(ms) ? ms : 0;
}

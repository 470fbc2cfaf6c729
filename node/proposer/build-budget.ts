/**
 * Decides how long this node executes transactions for a block that it proposes. Every validator takes as long to check
 * the block, and does nothing while votes are on their way. So distant validators need larger blocks to be busy, but
 * the round must still end before its view times out (docs/decisions/block-size.md).
 */
import type { Params } from '../../consensus/core.ts';
import { highestReachedBy } from '../../consensus/quorum.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Height, MemberId, Millis, NodeId } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { summaryOf } from '../../ledger/types/transaction.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { withTimeLimit } from '../../server/scheduling/scheduler.ts';
import type { Peer } from '../network/ports.ts';
import type { SelectionRule } from './selection.ts';

/** The budget among validators that are close to each other, and at first. */
export const BUILD_MS_MIN = 30;
/**
 * The largest budget. Requests and votes wait while the state tree is updated for a block, which only very large ones
 * do in slices.
 */
export const BUILD_MS_MAX = 200;
/**
 * A block with this many operations gets no more than the minimum budget.
 * Simple operations take several times as long in the state tree as their execution, so a client could make a round far
 * longer than the ones that were timed.
 */
export const EXTENDED_OPERATIONS_MAX = 3_000;
/**
 * The largest small transaction, and the extra time for those. If a block with a larger transaction uses up its budget,
 * those up to this size get further time. Otherwise a member whose transactions each take the whole budget would leave
 * another one place in a block.
 */
export const SMALL_BYTES_MAX = 2_048;
export const SMALL_EXTRA_MS = 10;
/** The part of the base view timeout that a round should take. The rest is for pauses of the validators. */
const ROUND_SHARE = 0.6;
/** The most blocks by which a validator may lag. A validator that lacks more final blocks does not keep up. */
const LAG_MAX = 1;

/**
 * The highest factor by which the budget changes after a block. Only a full block proves something about a larger one,
 * and what was proven long ago may no longer be true.
 */
const FACTOR_MAX = { keepingUp: 1.5, unknown: 1, notFull: 0.8, lagging: 0.5 } as const;

export interface BuildBudget {
  /** The execution time of the next block. */
  ms(): Millis;
  /** This node has built a block, beginning at the time `since`. `isFull`: it has used up the budget. */
  built(height: Height, since: Millis, isFull: boolean): void;
  /** A block has become final, whoever has built it. */
  finalised(height: Height, at: Millis): void;
}

export interface BudgetPorts {
  readonly params: Pick<Params, 'viewTimeoutMs'>;
  /** See {@link quorumRoundTripMs}. */
  roundTripMs(): Millis;
  /**
   * Asks the connected validators, and returns how many of the blocks that are final here now the last of them lacks.
   * Must not reject. Rounds do not show a slow validator as long as a quorum can do without it. If it fell far behind,
   * the network would stand still when it is needed.
   */
  measureLag(): Promise<number>;
}

export function createBuildBudget({ params, roundTripMs, measureLag }: BudgetPorts): BuildBudget {
  let allowedMs = BUILD_MS_MIN;
  /** The block whose round is being timed. */
  let timed: { readonly height: Height; readonly since: Millis; readonly isFull: boolean } | null = null;
  /** What the last measurement has shown. Each counts for one block. */
  let others: 'keepingUp' | 'unknown' | 'lagging' = 'unknown';
  let isMeasuring = false;
  const bounded = (ms: Millis): Millis => Math.max(BUILD_MS_MIN, Math.min(ms, roundTripMs(), BUILD_MS_MAX));

  async function measure(): Promise<void> {
    isMeasuring = true;
    others = (await measureLag()) > LAG_MAX ? 'lagging' : 'keepingUp';
    isMeasuring = false;
  }

  return {
    ms: () => bounded(allowedMs),
    built(height, since, isFull) {
      timed ??= { height, since, isFull };
      if (isFull && !isMeasuring && roundTripMs() > BUILD_MS_MIN) void measure();
    },
    finalised(height, at) {
      if (timed === null || height < timed.height) return;
      // Only a part of a round grows with the block, so this factor does not make the next one too long.
      const toTarget = (ROUND_SHARE * params.viewTimeoutMs) / (at - timed.since);
      allowedMs = bounded(bounded(allowedMs) * Math.min(toTarget, FACTOR_MAX[timed.isFull ? others : 'notFull']));
      timed = null;
      others = 'unknown';
    },
  };
}

export interface BuildTimeRule extends SelectionRule {
  /** Runs a selection with this rule until its time is over. Returns whether the budget was used up. */
  limit(selection: Coroutine<void>): Coroutine<boolean>;
}

/** Takes transactions for `budgetMs`, and maybe small ones for another {@link SMALL_EXTRA_MS}. */
export function buildTimeRule(budgetMs: Millis, memberOf: Mempool['memberOf']): BuildTimeRule {
  let operations = 0;
  let operationsMax = Number.POSITIVE_INFINITY;
  let hasLarge = false;
  let isUsedUp = false;
  /** Members whose large transaction has to wait. A small one would cost them their place in the next block. */
  const waiting = new Set<MemberId | null>();
  /** Members with a transaction in the block. They have no place to lose. */
  const served = new Set<MemberId | null>();
  return {
    choose(transaction) {
      if (operations >= operationsMax) return 'stop';
      if (!isUsedUp) return 'take';
      const isLarge = transaction.size > SMALL_BYTES_MAX;
      const member = memberOf(summaryOf(transaction).sender);
      if (isLarge && !served.has(member)) waiting.add(member);
      return isLarge || waiting.has(member) ? 'postpone' : 'take';
    },
    executed(transaction, result) {
      const { sender, operationCount } = summaryOf(transaction);
      hasLarge ||= transaction.size > SMALL_BYTES_MAX;
      operations += operationCount;
      if (result.type === 'taken') served.add(memberOf(sender));
    },
    *limit(selection) {
      if (yield* withTimeLimit(selection, BUILD_MS_MIN)) return false;
      operationsMax = EXTENDED_OPERATIONS_MAX;
      isUsedUp = !(yield* withTimeLimit(selection, budgetMs - BUILD_MS_MIN));
      if (isUsedUp && hasLarge) yield* withTimeLimit(selection, SMALL_EXTRA_MS);
      return isUsedUp;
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

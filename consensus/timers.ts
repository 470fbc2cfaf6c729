/** Timeouts and due times, computed from the network's parameters and the clock. */
import type { Header } from '../ledger/types/header.ts';
import type { Millis, NodeId } from '../ledger/types/ids.ts';
import type { ValidatorSet } from '../ledger/types/validator.ts';
import type { Params } from './core.ts';

/**
 * Returns min(base · 2^view, cap). The timeout doubles so that it eventually exceeds any network delay. The cap keeps a
 * healed network from waiting long for its next leader.
 */
export function viewTimeout({ viewTimeoutMs, viewTimeoutMsMax }: Params, view: number): Millis {
  let timeout = viewTimeoutMs;
  for (let i = 0; i < view && timeout < viewTimeoutMsMax; i++) timeout *= 2;
  return Math.min(timeout, viewTimeoutMsMax);
}

/**
 * When the others expect the leader of view 0 to propose: as soon as a transaction waits, but not before the minimum
 * block interval has passed. Without waiting transactions, at the next heartbeat.
 */
export function proposalDue(params: Params, lastBlockAt: Millis, work: Millis | null): Millis {
  if (work === null) return lastBlockAt + params.heartbeatMs;
  return Math.max(work, lastBlockAt + params.blockIntervalMinMs);
}

/** A round that took this many minimum block intervals needs no pause after it: blocks are far enough apart. */
const LONG_ROUND_INTERVALS = 4;
/** A pause of more than this part of the base timeout stays: validators may need it to verify signatures. */
const SHORT_PAUSE_TIMEOUTS = 0.1;

/**
 * When a leader builds its block: at {@link proposalDue}, or sooner for a lone writer, and after a long round that
 * has left older transactions waiting. A proposer chooses the time of its block, so the others must not expect a proposal that early
 * (docs/decisions/block-size.md).
 */
export function buildDue(state: {
  readonly params: Params;
  readonly head: { readonly header: Pick<Header, 'time'> };
  readonly lastBlockAt: Millis;
  readonly work: Millis | null;
  readonly isWorkAlone?: boolean;
}): Millis {
  const { params, head, lastBlockAt, work } = state;
  const due = proposalDue(params, lastBlockAt, work);
  const { time } = head.header;
  const hasBacklog = work !== null && work < time;
  const isShort = params.blockIntervalMinMs <= SHORT_PAUSE_TIMEOUTS * params.viewTimeoutMs;
  if (work !== null && state.isWorkAlone && isShort) return work;
  return hasBacklog && isShort ? Math.min(due, time + LONG_ROUND_INTERVALS * params.blockIntervalMinMs) : due;
}

/**
 * When the validators that follow a suspected leader in the set try to replace it, in base timeouts. The first leaves
 * the others time to suspect the leader too. The second leaves the first time to win, also at a distance.
 */
const TAKEOVER_TIMEOUTS = [0.05, 0.55];

/**
 * Returns how long `self` waits before it campaigns against a suspected leader; null if it keeps its usual timeout. All
 * validators suspect a leader at the same moment, so short random delays would split their votes.
 */
export function takeoverDelay(
  { params, validators, self }: { params: Params; validators: ValidatorSet; self: NodeId | null },
  leader: NodeId,
): Millis | null {
  const first = validators.findIndex(each => each.key === leader) + 1;
  const timeouts = TAKEOVER_TIMEOUTS.find((_, i) => validators[(first + i) % validators.length]!.key === self);
  return timeouts === undefined ? null : Math.round(timeouts * params.viewTimeoutMs);
}

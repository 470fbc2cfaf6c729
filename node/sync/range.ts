/**
 * Downloads ranges of certified blocks. One peer is asked at a time; while it keeps this node waiting, further peers
 * are asked for the same range (hedged requests). Every block is applied before the next one is requested, so that a
 * peer is trusted only for what it has delivered. Sync continues until it reaches the height that consensus has proved.
 * It pursues a height that a peer merely claims only as long as that peer delivers blocks.
 *
 * A slow connection cannot be told from a peer that sends slowly on purpose. A request that has not timed out is
 * therefore cancelled only when another peer has delivered a new block first. Nothing is lost then but blocks that this
 * node already has.
 *
 * Nothing arrives during the first two round trips of a request. So the next range is requested as soon as a long
 * response has arrived in full, while its last blocks are still being applied (prefetch).
 */

import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import { SYNC_RANGE_BLOCKS_MAX, SYNC_RANGE_BYTES } from '../limits.ts';
import type { RequestFailure } from '../network/requests.ts';
import { expectedCertifiedBlock } from './messages.ts';
import {
  availablePeers,
  cancel,
  dueAt,
  failureOutcome,
  type Outcome,
  recordOutcome,
  recordReceived,
  requestNextFrame,
  startRequest,
  stopWaiting,
  totalWaitMs,
} from './request.ts';
import type { ApplyVerdict, Range, SyncEvent, SyncState } from './state.ts';

/** Wait before the next round when no peer could help. */
export const SYNC_RETRY_MS = 250;
/**
 * Hedged requests: when a range has kept this node waiting for this long, or for twice as long as ranges recently took,
 * it is also requested from another member's node. The wait doubles with each further copy, up to the second value.
 * Without hedging, one member can hold up a node that is syncing, for the full timeout with each of its nodes.
 */
export const SYNC_HEDGE_MS = 2_000;
export const SYNC_HEDGE_MS_MAX = 60_000;
/**
 * Concurrent requests for one range: as many as hedging starts in the first minute. Each may hold one block in memory,
 * with another, or a few megabytes of small ones, read ahead.
 */
const SYNC_RANGES_MAX = 6;
/**
 * A probe is a request to the peer that was asked least recently instead of the best one. Without probes, a fast peer
 * that was slow once is never asked again. Each can waste the wait for a hedged request, so one is due only after this
 * node has waited for ranges so many times as long.
 */
const HEDGE_WAITS_PER_PROBE = 15;

/**
 * A peer may relay blocks that are not final there yet. If its claim is further ahead than this, an empty response
 * means that it has only a later part of the chain.
 */
const RELAYED_BLOCKS_MAX = 100;

/**
 * A range extends this far beyond the target, to include what the peer decides until it gets the request. Without that,
 * a distant node is behind again at the end of each range, for as long as the network is busy.
 */
export const SYNC_EXTRA_BLOCKS = 128;

/** The greatest height that is proven or claimed; null if it is not above `height`. */
export function targetOf({ provenHeight, claimedHeights }: SyncState, height: Height): Height | null {
  let highest = provenHeight;
  for (const claimed of claimedHeights.values()) if (claimed > highest) highest = claimed;
  return highest > height ? highest : null;
}

/** Requests the next range, or the current range from another peer as well, if that is due. */
export function requestRanges(state: SyncState): void {
  const { view, tried } = state;
  if (state.ranges.length === 0) adoptPrefetch(state);
  if (state.ranges.length === 1) prefetchAfter(state, state.ranges[0]!);
  if (view.now < nextRequestAt(state)) return;
  const isProbe = state.ranges.length === 0 && isProbeDue(state);
  if (isProbe) state.waitedSinceProbeMs = 0;
  const from = view.height + 1;
  const peer = choosePeer(state, from, state.ranges, isProbe);
  if (peer === null) {
    tried.clear();
    state.retryAt = view.now + SYNC_RETRY_MS;
    return;
  }
  state.ranges = [...state.ranges, startRange(state, peer, from)];
}

const isProbeDue = (state: SyncState): boolean => state.waitedSinceProbeMs >= HEDGE_WAITS_PER_PROBE * hedgeMs(state, 1);

/** `from` must not be above the target. */
function startRange(state: SyncState, peer: PublicKey, from: Height): Range {
  const count = Math.min(targetOf(state, from - 1)! - from + 1 + SYNC_EXTRA_BLOCKS, SYNC_RANGE_BLOCKS_MAX);
  const request = startRequest(state, peer, { type: 'range', from, count });
  return { request, from, count, delivered: 0, block: null, isPrefetchDecided: false };
}

function prefetchAfter(state: SyncState, range: Range): void {
  const { request, count, frameCount } = range;
  if (!frameCount || range.isPrefetchDecided || state.prefetch !== null) return;
  range.isPrefetchDecided = true;
  const last = range.from + frameCount - 1;
  // A short response ends at the head of the chain. Consensus is about to bring the blocks after it.
  const isLong = frameCount === count || request.bytes >= SYNC_RANGE_BYTES;
  const isNeeded = last >= state.view.height && targetOf(state, last) !== null;
  if (!isLong || !isNeeded || state.paused || isProbeDue(state)) return;
  // The choice must know how this peer did, although its range has not ended yet.
  state.peerScores.recordLatency(request.peer, totalWaitMs(state, request) / frameCount);
  const peer = choosePeer(state, last + 1, [], false);
  if (peer !== null) state.prefetch = { range: startRange(state, peer, last + 1), firstFrame: null };
}

/** Makes the prefetched range the current one, as if it were requested now, or cancels it if it would not be. */
function adoptPrefetch(state: SyncState): void {
  const { prefetch, view, peerScores } = state;
  if (prefetch === null) return;
  state.prefetch = null;
  const { range, firstFrame } = prefetch;
  const isNeeded = !state.paused && range.from === view.height + 1 && targetOf(state, view.height) !== null;
  if (!isNeeded || !peerScores.canRequest(range.request.peer, view.now)) {
    cancel(state, range.request);
    return;
  }
  range.request.waitingSince = view.now;
  state.ranges = [range];
  if (firstFrame !== null) handleRangeFrame(state, range, firstFrame);
}

/**
 * How long the latest of `parallel` requests may keep this node waiting: longer than ranges usually take. The time
 * doubles with each parallel request, because their responses share the connection.
 */
const hedgeMs = ({ lastRangeMs }: SyncState, parallel: number): Millis =>
  Math.min(SYNC_HEDGE_MS_MAX, Math.max(SYNC_HEDGE_MS, 2 * lastRangeMs) * 2 ** (parallel - 1));

/** When the next request is due: as soon as none is pending, or after {@link hedgeMs}. */
export function nextRequestAt(state: SyncState): Millis {
  const { view, paused, ranges, retryAt } = state;
  if (paused || ranges.length >= SYNC_RANGES_MAX || targetOf(state, view.height) === null)
    return Number.POSITIVE_INFINITY;
  const last = ranges.at(-1)?.request;
  if (last === undefined) return retryAt;
  if (last.waitingSince === null) return Number.POSITIVE_INFINITY;
  return Math.max(retryAt, last.waitingSince + hedgeMs(state, ranges.length) - last.waitedMs);
}

/**
 * The peer to ask for the blocks from `next`, beside those that are sending `ranges`; null if there is none. The order
 * of preference, except for a probe:
 * 1. peers whose member is not marked as slow
 * 2. peers that should have the next block
 * 3. peers with the fewest offences
 * 4. the fastest peers
 *
 * Without the last rule a peer that delivers valid blocks one by one could keep this node behind for ever.
 */
function choosePeer(state: SyncState, next: Height, ranges: readonly Range[], isProbe: boolean): PublicKey | null {
  const { peerScores, claimedHeights, provenHeight, holders, tried } = state;
  const rank = (peer: PublicKey): number =>
    (claimedHeights.get(peer) ?? 0) >= next || (provenHeight >= next && holders.includes(peer)) ? 0 : 1;
  const available = availablePeers(state, { tried, requests: ranges.map(other => other.request) });
  // A peer that neither claims nor should have the block is asked only if the block is proven to exist.
  const candidates = provenHeight >= next ? available : available.filter(peer => rank(peer) === 0);
  if (isProbe) return candidates.toSorted((a, b) => rank(a) - rank(b) || peerScores.compareAge(a, b))[0] ?? null;
  const slow = (peer: PublicKey): number => Number(peerScores.isSlow(peer));
  return candidates.toSorted((a, b) => slow(a) - slow(b) || rank(a) - rank(b) || peerScores.compare(a, b))[0] ?? null;
}

const nextHeight = ({ from, delivered }: Range): Height => from + delivered;

export function handleRangeBytes(
  state: SyncState,
  range: Range,
  event: Extract<SyncEvent, { type: 'received' }>,
): void {
  recordReceived(range.request, event.bytes, state.ranges.length);
  range.frameCount = event.frameCount;
}

export function handleRangeFrame(state: SyncState, range: Range, bytes: Bytes): void {
  stopWaiting(state, range.request);
  // A block of the range may raise the limits for those after it.
  const next = expectedCertifiedBlock(({ height }) => height === nextHeight(range));
  const decoded = range.delivered < range.count ? decode(next, bytes) : null;
  if (!decoded?.ok) {
    close(state, range, 'lied');
    return;
  }
  range.block = decoded.value;
  applyNext(state);
}

/**
 * Applies the next block that has arrived. Only one block is applied at a time. Blocks of other ranges wait for its
 * verdict and are skipped if the ledger has them by then.
 */
function applyNext(state: SyncState): void {
  for (const range of state.ranges) {
    const { block, request } = range;
    if (block === null || state.applying !== null) continue;
    range.block = null;
    if (nextHeight(range) > state.view.height) {
      state.applying = range;
      state.effects.push({ type: 'apply', block, from: request.peer });
    } else {
      range.delivered += 1;
      requestNextFrame(state, request);
    }
  }
}

export function handleRangeVerdict(state: SyncState, verdict: ApplyVerdict): void {
  const range = state.applying;
  assert(range !== null, 'a verdict on a block of no range');
  state.applying = null;
  if (verdict === 'bad') close(state, range, 'lied');
  else {
    range.delivered += 1;
    const { height } = state.view;
    const target = targetOf(state, height) ?? height;
    if (verdict === 'ok') {
      state.effects.push({ type: 'progress', height, target });
      cancelSlower(state, range);
    }
    requestNextFrame(state, range.request);
  }
  applyNext(state);
}

/**
 * Cancels the ranges that are slower than `first`, which has just delivered a new block. Those that were requested
 * earlier are slower for certain, and their members are marked as slow. Those that were requested later are cancelled
 * once they have had time to overtake. Such a request was unnecessary, so `lastRangeMs` rises to make the next one
 * later.
 */
function cancelSlower(state: SyncState, first: Range): void {
  const index = state.ranges.indexOf(first);
  for (const [i, other] of state.ranges.entries()) {
    if (i < index) {
      abandon(state, other);
      state.peerScores.markSlow(other.request.peer);
    } else if (i > index && totalWaitMs(state, other.request) >= SYNC_HEDGE_MS) {
      abandon(state, other);
      state.lastRangeMs = first.request.waitedMs;
    }
  }
}

export function handleRangeEnd(state: SyncState, range: Range, failure: RequestFailure | null): void {
  const { request, delivered } = range;
  stopWaiting(state, request);
  if (failure !== null) settle(state, range, failureOutcome(failure, delivered));
  else settle(state, range, delivered > 0 ? 'delivered' : 'empty');
}

export const rangesDueAt = ({ ranges }: SyncState): Millis => Math.min(...ranges.map(({ request }) => dueAt(request)));

export function expireRanges(state: SyncState): void {
  const { ranges, view } = state;
  for (const range of ranges) {
    if (dueAt(range.request) > view.now) continue;
    stopWaiting(state, range.request);
    close(state, range, 'stalled');
  }
}

/** Cancels a range whose response has not ended, and records the outcome. */
function close(state: SyncState, range: Range, outcome: Outcome): void {
  cancel(state, range.request);
  settle(state, range, outcome);
}

/** Removes a range whose response has ended, and records the outcome. */
function settle(state: SyncState, range: Range, outcome: Outcome): void {
  const { peer, waitedMs } = range.request;
  const { height } = state.view;
  remove(state, range);
  if (outcome === 'empty' && (state.claimedHeights.get(peer) ?? 0) > height + RELAYED_BLOCKS_MAX)
    state.effects.push({ type: 'peer-failed', peer, outcome, at: height });
  if (outcome === 'delivered') {
    state.lastRangeMs = waitedMs;
    state.waitedSinceProbeMs += waitedMs;
    state.tried.clear();
  } else state.tried.add(peer);
  recordOutcome(state, peer, outcome);
  // A range whose next block the ledger already has is worth continuing only while another range is ahead of it. If
  // none is, a new request begins at the current height instead.
  const isAhead = (other: Range): boolean => other === state.applying || nextHeight(other) > state.view.height;
  if (!state.ranges.some(isAhead)) for (const other of state.ranges) abandon(state, other);
}

/** Cancels a range that is not needed any more. This is not held against the peer. */
function abandon(state: SyncState, range: Range): void {
  if (range.request.waitingSince !== null) stopWaiting(state, range.request);
  cancel(state, range.request);
  remove(state, range);
}

function remove(state: SyncState, range: Range): void {
  state.ranges = state.ranges.filter(other => other !== range);
  state.peerScores.recordLatency(range.request.peer, range.request.waitedMs / Math.max(1, range.delivered));
}

export function stopRanges(state: SyncState): void {
  for (const { request } of state.ranges) cancel(state, request);
  if (state.prefetch !== null) cancel(state, state.prefetch.range.request);
  state.ranges = [];
  state.prefetch = null;
}

/**
 * Block sync: downloads blocks from peers that may lie, stall or disconnect. This is a pure state machine without a
 * network, a ledger or a clock of its own: events enter through `step`, which returns effects for the host to perform.
 * A node hosts it in `client.ts`; the simulator hosts it in virtual time.
 *
 * The host guarantees:
 * - It calls `step` with one event at a time, and `now` never decreases.
 * - For an `ask`, and for each `next` after it, it posts exactly one `frame` or `ended` event of that request.
 * - For each `apply`, it posts exactly one `verdict` event.
 *
 * Events of a request that has ended or was cancelled are ignored.
 */
import type { Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import { expireFetches, fetchBlocks, fetchDueAt, handleFetchEnd, handleFetchFrame, stopFetches } from './fetch.ts';
import type { MemberOf } from './peer-scores.ts';
import {
  expireRanges,
  handleRangeBytes,
  handleRangeEnd,
  handleRangeFrame,
  handleRangeVerdict,
  nextRequestAt,
  rangesDueAt,
  requestRanges,
  stopRanges,
  targetOf,
} from './range.ts';
import { recordReceived } from './request.ts';
import {
  type LimitsAbove,
  type RequestId,
  type SyncEffect,
  type SyncEvent,
  SyncState,
  type SyncView,
} from './state.ts';

export interface Sync {
  /** Handles one event. Never throws because of data from a peer. */
  step(view: SyncView, event: SyncEvent): readonly SyncEffect[];
  /** The height that sync is heading for; null if it is not above `height`. */
  target(height: Height): Height | null;
}

export function createSync(memberOf: MemberOf, limitsAbove: LimitsAbove = () => null): Sync {
  const state = new SyncState(memberOf, limitsAbove);
  /** When the host's timer fires; null if none is set. */
  let timerAt: Millis | null = null;

  function setTimer(): void {
    const { now } = state.view;
    const at = nextDue(state);
    // An early timeout is harmless, while moving the timer at every frame costs time.
    if (at === null || (timerAt !== null && timerAt <= at)) return;
    timerAt = at;
    state.effects.push({ type: 'timer', after: Math.max(0, at - now) });
  }

  return {
    step(view, event) {
      if (event.type === 'timeout') timerAt = null;
      state.view = view;
      state.effects = [];
      handleEvent(state, event);
      if (!state.stopped) {
        requestRanges(state);
        setTimer();
      }
      return state.effects;
    },
    target: height => targetOf(state, height),
  };
}

/**
 * Whether to record a peer's claimed height. The claim of a disconnected peer would never be removed, and the claim of
 * a banned peer cannot be checked because it is not sent requests.
 */
const canClaim = ({ view: { peers, now }, peerScores }: SyncState, peer: PublicKey): boolean =>
  peers.includes(peer) && peerScores.canRequest(peer, now);

function handleEvent(state: SyncState, event: SyncEvent): void {
  if (state.stopped && event.type !== 'wanted') return;
  switch (event.type) {
    case 'proven':
      if (event.height <= state.provenHeight) break;
      state.provenHeight = event.height;
      state.holders = event.from;
      break;
    case 'claimed':
      if (canClaim(state, event.peer)) state.claimedHeights.set(event.peer, event.height);
      break;
    case 'disconnected':
      state.claimedHeights.delete(event.peer);
      break;
    case 'wanted':
      fetchBlocks(state, event);
      break;
    case 'received':
    case 'frame':
    case 'ended':
      handleResponse(state, event);
      break;
    case 'verdict':
      handleRangeVerdict(state, event.verdict);
      break;
    case 'timeout':
      expireRanges(state);
      expireFetches(state);
      break;
    case 'paused':
      state.paused = true;
      break;
    case 'resumed':
      state.paused = false;
      break;
    case 'stopped':
      state.stopped = true;
      stopRanges(state);
      stopFetches(state);
      state.effects.push({ type: 'timer', after: null });
  }
}

function handleResponse(state: SyncState, event: Extract<SyncEvent, { readonly request: RequestId }>): void {
  const { ranges, prefetch, fetches } = state;
  if (prefetch?.range.request.id === event.request) {
    if (event.type === 'received') handleRangeBytes(state, prefetch.range, event);
    else if (event.type === 'frame') prefetch.firstFrame = event.bytes;
    // The peer may have the blocks, or capacity for the request, by the time they are needed.
    else state.prefetch = null;
    return;
  }
  const range = ranges.find(other => other.request.id === event.request);
  if (range !== undefined) {
    if (event.type === 'received') handleRangeBytes(state, range, event);
    else if (event.type === 'frame') handleRangeFrame(state, range, event.bytes);
    else handleRangeEnd(state, range, event.failure);
    return;
  }
  for (const fetch of fetches.values()) {
    const request = fetch.requests.find(pending => pending.id === event.request);
    if (request === undefined) continue;
    if (event.type === 'received') recordReceived(request, event.bytes, fetch.requests.length);
    else if (event.type === 'frame') handleFetchFrame(state, fetch, request, event.bytes);
    else handleFetchEnd(state, fetch, request, event.failure);
    return;
  }
}

/** When the next timeout or retry is due; null if there is none. */
function nextDue(state: SyncState): Millis | null {
  let next = Math.min(nextRequestAt(state), rangesDueAt(state));
  for (const fetch of state.fetches.values()) next = Math.min(next, fetchDueAt(state, fetch));
  return Number.isFinite(next) ? next : null;
}

/** Fetches single blocks by id, or a block with its ancestors. The number of concurrent fetches is bounded. */
import { blockId } from '../../ledger/crypto/ids.ts';
import { identifyBlock } from '../../ledger/transactions-root.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { BlockId, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Reader } from '../../ledger/types/reader.ts';
import type { RequestFailure } from '../network/requests.ts';
import { expectedCertifiedBlock, OVERSIZED } from './messages.ts';
import { availablePeers, cancel, dueAt, failureOutcome, type Outcome, recordOutcome, startRequest } from './request.ts';
import type { Fetch, LimitsAbove, PendingRequest, SyncEvent, SyncState } from './state.ts';

/**
 * A single block is also requested from a second peer once the first has been silent for this long; the wait doubles
 * with each further copy. Without it, a proposer that shows its block to some nodes and then ignores requests stops the
 * others until the frame timeout. A large block on a slow link looks like silence too, and copies share the link: hence
 * the doubling.
 */
export const FETCH_HEDGE_MS = 500;
/** Blocks fetched by id at a time. Without it, votes for unknown blocks start any number of requests. */
export const FETCHES_MAX = 64;

type Wanted = Extract<SyncEvent, { readonly type: 'wanted' }>;

/**
 * Starts a fetch. If one for the same block is pending, adds the peers in `from` to it; there is one `found` effect for
 * both.
 */
export function fetchBlocks(state: SyncState, { id, from, count }: Wanted): void {
  const pending = state.fetches.get(id);
  if (pending !== undefined) addHolders(pending, from);
  else if (state.stopped || state.fetches.size >= FETCHES_MAX) finish(state, id, []);
  else requestNext(state, { id, from: new Set(from), count, tried: new Set(), oversized: new Map(), requests: [] });
}

/**
 * Allows peers that did not have the block to be asked again: the proposer may have sent it to them in the meantime.
 */
function addHolders({ from, tried }: Fetch, holders: readonly PublicKey[]): void {
  for (const holder of holders) {
    from.add(holder);
    tried.delete(holder);
  }
}

/** Sends the request to one more peer. Ends the fetch if no peer is left and no request is pending. */
function requestNext(state: SyncState, fetch: Fetch): void {
  const peer = nextPeer(state, fetch);
  if (peer !== null) {
    fetch.tried.add(peer);
    const { id, count } = fetch;
    const question = count > 1 ? ({ type: 'branch', id, count } as const) : ({ type: 'block', id } as const);
    fetch.requests = [...fetch.requests, startRequest(state, peer, question)];
  }
  if (fetch.requests.length > 0) state.fetches.set(fetch.id, fetch);
  else finish(state, fetch.id, []);
}

/**
 * The peers that can be asked next: nodes of members without a pending request. If there are none, for example because
 * one member runs all nodes, further nodes of the members that do have one.
 */
function candidates(state: SyncState, fetch: Fetch): readonly PublicKey[] {
  const ofOtherMembers = availablePeers(state, fetch);
  if (ofOtherMembers.length > 0) return ofOtherMembers;
  const asked = fetch.requests.map(pending => pending.peer);
  return availablePeers(state, { tried: new Set([...fetch.tried, ...asked]), requests: [] });
}

/** The peer to ask next, or null: peers that should have the block come first. */
function nextPeer(state: SyncState, fetch: Fetch): PublicKey | null {
  const rank = (peer: PublicKey): number => (fetch.from.has(peer) ? 0 : 1);
  return candidates(state, fetch).toSorted((a, b) => rank(a) - rank(b) || state.peerScores.compare(a, b))[0] ?? null;
}

function finish(state: SyncState, id: BlockId, blocks: readonly IdentifiedBlock[]): void {
  state.fetches.delete(id);
  state.effects.push({ type: 'found', id, blocks });
}

/**
 * The id of the block that follows `blocks` in a response: the requested block, then the parent of each block before.
 */
const nextId = ({ id }: Fetch, blocks: readonly IdentifiedBlock[]): BlockId => blocks.at(-1)?.header.parent ?? id;

/** Reads a response. Returns its blocks up to the first that is refused, and the reason; null if none is refused. */
function readBlocks(fetch: Fetch, limitsAbove: LimitsAbove, bytes: Bytes) {
  const blocks: IdentifiedBlock[] = [];
  const next = expectedCertifiedBlock(
    header => blockId(header) === nextId(fetch, blocks),
    header => limitsAbove(header.parent),
  );
  function read(reader: Reader): void {
    do {
      const identified = identifyBlock(next.read(reader).block);
      blocks.push(identified.ok ? identified.value : reader.fail(identified.error.code));
    } while (reader.remaining > 0 && blocks.length < fetch.count);
  }
  const decoded = decode({ read }, bytes);
  return { blocks, refusal: decoded.ok ? null : decoded.error.reason };
}

export function handleFetchFrame(state: SyncState, fetch: Fetch, request: PendingRequest, bytes: Bytes): void {
  const { blocks, refusal } = readBlocks(fetch, state.limitsAbove, bytes);
  if (refusal === null) {
    for (const pending of fetch.requests) {
      cancel(state, pending);
      state.peerScores.recordLatency(pending.peer, state.view.now - pending.waitingSince!);
    }
    // An id determines the body. So if that is within the limits, a larger one was forged.
    for (const [peer, id] of fetch.oversized) {
      const block = blocks.find(each => each.id === id);
      if (block && state.limitsAbove(block.header.parent) !== null) recordOutcome(state, peer, 'lied');
    }
    finish(state, fetch.id, blocks);
    return;
  }
  cancel(state, request);
  // The proposer of an oversized block must not be able to get those banned who pass it on.
  if (refusal === OVERSIZED) fetch.oversized.set(request.peer, nextId(fetch, blocks));
  settle(state, fetch, request, refusal === OVERSIZED ? 'empty' : 'lied');
}

export function handleFetchEnd(
  state: SyncState,
  fetch: Fetch,
  request: PendingRequest,
  failure: RequestFailure | null,
): void {
  settle(state, fetch, request, failure === null ? 'empty' : failureOutcome(failure, 0));
}

/** A request has ended without the block: records the outcome and asks the next peer. */
function settle(state: SyncState, fetch: Fetch, request: PendingRequest, outcome: Outcome): void {
  fetch.requests = fetch.requests.filter(pending => pending !== request);
  if (outcome !== 'empty') recordOutcome(state, request.peer, outcome);
  requestNext(state, fetch);
}

/** When to ask one more peer because the others are silent; infinite if no peer is left. */
function hedgeAt(state: SyncState, fetch: Fetch): Millis {
  const [next] = candidates(state, fetch);
  if (next === undefined) return Number.POSITIVE_INFINITY;
  const members = fetch.requests.map(pending => state.memberOf(pending.peer));
  // The wait doubles with each silent request. If the next peer belongs to a new member, the silent nodes of one member
  // count once: a dishonest member with many nodes would otherwise delay the request to an honest member.
  const silent = members.includes(state.memberOf(next))
    ? fetch.requests
    : fetch.requests.filter((_, i) => members.indexOf(members[i]!) === i);
  return silent.at(-1)!.waitingSince! + FETCH_HEDGE_MS * 2 ** (silent.length - 1);
}

export const fetchDueAt = (state: SyncState, fetch: Fetch): Millis =>
  Math.min(...fetch.requests.map(dueAt), hedgeAt(state, fetch));

export function expireFetches(state: SyncState): void {
  const { now } = state.view;
  for (const fetch of [...state.fetches.values()]) {
    for (const request of fetch.requests) {
      if (dueAt(request) > now) continue;
      cancel(state, request);
      settle(state, fetch, request, 'stalled');
    }
    if (state.fetches.has(fetch.id) && hedgeAt(state, fetch) <= now) requestNext(state, fetch);
  }
}

export function stopFetches(state: SyncState): void {
  for (const { id, requests } of [...state.fetches.values()]) {
    for (const pending of requests) cancel(state, pending);
    finish(state, id, []);
  }
}

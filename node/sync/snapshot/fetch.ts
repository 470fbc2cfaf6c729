/**
 * Downloads a snapshot into the stage, a directory beside the database. One peer at a time is asked for the whole
 * snapshot that it offers. Each piece is verified before it is stored. A peer that sends invalid data is not asked
 * again. The next peer is asked only for the missing pieces.
 */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { blockId } from '../../../ledger/crypto/ids.ts';
import type { FinalityProof } from '../../../ledger/proof/bundle.ts';
import type { TrustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import { isAncestorChain, type Manifest, manifest, verifyManifest } from '../../../ledger/snapshot.ts';
import { type Chunk, chunkFinder, verifyChunk } from '../../../ledger/state/outline.ts';
import { identifyBlock } from '../../../ledger/transactions-root.ts';
import type { BlockLimits } from '../../../ledger/types/block.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { CertificateRule } from '../../../ledger/types/certificate.ts';
import { type Decoder, decode, encode } from '../../../ledger/types/codec.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { Height, MemberId, Millis, PublicKey } from '../../../ledger/types/ids.ts';
import { runInSlices } from '../../../server/scheduling/scheduler.ts';
import {
  SNAPSHOT_BODIES_MAX,
  SNAPSHOT_CHUNK_ENTRIES_MAX,
  SNAPSHOT_FETCHES,
  SNAPSHOT_HEADERS_PER_FRAME,
  SNAPSHOT_LEAF_BYTES_MAX,
} from '../../limits.ts';
import type { Network } from '../../network/network.ts';
import type { SnapshotStage } from '../../storage/snapshot-stage.ts';
import { chunkEntries, expectedBlock, headersBelow, type SyncQuestion, syncQuestion } from '../messages.ts';
import type { MemberOf } from '../peer-scores.ts';

/**
 * How often peers that are still creating a snapshot are polled, and for how long. Ten million keys take a busy node
 * some minutes. Blocks are replayed meanwhile.
 */
const SNAPSHOT_POLL_MS = 250;
const SNAPSHOT_CREATION_MS_MAX = 600_000;
/**
 * How long a peer may take to create a snapshot before one more is asked. Each peer that is asked creates one, which
 * slows it down, and the whole network if a quorum needs it.
 */
export const SNAPSHOT_HEDGE_MS = 60_000;
/** After waiting for so many peers, all are asked. A dishonest member may have many nodes that never get ready. */
const SNAPSHOT_HEDGES_MAX = 3;
/**
 * How long a snapshot is fetched from one peer before another member's is tried. Without it, a peer that sends one
 * header a response keeps this node from asking the others.
 */
export const SNAPSHOT_PEER_TIMEOUT_MS = 15_000;
/** Received bytes extend that time by what they take at this rate, four megabits a second. */
const SNAPSHOT_BYTES_PER_MS = 512;
/** How long a snapshot response may be silent. Generous, as several responses share a link. */
const SNAPSHOT_READ_TIMEOUT_MS = 15_000;
/**
 * The number of chunks in a request doubles while responses take less than this, and halves otherwise. Each request
 * costs two round trips. But on a slow link, a request would wait behind the long responses to others and time out.
 */
export const SNAPSHOT_RESPONSE_MS = 2_000;
/** How often a peer may stall before it is not asked again. What was fetched until then is kept. */
export const SNAPSHOT_STALLS_MAX = 16;

export interface SnapshotFetchPorts {
  readonly genesis: TrustedGenesis;
  readonly rule: CertificateRule;
  /** What no block exceeds, and the deduplication window: how long the ledger remembers transaction ids. */
  readonly limits: BlockLimits & { readonly windowMs: Millis };
  readonly stage: SnapshotStage;
  /** Rejects if the disk is nearly full. */
  checkSpace(): Promise<void>;
  /** The current minimum height: an older snapshot is not worth downloading. May rise during the download. */
  heightMin(): Height;
  readonly request: Network['request'];
  /** The peers that may have a snapshot, best first. */
  peers(): readonly PublicKey[];
  readonly memberOf: MemberOf;
  /** A peer has proved that its snapshot exists, and the download begins. */
  fetchStarted(): void;
  /** The download from the current peer has failed. */
  fetchFailed(): void;
  /** Told how many of each are in the stage. */
  readonly progress: Readonly<Record<'chunks' | 'headers' | 'bodies', (done: number, total: number) => void>>;
  /**
   * A peer has sent invalid data (`lied`) or not sent its data in time (`stalled`). `what`: the request that failed.
   */
  peerFailed(failure: {
    readonly peer: PublicKey;
    readonly outcome: 'stalled' | 'lied';
    readonly what: SyncQuestion['type'];
  }): void;
  readonly signal: AbortSignal;
}

/** Thrown to end the download from the current peer. */
class PeerFailure extends Error {
  readonly outcome: 'stalled' | 'lied';
  readonly what: SyncQuestion['type'];

  constructor(outcome: 'stalled' | 'lied', what: SyncQuestion['type']) {
    super(outcome);
    this.outcome = outcome;
    this.what = what;
  }
}

/** The verified contents of a manifest. */
interface Plan {
  readonly finality: FinalityProof;
  readonly target: Header;
  readonly chunks: readonly Chunk[];
  readonly chunksOf: ReturnType<typeof chunkFinder>;
}

/** The peer that is currently being asked. */
interface CurrentPeer {
  readonly key: PublicKey;
  /** The time that it has left, as of `since`. Received bytes extend it. */
  leftMs: Millis;
  since: Millis;
  /** Number of its messages that this node is processing. Its time stands still meanwhile. */
  processing: number;
}

/**
 * Downloads a snapshot. Resolves to its height once it is complete in the stage, or to null if no peer has provided
 * one. Rejects only if the stage fails or the disk is nearly full.
 *
 * A slow connection cannot be told from a peer that sends slowly on purpose. A slow peer is therefore not excluded.
 * Instead the members are asked in turn, and each gets more time than all failed attempts before it took together.
 */
export async function fetchSnapshot(ports: SnapshotFetchPorts): Promise<Height | null> {
  const { memberOf, signal } = ports;
  const excluded = new Set<PublicKey>();
  const stalls = new Map<PublicKey, number>();
  /** The last turn of each peer and of each member. A dishonest member may have many nodes that are all slow. */
  const lastTurns = new Map<PublicKey | MemberId, number>();
  const lastTurnOf = (id: PublicKey | MemberId): number => lastTurns.get(id) ?? 0;
  let wastedMs = 0;
  let deadline = performance.now() + SNAPSHOT_CREATION_MS_MAX;
  /** The last peer that began to create a snapshot, while it does so. */
  let awaited: { readonly key: PublicKey; readonly until: Millis } | null = null;
  let hedges = 0;

  function candidates(): readonly PublicKey[] {
    const peers = ports.peers().filter(peer => !excluded.has(peer));
    const isWaiting = awaited !== null && peers.includes(awaited.key) && performance.now() < awaited.until;
    return isWaiting ? peers.filter(peer => lastTurns.has(peer)) : peers;
  }

  for (let turn = 1; performance.now() < deadline; turn++) {
    const peers = candidates();
    const [key] = peers.toSorted(
      (a, b) => lastTurnOf(memberOf(a)) - lastTurnOf(memberOf(b)) || lastTurnOf(a) - lastTurnOf(b),
    );
    if (key === undefined) return null;
    const isFirstTurn = !lastTurns.has(key);
    lastTurns.set(key, turn).set(memberOf(key), turn);
    const since = performance.now();
    const outcome = await fetchFrom(ports, { key, leftMs: SNAPSHOT_PEER_TIMEOUT_MS + wastedMs, since, processing: 0 });
    if (signal.aborted) return null;
    if (typeof outcome === 'number') return outcome;
    if (outcome !== 'making') {
      wastedMs += performance.now() - since;
      deadline = performance.now() + SNAPSHOT_CREATION_MS_MAX;
      if (awaited?.key === key) awaited = null;
    } else if (isFirstTurn && ++hedges <= SNAPSHOT_HEDGES_MAX) awaited = { key, until: since + SNAPSHOT_HEDGE_MS };
    if (outcome === 'stalled') stalls.set(key, (stalls.get(key) ?? 0) + 1);
    if (outcome === 'low' || outcome === 'lied' || stalls.get(key) === SNAPSHOT_STALLS_MAX) excluded.add(key);
    else await sleep(SNAPSHOT_POLL_MS / peers.length, undefined, { signal, ref: false }).catch(() => {});
  }
  return null;
}

/** `making`: the peer is still creating its snapshot. `low`: its snapshot is below the minimum height. */
type Failure = 'making' | 'low' | PeerFailure['outcome'];

async function fetchFrom(ports: SnapshotFetchPorts, peer: CurrentPeer): Promise<Height | Failure> {
  try {
    const plan = await fetchPlan(ports, peer);
    if (plan === null) return 'making';
    const { height } = plan.target;
    if (height < ports.heightMin()) return 'low';
    ports.fetchStarted();
    if (!(await fetchAll(ports, peer, plan))) {
      ports.fetchFailed();
      return 'low';
    }
    const certificates = [...plan.finality.changes, plan.finality.target].map(step => step.certificate);
    await ports.stage.finish({ height, id: blockId(plan.target) }, certificates);
    return height;
  } catch (error) {
    if (!(error instanceof PeerFailure)) throw error;
    const { outcome, what } = error;
    if (!ports.signal.aborted) {
      ports.peerFailed({ peer: peer.key, outcome, what });
      ports.fetchFailed();
    }
    return outcome;
  }
}

/** Does work of this node, such as a write to a slow disk, without holding its time against the peer. */
async function offTheClock(peer: CurrentPeer, work: () => Promise<void> | void): Promise<void> {
  peer.processing++;
  try {
    await work();
  } finally {
    peer.processing--;
    peer.since = performance.now();
  }
}

/**
 * Sends a request and passes each decoded message of the response to `take`, {@link offTheClock}. Throws
 * {@link PeerFailure} if the response is invalid or too slow.
 */
async function ask<T>(
  { request, signal, checkSpace }: SnapshotFetchPorts,
  peer: CurrentPeer,
  question: SyncQuestion,
  codec: Decoder<T>,
  take: (message: T) => Promise<void> | void,
): Promise<void> {
  await checkSpace();
  const timedOut = new AbortController();
  let isTaking = false;
  const idleTimer = setTimeout(() => isTaking || timedOut.abort(), SNAPSHOT_READ_TIMEOUT_MS);
  const abortSignal = AbortSignal.any([signal, timedOut.signal]);
  peer.since = performance.now();
  const onBytes = (bytes: number): void => {
    const now = performance.now();
    peer.leftMs += bytes / SNAPSHOT_BYTES_PER_MS - (peer.processing > 0 ? 0 : now - peer.since);
    peer.since = now;
    if (peer.leftMs < 0) timedOut.abort();
    else idleTimer.refresh();
  };
  try {
    const bytesMax = question.type === 'chunk' || question.type === 'chunks' ? SNAPSHOT_LEAF_BYTES_MAX : undefined;
    for await (const frame of request(peer.key, encode(syncQuestion, question), abortSignal, onBytes, bytesMax)) {
      if (!frame.ok) throw new PeerFailure(frame.error === 'RESPONSE_TOO_LARGE' ? 'lied' : 'stalled', question.type);
      const message = decode(codec, frame.value);
      if (!message.ok) throw new PeerFailure('lied', question.type);
      isTaking = true;
      await offTheClock(peer, () => take(message.value));
      isTaking = false;
      idleTimer.refresh();
    }
  } finally {
    clearTimeout(idleTimer);
  }
}

/** Requests and verifies the manifest. null: the peer is still creating its snapshot. */
async function fetchPlan(ports: SnapshotFetchPorts, peer: CurrentPeer): Promise<Plan | null> {
  const { genesis, rule } = ports;
  const offers: Manifest[] = [];
  await ask(ports, peer, { type: 'manifest' }, manifest, offered => void offers.push(offered));
  const [offered] = offers;
  if (offered === undefined) return null;
  const chunks = verifyManifest(offered, genesis, rule);
  if (!chunks.ok) throw new PeerFailure('lied', 'manifest');
  const { finality } = offered;
  return { finality, target: finality.target.header, chunks: chunks.value, chunksOf: chunkFinder(chunks.value) };
}

/** Resolves to false if block sync has meanwhile come too close to the snapshot for it to be worth the rest. */
async function fetchAll(ports: SnapshotFetchPorts, peer: CurrentPeer, plan: Plan): Promise<boolean> {
  await fetchChunks(ports, peer, plan);
  if (!(await fetchHeaders(ports, peer, plan.target))) return false;
  await fetchWindow(ports, peer, plan.target);
  return plan.target.height >= ports.heightMin();
}

async function fetchChunks(ports: SnapshotFetchPorts, peer: CurrentPeer, plan: Plan): Promise<void> {
  const { chunks } = plan;
  const stored = await ports.stage.retainChunks(chunks);
  const missing = [...chunks.keys()].filter(index => !stored.has(chunks[index]!.prefix));
  let done = stored.size;
  const onStored = (): void => ports.progress.chunks(++done, chunks.length);
  const failed = new AbortController();
  const untilFailure = { ...ports, signal: AbortSignal.any([ports.signal, failed.signal]) };

  async function fetchShare(indexes: readonly number[]): Promise<void> {
    /** A peer that has replaced this snapshot with a newer one answers `chunks` with nothing. */
    let answersChunks = true;
    for (let at = 0, wanted = 1; at < indexes.length && !failed.signal.aborted;) {
      const index = indexes[at]!;
      let count = 1;
      while (answersChunks && count < wanted && indexes[at + count] === index + count) count++;
      const since = performance.now();
      const received = await fetchConsecutive(untilFailure, peer, plan, { index, count }, onStored);
      if (received === 0 && count === 1) throw new PeerFailure('stalled', 'chunk');
      if (received === 0) answersChunks = false;
      at += received;
      wanted = performance.now() - since < SNAPSHOT_RESPONSE_MS ? 2 * received : received >> 1;
    }
  }

  const shareLength = Math.ceil(missing.length / SNAPSHOT_FETCHES);
  const workers = Array.from({ length: SNAPSHOT_FETCHES }, (_, i) =>
    fetchShare(missing.slice(i * shareLength, (i + 1) * shareLength)).catch((error: unknown) => {
      failed.abort(error);
      if (!(error instanceof PeerFailure)) throw error;
    }),
  );
  // Wait for all workers: none may still write to the stage when the next peer is asked.
  const results = await Promise.allSettled(workers);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  // The first failure is the peer's. The others result from the abort.
  failed.signal.throwIfAborted();
}

/**
 * Requests `count` chunks from `index` on. Verifies and stores each when a message of the next one arrives, or the
 * response ends. Resolves to the number that the response had.
 */
async function fetchConsecutive(
  ports: SnapshotFetchPorts,
  peer: CurrentPeer,
  { target: { height }, chunks, chunksOf }: Plan,
  { index, count }: { readonly index: number; readonly count: number },
  onStored: () => void,
): Promise<number> {
  const question: SyncQuestion =
    count === 1 ? { type: 'chunk', height, index } : { type: 'chunks', height, index, count };
  let received = 0;
  let entries: (readonly [string, Bytes])[] = [];

  async function store(): Promise<void> {
    const chunk = chunks[index + received]!;
    await runInSlices({
      steps: verifyChunk(chunk, entries),
      isWanted: () => true,
      onDone(isValid) {
        if (!isValid) throw new PeerFailure('lied', question.type);
      },
    });
    await ports.stage.putChunk(chunk, entries);
    entries = [];
    received++;
    onStored();
  }

  await ask(ports, peer, question, chunkEntries, async more => {
    // A message is never empty.
    if (entries.length > 0 && chunksOf(more.slice(0, 1))[0] !== index + received) await store();
    for (const entry of more) entries.push(entry);
    if (received === count || entries.length > SNAPSHOT_CHUNK_ENTRIES_MAX) throw new PeerFailure('lied', question.type);
  });
  if (entries.length > 0) await offTheClock(peer, store);
  return received;
}

/**
 * Downloads all headers below the target down to block 0. Each is verified by the parent hash in the header above it.
 * That can take hours, so it gives up and resolves to false once the target is too low.
 */
async function fetchHeaders(ports: SnapshotFetchPorts, peer: CurrentPeer, target: Header): Promise<boolean> {
  const { stage } = ports;
  await stage.putHeaders([{ id: blockId(target), header: target }]);
  const onReached = ({ height }: Header): void => ports.progress.headers(target.height - height, target.height);
  let lowest = await lowestStaged(ports, target, onReached);
  while (lowest.height > 0) {
    if (target.height < ports.heightMin()) return false;
    let above = lowest;
    await ask(ports, peer, { type: 'headers', below: lowest.height }, headersBelow, async headers => {
      if (headers.length === 0 || !isAncestorChain(above, headers)) throw new PeerFailure('lied', 'headers');
      const ids = [above.parent, ...headers.map(header => header.parent)];
      await stage.putHeaders(headers.map((header, i) => ({ id: ids[i]!, header })));
      above = headers.at(-1)!;
      onReached(above);
    });
    if (above === lowest) throw new PeerFailure('stalled', 'headers');
    lowest = await lowestStaged(ports, above, onReached);
  }
  return true;
}

/** The lowest header in the stage that is connected to `from` without a gap. Gives up if the node stops. */
async function lowestStaged(
  { stage, signal }: SnapshotFetchPorts,
  from: Header,
  onReached: (header: Header) => void,
): Promise<Header> {
  let lowest = from;
  while (lowest.height > 0 && !signal.aborted) {
    const below = stage.header(lowest.height - 1);
    if (below?.id !== lowest.parent) break;
    lowest = below.header;
    if (lowest.height % SNAPSHOT_HEADERS_PER_FRAME > 0) continue;
    onReached(lowest);
    // Database reads are synchronous, so let other work run regularly.
    await setImmediate();
  }
  return lowest;
}

/** Downloads the blocks of the deduplication window. The node needs their transaction ids to refuse duplicates. */
async function fetchWindow(ports: SnapshotFetchPorts, peer: CurrentPeer, target: Header): Promise<void> {
  const { stage, limits } = ports;
  const start = target.time - limits.windowMs;
  let from = target.height;
  while (from > 1 && stage.header(from - 1)!.header.time >= start) from--;
  for (let at = from; at <= target.height;) {
    if (stage.hasBody(at)) {
      at++;
      continue;
    }
    const count = Math.min(SNAPSHOT_BODIES_MAX, target.height - at + 1);
    const before = at;
    const isNext = (header: Header): boolean => at <= target.height && blockId(header) === stage.header(at)?.id;
    const next = expectedBlock(isNext, () => limits);
    await ask(ports, peer, { type: 'bodies', from: at, count }, next, async body => {
      const identified = identifyBlock(body);
      if (!identified.ok) throw new PeerFailure('lied', 'bodies');
      await stage.putBody(identified.value);
      at++;
      ports.progress.bodies(at - from, target.height + 1 - from);
    });
    if (at === before) throw new PeerFailure('stalled', 'bodies');
  }
}

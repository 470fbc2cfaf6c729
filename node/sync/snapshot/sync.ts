/**
 * Decides between block sync and a snapshot. If a peer claims to be so far ahead that replaying the blocks is not worth
 * it, the node searches for a snapshot, unless that would replace blocks that it has to keep.
 *
 * A peer can claim any height and must not be able to keep this node from syncing. Therefore:
 * - A search does not delay block sync to heights within replay range.
 * - It delays block sync to greater heights only for a short head start ({@link SnapshotSyncPorts.headStartMs}).
 * - Only a download from a peer that has proved that its snapshot exists pauses all of block sync, and only for a
 *   limited time ({@link SnapshotSyncPorts.pauseMsMax}), because the peer may send it arbitrarily slowly.
 */
import type { Height, Millis, PublicKey } from '../../../ledger/types/ids.ts';
import type { SyncClient } from '../client.ts';

/**
 * If no block follows a snapshot for this long, the peers may have deleted them, and another snapshot is searched for.
 */
export const REPLAY_STALL_MS = 30_000;

export interface SnapshotSearch {
  /** The current minimum height: an older snapshot is not worth downloading. */
  heightMin(): Height;
  /** The peers that claim to be far ahead, greatest height first. */
  peers(): readonly PublicKey[];
  /** A peer has proved that its snapshot exists, and the download begins. */
  fetchStarted(): void;
  /** The download from the current peer has failed. The search continues. */
  fetchFailed(): void;
  readonly signal: AbortSignal;
}

export interface SnapshotSyncPorts {
  /** Block sync. */
  readonly blocks: SyncClient;
  /** The maximum number of blocks to replay instead of using a snapshot. null: always replay. */
  readonly replayBlocksMax: number | null;
  /** How long block sync waits at the start of a search for a peer that already has a snapshot. */
  readonly headStartMs: Millis;
  /**
   * The maximum time after the start of a search during which a download may pause block sync. Afterwards both run in
   * parallel. Also the time after a failed search before the same peers are asked again: they may have deleted their
   * old blocks, and were perhaps unable to create a snapshot at that moment.
   */
  readonly pauseMsMax: Millis;
  /** The final height of this node's ledger. */
  height(): Height;
  /** Whether this node has to keep its blocks, which a snapshot would replace. */
  keepsBlocks(): boolean;
  /**
   * Whether this node has just started from a snapshot. A busy network gets far ahead during the download of a large
   * one, and would do so again during that of the next.
   */
  hasRecentSnapshot(): boolean;
  /** Downloads a snapshot. Resolves to false if that was not possible. */
  fetchSnapshot(search: SnapshotSearch): Promise<boolean>;
  /** Deletes what an unfinished download has left on the disk. */
  discardUnfinished(): Promise<void>;
  /** A snapshot is complete, and the node can restart from it. */
  fetched(): void;
  fatal(error: unknown): void;
}

export interface SnapshotSync extends Omit<SyncClient, 'target' | 'stop' | 'pause' | 'resume'> {
  /** This node's ledger is up to date: an unfinished download will not be continued. */
  caughtUp(): void;
  /** Resolves at once, or when the search that is under way has failed. Never if the node restarts or stops instead. */
  withoutSnapshot(): Promise<void>;
  /** Resolves when the download has stopped writing to the disk. */
  stop(): Promise<void>;
}

/** Returns the test of whether a height is so far ahead that a snapshot is better than replaying the blocks. */
function judgeDistance(ports: SnapshotSyncPorts): (height: Height) => boolean {
  const { replayBlocksMax } = ports;
  /** The height of the ledger, and when it was first seen. */
  let replayed: { readonly height: Height; readonly at: Millis } | null = null;

  function isReplayStalled(): boolean {
    if (replayed?.height !== ports.height()) replayed = { height: ports.height(), at: performance.now() };
    return performance.now() - replayed.at >= REPLAY_STALL_MS;
  }

  const prefersReplay = (): boolean => ports.keepsBlocks() || (ports.hasRecentSnapshot() && !isReplayStalled());

  return height => replayBlocksMax !== null && height > ports.height() + replayBlocksMax && !prefersReplay();
}

/** Holds block sync back during a search, within the time limits of the ports. */
class Hold {
  /** Whether heights that are far ahead are withheld from block sync. */
  isWithholding = false;
  readonly #ports: SnapshotSyncPorts;
  readonly #claims: ReadonlyMap<PublicKey, Height>;
  #headStart: NodeJS.Timeout | undefined;
  /** A download may pause block sync only while this timer is set. */
  #pauseLimit: NodeJS.Timeout | undefined;

  constructor(ports: SnapshotSyncPorts, claims: ReadonlyMap<PublicKey, Height>) {
    this.#ports = ports;
    this.#claims = claims;
  }

  begin(): void {
    this.isWithholding = true;
    // test/support/snapshot-patience.ts knows this timer by the name of its callback.
    const endHeadStart = (): void => this.release();
    this.#headStart = setTimeout(endHeadStart, this.#ports.headStartMs);
    this.#pauseLimit = setTimeout(() => {
      this.clearTimers();
      this.release();
    }, this.#ports.pauseMsMax);
  }

  pause(): void {
    if (this.#pauseLimit === undefined) return;
    clearTimeout(this.#headStart);
    this.isWithholding = true;
    this.#ports.blocks.pause();
  }

  release(): void {
    clearTimeout(this.#headStart);
    this.isWithholding = false;
    this.#ports.blocks.resume();
    for (const [peer, height] of this.#claims) this.#ports.blocks.setPeerHeight(peer, height);
  }

  clearTimers(): void {
    clearTimeout(this.#headStart);
    clearTimeout(this.#pauseLimit);
    this.#pauseLimit = undefined;
  }
}

export function createSnapshotSync(ports: SnapshotSyncPorts): SnapshotSync {
  const { blocks, replayBlocksMax } = ports;
  /** The heights that peers claim that are far ahead. */
  const claims = new Map<PublicKey, Height>();
  /** Peers that did not provide a snapshot. They are not searched again until `retryTimer` fires. */
  const withoutSnapshot = new Set<PublicKey>();
  let retryTimer: NodeJS.Timeout | null = null;
  const abort = new AbortController();
  let running: Promise<void> | null = null;
  let searchFailed: Promise<void> = Promise.resolve();
  /** Whether an unfinished download may have left data on the disk, in this run or an earlier one. */
  let hasUnfinished = true;
  const isFar = judgeDistance(ports);
  const hold = new Hold(ports, claims);

  const peersFarAhead = (): PublicKey[] =>
    [...claims.entries()]
      .filter(([, height]) => isFar(height))
      .sort((a, b) => b[1] - a[1])
      .map(([peer]) => peer);

  async function search(replayMax: number): Promise<void> {
    const failed = Promise.withResolvers<void>();
    searchFailed = failed.promise;
    hasUnfinished = true;
    hold.begin();
    const isFetched = await ports.fetchSnapshot({
      heightMin: () => ports.height() + replayMax + 1,
      peers: peersFarAhead,
      fetchStarted: () => hold.pause(),
      fetchFailed: () => hold.release(),
      signal: abort.signal,
    });
    if (abort.signal.aborted) return;
    hold.clearTimers();
    if (isFetched) return ports.fetched();
    for (const peer of claims.keys()) withoutSnapshot.add(peer);
    retryTimer ??= setTimeout(() => {
      retryTimer = null;
      withoutSnapshot.clear();
    }, ports.pauseMsMax);
    running = null;
    hold.release();
    claims.clear();
    failed.resolve();
  }

  async function discardUnfinished(): Promise<void> {
    hasUnfinished = false;
    await ports.discardUnfinished();
    running = null;
  }

  return {
    caughtUp() {
      if (hasUnfinished) running ??= discardUnfinished().catch(ports.fatal);
    },
    syncTo(height, from) {
      // A withheld height is not lost: the peers will report it again.
      if (!hold.isWithholding || !isFar(height)) blocks.syncTo(height, from);
    },
    setPeerHeight(peer, height) {
      if (replayBlocksMax === null || !isFar(height) || withoutSnapshot.has(peer)) {
        claims.delete(peer);
        return blocks.setPeerHeight(peer, height);
      }
      claims.set(peer, height);
      running ??= search(replayBlocksMax).catch(ports.fatal);
      if (!hold.isWithholding) blocks.setPeerHeight(peer, height);
    },
    peerDown(peer) {
      claims.delete(peer);
      withoutSnapshot.delete(peer);
      blocks.peerDown(peer);
    },
    fetch: blocks.fetch,
    withoutSnapshot: () => searchFailed,
    async stop() {
      hold.clearTimers();
      if (retryTimer !== null) clearTimeout(retryTimer);
      abort.abort();
      blocks.stop();
      await running;
    },
  };
}

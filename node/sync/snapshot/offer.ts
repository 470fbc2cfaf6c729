/**
 * The snapshot that this node offers to nodes that are far behind: the state after one final block, in a temporary file
 * that is sorted by chunk. It is created in the background when a peer requests one.
 */

import type { FileHandle } from 'node:fs/promises';
import type { Genesis } from '../../../ledger/genesis/genesis.ts';
import { buildFinality } from '../../../ledger/proof/build.ts';
import { manifest } from '../../../ledger/snapshot.ts';
import { type Chunk, type CutState, cutTree } from '../../../ledger/state/outline.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { CertificateRule } from '../../../ledger/types/certificate.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import type { Scheduler } from '../../../server/scheduling/scheduler.ts';
import {
  NETWORK_MESSAGE_BYTES_MAX,
  SNAPSHOT_AGE_MS,
  SNAPSHOT_AGE_MS_MAX,
  SNAPSHOT_CHUNK_BYTES,
  SNAPSHOT_LEAF_BYTES_MAX,
  SNAPSHOT_RESPONSE_BYTES_MAX,
} from '../../limits.ts';
import { certifiedEvidence } from '../../state/finality-evidence.ts';
import type { StateVersions } from '../../state/state-versions.ts';
import type { Store } from '../../storage/store.ts';
import { openTemporaryFile } from '../../storage/temporary-file.ts';
import type { SnapshotSource } from '../server.ts';
import { lengthOf, type Piece, readChunks, writeChunks } from './chunk-file.ts';

/** Pause after a snapshot could not be created. Without it, every request would start another attempt. */
export const SNAPSHOT_RETRY_MS = 60_000;
/** How long after the last read a snapshot counts as being read. Deleting it would make its readers start again. */
export const SNAPSHOT_IDLE_MS = 60_000;

export interface SnapshotOffer extends SnapshotSource {
  close(): Promise<void>;
}

export interface SnapshotOfferPorts {
  readonly genesis: Genesis;
  readonly rule: CertificateRule;
  readonly store: Store;
  readonly versions: StateVersions;
  readonly scheduler: Scheduler;
  readonly dataDirectory: string;
  /** Rejects if `bytes` more would nearly fill the disk that holds the data directory. */
  checkSpace(bytes: number): Promise<void>;
  /** A monotonic clock. */
  now(): Millis;
  /** The snapshot could not be created. */
  failed(error: unknown): void;
}

type Evidence = ReturnType<typeof certifiedEvidence>;

interface Snapshot {
  readonly height: Height;
  readonly manifest: Bytes;
  readonly madeAt: Millis;
  /** When a peer last downloaded a part of it. */
  usedAt: Millis;
  /** The number of responses that are currently read from the file. */
  readers: number;
  readonly file: FileHandle;
  /** The pieces of each chunk, by the chunk's index. */
  readonly pieces: readonly (readonly Piece[])[];
}

export function createSnapshotOffer(ports: SnapshotOfferPorts): SnapshotOffer {
  const { now } = ports;
  const evidence = certifiedEvidence(ports, ports.rule);
  let current: Snapshot | null = null;
  let renewal: Promise<void> | null = null;
  let failedAt = Number.NEGATIVE_INFINITY;
  let closed = false;
  /** Ends the wait for the plan of the snapshot that is being created. */
  let abandonPlan = (_: null): void => {};
  const expiryTimer = setInterval(() => void deleteUnused().catch(ports.failed), SNAPSHOT_IDLE_MS).unref();

  const isOutdated = ({ height, madeAt }: Snapshot): boolean =>
    now() - madeAt > SNAPSHOT_AGE_MS_MAX && height !== ports.store.final?.height;

  const isUnused = ({ madeAt, usedAt, readers }: Snapshot): boolean =>
    readers === 0 && now() - madeAt > SNAPSHOT_AGE_MS && now() - usedAt > SNAPSHOT_IDLE_MS;

  /** The file takes as much disk space as the state. */
  async function deleteUnused(): Promise<void> {
    if (current === null || !isUnused(current)) return;
    const { file } = current;
    current = null;
    await file.close();
  }

  /** Headers and blocks are not in the file, but a download that is interrupted needs the same manifest again. */
  function countAsUse<T>(part: T): T {
    if (current !== null) current.usedAt = now();
    return part;
  }

  async function renew(): Promise<void> {
    // One promise for each plan, because a shared one would keep all of them in memory.
    const { promise: abandoned, resolve } = Promise.withResolvers<null>();
    abandonPlan = resolve;
    const created = await createSnapshot(ports, evidence, abandoned, () => closed);
    if (created === null) {
      failedAt = now();
      return;
    }
    const previous = current;
    current = created;
    if (previous?.readers === 0) await previous.file.close();
  }

  return {
    manifest() {
      if (closed) return null;
      // An outdated snapshot is not offered: the peer would refuse it, or need a second one after it.
      if (current !== null && !isOutdated(current)) return current.manifest;
      if (now() - failedAt >= SNAPSHOT_RETRY_MS)
        renewal ??= renew()
          .catch((error: unknown) => {
            failedAt = now();
            ports.failed(error);
          })
          .finally(() => {
            renewal = null;
          });
      return null;
    },
    async *chunks(height, index, count) {
      const snapshot = current;
      if (snapshot?.height !== height) return;
      snapshot.readers++;
      try {
        yield* readChunks(snapshot.file, [...chunksOfResponse(snapshot.pieces.slice(index, index + count))]);
      } finally {
        snapshot.readers--;
        snapshot.usedAt = now();
        // The file of a replaced snapshot is closed by its last reader.
        if (snapshot !== current && snapshot.readers === 0) await snapshot.file.close();
      }
    },
    header: height => countAsUse(ports.store.header(height)),
    blockBytes: height => countAsUse(ports.store.blockBytes(height)),
    async close() {
      closed = true;
      clearInterval(expiryTimer);
      abandonPlan(null);
      await renewal;
      const last = current;
      current = null;
      if (last?.readers === 0) await last.file.close();
    },
  };
}

/** Yields the first chunk, and as many of the following ones as fit into a response with it. */
function* chunksOfResponse(chunks: Snapshot['pieces']): Generator<readonly Piece[], void> {
  let bytes = 0;
  for (const [i, pieces] of chunks.entries()) {
    bytes += lengthOf(pieces);
    if (i > 0 && bytes > SNAPSHOT_RESPONSE_BYTES_MAX) return;
    yield pieces;
  }
}

/** Writes the current state to a file. Resolves to null if no snapshot can be created at the moment. */
async function createSnapshot(
  ports: SnapshotOfferPorts,
  evidence: Evidence,
  abandoned: Promise<null>,
  isClosed: () => boolean,
): Promise<Snapshot | null> {
  const { store, scheduler, dataDirectory, checkSpace, now } = ports;
  await store.flush();
  const view = store.stateView();
  if (view === null) return null;
  try {
    const { height } = view.final;
    // The plan can take minutes. Once abandoned, it fails at its next read of the closed store.
    const plan = height > 0 ? await Promise.race([createPlan(ports, evidence, height), abandoned]) : null;
    if (plan === null) return null;
    const file = await openTemporaryFile(dataDirectory, 'snapshot');
    const append = (run: Bytes) => checkSpace(run.length).then(() => file.writeFile(run));
    const pieces = await writeChunks(plan.chunks, takeUntil(view.entries(), isClosed), append, scheduler).catch(
      async (error: unknown) => {
        // Release the disk space. Otherwise each failed attempt would use up more of it.
        await file.close();
        throw error;
      },
    );
    return { height, manifest: plan.manifest, madeAt: now(), usedAt: now(), readers: 0, file, pieces };
  } finally {
    await view.close();
  }
}

interface Plan {
  readonly manifest: Bytes;
  readonly chunks: readonly Chunk[];
}

async function createPlan(ports: SnapshotOfferPorts, evidence: Evidence, height: Height): Promise<Plan | null> {
  const cut = await cutIntoChunks(ports, height);
  if (cut === null) return null;
  const proof = await evidence(height);
  if (!proof.ok) return null;
  const bytes = encode(manifest, { finality: buildFinality(proof.value), state: cut.outline });
  return bytes.length > NETWORK_MESSAGE_BYTES_MAX ? null : { manifest: bytes, chunks: cut.chunks };
}

/**
 * No reference to the state tree may outlive this function. The later steps take minutes, and all changes made
 * meanwhile would stay in memory.
 */
async function cutIntoChunks({ versions, scheduler }: SnapshotOfferPorts, height: Height): Promise<CutState | null> {
  const tree = await versions.at(height);
  if (tree === null) return null;
  for (const bytesMax of SNAPSHOT_CHUNK_BYTES) {
    const cut = await scheduler.run('call', cutTree(tree, bytesMax, SNAPSHOT_LEAF_BYTES_MAX));
    if (cut !== null) return cut;
  }
  throw new FaultError({
    code: 'SNAPSHOT_TOO_LARGE',
    message: `the state at height ${height} has more chunks than a snapshot may have`,
    hint: 'keep all blocks on some node, so that new nodes can replay them',
  });
}

async function* takeUntil<T>(items: AsyncIterable<T>, isOver: () => boolean): AsyncGenerator<T> {
  for await (const item of items) {
    if (isOver()) return;
    yield item;
  }
}

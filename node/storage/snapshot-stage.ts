/**
 * A snapshot that is being fetched, in a database of its own beside the one in use. Everything in it was verified
 * before it was stored, and survives a crash. Once complete, it replaces the other database atomically.
 */
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Chunk, type ChunkEntries, chunkFinder } from '../../ledger/state/outline.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, fromHex, toHex } from '../../ledger/types/bytes.ts';
import { type Certificate, certificate } from '../../ledger/types/certificate.ts';
import { encode } from '../../ledger/types/codec.ts';
import { header } from '../../ledger/types/header.ts';
import type { Hash, Height } from '../../ledger/types/ids.ts';
import { syncDirectory } from '../home/directory.ts';
import { isDamage, isOutOfFiles } from '../home/disk-faults.ts';
import { encodeBlock, openBlockStore, putHeader, type StoredHeader } from './block-store.ts';
import { BUCKET, type Bucket, heightKey, idKey, textKey } from './level/database-keys.ts';
import { type Level, openLevel, PAGE_ENTRIES_MAX } from './level/level.ts';
import type { BlockRef } from './log/recovery.ts';
import {
  CHECKPOINT,
  FINAL,
  FORMAT,
  FORMAT_VERSION,
  putMeta,
  readMeta,
  SNAPSHOT_BASE,
  setUpDatabase,
} from './metadata.ts';
import { scratchAllocator } from './scratch.ts';

export interface SnapshotStage {
  /**
   * Deletes entries that do not belong to the given chunks, and returns the prefixes of the chunks that are stored
   * already.
   */
  retainChunks(chunks: readonly Chunk[]): Promise<Set<string>>;
  putChunk(chunk: Chunk, entries: ChunkEntries): Promise<void>;
  header(at: Height): StoredHeader | null;
  putHeaders(headers: readonly StoredHeader[]): Promise<void>;
  hasBody(at: Height): boolean;
  putBody(block: IdentifiedBlock): Promise<void>;
  /**
   * Completes the snapshot, which must contain everything up to the final block `at`. The next opening of the data
   * directory installs it, in place of all earlier blocks.
   */
  finish(at: BlockRef, certificates: readonly Certificate[]): Promise<void>;
  close(): Promise<void>;
}

const allocateKey = scratchAllocator();

const stagingPath = (dataDirectory: string): string => join(dataDirectory, 'level.staged');
const readyPath = (dataDirectory: string): string => join(dataDirectory, 'level.ready');

/**
 * Replaces the database with a complete snapshot, if there is one. After a crash half way, the next start continues. A
 * database that has reached the same height meanwhile stays: the log may have removed earlier decisions, and never goes
 * back.
 */
export async function installSnapshot(dataDirectory: string): Promise<void> {
  const from = readyPath(dataDirectory);
  const to = join(dataDirectory, 'level');
  if (!existsSync(from)) return;
  if ((await finalHeightOf(to)) >= (await finalHeightOf(from))) {
    // Renames it before deleting it, so that a partly deleted snapshot is never taken for a complete one.
    await discardStage(dataDirectory);
    await rename(from, stagingPath(dataDirectory));
    return discardStage(dataDirectory);
  }
  await rm(to, { recursive: true, force: true });
  await rename(from, to);
  await syncDirectory(dataDirectory);
}

/** Returns the final height of a database; -1 if it cannot be read, for example because it is partly deleted. */
async function finalHeightOf(path: string): Promise<Height> {
  if (!existsSync(path)) return -1;
  try {
    const level = await openLevel(path);
    try {
      return readMeta(level, FINAL)?.height ?? -1;
    } finally {
      await level.close();
    }
  } catch (error) {
    if (isDamage(error)) return -1;
    throw error;
  }
}

/** Deletes the data fetched so far. Nothing in it was ever promised. */
export const discardStage = (dataDirectory: string): Promise<void> =>
  rm(stagingPath(dataDirectory), { recursive: true, force: true });

/**
 * Opens the stage for `use`, and closes it in any case. Deletes it if `use` fails, for example on damaged data, but not
 * for want of a file descriptor: the data is intact then, and could not be deleted either.
 */
export async function withStage<T>(
  dataDirectory: string,
  genesisId: Hash,
  use: (stage: SnapshotStage) => Promise<T>,
): Promise<T> {
  const stage = await openStage(dataDirectory, genesisId);
  try {
    return await use(stage);
  } catch (error) {
    await stage.close();
    if (!isOutOfFiles(error as Error)) await discardStage(dataDirectory);
    throw error;
  } finally {
    await stage.close();
  }
}

/** Continues an interrupted stage of this network, or starts a new one. */
async function openStage(dataDirectory: string, genesisId: Hash): Promise<SnapshotStage> {
  const level = (await reopen(dataDirectory, genesisId)) ?? (await startStage(dataDirectory, genesisId));
  const blocks = openBlockStore(level, () => Number.MAX_SAFE_INTEGER);
  let open = true;

  async function close(): Promise<void> {
    if (open) await level.close();
    open = false;
  }

  async function keysIn(bucket: Bucket): Promise<Bytes[]> {
    const keys: Bytes[] = [];
    for await (const page of level.scan(Uint8Array.of(bucket))) for (const [key] of page) keys.push(key);
    return keys;
  }

  /** Deletes the blocks above a height. They are left from an attempt with a newer snapshot. */
  async function deleteBlocksAbove(height: Height): Promise<void> {
    for (;;) {
      const page = await blocks.headers(height + 1, PAGE_ENTRIES_MAX);
      if (page.length === 0) return;
      await level.write(batch => {
        for (const { id, header } of page) {
          for (const bucket of [BUCKET.header, BUCKET.body]) batch.delete(heightKey(bucket, header.height));
          batch.delete(idKey(BUCKET.height, id));
        }
      });
    }
  }

  return {
    async retainChunks(chunks) {
      const digests = new Map(chunks.map(({ prefix, digest }) => [prefix, digest]));
      const stored = new Set<string>();
      for await (const page of level.scan(Uint8Array.of(BUCKET.chunk)))
        for (const [key, digest] of page) {
          const prefix = String.fromCharCode(...key.subarray(1));
          if (toHex(digest) === digests.get(prefix)) stored.add(prefix);
          else await level.write(batch => batch.delete(key));
        }
      await deleteStaleEntries(level, chunks, stored);
      // A power failure must not undo these deletions and keep the chunks that are written after them.
      await level.flush();
      return stored;
    },
    putChunk: ({ prefix, digest }, entries) =>
      level.write(batch => {
        for (const [key, value] of entries) batch.put(textKey(BUCKET.state, key, allocateKey), value);
        batch.put(textKey(BUCKET.chunk, prefix), fromHex(digest)!);
      }),
    header: blocks.header,
    putHeaders: headers =>
      level.write(batch => {
        for (const each of headers) putHeader(batch, each, encode(header, each.header));
      }),
    hasBody: at => level.get(heightKey(BUCKET.body, at)) !== null,
    putBody: block =>
      level.write(batch => batch.put(heightKey(BUCKET.body, block.header.height), encodeBlock(block).body)),
    async finish(at, certificates) {
      // Certificates may be left from an earlier attempt that ended after writing them. They belong to other validator
      // sets.
      const stale = await keysIn(BUCKET.certificate);
      await level.write(batch => {
        for (const key of stale) batch.delete(key);
      });
      await deleteBlocksAbove(at.height);
      await level.flush();
      const markers = await keysIn(BUCKET.chunk);
      await level.write(batch => {
        for (const key of markers) batch.delete(key);
        for (const each of certificates)
          batch.put(heightKey(BUCKET.certificate, each.height), encode(certificate, each));
        putMeta(batch, CHECKPOINT, { height: at.height });
        putMeta(batch, SNAPSHOT_BASE, at);
        putMeta(batch, FINAL, { ...at, logged: 0 });
      }, true);
      await close();
      await rename(stagingPath(dataDirectory), readyPath(dataDirectory));
      await syncDirectory(dataDirectory);
    },
    close,
  };
}

/**
 * Deletes entries of chunks that are not stored completely: the chunk has changed since, or a crash has lost part of
 * its batch.
 */
async function deleteStaleEntries(level: Level, chunks: readonly Chunk[], stored: ReadonlySet<string>): Promise<void> {
  const chunksOf = chunkFinder(chunks);
  for await (const page of level.scanTexts(BUCKET.state)) {
    const indexes = chunksOf(page);
    const stale = page.filter((_, i) => {
      const chunk = chunks[indexes[i]!];
      return chunk === undefined || !stored.has(chunk.prefix);
    });
    if (stale.length === 0) continue;
    await level.write(batch => {
      for (const [key] of stale) batch.delete(textKey(BUCKET.state, key));
    });
  }
}

/** Opens an interrupted stage; null if there is none that can be continued. */
async function reopen(dataDirectory: string, genesisId: Hash): Promise<Level | null> {
  if (!existsSync(stagingPath(dataDirectory))) return null;
  let level: Level | undefined;
  try {
    level = await openLevel(stagingPath(dataDirectory));
    const format = level.isNew ? null : readMeta(level, FORMAT);
    if (format?.version === FORMAT_VERSION && format.genesisId === genesisId) return level;
    await level.close();
  } catch (error) {
    await level?.close();
    if (!isDamage(error)) throw error;
  }
  return null;
}

async function startStage(dataDirectory: string, genesisId: Hash): Promise<Level> {
  await discardStage(dataDirectory);
  const level = await openLevel(stagingPath(dataDirectory));
  try {
    await setUpDatabase(level, genesisId);
    return level;
  } catch (error) {
    await level.close();
    throw error;
  }
}

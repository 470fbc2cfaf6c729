/** Facts about the database that it stores itself, and the checks that it and the log belong together. */
import { type Frontier, PATH_MAX } from '../../ledger/crypto/merkle.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Codec, decode, encode, fixed, list, struct, uint } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Hash, type Height, hash, height } from '../../ledger/types/ids.ts';
import { formatTooNew, logDamaged, replaceDatabase, storeDamaged, wrongGenesis } from '../home/disk-faults.ts';
import type { BlockStore } from './block-store.ts';
import { BUCKET, textKey } from './level/database-keys.ts';
import { type Level, type LevelBatch, PAGE_ENTRIES_MAX } from './level/level.ts';
import { type BlockRef, blockRef, type Recovered } from './log/recovery.ts';
import type { LogContent } from './log/write-ahead-log.ts';

export const FORMAT_VERSION = 5;
/** The first format that a release has written. `migration.ts` brings it up to date. */
const FORMAT_VERSION_MIN = 4;

interface Meta<T> {
  readonly name: string;
  readonly codec: Codec<T>;
}

/** Written first to a new database. */
export const FORMAT: Meta<{ readonly version: number; readonly genesisId: Hash }> = {
  name: 'format',
  codec: struct({ version: uint(), genesisId: hash }),
};

/**
 * The last block in the database, and the last durable record of the log at that time. Written with every batch of
 * blocks.
 */
export const FINAL: Meta<BlockRef & { readonly logged: number }> = {
  name: 'final',
  codec: struct({ height, id: hash, logged: uint() }),
};

/** All blocks up to this height are durable in the database. */
export const CHECKPOINT: Meta<{ readonly height: Height }> = { name: 'checkpoint', codec: struct({ height }) };

/**
 * The block of the snapshot from which the database started, if any. Blocks up to it have only headers, and the last of
 * them bodies.
 */
export const SNAPSHOT_BASE: Meta<BlockRef> = { name: 'base', codec: blockRef };

/**
 * The lowest height that retention keeps, if it has deleted blocks. Lower blocks are not served, even if they are still
 * in the database.
 */
export const OLDEST_KEPT: Meta<{ readonly from: Height }> = { name: 'kept', codec: struct({ from: height }) };

/** The height from which on the account history is complete. Absent while it is off. */
export const HISTORY: Meta<{ readonly from: Height }> = { name: 'history', codec: OLDEST_KEPT.codec };

export const TAG_SECRET_BYTES = 16;
/** What the tags in runs are hashed with. */
export const TAG_SECRET: Meta<Bytes> = { name: 'tags', codec: fixed(TAG_SECRET_BYTES) };

/** The first block whose replaced values are kept. */
export const PAST: Meta<{ readonly from: Height }> = { name: 'replaced', codec: OLDEST_KEPT.codec };

/** The height from which on the index of a module is complete. Its name must be none of the others in this file. */
export const indexStart = (name: string): Meta<{ readonly from: Height }> => ({ name, codec: OLDEST_KEPT.codec });

/** The history tree of the first blocks, up to the last checkpoint. The next start only reads the ids of later ones. */
export const BLOCK_HISTORY: Meta<Frontier> = {
  name: 'blocks',
  codec: struct({ size: uint(), peaks: list(hash, PATH_MAX) }),
};

/** The upper part of the history tree, as far as its nodes are saved. Its leaves are the lowest of those. */
export const SAVED_SUBTREES: Meta<Frontier> = { name: 'subtrees', codec: BLOCK_HISTORY.codec };

/** The height at which the node had caught up with the network for the first time since the database was created. */
export const CAUGHT_UP: Meta<{ readonly height: Height }> = { name: 'caughtUp', codec: struct({ height }) };

const metaKey = (name: string): Bytes => textKey(BUCKET.meta, name);

export function readMeta<T>(level: Pick<Level, 'path' | 'get'>, { name, codec }: Meta<T>): T | null {
  const bytes = level.get(metaKey(name));
  if (bytes === null) return null;
  const result = decode(codec, bytes);
  if (!result.ok) throw storeDamaged(level.path, `its entry "${name}" does not decode`);
  return result.value;
}

export const putMeta = <T>(batch: LevelBatch, { name, codec }: Meta<T>, value: T): void =>
  batch.put(metaKey(name), encode(codec, value));

export const deleteMeta = (batch: LevelBatch, { name }: Meta<unknown>): void => batch.delete(metaKey(name));

/** Ends the creation of a database, after which a missing entry is damage. */
export async function setUpDatabase(level: Level, genesisId: Hash): Promise<void> {
  await level.write(batch => putMeta(batch, FORMAT, { version: FORMAT_VERSION, genesisId }), true);
  await level.finishCreation();
}

/**
 * Adapts the recovered log after the database was replaced by a snapshot: engine records stay, decisions up to the
 * snapshot's block are dropped.
 */
export function rebaseOnSnapshot(level: Level, found: Recovered): Recovered {
  const base = readMeta(level, SNAPSHOT_BASE);
  if (base === null || readMeta(level, FINAL)?.id !== base.id || (found.decided?.height ?? -1) >= base.height)
    return found;
  const pending = found.pending.filter(({ block }) => block.header.height > base.height);
  return { ...found, base, decided: base, decisions: [], pending };
}

const formatTooOld = (path: string, version: number): FaultError =>
  new FaultError({
    code: 'FORMAT_TOO_OLD',
    message: `${path} was written in format ${version}, which was never released and cannot be read`,
    hint: replaceDatabase(path),
    data: { path, version },
  });

/** Checks that the database belongs to this network, agrees with the log and has all its blocks. */
export async function checkDatabase(
  level: Level,
  blocks: BlockStore,
  genesisId: Hash,
  content: LogContent,
  recovered: Recovered,
): Promise<void> {
  const format = readMeta(level, FORMAT);
  if (format === null) throw storeDamaged(level.path, 'its entry "format" is missing');
  if (format.version > FORMAT_VERSION) throw formatTooNew(level.path, format.version);
  if (format.version < FORMAT_VERSION_MIN) throw formatTooOld(level.path, format.version);
  if (format.genesisId !== genesisId) throw wrongGenesis(level.path);
  checkLog(level, content, recovered);
  await checkChain(level, blocks);
}

/**
 * Checks the database against the log. The database never contains a block that was not durable in the log before, and
 * the log removes a segment only when the database durably holds what was decided before the next one. Each segment
 * starts with the whole content of the log, so the remaining ones need nothing from those that were removed.
 */
function checkLog(
  level: Level,
  { directory, segments, next }: LogContent,
  { base, decided, decisions }: Recovered,
): void {
  const last = segments.at(-1);
  if (!last) throw logDamaged(directory, 'it is missing');
  const final = readMeta(level, FINAL);
  const height = final?.height ?? -1;
  if (final && final.logged >= next)
    throw logDamaged(last.path, `it ends before record ${final.logged}, which was durable`);
  if ((decided?.height ?? -1) < height)
    throw logDamaged(last.path, `it does not contain the decision of height ${height}`);
  if (base && base.height > height)
    throw storeDamaged(level.path, `it had reached height ${base.height}, not ${height}`);
  const parent = decisions[0]?.block.header.parent ?? decided?.id;
  if (final && parent !== final.id)
    throw storeDamaged(level.path, `its last block ${final.id} is not the one in the log`);
}

/**
 * Checks that no block is missing. After a power failure, writes that LevelDB had not synced can be lost from the
 * middle. Each batch contains the headers of its blocks, so if all headers since the checkpoint are there, everything
 * else is too.
 */
async function checkChain(level: Level, blocks: BlockStore): Promise<void> {
  const final = readMeta(level, FINAL);
  if (final === null) return;
  let at = readMeta(level, CHECKPOINT)?.height ?? 0;
  let parent: string | null = null;
  while (at <= final.height) {
    const page = await blocks.headers(at, PAGE_ENTRIES_MAX);
    for (const { id, header } of page) {
      if (header.height !== at || (parent !== null && header.parent !== parent)) break;
      parent = id;
      at++;
    }
    if (page.at(-1)?.header.height !== at - 1) throw storeDamaged(level.path, `the block at height ${at} is missing`);
  }
  if (parent !== final.id || at !== final.height + 1)
    throw storeDamaged(level.path, 'its last block is not the one it names');
}

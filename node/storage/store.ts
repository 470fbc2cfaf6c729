/**
 * The storage of a node: promises go to the write-ahead log, the final chain goes to LevelDB. `persist` is durable when
 * it resolves. `commit` becomes durable with the next sync of the log and is written to LevelDB in the background;
 * after a crash the log brings LevelDB up to date. Any failed write is final: the first one is reported through
 * `failed`, and the node has to stop.
 *
 * `log/` has the log, `level/` the database, `indexes/` and `runs/` what is derived from blocks. `store-writer.ts` writes to
 * both, `write-behind.ts` stands between them, `retention.ts` deletes old blocks, and `snapshot-stage.ts` replaces the
 * database.
 */

import { join } from 'node:path';
import type { Write } from '../../consensus/core.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, Hash, Height, Millis, PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { makeDirectory } from '../home/directory.ts';
import { diskFault } from '../home/disk-faults.ts';
import { type KeyUse, NO_KEY, readKeyHistory } from '../home/key-use.ts';
import { checkDirectoryOwner } from '../home/owner.ts';
import {
  type BlockStore,
  type LazyList,
  openBlockStore,
  type StoredHeader,
  type TransactionPosition,
} from './block-store.ts';
import { type AccountHistory, accountHistory, startHistory } from './indexes/account-history.ts';
import { type BlockHistory, openBlockHistory } from './indexes/block-history.ts';
import { type BlockIndex, type BlockIndexReader, createCursor, startIndex } from './indexes/block-index.ts';
import { compareIndexes, type IndexComparison } from './indexes/index-comparison.ts';
import { assertDistinctBuckets, type StoredIndexes } from './indexes/module-indexes.ts';
import { type FindNonEmpty, nonEmptyFinder } from './indexes/non-empty-blocks.ts';
import { idTag } from './indexes/transaction-names.ts';
import { type Level, openLevel } from './level/level.ts';
import type { OpenLogFile } from './log/file.ts';
import {
  type BlockRef,
  createLogRecovery,
  type DecidedBlock,
  type Recovered,
  withoutDecisions,
} from './log/recovery.ts';
import { createLogState } from './log/state.ts';
import { type LogOptions, readLog, startLog } from './log/write-ahead-log.ts';
import { checkDatabase, FINAL, readMeta, rebaseOnSnapshot, SNAPSHOT_BASE, setUpDatabase } from './metadata.ts';
import { migrate, type Progress } from './migration.ts';
import { openPastState, type PastState } from './past/past-state.ts';
import { type RecentBlocks, recentBlocks, recentValues } from './recent-blocks.ts';
import { createRetention, type Retention, type RetentionOptions } from './retention.ts';
import { type NameIndex, openNameIndex } from './runs/name-index.ts';
import { installSnapshot } from './snapshot-stage.ts';
import { type JournalLimits, openStateJournal } from './state-journal.ts';
import { type ListState, stateLister } from './state-lister.ts';
import type { StateView } from './state-store.ts';
import { openStateStore, putStateSentinel } from './state-store.ts';
import type { StateEntry, StateValues } from './state-values.ts';
import { type CommittedBlock, StoreWriter, type WriterParts } from './store-writer.ts';
import type { UnwrittenBlock, WriteBehind } from './write-behind.ts';

export type { CommittedBlock };

interface BlockReaders extends Pick<BlockStore, 'receipts' | 'receiptIds'> {
  header(at: Height | BlockId): StoredHeader | null;
  block(at: Height | BlockId): IdentifiedBlock | null;
  /** The canonical encoding of a block. */
  blockBytes(at: Height | BlockId): Bytes | null;
  certificate(height: Height): Certificate | null;
  /** For reading few transactions or receipts of a block. */
  lazyTransactions(height: Height): LazyList<IdentifiedTransaction> | null;
  lazyReceipts(height: Height): LazyList<Receipt> | null;
  /** Finds a final transaction. It takes several reads from the disk, so ask the pool first. */
  transactionPosition(id: TransactionId): TransactionPosition | null;
  /**
   * Returns up to `limit` (at most 1000) headers, starting at the height `from`, of blocks committed before the call.
   */
  headers(from: Height, limit: number): Promise<readonly StoredHeader[]>;
}

export interface Store extends BlockReaders, Pick<WriteBehind, 'totalStallMs'> {
  /** How long the oldest unfinished write to the log or the database has taken; 0 if there is none. */
  writeWaitMs(): Millis;
  readonly recovered: {
    /** The engine's records by name. */
    readonly records: ReadonlyMap<string, Bytes>;
    /** Blocks persisted above the last decision, the least recently persisted first. */
    readonly pending: readonly IdentifiedBlock[];
    /** The last block in the database; null if it does not even have block 0. */
    readonly final: BlockRef | null;
    /** Decided blocks above that one, in order. The caller has to execute and commit them again. */
    readonly replay: readonly DecidedBlock[];
  };
  /**
   * Persists engine records and whole blocks, which are durable when it resolves. A block to which the engine is still
   * bound may be listed again, so that it is not dropped.
   */
  persist(writes: readonly Write[], blocks: readonly IdentifiedBlock[]): Promise<void>;
  /**
   * Deletes all engine records, as if the node had never run. Durable when it resolves, and before anything that is
   * committed later.
   */
  clearRecords(): Promise<void>;
  /**
   * Whether the log may have contained a block that is not committed yet. True for each such block that this node has
   * voted for, and for all up to the greatest height that the log had when the node started.
   */
  hasLogged(height: Height, id: BlockId): boolean;
  /** What `keyHome` knows about the votes of this validator key, here or with another data directory. */
  keyUse(key: PublicKey): KeyUse;
  /**
   * Commits the next final block; blocks must be committed in order of height. It can be read at once. Resolves when
   * the store has capacity for the next block.
   */
  commit(final: CommittedBlock): Promise<void>;
  /** Resolves when the database has everything committed so far, and a checkpoint that this has begun is over. */
  flush(): Promise<void>;
  /** The last committed block. */
  readonly final: BlockRef | null;
  /**
   * The lowest height whose block is stored with its transactions and receipts. Above 0 if the node started from a
   * snapshot or deletes old blocks.
   */
  readonly oldest: Height;
  /** The history of accounts; null if it is turned off. */
  readonly history: AccountHistory | null;
  /** `index` must be one of those that the store was opened with. */
  index<T>(index: BlockIndex<T>): BlockIndexReader<T>;
  /** The store must have been opened with `nonEmptyIndex`. */
  readonly nonEmptyHeights: FindNonEmpty;
  readonly blockHistory: BlockHistory;
  /** Whether {@link recordCatchUp} has ever been called for this database. */
  readonly hasCaughtUp: boolean;
  /** Records that the node has caught up with the network. Cheap if it is recorded already. */
  recordCatchUp(): Promise<void>;
  /** Yields the whole final state in pages, in order of key. Only for the start, before anything is committed. */
  stateEntries(): AsyncIterable<readonly StateEntry[]>;
  listState: ListState;
  /**
   * Returns a consistent view of the state in the database, which can be read while more blocks become final. Without a
   * {@link flush} it can be seconds old. null if no block has been written yet.
   */
  stateView(): StateView | null;
  /** The state values that the block at `height` replaced; null if they are no longer kept. */
  undo(height: Height): StateValues | null;
  readonly past: PastReader;
  /** Starts a comparison of the indexes in the database with its blocks. */
  compareIndexes(): IndexComparison;
  /** Writes everything to the database and releases the directory. */
  close(): Promise<void>;
}

export type PastReader = Pick<PastState, 'oldest' | 'isKept' | 'firstChange' | 'input' | 'matches'>;

export interface StoreOptions {
  readonly genesisId: Hash;
  readonly indexes: StoredIndexes;
  /** Called once if storage fails. The node has to stop then. */
  readonly failed: (error: Error) => void;
  /** Called with damage that is found in the background, and that the node can go on with. */
  readonly damaged?: (error: unknown) => void;
  readonly synced?: LogOptions['synced'];
  /** Called while a database of an earlier format is migrated. */
  readonly progress?: Progress;
  /** Whether to keep the account history. If undefined, it stays as it was. */
  readonly accountHistory?: boolean;
  /** Which old blocks to delete. If undefined, none. */
  readonly retention?: RetentionOptions;
  /**
   * The home of the validator key whose votes are stored here. The key is marked as used there before its first vote
   * leaves the node, and records are deleted if it has begun later ones in another data directory.
   */
  readonly keyHome?: string | null;
  readonly segmentBytesMax?: number;
  readonly journalLimits?: JournalLimits;
  readonly createLogFile?: OpenLogFile;
}

/**
 * Opens the data directory, or creates it. Rejects with NOT_DATA_OWNER, DATA_DIRECTORY_IN_USE, WRONG_GENESIS,
 * FORMAT_TOO_NEW, FORMAT_TOO_OLD, LOG_DAMAGED, STORE_DAMAGED, DISK_FULL, or a code that ends in _FAILED for an error of
 * the operating system.
 */
export async function openStore(dataDirectory: string, options: StoreOptions): Promise<Store> {
  assertDistinctBuckets(options.indexes);
  try {
    checkDirectoryOwner(dataDirectory);
    await makeDirectory(dataDirectory);
    await installSnapshot(dataDirectory);
    const level = await openLevel(join(dataDirectory, 'level'), options.damaged);
    try {
      return await recoverStore(dataDirectory, level, { ...options, failed: once(options.failed) });
    } catch (error) {
      await level.close();
      throw error;
    }
  } catch (error) {
    if (error instanceof FaultError || !(error instanceof Error && 'code' in error)) throw error;
    throw diskFault('STORE_FAILED', dataDirectory, error as NodeJS.ErrnoException);
  }
}

/** Reports only the first failure, which is the cause of those that follow. */
function once(failed: (error: Error) => void): (error: Error) => void {
  let hasFailed = false;
  return fault => {
    if (!hasFailed) failed(fault);
    hasFailed = true;
  };
}

/**
 * Restores the state before the last stop or crash:
 *
 * 1. Reads the log: the engine's records, undecided blocks, and decisions that are not in the database.
 * 2. Checks that the database and the log belong together and that nothing durable is missing. A database that was
 *    deleted or replaced by a snapshot is accepted: then the log is adapted to it.
 * 3. Starts a new segment of the log. Older ones stay until the database durably has the blocks that they decide.
 * 4. Opens the indexes, and migrates them if necessary. The caller then executes and commits the blocks in `recovered.replay` again.
 */
async function recoverStore(dataDirectory: string, level: Level, options: StoreOptions): Promise<Store> {
  const { genesisId, indexes, failed, synced, segmentBytesMax, createLogFile: createFile } = options;
  const logRecovery = createLogRecovery(readMeta(level, FINAL)?.height ?? -1);
  const content = await readLog(join(dataDirectory, 'log'), genesisId, logRecovery.take);
  const recoveredLog = rebaseOnSnapshot(level, logRecovery.finish());
  const base = readMeta(level, SNAPSHOT_BASE);
  const firstAfterSnapshot = base === null ? 0 : base.height + 1;
  let retention: Retention | null = null;
  const oldest = () => Math.max(firstAfterSnapshot, retention?.oldest ?? 0);
  const blocks = openBlockStore(level, oldest);
  if (!level.isNew) await checkDatabase(level, blocks, genesisId, content, recoveredLog);
  const recovered = level.isNew ? withoutDecisions(recoveredLog) : recoveredLog;
  const logState = createLogState(recovered);
  const log = await startLog(content, {
    summary: logState.summary,
    failed,
    synced,
    segmentBytesMax,
    createFile,
  });
  let names: NameIndex | undefined;
  try {
    if (level.isNew) await setUpDatabase(level, genesisId);
    await putStateSentinel(level);
    names = await openNameIndex(level, options);
    retention = await createRetention(
      level,
      blocks,
      indexes,
      names.runs,
      options.retention ?? { keptMs: Number.POSITIVE_INFINITY },
    );
    await migrate({
      level,
      blocks,
      index: names,
      histories: indexes.histories,
      oldest: oldest(),
      progress: options.progress,
    });
    // Only now: until the migration is done, the earlier release can add blocks, without entries in newer indexes.
    const indexStarts = new Map<BlockIndex, Height>();
    for (const index of indexes.blocks) indexStarts.set(index, await startIndex(level, index));
    const historyStart = await startHistory(level, options.accountHistory);
    const keyHistory = options.keyHome ? readKeyHistory(options.keyHome, dataDirectory) : NO_KEY;
    if (recovered.records.size > 0) await keyHistory.markUsed(false);
    const blockHistory = openBlockHistory(level, blocks, options.damaged);
    const past = await openPastState(level, names, indexes.past, oldest);
    const journal = await openStateJournal(level, options.journalLimits);
    const writerParts: WriterParts = {
      journal,
      level,
      log,
      logState,
      keyHistory,
      names,
      historyStart,
      blockHistory,
      retention,
      past,
    };
    return await startStore({ ...writerParts, oldest, blocks, indexStarts, recovered }, options);
  } catch (error) {
    await names?.runs.stop();
    await log.close().catch(() => {});
    throw error;
  }
}

interface Parts extends WriterParts {
  readonly oldest: () => Height;
  readonly blocks: BlockStore;
  readonly indexStarts: Map<BlockIndex, Height>;
  readonly recovered: Recovered;
}

/** Puts the store together: the writer changes the log and the database, and everything else only reads them. */
async function startStore(parts: Parts, { indexes, failed }: StoreOptions): Promise<Store> {
  const { level, oldest, blocks, names, historyStart, blockHistory, indexStarts, log, recovered, logState } = parts;
  const indexedFrom = (index: BlockIndex): Height => Math.max(indexStarts.get(index)!, oldest());
  const state = openStateStore(level, parts.journal);
  const recent = recentBlocks(blocks.block);
  const writer = new StoreWriter(parts, indexes, failed);
  const { writeBehind } = writer;
  const history =
    historyStart === null
      ? null
      : accountHistory(names, indexes.histories, writeBehind, () => Math.max(historyStart, oldest()));
  await writer.checkpointIfDue();
  if (parts.keyHistory.isRecordOutdated) await writer.clearRecords();
  return {
    recovered: {
      records: logState.records,
      pending: logState.pending(),
      final: writer.committed,
      replay: recovered.decisions,
    },
    persist: (writes, listed) => writer.persist(writes, listed),
    clearRecords: () => writer.clearRecords(),
    commit(final) {
      const hasCapacity = writer.commit(final);
      recent.keep(final.block);
      return hasCapacity;
    },
    flush: () => writer.flush(),
    recordCatchUp: () => writer.recordCatchUp(),
    close: () => writer.close(),
    writeWaitMs: () => Math.max(log.syncWaitMs(), writeBehind.writingMs()),
    totalStallMs: () => writeBehind.totalStallMs(),
    hasLogged: logState.has,
    keyUse: parts.keyHistory.useOf,
    get final() {
      return writer.committed;
    },
    get oldest() {
      return oldest();
    },
    get hasCaughtUp() {
      return writer.hasCaughtUp;
    },
    ...blockReaders(parts, writeBehind, recent),
    history,
    index: index => ({
      get from() {
        return indexedFrom(index);
      },
      async written(height) {
        const unwritten = await writeBehind.searchable(height);
        if (unwritten.some(({ receipts }) => receipts.some(index.mayIndex))) await writeBehind.flush();
      },
      cursor: key => createCursor(level, index, key),
    }),
    nonEmptyHeights: nonEmptyFinder({
      level,
      blocks,
      starts: indexStarts,
      oldest,
      unwritten: () => writeBehind.queue.map(({ block }) => block.header),
    }),
    blockHistory,
    async *stateEntries() {
      yield* state.view()?.entries() ?? [];
    },
    listState: stateLister(state, writeBehind),
    stateView: state.view,
    undo: height => writeBehind.at(height)?.undo ?? state.undo(height),
    past: parts.past,
    compareIndexes: () => compareIndexes(level, indexes, names, history?.from ?? null, indexedFrom),
  };
}

/** Returns the functions that read final blocks: from the queue of unwritten blocks, else from the database. */
function blockReaders(
  { blocks, retention, names }: Parts,
  writeBehind: WriteBehind,
  recent: RecentBlocks,
): BlockReaders {
  // Clients often ask for the items of these lists one by one. Subscriptions keep an index of a whole block for as long
  // as its receipts are in memory, so those count as the whole block.
  const storedReceipts = recentValues(blocks.receipts, (_, height) => blocks.storedBytes(height));
  const lazyTransactions = recentValues(blocks.lazyTransactions, list => list.byteLength);
  const lazyReceipts = recentValues(blocks.lazyReceipts, list => list.byteLength);

  /** Returns a function that reads a part of a block by height or id. */
  function readFrom<T>(
    fromUnwritten: (block: UnwrittenBlock) => T,
    fromDatabase: (height: Height) => T | null,
  ): (at: Height | BlockId) => T | null {
    return at => {
      const height = typeof at === 'number' ? at : (writeBehind.heightOf(at) ?? blocks.heightOf(at));
      if (height === null) return null;
      const unwritten = writeBehind.at(height);
      return unwritten ? fromUnwritten(unwritten) : fromDatabase(height);
    };
  }

  /** Hides blocks that retention has given up: they leave the database only later. */
  const unlessPruned =
    <T>(read: (height: Height) => T | null) =>
    (at: Height): T | null =>
      at < retention.oldest ? null : read(at);

  return {
    header: readFrom(({ block }) => ({ id: block.id, header: block.header }), blocks.header),
    block: readFrom(({ block }) => block, unlessPruned(recent.at)),
    blockBytes: readFrom(
      ({ encoded }) => concatBytes(encoded.header, encoded.body),
      unlessPruned(height => {
        const encoded = blocks.encoded(height);
        return encoded && concatBytes(encoded.header, encoded.body);
      }),
    ),
    certificate: readFrom(({ certificate }) => certificate, blocks.certificate),
    receipts: readFrom(({ receipts }) => receipts, unlessPruned(storedReceipts)),
    lazyTransactions: readFrom<LazyList<IdentifiedTransaction>>(
      ({ block }) => block.transactions,
      unlessPruned(lazyTransactions),
    ),
    lazyReceipts: readFrom<LazyList<Receipt>>(({ receipts }) => receipts, unlessPruned(lazyReceipts)),
    receiptIds: readFrom(
      ({ receipts }) => receipts.map(receipt => receipt.transaction),
      unlessPruned(blocks.receiptIds),
    ),
    transactionPosition(id) {
      // Different ids can have the same tag.
      const hasId = ({ height, index }: TransactionPosition) => lazyReceipts(height)?.at(index)?.transaction === id;
      const stored = () => names.before(idTag(names.secret, id), { height: names.next, index: 0 }, retention.oldest);
      return writeBehind.transactionPosition(id) ?? stored().find(hasId) ?? null;
    },
    async headers(from, limit) {
      await writeBehind.flush();
      return blocks.headers(from, limit);
    },
  };
}

/**
 * The entries of the log, and recovery from them: the engine's records, the blocks that were persisted and not decided,
 * and the decisions that the database may not have yet.
 */
import type { Write } from '../../../consensus/core.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { BLOCK_BYTES_MAX, type IdentifiedBlock } from '../../../ledger/types/block.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Certificate, certificate } from '../../../ledger/types/certificate.ts';
import { bytes, type Codec, decode, encode, list, option, struct, text } from '../../../ledger/types/codec.ts';
import { type BlockId, type Height, hash, height } from '../../../ledger/types/ids.ts';
import { logDamaged } from '../../home/disk-faults.ts';
import { decodeBlock, type EncodedBlock } from '../block-store.ts';
import type { PendingBlock } from './pending-blocks.ts';
import { type LogRecord, RECORD_BYTES_MAX } from './segment.ts';
import type { LogEntry } from './writer.ts';

/** Record types. The numbers are stored on disk: changing one is a new format. 0 is the log's own durability mark. */
const TYPE = { summary: 1, block: 2, writes: 3, decision: 4, relisted: 5, highestKnown: 6 } as const;

/**
 * Limits of the engine's records: their number, and the size of each. Every engine has a single one of less than 64 KB.
 * Without them, an engine could have more than fits into the summary of a new segment, which is one log record.
 */
export const RECORDS_MAX = 8;
const RECORD_KEY_BYTES_MAX = 256;
const RECORD_VALUE_BYTES_MAX = 1024 * 1024;
assert(
  2 * RECORDS_MAX * RECORD_VALUE_BYTES_MAX <= RECORD_BYTES_MAX,
  'a summary with all records of the engine would not fit into a log record',
);

/** A block of the final chain. */
export interface BlockRef {
  readonly height: Height;
  readonly id: BlockId;
}

interface LoggedBlock extends EncodedBlock {
  readonly height: Height;
  readonly id: BlockId;
}

interface Decision extends BlockRef {
  readonly certificate: Certificate | null;
}

export const blockRef: Codec<BlockRef> = struct({ height, id: hash });
const write: Codec<Write> = struct({
  key: text(RECORD_KEY_BYTES_MAX),
  value: option(bytes(RECORD_VALUE_BYTES_MAX)),
});
const writes = list(write, RECORDS_MAX);
const summary: Codec<{ readonly final: BlockRef | null; readonly records: readonly Write[] }> = struct({
  final: option(blockRef),
  records: writes,
});
const loggedBlock: Codec<LoggedBlock> = struct({
  height,
  id: hash,
  header: bytes(64 * 1024),
  body: bytes(BLOCK_BYTES_MAX),
});
const decision: Codec<Decision> = struct({ height, id: hash, certificate: option(certificate) });

export const writesEntry = (value: readonly Write[]): LogEntry => ({
  type: TYPE.writes,
  payload: encode(writes, value),
});

export const summaryEntry = (at: BlockRef | null, records: ReadonlyMap<string, Bytes>): LogEntry => ({
  type: TYPE.summary,
  payload: encode(summary, { final: at, records: [...records].map(([key, value]) => ({ key, value })) }),
});

export const blockEntry = ({ id, header }: IdentifiedBlock, encoded: EncodedBlock): LogEntry => ({
  type: TYPE.block,
  payload: encode(loggedBlock, { height: header.height, id, ...encoded }),
});

/**
 * An entry for a block that is persisted again. It refers to the logged block, and makes it the last one to be dropped.
 */
export const relistedEntry = (id: BlockId): LogEntry => ({ type: TYPE.relisted, payload: encode(hash, id) });

/** An entry with the greatest height that the log has ever had, for a log whose last decision is lower than that. */
export const highestKnownEntry = (at: Height): LogEntry => ({ type: TYPE.highestKnown, payload: encode(height, at) });

export const decisionEntry = (at: BlockRef, blockCertificate: Certificate | null): LogEntry => ({
  type: TYPE.decision,
  payload: encode(decision, { height: at.height, id: at.id, certificate: blockCertificate }),
});

export function applyWrites(records: Map<string, Bytes>, changes: readonly Write[]): void {
  for (const { key, value } of changes) {
    if (value === null) records.delete(key);
    else records.set(key, value);
  }
}

export interface DecidedBlock {
  readonly block: IdentifiedBlock;
  readonly certificate: Certificate | null;
}

/** The state that the log describes. */
export interface Recovered {
  readonly records: Map<string, Bytes>;
  /** The last final block when the oldest remaining segment started. The database must have reached it. */
  readonly base: BlockRef | null;
  /** The last decided block. */
  readonly decided: BlockRef | null;
  /**
   * The greatest height of any block that the log has ever had; -1 if none. It is above the last decision after the
   * database was deleted or replaced by a snapshot, until the node has caught up.
   */
  readonly highestKnown: Height;
  /** Persisted blocks above the last decision, the least recently persisted first. */
  readonly pending: readonly PendingBlock[];
  /** Decided blocks above the last one in the database, in order of height. */
  readonly decisions: readonly DecidedBlock[];
}

/**
 * Adapts the recovered log to a new, empty database. The engine's records and the undecided blocks stay. The decisions
 * are dropped, because the node starts again from genesis.
 */
export const withoutDecisions = (found: Recovered): Recovered => ({ ...found, decided: null, decisions: [] });

interface Found {
  readonly logged: LoggedBlock;
  /** The segment that contains the record, for fault messages. */
  readonly path: string;
}

/** Receives the records of the log in order, and returns what they add up to. */
interface LogRecovery {
  take(record: LogRecord, path: string): void;
  finish(): Recovered;
}

/**
 * Rebuilds the state of the log from its records, which have to be passed in order. Blocks up to `keepAbove` are
 * dropped, because the database has them.
 */
export function createLogRecovery(keepAbove: Height): LogRecovery {
  const records = new Map<string, Bytes>();
  const undecided = new Map<BlockId, Found>();
  let decisions: (Found & { readonly certificate: Certificate | null })[] = [];
  let base: BlockRef | null = null;
  let decided: BlockRef | null = null;
  let highestKnown: Height = -1;
  let hasSummary = false;

  const raiseHighestKnown = (at: Height): void => {
    highestKnown = Math.max(highestKnown, at);
  };

  function read<T>(codec: Codec<T>, { sequence, payload }: LogRecord, path: string): T {
    const result = decode(codec, payload);
    if (!result.ok) throw logDamaged(path, `record ${sequence} does not decode: ${result.error.reason}`);
    return result.value;
  }

  function takeSummary(record: LogRecord, path: string): void {
    const taken = read(summary, record, path);
    records.clear();
    applyWrites(records, taken.records);
    raiseHighestKnown(taken.final?.height ?? -1);
    // Either the first summary, or one that starts again from a lower height because the database was deleted and is
    // fetched from peers.
    if (!hasSummary || taken.final?.id !== decided?.id) {
      base = taken.final;
      decided = taken.final;
      decisions = [];
    }
    hasSummary = true;
  }

  function takeDecision(record: LogRecord, path: string): void {
    const taken = read(decision, record, path);
    if (decided && taken.height !== decided.height + 1) {
      throw logDamaged(path, `record ${record.sequence} decides height ${taken.height} after ${decided.height}`);
    }
    decided = { height: taken.height, id: taken.id };
    if (taken.height > keepAbove) {
      const found = undecided.get(taken.id);
      if (!found) throw logDamaged(path, `block ${taken.id} was decided, and the log does not contain it`);
      decisions.push({ ...found, certificate: taken.certificate });
    }
    for (const [id, { logged }] of undecided) if (logged.height <= taken.height) undecided.delete(id);
  }

  /** Adds a block, or marks it as the most recently persisted. */
  function takeBlock(found: Found): void {
    undecided.delete(found.logged.id);
    undecided.set(found.logged.id, found);
    raiseHighestKnown(found.logged.height);
  }

  function pendingOf({ logged, path }: Found): PendingBlock {
    const { id, header, body } = logged;
    const block = decodeBlock({ header, body });
    if (block?.id !== id) throw logDamaged(path, `block ${id} is not the one that was logged`);
    return { block, encoded: { header, body } };
  }

  return {
    take(record, path) {
      if (!hasSummary && record.type !== TYPE.summary)
        throw logDamaged(path, 'the oldest segment does not begin with a summary of the earlier ones');
      if (record.type === TYPE.summary) takeSummary(record, path);
      else if (record.type === TYPE.writes) applyWrites(records, read(writes, record, path));
      else if (record.type === TYPE.decision) takeDecision(record, path);
      else if (record.type === TYPE.block) takeBlock({ logged: read(loggedBlock, record, path), path });
      else if (record.type === TYPE.highestKnown) raiseHighestKnown(read(height, record, path));
      else if (record.type === TYPE.relisted) {
        const found = undecided.get(read(hash, record, path));
        if (!found) throw logDamaged(path, `record ${record.sequence} names a block that the log does not contain`);
        takeBlock(found);
      } else throw logDamaged(path, `record ${record.sequence} is of the unknown type ${record.type}`);
    },
    finish: () => ({
      records,
      base,
      decided,
      highestKnown,
      pending: [...undecided.values()].map(pendingOf),
      decisions: decisions.map(found => ({ block: pendingOf(found).block, certificate: found.certificate })),
    }),
  };
}

/**
 * Reads the files of the write-ahead log after a restart: returns the records in order, finds a torn tail, and reports
 * damage.
 */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { formatTooNew, logDamaged, wrongGenesis } from '../../home/disk-faults.ts';
import {
  DURABLE_MARK,
  decodeSegmentHeader,
  type LogRecord,
  readSegment,
  SEGMENT_VERSION,
  type SegmentHeader,
} from './segment.ts';

export interface LogSegment {
  readonly path: string;
  /** Sequence number of its first record. */
  readonly first: number;
}

export interface LogReader {
  /**
   * The segments that contain records. A crash can leave an empty one at the end. It begins with the number of the next
   * record, so the next segment gets the same name and replaces it.
   */
  readonly segments: readonly LogSegment[];
  /** The sequence number of the next record to be written. */
  readonly next: number;
  /** Whether the last record is a mark, which states that all before it are durable. */
  readonly endsWithMark: boolean;
  /**
   * Reads the next segment, oldest first. Returns the offset at which its records end; bytes after it are a torn tail,
   * which the caller has to cut. Throws LOG_DAMAGED, WRONG_GENESIS or FORMAT_TOO_NEW.
   */
  readNext(segment: LogSegment, bytes: Bytes, isLast: boolean): number;
}

/** Decodes and checks the header of a segment. Throws LOG_DAMAGED, WRONG_GENESIS or FORMAT_TOO_NEW. */
export function readSegmentHeader({ path, first }: LogSegment, bytes: Bytes, genesisId: Hash): SegmentHeader {
  const header = decodeSegmentHeader(bytes);
  if (header === null || header.first !== first) throw logDamaged(path, 'its header is not valid');
  if (header.version > SEGMENT_VERSION) throw formatTooNew(path, header.version);
  if (header.genesisId !== genesisId) throw wrongGenesis(path);
  return header;
}

/**
 * Creates a reader that passes each record to `visit`. Payloads are views into the segment's bytes: copy what has to be
 * kept.
 */
export function createLogReader(genesisId: Hash, visit: (record: LogRecord, path: string) => void): LogReader {
  const segments: LogSegment[] = [];
  let next: number | null = null;
  let endsWithMark = false;
  return {
    segments,
    get next() {
      return next ?? 1;
    },
    get endsWithMark() {
      return endsWithMark;
    },
    readNext(segment, bytes, isLast) {
      const { path, first } = segment;
      if (next !== null && first !== next)
        throw logDamaged(path, `the records ${next} to ${first - 1} before it are missing`);
      const header = readSegmentHeader(segment, bytes, genesisId);
      const { records, end, rest } = readSegment(bytes, header);
      if (rest === 'damaged') throw logDamaged(path, 'a record that was durable is incomplete or corrupt', end);
      if (rest === 'torn' && !isLast)
        throw logDamaged(path, 'a record is incomplete or corrupt, and newer segments follow', end);
      for (const record of records) if (record.type !== DURABLE_MARK) visit(record, path);
      if (records.length > 0) segments.push(segment);
      endsWithMark = records.at(-1)?.type === DURABLE_MARK;
      next = first + records.length;
      return end;
    },
  };
}

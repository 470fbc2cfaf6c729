/** Follows LevelDB's manifest, which lists its tables as a series of edits (db/version_edit.cc in its sources). */
import { closeSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { storeDamaged } from '../../../home/disk-faults.ts';
import { Cursor, type Key, readRecords, withoutSuffix } from './encoding.ts';

export interface TableFile {
  readonly name: string;
  readonly level: number;
  readonly bytes: number;
  readonly smallest: Key;
  readonly largest: Key;
}

export interface Manifest {
  /** By name. */
  readonly tables: ReadonlyMap<string, TableFile>;
  /** The number of the oldest log file whose content is not in tables. */
  readonly oldestLog: number;
  /** Reads the edits since the last call. Returns whether there were any. */
  update(): boolean;
}

const TAG = { comparator: 1, log: 2, compactionPointer: 5, removedTable: 6, addedTable: 7 } as const;

export const fileName = (number: number, extension: 'ldb' | 'log'): string =>
  `${String(number).padStart(6, '0')}.${extension}`;

/** LevelDB begins a new manifest each time it is opened. Call {@link Manifest.update} to read it. */
export function followManifest(directory: string): Manifest {
  const name = /^(MANIFEST-\d+)\n$/.exec(readFileSync(join(directory, 'CURRENT'), 'latin1'))?.[1];
  if (name === undefined) throw storeDamaged(directory, 'its file CURRENT names no manifest');
  const path = join(directory, name);
  const tables = new Map<string, TableFile>();
  let oldestLog = 0;
  let offset = 0;

  function apply(edit: Buffer): void {
    for (const fields = new Cursor(edit); fields.offset < edit.length;) {
      const tag = fields.varint();
      // Every field begins with an integer: a length, a level, or its whole value.
      const first = fields.varint();
      if (tag === TAG.comparator) fields.text(first);
      else if (tag === TAG.log) oldestLog = first;
      else if (tag === TAG.compactionPointer) fields.text();
      else if (tag === TAG.removedTable) tables.delete(fileName(fields.varint(), 'ldb'));
      else if (tag === TAG.addedTable) {
        const table = readTable(fields, first);
        tables.set(table.name, table);
      }
    }
  }

  return {
    tables,
    get oldestLog() {
      return oldestLog;
    },
    update() {
      const { size } = statSync(path);
      if (size <= offset) return false;
      const { records, end } = readRecords(readRange(path, offset, size), offset);
      for (const edit of records) apply(edit);
      offset = end;
      return records.length > 0;
    },
  };
}

const readTable = (fields: Cursor, level: number): TableFile => ({
  level,
  name: fileName(fields.varint(), 'ldb'),
  bytes: fields.varint(),
  smallest: withoutSuffix(fields.text()),
  largest: withoutSuffix(fields.text()),
});

function readRange(path: string, from: number, until: number): Buffer {
  const bytes = Buffer.allocUnsafe(until - from);
  const file = openSync(path, 'r');
  try {
    return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, from));
  } finally {
    closeSync(file);
  }
}

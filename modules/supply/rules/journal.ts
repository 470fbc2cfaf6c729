/**
 * Journal of the changes that a record makes to items, lots and containers, so that they can be reverted byte for byte.
 * Reverting is allowed only while no later record has changed the same items or amounts. Their entries name the record
 * that changed them last.
 */

import { entry } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { type Bytes, compareText, equalOptionalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, type Codec, list, option, struct, text } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';

/** The value of a state entry before the record; null: the entry did not exist. */
export interface JournalEntry {
  readonly key: string;
  readonly before: Bytes | null;
}

export interface Journal {
  readonly state: ModuleState;
  /** The entries that differ from their value before the record, sorted by key. */
  entries(): readonly JournalEntry[];
}

const ENTRIES_MAX = 250_000;
/** Bounds the journal of one record, which is a single value in the state: it must fit into a message between nodes. */
const ENTRIES_BYTES_MAX = 4 * 1024 * 1024;
const KEY_BYTES_MAX = 2_048;
const VALUE_BYTES_MAX = 4_096;

/**
 * The key prefixes that are journaled. Event records, histories, links, containments, and the fact that a lot is known
 * are never reverted. Claims, alerts and dispositions name their record, and do not count once it is void. Sums of
 * added amounts and outputs of a transformation are shared by many records, so a declaration subtracts the part of its
 * own event instead.
 */
const JOURNALED = /^supply\/(?:item|balance|toAccept|uncounted|contents|inside|staying|held|transit|lots?|lotOf)\//;

const journalEntry: Codec<JournalEntry> = struct<JournalEntry>({
  key: text(KEY_BYTES_MAX),
  before: option(bytes(VALUE_BYTES_MAX)),
});

export const journalEntries = entry(list(journalEntry, ENTRIES_MAX), (hash: Hash) => `supply/effects/${hash}`);

/** Whether the changes of a record are too large to be kept for reverting it. */
export const isJournalTooLarge = (entries: readonly JournalEntry[]): boolean =>
  entries.reduce((bytes, { key, before }) => bytes + key.length + (before?.length ?? 0), 0) > ENTRIES_BYTES_MAX;

export function createJournal(state: ModuleState): Journal {
  const before = new Map<string, Bytes | null>();
  return {
    state: {
      get: key => state.get(key),
      set(key, value) {
        if (JOURNALED.test(key) && !before.has(key)) before.set(key, state.get(key));
        state.set(key, value);
      },
    },
    entries: () =>
      [...before]
        .filter(([key, value]) => !equalOptionalBytes(value, state.get(key)))
        .map(([key, value]) => ({ key, before: value }))
        .sort((a, b) => compareText(a.key, b.key)),
  };
}

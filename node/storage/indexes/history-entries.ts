/**
 * The entries of the account history (docs/protocol/storage.md, "History of accounts"). The same accounts act in block
 * after block, so an account has one entry for a span of blocks: every entry is a random key, which the database merges
 * several times. An id of a module has one for each block that concerns it. Most occur rarely, and would only end
 * spans early.
 */

import { pathsOf } from '../../../ledger/state/path.ts';
import { ADDRESS_LENGTH, type Address, isAddress } from '../../../ledger/types/address.ts';
import { BLOCK_TRANSACTIONS_MAX, type IdentifiedBlock } from '../../../ledger/types/block.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type DecodeError, decode, encode, list, uint } from '../../../ledger/types/codec.ts';
import type { Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Reader } from '../../../ledger/types/reader.ts';
import type { LedgerEvent, Receipt } from '../../../ledger/types/receipt.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import type { Writer } from '../../../ledger/types/writer.ts';
import { BUCKET, forEachHashKey, heightInKey, newestFirstKey, setHeightInKey } from '../level/database-keys.ts';
import type { LevelBatch } from '../level/level.ts';
import { encodeIntegers } from '../scratch.ts';

/** An account, or an id of a module, which begins with the module's name. */
export type HistoryId = Address | ModuleHistoryId;
type ModuleHistoryId = `${string}/${string}`;

/** Gives the things of a module a history, like that of accounts. The ids are on disk. */
export interface HistoryIndex {
  readonly type: 'history';
  /** The id in whose history the transaction of this event belongs; null for most events. */
  idOf(event: LedgerEvent): ModuleHistoryId | null;
}

/**
 * A span ends before each multiple of this height, or with the block in which it reaches one of the other limits. Those
 * bound the time to write it, its memory, and what a start has to read again. Changing any of them is a new format.
 */
export const SPAN_BLOCKS = 64;
export const SPAN_ACCOUNTS = 4_096;
export const SPAN_POSITIONS = 65_536;
export const SPAN_BYTES = 4 * 1024 * 1024;

/** Returns a height that is above all blocks in the span of the block at `height`. */
export const aboveSpanOf = (height: Height): Height => height - (height % SPAN_BLOCKS) + SPAN_BLOCKS;

/** The transactions of one block that concern an id, in ascending order. */
export interface BlockIndexes {
  readonly height: Height;
  readonly indexes: readonly number[];
}

/**
 * Keys have this many bytes of the hash of an id. A part of an address itself would not do: anyone can make up an
 * address that shares it, pay to that one, and so replace the entries of the other.
 */
const HASH_BYTES = 20;

/** What all keys begin with, with space for the hash. */
const PREFIX: Bytes = new Uint8Array(1 + HASH_BYTES).fill(BUCKET.history, 0, 1);

/** Returns what all keys of an id begin with. */
export const prefixOf = (id: HistoryId): Bytes =>
  Uint8Array.of(BUCKET.history, ...pathsOf([id]).subarray(0, HASH_BYTES));

/**
 * The transactions that concern one id, in ascending order. Each is a number that counts from the start of a first
 * block, as if all blocks were full. Many ids have only one, for which no array is allocated.
 */
type Offsets = number | number[];

const blockOf = (offset: number): number => Math.floor(offset / BLOCK_TRANSACTIONS_MAX);
const indexOf = (offset: number): number => offset % BLOCK_TRANSACTIONS_MAX;
const lastOf = (offsets: Offsets): number => (typeof offsets === 'number' ? offsets : offsets[offsets.length - 1]!);

/** Adds a transaction to those of an id. Returns false if it is among them already. */
function note<K>(found: Map<K, Offsets>, id: K, offset: number): boolean {
  const earlier = found.get(id);
  if (earlier === undefined) found.set(id, offset);
  else if (lastOf(earlier) === offset) return false;
  else if (typeof earlier === 'number') found.set(id, [earlier, offset]);
  else earlier.push(offset);
  return true;
}

/**
 * Writes a list of indexes for each block, the newest first. Each further list follows its distance from the one
 * before.
 */
function writeOffsets(writer: Writer, offsets: readonly number[]): void {
  for (let end = offsets.length; end > 0; ) {
    const block = blockOf(offsets[end - 1]!);
    if (end < offsets.length) writer.varint(blockOf(offsets[end]!) - block);
    let start = end - 1;
    while (start > 0 && blockOf(offsets[start - 1]!) === block) start--;
    writer.varint(end - start);
    for (let i = start; i < end; i++) writer.varint(indexOf(offsets[i]!));
    end = start;
  }
}

const offsetsEncoder = { write: writeOffsets };

const encodeOffsets = (offsets: Offsets): Bytes =>
  typeof offsets === 'number' ? encodeIntegers(1, indexOf(offsets)) : encode(offsetsEncoder, offsets);

const indexes = list(uint(BLOCK_TRANSACTIONS_MAX), BLOCK_TRANSACTIONS_MAX);
const distance = uint(SPAN_BLOCKS);

/** Returns the blocks of an entry, the newest first. */
export function decodeEntry(key: Bytes, value: Bytes): Result<BlockIndexes[], DecodeError> {
  function read(reader: Reader): BlockIndexes[] {
    const blocks = [{ height: heightInKey(key), indexes: indexes.read(reader) }];
    while (reader.remaining > 0)
      blocks.push({ height: blocks.at(-1)!.height - distance.read(reader), indexes: indexes.read(reader) });
    return blocks;
  }
  return decode({ read }, value);
}

/** Puts an entry into a batch, or deletes it. */
type Change = (key: Bytes, offsets: Offsets) => void;

/** Calls `change` with the key of each id, which names the newest block that concerns it. Offsets begin at `first`. */
function forEachEntry(entries: ReadonlyMap<HistoryId, Offsets>, first: Height, change: Change): void {
  if (entries.size === 0) return;
  const all = [...entries.values()];
  // All entries share one key buffer: a batch copies it.
  const key = newestFirstKey(PREFIX, first);
  forEachHashKey(key, HASH_BYTES, pathsOf([...entries.keys()]), i => {
    setHeightInKey(key, first + blockOf(lastOf(all[i]!)));
    change(key, all[i]!);
  });
}

/** Consecutive blocks, and their transactions by the accounts that they concern. */
class Span {
  readonly first: Height;
  readonly #accounts = new Map<Address, Offsets>();
  #positions = 0;
  #bytes = 0;

  constructor(first: Height) {
    this.first = first;
  }

  get isFull(): boolean {
    return this.#accounts.size >= SPAN_ACCOUNTS || this.#positions >= SPAN_POSITIONS || this.#bytes >= SPAN_BYTES;
  }

  /** Adds the next block. */
  add({ header, transactions }: IdentifiedBlock, receipts: readonly Receipt[]): void {
    const accounts = this.#accounts;
    const start = (header.height - this.first) * BLOCK_TRANSACTIONS_MAX;
    for (let index = 0; index < transactions.length; index++) {
      const transaction = transactions[index]!;
      const { sender } = summaryOf(transaction);
      note(accounts, sender, start + index);
      this.#positions++;
      this.#bytes += transaction.size;
      for (const { attributes } of receipts[index]!.events)
        for (const name in attributes) {
          const value = attributes[name]!;
          if (value !== sender && this.#isAccount(value) && note(accounts, value, start + index)) this.#positions++;
        }
    }
  }

  /** Yields the blocks up to the height `last` that concern an account, the newest first. */
  *blocksOf(id: HistoryId, last: Height): Generator<BlockIndexes> {
    const found = this.#accounts.get(id as Address) ?? [];
    const offsets = typeof found === 'number' ? [found] : found;
    const countBelow = (block: number) => lowerBound(offsets.length, at => blockOf(offsets[at]!) < block);
    for (let end = countBelow(last + 1 - this.first); end > 0; ) {
      const block = blockOf(offsets[end - 1]!);
      const start = countBelow(block);
      yield { height: this.first + block, indexes: offsets.slice(start, end).map(indexOf) };
      end = start;
    }
  }

  forEachEntry(change: Change): void {
    forEachEntry(this.#accounts, this.first, change);
  }

  /** Looking an address up takes less time than checking it again. */
  #isAccount(text: string): text is Address {
    return text.length === ADDRESS_LENGTH && (this.#accounts.has(text as Address) || isAddress(text));
  }
}

function moduleIds(histories: readonly HistoryIndex[], receipts: readonly Receipt[]): ReadonlyMap<HistoryId, Offsets> {
  const ids = new Map<HistoryId, Offsets>();
  for (const { idOf } of histories)
    for (let index = 0; index < receipts.length; index++)
      for (const event of receipts[index]!.events) {
        const id = idOf(event);
        if (id !== null) note(ids, id, index);
      }
  return ids;
}

/** Returns the transactions of one block that concern an id. */
export type BlockLookup = (id: HistoryId) => BlockIndexes;

/** Indexes one block in memory. */
export function createBlockLookup(
  histories: readonly HistoryIndex[],
  block: IdentifiedBlock,
  receipts: readonly Receipt[],
): BlockLookup {
  const { height } = block.header;
  const ids = moduleIds(histories, receipts);
  const span = new Span(height);
  span.add(block, receipts);
  return id => span.blocksOf(id, height).next().value ?? { height, indexes: [ids.get(id) ?? []].flat() };
}

export interface HistoryWriter {
  /** The span that has not ended. Its entries are in no batch yet. */
  readonly open: Span;
  /** Takes the next block. Adds the entries of modules' ids to the batch, and those of the span if it ends here. */
  put(batch: LevelBatch, block: IdentifiedBlock, receipts: readonly Receipt[]): void;
}

/** A span must begin at `first`. */
export function createHistoryWriter(histories: readonly HistoryIndex[], first: Height): HistoryWriter {
  let open = new Span(first);
  return {
    get open() {
      return open;
    },
    put(batch, block, receipts) {
      const { height } = block.header;
      const put: Change = (key, offsets) => batch.put(key, encodeOffsets(offsets));
      forEachEntry(moduleIds(histories, receipts), height, put);
      open.add(block, receipts);
      if (height + 1 < aboveSpanOf(height) && !open.isFull) return;
      open.forEachEntry(put);
      open = new Span(height + 1);
    },
  };
}

/** Deletes the entries in which this block is the newest. The blocks below it must be deleted too. */
export function pruneHistory(
  batch: LevelBatch,
  histories: readonly HistoryIndex[],
  block: IdentifiedBlock,
  receipts: readonly Receipt[],
): void {
  const { height } = block.header;
  const remove: Change = key => batch.delete(key);
  forEachEntry(moduleIds(histories, receipts), height, remove);
  const span = new Span(height);
  span.add(block, receipts);
  span.forEachEntry(remove);
}

/**
 * The names by which transactions are found: their ids, and the accounts and things that they concern
 * (docs/protocol/storage.md, "Runs").
 */

import { sha256Each } from '#crypto';
import { ADDRESS_HEAD, ADDRESS_LENGTH, type Address } from '../../../ledger/types/address.ts';
import { BLOCK_TRANSACTIONS_MAX } from '../../../ledger/types/block.ts';
import { type Bytes, dataViewOf, fromHex, utf8 } from '../../../ledger/types/bytes.ts';
import { HASH_LENGTH, type TransactionId } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { approximateOrder } from '../../../ledger/types/support/approximate-order.ts';
import { cachedLeaves, LEAF_BYTES, summaryOf } from '../../../ledger/types/transaction.ts';
import type { StoredBlock, TransactionPosition } from '../block-store.ts';
import { checkAt, ENTRY_BYTES, orderAt, positionAt, setEntry, type Tag } from '../runs/run.ts';

/** An account, or an id of a module, which begins with the module's name. */
export type HistoryId = Address | ModuleHistoryId;
type ModuleHistoryId = `${string}/${string}`;

/** Gives the things of a module a history, like that of accounts. The ids are on disk. */
export interface HistoryIndex {
  readonly type: 'history';
  /** The id in whose history the transaction of this event belongs; null for most events. */
  idOf(event: LedgerEvent): ModuleHistoryId | null;
}

export type IndexedBlock = Pick<StoredBlock, 'block' | 'receipts'>;

/** Counts transactions as if all blocks were full. An index beyond that stands for the end of its block. */
export const numberOf = ({ height, index }: TransactionPosition): number =>
  height * BLOCK_TRANSACTIONS_MAX + Math.min(index, BLOCK_TRANSACTIONS_MAX);

export const positionOf = (number: number): TransactionPosition => ({
  height: Math.floor(number / BLOCK_TRANSACTIONS_MAX),
  index: number % BLOCK_TRANSACTIONS_MAX,
});

/** The last bit of a tag. */
export const OF_ID = 0;
export const OF_HISTORY = 1;

export const kindOf = (check: number): number => check & 1;

const checkOf = (digests: DataView, at: number, kind: number): number =>
  ((digests.getUint32(at + 4) & ~1) | kind) >>> 0;

/**
 * Tags are hashed with a secret of this database. Otherwise anyone could make up an address with the tag of another,
 * pay to it, and so appear in the other's history.
 */
function tagOf(secret: Bytes, name: Bytes, kind: number): Tag {
  const digest = dataViewOf(sha256Each(secret, name, [0, name.length]));
  return { order: digest.getUint32(0), check: checkOf(digest, 0, kind) };
}

export const idTag = (secret: Bytes, id: TransactionId): Tag => tagOf(secret, fromHex(id)!, OF_ID);

export const historyTag = (secret: Bytes, id: HistoryId): Tag => tagOf(secret, utf8(id), OF_HISTORY);

/** Calls `visit` with each id that a transaction concerns, in the order of the block. It may repeat. */
export function forEachConcern(
  histories: readonly HistoryIndex[],
  { block: { transactions }, receipts }: IndexedBlock,
  visit: (id: HistoryId, index: number) => void,
): void {
  for (let index = 0; index < transactions.length; index++) {
    const { sender } = summaryOf(transactions[index]!);
    visit(sender, index);
    for (const event of receipts[index]!.events) {
      const { attributes } = event;
      for (const name in attributes) {
        const value = attributes[name]!;
        // Its checksum is not worth checking: nobody can ask for a text that is no address.
        if (value.length === ADDRESS_LENGTH && value !== sender && value.startsWith(ADDRESS_HEAD))
          visit(value as Address, index);
      }
      for (const { idOf } of histories) {
        const id = idOf(event);
        if (id !== null) visit(id, index);
      }
    }
  }
}

function hashTexts(secret: Bytes, texts: readonly string[]): Bytes {
  const joined = texts.join('');
  const bytes = utf8(joined);
  const isAscii = bytes.length === joined.length;
  const spans = new Array<number>(2 * texts.length);
  for (let i = 0, at = 0; i < texts.length; i++) {
    spans[2 * i] = at;
    at += isAscii ? texts[i]!.length : utf8(texts[i]!).length;
    spans[2 * i + 1] = at;
  }
  return sha256Each(secret, bytes, spans);
}

/** The digests of names, with the position of each. */
interface Names {
  readonly kind: number;
  readonly digests: Bytes;
  readonly positions: readonly number[];
}

function namesOf(secret: Bytes, histories: readonly HistoryIndex[] | null, indexed: IndexedBlock): Names[] {
  const { header, transactions } = indexed.block;
  const start = numberOf({ height: header.height, index: 0 });
  // A leaf begins with the id.
  const spans = Array.from(
    { length: 2 * transactions.length },
    (_, i) => LEAF_BYTES * (i >> 1) + HASH_LENGTH * (i & 1),
  );
  const digests = sha256Each(secret, cachedLeaves(transactions), spans);
  const ids = { kind: OF_ID, digests, positions: transactions.map((_, index) => start + index) };
  if (histories === null) return [ids];
  const texts: string[] = [];
  const positions: number[] = [];
  forEachConcern(histories, indexed, (id, index) => {
    texts.push(id);
    positions.push(start + index);
  });
  return [ids, { kind: OF_HISTORY, digests: hashTexts(secret, texts), positions }];
}

/** Returns the entries of consecutive blocks in the order of a run. Without `histories` there are only those of ids. */
export function entriesOf(
  secret: Bytes,
  histories: readonly HistoryIndex[] | null,
  blocks: readonly IndexedBlock[],
): DataView {
  const all = blocks.flatMap(block => namesOf(secret, histories, block));
  const count = all.reduce((sum, { positions }) => sum + positions.length, 0);
  const unsorted = new DataView(new ArrayBuffer(ENTRY_BYTES * count));
  let end = 0;
  for (const { kind, digests, positions } of all) {
    const view = dataViewOf(digests);
    for (let i = 0; i < positions.length; i++, end += ENTRY_BYTES)
      setEntry(unsorted, end, view.getUint32(HASH_LENGTH * i), checkOf(view, HASH_LENGTH * i, kind), positions[i]!);
  }
  return sortedDistinct(unsorted, count);
}

/** Returns the starts of the entries in the order of a run. */
function orderOf(entries: DataView, count: number): number[] {
  const leading = new Uint16Array(count);
  for (let i = 0; i < count; i++) leading[i] = entries.getUint16(ENTRY_BYTES * i);
  // The built-in sort takes linear time for what is nearly in order.
  return approximateOrder(leading)
    .map(index => ENTRY_BYTES * index)
    .sort((a, b) => orderAt(entries, a) - orderAt(entries, b) || positionAt(entries, a) - positionAt(entries, b));
}

function sortedDistinct(unsorted: DataView, count: number): DataView {
  const sorted = new DataView(new ArrayBuffer(ENTRY_BYTES * count));
  let end = 0;
  for (const at of orderOf(unsorted, count)) {
    setEntry(sorted, end, orderAt(unsorted, at), checkAt(unsorted, at), positionAt(unsorted, at));
    const last = end - ENTRY_BYTES;
    const isRepeat =
      end > 0 &&
      orderAt(sorted, last) === orderAt(sorted, end) &&
      checkAt(sorted, last) === checkAt(sorted, end) &&
      positionAt(sorted, last) === positionAt(sorted, end);
    if (!isRepeat) end += ENTRY_BYTES;
  }
  return new DataView(sorted.buffer, 0, end);
}

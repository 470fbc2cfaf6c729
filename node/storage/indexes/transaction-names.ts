/**
 * The names by which transactions are found: their ids, and the accounts and things that they concern
 * (docs/protocol/storage.md, "Runs").
 */

import { sha256Each } from '#crypto';
import { hashTexts } from '../../../ledger/crypto/hash-texts.ts';
import { ADDRESS_HEAD, ADDRESS_LENGTH, type Address } from '../../../ledger/types/address.ts';
import { type Bytes, fromHex } from '../../../ledger/types/bytes.ts';
import { HASH_LENGTH, type TransactionId } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { cachedLeaves, LEAF_BYTES, summaryOf } from '../../../ledger/types/transaction.ts';
import type { StoredBlock } from '../block-store.ts';
import { KIND, type Names, numberOf, tagOf } from '../runs/names.ts';
import type { Tag } from '../runs/run.ts';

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

export const idTag = (secret: Bytes, id: TransactionId): Tag =>
  tagOf(sha256Each(secret, fromHex(id)!, [0, HASH_LENGTH]), KIND.id);

export const historyTag = (secret: Bytes, id: HistoryId): Tag => tagOf(hashTexts(secret, [id]), KIND.history);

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

/** Without `histories` there are only the ids. */
export function transactionNames(
  secret: Bytes,
  histories: readonly HistoryIndex[] | null,
  indexed: IndexedBlock,
): Names[] {
  const { header, transactions } = indexed.block;
  const start = numberOf({ height: header.height, index: 0 });
  // A leaf begins with the id.
  const spans = Array.from(
    { length: 2 * transactions.length },
    (_, i) => LEAF_BYTES * (i >> 1) + HASH_LENGTH * (i & 1),
  );
  const digests = sha256Each(secret, cachedLeaves(transactions), spans);
  const ids = { kind: KIND.id, digests, positions: transactions.map((_, index) => start + index) };
  if (histories === null) return [ids];
  const texts: string[] = [];
  const positions: number[] = [];
  forEachConcern(histories, indexed, (id, index) => {
    texts.push(id);
    positions.push(start + index);
  });
  return [ids, { kind: KIND.history, digests: hashTexts(secret, texts), positions }];
}

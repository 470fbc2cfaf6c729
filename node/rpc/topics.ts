/** The topics of subscriptions: which items a final block has for each topic, and which of them match a filter. */
import * as v from 'valibot';
import type { Topics } from '../../client/api.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import type { ConcernsFilter } from './concerns-filter.ts';
import type { JsonOf } from './method.ts';
import type { ChainReader } from './ports.ts';
import { formatTimestamp, presentHeader } from './presentation.ts';
import { addressText, countNumber, hashText, headerObject, heightNumber, timeText } from './schemas.ts';

export const filterObject = v.strictObject({
  /** The sender of the transaction. */
  sender: v.optional(addressText),
  /**
   * Something that an event names, such as an account, a token, a member, an item or a place. For transactions, the
   * sender matches too.
   */
  concerns: v.optional(v.string()),
  /** The beginning of something that an event names, such as a key. */
  prefix: v.optional(v.string()),
  /** The kind of the event, or of one of the transaction's operations. */
  kind: v.optional(v.string()),
  succeeded: v.optional(v.boolean()),
});
export type Filter = v.InferOutput<typeof filterObject>;

const place = { height: heightNumber, index: countNumber };

export const itemObjects: { readonly [T in keyof Topics]: v.GenericSchema<unknown, JsonOf<Topics[T]>> } = {
  blocks: v.object({ id: hashText, header: headerObject }),
  transactions: v.object({
    id: hashText,
    /** Position in the block. */
    ...place,
    time: timeText,
    sender: addressText,
    /** The kind of each operation. */
    operations: v.array(v.string()),
    succeeded: v.boolean(),
    /** Why the transaction was refused; empty on success. */
    code: v.string(),
  }),
  events: v.object({
    /** `index` counts all events of the block. */
    ...place,
    time: timeText,
    transaction: hashText,
    kind: v.string(),
    attributes: v.record(v.string(), v.string()),
  }),
};
export type TopicName = keyof typeof itemObjects;
type ItemOf<T extends TopicName> = v.InferOutput<(typeof itemObjects)[T]>;

export interface Item<R = unknown> {
  /** Index in its block. Together with the height it is the position that a cursor names. */
  readonly index: number;
  readonly result: R;
}

/** The items of a topic in one block. */
export interface BlockItems<R = unknown> {
  /** Number of transactions that were read for them. */
  readonly transactionsRead: number;
  /** Yields undefined where the caller can let other work run before it continues. */
  readonly items: Iterable<Item<R> | undefined>;
}

export interface Topic<R = unknown> {
  /** The conditions that a filter can have. */
  readonly filter: readonly (keyof Filter)[];
  /**
   * Reads the items of a final block, from `index` on, that match the filter. The block must be stored on this node.
   * `concernFilter` is the matcher of `filter.concerns`.
   */
  read(
    chain: ChainReader,
    height: Height,
    index: number,
    filter: Filter,
    concernFilter: ConcernsFilter | null,
  ): BlockItems<R>;
}

const blocks: Topic<ItemOf<'blocks'>> = {
  filter: [],
  read(chain, height, index) {
    const { id, header } = chain.header(height)!;
    return { transactionsRead: 0, items: index > 0 ? [] : [{ index, result: { id, header: presentHeader(header) } }] };
  },
};

const transactions: Topic<ItemOf<'transactions'>> = {
  filter: ['sender', 'concerns', 'kind', 'succeeded'],
  read(chain, height, from, filter, concernFilter) {
    const { header, transactions } = chain.block(height)!.block;
    const receipts = chain.receipts(height) ?? [];

    function matches(transaction: IdentifiedTransaction, receipt: Receipt): boolean {
      const summary = summaryOf(transaction);
      const { succeeded, events } = receipt;
      const { sender, concerns, kind } = filter;
      if (filter.succeeded !== undefined && filter.succeeded !== succeeded) return false;
      if (sender !== undefined && sender !== summary.sender) return false;
      if (kind !== undefined && !summary.operations.some(each => each.kind === kind)) return false;
      return concernFilter === null || concerns === summary.sender || events.some(concernFilter(transaction, receipt));
    }

    function* items() {
      for (let index = from; index < receipts.length; index++) {
        const [transaction, receipt] = [transactions[index]!, receipts[index]!];
        yield undefined;
        if (!matches(transaction, receipt)) continue;
        const { sender, operations } = summaryOf(transaction);
        const { succeeded, code } = receipt;
        const kinds = operations.map(each => each.kind);
        const place = { height, index, time: formatTimestamp(header.time) };
        yield { index, result: { id: transaction.id, ...place, sender, operations: kinds, succeeded, code } };
      }
    }

    return { transactionsRead: transactions.length, items: items() };
  },
};

const events: Topic<ItemOf<'events'>> = {
  filter: ['concerns', 'prefix', 'kind'],
  read(chain, height, from, { prefix, kind }, concernFilter) {
    const time = formatTimestamp(chain.header(height)!.header.time);
    const receipts = chain.receipts(height) ?? [];
    const transactions = concernFilter === null ? [] : chain.block(height)!.block.transactions;

    function* items() {
      let index = -1;
      for (const [i, receipt] of receipts.entries()) {
        const { transaction, events } = receipt;
        if (index + events.length < from) {
          index += events.length;
          continue;
        }
        yield undefined;
        const matchesConcern = concernFilter?.(transactions[i]!, receipt);
        for (const event of events) {
          if (++index < from) continue;
          if (kind !== undefined && kind !== event.kind) continue;
          if (matchesConcern?.(event) === false) continue;
          if (prefix !== undefined && !Object.values(event.attributes).some(each => each.startsWith(prefix))) continue;
          yield { index, result: { height, index, time, transaction, ...event } };
        }
      }
    }

    return { transactionsRead: receipts.length, items: items() };
  },
};

export const TOPICS: Readonly<Record<TopicName, Topic>> = { blocks, transactions, events };

/** The topics of subscriptions: which items a final block has for each topic, and which of them match a filter. */

import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { OutcomeOf } from '../../../client/transactions/outcome.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type IdentifiedTransaction, summaryOf } from '../../../ledger/types/transaction.ts';
import {
  addressText,
  countNumber,
  eventObject,
  extended,
  hashText,
  headerObject,
  heightNumber,
  named,
  note,
  reasonText,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../server/schemas.ts';
import type { ChainReader } from '../ports.ts';
import { presentHeader } from '../presentation.ts';
import type { ConcernsFilter } from './concerns-filter.ts';
import { transactionsWithText } from './event-texts.ts';

/** Each of them is searched for in every block. */
const PREFIXES_MAX = 4;

const prefixList = v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(PREFIXES_MAX));

export const filterObject = named(
  'Filter',
  'Selects the items of a subscription. An item must match every condition that is given. A condition that the ' +
    'topic does not have is refused.',
  v.strictObject({
    sender: v.optional(note('The account that sent the transaction.', addressText)),
    concerns: v.optional(
      note(
        'Something that an event names, such as an account, a token or a member. The sender of a transaction ' +
          'matches too. A public key can be written as in events or as in other results.',
        v.string(),
      ),
    ),
    prefix: v.optional(
      note(
        'The beginning of something that an event names, such as `org0/` for the keys below it; or any of up to ' +
          'four beginnings.',
        v.union([v.string(), prefixList]),
      ),
    ),
    kind: v.optional(
      note('The kind of the event, or of one of the transaction’s operations. Unknown kinds are refused.', v.string()),
    ),
    succeeded: v.optional(note('True: transactions that took effect. False: refused ones.', v.boolean())),
  }),
);
export type Filter = v.InferOutput<typeof filterObject>;

const blockItem = v.object({ id: hashText, header: headerObject });

const transactionItem = v.object({
  id: transactionIdText,
  height: heightNumber,
  index: countNumber,
  time: note('The time of the block.', timeText),
  sender: addressText,
  operations: note('The kind of each operation, in order.', v.array(v.string())),
  succeeded: v.boolean(),
  code: note('Why the transaction was refused; empty on success.', v.string()),
  reason: reasonText,
});

const eventItem = extended(eventObject, {
  height: heightNumber,
  index: note('Its index among all events of the block.', countNumber),
  time: timeText,
  transaction: transactionIdText,
});

export interface Item<R = unknown> {
  /** Index in its block. Together with the height it is the position that a cursor names. */
  readonly index: number;
  readonly result: R;
}

export interface Topic<S extends v.GenericSchema = v.GenericSchema> {
  readonly name: string;
  readonly summary: string;
  /** The schema of its items. */
  readonly item: S;
  /** The conditions that a filter can have. */
  readonly filter: readonly (keyof Filter)[];
  /**
   * Yields the items of a final block, from `index` on, that match the filter. The block must stay stored on this node.
   * `concernFilter` is that of `filter.concerns`, or else of `filter.sender`. Also yields undefined for each header or
   * transaction that it reads: the caller can count them, and let other work run before it continues.
   */
  read(
    chain: ChainReader,
    height: Height,
    index: number,
    filter: Filter,
    concernFilter: ConcernsFilter | null,
  ): Iterable<Item<ValueOf<S>> | undefined>;
}

const blocks: Topic<typeof blockItem> = {
  name: 'blocks',
  summary: 'The header of each block. Every node has all of them.',
  item: blockItem,
  filter: [],
  *read(chain, height, index) {
    yield undefined;
    const { id, header } = chain.header(height)!;
    if (index === 0) yield { index, result: { id, header: presentHeader(header) } };
  },
};

const transactionsOf = (chain: ChainReader, height: Height) => chain.block(height)!.block.transactions;

const transactions: Topic<typeof transactionItem> = {
  name: 'transactions',
  summary: 'Each recorded transaction, whether it succeeded or not.',
  item: transactionItem,
  filter: ['sender', 'concerns', 'kind', 'succeeded'],
  *read(chain, height, from, filter, concernFilter) {
    const receipts = chain.receipts(height) ?? [];
    const matches = concernFilter && (yield* concernFilter(receipts, () => transactionsOf(chain, height)));
    const candidates =
      matches?.indexes ??
      (yield* transactionsByKindOrOutcome(receipts, () => transactionsOf(chain, height), filter, chain.outcomeOf));
    if (candidates?.size === 0) return;
    const transactions = matches?.transactions ?? transactionsOf(chain, height);
    const time = formatTimestamp(chain.header(height)!.header.time);
    for (let index = 0; index < receipts.length; index++) {
      if (candidates?.has(index) === false) continue;
      yield undefined;
      if (index < from) continue;
      const transaction = transactions[index]!;
      const summary = summaryOf(transaction);
      const { sender } = summary;
      const { succeeded, code, reason } = chain.outcomeOf(receipts[index]!);
      if (filter.succeeded !== undefined && filter.succeeded !== succeeded) continue;
      if (filter.sender !== undefined && filter.sender !== sender) continue;
      const operations = summary.operations.map(operation => operation.kind);
      if (filter.kind !== undefined && !operations.includes(filter.kind)) continue;
      const result = { id: transaction.id, height, index, time, sender, operations, succeeded, code };
      yield { index, result: reason === undefined ? result : { ...result, reason } };
    }
  },
};

const events: Topic<typeof eventItem> = {
  name: 'events',
  summary: 'Each event of a receipt.',
  item: eventItem,
  filter: ['concerns', 'prefix', 'kind'],
  *read(chain, height, from, { prefix, kind }, concernFilter) {
    const receipts = chain.receipts(height) ?? [];
    const matches = concernFilter && (yield* concernFilter(receipts, () => transactionsOf(chain, height)));
    if (matches?.events.size === 0) return;
    const prefixes = [prefix ?? kind ?? []].flat();
    const candidates =
      matches?.indexes ?? (prefixes.length === 0 ? null : yield* transactionsWithText(receipts, prefixes));
    if (candidates?.size === 0) return;
    const hasPrefix = (text: string) => prefixes.some(prefix => text.startsWith(prefix));
    const time = formatTimestamp(chain.header(height)!.header.time);
    for (let at = 0, first = 0; at < receipts.length; first += receipts[at++]!.events.length) {
      if (candidates?.has(at) === false) continue;
      yield undefined;
      const { transaction, events } = receipts[at]!;
      for (const [offset, event] of events.entries()) {
        const index = first + offset;
        if (index < from || matches?.events.has(event) === false) continue;
        if (kind !== undefined && kind !== event.kind) continue;
        if (prefix !== undefined && !Object.values(event.attributes).some(hasPrefix)) continue;
        yield { index, result: { height, index, time, transaction, ...event } };
      }
    }
  },
};

/** The topics that every node has. Modules add theirs. */
export const TOPICS = { blocks, transactions, events };

/** Sets of indexes of transactions. */
interface TransactionKinds {
  /** By the kinds of their operations. */
  readonly byKind: Map<string, Set<number>>;
  readonly refused: Set<number>;
  /** How many transactions have been read. */
  read: number;
}

/** By the receipts of their block. An index lasts while the store or a subscription has these in memory. */
const indexes = new WeakMap<readonly Receipt[], TransactionKinds>();

/**
 * Narrows down a block for the filters `kind` and `succeeded`, with an index that subscribers share. Returns the
 * indexes of all transactions that match, and perhaps of others; null if the filter rules out few or none.
 * Yields after each transaction that no subscription has read yet.
 */
function* transactionsByKindOrOutcome(
  receipts: readonly Receipt[],
  readTransactions: () => readonly IdentifiedTransaction[],
  { kind, succeeded }: { readonly kind?: string | undefined; readonly succeeded?: boolean | undefined },
  outcomeOf: OutcomeOf,
): Coroutine<ReadonlySet<number> | null> {
  if (kind === undefined && succeeded !== false) return null;
  const index = indexes.getOrInsertComputed(receipts, () => ({ byKind: new Map(), refused: new Set(), read: 0 }));
  const { byKind, refused } = index;
  const transactions = index.read < receipts.length ? readTransactions() : [];
  // Several subscriptions may be here at the same time: they share the work.
  while (index.read < receipts.length) {
    const at = index.read;
    for (const each of summaryOf(transactions[at]!).operations)
      byKind.set(each.kind, (byKind.get(each.kind) ?? new Set<number>()).add(at));
    if (!outcomeOf(receipts[at]!).succeeded) refused.add(at);
    index.read++;
    yield;
  }
  return succeeded === false ? refused : (byKind.get(kind!) ?? new Set());
}

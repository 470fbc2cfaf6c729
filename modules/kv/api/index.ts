import * as v from 'valibot';
import { eventIdempotencyName, isCoveredByIdempotencyName } from '../../../ledger/system/kv/idempotency.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { type LazyList, type ModuleApi, type Topic, transactionsWithText } from '../../../node/module.ts';
import { extended } from '../../../server/schemas.ts';
import { changesOf, isKeyChange } from '../client/changes.ts';
import { changeObject, kvHistoryId, kvMethods, presentChange } from './methods.ts';

const keyItem = extended(changeObject, { key: v.string() });

export const keysTopic: Topic<typeof keyItem> = {
  name: 'keys',
  summary:
    'Each write or deletion of a key, but not its expiry. `prefix` is that of the key. `index` is that of the ' +
    'event, so the cursors are those of `events`.',
  item: keyItem,
  filter: ['prefix'],
  *read(chain, height, from, { prefix }) {
    const receipts = chain.receipts(height) ?? [];
    const prefixes = [prefix ?? ''].flat();
    // Every text begins with the empty prefix, so look for the kinds of the events instead.
    const candidates = yield* transactionsWithText(receipts, prefixes.includes('') ? ['kv.'] : prefixes);
    if (candidates.size === 0) return;
    const { time } = chain.header(height)!.header;
    let transactions: LazyList<IdentifiedTransaction> | undefined;
    for (let at = 0, first = 0; at < receipts.length; first += receipts[at++]!.events.length) {
      if (!candidates.has(at)) continue;
      yield undefined;
      const events = receipts[at]!.events.map((event, offset) => ({ ...event, index: first + offset }));
      const isWanted = ({ kind, attributes, index }: (typeof events)[number]) =>
        index >= from && isKeyChange(kind) && prefixes.some(prefix => attributes.key!.startsWith(prefix));
      if (!events.some(isWanted)) continue;
      transactions ??= chain.lazyTransactions(height)!;
      const transaction = transactions.at(at)!;
      for (const [operation, event] of changesOf(transaction.body.operations, events)) {
        if (!isWanted(event)) continue;
        const change = presentChange({ transaction, height, index: event.index, time }, operation, event);
        yield { index: event.index, result: { key: event.attributes.key!, ...change } };
      }
    }
  },
};

export const kvApi: ModuleApi = {
  name: 'kv',
  methods: kvMethods,
  topics: [keysTopic],
  indexes: [
    { type: 'history', idOf: ({ kind, attributes }) => (isKeyChange(kind) ? kvHistoryId(attributes.key!) : null) },
  ],
  purpose: { isStatedBy: event => eventIdempotencyName(event) !== null, appliesTo: isCoveredByIdempotencyName },
};

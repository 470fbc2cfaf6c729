import { PLACE, type Table, table } from '../../client/module-tables.ts';

const blocks = table({
  name: 'blocks',
  version: 1,
  text: 'Every final block, from block 0 on.',
  columns: {
    height: ['integer', ''],
    id: ['text', 'Its hash.'],
    time: ['time', ''],
    proposer: ['text', 'The key of the validator.'],
    state_root: ['text', 'The hash of the state after it.'],
    transaction_count: ['integer', ''],
  },
  key: ['height'],
  onBlock(rows, { id, header: { height, time, proposer, stateRoot }, transactions }) {
    rows.insert({ height, id, time, proposer, state_root: stateRoot, transaction_count: transactions.length });
  },
});

const transactions = table({
  name: 'transactions',
  version: 2,
  text: 'Every final transaction. A failed one has had no effect. Only a failed Ethereum transaction has a row in `events`.',
  columns: {
    ...PLACE,
    id: ['text', 'For `quorate tx proof`.'],
    time: ['time', 'Of the block.'],
    sender: ['text', 'An address.'],
    succeeded: ['boolean', ''],
    refusal: ['text', 'Its code, such as `INSUFFICIENT_BALANCE`.', 'or null'],
    concerns: ['text', 'What the refusal is about.', 'or null'],
    operations: ['json', 'A list of `kind` and `payload`, as in the API.'],
    reason: ['text', 'What a contract gave as the reason of the failure, if that is text.', 'or null'],
  },
  key: ['height', 'transaction_index'],
  indexed: ['id'],
  onTransaction(rows, { height, time, index, transaction: { id, sender, operations }, receipt }) {
    const { succeeded, reason = null, ...failure } = receipt;
    const [refusal, concerns] = succeeded ? [null, null] : [failure.code, failure.concerns];
    rows.insert({
      height,
      transaction_index: index,
      id,
      time,
      sender,
      succeeded,
      refusal,
      concerns,
      operations,
      reason,
    });
  },
});

const events = table({
  name: 'events',
  version: 1,
  text: 'Every event in a receipt, also of modules without tables of their own.',
  columns: {
    ...PLACE,
    event_index: ['integer', 'Its place in the receipt, from 0.'],
    kind: ['text', 'Such as `deals.decided`.'],
    attributes: ['json', 'An object of texts, as in [the reference of its module](modules/).'],
  },
  key: ['height', 'transaction_index', 'event_index'],
  onTransaction(rows, { height, index, receipt }) {
    for (const [at, { kind, attributes }] of receipt.events.entries())
      rows.insert({ height, transaction_index: index, event_index: at, kind, attributes });
  },
});

export const ledgerTables: readonly Table[] = [blocks, transactions, events];

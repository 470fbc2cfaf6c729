import { PLACE, type Table, table } from '../../client/module-tables.ts';
import { runIn } from './rules/events.ts';

const logs = table({
  name: 'evm_logs',
  version: 1,
  text: 'The logs of contracts. Addresses, hashes and data are hex in lower case, with `0x`.',
  columns: {
    ...PLACE,
    log_index: ['integer', 'Its place in the transaction, from 0.'],
    time: ['time', 'Of the block.'],
    ethereum_hash: ['text', 'Of the transaction, as Ethereum’s tools know it.'],
    address: ['text', 'Of the contract.'],
    topic0: ['text', 'Usually the hash of the event’s signature.', 'or null'],
    topic1: ['text', '', 'or null'],
    topic2: ['text', '', 'or null'],
    topic3: ['text', '', 'or null'],
    data: ['text', ''],
  },
  key: ['height', 'transaction_index', 'log_index'],
  indexed: ['address'],
  onTransaction(rows, { height, time, index, receipt }) {
    const run = runIn(receipt.events);
    if (run === null) return;
    const place = { height, transaction_index: index, time, ethereum_hash: run.hash };
    for (const [at, { address, topics, data }] of run.logs.entries()) {
      const [topic0 = null, topic1 = null, topic2 = null, topic3 = null] = topics;
      rows.insert({ ...place, log_index: at, address, topic0, topic1, topic2, topic3, data });
    }
  },
});

export const evmTables: readonly Table[] = [logs];

/** How recent the answers of Ethereum's methods have to be, and how its errors read. */
import type { MethodFamily, NamedParams, Subject } from '../../../client/module.ts';

const TIMELESS =
  /^(net_|web3_|txpool_|eth_(send|chainId|accounts|gasPrice|maxPriorityFeePerGas|uninstallFilter|unsubscribe))/;

/** `eth_syncing` is among them because only its `false` says that the node is up to date. */
const LOOKUPS = /^(eth_(get(Raw)?TransactionByHash|getTransactionReceipt|syncing)|debug_traceTransaction)$/;

const fieldsOf = (value: unknown): NamedParams => Object(value);

/** A block is named by its number, its hash or a tag, also inside an object (EIP-1898). */
function blockSubject(given: unknown): Subject {
  const block = fieldsOf(given).blockHash ?? fieldsOf(given).blockNumber ?? given;
  if (typeof block !== 'string') return 'present';
  if (/^0x[\da-f]{64}$/i.test(block)) return 'record';
  if (block === 'earliest') return 0;
  return block.startsWith('0x') ? Number(block) : 'present';
}

export const ethereumMethods: MethodFamily = {
  names: /^(eth|net|web3|txpool|debug)_/,
  subjectOf(method, { block, filter }) {
    if (TIMELESS.test(method)) return 'nothing';
    if (LOOKUPS.test(method)) return 'record';
    return blockSubject(method === 'eth_getLogs' ? (fieldsOf(filter).blockHash ?? fieldsOf(filter).toBlock) : block);
  },
  isPending: answer => answer === '0x' || fieldsOf(answer).blockNumber === null,
  errorDataOf: ({ code, data }) =>
    code === 3 && typeof data === 'string' ? { code: 'EXECUTION_REVERTED', output: data } : null,
};

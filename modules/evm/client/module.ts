import type {
  Failure,
  MethodFamily,
  ModuleClient,
  NamedParams,
  RecordedOutcome,
  Subject,
} from '../../../client/module.ts';
import { revertReasonOf } from '../queries/runs.ts';
import { bytesOf } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';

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

/** How recent the answers of Ethereum's methods have to be, and how its errors read. */
const ethereumMethods: MethodFamily = {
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

/** `Panic(uint256)`, with which Solidity's own checks revert. */
const PANIC = /^0x4e487b710{62}([\da-f]{2})$/;

/** Custom errors need the contract's ABI, so they stay in hex. */
function reverted(output: string): Failure {
  const panic = PANIC.exec(output)?.[1];
  const reason = panic === undefined ? revertReasonOf(bytesOf(output as Hex)) : `Panic(0x${panic})`;
  return { code: 'REVERTED', concerns: output, ...(reason && { reason }) };
}

/** The ledger records a failed Ethereum transaction as a success, so that its nonce is used. */
export function failureIn({ code, concerns, events: [first] }: RecordedOutcome): Failure | null {
  if (code === 'REVERTED') return reverted(concerns);
  if (code === 'HALTED' && concerns !== '') return { code, concerns, reason: concerns };
  if (first?.kind !== 'evm.executed') return null;
  const { outcome, output = '0x' } = first.attributes;
  if (outcome === 'success') return null;
  if (outcome === 'reverted') return reverted(output);
  const reason = revertReasonOf(bytesOf(output as Hex));
  return { code: outcome === 'halted' ? 'HALTED' : 'TOO_MUCH_WORK', concerns: reason ?? '', ...(reason && { reason }) };
}

export const evmClient: ModuleClient = { methodFamily: ethereumMethods, failureIn };

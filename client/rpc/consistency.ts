/** How recent an answer has to be. Nodes and clients judge by the same rules. */
import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';

export const CONSISTENCIES = ['local', 'current', 'linearizable'] as const;

/**
 * `local`: what the node has, however old. `current`, the default: refused by a node that knows that it is behind or
 * cut off. `linearizable`: all that was final anywhere when the call began.
 */
export type Consistency = (typeof CONSISTENCIES)[number];

/** Whether a method has the parameter `consistency`. The others write, wait, describe one node, or have rules of their own. */
export const readsLedger = (method: string): boolean =>
  !/^(node_|mempool_|private_|eth_|net_|web3_|rpc\.|tx_submit)|_wait|subscribe$/.test(method);

/**
 * What a call asks about: the `present`; the ledger up to a height; a `record`, which never changes once it exists; or
 * `nothing` that later blocks would make untrue.
 */
export type Subject = 'present' | Height | 'record' | 'nothing';

type NamedParams = Readonly<Record<string, unknown>>;

/** Methods that write, wait, or describe one node. Any other is about the present, unless its parameters say more. */
const TIMELESS = new RegExp(
  '^(node_|mempool_|private_|net_|web3_|rpc\\.|tx_submit|chain_getStatus)|_wait|unsubscribe$|' +
    '^eth_(send|chainId|accounts|gasPrice|maxPriorityFeePerGas|uninstallFilter)',
);

/** `eth_syncing` is among them because only its `false` says that the node is up to date. */
const LOOKUPS = /^(tx_get|tx_getProof|eth_getTransactionByHash|eth_getTransactionReceipt|eth_syncing)$/;

const HASH = /^(0x)?[\da-f]{64}$/i;

export function subjectOf(method: string, params: NamedParams): Subject {
  if (TIMELESS.test(method)) return 'nothing';
  if (LOOKUPS.test(method)) return 'record';
  switch (method) {
    case 'subscribe':
      return params.from == null ? 'present' : 'nothing';
    case 'chain_getBlock':
      return params.height != null && params.timeoutMs ? 'nothing' : blockSubject(params.height ?? params.id);
    case 'chain_getBlocks':
    case 'chain_getNonEmptyBlocks':
      return blockSubject(params.to);
    case 'eth_getLogs':
      return blockSubject(fieldsOf(params.filter).blockHash ?? fieldsOf(params.filter).toBlock);
    default:
      return blockSubject(params.height ?? params.block);
  }
}

const fieldsOf = (value: unknown): NamedParams => Object(value);

/** A block is named by its height or its id, or in one of the ways of Ethereum (EIP-1898). */
function blockSubject(given: unknown): Subject {
  const block = fieldsOf(given).blockHash ?? fieldsOf(given).blockNumber ?? given;
  if (typeof block === 'number') return block;
  if (typeof block !== 'string') return 'present';
  if (HASH.test(block)) return 'record';
  if (block === 'earliest') return 0;
  return block.startsWith('0x') ? Number(block) : 'present';
}

/** Whether an answer from the blocks up to `finalHeight` is true whichever blocks have followed. */
export function staysTrue(subject: Subject, finalHeight: Height, answer: Result<unknown, Fault>): boolean {
  if (subject !== 'record') return subject === 'nothing' || (subject !== 'present' && subject <= finalHeight);
  if (!answer.ok || !answer.value) return false;
  const { status, blockNumber } = fieldsOf(answer.value);
  return status !== 'pending' && status !== 'included' && blockNumber !== null;
}

/** How recent an answer has to be. Nodes and clients judge by the same rules. */

import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { MethodFamily, ModuleClients, NamedParams, Subject } from '../module.ts';

export const CONSISTENCIES = ['local', 'current', 'linearizable'] as const;

/**
 * `local`: what the node has, however old. `current`, the default: refused by a node that knows that it is behind or
 * cut off. `linearizable`: all that was final anywhere when the call began.
 */
export type Consistency = (typeof CONSISTENCIES)[number];

export const familyOf = (method: string, modules: ModuleClients): MethodFamily | undefined =>
  modules.find(({ methodFamily }) => methodFamily?.names.test(method))?.methodFamily;

/** Methods that write, wait, or describe one node. */
const TIMELESS = /^(node_|mempool_|rpc\.|tx_submit)|_wait|^unsubscribe$/;

/** Whether a method has the parameter `consistency`. */
export const readsLedger = (method: string, family: MethodFamily | undefined): boolean =>
  !TIMELESS.test(method) && method !== 'subscribe' && family === undefined;

export function subjectOf(method: string, params: NamedParams, family: MethodFamily | undefined): Subject {
  if (TIMELESS.test(method)) return 'nothing';
  switch (method) {
    case 'chain_getStatus':
      return 'nothing';
    case 'tx_get':
    case 'tx_getProof':
      return 'record';
    case 'subscribe':
      return params.from == null ? 'present' : 'nothing';
    case 'chain_getBlock':
      return params.height != null && params.timeoutMs ? 'nothing' : blockSubject(params.height ?? params.id);
    case 'chain_getBlocks':
    case 'chain_getNonEmptyBlocks':
      return blockSubject(params.to);
    default:
      return family?.subjectOf(method, params) ?? blockSubject(params.height ?? params.block);
  }
}

/** A block is named by its height or its id. */
function blockSubject(block: unknown): Subject {
  if (typeof block === 'number') return block;
  return typeof block === 'string' && /^[\da-f]{64}$/i.test(block) ? 'record' : 'present';
}

/** Whether an answer from the blocks up to `finalHeight` is true whichever blocks have followed. */
export function staysTrue(
  subject: Subject,
  finalHeight: Height,
  answer: Result<unknown, Fault>,
  family: MethodFamily | undefined,
): boolean {
  if (subject !== 'record') return subject === 'nothing' || (subject !== 'present' && subject <= finalHeight);
  if (!answer.ok || !answer.value) return false;
  const record: NamedParams = Object(answer.value);
  if (record.status === 'pending' || record.status === 'included') return false;
  return !family?.isPending?.(answer.value);
}

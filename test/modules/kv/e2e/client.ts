/**
 * A client of the key-value store that records its calls and their results, for a linearizability check. It makes one
 * call at a time. After a timeout it continues with the next call; the outcome of the earlier one is looked up at the
 * end of the test.
 */

import type { FinalReceipt } from '../../../../client/api.ts';
import type { Consistency } from '../../../../client/rpc/consistency.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { submitUntilFinal } from '../../../../client/transactions/submit.ts';
import { createTransactionBody, signTransaction, VALID_MS } from '../../../../client/transactions/transaction.ts';
import { fromBase64 } from '../../../../ledger/module/json.ts';
import { fromUtf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { type KvInput, type KvOperation, readResult, receiptResult } from '../../../linearizability/kv-model.ts';
import { encodeOperation } from '../../../linearizability/kv-operations.ts';
import type { Sender } from '../../../support/funded-network.ts';

/** Times (`at`, `end`) are from {@link monotonicMs}. `id` is the transaction id, or a unique name for a read. */
export type HistoryEvent =
  | {
      readonly type: 'call';
      readonly id: string;
      readonly process: number;
      readonly input: KvInput;
      readonly at: number;
    }
  | { readonly type: 'end'; readonly id: string; readonly at: number; readonly height: number; readonly result: string }
  /**
   * A local read, which one node answers from its own state. `node` names the process: a restarted node has a new name.
   */
  | ({
      readonly type: 'local';
      readonly node: string;
      readonly key: string;
      readonly at: number;
      readonly end: number;
    } & Observation)
  /** A process asks to be suspended. It does nothing until it receives a message. */
  | { readonly type: 'suspend'; readonly process: number };

export interface Observation {
  /** The block after which the node read the state. */
  readonly height: number;
  /** In the format of `readResult`. */
  readonly result: string;
}

export interface KvClient {
  readonly process: number;
  readonly chainId: ChainId;
  readonly sender: Sender;
  readonly rpc: Rpc;
  /** How long to wait until a transaction is final. */
  readonly timeoutMs: number;
  /** Records an event. Resolves when the event can no longer be lost if this process is killed. */
  record(event: HistoryEvent): Promise<void> | void;
}

/** A clock that all processes of a machine share, in ms. */
export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

/**
 * Submits a transaction and records `kvOperations` as its input. Pass `operations` if the transaction contains other
 * operations than these. Returns null if the outcome is not known in time.
 */
export async function transact(
  client: KvClient,
  kvOperations: readonly KvOperation[],
  operations: readonly Operation[] = kvOperations.map(encodeOperation),
): Promise<FinalReceipt | null> {
  const { process, chainId, sender, rpc, timeoutMs } = client;
  const body = createTransactionBody({
    chainId,
    sender: sender.address,
    validUntil: Date.now() + VALID_MS,
    operations,
  });
  const transaction = signTransaction(body, [sender.key]);
  const { id } = transaction;
  await client.record({
    type: 'call',
    id,
    process,
    input: { type: 'transaction', operations: kvOperations },
    at: monotonicMs(),
  });
  const final = await submitUntilFinal(rpc, transaction, { timeoutMs });
  if (!final.ok) return null;
  await client.record({
    type: 'end',
    id,
    at: monotonicMs(),
    height: final.value.height,
    result: receiptResult(final.value),
  });
  return final.value;
}

/** Reads a key from one node. Returns null if the node does not respond. */
export async function readKey(
  rpc: Rpc,
  key: string,
  consistency: Consistency,
): Promise<(Observation & { readonly changed: number }) | null> {
  const response = await rpc.call('kv_get', { key, consistency });
  if (!response.ok) {
    const { code, data } = response.error;
    return code === 'NOT_FOUND' ? { height: data!.height as number, result: readResult(null), changed: 0 } : null;
  }
  const { value, createRevision: created, revision: changed, until, height: after } = response.value;
  const stored = {
    value: fromUtf8(fromBase64(value)!)!,
    created,
    changed,
    until: until === null ? null : Date.parse(until),
  };
  return { height: after, result: readResult(stored), changed };
}

/** Reads a key, and records that as linearizable. Returns the revision of the last change, or null without an answer. */
export async function readLinearizable(
  client: Pick<KvClient, 'process' | 'rpc' | 'record'>,
  key: string,
  consistency: Consistency = 'linearizable',
): Promise<number | null> {
  const { process, rpc } = client;
  const at = monotonicMs();
  const read = await readKey(rpc, key, consistency);
  if (read === null) return null;
  const id = `read of ${process} at ${at}`;
  const { height, result } = read;
  await client.record({ type: 'call', id, process, input: { type: 'read', key }, at });
  await client.record({ type: 'end', id, at: monotonicMs(), height, result });
  return read.changed;
}

/**
 * A worker process that uses a lock as an application would: it acquires the lock for a short time, makes payments, and
 * releases it. Every other time it asks to be suspended at the worst moment: when it believes that it has the lock and
 * is about to pay.
 */
import { once } from 'node:events';
import { rpcClient } from '../../../../app/client.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import type { KvOperation } from '../../../linearizability/kv-model.ts';
import { encodeOperation } from '../../../linearizability/kv-operations.ts';
import { type HistoryEvent, type KvClient, transact } from './client.ts';

export interface HolderTask extends Pick<KvClient, 'process' | 'chainId' | 'sender'> {
  readonly urls: readonly string[];
  readonly lock: string;
  readonly ttlMs: number;
  readonly token: string;
  readonly payee: Address;
  /** Whether each payment checks, in the same transaction, that the process still has the lock. */
  readonly fenced: boolean;
}

/** Timeout of a transaction. Long enough for the other nodes to continue after one has failed. */
const TIMEOUT_MS = 3_000;
/** Delay between two attempts to acquire the lock. */
const PAUSE_MS = 100;

const record = (event: HistoryEvent): Promise<void> =>
  new Promise((resolve, reject) => {
    process.send!(event, (error: Error | null) => (error ? reject(error) : resolve()));
  });

async function work(task: HolderTask): Promise<never> {
  const { lock, ttlMs, token, payee, fenced } = task;
  const client: KvClient = { ...task, record, rpc: rpcClient({ urls: task.urls }), timeoutMs: TIMEOUT_MS };
  for (let tenure = 0; ;) {
    const acquired = await transact(client, [
      { kind: 'put', key: lock, value: String(task.process), ttlMs, condition: { type: 'absent' } },
    ]);
    if (!acquired?.succeeded) {
      await new Promise(resolve => setTimeout(resolve, PAUSE_MS));
      continue;
    }
    const unchanged = { type: 'created', revision: Number(acquired.events[0]!.attributes.created) } as const;
    const stillHeld: KvOperation = { kind: 'check', key: lock, condition: unchanged };
    const pay = operationOf(transfer, { token, to: payee, amount: 1n });
    const payment = fenced ? [encodeOperation(stillHeld), pay] : [pay];
    await transact(client, [stillHeld], payment);
    if (tenure++ % 2 === 0) {
      const resumed = once(process, 'message');
      await record({ type: 'suspend', process: task.process });
      await resumed;
    }
    await transact(client, [stillHeld], payment);
    await transact(client, [{ kind: 'delete', key: lock, condition: unchanged }]);
  }
}

process.once('message', task => work(task as HolderTask));
process.once('disconnect', () => process.exit());

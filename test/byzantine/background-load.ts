/** A constant load of transactions on honest nodes. Measures how many become final, and how quickly. */

import { pause } from '../../client/rpc/timer.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import {
  createTransactionBody,
  operationOf,
  signTransaction,
  validUntilOf,
} from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';
import { type Cluster, type Node, statusOf } from './cluster.ts';

const INTERVAL_MS = 100;
const VALID_MS = 5 * 60 * 1000;

export const transferOf = (cluster: Cluster, sender: Sender, validMs = VALID_MS): IdentifiedTransaction =>
  transferUntil(cluster, sender, Date.now() + validMs);

function transferUntil({ genesis, senders }: Cluster, sender: Sender, validUntil: Millis): IdentifiedTransaction {
  const to = senders[0]!.address;
  const operations = [operationOf(transfer, { token: TOKEN, to, amount: 1n })];
  return signTransaction(
    createTransactionBody({ chainId: genesis.chainId, sender: sender.address, validUntil, operations }),
    [sender.key],
  );
}

/**
 * Like {@link transferOf}, but takes the time from a node, as clients do: block time can be ahead if the machine's
 * clock was set back.
 */
export async function currentTransfer(cluster: Cluster, node: Node, sender: Sender): Promise<IdentifiedTransaction> {
  const { now } = await statusOf(node);
  return transferUntil(cluster, sender, validUntilOf(Date.parse(now), Date.now()));
}

export interface Progress {
  readonly sent: number;
  /** Number of transactions that became final in the same period. */
  readonly final: number;
  readonly latencyMs: { readonly p50: number; readonly max: number };
  readonly seconds: number;
}

export interface BackgroundLoad {
  /** Transactions that became final since the last {@link takeProgress}. */
  readonly final: number;
  /** Returns the progress since the last call, and starts a new period. */
  takeProgress(): Progress;
  /** Stops sending and waits until all transactions are final. Throws if any fails. */
  stop(): Promise<Progress>;
}

/** Sends transfers at a constant rate to each of `nodes` in turn, without waiting for earlier ones. */
export function startBackgroundLoad(cluster: Cluster, nodes: readonly Node[] = cluster.nodes): BackgroundLoad {
  const stopped = new AbortController();
  const waiting = new Set<Promise<void>>();
  const failures: string[] = [];
  let latencies: number[] = [];
  let sent = 0;
  let periodStart = performance.now();

  async function send(i: number): Promise<void> {
    const node = nodes[i % nodes.length]!;
    const { rpc, name } = node;
    const startedAt = performance.now();
    const transaction = await currentTransfer(cluster, node, cluster.senders[i % cluster.senders.length]!);
    const outcome = await submitUntilFinal(rpc, transaction);
    if (outcome.ok && outcome.value.succeeded) latencies.push(performance.now() - startedAt);
    else failures.push(`${name}: ${outcome.ok ? outcome.value.code : outcome.error.code}`);
  }

  async function run(): Promise<void> {
    for (let i = 0; !stopped.signal.aborted; i++) {
      sent++;
      const sending = send(i)
        .catch((error: Error) => void failures.push(error.message))
        .finally(() => waiting.delete(sending));
      waiting.add(sending);
      await pause(INTERVAL_MS);
    }
  }

  function takeProgress(): Progress {
    const sorted = latencies.toSorted((a, b) => a - b);
    const progress = {
      sent,
      final: sorted.length,
      seconds: (performance.now() - periodStart) / 1_000,
      latencyMs: { p50: Math.round(sorted[sorted.length >> 1] ?? NaN), max: Math.round(sorted.at(-1) ?? NaN) },
    };
    latencies = [];
    sent = 0;
    periodStart = performance.now();
    return progress;
  }

  const running = run();
  return {
    get final() {
      return latencies.length;
    },
    takeProgress,
    async stop() {
      stopped.abort();
      await running;
      await Promise.all(waiting);
      if (failures.length > 0) throw new Error(`not final: ${failures.join(', ')}`);
      return takeProgress();
    },
  };
}

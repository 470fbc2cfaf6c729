/** Signs transfers in bulk, submits them as fast as the nodes accept them, and waits until they are final. */
import { pause } from '../../client/rpc/timer.ts';
import { createTransactionBody, signTransaction } from '../../client/transactions/transaction.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { ChainId, Millis } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, transaction } from '../../ledger/types/transaction.ts';
import type { Sender } from '../support/funded-network.ts';
import type { BenchNode } from './bench-network.ts';
import { binaryClient } from './binary-client.ts';
import { finalHeight } from './blocks.ts';
import { type Batch, filterBatch, type PackedTransactions } from './packed-transactions.ts';
import { paymentAt } from './payments.ts';

/** Nodes treat a transaction that is valid for more than ten minutes as signed offline. */
export const VALID_MS = 9 * 60 * 1000;
/** Maximum number of transactions per request. */
const REQUEST_TRANSACTIONS = 400;
/**
 * Maximum size of a request. Requests of large transactions have fewer of them, because nodes refuse larger requests.
 */
const REQUEST_BYTES = 1024 * 1024;
/** Concurrent requests to one node. */
const REQUESTS_AT_ONCE = 2;
/** How long one call waits for the next block. */
const BLOCK_WAIT_MS = 1_000;
/** Interval at which the height of the other nodes is polled. */
const HEIGHT_POLL_MS = 10;
/** Delay before a retry if a busy node does not specify one. */
const BUSY_PAUSE_MS = 100;
const STALL_MS = 180_000;

/** Signs `count` transfers, to be sent one at a time. For bulk loads, use `packTransfers`. */
export function signTransfers(chainId: ChainId, senders: readonly Sender[], count: number): IdentifiedTransaction[] {
  const validUntil = Date.now() + VALID_MS;
  return Array.from({ length: count }, (_, i) => signTransfer(chainId, senders, i, validUntil));
}

/** Signs transfer number `at`: see {@link paymentAt}. */
export function signTransfer(
  chainId: ChainId,
  senders: readonly Sender[],
  at: number,
  validUntil: Millis,
): IdentifiedTransaction {
  const sender = senders[at % senders.length]!;
  const operations = [paymentAt(senders, at)];
  return signTransaction(createTransactionBody({ chainId, sender: sender.address, validUntil, operations }), [
    sender.key,
  ]);
}

/** Splits the transactions from index `from` up to, but not including, `to` into requests. */
function requests(transactions: PackedTransactions, from: number, to: number): Batch[] {
  const size = Math.min(REQUEST_TRANSACTIONS, Math.floor(REQUEST_BYTES / transactions.bytes(0).length));
  const batches: Batch[] = [];
  for (let i = from; i < to; i += size) batches.push(transactions.batch(i, Math.min(to, i + size)));
  return batches;
}

/**
 * Submits all batches to one node and retries the transactions refused as `BUSY`. Returns the number of these refusals.
 */
async function submitTo(
  node: BenchNode,
  queue: Batch[],
  hasRoom: (begun: number) => boolean,
  signal: AbortSignal,
): Promise<number> {
  let busy = 0;
  let begun = 0;
  const client = binaryClient(node.url);
  async function submit(first: Batch): Promise<void> {
    for (let batch = first; ;) {
      signal.throwIfAborted();
      const { refusals, retryAfterMs } = await client.submit(batch.frames, batch.count);
      if (refusals === null) return;
      const refused = refusals.find(code => code !== null && code !== 'BUSY');
      if (refused) throw new Error(`${node.name} refused a transaction: ${refused}`);
      batch = filterBatch(batch, at => refusals[at] === 'BUSY');
      if (batch.count === 0) return;
      busy += batch.count;
      await pause(retryAfterMs ?? BUSY_PAUSE_MS, signal);
    }
  }
  async function worker(): Promise<void> {
    while (queue.length > 0) {
      if (!hasRoom(begun)) {
        await pause(HEIGHT_POLL_MS, signal);
        continue;
      }
      begun += queue[0]!.count;
      await submit(queue.shift()!);
    }
  }
  try {
    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, worker));
  } finally {
    client.close();
  }
  return busy;
}

/** Waits until the blocks above height `from` have `count` transactions on a node. Returns the last of these blocks. */
async function countFinal(
  node: BenchNode,
  from: number,
  count: number,
  onProgress: (done: number) => void,
  signal: AbortSignal,
): Promise<LastBlock> {
  let height = from;
  let done = 0;
  let id = '';
  while (done < count) {
    signal.throwIfAborted();
    const block = await node.rpc.call('chain_getBlock', { height: height + 1, timeoutMs: BLOCK_WAIT_MS });
    if (!block.ok && block.error.code === 'NOT_FOUND') continue;
    if (!block.ok) throw new Error(`${node.name}: ${block.error.code}: ${block.error.message}`);
    done += block.value.transactions.length;
    id = block.value.id;
    height++;
    onProgress(done);
  }
  return { height, id };
}

interface LastBlock {
  readonly height: number;
  readonly id: string;
}

/**
 * Waits until a node has this block as final, and so all blocks below it. Throws if it has another block at that
 * height.
 */
async function awaitFinal(node: BenchNode, { height, id }: LastBlock, signal: AbortSignal): Promise<void> {
  while ((await finalHeight(node)) < height) await pause(HEIGHT_POLL_MS, signal);
  const block = await node.rpc.call('chain_getBlock', { height });
  if (!block.ok || block.value.id !== id) throw new Error(`${node.name} has another block at height ${height}`);
}

/** A load whose operations are refused would look fast. */
export function assertSucceeded({ succeeded, code }: Pick<Receipt, 'succeeded' | 'code'>): void {
  if (!succeeded) throw new Error(`a transaction of the load has failed with ${code}`);
}

export interface LoadOutcome {
  /** Time from the first submission until all transactions are final on all nodes. */
  readonly seconds: number;
  /** Number of times that a transaction was refused as `BUSY`. */
  readonly busyAnswers: number;
  readonly blocks: number;
}

/**
 * Submits an equal share of `transactions` to each node in `targets`, and waits until all are final on every node in
 * `nodes`. The transactions should all have about the same size. Rejects if none becomes final on the first node
 * for three minutes, or if another node takes that much longer. Also rejects if the first or last transaction has failed.
 * About `waitingMax` transactions at most are submitted and not final.
 */
export async function runLoad(
  nodes: readonly BenchNode[],
  transactions: PackedTransactions,
  onProgress: (done: number) => void,
  targets = nodes,
  waitingMax = Number.POSITIVE_INFINITY,
): Promise<LoadOutcome> {
  const shareOf = (node: number) => Math.floor((transactions.count * node) / targets.length);
  const from = await finalHeight(nodes[0]!);
  const abort = new AbortController();
  const { signal } = abort;
  const timer = setTimeout(() => abort.abort(new Error(`the load has stalled for ${STALL_MS} ms`)), STALL_MS);
  let doneBefore = 0;
  function onBlock(done: number): void {
    if (done > doneBefore) timer.refresh();
    doneBefore = done;
    onProgress(done);
  }
  const start = performance.now();
  // Only one node returns its blocks. Reading them from all nodes would be a tenth of the total work.
  const counting = countFinal(nodes[0]!, from, transactions.count, onBlock, signal).then(async last => {
    await Promise.all(nodes.slice(1).map(node => awaitFinal(node, last, signal)));
    return last.height - from;
  });
  const hasRoom = (begun: number): boolean => begun * targets.length - doneBefore < waitingMax;
  const sending = targets.map((node, i) =>
    submitTo(node, requests(transactions, shareOf(i), shareOf(i + 1)), hasRoom, signal),
  );
  const [busy, blocks] = await Promise.all([Promise.all(sending), counting]).finally(() => {
    clearTimeout(timer);
    abort.abort();
  });
  const seconds = (performance.now() - start) / 1_000;
  for (const at of [0, transactions.count - 1]) {
    const { id } = identify(decodeTrusted(transaction, transactions.bytes(at)));
    assertSucceeded(unwrap(await nodes[0]!.rpc.call('tx_wait', { id })));
  }
  return {
    seconds,
    busyAnswers: busy.reduce((sum, each) => sum + each, 0),
    blocks,
  };
}

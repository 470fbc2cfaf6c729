/**
 * Submits transfers at a steady rate through the client library, and follows each until it is final, even if nodes
 * fail.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import type { FinalReceipt } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { Fault, Result } from '../../ledger/types/errors.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';
import { WAIT_TIMEOUT_MS } from '../support/timeouts.ts';
import { expectSameChain, SENDER_BASE_UNITS, type TestNetwork, waitForSameHead } from './network.ts';

/** Validity of transfers. Longer than any test, so that none can expire. */
const VALID_MS = 9 * 60 * 1000;
/** Transfers that may be pending at a time. Without this limit, they would pile up while the network has no quorum. */
const PENDING_MAX = 400;

export interface Sent {
  readonly transaction: IdentifiedTransaction;
  readonly from: number;
  readonly to: number;
  readonly amount: bigint;
  readonly outcome: Result<FinalReceipt, Fault>;
}

export interface Load {
  /** Number of transfers that are final so far. */
  readonly acknowledged: number;
  /** Stops submitting and waits for the outcome of every transfer. */
  finish(): Promise<readonly Sent[]>;
}

export function signTransfer(
  { genesis }: Pick<TestNetwork, 'genesis'>,
  { key, address: sender }: Sender,
  { address: to }: Sender,
  amount: bigint,
  validUntil = Date.now() + VALID_MS,
): IdentifiedTransaction {
  const operations = [operationOf(transfer, { token: TOKEN, to, amount })];
  return signTransaction(createTransactionBody({ chainId: genesis.chainId, sender, validUntil, operations }), [key]);
}

/** Makes a payment from the first sender to the second one, and waits until it is final. */
export async function makePayment(network: TestNetwork, rpc: Rpc): Promise<FinalReceipt> {
  const [from, to] = network.senders;
  const payment = signTransfer(network, from!, to!, 1n);
  const receipt = unwrap(await submitUntilFinal(rpc, payment, { timeoutMs: WAIT_TIMEOUT_MS }));
  expect(receipt.succeeded).toBe(true);
  return receipt;
}

/** Submits a transfer every `everyMs`. The senders take turns, and each prefers a different node. */
export function startLoad(network: TestNetwork, everyMs: number): Load {
  const { nodes, senders } = network;
  const urls = nodes.map(each => each.url);
  const clients = senders.map((_, i) =>
    rpcClient({ urls: [...urls.slice(i % urls.length), ...urls.slice(0, i % urls.length)] }),
  );
  const transfers: Promise<Sent>[] = [];
  let done = 0;
  let acknowledged = 0;
  let running = true;

  async function sendTransfer(i: number): Promise<Sent> {
    const from = i % senders.length;
    const to = (i + 1 + (i % (senders.length - 1))) % senders.length;
    const amount = BigInt(1 + (i % 7));
    const transaction = signTransfer(network, senders[from]!, senders[to]!, amount);
    const outcome = await submitUntilFinal(clients[from]!, transaction);
    done++;
    if (outcome.ok) acknowledged++;
    return { transaction, from, to, amount, outcome };
  }

  async function submit(): Promise<void> {
    const start = performance.now();
    for (let i = 0; running; i++) {
      if (transfers.length - done < PENDING_MAX) transfers.push(sendTransfer(i));
      await sleep(Math.max(1, start + (i + 1) * everyMs - performance.now()));
    }
  }

  const submitting = submit();
  return {
    get acknowledged() {
      return acknowledged;
    },
    async finish() {
      running = false;
      await submitting;
      return Promise.all(transfers);
    },
  };
}

/**
 * Checks the effects of a load: every transfer succeeded and is final, each is recorded once and at the same place on
 * every node, there are no others but `otherIds`, and the balances match. Returns the chain that all nodes have.
 */
export async function expectApplied(
  { nodes, senders }: TestNetwork,
  sent: readonly Sent[],
  otherIds: readonly string[] = [],
) {
  const errors = sent.flatMap(({ outcome }) => (outcome.ok ? [] : [outcome.error]));
  expect(errors, 'every transfer becomes final').toEqual([]);
  const receipts = new Map(sent.map(({ transaction, outcome }) => [transaction.id, unwrap(outcome)]));
  expect([...receipts.values()].filter(each => !each.succeeded)).toEqual([]);

  const chain = await expectSameChain(nodes, await waitForSameHead(nodes));
  const recorded = chain.flatMap(block => block.transactions as readonly string[]);
  expect(recorded.toSorted(compare), 'each transfer is recorded once, and nothing else').toEqual(
    [...receipts.keys(), ...otherIds].sort(compare),
  );
  for (const node of nodes) {
    const ids = [...receipts.keys()];
    for (let at = 0; at < ids.length; at += 200) {
      const batch = ids.slice(at, at + 200);
      const found = await node.rpc.callMany(
        'tx_get',
        batch.map(id => ({ id })),
      );
      const places = found
        .map(each => unwrap(each))
        .map(({ transaction: { id }, height, index }) => ({ id, height, index }));
      expect(places).toEqual(batch.map(id => ({ id, ...place(receipts.get(id)!) })));
    }
    const balances = await node.rpc.callMany(
      'account_get',
      senders.map(({ address }) => ({ address })),
    );
    const amounts = balances.map(each => unwrap(each).balances.map(({ token, amount }) => `${amount} ${token}`));
    expect(amounts, `balances on ${node.name}`).toEqual(expectedBalances(senders.length, sent));
  }
  return chain;
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
const place = ({ height, index }: FinalReceipt) => ({ height, index });

function expectedBalances(senders: number, sent: readonly Sent[]): string[][] {
  const amounts = Array.from({ length: senders }, () => SENDER_BASE_UNITS);
  for (const { from, to, amount } of sent) {
    amounts[from]! -= amount;
    amounts[to]! += amount;
  }
  return amounts.map(amount => [`${amount} ${TOKEN}`]);
}

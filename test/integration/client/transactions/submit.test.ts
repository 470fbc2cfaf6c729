import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../../app/client.ts';
import type { FinalReceipt } from '../../../../client/api.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { submitUntilFinal, waitUntilFinal } from '../../../../client/transactions/submit.ts';
import { submitMany } from '../../../../client/transactions/submit-many.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../../../client/transactions/transaction.ts';
import { parseTransactionFile } from '../../../../client/transactions/transaction-file.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { LONG, sized } from '../../../support/long.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import {
  deadUrl,
  failure,
  resultAfter,
  type StubAnswer,
  type StubServer,
  startStubServer,
  stubNodesInVirtualTime,
} from '../../../unit/client/stub-server.ts';

const key = { type: 'ed25519', secret: new Uint8Array(32).fill(7) } as const;
const sender = accountAddress(1, [publicKeyOf(key)]);

function payment(validMs = 60_000): IdentifiedTransaction {
  return signTransaction(
    createTransactionBody({
      chainId: 'test-chain' as ChainId,
      sender,
      validUntil: Date.now() + validMs,
      operations: [operationOf(transfer, { token: 'QRT', to: sender, amount: 1n })],
    }),
    [key],
  );
}

const receiptOf = (transaction: string, more: Partial<FinalReceipt> = {}) => ({
  transaction,
  succeeded: true,
  operation: 0,
  code: '',
  concerns: '',
  events: [],
  height: 5,
  index: 0,
  ...more,
});

const nodes: StubServer[] = [];
afterEach(() => Promise.all(nodes.splice(0).map(each => each.close())));

type Respond = (method: string, params: Record<string, unknown>, count: number) => StubAnswer;

async function clientOf(...responders: Respond[]): Promise<Rpc> {
  const served = await Promise.all(responders.map(startStubServer));
  nodes.push(...served);
  return rpcClient({ urls: served.map(each => each.url), retryTimeoutMs: 0 });
}

const idIn = (params: Record<string, unknown>): string => {
  const read = parseTransactionFile(String(params.tx));
  if (!read.ok) throw new Error('the client sent no transaction');
  return read.value.id;
};

/** Answers tx_submit and tx_wait from two lists, call by call. The last answer of a list is repeated. */
const script = (
  submit: readonly StubAnswer[],
  wait: readonly StubAnswer[],
  others: Readonly<Record<string, StubAnswer>> = {},
): Respond => {
  const take = (list: readonly StubAnswer[], count: number) => list[Math.min(count, list.length) - 1]!;
  return (method, _params, count) => {
    if (method === 'tx_submit') return take(submit, count);
    if (method === 'tx_wait') return take(wait, count);
    return others[method] ?? failure('NOT_FOUND', -32004);
  };
};

describe('submitUntilFinal', () => {
  const tx = payment();
  const admitted = { result: tx.id };
  const final = { result: receiptOf(tx.id) };
  const notYet = failure('NOT_FINAL_YET', -32011);
  const busy = failure('BUSY', -32006, { retryAfterMs: 5 });
  const recorded = failure('DUPLICATE', -32001, { receipt: receiptOf(tx.id, { height: 9 }) });
  const expired = failure('EXPIRED', -32003);
  const succeeded = (height: number) => ({ ok: true, value: { transaction: tx.id, succeeded: true, height } });
  const fault = (code: string) => ({ ok: false, error: { code } });

  it('asks ever less often about a transaction that was accepted and is now refused', LONG, async () => {
    const refused = failure('NOT_AUTHORISED', -32002);
    const rpc = await clientOf(script([admitted, refused], [refused]));
    const outcome = await submitUntilFinal(rpc, tx, { timeoutMs: 5_000, onIncluded() {} });
    expect(outcome).toMatchObject(fault('OUTCOME_UNKNOWN'));
    expect(nodes[0]!.calls.length).toBeLessThan(8);
  });

  const cases: readonly [string, Respond, object][] = [
    ['returns the receipt once the transaction is final', script([admitted], [final]), succeeded(5)],
    ['returns the receipt of a DUPLICATE error', script([recorded], [notYet]), succeeded(9)],
    ['submits again while the transaction is not final yet', script([admitted, recorded], [notYet]), succeeded(9)],
    ['submits again after a dropped connection', script(['drop', admitted], [final]), succeeded(5)],
    ['submits again after a lost receipt', script([admitted, recorded], ['drop']), succeeded(9)],
    [
      'waits for an accepted transaction although the node stays busy',
      script([admitted, busy], [notYet, final]),
      succeeded(5),
    ],
    ['learns from a busy node that it has expired', script([admitted, busy], [notYet, expired]), fault('EXPIRED')],
    ['retries a busy node', script([busy, busy, admitted], [final]), succeeded(5)],
    [
      'retries a full pool',
      script([failure('SENDER_FULL', -32006, { retryAfterMs: 5 }), admitted], [final]),
      succeeded(5),
    ],
    ['retries a node that has too many waiting calls', script([admitted], [busy, final]), succeeded(5)],
    [
      'ignores a refusal after another node has accepted the transaction',
      script([admitted, failure('UNKNOWN_SENDER', -32007), recorded], [notYet]),
      succeeded(9),
    ],
    [
      'returns the receipt of a failed transaction',
      script([admitted], [{ result: receiptOf(tx.id, { succeeded: false, code: 'INSUFFICIENT_BALANCE' }) }]),
      { ok: true, value: { succeeded: false, code: 'INSUFFICIENT_BALANCE' } },
    ],
    ['returns BAD_SIGNATURE', script([failure('BAD_SIGNATURE', -32002)], [notYet]), fault('BAD_SIGNATURE')],
    ['returns UNKNOWN_SENDER', script([failure('UNKNOWN_SENDER', -32007)], [notYet]), fault('UNKNOWN_SENDER')],
    ['returns EXPIRED', script([expired], [notYet]), fault('EXPIRED')],
    [
      'returns EXPIRED if the transaction expires while it waits',
      script([admitted, notYet, expired], [notYet]),
      fault('EXPIRED'),
    ],
    [
      'returns the receipt of a transaction that was recorded after all',
      script([notYet, recorded], [notYet]),
      succeeded(9),
    ],
    [
      'returns EXPIRED if a pruned node has all blocks since the transaction was accepted',
      script([admitted, failure('PRUNED', -32009, { oldestTime: '2001-01-01T00:00:00.000Z' })], [notYet], {
        chain_getStatus: { result: { now: '2001-01-01T00:02:00.000Z' } },
      }),
      fault('EXPIRED'),
    ],
    [
      'returns OUTCOME_UNKNOWN if a pruned node only has newer blocks, even if the local clock is years ahead',
      script([admitted, failure('PRUNED', -32009, { oldestTime: '2001-01-01T00:00:00.000Z' })], [notYet], {
        chain_getStatus: { result: { now: '2001-01-01T00:00:30.000Z' } },
      }),
      fault('OUTCOME_UNKNOWN'),
    ],
    [
      'returns OUTCOME_UNKNOWN if a pruned node does not say which blocks it has',
      script([failure('PRUNED', -32009)], []),
      fault('OUTCOME_UNKNOWN'),
    ],
    [
      'ignores the receipt of another transaction',
      script([admitted], [{ result: receiptOf('ab'.repeat(32)) }, final]),
      succeeded(5),
    ],
    [
      'ignores a DUPLICATE error with the receipt of another transaction',
      script([failure('DUPLICATE', -32001, { receipt: receiptOf('ab'.repeat(32)) }), recorded], [notYet]),
      succeeded(9),
    ],
    [
      'ignores a DUPLICATE error without a receipt',
      script([failure('DUPLICATE', -32001), recorded], [notYet]),
      succeeded(9),
    ],
  ];
  it.concurrent.for(cases)('%s', async ([, respond, expected], context) => {
    const node = await startStubServer(respond);
    context.onTestFinished(node.close);
    const rpc = rpcClient({ urls: [node.url], retryTimeoutMs: 0 });
    expect(await submitUntilFinal(rpc, tx)).toMatchObject(expected);
  });

  it.each(['BUSY', 'SYNCING', 'NOT_AUTHORISED'])(
    'ignores the refusal of a lagging node after another one has accepted the transaction and failed to wait with %s',
    async code => {
      const refusing = script([failure('UNKNOWN_SENDER', -32007)], [notYet]);
      const rpc = await clientOf(script([admitted], [failure(code), final]), refusing);
      expect(await submitUntilFinal(rpc, tx, { timeoutMs: 5_000 })).toMatchObject(succeeded(5));
    },
  );

  it('returns OUTCOME_UNKNOWN if a node fails that may have accepted the transaction', async () => {
    const rpc = await clientOf(script([admitted], [failure('INTERNAL_ERROR', -32603)]));
    expect(await submitUntilFinal(rpc, tx)).toMatchObject(fault('OUTCOME_UNKNOWN'));
  });

  it('makes a single call if the transaction is final soon', async () => {
    const rpc = await clientOf(script([admitted], [final]));
    const call = vi.fn(rpc.call);
    expect(await submitUntilFinal({ ...rpc, call }, tx)).toMatchObject(succeeded(5));
    expect(call).toHaveBeenCalledOnce();
  });

  it('submits the same bytes each time', async () => {
    const rpc = await clientOf(script([admitted], ['drop']), script([admitted], [notYet, final]));
    expect(await submitUntilFinal(rpc, tx)).toMatchObject(succeeded(5));
    const sent = nodes.flatMap(node => node.calls).filter(each => each.method === 'tx_submit');
    expect(new Set(sent.map(each => each.params.tx)).size).toBe(1);
    expect(nodes.map(node => node.calls.filter(each => each.method === 'tx_submit').length)).toEqual([2, 1]);
  });

  it('asks the next node after PRUNED, and returns OUTCOME_UNKNOWN if there is none', async () => {
    const hint = 'ask elsewhere';
    const young = script([failure('PRUNED', -32009, { hint })], []);
    expect(await submitUntilFinal(await clientOf(young, script([recorded], [])), tx)).toMatchObject(succeeded(9));
    expect(await submitUntilFinal(await clientOf(young), tx)).toMatchObject({
      error: { code: 'OUTCOME_UNKNOWN', hint },
    });
  });

  it('switches to another node if one is cut off from the network', async () => {
    const rpc = await clientOf(script([admitted], [notYet]), script([admitted], [final]));
    expect(await submitUntilFinal(rpc, tx)).toMatchObject(succeeded(5));
  });

  it('takes the receipt of any node, whatever height another one claims', async () => {
    const rpc = await clientOf(script([admitted], [notYet]), script([recorded], [final]));
    nodes[0]!.finalHeight = '999999999999999 999999999999999';
    nodes[1]!.finalHeight = '9 9';
    expect(await submitUntilFinal(rpc, tx, { timeoutMs: 5_000 })).toMatchObject(succeeded(9));
    expect(await waitUntilFinal(rpc, tx.id, { timeoutMs: 5_000 })).toMatchObject(succeeded(5));
  });

  it('returns OUTCOME_UNKNOWN after a refusal if another node may have accepted the transaction', async () => {
    const refusing = script([failure('UNKNOWN_SENDER', -32007)], [notYet]);
    expect(await submitUntilFinal(await clientOf(script(['drop'], [notYet]), refusing), tx)).toMatchObject(
      fault('OUTCOME_UNKNOWN'),
    );
    // A proxy may lose the node's answer, too.
    expect(
      await submitUntilFinal(await clientOf(script([{ raw: '<h1>504 Gateway Timeout</h1>' }], [notYet]), refusing), tx),
    ).toMatchObject(fault('OUTCOME_UNKNOWN'));
    // Nothing listens there, so no node can have accepted it.
    const rpc = rpcClient({ urls: [await deadUrl(), nodes[1]!.url], retryTimeoutMs: 0 });
    expect(await submitUntilFinal(rpc, tx)).toMatchObject(fault('UNKNOWN_SENDER'));
  });

  it('returns OUTCOME_UNKNOWN if the transaction is not final in time', async () => {
    const rpc = await clientOf(script([admitted], [notYet]));
    expect(await submitUntilFinal(rpc, tx, { timeoutMs: 300 })).toMatchObject(fault('OUTCOME_UNKNOWN'));
  });

  it('waits no longer if the local clock is set back meanwhile', async () => {
    const rpc = await clientOf(script([admitted], [notYet]));
    const clock = vi.spyOn(Date, 'now');
    onTestFinished(() => clock.mockRestore());
    const before = Date.now();
    const outcome = submitUntilFinal(rpc, tx, { timeoutMs: 300 });
    clock.mockReturnValue(before - 3_600_000);
    expect(await outcome).toMatchObject(fault('OUTCOME_UNKNOWN'));
  });

  it('returns OUTCOME_UNKNOWN if no node answers', async () => {
    const rpc = rpcClient({ urls: [await deadUrl()], retryTimeoutMs: 0 });
    expect(await submitUntilFinal(rpc, tx, { timeoutMs: 100 })).toMatchObject(fault('OUTCOME_UNKNOWN'));
  });

  it('respects timeoutMs with dead and frozen nodes, and asks each node within it', async () => {
    const submitWithin = (urls: readonly string[], timeoutMs: number) =>
      resultAfter(timeoutMs + 300, submitUntilFinal(rpcClient({ urls }), tx, { timeoutMs }));
    const [dead, frozen, good, freezing, frozenToo] = stubNodesInVirtualTime(
      () => 'drop',
      () => 'hang',
      script([admitted], [final]),
      script([admitted], ['hang']),
      () => 'hang',
    );
    expect(await submitWithin([dead!], 300)).toMatchObject(fault('OUTCOME_UNKNOWN'));
    expect(await submitWithin([frozen!], 300)).toMatchObject(fault('OUTCOME_UNKNOWN'));
    expect(await submitWithin([frozen!, good!], 1_000)).toMatchObject(succeeded(5));
    expect(await submitWithin([freezing!, good!], 1_000)).toMatchObject(succeeded(5));
    expect(await submitWithin([frozen!, frozenToo!, good!], 2_000)).toMatchObject(succeeded(5));
  });

  it('calls onIncluded each time that the depth changes, and when the block is dropped', async () => {
    const deep = (height: number, depth: number): StubAnswer =>
      failure('NOT_FINAL_YET', -32011, { included: { height, depth, finalityDepth: 2 } });
    const answers = [notYet, deep(4, 0), deep(4, 0), deep(4, 1), notYet, deep(5, 0), final];
    const reported: unknown[] = [];
    const rpc = await clientOf(script([admitted], answers));
    const outcome = await submitUntilFinal(rpc, tx, { onIncluded: inclusion => reported.push(inclusion) });
    expect(outcome).toMatchObject(succeeded(5));
    expect(reported).toEqual([
      { height: 4, depth: 0, finalityDepth: 2 },
      { height: 4, depth: 1, finalityDepth: 2 },
      null,
      { height: 5, depth: 0, finalityDepth: 2 },
    ]);
    const waits = nodes[0]!.calls.filter(each => each.method === 'tx_wait');
    expect(waits.map(each => each.params.timeoutMs)).toEqual(answers.map(() => 1_000));
  });

  it('includes the last inclusion in OUTCOME_UNKNOWN', async () => {
    const included = { height: 4, depth: 1, finalityDepth: 6 };
    const rpc = await clientOf(script([admitted], [failure('NOT_FINAL_YET', -32011, { included })]));
    expect(await submitUntilFinal(rpc, tx, { timeoutMs: 100 })).toMatchObject({
      error: { code: 'OUTCOME_UNKNOWN', data: { included } },
    });
  });
});

describe('waitUntilFinal', () => {
  const { id } = payment();
  it('asks the next node if one has no receipt, since it may be cut off', async () => {
    const cut = script([], [failure('NOT_FINAL_YET', -32011)]);
    const rpc = await clientOf(cut, script([], [{ result: receiptOf(id) }]));
    expect(await waitUntilFinal(rpc, id, { timeoutMs: 2_000 })).toMatchObject({ ok: true, value: { height: 5 } });
  });

  it('returns NOT_FINAL_YET when the time is over', async () => {
    const rpc = await clientOf(script([], [failure('NOT_FINAL_YET', -32011)]));
    expect(await waitUntilFinal(rpc, id, { timeoutMs: 0 })).toMatchObject({
      ok: false,
      error: { code: 'NOT_FINAL_YET' },
    });
  });

  it('ends in time although too many others are waiting', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const fetch = () => new Promise<never>(() => {});
    const rpc = rpcClient({ urls: ['http://node.example'], fetch });
    for (let i = 0; i < 1_000; i++) void rpc.call('tx_wait', { id, timeoutMs: 60_000 }, { longPollMs: 60_000 });
    const waiting = waitUntilFinal(rpc, id, { timeoutMs: 5_000 });
    await vi.advanceTimersByTimeAsync(15_000);
    expect(await waiting).toMatchObject({ error: { code: 'UNREACHABLE' } });
  });
});

/** A node that records each transaction once, and often fails in different ways. */
function ledgerNode(ledger: Map<string, number>, pending: Set<string>): Respond {
  let calls = 0;
  const admit = (id: string): StubAnswer => {
    const height = ledger.get(id);
    if (height !== undefined) return failure('DUPLICATE', -32001, { receipt: receiptOf(id, { height }) });
    pending.add(id);
    return { result: id };
  };
  return (method, params) => {
    calls += 1;
    if (calls % 7 === 0) return 'drop';
    if (method === 'tx_submit')
      return calls % 5 === 0 ? failure('BUSY', -32006, { retryAfterMs: 1 }) : admit(idIn(params));
    if (method === 'tx_submitBatch') {
      const answers = (params.txs as string[]).map((tx, i) => {
        const answer = i % 11 === 10 ? failure('POOL_FULL', -32006, { retryAfterMs: 1 }) : admit(idIn({ tx }));
        return typeof answer === 'object' && 'result' in answer ? { id: answer.result } : answer;
      });
      return { result: answers };
    }
    const id = String(params.id);
    if (calls % 13 === 0) return failure('NOT_FINAL_YET', -32011);
    if (pending.delete(id)) {
      expect(ledger.has(id), 'recorded twice').toBe(false);
      ledger.set(id, ledger.size + 1);
    }
    const height = ledger.get(id);
    return height === undefined ? failure('NOT_FINAL_YET', -32011) : { result: receiptOf(id, { height }) };
  };
}

describe('submitMany', () => {
  const recording: Respond = (method, params) =>
    method === 'tx_submitBatch'
      ? { result: (params.txs as string[]).map(tx => ({ id: idIn({ tx }) })) }
      : { result: receiptOf(String(params.id)) };

  it('records every transaction exactly once through nodes that drop, refuse and forget', async () => {
    const ledger = new Map<string, number>();
    const node = () => ledgerNode(ledger, new Set());
    const clients = await Promise.all([0, 1, 2].map(() => clientOf(node(), node())));
    const transactions = Array.from({ length: sized(20, 120) }, () => payment());
    const reported: string[] = [];
    const result = await submitMany(clients, transactions, {
      batchSize: 20,
      concurrency: 3,
      onOutcome(transaction, outcome) {
        expect(outcome).toMatchObject({ ok: true, value: { transaction: transaction.id, succeeded: true } });
        reported.push(transaction.id);
      },
    });
    expect(result).toEqual({ succeeded: transactions.length, failed: 0, refused: 0 });
    expect(reported.toSorted()).toEqual(transactions.map(each => each.id).sort());
    expect([...ledger.keys()].sort()).toEqual(reported.toSorted());
  });

  it('resends what a busy node refuses as a batch, also while the rest waits for it', async () => {
    const distinct = Array.from({ length: 49 }, () => payment());
    const transactions = [distinct[0]!, ...distinct];
    const sizes: number[] = [];
    const rpc = await clientOf((method, params, count) => {
      if (method !== 'tx_submitBatch')
        return sizes.length < 2 ? failure('NOT_FINAL_YET', -32011) : { result: receiptOf(String(params.id)) };
      const txs = params.txs as string[];
      sizes.push(txs.length);
      return { result: txs.map((tx, i) => (count === 1 && i < 40 ? failure('BUSY', -32006) : { id: idIn({ tx }) })) };
    });
    expect(await submitMany([rpc], transactions)).toMatchObject({ succeeded: 50 });
    expect(sizes).toEqual([50, 40]);
  });

  it('asks a function for the size of each batch', async () => {
    const rpc = await clientOf(ledgerNode(new Map(), new Set()));
    let ended = 0;
    const endedBefore: number[] = [];
    const transactions = Array.from({ length: 6 }, () => payment());
    const batchSize = () => endedBefore.push(ended);
    await submitMany([rpc], transactions, { batchSize, concurrency: 1, onOutcome: () => void ended++ });
    expect(endedBefore).toEqual([0, 1, 3]);
  });

  it('switches to another node if one accepts everything but is cut off from the network', async () => {
    const tx = payment();
    const accepting =
      (more: StubAnswer): Respond =>
      (method, params) => {
        if (method === 'tx_submitBatch') return { result: (params.txs as string[]).map(() => ({ id: tx.id })) };
        return method === 'tx_submit' ? { result: tx.id } : more;
      };
    const [cutOff, good] = [accepting(failure('NOT_FINAL_YET', -32011)), accepting({ result: receiptOf(tx.id) })];
    expect(await submitMany([await clientOf(cutOff, good)], [tx])).toMatchObject({ succeeded: 1 });
  });

  it('gets the receipt from another node if the first one has pruned it', async () => {
    const tx = payment();
    const always =
      (answer: StubAnswer): Respond =>
      method =>
        method === 'tx_submitBatch' ? { result: [answer] } : answer;
    const young = always(failure('PRUNED', -32009));
    const old = always(failure('DUPLICATE', -32001, { receipt: receiptOf(tx.id) }));
    expect(await submitMany([await clientOf(young, old)], [tx])).toMatchObject({ succeeded: 1 });
  });

  it('asks the next node about a small batch after a single long poll if the first one has frozen', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const tx = payment();
    const freezing: Respond = method => (method === 'tx_wait' ? 'hang' : { result: [{ id: tx.id }] });
    const rpc = await clientOf(freezing, script([], [{ result: receiptOf(tx.id) }]));
    const sent = submitMany([rpc], [tx]);
    await waitUntil(() => nodes[0]!.calls.length === 2);
    await vi.advanceTimersByTimeAsync(13_000);
    expect(await sent).toMatchObject({ succeeded: 1 });
  });

  it('reads the transactions no faster than it submits them', async () => {
    let [made, ended, most] = [0, 0, 0];
    function* source() {
      for (; made < 60; made++) {
        most = Math.max(most, made - ended);
        yield payment();
      }
    }
    const rpc = await clientOf(recording);
    const result = await submitMany([rpc], source(), { batchSize: 5, concurrency: 2, onOutcome: () => void ended++ });
    expect(result.succeeded).toBe(60);
    expect(most).toBeLessThanOrEqual(3 * 5 + 1);
  });

  it.each([1, 250])('submits what it has while the source waits, with batches of %d', async batchSize => {
    let ended = 0;
    async function* source() {
      for (let made = 1; made <= 3; made++) {
        yield payment();
        await waitUntil(() => ended === made);
      }
    }
    const result = await submitMany([await clientOf(recording)], source(), {
      batchSize,
      onOutcome: () => void ended++,
    });
    expect(result.succeeded).toBe(3);
  });

  it('does not slow down a steady source if batches take long', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const rpc = {
      call: async (_method: string, { txs }: { txs: string[] }) => ok(txs.map(tx => ({ id: idIn({ tx }) }))),
      callMany: (_method: string, waits: { id: string }[]) =>
        pause(2_000).then(() => waits.map(({ id }) => ok(receiptOf(id)))),
    };
    async function* source() {
      for (let i = 0; i < 100; i++) yield pause(50).then(() => payment());
    }
    const onOutcome = vi.fn();
    void submitMany([rpc as unknown as Rpc], source(), { onOutcome });
    await vi.advanceTimersByTimeAsync(10_000);
    expect(onOutcome).toHaveBeenCalledTimes(100);
  });

  it('closes the source and submits no more if a callback throws', async () => {
    let isClosed = false;
    function* source() {
      try {
        for (;;) yield payment();
      } finally {
        isClosed = true;
      }
    }
    const rpc = await clientOf(recording);
    const onOutcome = () => {
      throw new Error('the disk is full');
    };
    await expect(submitMany([rpc], source(), { batchSize: 1, onOutcome })).rejects.toThrow('the disk is full');
    await waitUntil(() => isClosed);
  });

  it('cancels the other batches in flight if a callback throws', async () => {
    const frozen = await clientOf(() => 'hang');
    const calls = vi.spyOn(frozen, 'call');
    const error = new Error('the disk is full');
    const onOutcome = vi.fn(() => {
      throw error;
    });
    const clients = [frozen, await clientOf(recording)];
    await expect(submitMany(clients, [payment(), payment()], { batchSize: 1, onOutcome })).rejects.toBe(error);
    await expect(calls.mock.results[0]!.value).rejects.toBe(error);
    expect([calls.mock.calls.length, onOutcome.mock.calls.length]).toEqual([1, 1]);
  });

  function* failingSource() {
    yield* [payment(), payment(), payment()];
    throw new Error('a bad row');
  }

  it('reports the outcomes of all that it has sent before it rejects with an error of the source', async () => {
    const onOutcome = vi.fn();
    const sent = submitMany([await clientOf(recording)], failingSource(), { batchSize: 2, onOutcome });
    await expect(sent).rejects.toThrow('a bad row');
    const received = nodes[0]!.calls.flatMap(({ params }) => (params.txs as string[] | undefined) ?? []);
    expect(received).toHaveLength(2);
    expect(onOutcome.mock.calls.map(([{ id }]) => id)).toEqual(received.map(tx => idIn({ tx })));
  });

  it('does not hide lost outcomes behind an error of the source, and reports no more', async () => {
    const onOutcome = vi.fn(() => {
      throw new Error('the disk is full');
    });
    const sent = submitMany([await clientOf(recording)], failingSource(), { batchSize: 2, onOutcome });
    await expect(sent).rejects.toThrow('the disk is full');
    expect(onOutcome).toHaveBeenCalledOnce();
  });

  it('ends at an abort although the source is waiting, and asks it for no more', async () => {
    const [next, closed] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()];
    async function* source() {
      let read = 0;
      try {
        await next.promise;
        while (++read) yield payment();
      } finally {
        closed.resolve(read);
      }
    }
    const stop = new AbortController();
    const sent = submitMany([await clientOf(recording)], source(), { signal: stop.signal });
    stop.abort('shutdown');
    await expect(sent).rejects.toBe('shutdown');
    next.resolve();
    expect([await closed.promise, nodes[0]!.calls]).toEqual([1, []]);
  });

  it.each([true, false])(
    'reports OUTCOME_UNKNOWN after a refusal if another node had the transaction and died (it had answered: %s)',
    async hadAnswered => {
      const tx = payment();
      const dead: Respond = method =>
        hadAnswered && method === 'tx_submitBatch' ? { result: [{ id: tx.id }] } : 'drop';
      const rpc = await clientOf(dead, () => failure('UNKNOWN_SENDER', -32007));
      const codes: string[] = [];
      await submitMany([rpc], [tx], { onOutcome: (_, end) => void codes.push(end.ok ? 'final' : end.error.code) });
      expect(codes).toEqual(['OUTCOME_UNKNOWN']);
    },
  );

  it.each([
    [true, 'OUTCOME_UNKNOWN'],
    [false, 'UNKNOWN_SENDER'],
  ])('with wasSent: %s, reports the refusal of a node as %s', async (wasSent, code) => {
    const [tx, onOutcome] = [payment(), vi.fn()];
    await submitMany([await clientOf(() => failure('UNKNOWN_SENDER', -32007))], [tx], { wasSent, onOutcome });
    expect(onOutcome.mock.calls).toMatchObject([[tx, { error: { code } }]]);
  });

  it('counts failed and refused transactions separately', async () => {
    const [good, poor, unsigned] = [payment(), payment(), payment()];
    const rpc = await clientOf((method, params) => {
      if (method === 'tx_submitBatch')
        return { result: [{ id: good.id }, { id: poor.id }, failure('BAD_SIGNATURE', -32002)] };
      if (method === 'tx_submit') return failure('BAD_SIGNATURE', -32002);
      return { result: receiptOf(String(params.id), params.id === poor.id ? { succeeded: false, code: 'NO' } : {}) };
    });
    expect(await submitMany([rpc], [good, poor, unsigned])).toEqual({ succeeded: 1, failed: 1, refused: 1 });
  });
});

/**
 * Records the results that clients of the key-value store and holders of locks receive while nodes and lock holders are
 * killed, suspended or isolated, and checks that these results are linearizable.
 */
import { expect, type TestContext } from 'vitest';
import { isolateNode, killNode, pauseNode } from '../../../e2e/nemesis.ts';
import {
  expectSameChain,
  finalHeight,
  type NetworkOptions,
  type TestNetwork,
  waitForSameHead,
  waitPastHeight,
} from '../../../e2e/network.ts';
import { startProxiedNetwork } from '../../../e2e/partition-proxy.ts';
import type { History } from '../../../linearizability/history.ts';
import {
  applyInput,
  checkKvHistory,
  type KvInput,
  type KvOutput,
  type KvState,
  kvModel,
  readResult,
  receiptResult,
  unexpiredValue,
} from '../../../linearizability/kv-model.ts';
import { eventually } from '../../../support/wait-until.ts';
import { type HistoryEvent, monotonicMs } from './client.ts';
import { startLockHolders } from './lock-holders.ts';
import { startKvWorkload } from './workload.ts';

const SENDERS = 5;
/** Number of calls that must complete during each fault. */
const OPERATIONS = 15;
/**
 * First process numbers of lock holders. Fenced holders check in each payment that they still have the lock
 * (`kv.check`); unfenced ones do not.
 */
const FENCED_FROM = 100;
const UNFENCED_FROM = 10_000;

/** Each round has one fault of each kind. During each fault, the holder of the fenced lock is killed as well. */
export async function checkKvUnderFaults(
  context: TestContext,
  rounds: number,
  options: Omit<NetworkOptions, 'senders'>,
): Promise<void> {
  const { network, proxy } = await startProxiedNetwork(context, { senders: SENDERS, ...options });
  const { nodes } = network;
  const events: HistoryEvent[] = [];
  const clients = startKvWorkload(network, rounds, events);
  const fenced = startLockHolders(context, network, events, {
    lock: 'fenced',
    fenced: true,
    firstProcess: FENCED_FROM,
  });
  const unfenced = startLockHolders(context, network, events, {
    lock: 'unfenced',
    fenced: false,
    firstProcess: UNFENCED_FROM,
  });

  const faults = Array.from({ length: rounds }, () => [killNode, pauseNode, isolateNode(proxy, network)]).flat();
  for (const [i, fault] of faults.entries()) {
    const victim = nodes[i % nodes.length]!;
    const witness = nodes[(i + 1) % nodes.length]!;
    await fault(victim, () => clients.progress(OPERATIONS));
    fenced.kill();
    // The network tolerates one faulty node, so wait until this one has recovered.
    await waitPastHeight(victim, await finalHeight(witness));
  }
  const { acquisitions } = fenced;
  await eventually('the lock passes from one holder to another', () => fenced.acquisitions > acquisitions + 1);
  // When the second stale holder resumes, the first one has made its payment.
  await eventually(
    'two holders of each lock have resumed after they lost it',
    () => fenced.staleHolders > 1 && unfenced.staleHolders > 1,
  );
  await Promise.all([clients.finish(), fenced.end(), unfenced.end()]);

  const recorded = await completeHistory(network, events);
  const { history } = recorded;
  const verdict = checkKvHistory(history.filter(each => !isUnfencedPayment(each)));
  expect(verdict).toMatchObject({ linearizable: true });
  if (verdict.linearizable) checkLocalReads(events, recorded, verdict.orders.get('keys')!);
  // Without `kv.check`, stale holders paid after they had lost the lock.
  expect(checkKvHistory(history).linearizable).toBe(false);
}

const isUnfencedPayment = ({ process, input }: History<KvInput, KvOutput>[number]): boolean =>
  process >= UNFENCED_FROM && input.type === 'transaction' && input.operations[0]!.kind === 'check';

interface RecordedHistory {
  readonly history: History<KvInput, KvOutput>;
  /** Returns the time of a block. */
  readonly timeAt: (height: number) => number;
}

/**
 * Looks up the calls whose result the client did not receive. Such a call may have taken effect at any time until now.
 * Calls that are not in a block are left out, because no result can depend on them.
 */
export async function completeHistory(
  { nodes }: TestNetwork,
  events: readonly HistoryEvent[],
): Promise<RecordedHistory> {
  const now = monotonicMs();
  const height = await waitForSameHead(nodes);
  const chain = await expectSameChain(nodes, height);
  const timeAt = (at: number): number => (at === 0 ? 0 : Date.parse(chain[at - 1]!.header.time));
  const ends = new Map(events.flatMap(each => (each.type === 'end' ? [[each.id, each]] : [])));
  const calls = events.filter(each => each.type === 'call');
  const unresolved = calls.filter(({ id }) => !ends.has(id)).map(({ id }) => ({ id }));
  for (const response of await nodes[0]!.rpc.callMany('tx_get', unresolved)) {
    if (!response.ok) expect(response.error.code).toBe('NOT_FOUND');
    else if (response.value.status === 'final' && response.value.height! <= height) {
      const { transaction, receipt, height: recordedAt } = response.value;
      ends.set(transaction.id, {
        type: 'end',
        id: transaction.id,
        at: now,
        height: recordedAt!,
        result: receiptResult(receipt!),
      });
    }
  }
  const history = calls.flatMap(({ id, process, input, at: call }) => {
    const end = ends.get(id);
    if (end === undefined) return [];
    return [{ process, input, call, done: { at: end.at, output: { time: timeAt(end.height), result: end.result } } }];
  });
  return { history, timeAt };
}

/**
 * Checks local reads: each returns the state after the block that it names, and the heights of a node never decrease. A
 * node may already report a value with a time to live as expired before there is a block at that time.
 */
function checkLocalReads(
  events: readonly HistoryEvent[],
  { timeAt }: RecordedHistory,
  order: History<KvInput, KvOutput>,
): void {
  const states: { readonly time: number; readonly state: KvState }[] = [{ time: 0, state: kvModel.initial }];
  for (const { input, done } of order) {
    const { time } = done!.output;
    states.push({ time, state: applyInput(states.at(-1)!.state, input, time).state });
  }
  const reads = events.filter(each => each.type === 'local');
  for (const { node, key, at, height, result } of reads) {
    const time = timeAt(height);
    const stored = unexpiredValue(states.findLast(each => each.time <= time)!.state, key, time);
    if (result !== readResult(null) || stored?.until === null)
      expect(result, `${key} after block ${height}`).toBe(readResult(stored));
    const before = reads.filter(each => each.node === node && each.end < at);
    expect(height, `the height of ${node} does not decrease`).toBeGreaterThanOrEqual(
      Math.max(0, ...before.map(each => each.height)),
    );
  }
}

import { connect } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { memberUses } from '../../../../ledger/budget/use.ts';
import { BYTES_PER_DAY_DEFAULT } from '../../../../ledger/genesis/genesis.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { busy } from '../../../../node/intake/bottleneck.ts';
import type { MeasuredParts } from '../../../../node/monitoring/metric-definitions.ts';
import { createMetrics } from '../../../../node/monitoring/metrics.ts';
import { type MetricsServer, startMetricsServer } from '../../../../node/monitoring/metrics-server.ts';
import { collectGarbage } from '../../../support/garbage-collection.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { createTestLedger } from '../../../unit/ledger/fixtures.ts';

/** The metric names that dashboards and alerts depend on. */
const NAMES = [
  'quorate_node_unready',
  'quorate_consensus_height',
  'quorate_consensus_late_validators',
  'quorate_consensus_view',
  'quorate_consensus_rounds_total',
  'quorate_consensus_round_duration_seconds',
  'quorate_consensus_block_interval_seconds',
  'quorate_consensus_overdue_seconds',
  'quorate_consensus_missing_validators',
  'quorate_consensus_equivocations_total',
  'quorate_consensus_early_blocks_seconds_total',
  'quorate_consensus_voting',
  'quorate_consensus_validator',
  'quorate_consensus_forked',
  'quorate_mempool_transactions',
  'quorate_mempool_bytes',
  'quorate_mempool_rejected_total',
  'quorate_mempool_busy_total',
  'quorate_budget_used_bytes',
  'quorate_budget_used_ratio',
  'quorate_verification_workers',
  'quorate_verification_waiting_signatures',
  'quorate_network_peers',
  'quorate_network_bytes_sent_total',
  'quorate_network_bytes_received_total',
  'quorate_network_messages_dropped_total',
  'quorate_network_messages_gossiped_total',
  'quorate_network_floods_total',
  'quorate_ledger_transactions_total',
  'quorate_ledger_block_seconds',
  'quorate_ledger_oldest_height',
  'quorate_ledger_state_keys',
  'quorate_ledger_state_memory_bytes',
  'quorate_ledger_supply_index_memory_bytes',
  'quorate_ledger_state_pages',
  'quorate_ledger_state_disk_bytes',
  'quorate_ledger_state_page_reads_total',
  'quorate_ledger_id_chunk_reads_total',
  'quorate_disk_free_bytes',
  'quorate_disk_size_bytes',
  'quorate_clock_offset_seconds',
  'quorate_ledger_time_ahead_seconds',
  'quorate_storage_damage_total',
  'quorate_storage_sync_seconds',
  'quorate_storage_stall_seconds_total',
  'quorate_signer_seconds',
  'quorate_rpc_throttled_total',
  'quorate_rpc_requests_total',
  'quorate_rpc_request_seconds',
  'quorate_rpc_connections_refused_total',
  'quorate_sync_syncing',
  'quorate_sync_polls_total',
  'quorate_network_gossip_received_total',
  'quorate_membership_nodes',
  'quorate_standby_waiting',
  'quorate_sync_blocks_behind',
];

const { chain } = createTestLedger();
const counters = {
  bytesSent: 1_000,
  bytesReceived: 2_000,
  directDropped: 3,
  gossipPublished: 0,
  gossipReceived: 0,
  floods: 0,
};
const parts = {
  chain,
  firstHeight: 0,
  self: null,
  damageFound: 2,
  overdueMs: () => 1_500,
  reader: { syncStatus: () => ({ syncing: true, blocksBehind: 6 }), oldestHeight: 0 },
  state: { range: () => ({ newest: 0 }), list: () => [] },
  pool: { transactions: 40, bytes: 12_000 },
  agreement: {
    status: () => ({ view: 2, phase: 'idle', viewChanges: 2, missing: [], equivocations: 3, voting: false }),
    forkReason: () => 'the others have another block 7',
    network: { peers: () => [], counters },
    membership: { members: () => [] },
    polls: () => 0,
  },
  cache: { bytes: 50_000, pages: 3, diskBytes: 70_000, reads: 4, keyPages: { bytes: 9_000 } },
  verifier: { waiting: () => 30 },
  verificationPool: null,
  store: { totalStallMs: () => 2_500 },
  unreadyReasons: () => [{ code: 'NO_SIGNER' }],
  disk: { space: { freeBytes: 10_000_000, totalBytes: 80_000_000 } },
  clock: { aheadMs: () => -7_200_000, now: () => chain.final.header.time - 90_000 },
} as unknown as MeasuredParts;

const value = (text: string, series: string): number | undefined => {
  const line = text.split('\n').find(each => each.startsWith(`${series} `));
  return line === undefined ? undefined : Number(line.slice(series.length + 1));
};

describe('the metrics', () => {
  it('have exactly the names that dashboards depend on, besides the default ones of Node', async () => {
    const text = await createMetrics(() => parts).text();
    const names = [...text.matchAll(/^# TYPE (\S+)/gm)].map(match => match[1]!);
    expect(names.filter(name => name.startsWith('quorate_')).sort()).toEqual([...NAMES].sort());
    expect(names).toContain('process_resident_memory_bytes');
    expect(names).toContain('nodejs_eventloop_lag_seconds');
  });

  it('keep the last use of the budgets while the store fails, until the day ends', async () => {
    let now = chain.final.header.time;
    const use = { day: Math.floor(now / 86_400_000), bytes: BYTES_PER_DAY_DEFAULT / 4, reserveBytes: 0 };
    const answers = [[['transactions/use/org1', encode(memberUses.codec, use)]]];
    const state = { ...parts.state, list: async () => answers.shift() ?? Promise.reject(new Error('damaged')) };
    const metrics = createMetrics(() => ({ ...parts, state, clock: { ...parts.clock, now: () => now } }) as never);
    const ratio = async () => value(await metrics.text(), 'quorate_budget_used_ratio{member="org1"}');
    expect([await ratio(), await ratio()]).toEqual([0.25, 0.25]);
    now += 86_400_000;
    expect(await ratio()).toBe(0);
  });

  it('show the node’s values at the time of the scrape', async () => {
    const metrics = createMetrics(() => parts);
    const first = await metrics.text();
    expect(value(first, 'quorate_consensus_view')).toBe(2);
    expect(value(first, 'quorate_consensus_overdue_seconds')).toBe(1.5);
    expect(value(first, 'quorate_clock_offset_seconds')).toBe(-7_200);
    expect(value(first, 'quorate_ledger_time_ahead_seconds')).toBe(90);
    expect(value(first, 'quorate_consensus_forked')).toBe(1);
    expect(value(first, 'quorate_sync_syncing')).toBe(1);
    expect(value(first, 'quorate_network_bytes_sent_total')).toBe(1_000);
    expect(value(first, 'quorate_storage_stall_seconds_total')).toBe(2.5);
    expect(value(first, 'quorate_consensus_voting')).toBe(0);
    expect(value(first, 'quorate_node_unready{code="NO_SIGNER"}')).toBe(1);
    expect(value(first, 'quorate_node_unready{code="BEHIND"}')).toBe(0);
    counters.bytesSent = 1_500;
    const second = await metrics.text();
    expect(value(second, 'quorate_network_bytes_sent_total')).toBe(1_500);
  });

  it('count blocks, refusals and calls', async () => {
    const metrics = createMetrics(() => parts);
    metrics.finalised(5, { decisionMs: null, executionMs: 3, proposer: 'node0 of org0', waitedMs: 0 });
    metrics.finalised(2, { decisionMs: 40, executionMs: 3, proposer: 'node3 of org3', waitedMs: 350 });
    metrics.synced(80);
    metrics.rejected({ code: 'EXPIRED' }, 3);
    metrics.rejected(busy('line'), 5);
    metrics.called('tx_submit', null, 4);
    metrics.called('tx_submit', 'EXPIRED', 4);
    const text = await metrics.text();
    expect(value(text, 'quorate_ledger_transactions_total')).toBe(7);
    expect(value(text, 'quorate_ledger_block_seconds_count')).toBe(2);
    expect(value(text, 'quorate_consensus_block_interval_seconds_count')).toBe(1);
    expect(value(text, 'quorate_consensus_round_duration_seconds_bucket{le="0.05"}')).toBe(1);
    expect(value(text, 'quorate_consensus_early_blocks_seconds_total{proposer="node3 of org3"}')).toBe(0.35);
    expect(value(text, 'quorate_consensus_early_blocks_seconds_total{proposer="node0 of org0"}')).toBe(0);
    expect(value(text, 'quorate_storage_sync_seconds_sum')).toBe(0.08);
    expect(value(text, 'quorate_mempool_rejected_total{code="EXPIRED"}')).toBe(3);
    expect(value(text, 'quorate_mempool_busy_total{bottleneck="line"}')).toBe(5);
    expect(value(text, 'quorate_mempool_busy_total{bottleneck="blocks"}')).toBe(0);
    expect(value(text, 'quorate_rpc_requests_total{method="tx_submit",code="ok"}')).toBe(1);
    expect(value(text, 'quorate_rpc_request_seconds_count{method="tx_submit"}')).toBe(2);
  });

  it('do not keep the state of a node that has stopped', async () => {
    function createUnused(): WeakRef<MeasuredParts> {
      const state = { ...parts };
      createMetrics(() => state);
      return new WeakRef(state);
    }
    const state = createUnused();
    await waitUntil(() => {
      collectGarbage();
      return state.deref() === undefined;
    });
  });

  it('stay bounded whatever clients call', async () => {
    const metrics = createMetrics(() => parts);
    for (let i = 0; i < 5_000; i++) metrics.called(`made_up${i}`, `CODE_${i}`, 1);
    const text = await metrics.text();
    expect(text.split('\n').filter(line => line.startsWith('quorate_rpc_requests_total')).length).toBeLessThan(500);
    expect(value(text, 'quorate_rpc_requests_total{method="other",code="other"}')).toBe(4_800);
  });
});

describe('the metrics server', () => {
  let server: MetricsServer | null = null;
  afterEach(() => server?.close());

  it('serves /metrics and nothing else', async () => {
    server = await startMetricsServer(
      createMetrics(() => parts),
      { host: '127.0.0.1', port: 0 },
      testScheduler(),
    );
    const answer = await fetch(`${server.url}/metrics?x=1`);
    expect(answer.status).toBe(200);
    expect(answer.headers.get('content-type')).toContain('text/plain; version=0.0.4');
    expect(await answer.text()).toContain('quorate_consensus_height 0\n');
    expect((await fetch(`${server.url}/`)).status).toBe(404);
    expect((await fetch(`${server.url}/metrics`, { method: 'POST', body: 'x' })).status).toBe(405);
  });

  it('closes a connection that pipelines requests, without collecting for them', async () => {
    const text = vi.fn(async () => '');
    server = await startMetricsServer(
      { text, contentType: 'text/plain' },
      { host: '127.0.0.1', port: 0 },
      testScheduler(),
    );
    const socket = connect(Number(new URL(server.url).port), '127.0.0.1').resume();
    socket.on('error', () => {}).write('GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(100));
    await waitUntil(() => socket.closed);
    expect(text).toHaveBeenCalledOnce();
  });

  it('answers a collector while another address holds all connections', async () => {
    server = await startMetricsServer(
      { text: async () => '', contentType: 'text/plain' },
      { host: '127.0.0.1', port: 0 },
      testScheduler(),
    );
    const target = { host: '127.0.0.1', port: Number(new URL(server.url).port), localAddress: '127.0.0.2' };
    const sockets = Array.from({ length: 20 }, () =>
      connect(target)
        .on('error', () => {})
        .resume(),
    );
    await waitUntil(() => sockets.filter(each => each.closed).length >= 4);
    expect((await fetch(`${server.url}/metrics`)).status).toBe(200);
  });

  it('lets concurrent requests share collections, but never one from before they were sent', async () => {
    let collections = 0;
    const text = async () => String(++collections);
    server = await startMetricsServer(
      { text, contentType: 'text/plain' },
      { host: '127.0.0.1', port: 0 },
      testScheduler(),
    );
    async function scrapeThreeTimes(): Promise<void> {
      for (let i = 0; i < 3; i++) {
        const before = collections;
        expect(await (await fetch(`${server!.url}/metrics`)).json()).toBeGreaterThan(before);
      }
    }
    await Promise.all(Array.from({ length: 6 }, scrapeThreeTimes));
    expect(collections).toBeLessThan(18);
  });

  it('names the setting to change when its port is in use', async () => {
    const metrics = createMetrics(() => parts);
    server = await startMetricsServer(metrics, { host: '127.0.0.1', port: 0 }, testScheduler());
    const port = Number(new URL(server.url).port);
    await expect(startMetricsServer(metrics, { host: '127.0.0.1', port }, testScheduler())).rejects.toMatchObject({
      code: 'PORT_IN_USE',
      data: { key: 'metrics.listen' },
    });
  });

  it('answers 500 if collecting fails, and closes despite idle connections', async () => {
    const broken = { text: () => Promise.reject(new Error('no')), contentType: 'text/plain' };
    server = await startMetricsServer(broken, { host: '127.0.0.1', port: 0 }, testScheduler());
    expect((await fetch(`${server.url}/metrics`)).status).toBe(500);
    const idle = connect(Number(new URL(server.url).port), '127.0.0.1');
    await new Promise(resolve => idle.once('connect', resolve));
    idle.on('error', () => {});
    await server.close();
    server = null;
    idle.destroy();
  });
});

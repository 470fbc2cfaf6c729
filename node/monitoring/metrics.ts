/** Records the metrics of `metric-definitions.ts`, and writes them for Prometheus. */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import { withTimeout } from '../../client/rpc/timer.ts';
import { type Standing, standingOf } from '../../ledger/budget/standing.ts';
import { MEMBER_USE_PREFIX } from '../../ledger/budget/use.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { MemberId, Millis } from '../../ledger/types/ids.ts';
import type { QuotaLimit } from '../../server/http/quota.ts';
import type { BlockTimes } from '../agreement/ports.ts';
import { UNREADY_CODES } from '../agreement/readiness.ts';
import type { ConnectionLimit } from '../rpc/ports.ts';
import { METRICS, type MeasuredParts, type MetricName, SECONDS } from './metric-definitions.ts';

export interface Metrics {
  /** Records a block that became final with this number of transactions. */
  finalised(transactions: number, times: BlockTimes): void;
  /** Records how long a sync of the write-ahead log took. */
  synced(durationMs: Millis): void;
  /** Records how long a signer outside the node took for a vote. */
  signerAnswered(durationMs: Millis): void;
  /** Counts refused transactions by the code of the refusal, and by its bottleneck if it names one. */
  rejected(reason: Pick<Fault, 'code' | 'data'>, transactions: number): void;
  /** Records an answered API call. `code` is null for a result, else the error code. */
  called(method: string, code: string | null, durationMs: number): void;
  /** Counts a connection that the API has refused. */
  refused(limit: ConnectionLimit): void;
  /** Counts a time that a caller of the API has reached its quota. */
  throttled(limit: QuotaLimit): void;
  /** The metrics in Prometheus' text format. */
  text(): Promise<string>;
  readonly contentType: string;
}

/**
 * Distinct values of one label. Clients can influence some values, and each new value is a time series that stays in
 * memory.
 */
const LABEL_VALUES_MAX = 200;

/**
 * Returns a function that maps a label value to itself, or to `other` once {@link LABEL_VALUES_MAX} values are known.
 */
function bounded(): (value: string) => string {
  const known = new Set<string>();
  return value => {
    if (known.has(value)) return value;
    if (known.size >= LABEL_VALUES_MAX) return 'other';
    known.add(value);
    return value;
  };
}

/**
 * Memory, garbage collection and other metrics of the process. prom-client never stops measuring these, which keeps
 * their registry in memory. In the registry of a node, they would keep its whole state after it has restarted within
 * this process.
 */
const processRegistry = new Registry();
collectDefaultMetrics({ register: processRegistry });

function configOf(registry: Registry, name: MetricName) {
  const { help, labels = [] } = METRICS[name];
  return { name, help, labelNames: labels, registers: [registry] };
}

/** Registers the metrics that are read from `parts` at each scrape. */
function registerReadMetrics(registry: Registry, parts: () => MeasuredParts): void {
  new Gauge({
    ...configOf(registry, 'quorate_node_unready'),
    collect() {
      const reasons = parts().unreadyReasons();
      for (const code of Object.keys(UNREADY_CODES))
        this.set({ code }, Number(reasons.some(each => each.code === code)));
    },
  });
  new Gauge({
    ...configOf(registry, 'quorate_membership_nodes'),
    collect() {
      this.reset();
      for (const { member, name, state } of parts().agreement.membership.members()) this.inc({ member, name, state });
    },
  });
  for (const name of Object.keys(METRICS) as MetricName[]) {
    const { type, read } = METRICS[name];
    if (read === undefined) continue;
    if (type === 'gauge')
      new Gauge({
        ...configOf(registry, name),
        collect() {
          this.set(read(parts()));
        },
      });
    else
      new Counter({
        ...configOf(registry, name),
        collect() {
          this.reset();
          this.inc(read(parts()));
        },
      });
  }
}

/** `parts` is called at each scrape, so it may refer to parts that are created later. */
export function createMetrics(parts: () => MeasuredParts): Metrics {
  const registry = new Registry();
  registerReadMetrics(registry, parts);

  /** Known values of the label begin at 0: Prometheus sees no increase in a series that begins above it. */
  function counter(name: MetricName): Counter {
    const { labels = [], values = [] } = METRICS[name];
    const created = new Counter(configOf(registry, name));
    for (const value of values) created.inc({ [labels[0]!]: value }, 0);
    return created;
  }

  const histogram = (name: MetricName): Histogram =>
    new Histogram({ ...configOf(registry, name), buckets: [...(METRICS[name].buckets ?? SECONDS)] });

  const usedBytes = new Gauge(configOf(registry, 'quorate_budget_used_bytes'));
  const usedRatio = new Gauge(configOf(registry, 'quorate_budget_used_ratio'));
  const readBudgets = createBudgetWatch();

  async function text(): Promise<string> {
    for (const [member, standing] of await readBudgets(parts())) {
      usedBytes.set({ member }, standing.usedBytes);
      usedRatio.set({ member }, standing.bytesPerDay === null ? 0 : standing.usedBytes / standing.bytesPerDay);
    }
    return (await registry.metrics()) + (await processRegistry.metrics());
  }

  const round = histogram('quorate_consensus_round_duration_seconds');
  const interval = histogram('quorate_consensus_block_interval_seconds');
  const block = histogram('quorate_ledger_block_seconds');
  const signer = histogram('quorate_signer_seconds');
  const sync = histogram('quorate_storage_sync_seconds');
  const transactions = counter('quorate_ledger_transactions_total');
  const waited = counter('quorate_consensus_early_blocks_seconds_total');
  const rejected = counter('quorate_mempool_rejected_total');
  const requests = counter('quorate_rpc_requests_total');
  const seconds = histogram('quorate_rpc_request_seconds');
  const busy = counter('quorate_mempool_busy_total');
  const refused = counter('quorate_rpc_connections_refused_total');
  const throttled = counter('quorate_rpc_throttled_total');
  let lastFinalAt: Millis | null = null;
  const proposerLabel = bounded();
  const rejectedCode = bounded();
  const method = bounded();
  const code = bounded();

  return {
    finalised(count, { decisionMs, executionMs, proposer, waitedMs }) {
      const now = performance.now();
      if (lastFinalAt !== null) interval.observe((now - lastFinalAt) / 1_000);
      lastFinalAt = now;
      transactions.inc(count);
      block.observe(executionMs / 1_000);
      // Also adds 0, so that the time series starts before the first wait: Prometheus sees no increase in a series that
      // starts with it.
      waited.inc({ proposer: proposerLabel(proposer) }, waitedMs / 1_000);
      if (decisionMs !== null) round.observe(decisionMs / 1_000);
    },
    synced: durationMs => sync.observe(durationMs / 1_000),
    signerAnswered: durationMs => signer.observe(durationMs / 1_000),
    rejected({ code, data }, transactions) {
      rejected.inc({ code: rejectedCode(code) }, transactions);
      if (typeof data?.bottleneck === 'string') busy.inc({ bottleneck: data.bottleneck }, transactions);
    },
    called(name, outcome, durationMs) {
      const label = method(name);
      requests.inc({ method: label, code: outcome === null ? 'ok' : code(outcome) });
      seconds.observe({ method: label }, durationMs / 1_000);
    },
    refused: limit => refused.inc({ limit }),
    throttled: limit => throttled.inc({ limit }),
    text,
    contentType: registry.contentType,
  };
}

const PAGE_ENTRIES = 1_000;
/**
 * A disk that hangs or fails must not take the other metrics with it: the scrape then has the last use that was read.
 */
const READ_MS_MAX = 1_000;

/** There is an entry for each member that has sent anything, and only administrators add members. */
async function listUses({ state }: MeasuredParts): Promise<ReadonlyMap<string, Bytes>> {
  const uses = new Map<string, Bytes>();
  const { newest } = state.range();
  for (let after: string | null = null; ;) {
    const page = await state.list(MEMBER_USE_PREFIX, after, PAGE_ENTRIES, newest);
    for (const [key, value] of page) uses.set(key, value);
    if (page.length < PAGE_ENTRIES) return uses;
    after = page.at(-1)![0];
  }
}

/** Reads the members' use of their budgets for a scrape. */
function createBudgetWatch(): (parts: MeasuredParts) => Promise<ReadonlyMap<MemberId, Standing>> {
  let uses: ReadonlyMap<string, Bytes> = new Map();
  let reading: Promise<void> | null = null;

  async function read(parts: MeasuredParts): Promise<void> {
    uses = await listUses(parts).catch(() => uses);
    reading = null;
  }

  return async parts => {
    reading ??= read(parts);
    await withTimeout(reading, READ_MS_MAX);
    const { chain, clock } = parts;
    const config = configAfter(chain.rules, chain.final);
    const time = Math.max(clock.now(), chain.final.header.time);
    const state = { get: (key: string) => uses.get(key) ?? null };
    const members = [...uses.keys()].map(key => key.slice(MEMBER_USE_PREFIX.length) as MemberId);
    return new Map(members.map(member => [member, standingOf(state, config, member, time)]));
  };
}

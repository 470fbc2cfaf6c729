/** Measures how the time for a page of an EPCIS query grows with the number of recorded events. */

import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import fastify, { type FastifyInstance } from 'fastify';
import { sha256Hex } from '#crypto';
import { engines } from '../../consensus/registry.ts';
import { blockId } from '../../ledger/crypto/ids.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { OPERATIONS_MAX } from '../../ledger/types/transaction.ts';
import { serveEpcis } from '../../modules/supply/api/epcis/routes.ts';
import { supplyApi } from '../../modules/supply/api/index.ts';
import { chainReader } from '../../node/rpc/adapters.ts';
import type { CallContext } from '../../node/rpc/method.ts';
import { indexesOf } from '../../node/rpc/module-api.ts';
import { createScheduler } from '../../node/scheduling/scheduler.ts';
import { openStore, type Store } from '../../node/storage/store.ts';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { objectEvent, signEvents } from './captures.ts';
import { createBenchDirectory } from './cleanup.ts';
import { type BenchProgress, type BenchResult, percentile, rounded } from './result.ts';

const SMALLER_BY = 10;
const PLACES = 10;
const STEPS = ['inspecting', 'storing', 'loading', 'stocking'];
const PAGE_ITEMS = 30;
const ROUNDS = 40;
/** The events are a second apart. */
const FIRST_TIME = Date.UTC(2024, 0, 1);

const itemOf = (i: number): string => `urn:epc:id:sgtin:9521321.012345.${i}`;
const placeOf = (i: number): string => `urn:epc:id:sgln:9521321.0000${i % PLACES}.0`;
const timeOf = (i: number): number => FIRST_TIME + 1_000 * i;

/** For each query, the events on its page, and its parameters for the event `i`, which is anywhere in the history. */
const QUERIES: Readonly<Record<string, readonly [number, (i: number) => string]>> = {
  newest: [PAGE_ITEMS, () => ''],
  stepAndPlace: [PAGE_ITEMS, i => `EQ_bizStep=${STEPS[i % STEPS.length]}&EQ_bizLocation=${placeOf(i)}`],
  item: [1, i => `MATCH_epc=${itemOf(i)}`],
  pastMinute: [
    PAGE_ITEMS,
    i => `GE_eventTime=${new Date(timeOf(i)).toISOString()}&LT_eventTime=${new Date(timeOf(i + 60)).toISOString()}`,
  ],
};

/** Writes blocks of one transaction into a node's store, which indexes them. Executing them would take much longer. */
async function record(
  store: Store,
  { genesis, senders }: BenchNetwork,
  count: number,
  onDone: (count: number) => void,
) {
  const first = genesisBlock(genesis).state;
  let { id, header } = first;
  const unchanged = { certificate: null, changes: new Map(), undo: new Map() };
  await store.commit({ block: { id, header, transactions: [] }, receipts: [], ...unchanged });
  for (let from = 0; from < count; from += OPERATIONS_MAX) {
    const numbers = Array.from({ length: OPERATIONS_MAX }, (_, offset) => from + offset);
    const sent = numbers.map(i =>
      objectEvent(timeOf(i), {
        epcList: [itemOf(i)],
        bizStep: STEPS[i % STEPS.length],
        bizLocation: { id: placeOf(i) },
      }),
    );
    const events = sent.map(event => ({
      kind: 'supply.recorded',
      attributes: { hash: sha256Hex(event), type: 'ObjectEvent', void: 'false' },
    }));
    const signed = signEvents(genesis.chainId, senders[0]!, sent);
    const receipt: Receipt = { transaction: signed.id, succeeded: true, code: '', concerns: '', operation: 0, events };
    header = { ...header, parent: id, height: header.height + 1, time: header.time + 1_000 };
    id = blockId(header);
    await store.commit({ block: { id, header, transactions: [signed] }, receipts: [receipt], ...unchanged });
    onDone(from + OPERATIONS_MAX);
  }
  return { ...first, id, header };
}

/** The routes of a node, without limits for the caller, over a store and an empty state. */
function serve(store: Store, { genesis }: BenchNetwork, last: Awaited<ReturnType<typeof record>>): FastifyInstance {
  const scheduler = createScheduler();
  const node = { store, genesis, scheduler, chain: { head: last, final: last }, waiters: {}, now: Date.now };
  const chain = chainReader({
    ...node,
    agreement: { blocksBehind: () => 0 },
    spec: engines.get('pbft')!.spec,
  } as never);
  const state = { index: () => ({ get: () => null, list: () => [], listBack: () => [] }) } as never;
  const context: CallContext = {
    isCancelled: false,
    signal: new AbortController().signal,
    caller: null,
    scopes: ['read'],
    tryReserve: () => true,
    charge: () => null,
    subscriptions: null,
    scheduler,
  };
  const app = fastify();
  const lag = { isCurrent: () => true, awaitCurrent: async () => null };
  serveEpcis(app, { chain, state, lag, contextOf: () => context, beginHeader: () => () => '0', recordCall() {} });
  return app;
}

/** Throws unless the page has the expected number of events. */
async function pageMs(app: FastifyInstance, parameters: string, expected: number): Promise<number> {
  const start = performance.now();
  const { body: text } = await app.inject(`/epcis/events?perPage=${PAGE_ITEMS}&${parameters}`);
  const ms = performance.now() - start;
  const found = JSON.parse(text).epcisBody?.queryResults.resultsBody.eventList.length;
  if (found !== expected) throw new Error(`${parameters} returned ${found} events: ${text.slice(0, 200)}`);
  return ms;
}

/**
 * Returns the median time of a page in ms, for the query that slows down most. The limit is its time with a tenth of the
 * events. Both stores are asked in turns, so that they meet the same load. Their state has no records of the events.
 */
export async function benchEventQueries(
  { transactions }: { readonly transactions: number },
  progress: BenchProgress,
): Promise<BenchResult> {
  const counts = [(transactions * OPERATIONS_MAX) / SMALLER_BY, transactions * OPERATIONS_MAX];
  const directory = createBenchDirectory();
  const network = await startBenchNetwork({ validators: 1, senders: 1, isStopped: true });
  const failed = (error: Error) => {
    throw error;
  };
  const options = { genesisId: genesisBlock(network.genesis).state.id, indexes: indexesOf([supplyApi]), failed };
  const stores: Store[] = [];
  try {
    const apps: FastifyInstance[] = [];
    for (const count of counts) {
      const store = await openStore(join(directory.path, String(count)), options);
      stores.push(store);
      apps.push(serve(store, network, await record(store, network, count, done => progress('Indexing', done, count))));
    }
    const medians: Record<string, number[]> = {};
    for (const [name, [expected, parametersOf]] of Object.entries(QUERIES)) {
      const times: number[][] = apps.map(() => []);
      for (let round = 0; round < ROUNDS; round++) {
        progress(`Asking for ${name}`, round, ROUNDS);
        for (const [n, app] of apps.entries())
          times[n]!.push(await pageMs(app, parametersOf(randomInt(counts[n]! - PAGE_ITEMS)), expected));
      }
      medians[name] = times.map(each => rounded(percentile(each, 0.5), 2));
    }
    const [limit, value] = Object.values(medians).toSorted((a, b) => a[0]! / a[1]! - b[0]! / b[1]!)[0] as [
      number,
      number,
    ];
    const figures = { events: counts, pageMs: medians };
    return { name: 'event-queries', value, unit: 'ms', ratio: rounded(limit / value, 3), limit, figures };
  } finally {
    for (const store of stores) await store.close();
    await network.close();
    directory.remove();
  }
}

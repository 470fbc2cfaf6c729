/**
 * All benchmarks by name. Those with `short` sizes form the short set, which runs on every change. The others take
 * minutes each.
 */

import { benchClients } from './clients.ts';
import { benchEngineChange } from './engine-change.ts';
import { benchEtcd } from './etcd-gateway.ts';
import { benchFailover } from './failover.ts';
import { benchFlood } from './flood.ts';
import { benchLatency } from './latency.ts';
import { benchPeerFlood } from './peer-flood.ts';
import { benchRaft3 } from './raft3.ts';
import type { Bench, BenchSizes } from './result.ts';
import { benchRpc } from './rpc.ts';
import { benchSlowDisk } from './slow-disk.ts';
import { benchSnapshot } from './snapshot.ts';
import { benchSoak } from './soak.ts';
import { benchState } from './state.ts';
import { benchStateCache } from './state-cache.ts';
import { benchSync } from './sync.ts';
import { benchEvents, benchTps } from './tps.ts';
import { benchWideArea } from './wide-area.ts';

const VALIDATORS = 4;
/**
 * Transactions of `tps`, after as many to warm up. Benchmarks that load a network relative to its capacity measure that
 * with as many. With a fifth, the nodes are still cold, and "half load" is some 40 %.
 */
const TPS_TRANSACTIONS = 60_000;
/** A short run of `latency` has no time for that. */
const CAPACITY_TRANSACTIONS_PER_SECOND = 3_000;

/** Lets the compiler check that a benchmark uses only sizes for which it has defaults. */
const bench = <Size extends keyof BenchSizes>(definition: Bench<Size>): Bench<Size> => definition;

export const benches: Readonly<Record<string, Bench>> = {
  tps: bench({
    about: 'transfers committed on all validators per second',
    defaults: { transactions: TPS_TRANSACTIONS, validators: VALIDATORS, delayMs: 0 },
    short: { transactions: 20_000, floor: 0.25 },
    run: ({ transactions, validators, delayMs }, progress) =>
      benchTps({ transactions, validators, senders: 1_000, delayMs }, progress),
  }),
  events: bench({
    about: 'supply-chain events of 1 KB committed on all validators per second',
    defaults: { transactions: 10_000, validators: VALIDATORS, delayMs: 0 },
    run: ({ transactions, validators, delayMs }, progress) =>
      benchEvents({ transactions, validators, senders: 100, delayMs }, progress),
  }),
  contracts: bench({
    about: 'ERC-20 transfers committed on all validators per second, beside tps',
    defaults: { transactions: 10_000, validators: VALIDATORS },
    run: async ({ transactions, validators }, progress) =>
      (await import('./contracts.ts')).benchContracts({ transactions, validators, senders: 1_000 }, progress),
  }),
  module: bench({
    about: 'puts of an installed copy of kv committed on all validators per second, beside those of kv itself',
    defaults: { transactions: 10_000, validators: VALIDATORS, rounds: 3 },
    run: async (sizes, progress) => (await import('./module.ts')).benchModule(sizes, progress),
  }),
  past: bench({
    about: 'time of a call of a contract many blocks back, beside one in the newest block',
    defaults: { blocks: 100_000 },
    run: async ({ blocks }, progress) => (await import('./past.ts')).benchPast(blocks, progress),
  }),
  machine: bench({
    about: 'gas per second of contracts that compute, beside geth if it is installed; and the slowest transactions',
    defaults: { rounds: 9 },
    run: async ({ rounds }, progress) => (await import('./machine.ts')).benchMachine(rounds, progress),
  }),
  import: bench({
    about: 'time and memory to import the slots of a contract, beside a tenth of them; and to start a node with them',
    defaults: { keys: 1_000_000 },
    run: async (sizes, progress) => (await import('./import.ts')).benchImport(sizes, progress),
  }),
  export: bench({
    about: 'transfers exported to SQLite and to PostgreSQL per second, beside tps; and memory',
    defaults: { transactions: TPS_TRANSACTIONS, validators: VALIDATORS },
    run: async (sizes, progress) => (await import('./export.ts')).benchExport(sizes, progress),
  }),
  kafka: bench({
    about: 'transfers exported to Kafka per second, beside tps; and memory. Needs Java and Maven',
    defaults: { transactions: TPS_TRANSACTIONS, validators: VALIDATORS },
    run: async (sizes, progress) => (await import('./export.ts')).benchKafka(sizes, progress),
  }),
  clients: bench({
    about: 'transfers per second, and their time to finality, if each client sends one at a time and waits for it',
    defaults: { clients: 400, transactions: 30_000, validators: VALIDATORS, delayMs: 0 },
    run: benchClients,
  }),
  gateway: bench({
    about: 'payments per second of waiting callers through the HTTP gateway, beside the client library',
    defaults: { clients: 400, transactions: 4_000, validators: VALIDATORS, rounds: 5 },
    run: async (sizes, progress) => (await import('./http-gateway.ts')).benchHttpGateway(sizes, progress),
  }),
  latency: bench({
    about: 'time from submission to finality, on an idle network and at half load',
    defaults: { transactions: 300, validators: VALIDATORS, seconds: 20, delayMs: 0 },
    short: { transactions: 60, seconds: 6, floor: 0.022 },
    run: ({ transactions, validators, seconds, delayMs }, progress) =>
      benchLatency(
        {
          transactions,
          validators,
          intervalMs: 100,
          halfLoadSeconds: seconds,
          capacityTransactions: Math.min(TPS_TRANSACTIONS, Math.ceil(CAPACITY_TRANSACTIONS_PER_SECOND * seconds)),
          delayMs,
        },
        progress,
      ),
  }),
  flood: bench({
    about: 'time from submission to finality while another member overloads the network with costly signatures',
    defaults: { validators: VALIDATORS, seconds: 15 },
    run: benchFlood,
  }),
  'peer-flood': bench({
    about: 'time from submission to finality while all nodes of a member flood a validator',
    defaults: { seconds: 10 },
    run: benchPeerFlood,
  }),
  failover: bench({
    about: 'longest time without a final block under pbft, raft and paxos when the leader is killed, or frozen',
    defaults: { validators: VALIDATORS, delayMs: 0 },
    run: benchFailover,
  }),
  'engine-change': bench({
    about: 'longest time without a final block when a vote changes the engine',
    defaults: { validators: VALIDATORS, delayMs: 0 },
    run: benchEngineChange,
  }),
  'slow-disk': bench({
    about: 'time from submission to finality while one validator has a slow disk, and while all have',
    defaults: { validators: VALIDATORS, seconds: 10, syncMs: 100 },
    run: benchSlowDisk,
  }),
  soak: bench({
    about: 'memory growth, latency and disk usage over a long time at half load',
    defaults: { validators: VALIDATORS, seconds: 600 },
    run: ({ validators, seconds }, progress) =>
      benchSoak({ validators, seconds, capacityTransactions: TPS_TRANSACTIONS }, progress),
  }),
  raft3: bench({
    about: 'writes of 256 bytes per second on three nodes under Raft, compared with etcd if it is installed',
    defaults: { transactions: 60_000, seconds: 5 },
    run: ({ transactions, seconds }, progress) => benchRaft3({ transactions, secondsEach: seconds }, progress),
  }),
  etcd: bench({
    about: 'puts of 256 bytes per second through the gateway for etcd on three nodes under Raft, beside etcd itself',
    defaults: { clients: 400, seconds: 10 },
    run: benchEtcd,
  }),
  sync: bench({
    about: 'transactions that a validator replays per second after it was offline',
    defaults: { transactions: 200_000, validators: VALIDATORS, delayMs: 0 },
    short: { transactions: 40_000, floor: 0.19 },
    run: ({ transactions, validators, delayMs }, progress) =>
      benchSync({ transactions, validators, delayMs }, progress),
  }),
  snapshot: bench({
    about: 'time in which a new node downloads a large state as a snapshot',
    defaults: { keys: 1_000_000, delayMs: 0, megabits: 0 },
    run: benchSnapshot,
  }),
  state: bench({
    about: 'time to update the state tree, per key, in blocks of 1,000 updates',
    defaults: { keys: 1_000_000, blocks: 300 },
    short: { keys: 1_000_000, blocks: 20, floor: 0.12 },
    run: ({ keys, blocks }, progress) => benchState({ keys, blocks }, progress),
  }),
  'state-cache': bench({
    about: 'time to read and update a state ten times larger than its cache, per key, in blocks of 1,000 updates',
    defaults: { keys: 1_000_000, blocks: 100, valueBytes: 0 },
    run: benchStateCache,
  }),
  rpc: bench({
    about: 'transactions that a node accepts per second in batches, and single calls per second',
    defaults: { transactions: 60_000, seconds: 2, rounds: 5 },
    short: { transactions: 20_000, seconds: 1, rounds: 3, floor: 0.04 },
    run: benchRpc,
  }),
  accounts: bench({
    about: 'transfers committed on all validators per second when many accounts take turns',
    defaults: { transactions: 60_000, validators: VALIDATORS, keys: 50_000 },
    run: async ({ transactions, validators, keys }, progress) => ({
      ...(await benchTps({ transactions, validators, senders: keys }, progress)),
      name: 'accounts',
    }),
  }),
  'wide-area': bench({
    about: 'block interval of validators on five continents, in virtual time',
    defaults: { validators: 100, blocks: 20 },
    run: async ({ validators, blocks }, progress) => benchWideArea({ validators, blocks }, progress),
  }),
};

/**
 * All benchmarks by name. Those with `short` sizes form the short set, which runs on every change. The others take
 * minutes each.
 */
import { benchFault } from './fault.ts';
import { benchGateway } from './gateway.ts';
import { benchGrowth } from './growth.ts';
import { benchHistory } from './history.ts';
import { benchKv } from './kv.ts';
import { benchLatency } from './latency.ts';
import { benchMemory } from './memory.ts';
import { benchOverload } from './overload.ts';
import { benchProfile } from './profile.ts';
import { benchRaft3 } from './raft3.ts';
import type { Bench } from './result.ts';
import { benchRpc } from './rpc.ts';
import { benchSnapshot } from './snapshot.ts';
import { benchSoak } from './soak.ts';
import { benchState } from './state.ts';
import { benchStateCache } from './state-cache.ts';
import { benchSubscribers } from './subscribers.ts';
import { benchSync } from './sync.ts';
import { benchTps } from './tps.ts';
import { benchWideArea } from './wide-area.ts';

const VALIDATORS = 4;
/** Transactions to estimate the capacity of a network, in benchmarks that load it relative to its capacity. */
const CAPACITY = { warmUp: 12_000, transactions: 12_000 };

export const benches: Readonly<Record<string, Bench>> = {
  tps: {
    about: 'transfers committed on all validators per second',
    short: { transactions: 20_000, floor: 0.25 },
    run: ({ transactions = 60_000, validators = VALIDATORS, delayMs }, progress) =>
      benchTps({ transactions, validators, senders: 1_000, delayMs }, progress),
  },
  latency: {
    about: 'time from submission to finality, on an idle network and at half load',
    short: { transactions: 100, seconds: 6, floor: 0.022 },
    run: ({ transactions = 300, validators = VALIDATORS, seconds = 20, delayMs }, progress) =>
      benchLatency(
        { transactions, validators, intervalMs: 100, halfLoadSeconds: seconds, capacity: CAPACITY, delayMs },
        progress,
      ),
  },
  overload: {
    about: 'transfers committed per second when three times as many are submitted',
    short: null,
    run: ({ validators = VALIDATORS, seconds = 60 }, progress) =>
      benchOverload({ validators, seconds, capacity: CAPACITY }, progress),
  },
  fault: {
    about: 'longest time without a final block when the proposer is killed at half load',
    short: null,
    run: ({ validators = VALIDATORS, seconds = 15 }, progress) =>
      benchFault({ validators, seconds, capacity: CAPACITY }, progress),
  },
  soak: {
    about: 'memory growth, latency and disk usage over a long time at half load',
    short: null,
    run: ({ validators = VALIDATORS, seconds = 600 }, progress) =>
      benchSoak({ validators, seconds, capacity: CAPACITY }, progress),
  },
  raft3: {
    about: 'writes of 256 bytes per second on three nodes under Raft, compared with etcd if it is installed',
    short: null,
    run: ({ transactions = 60_000, seconds = 5 }, progress) =>
      benchRaft3({ transactions, secondsEach: seconds }, progress),
  },
  sync: {
    about: 'transactions that a validator replays per second after it was offline',
    short: { transactions: 40_000, floor: 0.19 },
    run: ({ transactions = 200_000, validators = VALIDATORS, delayMs }, progress) =>
      benchSync({ transactions, validators, delayMs }, progress),
  },
  snapshot: {
    about: 'time in which a new node downloads a large state as a snapshot',
    short: null,
    run: ({ keys = 1_000_000, delayMs }, progress) => benchSnapshot({ keys, delayMs }, progress),
  },
  state: {
    about: 'time to update the state tree, per key, in blocks of 1,000 updates',
    short: { keys: 1_000_000, blocks: 20, floor: 0.12 },
    run: ({ keys = 1_000_000, blocks = 300 }, progress) => benchState({ keys, blocks }, progress),
  },
  'state-cache': {
    about: 'time to read and update a state ten times larger than its cache, per key, in blocks of 1,000 updates',
    short: null,
    run: ({ keys = 1_000_000, blocks = 100 }, progress) => benchStateCache({ keys, blocks }, progress),
  },
  rpc: {
    about: 'transactions that a node accepts per second in batches, and single calls per second',
    short: { transactions: 40_000, seconds: 1, floor: 0.04 },
    run: ({ transactions = 60_000, seconds = 2 }, progress) => benchRpc({ transactions, rounds: 5, seconds }, progress),
  },
  kv: {
    about: 'transfers committed on all validators per second without client signatures',
    short: null,
    run: ({ transactions = 60_000, validators = VALIDATORS }, progress) =>
      benchKv({ transactions, validators, senders: 1_000 }, progress),
  },
  accounts: {
    about: 'transfers committed on all validators per second when many accounts take turns',
    short: null,
    run: async ({ transactions = 60_000, validators = VALIDATORS, keys = 50_000 }, progress) => ({
      ...(await benchTps({ transactions, validators, senders: keys }, progress)),
      name: 'accounts',
    }),
  },
  history: {
    about: 'time to read old transactions from full blocks, and to start again with them',
    short: null,
    run: ({ transactions = 1_000_000, seconds = 3 }, progress) => benchHistory({ transactions, seconds }, progress),
  },
  subscribers: {
    about: 'processor time of a node whose subscribers each wait for one account or item',
    short: null,
    run: ({ keys = 400, seconds = 8 }, progress) => benchSubscribers({ subscribers: keys, seconds }, progress),
  },
  gateway: {
    about: 'EPCIS documents with one event that the capture interface records per second',
    short: null,
    run: ({ transactions = 3_000, validators = VALIDATORS }, progress) =>
      benchGateway({ documents: transactions, validators }, progress),
  },
  memory: {
    about: 'peak memory of a validator over many transactions',
    short: null,
    run: ({ transactions = 200_000, validators = VALIDATORS }, progress) =>
      benchMemory({ transactions, validators }, progress),
  },
  profile: {
    about: 'processor time of a transaction by component',
    short: null,
    run: ({ transactions = 20_000, validators = VALIDATORS }, progress) =>
      benchProfile({ transactions, validators }, progress),
  },
  growth: {
    about: 'costs of a larger state, more validators and larger transactions',
    short: null,
    run: ({ keys = 1_000_000, blocks = 100, validators = 16, transactions = 8_000 }, progress) =>
      benchGrowth({ keys, blocks, validators, transactions }, progress),
  },
  'wide-area': {
    about: 'block interval of validators on five continents, in virtual time',
    short: null,
    run: async ({ validators = 100, blocks = 20 }, progress) => benchWideArea({ validators, blocks }, progress),
  },
};

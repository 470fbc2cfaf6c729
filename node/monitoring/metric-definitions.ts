/**
 * Every metric of a node. This table defines what Prometheus scrapes, and docs/reference/metrics.md. Dashboards and
 * alerts depend on the names: metrics are added, never renamed.
 */
import type { Chain } from '../../ledger/chain.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import { treeSize } from '../../ledger/state/tree.ts';
import type { Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import { QUOTA_LIMITS } from '../../server/http/quota.ts';
import type { Agreement } from '../agreement/agreement.ts';
import { forkReasonOf, UNREADY_CODES, type UnreadyReason } from '../agreement/readiness.ts';
import type { NetworkClock } from '../clock.ts';
import { BOTTLENECKS } from '../intake/bottleneck.ts';
import { type ChainReader, CONNECTION_LIMITS, type StateReader } from '../rpc/ports.ts';
import type { VerificationPool } from '../signatures/verification-pool.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { StateCache } from '../state/state-cache.ts';
import type { Store } from '../storage/store.ts';
import type { DiskWatch } from './disk-watch.ts';

/** What the gauges are read from, at each scrape. */
export interface MeasuredParts {
  readonly chain: Chain;
  readonly reader: ChainReader;
  readonly state: Pick<StateReader, 'range' | 'list'>;
  readonly pool: Mempool;
  readonly agreement: Agreement;
  readonly cache: StateCache;
  readonly verifier: Verifier;
  readonly verificationPool: VerificationPool | null;
  /**
   * The final height when the node started. Counters are relative to it, because Prometheus expects a counter to start
   * again with the process.
   */
  readonly firstHeight: Height;
  /** How long a block has been overdue; 0 if none is. */
  overdueMs(): Millis;
  unreadyReasons(): readonly UnreadyReason[];
  readonly store: Pick<Store, 'totalStallMs'>;
  readonly disk: DiskWatch;
  readonly clock: NetworkClock;
  /** The node's validator key; null for an observer. */
  readonly self: NodeId | null;
  /** Requests of clients and other nodes that failed on damaged data in the store. */
  readonly damageFound: number;
}

export interface MetricDefinition {
  readonly type: 'gauge' | 'counter' | 'histogram';
  readonly help: string;
  readonly labels?: readonly string[];
  /** All values of the only label, if they are known. */
  readonly values?: readonly string[];
  /** Of a histogram; {@link SECONDS} if there are none. */
  readonly buckets?: readonly number[];
  /** Returns the value at each scrape. Without it, `metrics.ts` records the metric. */
  readonly read?: (parts: MeasuredParts) => number;
  /** When an operator should act, and how. */
  readonly alarm?: string;
}

export const SECONDS: readonly number[] = [0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30];

const definitions = {
  quorate_node_unready: {
    type: 'gauge',
    help: '1 for each reason why /health/ready responds with 503',
    labels: ['code'],
    values: Object.keys(UNREADY_CODES),
    alarm:
      '1 with the code `DISK_STALLED`, `DISK_FULL` or `STORE_FAILED`: check the disk. The node continues by itself.',
  },
  quorate_consensus_height: {
    type: 'gauge',
    help: 'Height of the last final block',
    read: ({ chain }) => chain.final.header.height,
  },
  quorate_consensus_view: {
    type: 'gauge',
    help: 'View or round within the height; under raft and paxos the term or ballot, which grows with each leader',
    read: ({ agreement }) => agreement.status().view,
    alarm:
      'Above 2 for more than a minute; under `raft` and `paxos`, more than 2 higher than five minutes ago: one ' +
      'leader after the other fails. Look for missing validators, wrong clocks and faults of the network.',
  },
  quorate_consensus_rounds_total: {
    type: 'counter',
    help: 'Views that ended, decided or not',
    read: ({ chain, firstHeight, agreement }) =>
      chain.final.header.height - firstHeight + agreement.status().viewChanges,
    alarm:
      'Grows faster than the height: a leader is down or too slow, or all are overloaded. `quorate node status` ' +
      'names it as `missing` or `late`.',
  },
  quorate_consensus_overdue_seconds: {
    type: 'gauge',
    help: 'How long a block has been overdue, because transactions wait or the heartbeat has passed; 0 if none is',
    read: ({ overdueMs }) => overdueMs() / 1_000,
    alarm:
      'Above 60 on all nodes: less than a quorum is running, connected and voting. `quorate node status` names the ' +
      'missing validators, and the network continues when enough are back. One that runs but is missing has lost its ' +
      'votes, as its log says. On one node only: it is cut off, so check its log, peers and clock.',
  },
  quorate_consensus_missing_validators: {
    type: 'gauge',
    help: 'Validators not heard from lately',
    read: ({ agreement }) => agreement.status().missing.length,
    alarm:
      'Above 0 for minutes: call the operators of those that `quorate node status` names, as one more failure may ' +
      'stop the network. A validator is missing after three heights or, while no block is made, three of the longest ' +
      'timeouts (24 s). Under `raft` and `paxos`, only the leader knows them while blocks are made.',
  },
  quorate_consensus_late_validators: {
    type: 'gauge',
    help: 'Validators whose last turns to lead have timed out',
    read: ({ agreement }) => agreement.status().late?.length ?? 0,
    alarm:
      'Stays above 0: have its operator check its disk, signer, bandwidth and clock, and its connection to the ' +
      'validator that leads before it. Several late ones suggest overload.',
  },
  quorate_consensus_equivocations_total: {
    type: 'counter',
    help: 'Equivocations of validators seen',
    read: ({ agreement }) => agreement.status().equivocations,
    alarm:
      'Grows: the key of a validator was stolen, or it runs twice. `node_getEvidence` returns both signatures. Vote ' +
      'the validator out; under `pos`, run `quorate staking slash` before its stake can be withdrawn.',
  },
  quorate_consensus_voting: {
    type: 'gauge',
    help: '1 while this node votes',
    read: ({ agreement }) => Number(agreement.status().voting),
    alarm:
      '0 for minutes on a validator, or on a node that voted within the last day: `/health/ready` and `quorate ' +
      'doctor` say why. If the record of its votes is missing or old, make sure that no other process has the key.',
  },
  quorate_consensus_validator: {
    type: 'gauge',
    help: '1 while the key of this node is in the validator set, whether it votes or not',
    read: ({ chain, self }) => Number(chain.final.validators.some(validator => validator.key === self)),
  },
  quorate_consensus_forked: {
    type: 'gauge',
    help: '1 while this node is on another chain than the rest of the network',
    read: ({ agreement }) =>
      Number(forkReasonOf({ phase: agreement.status().phase, forkReason: agreement.forkReason() }) !== null),
    alarm:
      '1: what the node records may never count. `/health/ready` says whether the chain has split, or `genesis.json` ' +
      'lacks a succession that the others follow.',
  },
  quorate_consensus_round_duration_seconds: {
    type: 'histogram',
    help: 'From the first message of a height to its decision',
  },
  quorate_consensus_block_interval_seconds: {
    type: 'histogram',
    help: 'Time between two final blocks',
  },
  quorate_consensus_early_blocks_seconds_total: {
    type: 'counter',
    help: 'Time spent waiting for blocks that their proposers had dated ahead',
    labels: ['proposer'],
    alarm:
      'Grows by more than 0.02 a second: the proposer dates its blocks further ahead than `driftMs`, and every vote ' +
      'waits. No leader is replaced for that. Ask its operator about the clock and the software; if it continues, ' +
      'vote the validator out.',
  },
  quorate_signer_seconds: {
    type: 'histogram',
    help: 'Time that a signer outside the node takes for a vote',
    alarm:
      'Median above 0.1: the network waits for up to three votes whenever this validator leads. Check the disk of ' +
      'the signer, its key module, and the connection to it.',
  },
  quorate_clock_offset_seconds: {
    type: 'gauge',
    help:
      "How far this machine's clock is ahead of the validators' clocks, negative if behind; NaN until a quorum of " +
      'them is known',
    read: ({ clock }) => (clock.aheadMs() ?? Number.NaN) / 1_000,
    alarm:
      'Beyond half a second either way: set the clock, and run NTP. The node uses the clocks of the validators ' +
      'meanwhile, while it is connected to a quorum.',
  },
  quorate_mempool_transactions: {
    type: 'gauge',
    help: 'Transactions waiting for a block',
    read: ({ pool }) => pool.transactions,
  },
  quorate_mempool_bytes: {
    type: 'gauge',
    help: 'Size of the waiting transactions in bytes',
    read: ({ pool }) => pool.bytes,
  },
  quorate_mempool_rejected_total: {
    type: 'counter',
    help: 'Transactions refused, by code',
    labels: ['code'],
    alarm:
      'Jumps with the code `BAD_SIGNATURE`: a broken client, or an attempted fraud. Find the address in the log of ' +
      'your proxy.',
  },
  quorate_mempool_busy_total: {
    type: 'counter',
    help: 'Transactions refused with BUSY, by what was too slow for them',
    labels: ['bottleneck'],
    values: BOTTLENECKS,
    alarm:
      'Grows for minutes. `signatures`: add cores. `line`: check the bandwidth to the validators; overloaded ones ' +
      'look like a slow link, too. `blocks`: check `/health/ready`, and look for a slow or missing validator. If ' +
      'there is none, the network is at its capacity, as in a bulk import.',
  },
  quorate_budget_used_bytes: {
    type: 'gauge',
    help: 'Bytes that count against the budget of a member on this day',
    labels: ['member'],
  },
  quorate_budget_used_ratio: {
    type: 'gauge',
    help: 'The same as a share of the budget; 0 if the network has none',
    labels: ['member'],
    alarm:
      'Above 0.8: at 1 the member is stopped until 00:00 UTC. Have it find the application that records so much, or ' +
      'vote for a larger `budget.bytesPerDay`. See docs/budget.md.',
  },
  quorate_verification_workers: {
    type: 'gauge',
    help: 'Threads that verify the signatures of clients; 0: the main thread does',
    read: ({ verificationPool }) => verificationPool?.workers ?? 0,
  },
  quorate_verification_waiting_signatures: {
    type: 'gauge',
    help: 'Signatures waiting for verification; those of slower curves count several times',
    read: ({ verifier }) => verifier.waiting(),
    alarm: 'Stays above 5,000: clients get `BUSY`. Add cores, or raise `verification.workers` if cores are idle.',
  },
  quorate_network_peers: {
    type: 'gauge',
    help: 'Connected nodes',
    read: ({ agreement }) => agreement.network.peers().length,
    alarm:
      'Lower than on the other validators: check the firewall and the address, and look for `refused a connection` ' +
      'in both logs. Changes again and again: the network is unstable, or a home directory runs twice; `peer ' +
      'connected` in the log names the addresses.',
  },
  quorate_standby_waiting: {
    type: 'gauge',
    help: '1 if this node is one of a standby pair and does not have the lease',
    read: ({ agreement }) => Number(agreement.standby?.role === 'standby'),
    alarm: 'Changes: a node has taken over. The log of the other one says why.',
  },
  quorate_membership_nodes: {
    type: 'gauge',
    help: 'Registered nodes by member, name and state: alive, suspect, failed or left',
    labels: ['member', 'name', 'state'],
    alarm: 'A node is `failed` for minutes: tell its member. If all others are, check the network of this one.',
  },
  quorate_network_bytes_sent_total: {
    type: 'counter',
    help: 'Bytes sent to peers',
    read: ({ agreement }) => agreement.network.counters.bytesSent,
  },
  quorate_network_bytes_received_total: {
    type: 'counter',
    help: 'Bytes received from peers',
    read: ({ agreement }) => agreement.network.counters.bytesReceived,
  },
  quorate_network_messages_dropped_total: {
    type: 'counter',
    help: 'Messages dropped because a peer read too slowly',
    read: ({ agreement }) => agreement.network.counters.directDropped,
    alarm: 'Grows: check the load of that peer, and the network to it. Dropped votes are sent again.',
  },
  quorate_network_messages_gossiped_total: {
    type: 'counter',
    help: 'Messages published by gossip: for nodes that direct delivery may not reach, or as network.dissemination says',
    read: ({ agreement }) => agreement.network.counters.gossipPublished,
    alarm:
      'Grows with every block: this node or an observer beside it has no connection to a validator that is up, and ' +
      'messages take detours. Unless that is intended, list all validators in `network.peers`, and check the firewall.',
  },
  quorate_network_gossip_received_total: {
    type: 'counter',
    help: 'Messages received by gossip, copies included',
    read: ({ agreement }) => agreement.network.counters.gossipReceived,
  },
  quorate_network_floods_total: {
    type: 'counter',
    help: 'Times that the input of peers was held back for five seconds, because they sent too much',
    read: ({ agreement }) => agreement.network.counters.floods,
    alarm: 'Grows: `PEER_FLOOD` in the log says which peers.',
  },
  quorate_sync_polls_total: {
    type: 'counter',
    help: 'Times that this node has asked a peer for its height, because blocks may not reach it otherwise',
    read: ({ agreement }) => agreement.polls(),
  },
  quorate_sync_syncing: {
    type: 'gauge',
    help: '1 while the node fetches blocks from peers',
    read: ({ reader }) => Number(reader.syncStatus().syncing),
  },
  quorate_sync_blocks_behind: {
    type: 'gauge',
    help: 'Final blocks that this node has yet to fetch',
    read: ({ reader }) => reader.syncStatus().blocksBehind,
    alarm:
      'Above 10 for minutes: wait if it falls. Otherwise look for `a peer failed during block sync` in the log. With ' +
      'the outcome `empty`, that peer does not have the blocks.',
  },
  quorate_ledger_oldest_height: {
    type: 'gauge',
    help: 'Lowest height whose block this node has',
    read: ({ reader }) => reader.oldestHeight,
  },
  quorate_ledger_state_keys: {
    type: 'gauge',
    help: 'Keys in the final state',
    read: ({ chain }) => treeSize(chain.final.tree),
  },
  quorate_ledger_state_memory_bytes: {
    type: 'gauge',
    help: 'Memory that the state takes',
    read: ({ cache }) => cache.bytes,
  },
  quorate_ledger_supply_index_memory_bytes: {
    type: 'gauge',
    help: 'Estimate of the memory that the modules’ ordered indexes of the state take',
    read: ({ cache }) => cache.keyPages.bytes,
  },
  quorate_ledger_state_pages: {
    type: 'gauge',
    help: 'Parts of the state that are swapped out to the disk',
    read: ({ cache }) => cache.pages,
  },
  quorate_ledger_state_disk_bytes: {
    type: 'gauge',
    help: 'Disk space of the swapped-out state and ids of transactions, in an unnamed file',
    read: ({ cache }) => cache.diskBytes,
  },
  quorate_ledger_state_page_reads_total: {
    type: 'counter',
    help: 'Parts of the state read from the disk',
    read: ({ cache }) => cache.reads,
    alarm:
      'Grows by more than the number of transactions: the part of the state or of its indexes that is in use ' +
      'exceeds `storage.stateCacheMb`, or has values of 512 bytes or more, which stay on the disk once they were ' +
      'moved there. Add memory.',
  },
  quorate_ledger_id_chunk_reads_total: {
    type: 'counter',
    help: 'Chunks of the ids of recorded transactions read from the disk',
    read: ({ cache }) => cache.idChunkReads,
    alarm:
      'Grows by more than the number of transactions: a client or peer repeats older ones. Find the application that ' +
      'retries, or lower `rpc.callsPerSecond`.',
  },
  quorate_ledger_time_ahead_seconds: {
    type: 'gauge',
    help: "How far the time of the last final block is ahead of the validators' clocks; 0 if it is not",
    read: ({ chain, clock }) => Math.max(0, chain.final.header.time - clock.now()) / 1_000,
    alarm:
      'Above 1 for minutes: nothing on the ledger expires. See "A ledger whose time is ahead" in docs/recovery.md.',
  },
  quorate_ledger_block_seconds: {
    type: 'histogram',
    help: 'Time to execute a block',
    alarm: 'p99 above 0.5: check the disk, the processor and other programs on the machine.',
  },
  quorate_ledger_transactions_total: {
    type: 'counter',
    help: 'Transactions recorded since the node started',
  },
  quorate_storage_stall_seconds_total: {
    type: 'counter',
    help: 'Time that consensus and block sync have waited for earlier blocks to be written',
    read: ({ store }) => store.totalStallMs() / 1_000,
    alarm:
      'Grows by more than 0.5 a second: usual while a node catches up. Otherwise use a faster disk or more cores, ' +
      'and send audits and searches to an observer.',
  },
  quorate_storage_damage_total: {
    type: 'counter',
    help: 'Requests of clients and other nodes that failed on damaged data in the store',
    read: ({ damageFound }) => damageFound,
    alarm: 'Above 0: the node is not ready until it is repaired. See "A wiped or damaged disk" in docs/recovery.md.',
  },
  quorate_storage_sync_seconds: {
    type: 'histogram',
    help: 'Time that a sync of the write-ahead log takes',
    buckets: [0.001, 0.002, ...SECONDS],
    alarm:
      'Median above 0.05: a validator delays the whole network whenever it leads. Put `storage.directory` on a disk ' +
      'of its own, or a faster one. If `nodejs_eventloop_lag_p50_seconds` is as high, the node lacks processor time ' +
      'instead.',
  },
  quorate_disk_free_bytes: {
    type: 'gauge',
    help: 'Free space on the disk that holds the data directory',
    read: ({ disk }) => disk.space.freeBytes,
    alarm:
      'Below a tenth of `quorate_disk_size_bytes`: the node will stop with `DISK_FULL`. Free some space, or set ' +
      '`storage.retention`.',
  },
  quorate_disk_size_bytes: {
    type: 'gauge',
    help: 'Size of that disk',
    read: ({ disk }) => disk.space.totalBytes,
  },
  quorate_rpc_requests_total: {
    type: 'counter',
    help: 'API calls answered, by method and code (ok: a result)',
    labels: ['method', 'code'],
  },
  quorate_rpc_request_seconds: {
    type: 'histogram',
    help: 'Time to answer a call, by method',
    labels: ['method'],
  },
  quorate_rpc_connections_refused_total: {
    type: 'counter',
    help: 'Connections that the API closed at once, by the limit that was reached',
    labels: ['limit'],
    values: CONNECTION_LIMITS,
    alarm:
      'Grows: to a client, the node seems down or busy. Find the application that leaves connections open, or raise ' +
      '`rpc.connectionsMax`. A proxy on another machine counts as one address, unless it is in `rpc.proxies`.',
  },
  quorate_rpc_throttled_total: {
    type: 'counter',
    help: 'Times that a caller was refused or delayed, by the quota that it had used up',
    labels: ['limit'],
    values: QUOTA_LIMITS,
    alarm:
      'Grows: raise `rpc.callsPerSecond`, list your proxy in `rpc.proxies`, or have the application send less at a ' +
      'time.',
  },
} satisfies Record<string, MetricDefinition>;

export type MetricName = keyof typeof definitions;

export const METRICS: Readonly<Record<MetricName, MetricDefinition>> = definitions;

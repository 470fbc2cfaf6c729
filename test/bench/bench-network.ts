/**
 * Starts a network for benchmarks: real node processes from `network create` with default settings, and funded senders.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rpcClient } from '../../app/client.ts';
import { nodeHomes } from '../../cli/network/directory.ts';
import type { AccountPlan } from '../../cli/network/plan.ts';
import { killNode, runningPid, stopNetworkWithParent, stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { createFundedNetwork, type Sender } from '../support/funded-network.ts';
import { withNodeOption } from '../support/node-option.ts';
import { addObserver } from '../support/observers.ts';
import { type PeerProxy, startPeerProxy } from '../support/peer-proxy.ts';
import { type Line, slowLines } from '../support/slow-lines.ts';
import { createBenchDirectory } from './cleanup.ts';

const SENDER_BASE_UNITS = 1_000_000_000n;
const LEADER_TIMEOUT_MS = 20_000;
const POLL_MS = 100;

export interface BenchNode {
  readonly name: string;
  readonly home: string;
  readonly url: string;
  readonly rpc: Rpc;
}

/** Disposing of it stops the nodes and removes their files. */
export interface BenchNetwork extends AsyncDisposable {
  readonly genesis: Genesis;
  readonly nodes: readonly BenchNode[];
  readonly senders: readonly Sender[];
  /** Resident memory of each node in MB: current, without the pages of files, and peak. */
  memory(): { readonly residentMb: number[]; readonly anonymousMb: number[]; readonly peakMb: number[] };
}

/** The line is that between nodes. Clients are not slowed down. */
export interface BenchNetworkOptions extends Line {
  readonly validators: number;
  /** For each observer, how many validators it can reach. Observers follow the validators in `nodes`. */
  readonly observers?: readonly number[];
  /** Number of funded accounts. */
  readonly senders: number;
  /** More funded accounts for each organisation, in their order. */
  readonly moreAccounts?: readonly (readonly AccountPlan[])[];
  readonly engine?: string;
  /** Default: the newest. */
  readonly rulesVersion?: number;
  /** An option of Node for the processes of the nodes. */
  readonly nodeOption?: string;
  /** Leaves it to the caller to start the nodes. */
  readonly isStopped?: boolean;
}

/** Creates a network in a temporary directory, starts its nodes on this machine, and waits until they are ready. */
export async function startBenchNetwork({
  validators,
  observers = [],
  senders,
  moreAccounts = [],
  engine = 'pbft',
  rulesVersion,
  nodeOption = '',
  isStopped = false,
  ...line
}: BenchNetworkOptions): Promise<BenchNetwork> {
  let homes: string[] = [];
  let proxy: PeerProxy | null = null;
  const parent = createBenchDirectory(() => homes.forEach(killNode));
  const directory = join(parent.path, 'net');
  const watchdog = stopNetworkWithParent(directory);
  const close = async () => {
    await Promise.all(homes.map(stopNode));
    watchdog.cancel();
    proxy?.close();
    parent.remove();
  };
  const genesisTime = Date.now();
  const plan = { chainId: 'bench-transfers', genesisTime, engine, validators, senders, baseUnits: SENDER_BASE_UNITS };
  try {
    const { genesis, senders: funded } = await createFundedNetwork(directory, { ...plan, rulesVersion, moreAccounts });
    for (const reachable of observers) await addObserver(directory, reachable);
    homes = nodeHomes(directory).map(each => each.home);
    if (line.delayMs || line.megabits || observers.some(each => each < validators))
      proxy = await startPeerProxy(homes, slowLines(line));
    if (!isStopped) await withNodeOption(nodeOption, () => networkUp(directory));
    const nodes = nodeHomes(directory).map(({ name, home, rpcUrl }) => ({
      name,
      home,
      url: rpcUrl,
      rpc: rpcClient({ urls: [rpcUrl] }),
    }));
    return { genesis, nodes, senders: funded, memory: () => memoryOf(nodes), [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

/**
 * Waits for a leader. Clients submit to the leader, as with etcd: any other node would verify their signatures again.
 */
export async function leaderOf(nodes: readonly BenchNode[]): Promise<BenchNode> {
  for (let waited = 0; waited < LEADER_TIMEOUT_MS; waited += POLL_MS) {
    const infos = await Promise.all(nodes.map(({ rpc }) => rpc.call('node_getInfo', {})));
    const at = infos.findIndex(info => info.ok && info.value.consensus.leader === info.value.validatorKey);
    if (at >= 0) return nodes[at]!;
    await pause(POLL_MS);
  }
  throw new Error(`the network has no leader after ${LEADER_TIMEOUT_MS} ms`);
}

/** The nodes must be running. */
export function memoryOf(nodes: readonly BenchNode[]): ReturnType<BenchNetwork['memory']> {
  const statuses = nodes.map(({ home }) => readFileSync(`/proc/${runningPid(home)}/status`, 'utf8'));
  const field = (status: string, name: string) => Number(new RegExp(`${name}:\\s+(\\d+) kB`).exec(status)?.[1]) / 1024;
  return {
    residentMb: statuses.map(status => Math.round(field(status, 'VmRSS'))),
    anonymousMb: statuses.map(status => Math.round(field(status, 'RssAnon'))),
    peakMb: statuses.map(status => Math.round(field(status, 'VmHWM'))),
  };
}

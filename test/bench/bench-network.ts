/**
 * Starts a network for benchmarks: real node processes from `network create` with default settings, and funded senders.
 */
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeHomes } from '../../cli/network/directory.ts';
import type { AccountPlan } from '../../cli/network/plan.ts';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { type Rpc, rpcClient } from '../../client/rpc.ts';
import type { Genesis } from '../../ledger/genesis.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { createFundedNetwork, type Sender } from '../funded-network.ts';
import { addObserver } from '../observers.ts';
import { type PeerProxy, startPeerProxy } from '../peer-proxy.ts';
import { type Line, slowLines } from '../slow-lines.ts';

const SENDER_BASE_UNITS = 1_000_000_000n;
const UNCHECKED = '\n[bench]\nuncheckedSignatures = true\n';

const TERMINATION_SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const EXIT_INTERRUPTED = 130;

export interface BenchNode {
  readonly name: string;
  readonly home: string;
  readonly url: string;
  readonly rpc: Rpc;
}

export interface BenchNetwork {
  readonly genesis: Genesis;
  readonly nodes: readonly BenchNode[];
  readonly senders: readonly Sender[];
  /** Resident memory of each node in MB: current, without the pages of files, and peak. */
  memory(): { readonly residentMb: number[]; readonly anonymousMb: number[]; readonly peakMb: number[] };
  /** Stops the nodes and removes their files. */
  close(): Promise<void>;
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
  /** Nodes accept client signatures without verifying them, so that the other costs of a transaction are measured. */
  readonly uncheckedSignatures?: boolean;
  /** An option of Node for the processes of the nodes. */
  readonly nodeOption?: string;
  /** Default: now. */
  readonly genesisTime?: Millis;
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
  uncheckedSignatures = false,
  nodeOption = '',
  genesisTime = Date.now(),
  isStopped = false,
  ...line
}: BenchNetworkOptions): Promise<BenchNetwork> {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  const directory = join(parent, 'net');
  let proxy: PeerProxy | null = null;
  const close = async () => {
    for (const name of TERMINATION_SIGNALS) process.off(name, interrupted);
    await Promise.all(nodeHomes(directory).map(each => stopNode(each.home)));
    proxy?.close();
    rmSync(parent, { recursive: true, force: true });
  };
  // The nodes are detached processes, which would keep running after Ctrl-C.
  const interrupted = (): void => void close().finally(() => process.exit(EXIT_INTERRUPTED));
  for (const name of TERMINATION_SIGNALS) process.once(name, interrupted);
  const plan = { chainId: 'bench-transfers', genesisTime, engine, validators, senders, baseUnits: SENDER_BASE_UNITS };
  const { genesis, senders: funded } = await createFundedNetwork(directory, { ...plan, moreAccounts });
  for (const reachable of observers) await addObserver(directory, reachable);
  const homes = nodeHomes(directory).map(each => each.home);
  if (uncheckedSignatures) for (const home of homes) appendFileSync(join(home, 'config.toml'), UNCHECKED);
  try {
    if (line.delayMs || line.megabits || observers.some(each => each < validators))
      proxy = await startPeerProxy(homes, slowLines(line));
    if (!isStopped) await withNodeOption(nodeOption, () => networkUp(directory));
  } catch (error) {
    await close();
    throw error;
  }
  const nodes = nodeHomes(directory).map(({ name, home, rpcUrl }) => ({
    ...{ name, home, url: rpcUrl },
    rpc: rpcClient({ urls: [rpcUrl] }),
  }));
  return { genesis, nodes, senders: funded, memory: () => memoryOf(nodes), close };
}

/** Runs `start` with an environment in which the processes that it starts get `option`. */
async function withNodeOption(option: string, start: () => Promise<unknown>): Promise<void> {
  const { NODE_OPTIONS: before = '' } = process.env;
  process.env.NODE_OPTIONS = `${before} ${option}`;
  try {
    await start();
  } finally {
    process.env.NODE_OPTIONS = before;
  }
}

export async function nodeInfo({ rpc, name }: BenchNode) {
  const info = await rpc.call('node_getInfo', {});
  if (!info.ok) throw new Error(`${name}: ${info.error.code}: ${info.error.message}`);
  return info.value;
}

function memoryOf(nodes: readonly BenchNode[]): ReturnType<BenchNetwork['memory']> {
  const statuses = nodes.map(({ home }) => readFileSync(`/proc/${runningPid(home)}/status`, 'utf8'));
  const field = (status: string, name: string) => Number(new RegExp(`${name}:\\s+(\\d+) kB`).exec(status)?.[1]) / 1024;
  return {
    residentMb: statuses.map(status => Math.round(field(status, 'VmRSS'))),
    anonymousMb: statuses.map(status => Math.round(field(status, 'RssAnon'))),
    peakMb: statuses.map(status => Math.round(field(status, 'VmHWM'))),
  };
}

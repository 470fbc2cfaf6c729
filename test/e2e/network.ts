/** Networks of real node processes in a temporary directory, which tests can start, kill, restart and compare. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, type TestContext } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../app/client.ts';
import { nodeHomes } from '../../cli/network/directory.ts';
import type { AccountPlan, NetworkPlan } from '../../cli/network/plan.ts';
import { killNode, logPath, runningPid, spawnNode, stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import type { Block, MethodName, Methods } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { loadConfig } from '../../node/home/config.ts';
import { loadKey } from '../../server/key-file.ts';
import { createFundedNetwork, type Sender } from '../support/funded-network.ts';
import { withNodeOption } from '../support/node-option.ts';
import { addObserver } from '../support/observers.ts';
import { SNAPSHOT_PATIENCE_OPTION } from '../support/snapshot-patience.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';

export const SENDER_BASE_UNITS = 1_000_000n;

export interface TestNode {
  readonly name: string;
  readonly home: string;
  readonly url: string;
  /** Calls this node only, without retries. */
  readonly rpc: Rpc;
  /** The validator's public key, in the format of `node_getInfo` and of block headers. Empty for an observer. */
  readonly validatorKey: string;
}

export interface TestNetwork {
  readonly directory: string;
  readonly genesis: Genesis;
  readonly nodes: readonly TestNode[];
  readonly senders: readonly Sender[];
}

const LOG_LINES_SHOWN = 25;

export interface NetworkOptions extends Pick<NetworkPlan, 'params' | 'own' | 'staking' | 'rulesVersion'> {
  /** Number of funded accounts. */
  readonly senders: number;
  /** More accounts for each organisation, in their order. */
  readonly moreAccounts?: readonly (readonly AccountPlan[])[];
  /** Default: pbft. */
  readonly engine?: string;
  /** Number of validators, each of its own organisation. Default: 4. */
  readonly validators?: number;
  /** For each observer, how many validators it can reach. Observers follow the validators in `nodes`. */
  readonly observers?: readonly number[];
  /** Number of verification threads of the first validator. Default: depends on the machine. */
  readonly verificationWorkers?: number;
}

/** Creates the files of a network without starting its nodes. They are deleted when the test ends. */
export async function createTestNetwork(
  context: TestContext,
  { verificationWorkers, observers = [], ...plan }: NetworkOptions,
): Promise<TestNetwork> {
  const directory = join(temporaryDirectory(), 'net');
  cleanUpAfter(context, directory);
  const { genesis, senders } = await createFundedNetwork(directory, {
    chainId: 'end-to-end',
    validators: 4,
    baseUnits: SENDER_BASE_UNITS,
    ...plan,
  });
  for (const reachable of observers) await addObserver(directory, reachable);
  const nodes = nodeHomes(directory).map(testNode);
  if (verificationWorkers !== undefined) setWorkers(nodes[0]!, verificationWorkers);
  return { directory, genesis, nodes, senders };
}

function setWorkers({ home }: TestNode, count: number): void {
  const path = join(home, 'config.toml');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/^workers = \d+$/m, `workers = ${count}`));
  expect(loadConfig(path, {}).verification.workers).toBe(count);
}

/** Creates a network, starts every node and waits until each is ready. */
export async function startTestNetwork(context: TestContext, options: NetworkOptions): Promise<TestNetwork> {
  const network = await createTestNetwork(context, options);
  await startAll(network);
  return network;
}

/** Starts every node and waits until each is ready. A validator is ready when it votes. */
export const startAll = ({ directory }: TestNetwork): Promise<unknown> => networkUp(directory);

export const isVoting = async (node: TestNode): Promise<boolean> =>
  (await callNode(node, 'node_getInfo', {})).consensus.voting;

function testNode({ name, home, rpcUrl }: { name: string; home: string; rpcUrl: string }): TestNode {
  const rpc = rpcClient({ urls: [rpcUrl], timeoutMs: 30_000, retryTimeoutMs: 0, consistency: 'local' });
  const keyPath = join(home, 'keys', 'validator.key');
  const validatorKey = existsSync(keyPath) ? publicKeyText(publicKeyOf(loadKey(keyPath))) : '';
  return { name, home, url: rpcUrl, rpc, validatorKey };
}

/**
 * When the test ends, kills all nodes and deletes their files. If the test failed, prints the end of each log first.
 */
function cleanUpAfter({ onTestFinished, task }: TestContext, directory: string): void {
  onTestFinished(async () => {
    if (task.result?.state === 'fail') for (const { name, home } of homesOf(directory)) showLog(name, home);
    for (const { home } of homesOf(directory)) killNode(home);
    await Promise.all(homesOf(directory).map(({ home }) => exited(home)));
  });
}

function homesOf(directory: string): { name: string; home: string }[] {
  try {
    return nodeHomes(directory);
  } catch {
    return [];
  }
}

function showLog(name: string, home: string): void {
  try {
    const lines = readFileSync(logPath(home), 'utf8').trimEnd().split('\n').slice(-LOG_LINES_SHOWN);
    process.stderr.write(`--- the end of the log of ${name} ---\n${lines.join('\n')}\n`);
  } catch {
    process.stderr.write(`--- ${name} has no log ---\n`);
  }
}

function signal(pid: number | null, name: NodeJS.Signals): void {
  try {
    if (pid !== null) process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

const exited = (home: string): Promise<void> => eventually('the process has exited', () => runningPid(home) === null);

/** Kills a running node with SIGKILL and waits until its process has exited. */
export async function kill({ home, name }: TestNode): Promise<void> {
  const pid = runningPid(home);
  expect(pid, `${name} runs`).not.toBeNull();
  signal(pid, 'SIGKILL');
  await exited(home);
}

/**
 * Starts a node with `options` for `node start`, and waits until `/health/ready` or `/health/live` succeeds.
 */
export async function start(
  { home, name, url }: Pick<TestNode, 'home' | 'name' | 'url'>,
  health: 'ready' | 'live' = 'ready',
  ...options: readonly string[]
): Promise<void> {
  let child = spawnNode(home, ...options);
  await eventually(`${name} is ${health}`, () => {
    if (child.exitCode === null) return isHealthy(url, health);
    const lastLine = readFileSync(logPath(home), 'utf8').trimEnd().split('\n').at(-1)!;
    if (!lastLine.includes('PORT_IN_USE')) throw new Error(`${name} exited before it was ${health}: ${lastLine}`);
    // The ports of a stopped node are not reserved, so another process may use one for the moment.
    child = spawnNode(home, ...options);
    return false;
  });
}

/** Starts a node that is far behind. It waits for a snapshot, however long its peers take to create one. */
export const startFromSnapshot = (node: TestNode): Promise<void> =>
  withNodeOption(SNAPSHOT_PATIENCE_OPTION, () => start(node, 'live'));

export async function isHealthy(url: string, health: 'ready' | 'live'): Promise<boolean> {
  try {
    const response = await fetch(`${url}/health/${health}`, { signal: AbortSignal.timeout(5_000) });
    await response.body?.cancel();
    return response.ok;
  } catch {
    return false;
  }
}

/** Stops every node as an operator does. Fails if a node did not exit by itself and had to be killed. */
export async function stopAll({ nodes }: TestNetwork): Promise<void> {
  const outcomes = await Promise.all(nodes.map(({ home }) => stopNode(home)));
  expect(outcomes.filter(each => each === 'killed')).toEqual([]);
}

/** Calls an RPC method of a node. Throws if the call fails. */
export const callNode = async <M extends MethodName>(
  { rpc }: TestNode,
  method: M,
  params: Methods[M]['params'],
): Promise<Methods[M]['result']> => unwrap(await rpc.call(method, params));

export const finalHeight = async (node: TestNode): Promise<number> =>
  (await callNode(node, 'chain_getStatus', {})).finalHeight;

/** Waits until a node has a final block above `height`. */
export const waitPastHeight = (node: TestNode, height: number): Promise<void> =>
  eventually(`${node.name} is past height ${height}`, async () => (await finalHeight(node)) > height);

/** Waits until every node has the same head and that head is final. Returns its height. */
export async function waitForSameHead(nodes: readonly TestNode[]): Promise<number> {
  let height = 0;
  await eventually('every node has the same final head', async () => {
    const statuses = await Promise.all(nodes.map(node => callNode(node, 'chain_getStatus', {})));
    height = statuses[0]!.finalHeight;
    return statuses.every(each => each.head === statuses[0]!.head && each.finalHeight === height);
  });
  return height;
}

const BLOCKS_AT_ONCE = 100;

/** Returns the blocks of a node from height 1 to `height`. */
export async function chainOf(node: TestNode, height: number): Promise<Block[]> {
  const blocks: Block[] = [];
  while (blocks.length < height) {
    const count = Math.min(BLOCKS_AT_ONCE, height - blocks.length);
    const heights = Array.from({ length: count }, (_, i) => ({ height: blocks.length + 1 + i }));
    for (const block of await node.rpc.callMany('chain_getBlock', heights)) blocks.push(unwrap(block));
  }
  return blocks;
}

/** Fails if two nodes have different blocks or states at any height up to `height`. Returns the common chain. */
export async function expectSameChain(nodes: readonly TestNode[], height: number): Promise<Block[]> {
  const [first, ...others] = await Promise.all(nodes.map(node => chainOf(node, height)));
  const summary = (chain: readonly Block[]) => chain.map(({ id, header }) => `${id} ${header.stateRoot}`);
  for (const [i, chain] of others.entries())
    expect(summary(chain), `the chain of ${nodes[i + 1]!.name}`).toEqual(summary(first!));
  return first!;
}

/** Fails if any node has evidence of equivocation. */
export async function expectNoEvidence(nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes)
    expect((await callNode(node, 'node_getEvidence', {})).items, `evidence on ${node.name}`).toEqual([]);
}

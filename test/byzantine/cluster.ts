/**
 * A network of four validators. Three run as separate processes, like those of any user. The test acts as the fourth
 * one, with its keys.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../app/client.ts';
import { logPath, runningPid, stopNode } from '../../cli/network/process.ts';
import type { ChainStatus } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import type { NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { loadKey } from '../../server/key-file.ts';
import { createFundedNetwork, type FundedNetwork } from '../support/funded-network.ts';
import { eventually } from '../support/wait-until.ts';

/** The files and the URL of a node, with which it can be started. */
interface NodePlace {
  readonly name: string;
  readonly home: string;
  readonly url: string;
}

export interface Node extends NodePlace {
  readonly rpc: Rpc;
  readonly nodeKey: PublicKey;
  readonly validator: NodeId;
  /** Multiaddr without a peer id. */
  readonly address: string;
}

export interface AdversaryKeys extends NodePlace {
  readonly nodeKey: SecretKey;
  readonly validatorKey: SecretKey;
  readonly validator: NodeId;
  /** `host:port` at which the other nodes dial it. */
  readonly listen: string;
}

export interface Cluster extends Pick<FundedNetwork, 'genesis' | 'genesisId' | 'senders'> {
  /** The honest nodes. */
  readonly nodes: readonly Node[];
  readonly adversary: AdversaryKeys;
  /** Stops every process and removes every file. */
  close(): Promise<void>;
}

/**
 * A short view timeout, so that a dead leader costs little time, and a low limit per sender, so that a test can exceed
 * it.
 */
const PLAN = { params: { viewTimeoutMs: 500 }, limits: { senderTransactionsMax: 20 } };

/** Creates the files of a network. No node is started. */
export async function createCluster(chainId: string): Promise<Cluster> {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-byzantine-'));
  const size = { validators: 4, senders: 64, baseUnits: 1_000_000n };
  const created = await createFundedNetwork(join(parent, 'net'), { chainId, ...size, ...PLAN });
  const { genesis, genesisId, senders } = created;
  const homes = created.nodes.map(each => each.home);
  const places = created.nodes.map(({ name, home, ports }) => ({
    name,
    home,
    url: `http://127.0.0.1:${ports.rpc}`,
    peerPort: ports.peer,
    nodeKey: loadKey(join(home, 'keys', 'node.key')),
    validatorKey: loadKey(join(home, 'keys', 'validator.key')),
  }));
  const nodes = places.map(
    ({ peerPort, nodeKey, validatorKey, ...place }): Node => ({
      ...place,
      address: `/ip4/127.0.0.1/tcp/${peerPort}`,
      rpc: rpcClient({ urls: [place.url] }),
      nodeKey: publicKeyOf(nodeKey),
      validator: publicKeyOf(validatorKey),
    }),
  );
  const { peerPort, ...last } = places.at(-1)!;
  return {
    genesis,
    genesisId,
    senders,
    nodes: nodes.slice(0, -1),
    adversary: { ...last, validator: publicKeyOf(last.validatorKey), listen: `127.0.0.1:${peerPort}` },
    async close() {
      await Promise.all(homes.map(stopNode));
      rmSync(parent, { recursive: true, force: true });
    },
  };
}

export async function statusOf({ rpc, name }: Node): Promise<ChainStatus> {
  const answer = await rpc.call('chain_getStatus', {});
  if (!answer.ok) throw new Error(`${name}: ${answer.error.code}: ${answer.error.message}`);
  return answer.value;
}

export const logOf = ({ home }: Pick<Node, 'home'>): string => readFileSync(logPath(home), 'utf8');

/** Resident memory in MB. */
export function residentMb({ home }: Pick<Node, 'home'>): number {
  const status = readFileSync(`/proc/${runningPid(home)}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+) kB/.exec(status)![1]) / 1024;
}

/** Configures a stopped node to dial a single address. */
export function dialOnly({ home }: Node, address: string): void {
  const path = join(home, 'config.toml');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/^peers = \[[^\]]*\]/m, `peers = ["${address}"]`));
}

/**
 * Expects what must hold for honest nodes under any attack: each is running without errors in its log, none has
 * disconnected another for misbehaviour, all are connected, and they agree on the final blocks. `since` gives the
 * offset from which each log is checked.
 */
export async function expectHealthy(
  nodes: readonly Node[],
  since: ReadonlyMap<Node, number> = new Map(),
): Promise<void> {
  const honest = new Set<string>(nodes.map(each => each.nodeKey));
  for (const node of nodes) {
    expect(runningPid(node.home), `${node.name} runs`).not.toBeNull();
    const log = logOf(node).slice(since.get(node) ?? 0);
    expect(log, `${node.name} logs no stack`).not.toMatch(/"stack"|\n\s+at .+:\d+:\d+/);
    const lines = log.split('\n').filter(each => each.startsWith('{'));
    const parsed = lines.map(each => JSON.parse(each) as { level: string; msg: string; node?: string });
    expect(parsed.filter(each => each.level === 'error' || each.level === 'fatal')).toEqual([]);
    expect(parsed.filter(each => each.msg === 'peer cut' && honest.has(each.node ?? ''))).toEqual([]);
  }
  await eventually('the honest nodes are connected to each other', async () => {
    for (const node of nodes) {
      const peers = await node.rpc.call('node_getPeers', {});
      const keys = peers.ok ? peers.value.items.map(each => each.validatorKey) : [];
      const peerValidators = nodes.filter(each => each !== node).map(each => `ed25519:${each.validator.slice(2)}`);
      if (!peerValidators.every(each => keys.includes(each))) return false;
    }
    return true;
  });
  const heights = await Promise.all(nodes.map(async each => (await statusOf(each)).finalHeight));
  const height = Math.min(...heights);
  const ids = await Promise.all(
    nodes.map(async ({ rpc }) => {
      const block = await rpc.call('chain_getBlock', { height });
      return block.ok ? block.value.id : block.error.code;
    }),
  );
  expect(new Set(ids).size, `the blocks at height ${height}: ${ids}`).toBe(1);
}

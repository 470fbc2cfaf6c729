/**
 * Creates the files of a new network on this machine, with a directory for each node. Creates either everything or
 * nothing.
 */
import { copyFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { publicKeyOf } from '#crypto';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { configText, verificationWorkers } from '../../node/home/config.ts';
import { loadGenesis } from '../../node/home/home.ts';
import { copyStateFile } from '../../node/home/imported-state.ts';
import { createValidatorKey } from '../../node/home/keys.ts';
import { peerAddress } from '../../node/network/multiaddr.ts';
import { createKey } from '../../server/key-file.ts';
import { createPrivateDirectory } from './new-directory.ts';
import { genesisOf, type NetworkPlan, type NodeKeys, nodeName } from './plan.ts';
import { choosePorts, type NodePorts } from './ports.ts';

interface CreateNetworkOptions {
  /** Number of nodes. Each of them is a validator. */
  readonly validators: number;
  /** Node i listens at basePort + 10i; 0 picks free ports. */
  readonly basePort: number;
  /** Changes the genesis.json at this path, before the nodes get their copies. */
  amendGenesis?(path: string): Promise<void>;
  /** Writes the wallets to a home. This takes a while, so it is called last, when all other files are complete. */
  saveWallets?(home: string): Promise<void>;
}

interface CreatedNode {
  readonly name: string;
  readonly home: string;
  readonly ports: NodePorts;
}

export interface CreatedNetwork {
  /** Absolute. */
  readonly directory: string;
  readonly genesis: Genesis;
  readonly genesisId: Hash;
  readonly nodes: readonly CreatedNode[];
}

/**
 * Creates the directory of a network; no node is started. Throws NETWORK_EXISTS instead of overwriting anything, the
 * faults of {@link genesisOf}, and errors of the file system.
 */
export async function createNetwork(
  directory: string,
  plan: NetworkPlan,
  { basePort, validators, amendGenesis, saveWallets }: CreateNetworkOptions,
): Promise<CreatedNetwork> {
  const target = resolve(directory);
  const ports = await choosePorts(basePort, validators);
  const genesis = await createPrivateDirectory(target, 'NETWORK_EXISTS', async draft => {
    const written = await writeNodes(draft, plan, ports, amendGenesis);
    await saveWallets?.(draft);
    return written;
  });
  const nodes = ports.map((port, i) => ({ name: nodeName(i), home: join(target, nodeName(i)), ports: port }));
  return { directory: target, genesis, genesisId: genesisId(genesis), nodes };
}

async function writeNodes(
  draft: string,
  plan: NetworkPlan,
  ports: readonly NodePorts[],
  amendGenesis: CreateNetworkOptions['amendGenesis'],
): Promise<Genesis> {
  const homes = ports.map((_, i) => join(draft, nodeName(i)));
  const keys: NodeKeys[] = homes.map(home => ({
    node: publicKeyOf(createKey(join(home, 'keys', 'node.key'))),
    validator: publicKeyOf(createValidatorKey(home)),
  }));
  const { text, genesis } = genesisOf(plan, keys);
  const path = join(draft, 'genesis.json');
  writeFileSync(path, text);
  await amendGenesis?.(path);
  for (const [i, home] of homes.entries()) {
    copyFileSync(path, join(home, 'genesis.json'));
    copyStateFile(path, home);
    writeFileSync(join(home, 'config.toml'), configOf(ports, keys, i));
  }
  return amendGenesis === undefined ? genesis : loadGenesis(path);
}

function configOf(ports: readonly NodePorts[], keys: readonly NodeKeys[], i: number): string {
  const own = ports[i]!;
  // An address with its key identifies a peer before it answers. So two nodes that start together open only one
  // connection.
  const peers = ports.map(({ peer }, at) => peerAddress(keys[at]!.node, '127.0.0.1', peer));
  return configText({
    network: { listen: `127.0.0.1:${own.peer}`, peers: peers.filter((_, at) => at !== i) },
    rpc: { listen: `127.0.0.1:${own.rpc}` },
    metrics: { listen: `127.0.0.1:${own.metrics}` },
    // Divide the cores of this machine among the nodes: each of them would use all.
    verification: { workers: verificationWorkers(Math.floor(availableParallelism() / ports.length)) },
  });
}

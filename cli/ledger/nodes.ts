/** The nodes of a ledger that a command can call. */

import type { ChainStatus } from '../../client/api.ts';
import type { ModuleClients } from '../../client/module.ts';
import type { Consistency } from '../../client/rpc/consistency.ts';
import { RETRY_INTERVAL_MS } from '../../client/rpc/failover.ts';
import type { NetworkPin } from '../../client/rpc/network-pin.ts';
import { withoutPassword } from '../../client/rpc/node-url.ts';
import { createRpc, RETRY_TIMEOUT_MS, type Rpc, readingLocally } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import { type Fault, FaultError, ok, type Result, unwrap } from '../../ledger/types/errors.ts';
import type { Output } from '../output/output.ts';

export interface Nodes {
  /**
   * Addresses, in the order in which they are tried. They may contain passwords, so show them only through
   * {@link withoutPassword}.
   */
  readonly urls: readonly string[];
  readonly rpc: Rpc;
  /** Of the modules whose methods are called. */
  readonly clients: ModuleClients;
  readonly consistency?: Consistency | undefined;
  /** Every further client of these nodes needs it too. */
  readonly pin?: NetworkPin | undefined;
}

/** Returns a client for each node, to spread batches over all of them. Each client falls back to the other nodes. */
export const roundRobinClients = ({ urls, clients, consistency, pin }: Omit<Nodes, 'rpc'>): readonly Rpc[] =>
  urls.map((_, i) => createRpc({ urls: [...urls.slice(i), ...urls.slice(0, i)], consistency, pin }, clients));

export const nodesAt = ({ urls, clients, consistency, pin }: Omit<Nodes, 'rpc'>): Nodes => ({
  urls,
  clients,
  consistency,
  pin,
  rpc: createRpc({ urls, consistency, pin }, clients),
});

/**
 * Returns `nodes` if the one that answers is up to date, and otherwise only those that are. Commands that sign need
 * this: a node that is behind does not know the newest accounts, tokens and keys. Throws SYNCING if all nodes stay
 * behind for longer than {@link RETRY_TIMEOUT_MS}, and UNREACHABLE if none answers.
 */
export async function selectSynced<T extends Nodes>(nodes: T): Promise<T> {
  return (await findSynced(nodes)).nodes;
}

/**
 * Like {@link selectSynced}, for a command that sends a transaction. That can wait on a node which is cut off, and the
 * ledger checks it in any case. So such a node may answer what is needed to build it.
 */
export async function selectForSending<T extends Nodes & { readonly output: Output }>(given: T): Promise<T> {
  const { nodes, isCutOff } = await findSynced(given);
  if (nodes.consistency !== undefined) return nodes;
  if (isCutOff)
    nodes.output.warn('warning: the node is cut off from its network, so this command relies on its last known state');
  return { ...nodes, rpc: readingLocally(nodes.rpc) };
}

async function findSynced<T extends Nodes>(nodes: T): Promise<{ readonly nodes: T; readonly isCutOff: boolean }> {
  const { urls, rpc, pin } = nodes;
  for (const began = performance.now(); ; await pause(RETRY_INTERVAL_MS)) {
    const status = unwrap(await rpc.call('chain_getStatus', {}));
    const lag = unwrap(await lagOf(rpc, status));
    if (lag === null) return { nodes, isCutOff: status.current === false && status.blocksBehind === 0 };
    const areSynced = await Promise.all(urls.map(url => isSynced(url, pin)));
    const current = urls.filter((_, i) => areSynced[i]);
    if (current.length > 0) return { nodes: { ...nodes, ...nodesAt({ ...nodes, urls: current }) }, isCutOff: false };
    if (performance.now() - began < RETRY_TIMEOUT_MS) continue;
    throw new FaultError({
      code: 'SYNCING',
      message: `${urls.map(withoutPassword).join(', ')}: still catching up, ${lag}`,
      hint: 'run the command again later, or give the address of another node with --rpc',
    });
  }
}

async function isSynced(url: string, pin: NetworkPin | undefined): Promise<boolean> {
  const rpc = createRpc({ urls: [url], retryTimeoutMs: 0, pin }, []);
  const status = await rpc.call('chain_getStatus', {});
  const lag = status.ok ? await lagOf(rpc, status.value) : status;
  return lag.ok && lag.value === null;
}

/** Returns why a node may not know the present state of the ledger; null if it does. */
async function lagOf(rpc: Rpc, status: ChainStatus): Promise<Result<string | null, Fault>> {
  const { syncing, blocksBehind, height, validators } = status;
  if (syncing) return ok(`${blocksBehind} blocks behind`);
  if (height !== 0 || validators === 1) return ok(null);
  // A node without data learns only from its peers whether there are blocks to fetch.
  const peers = await rpc.call('node_getPeers', { limit: 1 });
  if (!peers.ok) return peers;
  return ok(peers.value.items.length > 0 ? null : 'no blocks yet, and not connected to any node');
}

/** Returns a client whose single calls wait for a node that is busy, but not for one that is down. */
export const unlessDown = (rpc: Rpc): Rpc => ({
  ...rpc,
  async call(method, params, options) {
    const answer = await rpc.call(method, params, { ...options, retryTimeoutMs: 0 });
    const isBusy = !answer.ok && ['BUSY', 'RATE_LIMITED', 'NOT_CURRENT'].includes(answer.error.code);
    return isBusy ? rpc.call(method, params, options) : answer;
  },
});

import type { ChainStatus } from '../../client/api.ts';
import { createRpc } from '../../client/rpc/rpc.ts';
import type { Credentials } from '../auth/credentials.ts';
import { type OwnNode, ownNode } from '../auth/own-node.ts';
import { faultOf } from '../fault.ts';
import { configOf, genesisIdReader, type NodeDirectory, nodeDirectories } from './directory.ts';
import { runningPid } from './process.ts';
import { readiness } from './readiness.ts';

const ASK_TIMEOUT_MS = 3_000;

export interface NodeState extends NodeDirectory {
  /** null: its settings or its genesis cannot be read. */
  readonly rpcUrl: string | null;
  /** null: it is not running on this machine. */
  readonly pid: number | null;
  /** null: it does not answer, or not without credentials. */
  readonly status: ChainStatus | null;
  readonly ready: boolean;
  /** Why it is not ready; empty if it is, and null if it does not answer. */
  readonly reasons: readonly string[] | null;
  /** If a node of another network answers at its address, the genesis id of that network. */
  readonly otherNetworkGenesisId: string | null;
}

/** Returns the status of each node of a network, in order. Throws NETWORK_MISSING. */
export async function networkStatus(directory: string, credentials: Credentials = {}): Promise<NodeState[]> {
  const answers = await Promise.all(nodeDirectories(directory).map(node => ask(node, credentials)));
  // Only now, because a genesis.json with many accounts takes seconds to read, in which the nodes would seem silent.
  const genesisIdOf = genesisIdReader();
  const nodes = answers.map(answer => withoutOtherNetwork(answer, genesisIdOf));
  const running = nodes.filter(node => node.pid !== null).map(node => node.rpcUrl);
  // If a stopped node has the same address as a running one, only the running one answers there.
  return nodes.map(node =>
    node.pid === null && node.rpcUrl !== null && running.includes(node.rpcUrl)
      ? { ...node, status: null, ready: false, reasons: null }
      : node,
  );
}

async function ask(node: NodeDirectory, credentials: Credentials): Promise<NodeState> {
  const pid = runningPid(node.home);
  const unknown = { ...node, pid, status: null, ready: false, reasons: null, otherNetworkGenesisId: null };
  let own: OwnNode;
  try {
    own = await ownNode(node.home, configOf(node.home), credentials);
  } catch (error) {
    return { ...unknown, rpcUrl: null, reasons: [faultOf(error).message] };
  }
  const rpcUrl = own.url;
  const rpc = createRpc({ ...own, timeoutMs: ASK_TIMEOUT_MS, retryTimeoutMs: 0 }, []);
  const [answer, health] = await Promise.all([rpc.call('chain_getStatus', {}), readiness(rpcUrl, own.fetch)]);
  // The health of a node is open to those who may not call it.
  if (!answer.ok && !answer.error.code.startsWith('AUTH_')) return { ...unknown, rpcUrl };
  const reasons = health?.reasons ?? null;
  return { ...unknown, rpcUrl, status: answer.ok ? answer.value : null, ready: reasons?.length === 0, reasons };
}

function withoutOtherNetwork(node: NodeState, genesisIdOf: (node: NodeDirectory) => string): NodeState {
  if (node.rpcUrl === null) return node;
  const unknown = { ...node, status: null, ready: false, reasons: null };
  try {
    const ownId = genesisIdOf(node);
    if (node.status === null || node.status.genesisId === ownId) return node;
    return { ...unknown, otherNetworkGenesisId: node.status.genesisId };
  } catch (error) {
    return { ...unknown, rpcUrl: null, reasons: [faultOf(error).message] };
  }
}

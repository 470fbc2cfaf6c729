/**
 * Checks that all nodes have the same history: the same block id and state root at the height where the scenario ended.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeHome } from '../../cli/network/directory.ts';
import type { ChainStatus } from '../../client/api.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { rpcClient } from '../client.ts';
import type { DemoNetwork } from './network.ts';

const POLL_MS = 100;
/** A node that fell behind catches up within this time, even on a busy machine. */
const SAME_HEIGHT_TIMEOUT_MS = 30_000;

export interface Agreement {
  readonly height: number;
  readonly nodes: readonly NodeAgreement[];
}

interface NodeAgreement {
  readonly name: string;
  readonly block: string;
  readonly stateRoot: string;
}

/** Waits until every node has the block at `height`. Throws DEMO_NODE_BEHIND. */
export async function agreementAt(height: number, { nodes, signal }: DemoNetwork): Promise<Agreement> {
  const deadline = Date.now() + SAME_HEIGHT_TIMEOUT_MS;
  return { height, nodes: await Promise.all(nodes.map(node => nodeAt(height, node, deadline, signal))) };
}

async function nodeAt(height: number, node: NodeHome, deadline: number, signal: AbortSignal): Promise<NodeAgreement> {
  const rpc = rpcClient({ urls: [node.rpcUrl] });
  for (;;) {
    const { finalHeight }: ChainStatus = unwrap(await rpc.call('chain_getStatus', {}, { signal }));
    if (finalHeight >= height) break;
    if (Date.now() > deadline) throw behind(node, finalHeight, height);
    await sleep(POLL_MS, undefined, { signal });
  }
  const { id, header } = unwrap(await rpc.call('chain_getBlock', { height }, { signal }));
  return { name: node.name, block: id, stateRoot: String(header.stateRoot) };
}

function behind({ name, home }: NodeHome, ownHeight: number, height: number): FaultError {
  return new FaultError({
    code: 'DEMO_NODE_BEHIND',
    message: `${name} is at height ${ownHeight}, but others are at ${height}`,
    hint: `see ${home}/node.log`,
    data: { node: name },
  });
}

export const isUnanimous = ({ nodes }: Agreement): boolean =>
  new Set(nodes.map(node => `${node.block} ${node.stateRoot}`)).size === 1;

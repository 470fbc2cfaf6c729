/** Keeps a gateway on one network: in another one, what it has done once would be done again. */
import { NetworkPin } from '../../client/rpc/network-pin.ts';
import { withoutPassword } from '../../client/rpc/node-url.ts';
import { rpcClient } from '../../client/rpc/rpc.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Nodes, nodesAt } from '../ledger/nodes.ts';

/** A gateway also starts while nodes are down or silent. */
const ANSWER_MS = 5_000;

async function genesisAt(url: string): Promise<{ readonly url: string; readonly genesisId: string }[]> {
  const status = await rpcClient({ urls: [url], retryTimeoutMs: 0, timeoutMs: ANSWER_MS }).call('chain_getStatus', {});
  return status.ok ? [{ url: withoutPassword(url), genesisId: status.value.genesisId }] : [];
}

/** Throws OTHER_NETWORK if the nodes that answer disagree. If none does, the first later answer decides. */
export async function pinNetwork<T extends Nodes>(nodes: T): Promise<T> {
  const pin = new NetworkPin(
    'start a node of the first network; if that was created again on purpose, restart the gateway',
  );
  const found = (await Promise.all(nodes.urls.map(genesisAt))).flat();
  if (found.some(({ url, genesisId }) => pin.check(url, genesisId) !== null))
    throw new FaultError({
      code: 'OTHER_NETWORK',
      message: `the nodes have different geneses: ${found.map(each => `${each.url} has ${each.genesisId}`).join(', ')}`,
      hint: 'give only nodes of one network in --rpc',
    });
  return { ...nodes, ...nodesAt(nodes.urls, nodes.consistency, pin) };
}

/** Keeps a gateway or an export on one network: in another one, what it has done once would be done again. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { NetworkPin } from '../../client/rpc/network-pin.ts';
import { withoutPassword } from '../../client/rpc/node-url.ts';
import { createRpc } from '../../client/rpc/rpc.ts';
import { genesisId as idOf } from '../../ledger/genesis/genesis.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { isHash } from '../../ledger/types/ids.ts';
import { readGenesis } from '../ledger/chain-info.ts';
import { type Nodes, nodesAt } from '../ledger/nodes.ts';
import type { GenesisOptions } from './genesis-option.ts';
import { genesisNeeded, WalletFolder } from './wallet-folder.ts';

/** A gateway also starts while nodes are down or silent. */
const ANSWER_MS = 5_000;

async function genesisAt(url: string): Promise<{ readonly url: string; readonly genesisId: string }[]> {
  const status = await createRpc({ urls: [url], retryTimeoutMs: 0, timeoutMs: ANSWER_MS }, []).call(
    'chain_getStatus',
    {},
  );
  return status.ok ? [{ url: withoutPassword(url), genesisId: status.value.genesisId }] : [];
}

/** Throws OTHER_NETWORK if the nodes that answer disagree with each other, or with the pin. */
async function pinNodes<T extends Nodes>(nodes: T, pin: NetworkPin): Promise<T> {
  const found = (await Promise.all(nodes.urls.map(genesisAt))).flat();
  if (new Set(found.map(({ genesisId }) => genesisId)).size > 1)
    throw new FaultError({
      code: 'OTHER_NETWORK',
      message: `the nodes have different geneses: ${found.map(each => `${each.url} has ${each.genesisId}`).join(', ')}`,
      hint: 'give only nodes of one network in --rpc',
    });
  const fault = found[0] && pin.check(found[0].url, found[0].genesisId);
  if (fault) throw new FaultError(fault);
  return { ...nodes, ...nodesAt({ ...nodes, pin }) };
}

const genesisIdOf = (fileOrId: string): string => (isHash(fileOrId) ? fileOrId : idOf(readGenesis(fileOrId)));

/** For an export, whose cursor remembers the network. `anew` says how to begin a new one. */
export function pinExport<T extends Nodes>(nodes: T, { genesis }: GenesisOptions, anew: string): Promise<T> {
  const genesisId = genesis === undefined ? undefined : genesisIdOf(genesis);
  const move = genesisId === undefined ? anew : `give its --genesis, and ${anew}`;
  const hint = `give nodes of the former network in --rpc; to move to the other one on purpose, ${move}`;
  return pinNodes(nodes, new NetworkPin(hint, { genesisId }));
}

/**
 * For what signs with a wallet. Its network is that of earlier runs, else that of `--genesis`, else `storedId`, which
 * the state of an earlier release names, else that of the home's genesis.json, else that of the first node that
 * answers. Throws OTHER_NETWORK, or GENESIS_NEEDED if only a node tells the network, and the home cannot remember it
 * or `hasQueue`.
 */
export async function pinWallet<T extends Nodes & { readonly home: string }>(
  context: T,
  { wallet, genesis }: GenesisOptions & { readonly wallet: string },
  { storedId, hasQueue }: { readonly storedId?: string | undefined; readonly hasQueue?: boolean } = {},
): Promise<T> {
  const folder = new WalletFolder(context.home, wallet);
  const remembered = folder.genesisId();
  const ofHome = join(context.home, 'genesis.json');
  const named = genesis ?? remembered ?? storedId ?? (existsSync(ofHome) ? ofHome : undefined);
  const genesisId = named === undefined ? undefined : genesisIdOf(named);
  if (remembered !== undefined && genesisId !== remembered) throw folder.otherNetwork(remembered, genesisId!);
  if (genesisId === undefined && hasQueue)
    throw genesisNeeded(`it is not known which network the queue in ${folder.path} is for`);
  if (genesisId === undefined) folder.checkWritable();
  const pin = new NetworkPin(folder.moveHint(), { genesisId, remember: id => folder.remember(id) });
  const pinned = await pinNodes(context, pin);
  // A home that cannot be written has no queue either, and the next run is told its network like this one.
  const fault = genesisId !== undefined && remembered === undefined ? folder.remember(genesisId) : null;
  if (fault?.code === 'OTHER_NETWORK') throw new FaultError(fault);
  return pinned;
}

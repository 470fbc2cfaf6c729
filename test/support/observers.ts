/** Adds observers to a network that `network create` has made. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import { nodeDirectories } from '../../cli/network/directory.ts';
import { nodeName } from '../../cli/network/plan.ts';
import { choosePorts } from '../../cli/network/ports.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { configText, loadConfig } from '../../node/home/config.ts';
import { peerAddress } from '../../node/network/multiaddr.ts';
import { createKey, loadKey } from '../../server/key-file.ts';

const nodeKeyPath = (home: string): string => join(home, 'keys', 'node.key');

/**
 * Adds an observer of the first member as the last node, with the first `peerCount` nodes as its peers. It finds the
 * others by itself, unless a peer proxy hides them. The network must never have run: its genesis gets another id.
 */
export async function addObserver(directory: string, peerCount: number): Promise<void> {
  const homes = nodeDirectories(directory).map(each => each.home);
  const name = nodeName(homes.length);
  const home = join(directory, name);
  const nodeKey = publicKeyText(publicKeyOf(createKey(nodeKeyPath(home))));
  const genesis = JSON.parse(readFileSync(join(directory, 'genesis.json'), 'utf8'));
  genesis.nodes.push({ name, nodeKey, member: genesis.members[0].id, role: 'observer' });
  for (const each of [directory, ...homes, home]) writeFileSync(join(each, 'genesis.json'), JSON.stringify(genesis));
  const configs = homes.slice(0, Math.max(1, peerCount)).map(each => loadConfig(join(each, 'config.toml'), {}));
  const addressOf = (each: string, i: number) =>
    peerAddress(publicKeyOf(loadKey(nodeKeyPath(each))), '127.0.0.1', configs[i]!.network.listen.port);
  const [ports] = await choosePorts(0, 1);
  const config = configText({
    network: { listen: `127.0.0.1:${ports!.peer}`, peers: homes.slice(0, peerCount).map(addressOf) },
    rpc: { listen: `127.0.0.1:${ports!.rpc}` },
    metrics: { listen: `127.0.0.1:${ports!.metrics}` },
    verification: configs[0]!.verification,
  });
  writeFileSync(join(home, 'config.toml'), config);
}

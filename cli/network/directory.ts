/** Reads a directory that `network create` made: its nodes, in order, with their addresses and their genesis. */

import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { sha256Hex } from '#crypto';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { FaultError, orNull, unwrap } from '../../ledger/types/errors.ts';
import { type Config, loadConfig } from '../../node/home/config.ts';
import { listDirectory, readTextBytes } from '../input/input-files.ts';

export interface NodeDirectory {
  readonly name: string;
  /** Absolute. */
  readonly home: string;
}

export interface NodeHome extends NodeDirectory {
  readonly rpcUrl: string;
}

export const GIT_IGNORE = '.gitignore';
const NODE_NAME = /^node(\d{1,4})$/;

/** Returns the nodes of a network without reading their files. Throws NETWORK_MISSING. */
export function nodeDirectories(directory: string): NodeDirectory[] {
  const root = resolve(directory);
  const names = listDirectory(root).filter(name => NODE_NAME.test(name));
  if (names.length === 0)
    throw new FaultError({
      code: 'NETWORK_MISSING',
      message: `there is no network in ${root}`,
      hint: 'create one with quorate network create, or give its directory',
      data: { directory: root },
    });
  const number = (name: string) => Number(NODE_NAME.exec(name)![1]);
  return names.toSorted((a, b) => number(a) - number(b)).map(name => ({ name, home: join(root, name) }));
}

/** Returns the nodes of a network. Throws NETWORK_MISSING, and the faults of the settings of a node. */
export const nodeHomes = (directory: string): NodeHome[] =>
  nodeDirectories(directory).map(node => ({ ...node, rpcUrl: rpcUrlOf(node.home) }));

/** Returns a home that has run: the directory itself, or one of its nodes. */
export function homeWithData(directory: string): string | null {
  const nodes = listDirectory(directory).filter(name => NODE_NAME.test(name));
  const homes = [resolve(directory), ...nodes.map(name => resolve(directory, name))];
  const hasRun = (home: string): boolean => existsSync(resolve(home, configOf(home).storage.directory, 'level'));
  const isHome = (home: string): boolean => ['config.toml', 'keys'].every(name => existsSync(join(home, name)));
  return homes.filter(isHome).find(hasRun) ?? null;
}

/** Keeps a directory with keys out of every commit, whichever repository it is in. */
export const hideFromGit = (directory: string): void => writeFileSync(join(directory, GIT_IGNORE), '*\n');

/** Ignores addresses in the environment, such as those of the container image: they are for a single node. */
export function ignoreOwnAddresses(): void {
  for (const section of ['NETWORK', 'RPC', 'METRICS']) delete process.env[`QUORATE_${section}_LISTEN`];
}

/** Throws the faults of the settings. */
export const configOf = (home: string): Config => loadConfig(join(home, 'config.toml'), process.env);

export const rpcUrlOf = (home: string): string => ownRpcUrl(configOf(home));

/** Returns the RPC address, on this machine, of a node with these settings. */
export function ownRpcUrl({ rpc, tls }: Config): string {
  const { host, port } = rpc.listen;
  // A node that listens on all addresses can be reached through loopback.
  const ownHost = host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? '::1' : host;
  return `${tls.certificate === null ? 'http' : 'https'}://${ownHost.includes(':') ? `[${ownHost}]` : ownHost}:${port}`;
}

const pathOf = ({ home }: NodeDirectory): string => join(home, 'genesis.json');

/** Parses each content once, as that takes seconds with many accounts. The function throws the faults of the file. */
export function genesisIdReader(): (node: NodeDirectory) => string {
  const ids = new Map<string, string>();
  return node => {
    const bytes = readTextBytes(pathOf(node));
    return ids.getOrInsertComputed(sha256Hex(bytes), () => genesisId(unwrap(parseGenesis(bytes))));
  };
}

/**
 * Throws GENESIS_DIFFERS if two nodes have the genesis of different networks: they would wait for each other for ever.
 * Ignores a genesis that is missing or invalid, because the node reports that itself.
 */
export function checkSameGenesis(nodes: readonly NodeDirectory[]): void {
  const files = nodes.map(pathOf).filter(path => existsSync(path));
  // The usual case, which needs no parsing.
  if (new Set(files.map(file => sha256Hex(readTextBytes(file)))).size < 2) return;
  const genesisIdOf = genesisIdReader();
  const known = nodes.flatMap(node => orNull(() => ({ node, id: genesisIdOf(node) })) ?? []);
  const other = known.find(copy => copy.id !== known[0]!.id);
  if (other === undefined) return;
  const [path, otherPath] = [known[0]!.node, other.node].map(pathOf);
  throw new FaultError({
    code: 'GENESIS_DIFFERS',
    message: `${path} and ${otherPath} are of different networks: ${known[0]!.id} and ${other.id}`,
    hint: 'copy the right one to all nodes',
  });
}

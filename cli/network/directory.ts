/** Reads a directory that `network create` made: its nodes, in order, and their addresses. */
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Config, loadConfig } from '../../node/home/config.ts';
import { listDirectory } from '../input/input-files.ts';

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

/** Creates and starts the network of the demo, with the wallets of all participants. */

import { join, resolve } from 'node:path';
import { roundRobinClients } from '../../cli/ledger/nodes.ts';
import { createNetwork } from '../../cli/network/create.ts';
import { type NodeHome, nodeHomes } from '../../cli/network/directory.ts';
import { checkPortsFree, choosePorts } from '../../cli/network/ports.ts';
import { networkUp } from '../../cli/network/up.ts';
import { saveWallet } from '../../cli/wallet/store.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { generateMnemonic } from '../../client/wallet/mnemonic.ts';
import { type Wallet, walletFromMnemonic } from '../../client/wallet/wallet.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { MODULE_CLIENTS } from '../client.ts';
import { checkDemoDirectory, removeEarlier, writeMarker } from './directory.ts';
import { nodeOf, planOf, VALIDATORS, WALLET_NAMES } from './participants.ts';

export interface DemoNetwork {
  /** Absolute; holds genesis.json, wallets/ and a directory for each node. */
  readonly home: string;
  readonly genesisFile: string;
  readonly genesisId: Hash;
  readonly nodes: readonly NodeHome[];
  readonly wallets: ReadonlyMap<string, Wallet>;
  /** The passphrase of every key file. */
  readonly passphrase: string;
  /** Aborted when the demo is to stop. */
  readonly signal: AbortSignal;
  /** Returns a client that calls the own node of a member first, and then the others. */
  readonly rpcOf: (member: string) => Rpc;
}

const PASSPHRASE_WORDS = 6;

/**
 * Writes the files of a new network; no node is started yet. Before it changes anything, it throws the faults of
 * {@link checkDemoDirectory}, and PORT_IN_USE.
 */
export async function createDemoNetwork(
  directory: string,
  { engine, basePort }: { readonly engine: string; readonly basePort: number },
  signal: AbortSignal,
): Promise<DemoNetwork> {
  const home = resolve(directory);
  checkDemoDirectory(home);
  if (basePort !== 0) await checkPortsFree(await choosePorts(basePort, VALIDATORS));
  const wallets = new Map<string, Wallet>();
  for (const name of WALLET_NAMES) wallets.set(name, unwrap(await walletFromMnemonic(generateMnemonic(randomBytes))));
  removeEarlier(home);
  const { genesisId } = await createNetwork(home, planOf(wallets, engine, Date.now()), {
    validators: VALIDATORS,
    basePort,
  });
  writeMarker(home);
  const nodes = nodeHomes(home);
  const urls = nodes.map(node => node.rpcUrl);
  const clients = roundRobinClients({ urls, clients: MODULE_CLIENTS });
  return {
    home,
    genesisFile: join(home, 'genesis.json'),
    genesisId,
    nodes,
    wallets,
    passphrase: generateMnemonic(randomBytes).split(' ').slice(0, PASSPHRASE_WORDS).join('-'),
    signal,
    rpcOf: member => clients[nodeOf(member)]!,
  };
}

/** The number of steps of {@link startDemoNetwork}: nodes to start and wallets to write. */
export const STARTUP_STEPS = VALIDATORS + WALLET_NAMES.length;

/** Starts the nodes. Meanwhile writes the key files, because encrypting them is slow on purpose. */
export async function startDemoNetwork(network: DemoNetwork, onProgress: (prepared: number) => void): Promise<void> {
  network.signal.throwIfAborted();
  let prepared = 0;
  const step = () => onProgress(++prepared);
  // Wait for both, even if one fails, so that nothing is written any more when this ends.
  const results = await Promise.allSettled([networkUp(network.home, step), writeWallets(network, step)]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  network.signal.throwIfAborted();
}

async function writeWallets({ home, wallets, passphrase, signal }: DemoNetwork, onWritten: () => void): Promise<void> {
  for (const [name, wallet] of wallets) {
    signal.throwIfAborted();
    await saveWallet(home, name, wallet, passphrase);
    onWritten();
  }
}

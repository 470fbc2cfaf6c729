/** Creates and starts the network of the demo, with the wallets of all participants. */

import { lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { GATEWAYS_FOLDER, hasOnlyNetworks } from '../../cli/gateway/wallet-folder.ts';
import { roundRobinClients } from '../../cli/ledger/nodes.ts';
import { createNetwork } from '../../cli/network/create.ts';
import { GIT_IGNORE, type NodeHome, nodeHomes } from '../../cli/network/directory.ts';
import { nodeName } from '../../cli/network/plan.ts';
import { checkPortsFree, choosePorts } from '../../cli/network/ports.ts';
import { runningPid } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { saveWallet } from '../../cli/wallet/store.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { generateMnemonic } from '../../client/wallet/mnemonic.ts';
import { type Wallet, walletFromMnemonic } from '../../client/wallet/wallet.ts';
import { FaultError, orNull, unwrap } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { MODULE_CLIENTS } from '../client.ts';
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

/**
 * Shows that the demo created a directory. A later run replaces such a directory only if it contains nothing else, so
 * that nobody's wallet or network is ever removed.
 */
const MARKER_FILE = 'demo.json';
const MARKER = 'quorate demo';
export const PROOF_FILE = 'payment.proof';

const NODES = Array.from({ length: VALIDATORS }, (_, i) => nodeName(i));
const WALLETS = [GIT_IGNORE, ...WALLET_NAMES.map(name => `${name}.json`)];

/** Throws DEMO_DIRECTORY_NOT_OURS or DEMO_RUNNING if the demo may not replace the directory. Changes nothing. */
export function checkDemoDirectory(home: string): void {
  const entries = entriesOf(home);
  if (entries === null || entries.length === 0) return;
  if (!isMarked(home)) throw notOurs(home, 'the demo did not make it');
  const known = [GIT_IGNORE, MARKER_FILE, PROOF_FILE, 'genesis.json', 'wallets', 'pending', ...NODES];
  if (lstatSync(join(home, GATEWAYS_FOLDER), { throwIfNoEntry: false })?.isDirectory() && hasOnlyNetworks(home))
    known.push(GATEWAYS_FOLDER);
  const foreign = entries.find(entry => !known.includes(entry));
  if (foreign !== undefined) throw notOurs(home, `the demo did not make ${foreign} in it`);
  const wallet = entriesOf(join(home, 'wallets'))?.find(entry => !WALLETS.includes(entry));
  if (wallet !== undefined) throw notOurs(home, `the demo did not make ${join('wallets', wallet)} in it`);
  for (const node of NODES) {
    const pid = runningPid(join(home, node));
    if (pid !== null) throw running(home, node, pid);
  }
}

/** Lists a directory; null if it does not exist. */
function entriesOf(path: string): string[] | null {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return null;
  if (!found.isDirectory()) throw notOurs(path, 'it is not a directory');
  return readdirSync(path);
}

const isMarked = (home: string): boolean =>
  orNull(() => JSON.parse(readFileSync(join(home, MARKER_FILE), 'utf8')).madeBy) === MARKER;

function notOurs(directory: string, why: string): FaultError {
  return new FaultError({
    code: 'DEMO_DIRECTORY_NOT_OURS',
    message: `${directory} already exists, and ${why}`,
    hint: 'move that elsewhere, or give the demo another directory with --home',
    data: { directory },
  });
}

function running(home: string, node: string, pid: number): FaultError {
  return new FaultError({
    code: 'DEMO_RUNNING',
    message: `${node} of ${home} is already running, as process ${pid}`,
    hint: `press Ctrl-C where that demo runs; if it is gone: quorate network down ${home}`,
    data: { home, pid },
  });
}

/** Removes what an earlier run has written. Call {@link checkDemoDirectory} first. */
export function removeEarlier(home: string): void {
  // Remove the marker last: if this is interrupted, what remains would otherwise be refused for ever.
  const others = (entriesOf(home) ?? []).filter(entry => entry !== MARKER_FILE);
  for (const name of [...others, MARKER_FILE]) rmSync(join(home, name), { recursive: true, force: true });
}

export function writeMarker(home: string): void {
  writeFileSync(join(home, MARKER_FILE), `${JSON.stringify({ madeBy: MARKER })}\n`);
}

/** Writes the homes that make a validator one of a standby pair. */

import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { publicKeyOf } from '#crypto';
import { configAfter } from '../../ledger/chain-config.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { endpointText } from '../../server/endpoint.ts';
import { createKey } from '../../server/key-file.ts';
import { withStore } from '../audit/stopped-node.ts';
import { configText } from '../home/config.ts';
import { syncDirectory } from '../home/directory.ts';
import type { Home } from '../home/home.ts';
import { copyStateFile, loadImportedState } from '../home/imported-state.ts';
import { readInstalledCode } from '../home/installed-code.ts';
import { validatorKeyPath } from '../home/keys.ts';
import { inheritAccess } from '../home/related-homes.ts';
import { installFile } from '../home/replace-file.ts';
import { moduleValuesOf } from '../home/settings.ts';
import { peerAddress } from '../network/multiaddr.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import { beginRecord } from '../signer/server.ts';
import { resumeChain } from '../state/resume.ts';
import { hasDatabase } from '../storage/level/level.ts';

const UNSPECIFIED: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** Returns the engine that was in force when a node stopped. Throws the faults of opening its store. */
export async function lastEngineOf(home: Home, modules: NodeModules): Promise<string> {
  const { genesis, dataDirectory } = home;
  // Opening the store would create one.
  if (!hasDatabase(join(dataDirectory, 'level'))) return genesis.consensus.engine;
  return withStore(home, modules, async (store, cache, ledgerModules) => {
    const loadImported = () => loadImportedState(home.path, genesis);
    const { rules, head } = await resumeChain(genesis, ledgerModules, store, cache, () => {}, loadImported);
    return configAfter(rules, head).engine;
  });
}

/** Copies the validator's key into the home of a new signer. */
export async function writeSignerHome(directory: string, primary: Home, validator: PublicKey): Promise<void> {
  const keys = join(directory, 'keys');
  mkdirSync(keys, { mode: 0o700 });
  writeFileSync(validatorKeyPath(directory), readFileSync(validatorKeyPath(primary.path)), {
    mode: 0o600,
    flush: true,
  });
  copyFileSync(join(primary.path, 'genesis.json'), join(directory, 'genesis.json'));
  await beginRecord(directory, primary.genesis, validator);
  await syncDirectory(keys);
  await syncDirectory(directory);
}

/** Deletes the key of the primary, once the signer's home with its copy is durable under its final name. */
export async function removeMovedKey(primaryHome: string, signerHome: string): Promise<void> {
  for (const directory of [signerHome, dirname(signerHome)]) await syncDirectory(directory);
  rmSync(validatorKeyPath(primaryHome));
}

/** The standby executes the same blocks, for the same operator. Returns the names of the files. */
export async function copyInstalledCode(directory: string, primary: Home): Promise<string[]> {
  const { intact } = readInstalledCode(primary.path);
  for (const [name, bytes] of intact) await installFile(join(directory, name), bytes);
  return [...intact.keys()];
}

export interface StandbyHome {
  /** The setting `validator.signer`. */
  readonly signer: string;
  readonly ports: { readonly peer: number; readonly rpc: number; readonly metrics: number };
}

/** The standby dials the primary and its peers, and admits the same callers. Returns its node key. */
export function writeStandbyHome(directory: string, primary: Home, { signer, ports }: StandbyHome): PublicKey {
  const { listen, announce, peers, tls, dissemination } = primary.config.network;
  const { rpc, metrics } = primary.config;
  const { host, port } = announce ?? listen;
  const config = configText({
    network: {
      listen: endpointText({ host: listen.host, port: ports.peer }),
      peers: [...peers, peerAddress(publicKeyOf(primary.nodeKey), UNSPECIFIED[host] ?? host, port)],
      tls,
      dissemination,
    },
    // Whether it is open on purpose has to be said for each node.
    rpc: { ...rpc, listen: `127.0.0.1:${ports.rpc}`, open: false, plainHttp: false },
    ...inheritAccess(primary.path, primary.config, directory),
    metrics: { enabled: metrics.enabled, listen: `127.0.0.1:${ports.metrics}` },
    ...moduleValuesOf(primary.config),
    validator: { signer, standby: true },
  });
  writeFileSync(join(directory, 'config.toml'), config);
  copyFileSync(join(primary.path, 'genesis.json'), join(directory, 'genesis.json'));
  copyStateFile(join(primary.path, 'genesis.json'), directory);
  return publicKeyOf(createKey(join(directory, 'keys', 'node.key')));
}

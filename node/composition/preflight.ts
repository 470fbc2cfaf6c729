/**
 * Checks for problems that would stop a node from starting. They leave nothing behind and do not disturb a running
 * node.
 */

import { once } from 'node:events';
import { existsSync, lstatSync, readdirSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { engines } from '../../consensus/registry.ts';
import { loadSodium } from '../../ledger/crypto/sodium.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../ledger/types/ids.ts';
import type { Endpoint } from '../../server/endpoint.ts';
import { diskFault } from '../home/disk-faults.ts';
import type { Home } from '../home/home.ts';
import { readKeyHistory, votedFileIn } from '../home/key-use.ts';
import { listenFault } from '../home/listen-fault.ts';
import { userName } from '../home/owner.ts';
import { type DiskSpace, diskSpace } from '../home/resources.ts';
import type { Config } from '../home/settings.ts';
import { CONNECTIONS_MAX, CONNECTIONS_PENDING_MAX } from '../limits.ts';
import { createLogFile } from '../storage/log/file.ts';
import { hasLog } from '../storage/log/write-ahead-log.ts';

/**
 * Whether a data directory has any data. Rejects with WRONG_GENESIS, FORMAT_TOO_NEW, LOG_DAMAGED or LOG_READ_FAILED.
 */
export const hasData = async (dataDirectory: string, genesisId: Hash): Promise<boolean> =>
  (await hasLog(join(dataDirectory, 'log'), genesisId)) || existsSync(join(dataDirectory, 'level'));

const WAITS =
  'votes only once a quorum of validators with records has made further blocks, or with --votes-lost ' +
  '(see "Lost votes" in docs/recovery.md)';

/** For a home without data. Returns a fault if its validator has voted. */
export function dataGoneFault({ path, dataDirectory, validator }: Home): Fault | null {
  const votedFile = validator && votedFileIn(path);
  if (votedFile === null) return null;
  return {
    code: 'DATA_GONE',
    message: `there is no data in ${dataDirectory}, but ${votedFile} says that this validator has voted`,
    hint:
      'if the data has a disk of its own, mount that before the node starts; if it is lost, start the node: ' +
      `it fetches the blocks, and ${WAITS}`,
  };
}

/** Returns a fault if a validator will wait when it starts. `hasRecord`: whether its log has a record of votes. */
export function votesFault(
  { path, dataDirectory, genesis, config, validator }: Home,
  hasRecord: boolean,
): Fault | null {
  // A miner casts no votes, and a standby gets them from its signer.
  const hasVotes = engines.get(genesis.consensus.engine)!.spec.certificate !== null && !config.validator.standby;
  if (validator === null || !hasVotes) return null;
  const { isRecordOutdated, useOf } = readKeyHistory(path, dataDirectory);
  const use = useOf(validator.self);
  // A signer may know that the key is new.
  const mayBeNew = use === 'unused' || (use === 'unknown' && !('secret' in validator.key));
  if (!isRecordOutdated && (hasRecord || mayBeNew)) return null;
  return {
    code: 'VOTES_LOST',
    message:
      `${dataDirectory} has ${hasRecord ? 'an outdated' : 'no'} record of the votes of this validator, ` +
      `and ${use === 'voted' ? 'its key has voted' : 'nothing shows that its key is new'}`,
    hint: `if the right data is only away, as on a disk that is not mounted, put it back; otherwise the node ${WAITS}`,
  };
}

/**
 * Finds the files in a data directory that do not belong to the directory's own owner, and returns that owner's name.
 */
export function foreignOwnedFiles(dataDirectory: string): {
  readonly owner: string;
  readonly paths: readonly string[];
} {
  const top = statSync(dataDirectory, { throwIfNoEntry: false });
  const paths: string[] = [];
  const search = (directory: string): void => {
    for (const name of readdirSync(directory)) {
      const path = join(directory, name);
      // A running node may delete files meanwhile.
      const stats = lstatSync(path, { throwIfNoEntry: false });
      if (stats && stats.uid !== top!.uid) paths.push(path);
      else if (stats?.isDirectory()) search(path);
    }
  };
  if (top?.isDirectory()) search(dataDirectory);
  return { owner: paths.length > 0 ? userName(top!.uid) : '', paths };
}

/**
 * Checks that a node with these settings could listen on its ports. Rejects with PORT_IN_USE, PORT_NOT_PERMITTED or
 * ADDRESS_NOT_HERE. A running node holds the ports itself, so for it only the addresses are checked: the machine may
 * have lost one since the start.
 */
export async function checkPorts({ network, rpc, metrics }: Config, isRunning: boolean): Promise<void> {
  // All ports are held open together, to find one that is configured twice.
  await using servers = new AsyncDisposableStack();
  async function open(section: 'network' | 'rpc' | 'metrics', { host, port }: Endpoint): Promise<void> {
    const server = createServer().listen(isRunning ? 0 : port, host);
    await once(server, 'listening').catch(error => {
      throw listenFault(error, section, { host, port }) ?? error;
    });
    servers.use(server);
  }
  await open('network', network.listen);
  await open('rpc', rpc.listen);
  if (metrics.enabled) await open('metrics', metrics.listen);
}

/** Files, pipes and sockets that a node opens for itself: about 35, and a few more for each verification thread. */
const OWN_FILES = 100;

/**
 * Returns how many files and sockets a node with these settings may have open at once: its own, its peers' and its
 * clients'.
 */
export const openFilesNeeded = ({ rpc }: Config): number =>
  OWN_FILES + CONNECTIONS_MAX + CONNECTIONS_PENDING_MAX + rpc.connectionsMax;

/** Clients that a node admits however low its limit is. Most have far fewer peers than they may. */
const CLIENTS_MIN = 10;

/** Returns how many clients may connect, so that they leave the files that the store needs. */
export function clientsAllowed(config: Config, filesAllowed: number | null): number {
  const { connectionsMax } = config.rpc;
  const lacking = filesAllowed === null ? 0 : openFilesNeeded(config) - filesAllowed;
  return Math.min(connectionsMax, Math.max(CLIENTS_MIN, connectionsMax - lacking));
}

/** Returns a fault if the open file limit is too low for these settings. */
export function openFilesFault(config: Config, allowed: number | null): Fault | null {
  const needed = openFilesNeeded(config);
  if (allowed === null || allowed >= needed) return null;
  return {
    code: 'TOO_FEW_FILES',
    message:
      `the system lets the node have ${allowed} files and sockets open, and its settings may take ${needed}: ` +
      `at most ${clientsAllowed(config, allowed)} clients can connect`,
    hint:
      'raise the limit, with LimitNOFILE in the service file or with ulimit -n, or lower rpc.connectionsMax; ' +
      'then start the node again',
  };
}

export function tlsFault({ network }: Config): Fault | null {
  if (!network.tls) return null;
  return {
    code: 'TLS_ENABLED',
    message: 'with network.tls, whoever reaches the peer port can stall this node with costly certificates',
    hint:
      'let only the nodes of members through the firewall, or remove the setting: ' +
      'connections are encrypted without it, too',
  };
}

export function sodiumFault(): Fault | null {
  const { failure } = loadSodium();
  if (failure === null) return null;
  return {
    code: 'PORTABLE_CRYPTO',
    message:
      `libsodium does not load (${failure}), so this node signs, verifies and encrypts in JavaScript: ` +
      'verifying a signature takes some 20 times as long, which limits the transactions a second',
    hint: 'for full speed, run it on Linux with glibc 2.33 or newer, or in the image of docker/Dockerfile',
  };
}

export interface Disk extends DiskSpace {
  /** Median time to write and sync one record of the log. */
  readonly writeMs: Millis;
}

const WRITES = 15;
const RECORD_BYTES = 2_048;

/**
 * Measures free space and write latency of the disk that holds `directory`, which must exist. Rejects with DISK_FULL or
 * STORE_FAILED if writing fails.
 */
export async function measureDisk(directory: string): Promise<Disk> {
  const path = join(directory, `.doctor-${process.pid}`);
  try {
    const space = await diskSpace(directory);
    const file = await createLogFile(path);
    const times: Millis[] = [];
    try {
      for (let i = 0; i < WRITES; i++) {
        const began = performance.now();
        await file.write([new Uint8Array(RECORD_BYTES)]);
        await file.sync();
        times.push(performance.now() - began);
      }
    } finally {
      await file.close();
      await rm(path);
    }
    const writeMs = times.sort((a, b) => a - b)[Math.floor(WRITES / 2)]!;
    return { ...space, writeMs };
  } catch (error) {
    throw diskFault('STORE_FAILED', directory, error as NodeJS.ErrnoException);
  }
}

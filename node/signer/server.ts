/**
 * The process that holds a validator's key and signs for its node. It remembers what it has signed, in a data directory
 * of its own, and refuses what contradicts that: see judgement.ts.
 */

import { once } from 'node:events';
import { lstatSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { engines } from '../../consensus/registry.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import { isLoopback } from '../../server/endpoint.ts';
import type { Environment } from '../home/config.ts';
import { loadGenesis } from '../home/home.ts';
import { parseSignerAddress, type SignerAddress, signerAddressText } from '../home/settings.ts';
import { createLog, type Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { createFrameReader } from '../network/framing.ts';
import { startIdleTimeout } from '../network/idle-timeout.ts';
import { NO_INDEXES } from '../storage/indexes/module-indexes.ts';
import { openStore, type Store } from '../storage/store.ts';
import { createGuard, emptyRecord, promisesOf } from './guard.ts';
import { openSignerKey } from './key.ts';
import { createKeeper, type Keeper } from './lease/keeper.ts';
import { LEASE_FRAME_BYTES_MAX, leaseMsOf } from './lease/wire.ts';
import { doneFrame, FRAME_BYTES_MAX, refusalFrame, TAKEN } from './wire.ts';

export interface SignerOptions {
  /** A directory with `genesis.json` and `keys/validator.key`. The signer creates `data/` in it. */
  readonly home: string;
  /** The path of a socket, or a loopback address with a port. Default: `signer.sock` in the home. */
  readonly listen?: string | undefined;
  /** The operator's consent to sign without a record of earlier signatures. */
  readonly votesLost?: boolean;
  readonly log?: Log;
  /** Says where the vault is, if the key is in one. Default: that of the process. */
  readonly environment?: Environment;
}

export interface RunningSigner {
  /** The value of the node's setting `validator.signer`. */
  readonly setting: string;
  /** Rejects with the reason if the signer cannot continue. */
  readonly failed: Promise<never>;
  stop(): Promise<void>;
}

/** Starts the signer of a home directory. Rejects with a {@link FaultError} if it cannot start. */
export async function startSigner(options: SignerOptions): Promise<RunningSigner> {
  const { votesLost = false, log = createLog({ level: 'info' }), environment = process.env } = options;
  const home = resolve(options.home);
  const address = parseSignerAddress(options.listen ?? join(home, 'signer.sock'), process.cwd());
  if ('host' in address && !isLoopback(address.host)) throw beyondLoopback(address);
  const genesis = loadGenesis(join(home, 'genesis.json'));
  // No network changes to or from an engine without certificates. Otherwise the engine in genesis.json says nothing.
  if (engines.get(genesis.consensus.engine)!.spec.certificate === null)
    throw engineWithoutVotes(genesis.consensus.engine);
  const key = await openSignerKey(home, environment, log);
  const self = key.publicKey;
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  failed.catch(() => {});
  const store = await openRecord(home, genesis, fail).catch(error => {
    key.close();
    throw error;
  });
  async function close(): Promise<void> {
    key.close();
    await store.close();
  }
  try {
    if (promisesOf(self, store.recovered.records) === null && store.keyUse(self) !== 'unused') {
      if (!votesLost) throw recordLost(home);
      // The consent is for the earlier signatures alone. From now on there is a record that can be lost.
      await store.persist([emptyRecord(self)], []);
    }
    const { chainId, consensus } = genesis;
    const sign = createGuard({ chainId, key, store, log });
    const { records } = store.recovered;
    const keeper = createKeeper({ chainId, leaseMs: leaseMsOf(consensus.params), records, sign, log });
    const listener = await listen(address, doneFrame(encode(publicKey, self)), keeper, log);
    const setting = `${publicKeyText(self)}@${signerAddressText(address)}`;
    log.info({ setting }, 'the signer is up');
    return { setting, failed, stop: () => listener.close().finally(close) };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Throws SIGNER_ENGINE if an engine has no standby pairs. */
export function checkHasStandby(engine: string): void {
  if (engines.get(engine)!.judgeSigning === undefined) throw engineWithoutStandby(engine);
}

const openRecord = (home: string, genesis: Genesis, failed: (error: unknown) => void): Promise<Store> =>
  openStore(join(home, 'data'), {
    genesisId: genesisId(genesis),
    indexes: NO_INDEXES,
    failed,
    segmentBytesMax: SEGMENT_BYTES_MAX,
    keyHome: home,
  });

/** Begins the record of a new signer, for a key whose earlier votes its node remembers. */
export async function beginRecord(home: string, genesis: Genesis, key: PublicKey): Promise<void> {
  const store = await openRecord(home, genesis, () => {});
  await store.persist([emptyRecord(key)], []).finally(store.close);
}

/** The log of a node has larger segments, to write fewer summaries. Here they are tiny. */
const SEGMENT_BYTES_MAX = 64 * 1_024;

/** A connection is closed if more bytes of answers wait, because the other end does not read them. */
const UNREAD_BYTES_MAX = 128 * 1_024;

/**
 * Serves one connection at a time, or those of a standby pair. Two nodes with the same key would otherwise make each
 * other's votes contradictions, and the signer would stop the right one as often as the other.
 */
async function listen(
  address: SignerAddress,
  greeting: Bytes,
  keeper: Keeper,
  log: Log,
): Promise<{ close(): Promise<void> }> {
  const sockets = new Set<Socket>();
  let lastAnswer: Promise<unknown> = Promise.resolve();
  const shouldLog = createLogThrottle();
  /** Whoever may connect can do so thousands of times a second. */
  const logConnection = (level: 'info' | 'warn', message: string): void => {
    if (shouldLog(message)) log[level]({}, message);
  };

  function answerInTurn(socket: Socket, frame: Bytes): Promise<Bytes | null> {
    const answer = lastAnswer.then(() => keeper.answer(socket, frame));
    lastAnswer = answer.catch(() => {});
    return answer;
  }

  async function serve(socket: Socket, arrived: () => void): Promise<void> {
    // Otherwise TCP holds back an answer until the one before it is acknowledged, which can take 40 ms.
    socket.setNoDelay();
    socket.write(greeting);
    const plain = createFrameReader(FRAME_BYTES_MAX);
    const joined = createFrameReader(LEASE_FRAME_BYTES_MAX);
    for await (const chunk of socket) {
      arrived();
      // A node that joins sends nothing more before it has the answer.
      const reader = keeper.hasJoined(socket) ? joined : plain;
      reader.push(chunk);
      for (let frame = reader.next(); frame !== null; frame = reader.next()) {
        const answer = await answerInTurn(socket, frame);
        if (answer === null) return;
        socket.write(answer);
        if (socket.destroyed || socket.writableLength > UNREAD_BYTES_MAX) return;
      }
      if (reader.isTooLarge) return;
    }
  }

  const server = createServer(socket => {
    socket.on('error', error => log.debug({ error }, 'the connection has failed'));
    if (![...sockets].every(keeper.hasJoined)) {
      logConnection('warn', 'refused a second connection: only one node may use this signer');
      socket.end(refusalFrame(TAKEN)).destroySoon();
      return;
    }
    sockets.add(socket);
    // The node's machine may vanish while the tunnel to it stays open. Its successor must not be refused for ever.
    const idle = startIdleTimeout(() => socket.destroy());
    logConnection('info', 'the node is connected');
    // Only when the last answer is finished may another node connect, even if the connection has been closed meanwhile.
    serve(socket, idle.refresh)
      .catch(error => log.debug({ error }, 'the connection has ended'))
      .finally(() => {
        sockets.delete(socket);
        keeper.closed(socket);
        idle.stop();
        socket.destroy();
        logConnection('info', 'the node is disconnected');
      });
  });
  try {
    if ('path' in address) await removeLeftSocket(address.path);
    server.listen(address);
    await once(server, 'listening');
  } catch (error) {
    throw notListening(address, error as Error);
  }
  return {
    async close() {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), 'close');
    },
  };
}

/** Removes the socket that a killed process has left. If a process still listens there, it stays, and is in use. */
async function removeLeftSocket(path: string): Promise<void> {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSocket()) return;
  const probe = connect(path);
  try {
    await once(probe, 'connect');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') rmSync(path);
  } finally {
    probe.destroy();
  }
}

const notListening = (address: SignerAddress, { message }: Error): FaultError =>
  new FaultError({
    code: 'SIGNER_ADDRESS',
    message: `the signer cannot listen at ${signerAddressText(address)}: ${message}`,
    hint: 'choose another path or port with --listen; the path of a socket may have about 100 characters',
  });

const beyondLoopback = (address: SignerAddress): FaultError =>
  new FaultError({
    code: 'SIGNER_BEYOND_LOOPBACK',
    message:
      `${signerAddressText(address)} can be reached from other machines, ` +
      'and connections to a signer are not encrypted',
    hint:
      'listen at a socket, and let the node connect through a tunnel: ' +
      'see "A key outside the node" in docs/operations.md',
  });

const engineWithoutVotes = (engine: string): FaultError =>
  new FaultError({
    code: 'SIGNER_ENGINE',
    message: `under ${engine}, there are no votes for a signer to sign`,
    hint: 'keep the key in keys/validator.key of the node, or choose another engine for a new network',
  });

const engineWithoutStandby = (engine: string): FaultError =>
  new FaultError({
    code: 'SIGNER_ENGINE',
    message: `under ${engine}, a signer cannot tell whether two nodes of a validator contradict each other`,
    hint: 'run the validator on one node: standby pairs need pbft or pos',
  });

const recordLost = (home: string): FaultError =>
  new FaultError({
    code: 'SIGNATURES_LOST',
    message: `${home}/data has no record of what this key has signed`,
    hint:
      'if the key was moved here, or the record is lost, stop every other process that has the key, ' +
      'and start the signer once with --votes-lost: ' +
      'see "A signer that does not sign" in docs/recovery.md',
    data: { home },
  });

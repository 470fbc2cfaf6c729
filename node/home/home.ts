/** A node's home directory: its configuration, the genesis of its network and its keys. */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { publicKeyOf } from '#crypto';
import { normaliseUtf8 } from '../../client/text/decode-text.ts';
import { engines } from '../../consensus/registry.ts';
import { disableWasm } from '../../ledger/crypto/native.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { type Fault, FaultError, orNull, unwrap } from '../../ledger/types/errors.ts';
import type { Millis, NodeId } from '../../ledger/types/ids.ts';
import { loadKey, loadKeyFile } from '../../server/key-file.ts';
import { checkEngine } from '../engines.ts';
import { type Config, type Environment, loadConfig } from './config.ts';
import { votedFileIn } from './key-use.ts';
import { validatorKeyPath } from './keys.ts';
import { parseSignerAddress, type SignerAddress } from './settings.ts';

export interface Home {
  readonly path: string;
  readonly config: Config;
  readonly genesis: Genesis;
  readonly nodeKey: SecretKey;
  /**
   * null for an observer, which has neither `keys/validator.key` nor a signer. `key`: the key, or the address of the
   * signer that has it.
   */
  readonly validator: { readonly self: NodeId; readonly key: SecretKey | SignerAddress } | null;
  /** The absolute path of the directory with blocks and state. */
  readonly dataDirectory: string;
}

/** What it takes to read the data of a node. An auditor has no more. */
export type HomeFiles = Pick<Home, 'path' | 'config' | 'genesis' | 'dataDirectory'>;

/**
 * Reads a home without its keys. Throws a {@link FaultError} for the first problem. It applies `crypto.wasm` to this
 * process, so that the setting holds for every command that opens the node's data.
 */
export function loadHomeFiles(home: string, environment: Environment): HomeFiles {
  const path = resolve(home);
  const config = loadConfig(join(path, 'config.toml'), environment);
  if (!config.crypto.wasm) disableWasm();
  const genesis = loadGenesis(join(path, 'genesis.json'));
  return { path, config, genesis, dataDirectory: resolve(path, config.storage.directory) };
}

/** Reads and checks everything in a node's home, as {@link loadHomeFiles} does. */
export function loadHome(home: string, environment: Environment): Home {
  const files = loadHomeFiles(home, environment);
  const { path, config, genesis } = files;
  const retention = retentionFault(config.storage.retention, genesis.consensus.engine);
  if (retention) throw new FaultError(retention);
  if (config.validator.standby && config.validator.signer === null) throw standbyWithoutSigner();
  return { ...files, ...loadKeys(path, config) };
}

/**
 * Returns a fault if `storage.retention` is set under an engine without certificates. Nothing certifies a snapshot
 * there, so new nodes have to replay every block; without them, a new node would start a chain of its own.
 */
export function retentionFault(keptMs: Millis, engine: string): Fault | null {
  if (keptMs === Number.POSITIVE_INFINITY || engines.get(engine)!.spec.certificate !== null) return null;
  return {
    code: 'CONFIG_RETENTION',
    message: `storage.retention is set, but under ${engine} new nodes need every block`,
    hint: 'remove storage.retention from config.toml and its variable from the environment',
    data: { key: 'storage.retention', engine },
  };
}

/**
 * Returns a fault if the genesis time is later than `now`. The ledger's time starts with the genesis time and never
 * goes back, so it would stand still until then.
 */
export function genesisTimeFault({ genesisTime }: Genesis, now: Millis): Fault | null {
  if (genesisTime <= now) return null;
  const time = new Date(genesisTime).toISOString();
  return {
    code: 'GENESIS_IN_FUTURE',
    message:
      `genesisTime is ${time}, but the clock of this machine shows ${new Date(now).toISOString()}: ` +
      'the time of the ledger stands still until then, and nothing on it expires',
    hint:
      'set the clock if it is wrong; if it is right and the network has not begun, set a time that has passed, ' +
      'in the genesis.json of every node; otherwise wait',
    data: { genesisTime: time },
  };
}

/**
 * Loads the keys of a home. Throws the faults of {@link loadKey}, KEY_FILE_MISSING if a validator has lost its key, as
 * it must not become an observer unnoticed, and KEY_BESIDE_SIGNER if a signer has the key and this home still has one.
 */
export function loadKeys(home: string, config: Pick<Config, 'validator'>): Pick<Home, 'nodeKey' | 'validator'> {
  const validatorKey = validatorKeyPath(home);
  const { signer } = config.validator;
  if (signer !== null) {
    if (existsSync(validatorKey) && !namesVaultKey(validatorKey, signer.key)) throw keyBesideSigner(validatorKey);
    const address = parseSignerAddress(signer.address, home);
    return { nodeKey: loadKey(join(home, 'keys', 'node.key')), validator: { self: signer.key, key: address } };
  }
  const key = existsSync(validatorKey) ? loadKey(validatorKey) : null;
  const votedFile = votedFileIn(home);
  if (key === null && votedFile !== null)
    throw new FaultError({
      code: 'KEY_FILE_MISSING',
      message: `there is no ${validatorKey}, but ${votedFile} says that this validator has voted`,
      hint:
        'set validator.signer if a signer has the key, or restore it from its backup; ' +
        'to become an observer, delete validator.voted',
      data: { path: validatorKey },
    });
  return { nodeKey: loadKey(join(home, 'keys', 'node.key')), validator: key && { self: publicKeyOf(key), key } };
}

/**
 * A node may know the name of its signer's key in a vault, for proofs of possession: without a token it is of no use.
 */
function namesVaultKey(path: string, key: NodeId): boolean {
  try {
    const found = loadKeyFile(path);
    return !('secret' in found) && found.publicKey === key;
  } catch {
    return false;
  }
}

const standbyWithoutSigner = (): FaultError =>
  new FaultError({
    code: 'CONFIG_BAD_VALUE',
    message: 'validator.standby is set, but validator.signer is not',
    hint: 'the nodes of a standby pair share a signer: remove the setting, and run quorate node standby create',
    data: { key: 'validator.standby' },
  });

const keyBesideSigner = (path: string): FaultError =>
  new FaultError({
    code: 'KEY_BESIDE_SIGNER',
    message: `validator.signer is set, but there is still a key in ${path}`,
    hint:
      'move the file to the home of the signer, or delete it if the signer has the key; ' +
      'to vote without a signer, remove the setting',
    data: { path },
  });

/** The file that records why the node failed to start or stopped by itself. It stays until a start succeeds. */
const faultPath = (home: string): string => join(home, 'node.fault');

export function saveFault(home: string, error: unknown): void {
  const { code, message, hint, data }: Fault =
    error instanceof FaultError ? error : { code: 'INTERNAL_ERROR', message: String(error), hint: 'see its log' };
  try {
    clearFault(home);
    const text = JSON.stringify({ time: new Date(), code, message, hint, data }, (_, value) =>
      typeof value === 'bigint' ? String(value) : value,
    );
    writeFileSync(faultPath(home), `${text}\n`, { mode: 0o600 });
  } catch {
    // Writing fails on a full disk, for example. The process reports the error in any case.
  }
}

export const clearFault = (home: string): void => rmSync(faultPath(home), { force: true });

export function lastFault(home: string): (Fault & { readonly time: string }) | null {
  return orNull(() => JSON.parse(readFileSync(faultPath(home), 'utf8')));
}

/** Loads a genesis file. Throws GENESIS_UNREADABLE and the faults of `parseGenesis` and `checkEngine`. */
export function loadGenesis(path: string): Genesis {
  let bytes: Uint8Array;
  try {
    bytes = normaliseUtf8(readFileSync(path));
  } catch (error) {
    throw new FaultError({
      code: 'GENESIS_UNREADABLE',
      message: `${path} cannot be read: ${(error as NodeJS.ErrnoException).code}`,
      hint: 'copy the genesis.json of the network there; it is the same file on every node',
      data: { path },
    });
  }
  const genesis = unwrap(parseGenesis(bytes));
  const checked = checkEngine(genesis);
  if (!checked.ok) throw new FaultError({ ...checked.error, message: `${path}: ${checked.error.message}` });
  return genesis;
}

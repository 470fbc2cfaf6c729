/**
 * The faults of the storage layer. The node may have lost something that it promised to keep, and nothing is repaired
 * silently. Each fault prevents the start or stops the node, except that of a read for a client or a peer: their
 * request fails, and after damage the node reports that it is not ready.
 */
import { basename } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import { isServiceDirectory } from './directory.ts';

/**
 * How to start without the blocks and the votes. No hint says to delete: a directory may be the only copy of a ledger,
 * and `data/` has the stores of private collections too.
 */
export const WITHOUT_LEDGER =
  'move data/log and data/level* to another place, keep the rest of data/, which can have the only copy of private ' +
  'collections, and start again';

const ALL_FROM_PEERS =
  `${WITHOUT_LEDGER}: the node fetches the blocks from its peers, and as a validator votes again only once a quorum ` +
  'has told it where the network stands; without peers that have the blocks, restore a backup';

/** How to replace the ledger's database in `path`. */
export const replaceDatabase = (path = 'data/level'): string =>
  `stop the node, move ${path} to another place and start the node again: it keeps its votes and fetches the blocks ` +
  'from its peers; without peers that have the blocks, restore a backup';

const replaceServiceStore = (path: string): string =>
  `stop the node, move ${path} to another place and keep it, as it can be the only copy of private data; the node ` +
  'then fetches what other members hold, and the rest is only in backups: see "Damaged collections" in docs/recovery.md';

/** The log has lost records that were durable. `offset` is 0 if the fault does not concern one position in the file. */
export function logDamaged(path: string, what: string, offset = 0): FaultError {
  return new FaultError({
    code: 'LOG_DAMAGED',
    message: `the log is damaged in ${path}${offset === 0 ? '' : ` at byte ${offset}`}: ${what}`,
    hint: ALL_FROM_PEERS,
    data: { path, offset },
  });
}

/** The database has lost data that was durable. `path` is its directory, which the operator should replace. */
export function storeDamaged(path: string, what: string): FaultError {
  return new FaultError({
    code: 'STORE_DAMAGED',
    message: `the database in ${path} is damaged: ${what}`,
    hint: isServiceDirectory(basename(path)) ? replaceServiceStore(path) : replaceDatabase(path),
    data: { path },
  });
}

/** Whether an error is that of {@link storeDamaged}. */
export const isDamage = (error: unknown): error is FaultError =>
  error instanceof FaultError && error.code === 'STORE_DAMAGED';

/** Whether the process had no file descriptor left. LevelDB tells that only in the message. */
export const isOutOfFiles = ({ message }: Error): boolean => /too many open files/i.test(message);

export function wrongGenesis(path: string): FaultError {
  return new FaultError({
    code: 'WRONG_GENESIS',
    message: `${path} belongs to a network with another genesis`,
    hint: 'start with the genesis.json that this directory was made for, or with another data directory',
    data: { path },
  });
}

export function formatTooNew(path: string, version: number): FaultError {
  return new FaultError({
    code: 'FORMAT_TOO_NEW',
    message: `${path} was written in format ${version}, which this release does not know`,
    hint: 'run the release that wrote it, or a newer one',
    data: { path, version },
  });
}

/** Turns a file system error into a fault: DISK_FULL if there is no space left, else `code`. */
export function diskFault(code: string, path: string, error: NodeJS.ErrnoException): FaultError {
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT' || error.code === 'EFBIG') {
    return new FaultError({
      code: 'DISK_FULL',
      message: `no space left to write ${path}`,
      hint: 'free space on the disk that holds the data directory, and start the node again if it has stopped',
      data: { path, cause: error.code },
    });
  }
  return new FaultError({
    code,
    message: `${path}: ${error.message}`,
    hint: isOutOfFiles(error)
      ? 'raise the limit on open files, with LimitNOFILE in the service file or with ulimit -n; then start ' +
        'the node again'
      : 'check the disk and the permissions of the data directory, then start the node again: it never ' +
        'continues after such an error',
    data: { path, cause: error.code ?? error.name },
  });
}

/** For work that can go on without what is damaged. */
export function ignoreDamage(error: unknown): null {
  if (isDamage(error)) return null;
  throw error;
}

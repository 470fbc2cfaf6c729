/**
 * Remembers that a validator key was created together with its home and has not voted yet. The mark is a file in
 * `data/`, so that it is lost together with the record of votes. It names the key, which could be replaced.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { syncDirectory } from './directory.ts';
import { diskFault } from './disk-faults.ts';

const pathIn = (dataDirectory: string): string => join(dataDirectory, 'unused-key');

/** Marks a key as unused. Only for the code that has just created the key. */
export function markUnused(dataDirectory: string, key: PublicKey): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(pathIn(dataDirectory), `${publicKeyText(key)}\n`, { mode: 0o600, flush: true });
}

export interface UnusedKey {
  matches(key: PublicKey): boolean;
  /** Removes the mark, and writes the voted marker. Resolves when that is durable. */
  markUsed(): Promise<void>;
}

/**
 * Reads the mark. `votedMarker` is the path of a file beside the key whose existence says that the key has voted; null
 * if there is none. It protects against an old, unused `data/`, which appears when a disk is not mounted over it or
 * `storage.directory` changes: its mark would make the key look new again.
 */
export async function readUnusedKey(dataDirectory: string, votedMarker: string | null): Promise<UnusedKey> {
  const path = pathIn(dataDirectory);
  const fault = (error: NodeJS.ErrnoException) => diskFault('STORE_FAILED', path, error);
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw fault(error);
  });
  const hasVoted = votedMarker !== null && existsSync(votedMarker);
  let used: Promise<void> | null = null;

  async function recordUse(): Promise<void> {
    if (votedMarker !== null && !hasVoted) await writeVotedMarker(votedMarker);
    if (text === null) return;
    await rm(path).catch(error => Promise.reject(fault(error)));
    await syncDirectory(dataDirectory);
  }

  return {
    matches: key => used === null && !hasVoted && text?.trim() === publicKeyText(key),
    markUsed: () => (used ??= recordUse()),
  };
}

/** Errors that are ignored: in containers the keys are often on a read-only file system. */
const READ_ONLY_ERRORS = ['EROFS', 'EACCES', 'EPERM'];

async function writeVotedMarker(path: string): Promise<void> {
  try {
    await writeFile(path, '', { mode: 0o600, flush: true });
    await syncDirectory(dirname(path));
  } catch (error) {
    const failure = error as NodeJS.ErrnoException;
    if (!READ_ONLY_ERRORS.includes(failure.code ?? '')) throw diskFault('STORE_FAILED', path, failure);
  }
}

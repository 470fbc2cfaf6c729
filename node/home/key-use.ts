/**
 * What a home knows about the votes of its validator key, apart from the record of votes itself. Three files say that:
 *
 * - `data/unused-key` names a key that was created there, until its first record. It is lost together with the record,
 *   and no copy of `keys/` has it. Nothing else shows that a key is new.
 * - `keys/validator.voted` says that the key has had a record. It overrules the `unused-key` of an old `data/`, which
 *   appears when a disk is not mounted over it.
 * - `data/log/generation` is a number that grows with each record that is begun, and `validator.voted` has the latest.
 *   A log with a lower one was away while the key voted with another log.
 */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { syncDirectory } from './directory.ts';
import { diskFault } from './disk-faults.ts';
import { replaceFile } from './replace-file.ts';

/** Whether a key has voted. Their order is part of the signer's protocol. */
export const KEY_USES = ['unknown', 'unused', 'voted'] as const;
export type KeyUse = (typeof KEY_USES)[number];

/**
 * The second line of `unused-key`. A file without it is of a release that did not delete it if the key voted with
 * another data directory, and noted that use only in a writable `keys/`.
 */
const ANY_DIRECTORY = 'in any data directory';

const unusedFileIn = (dataDirectory: string): string => join(dataDirectory, 'unused-key');

/** A key is created before `storage.directory` can be set, so its file may be outside the data directory. */
const unusedFilesOf = (home: string, dataDirectory: string): string[] =>
  [...new Set([dataDirectory, join(home, 'data')])].map(unusedFileIn).filter(existsSync);

/** The second is for a home whose `keys/` is read-only, as it often is in containers. */
const votedFilesOf = (home: string): string[] => [join(home, 'keys'), home].map(each => join(each, 'validator.voted'));

/** Returns the file that says that a validator key of this home has voted; null if there is none. */
export const votedFileIn = (home: string): string | null => votedFilesOf(home).find(existsSync) ?? null;

/** Marks a key as unused. Only for the code that has just created the key. */
export function markUnused(dataDirectory: string, key: PublicKey): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(unusedFileIn(dataDirectory), `${publicKeyText(key)}\n${ANY_DIRECTORY}\n`, { mode: 0o600, flush: true });
}

/** Resolves when the key of this home can no longer look new. */
export async function removeUnusedFiles(home: string, dataDirectory: string): Promise<void> {
  for (const path of unusedFilesOf(home, dataDirectory).filter(isInWritableDirectory)) {
    await rm(path, { force: true });
    await syncDirectory(dirname(path));
  }
}

export interface KeyHistory {
  useOf(key: PublicKey): KeyUse;
  /** Whether the key has begun a later record than the one in this data directory. */
  readonly isRecordOutdated: boolean;
  /** Must resolve before a vote leaves the node. `beginsRecord`: the log has a record now, and had none before. */
  markUsed(beginsRecord: boolean): Promise<void>;
}

/** For observers, and for commands that open a store and never vote. */
export const NO_KEY: KeyHistory = { useOf: () => 'unknown', isRecordOutdated: false, markUsed: async () => {} };

/** Reads the three files. Throws STORE_FAILED. */
export function readKeyHistory(home: string, dataDirectory: string): KeyHistory {
  const generationPath = join(dataDirectory, 'log', 'generation');
  const votedFile = votedFilesOf(home).find(isInWritableDirectory);
  // If the use of the key cannot be noted, an unused-key file may be stale.
  const unusedKeys = votedFile === undefined ? [] : unusedKeysIn(home, dataDirectory);
  let hasVoted = votedFileIn(home) !== null;
  let latest = Math.max(...votedFilesOf(home).map(generationIn));
  let own = generationIn(generationPath);
  let isUseNoted = false;

  async function noteUse(beginsRecord: boolean): Promise<void> {
    const isFirstUse = !hasVoted;
    hasVoted = true;
    // The log comes first: after a crash in between, it must not count as outdated.
    if (beginsRecord) {
      // The time keeps generations apart even if `validator.voted` was lost.
      own = Math.max(own + 1, latest + 1, Date.now());
      await writeGeneration(generationPath, own);
    }
    if (votedFile !== undefined && (isFirstUse || own > latest)) await writeGeneration(votedFile, own);
    latest = Math.max(own, latest);
    await removeUnusedFiles(home, dataDirectory).catch(error => {
      throw diskFault('STORE_FAILED', dataDirectory, error);
    });
    isUseNoted = true;
  }

  return {
    useOf: key => (hasVoted ? 'voted' : unusedKeys.includes(publicKeyText(key)) ? 'unused' : 'unknown'),
    isRecordOutdated: own < latest,
    async markUsed(beginsRecord) {
      if (beginsRecord || !isUseNoted) await noteUse(beginsRecord);
    },
  };
}

function unusedKeysIn(home: string, dataDirectory: string): string[] {
  const hasWritableKeys = isInWritableDirectory(votedFilesOf(home)[0]!);
  return unusedFilesOf(home, dataDirectory)
    .filter(isInWritableDirectory)
    .flatMap(path => {
      const [key, scope] = read(path).split(/\r?\n/);
      return path === unusedFileIn(dataDirectory) || scope === ANY_DIRECTORY || hasWritableKeys ? [key!] : [];
    });
}

function isInWritableDirectory(path: string): boolean {
  try {
    accessSync(dirname(path), constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch (error) {
    throw diskFault('STORE_FAILED', path, error as NodeJS.ErrnoException);
  }
}

/** A missing or empty file counts as 0. */
const generationIn = (path: string): number => (existsSync(path) && Number(read(path))) || 0;

async function writeGeneration(path: string, generation: number): Promise<void> {
  try {
    replaceFile(path, `${generation}\n`, 0o600);
    await syncDirectory(dirname(path));
  } catch (error) {
    throw diskFault('STORE_FAILED', path, error as NodeJS.ErrnoException);
  }
}

/**
 * What a home knows about the votes of its validator key, apart from the record of votes itself. Three files say that:
 *
 * - `data/unused-key` names a key that was created there, until its first record. It is lost together with the record,
 *   and no copy of `keys/` has it. Nothing else shows that a key is new.
 * - `keys/validator.voted` says that the key has had a record. It overrules the mark of an old `data/`, which appears
 *   when a disk is not mounted over it.
 * - That marker and `data/log/generation` count how often a record was begun. A log with a lower count than the marker
 *   was away while the key voted with another one.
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

const markIn = (dataDirectory: string): string => join(dataDirectory, 'unused-key');

/** A key is created before `storage.directory` can be set, so its mark may be outside the data directory. */
const marksOf = (home: string, dataDirectory: string): string[] =>
  [...new Set([dataDirectory, join(home, 'data')])].map(markIn).filter(existsSync);

/** The second is for a home whose `keys/` is read-only, as it often is in containers. */
const markerPaths = (home: string): string[] => [join(home, 'keys'), home].map(each => join(each, 'validator.voted'));

/** Returns the file that says that a validator key of this home has voted; null if there is none. */
export const votedMarkerIn = (home: string): string | null => markerPaths(home).find(existsSync) ?? null;

/** Marks a key as unused. Only for the code that has just created the key. */
export function markUnused(dataDirectory: string, key: PublicKey): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(markIn(dataDirectory), `${publicKeyText(key)}\n`, { mode: 0o600, flush: true });
}

/** Resolves when the key of this home can no longer look new. */
export async function removeUnusedMarks(home: string, dataDirectory: string): Promise<void> {
  for (const path of marksOf(home, dataDirectory).filter(isReplaceable)) {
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
  const marker = markerPaths(home).find(isReplaceable);
  // Where the first use cannot be noted, a mark may be left from before it.
  const marks = marker === undefined ? [] : marksOf(home, dataDirectory).filter(isReplaceable);
  const unusedKeys = marks.map(read);
  let hasVoted = votedMarkerIn(home) !== null;
  let latest = Math.max(...markerPaths(home).map(generationIn));
  let own = generationIn(generationPath);
  let isMarked = false;

  async function noteUse(beginsRecord: boolean): Promise<void> {
    const isFirstUse = !hasVoted;
    hasVoted = true;
    // The log comes first: after a crash in between, it must not count as outdated.
    if (beginsRecord) {
      own = Math.max(own, latest) + 1;
      await writeGeneration(generationPath, own);
    }
    if (marker !== undefined && (isFirstUse || own > latest)) await writeGeneration(marker, own);
    latest = Math.max(own, latest);
    await removeUnusedMarks(home, dataDirectory).catch(error => {
      throw diskFault('STORE_FAILED', dataDirectory, error);
    });
    isMarked = true;
  }

  return {
    useOf: key => (hasVoted ? 'voted' : unusedKeys.includes(publicKeyText(key)) ? 'unused' : 'unknown'),
    isRecordOutdated: own < latest,
    async markUsed(beginsRecord) {
      if (beginsRecord || !isMarked) await noteUse(beginsRecord);
    },
  };
}

function isReplaceable(path: string): boolean {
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

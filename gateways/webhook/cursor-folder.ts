/** Keeps the cursor of a webhook in a folder, which one export at a time may use. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { tryLockFile } from '../../cli/file-lock.ts';
import { readLossyText } from '../../cli/input/input-files.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { replaceLargeFile } from '../../node/home/replace-file.ts';
import { type Checkpoint, firstCheckpoint, parseCheckpoint, type Selection } from '../follower/checkpoint.ts';
import type { Follower } from '../follower/follower.ts';

export interface CursorFolder {
  read(follower: Follower, selection: Selection): Checkpoint;
  /** It is on the disk when this resolves. */
  write(checkpoint: Checkpoint): Promise<void>;
  close(): void;
}

/** Throws EXPORT_RUNS. */
export function openCursorFolder(folder: string): CursorFolder {
  mkdirSync(folder, { recursive: true });
  const unlock = tryLockFile(join(folder, 'lock'));
  if (unlock === null)
    throw new FaultError({
      code: 'EXPORT_RUNS',
      message: `another export uses ${folder}`,
      hint: 'stop it first, or give this one its own folder with --state',
    });
  const path = join(folder, 'cursor.json');
  const place = { name: path, anew: 'begin a new export with another --state' };
  return {
    read: (follower, selection) =>
      existsSync(path)
        ? parseCheckpoint(readLossyText(path), follower, selection, place)
        : firstCheckpoint(follower, selection),
    write: checkpoint => replaceLargeFile(path, [Buffer.from(`${JSON.stringify(checkpoint)}\n`)]),
    close: unlock,
  };
}

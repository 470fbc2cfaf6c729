/** Keeps the cursor of a webhook in a folder, which one export at a time may use. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { faultOf } from '../../cli/fault.ts';
import { tryLockFile } from '../../cli/file-lock.ts';
import { readLossyText } from '../../cli/input/input-files.ts';
import { quoted } from '../../cli/output/shell.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { replaceLargeFile } from '../../node/home/replace-file.ts';
import { type Checkpoint, parseCheckpoint, type Selection } from '../follower/checkpoint.ts';
import type { Follower } from '../follower/follower.ts';

export const ANEW = 'begin a new export with another --state';
const CURSOR_FILE = 'cursor.json';

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** Throws OTHER_QUERY rather than guess whether a new query has a new token, or names another receiver. */
export function defaultFolder(home: string, { origin, pathname, search }: URL): string {
  const parent = join(home, 'exports');
  const stem = `webhook-${digestOf(origin + pathname)}`;
  const own = join(parent, search === '' ? stem : `${stem}-${digestOf(search)}`);
  const used = (existsSync(parent) ? readdirSync(parent) : [])
    .filter(name => name.startsWith(stem) && existsSync(join(parent, name, CURSOR_FILE)))
    .map(name => join(parent, name));
  if (used.length === 0 || used.includes(own)) return own;
  throw new FaultError({
    code: 'OTHER_QUERY',
    message: `this URL with another query has a cursor in ${used.join(' and ')}`,
    hint: `for the same receiver, continue with --state ${quoted(used[0]!)}; for another one, give a new folder in --state`,
    data: { folders: used },
  });
}

export class CursorFolder implements Disposable {
  readonly #path: string;
  readonly #unlock: () => void;

  /** Throws EXPORT_RUNS. */
  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    const unlock = tryLockFile(join(folder, 'lock'));
    if (unlock === null)
      throw new FaultError({
        code: 'EXPORT_RUNS',
        message: `another export uses ${folder}`,
        hint: 'stop it first, or give this one its own folder with --state',
      });
    this.#unlock = unlock;
    this.#path = join(folder, CURSOR_FILE);
  }

  /** Returns null for a new export. */
  read(follower: Follower, selection: Selection): Checkpoint | null {
    if (!existsSync(this.#path)) return null;
    return parseCheckpoint(readLossyText(this.#path), follower, selection, { name: this.#path, anew: ANEW });
  }

  /** It is on the disk when this resolves. */
  async write(checkpoint: Checkpoint): Promise<void> {
    try {
      await replaceLargeFile(this.#path, [Buffer.from(`${JSON.stringify(checkpoint)}\n`)]);
    } catch (error) {
      const { message, hint } = faultOf(error);
      throw new FaultError({
        code: 'CURSOR_NOT_SAVED',
        message: `${this.#path} cannot be written: ${message}`,
        hint: `${hint}; the next run repeats the events since the cursor that is stored`,
      });
    }
  }

  [Symbol.dispose](): void {
    this.#unlock();
  }
}

/** Creates directories either completely or not at all. */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { FaultError, orNull } from '../../ledger/types/errors.ts';
import { isRunning } from '../../node/home/owner.ts';
import { listDirectory } from '../input/input-files.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { hideFromGit } from './directory.ts';

/** Like {@link createDirectory}, for keys: only its owner can read it, and it stays out of commits. */
export function createPrivateDirectory<T>(
  directory: string,
  code: string,
  write: (draft: string) => T | Promise<T>,
): Promise<T> {
  function writePrivately(draft: string): T | Promise<T> {
    hideFromGit(draft);
    return write(draft);
  }
  return createDirectory(directory, code, writePrivately, 0o700);
}

/**
 * Creates the directory with the files that `write` puts into a draft of it. Throws the fault of
 * {@link checkNewDirectory}, and whatever `write` throws.
 */
export async function createDirectory<T>(
  directory: string,
  code: string,
  write: (draft: string) => T | Promise<T>,
  mode = 0o777,
): Promise<T> {
  const target = checkNewDirectory(directory, code);
  // Keep an existing directory: it may be the current one of a shell, or a mount point.
  const exists = existsSync(target);
  // The draft must be on the same file system, so that it can be renamed.
  const parent = exists ? target : dirname(target);
  removeStaleDrafts(parent);
  const draft = join(parent, `.${process.pid}-${Date.now()}.draft`);
  const remove = () => rmSync(draft, { recursive: true, force: true });
  using _listening = onTerminationSignal(remove);
  try {
    mkdirSync(draft, { recursive: true, mode });
    const written = await write(draft);
    // Another process may have created the directory meanwhile.
    checkNewDirectory(target, code);
    if (exists) for (const name of readdirSync(draft)) renameSync(join(draft, name), join(target, name));
    else renameSync(draft, target);
    return written;
  } finally {
    remove();
  }
}

const DRAFT = /^\.(\d{1,10})-\d+\.draft$/;

/** Removes the drafts of processes that were killed. They can contain keys that nobody will use. */
function removeStaleDrafts(parent: string): void {
  for (const name of listDirectory(parent)) {
    const pid = DRAFT.exec(name)?.[1];
    // The draft of another user is removed when that user creates a directory here.
    if (pid !== undefined && !isRunning(Number(pid)))
      orNull(() => rmSync(join(parent, name), { recursive: true, force: true }));
  }
}

/** The root of a file system of its own, such as a mounted volume, can have this folder. */
const RECOVERED_FILES = 'lost+found';

/** Returns the absolute path. Throws a fault with the given code if the directory contains anything but drafts. */
export function checkNewDirectory(directory: string, code: string): string {
  const target = resolve(directory);
  if (listDirectory(target).every(entry => DRAFT.test(entry) || entry === RECOVERED_FILES)) return target;
  throw new FaultError({
    code,
    message: `${target} is not empty`,
    hint: 'choose another directory, or move the content of that one to another place',
    data: { directory: target },
  });
}

/**
 * Keeps the highest height that a user's commands have seen of each network, so that the next command reads nothing
 * older. Each is the name of an empty file: commands that run at the same time cannot overwrite each other's.
 */

import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Sighting, SightingStore } from '../../client/rpc/seen-height.ts';
import { orNull } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';

/** Without this bound, every network that was ever tried out would leave a file. */
const FILES_MAX = 256;
/** A command that follows the ledger sees many heights in a second. */
const SAVE_INTERVAL_MS = 1_000;

/** It does not depend on --home, because commands that only read have none. */
export const seenHeightsDirectory = (): string =>
  join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'quorate', 'seen');

/** It ignores errors: a command must also work for a user who cannot write files. */
export function seenHeightFiles(directory: () => string): SightingStore {
  const pathOf = (genesisId: string, height: Height): string => join(directory(), `${genesisId}-${height}`);
  const writtenAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
  const heightsOf = (genesisId: string): Height[] =>
    readdirSync(directory())
      .filter(name => name.startsWith(`${genesisId}-`))
      .map(name => Number(name.slice(genesisId.length + 1)))
      .filter(Number.isSafeInteger);

  function write(genesisId: string, height: Height, refuted?: Height): void {
    mkdirSync(directory(), { recursive: true, mode: 0o700 });
    writeFileSync(pathOf(genesisId, height), '');
    for (const other of heightsOf(genesisId))
      if (other < height || other === refuted) rmSync(pathOf(genesisId, other), { force: true });
    const paths = readdirSync(directory()).map(name => join(directory(), name));
    if (paths.length <= FILES_MAX) return;
    paths.sort((one, other) => writtenAt(other) - writtenAt(one));
    for (const path of paths.slice(FILES_MAX / 2)) rmSync(path, { force: true });
  }

  const unsaved = new Map<string, Sighting>();
  let timer: NodeJS.Timeout | undefined;

  function flush(): void {
    clearTimeout(timer);
    process.off('exit', flush);
    for (const [genesisId, { height }] of unsaved) orNull(() => write(genesisId, height));
    unsaved.clear();
  }

  return {
    load: genesisId =>
      orNull(() => {
        const height = Math.max(0, ...heightsOf(genesisId));
        return { height, at: writtenAt(pathOf(genesisId, height)) };
      }),
    save(genesisId, sighting, refuted) {
      if (refuted !== undefined) orNull(() => write(genesisId, sighting.height, refuted));
      if (unsaved.size === 0) {
        timer = setTimeout(flush, SAVE_INTERVAL_MS).unref();
        process.on('exit', flush);
      }
      unsaved.set(genesisId, sighting);
    },
  };
}

/** Nodes are detached, so they would outlive a run that is interrupted. This ends them, and removes the run's files. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { startWatchdog } from '../../client/watchdog.ts';

export function setup(): void {
  // The path of a Unix socket has to be short, and some tests run programs as other users.
  const directory = mkdtempSync(join(tmpdir(), 'q-'));
  chmodSync(directory, 0o1777);
  process.env.TEST_LASTING_DIRECTORY ??= tmpdir();
  process.env.TMPDIR = directory;
  startWatchdog('pkill -KILL -f "/$2/"; sleep 1; rm -rf "$1"', directory, basename(directory));
}

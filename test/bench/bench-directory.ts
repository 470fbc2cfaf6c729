import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTerminationSignal } from '../../cli/termination-signals.ts';

export interface BenchDirectory {
  readonly path: string;
  remove(): void;
}

/**
 * Creates a temporary directory. If a signal or an error ends this process before the directory is removed, `kill` is
 * called for the processes that use it, and it is removed then. Nodes are detached, and would run for ever.
 */
export function createBenchDirectory(kill: () => void = () => {}): BenchDirectory {
  const cancel = onTerminationSignal(abandon);
  const path = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  process.on('exit', abandon);

  function abandon(): void {
    kill();
    remove();
  }

  function remove(): void {
    // A process that was just killed may still be creating a file.
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
    process.off('exit', abandon);
    cancel();
  }

  return { path, remove };
}

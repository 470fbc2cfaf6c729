/** Removes the processes and files of a benchmark that is interrupted. Nodes are detached, and would run for ever. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTerminationSignal } from '../../cli/termination-signals.ts';
import { killWithParent } from '../../client/watchdog.ts';

/** Runs `cleanup` if a signal or an error ends this process. Returns a function that cancels this. */
function onEarlyEnd(cleanup: () => void): () => void {
  const cancel = onTerminationSignal(cleanup);
  process.prependListener('exit', cleanup);
  return () => {
    process.off('exit', cleanup);
    cancel();
  };
}

/** Keeps a child from outliving this process. It is killed before any directory is removed that was created earlier. */
export function killOnEarlyEnd<Child extends ChildProcess>(child: Child): Child {
  const cancel = onEarlyEnd(() => child.kill('SIGKILL'));
  return child.once('close', cancel).once('exit', killWithParent(child).cancel);
}

export interface BenchDirectory {
  readonly path: string;
  remove(): void;
}

/** Creates a temporary directory. If this process ends before it is removed, `killNodes` is called, and then it is. */
export function createBenchDirectory(killNodes: () => void = () => {}): BenchDirectory {
  const path = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  const cancel = onEarlyEnd(() => {
    killNodes();
    remove();
  });

  function remove(): void {
    // A process that was just killed may still be creating a file.
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
    cancel();
  }

  return { path, remove };
}

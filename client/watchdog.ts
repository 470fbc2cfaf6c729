/** Cleans up after a process that was killed, and so could not do that itself. Needs Node. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Writable } from 'node:stream';

export interface Watchdog {
  /** The script also waits for the end of each child process that inherits this pipe. */
  readonly pipe: Writable;
  cancel(): void;
}

/** Runs a shell script, with `args` as `$1`, `$2` …, when this process has ended in any way. */
export function startWatchdog(script: string, ...args: readonly string[]): Watchdog {
  // The system closes the pipe when this process ends. In a session of its own, the shell survives Ctrl-C.
  const shell = spawn('sh', ['-c', `read _ || { ${script}; }`, 'quorate-watchdog', ...args], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    windowsHide: true,
  });
  // Windows has no such shell. There, children that are not detached end with their parent.
  shell.on('error', () => {}).unref();
  const pipe = shell.stdin.on('error', () => {});
  return { pipe, cancel: () => void shell.kill('SIGKILL') };
}

/** Kills `child`, or with `isGroup` the process group that it leads, if this process ends first. */
export function killWithParent(child: ChildProcess, isGroup = false): Watchdog {
  return startWatchdog('kill -s KILL -- "$1"', `${isGroup ? '-' : ''}${child.pid}`);
}

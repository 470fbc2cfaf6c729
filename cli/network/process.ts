import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import {
  closeSync,
  constants,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startWatchdog, type Watchdog } from '../../client/watchdog.ts';
import { FaultError, orNull } from '../../ledger/types/errors.ts';
import { HOME_DEFAULT } from '../context.ts';
import { openFile } from '../input/input-files.ts';
import { LAUNCHER } from '../package-paths.ts';
import { withoutSecrets } from '../wallet/passphrase.ts';

const POLL_MS = 50;
/** How long a node may take to close its files before it is killed. No data is lost if it is killed. */
const STOP_TIMEOUT_MS = 20_000;
const KILL_TIMEOUT_MS = 5_000;

export const logPath = (home: string): string => join(home, 'node.log');
const pidPath = (home: string): string => join(home, 'node.pid');

/** What a node prints once it listens on its ports. From then on no other program can answer there. */
export const listeningText = (home: string): string => `node of ${home} answers at`;

/** Starts `quorate node start` for `home` as a separate process, which outlives this one and writes to node.log. */
export function spawnNode(home: string, ...options: readonly string[]): ChildProcess {
  using log = openFile(logPath(home), 'a', 0o600);
  const args = [LAUNCHER, 'node', 'start', '--home', home, ...options];
  const env = withoutSecrets(process.env);
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['ignore', log.fd, log.fd],
    env,
    // Otherwise Windows opens a console window for each node.
    windowsHide: true,
  });
  child.unref();
  // The node does this, too, but only once its code is loaded. Until then nobody could stop it.
  recordPid(home, child.pid!);
  return child;
}

/** Stops the nodes of the network in `directory` if this process is killed. */
export const stopNetworkWithParent = (directory: string): Watchdog =>
  startWatchdog('"$1" "$2" network down "$3"', process.execPath, LAUNCHER, directory);

/** Returns the process id of the node of `home`; null if it is not running. */
export function runningPid(home: string): number | null {
  const pid = recordedPid(home);
  return pid !== null && isNodeOf(home, pid) ? pid : null;
}

const recordPid = (home: string, pid: number): void => writeFileSync(pidPath(home), `${pid}\n`, { mode: 0o644 });

function recordedPid(home: string): number | null {
  const text = orNull(() => readFileSync(pidPath(home), 'utf8')) ?? '';
  return /^[1-9]\d{0,9}\n?$/.test(text) ? Number(text) : null;
}

/** How often, and at what interval, an empty command line is read again. */
const EXEC_READS_MAX = 10;
const EXEC_READ_MS = 1;

/**
 * Linux shows no command line while a process replaces its program, as a node does when it starts, or after the process
 * has ended.
 */
function linuxCommandLine(pid: number): string {
  const waiting = new Int32Array(new SharedArrayBuffer(4));
  for (let reads = 1; ; reads++) {
    const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    if (line !== '' || reads === EXEC_READS_MAX) return line;
    Atomics.wait(waiting, 0, 0, EXEC_READ_MS);
  }
}

/** Returns the words of the command line of a process. Throws, or returns none, if the process has ended. */
function commandLine(pid: number): string[] {
  if (process.platform === 'linux') return linuxCommandLine(pid).split('\0');
  const line = execFileSync('ps', ['-ww', '-p', String(pid), '-o', 'command='], { encoding: 'utf8' }).trim();
  // The path of a home can contain spaces.
  return line.match(/(?<= --home ).+?(?= --|$)|\S+/g) ?? [];
}

function isNodeOf(home: string, pid: number): boolean {
  if (HAS_MARKS) return isMarked(home, pid);
  const words = orNull(() => commandLine(pid)) ?? [];
  const start = words.indexOf('start');
  if (start < 1 || words[start - 1] !== 'node') return false;
  const optionIndex = words.indexOf('--home');
  const given =
    optionIndex < 0 ? words.find(word => word.startsWith('--home='))?.slice('--home='.length) : words[optionIndex + 1];
  const nodeHome = given ?? orNull(() => homeInEnvironment(pid));
  // The system does not tell, so trust the pid file.
  if (nodeHome === null) return true;
  const directory = orNull(() => readlinkSync(`/proc/${pid}/cwd`));
  if (directory === null) return !isAbsolute(nodeHome) || nodeHome === home;
  const path = resolve(directory, nodeHome);
  return orNull(() => realpathSync(path) === realpathSync(home)) ?? path === home;
}

/** Returns the home of a node that was started without --home. Throws if the system does not tell. */
function homeInEnvironment(pid: number): string {
  const prefix = 'QUORATE_HOME=';
  const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
  return variables.find(variable => variable.startsWith(prefix))?.slice(prefix.length) ?? HOME_DEFAULT;
}

/** Throws NODE_RUNNING if another process is the node of `home`. */
export function checkNotRunning(home: string): void {
  const running = runningPid(home);
  if (running === null || running === process.pid) return;
  throw new FaultError({
    code: 'NODE_RUNNING',
    message: `the node of ${home} is running, as process ${running}`,
    hint: `stop it first: kill ${running}`,
    data: { home, pid: running },
  });
}

/**
 * Registers this process as the node of `home`, and returns a function that undoes this. If the node has not started,
 * it restores the process that was registered before: that may be a node in another container, which cannot be found
 * from here. Throws HOME_MISSING and NODE_RUNNING.
 */
export function acquirePidFile(home: string): (hasStarted: boolean) => void {
  // If the home exists but cannot be accessed, `statSync` throws that error.
  if (statSync(home, { throwIfNoEntry: false }) === undefined)
    throw new FaultError({
      code: 'HOME_MISSING',
      message: `${home} does not exist`,
      hint: 'set --home to the directory of a node, or create a network with quorate network create',
      data: { home },
    });
  checkNotRunning(home);
  const former = recordedPid(home);
  if (HAS_MARKS) markProcess(home);
  recordPid(home, process.pid);
  return hasStarted => {
    if (recordedPid(home) !== process.pid) return;
    if (hasStarted || former === null) rmSync(pidPath(home), { force: true });
    else recordPid(home, former);
  };
}

type StopOutcome = 'stopped' | 'killed' | 'notRunning';

/** Asks the node of `home` to stop and waits until it has ended. Kills it if that takes too long. */
export async function stopNode(home: string): Promise<StopOutcome> {
  const pid = runningPid(home);
  if (pid === null) return 'notRunning';
  signal(pid, 'SIGTERM');
  // A suspended process gets the request only when it continues. On Windows it has already ended.
  if (process.platform !== 'win32') signal(pid, 'SIGCONT');
  if (await waitUntilGone(home, pid, STOP_TIMEOUT_MS)) return 'stopped';
  signal(pid, 'SIGKILL');
  if (await waitUntilGone(home, pid, KILL_TIMEOUT_MS)) return 'killed';
  throw new FaultError({
    code: 'NODE_NOT_STOPPED',
    message: `process ${pid} of ${home} does not stop`,
    hint: 'it may be waiting for a disk, or belong to another user: check it with ps',
    data: { home, pid },
  });
}

/** Kills the node of `home`, if it is running, without waiting for its end. */
export function killNode(home: string): void {
  const pid = runningPid(home);
  if (pid !== null) signal(pid, 'SIGKILL');
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    // The process has ended in the meantime.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Returns whether the process ends in time. Watches the process itself, because a node removes its pid file shortly
 * before it ends.
 */
async function waitUntilGone(home: string, pid: number, timeoutMs: number): Promise<boolean> {
  for (const deadline = performance.now() + timeoutMs; ; await sleep(POLL_MS)) {
    if (!isNodeOf(home, pid)) return true;
    if (performance.now() > deadline) return false;
  }
}

/**
 * Windows shows no command line by which to recognise the process of a node. There each node keeps a file open in its
 * home, named after its process id. The system closes and removes it, however the process ends.
 */
const HAS_MARKS = process.platform === 'win32';

/** Flags that only Windows has, and Node.js does not name: nobody else can open the file, and closing it removes it. */
const EXCLUSIVE = 0x1000_0000;
const TEMPORARY = 0x40;

const markPath = (home: string, pid: number): string => join(home, `node.${pid}.mark`);

/** Marks this process as a node of `home` until it ends. */
function markProcess(home: string): void {
  openSync(markPath(home, process.pid), constants.O_CREAT | constants.O_RDWR | EXCLUSIVE | TEMPORARY);
}

function isMarked(home: string, pid: number): boolean {
  try {
    // After a power failure the file is still there, but nobody has it open.
    closeSync(openSync(markPath(home, pid), 'r'));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EBUSY';
  }
}

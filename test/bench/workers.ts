/** Starts the worker processes of benchmarks: loads, and a bare HTTP server to compare the node with. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { FloodReport, FloodTask } from './peer-flood-worker.ts';
import type { LoadReply, LoadReport, LoadStart, LoadTask } from './rpc-load-worker.ts';

/** `name` is a file in this folder, without its extension. */
const start = (name: string, args: readonly string[] = [], execArgv: string[] = process.execArgv): ChildProcess =>
  fork(join(import.meta.dirname, `${name}.ts`), args, { execArgv });

/** Runs a worker that takes its task as an argument, reports once and exits. */
export const runWorker = <Report>(name: string, task: object = {}, execArgv?: string[]): Promise<Report> =>
  nextMessage(start(name, [JSON.stringify(task)], execArgv));

/** A worker that takes longer to begin or to end hangs. */
const WORKER_TIMEOUT_MS = 60_000;

/** Resolves with the next message from a process. Rejects if the process exits first. */
function nextMessage<T>(child: ChildProcess): Promise<T> {
  return new Promise((resolve, reject) => {
    const exited = () => reject(new Error('a worker process of the benchmark exited too early, or did not answer'));
    child.once('exit', exited);
    child.once('message', message => {
      child.off('exit', exited);
      resolve(message as T);
    });
  });
}

/** Kills the process unless it does what is awaited in time. */
async function within<T>(timeoutMs: number, child: ChildProcess, awaited: Promise<T>): Promise<T> {
  using _ = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
  return await awaited;
}

/** Disconnects from a process, which makes it exit, and waits for that. */
async function end(child: ChildProcess): Promise<void> {
  // The process may have exited already: Ctrl-C reaches all processes of a terminal.
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  if (child.connected) child.disconnect();
  await within(WORKER_TIMEOUT_MS, child, exit);
}

export interface LoadProcess {
  /** Runs a task. Wait for its report before the next call. */
  run(task: LoadTask): Promise<LoadReport>;
  close(): Promise<void>;
}

export function startLoad(options: LoadStart): LoadProcess {
  const child = start('rpc-load-worker');
  child.send(options);
  return {
    async run(task) {
      child.send(task);
      const reply = await nextMessage<LoadReply>(child);
      if (reply.error !== null) throw new Error(`${task.kind}: ${reply.error}`);
      return reply;
    },
    close: () => end(child),
  };
}

/** Resolves once the flood has begun, with a function that ends it. */
export async function startPeerFlood(
  task: FloodTask,
  onConnected: (count: number) => void,
): Promise<() => Promise<void>> {
  const child = start('peer-flood-worker');
  child.send(task);
  const next = () => within(WORKER_TIMEOUT_MS, child, nextMessage<FloodReport>(child));
  for (let report = await next(); report !== 'flooding'; report = await next()) onConnected(report);
  return () => end(child);
}

export interface BareServer {
  /** Returns a URL whose response body has `bytes` bytes. */
  url(bytes: number): string;
  close(): Promise<void>;
}

export async function startBareServer(): Promise<BareServer> {
  const child = start('bare-http');
  const port = await nextMessage<number>(child);
  return { url: bytes => `http://127.0.0.1:${port}/${bytes}`, close: () => end(child) };
}

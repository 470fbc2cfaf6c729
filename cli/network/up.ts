/** Starts every node of a network and waits until all are ready. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, fstatSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { objectOf, tryParseJson } from '../../client/rpc/untrusted-json.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type OwnNode, ownNode } from '../auth/own-node.ts';
import { openFile } from '../input/input-files.ts';
import { checkSameGenesis, configOf, type NodeDirectory, type NodeHome, nodeDirectories } from './directory.ts';
import { listeningText, logPath, runningPid, spawnNode } from './process.ts';
import { readiness } from './readiness.ts';

/**
 * How long a node may take without getting ready or catching up, once all nodes listen. Many nodes on a slow machine
 * need a while, but after this time the log says what is wrong.
 */
const READY_TIMEOUT_MS = 120_000;
/** Validators that are connected answer each other within this time, also if they first compare their clocks. */
const ANSWERS_MS = 10_000;
const POLL_MS = 100;

export interface UpNode extends NodeHome {
  readonly pid: number;
  /** Whether it was already running. */
  readonly alreadyRunning: boolean;
}

interface StartingNode extends NodeDirectory {
  /** null: it was already running. */
  readonly child: ChildProcess | null;
  /** The size of the log before this start. */
  readonly logStart: number;
}

/**
 * Starts the nodes that are not running, and returns when every node is ready. If a node ends, or is not ready in time,
 * throws the first error in its log; if there is none, NODE_FAILED or NODE_NOT_READY. The others keep running, because
 * they may be enough for the network. Starts no node if their genesis differs (GENESIS_DIFFERS).
 */
export async function networkUp(directory: string, onReady: (ready: number) => void = () => {}): Promise<UpNode[]> {
  const nodes = nodeDirectories(directory);
  checkSameGenesis(nodes);
  const starting = nodes.map(start);
  let ready = 0;
  const waiting = new AbortController();
  const becomeReady = async (node: StartingNode): Promise<UpNode> => {
    const { name, home, child } = node;
    const own = await ownNode(home, configOf(home));
    await untilReady(node, own, waiting.signal);
    onReady(++ready);
    const pid = runningPid(home) ?? child!.pid!;
    return { name, home, rpcUrl: own.url, pid, alreadyRunning: pid !== child?.pid };
  };
  try {
    await Promise.all(starting.map(node => untilListening(node, waiting.signal)));
    return await Promise.all(starting.map(becomeReady));
  } finally {
    // After an error, others may never get ready. Waiting for them any longer would keep this process from ending.
    waiting.abort();
  }
}

function start(node: NodeDirectory): StartingNode {
  const logStart = existsSync(logPath(node.home)) ? statSync(logPath(node.home)).size : 0;
  return { ...node, logStart, child: runningPid(node.home) === null ? spawnNode(node.home) : null };
}

/**
 * Waits until a node that starts listens on its ports; before that, another program may answer there. It reads its
 * ledger first, which may take any time.
 */
async function untilListening(node: StartingNode, signal: AbortSignal): Promise<void> {
  while (isOwn(node) && !logOf(node).includes(listeningText(node.home))) await sleep(POLL_MS, undefined, { signal });
  if (hasEnded(node)) throw endedFault(node);
}

async function untilReady(node: StartingNode, own: OwnNode, signal: AbortSignal): Promise<void> {
  let deadline = performance.now() + READY_TIMEOUT_MS;
  let blocksBehindMin = Number.POSITIVE_INFINITY;
  let stuckAt = performance.now() + ANSWERS_MS;
  for (; ; await sleep(POLL_MS, undefined, { signal })) {
    if (hasEnded(node)) throw endedFault(node);
    const health = await readiness(own.url, own.fetch);
    if (health?.reasons.length === 0) return;
    const isCatchingUp = health !== null && health.blocksBehind < blocksBehindMin;
    if (isCatchingUp) {
      blocksBehindMin = health.blocksBehind;
      deadline = performance.now() + READY_TIMEOUT_MS;
    }
    // If a validator reaches a quorum and still says this, it waits for its operator.
    if (isCatchingUp || health?.codes.join() !== 'VOTES_LOST') stuckAt = performance.now() + ANSWERS_MS;
    if (performance.now() > Math.min(deadline, stuckAt))
      throw notReadyFault(node, health?.reasons.join(', ') ?? 'it does not answer');
  }
}

/**
 * Whether the node runs as a process that this call has started. If another process has started it at the same time,
 * the child ends with NODE_RUNNING.
 */
const isOwn = ({ child }: StartingNode): boolean =>
  child !== null && child.exitCode === null && child.signalCode === null;

const hasEnded = (node: StartingNode): boolean => !isOwn(node) && runningPid(node.home) === null;

/** What the node has written since this start. Empty if it has no log, because `network up` did not start it. */
function logOf({ home, logStart }: StartingNode): string {
  if (!existsSync(logPath(home))) return '';
  using log = openFile(logPath(home), 'r');
  const bytes = Buffer.alloc(Math.max(0, fstatSync(log.fd).size - logStart));
  return bytes.toString('utf8', 0, readSync(log.fd, bytes, 0, bytes.length, logStart));
}

const nodeFault = (
  { name, home }: StartingNode,
  code: string,
  what: string,
  hint = `see ${logPath(home)}`,
): FaultError => new FaultError({ code, message: `${name}${what}`, hint, data: { node: name, log: logPath(home) } });

function endedFault(node: StartingNode): FaultError {
  const logged = firstError(node);
  if (logged === null) return nodeFault(node, 'NODE_FAILED', ' ended without an error in its log');
  const { code, text } = logged;
  if (code !== 'PORT_IN_USE') return nodeFault(node, code, `: ${text}`);
  // The hint of the node suggests an environment variable: that would give all nodes of the network the same address.
  return nodeFault(
    node,
    code,
    `: ${text.split('; ')[0]}`,
    'stop the other network (quorate network down DIR), or whatever else uses the port, ' +
      `or change it in ${join(node.home, 'config.toml')}`,
  );
}

function notReadyFault(node: StartingNode, reasons: string): FaultError {
  const { code, text } = firstError(node) ?? { code: 'NODE_NOT_READY', text: reasons };
  return nodeFault(node, code, ` is not ready: ${text}`);
}

/**
 * Returns the first error in the log since this start: a line `error: CODE: …`, or a JSON line of the level error or
 * fatal.
 */
function firstError(node: StartingNode): { code: string; text: string } | null {
  for (const line of logOf(node).split('\n')) {
    const plain = /^error: ([A-Z][A-Z0-9_]*): (.*)$/.exec(line);
    if (plain) return { code: plain[1]!, text: plain[2]! };
    const { level, code, msg } = objectOf(tryParseJson(line)) as { level?: string; code?: string; msg?: string };
    if (level === 'error' || level === 'fatal') return { code: code ?? 'NODE_FAILED', text: msg ?? line };
  }
  return null;
}

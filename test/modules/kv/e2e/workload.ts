/** Clients that use a few keys at random. Each call goes to a random node, which may be down or unreachable. */
import { setTimeout as sleep } from 'node:timers/promises';
import { rpcClient } from '../../../../app/client.ts';
import { runningPid } from '../../../../cli/network/process.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { below, rng } from '../../../../consensus/rng.ts';
import type { TestNetwork, TestNode } from '../../../e2e/network.ts';
import { anyKey, anyOperations } from '../../../linearizability/kv-operations.ts';
import { eventually } from '../../../support/wait-until.ts';
import { type HistoryEvent, type KvClient, monotonicMs, readKey, readLinearizable, transact } from './client.ts';

const CLIENTS = 5;
const TTL_MS_MAX = 400;
const PAUSE_MS_MAX = 40;
/** Timeout of the first call. It doubles after each timeout. */
const INITIAL_TIMEOUT_MS = 300;

export interface KvWorkload {
  /** Waits until `operations` further calls have completed. */
  progress(operations: number): Promise<void>;
  /** Stops the clients and waits for their current calls. */
  finish(): Promise<void>;
}

/** Starts the clients. They append their calls and results to `events`. */
export function startKvWorkload(
  { nodes, genesis, senders }: TestNetwork,
  seed: number,
  events: HistoryEvent[],
): KvWorkload {
  const { chainId } = genesis;
  let running = true;
  let completed = 0;

  async function run(process: number): Promise<void> {
    const draw = rng(BigInt(seed), process);
    const sender = senders[process % senders.length]!;
    const record = (event: HistoryEvent): void => void events.push(event);
    let timeoutMs = INITIAL_TIMEOUT_MS;
    const revisions = new Map<string, number>();
    while (running) {
      const node = nodes[below(draw, nodes.length)]!;
      const rpc = rpcClient({ urls: [node.url], timeoutMs, retryTimeoutMs: 0 });
      const client: KvClient = { process, chainId, sender, rpc, timeoutMs, record };
      const key = anyKey(draw);
      // Doubled until a call succeeds: the node may be down, but the machine may also be slow.
      timeoutMs *= 2;
      const kind = below(draw, 4);
      if (kind === 0) {
        if (!(await recordLocalRead(node, rpc, key, events))) continue;
      } else if (kind === 1) {
        const changed = await readLinearizable(client, key);
        if (changed === null) continue;
        revisions.set(key, changed);
      } else if ((await transact(client, anyOperations(draw, key, revisions.get(key) ?? 0, TTL_MS_MAX))) === null)
        continue;
      timeoutMs = INITIAL_TIMEOUT_MS;
      completed++;
      await sleep(below(draw, PAUSE_MS_MAX));
    }
  }

  const clients = Array.from({ length: CLIENTS }, (_, i) => run(i));
  return {
    progress(operations) {
      const target = completed + operations;
      return eventually(`${operations} further calls have completed`, () => completed >= target);
    },
    async finish() {
      running = false;
      await Promise.all(clients);
    },
  };
}

/** Reads a key from the state of one node, which may be outdated. Returns whether the node responded. */
async function recordLocalRead(
  { name, home }: TestNode,
  rpc: Rpc,
  key: string,
  events: HistoryEvent[],
): Promise<boolean> {
  const pid = runningPid(home);
  const at = monotonicMs();
  const read = await readKey(rpc, key, 'local');
  if (read === null || runningPid(home) !== pid) return false;
  const { height, result } = read;
  events.push({ type: 'local', node: `${name} ${pid}`, key, at, end: monotonicMs(), height, result });
  return true;
}

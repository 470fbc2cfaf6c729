/** A scenario in which a node restarts far behind, and can sync only from an adversary at first. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { decodeTrusted, encode } from '../../ledger/types/codec.ts';
import { type CertifiedBlock, certifiedBlock, syncQuestion } from '../../node/sync/messages.ts';
import { isHealthy, start } from '../e2e/network.ts';
import { eventually } from '../support/wait-until.ts';
import { type Adversary, isConnected, startAdversary } from './adversary.ts';
import { currentTransfer, startBackgroundLoad } from './background-load.ts';
import { type Cluster, createCluster, dialOnly, expectHealthy, type Node, statusOf } from './cluster.ts';
import type { SyncAttack } from './sync-attacks.ts';

export interface CatchUpScenario {
  /** Resolves once the victim has caught up, although it has asked the adversary first. */
  run(answer: SyncAttack): Promise<void>;
  close(): Promise<void>;
}

/** Prepares the scenario. The victim misses at least `blocksBehind` blocks. */
export async function startCatchUp(chainId: string, blocksBehind: number): Promise<CatchUpScenario> {
  const cluster = await createCluster(chainId);
  try {
    return await prepareScenario(cluster, blocksBehind);
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function prepareScenario(cluster: Cluster, blocksBehind: number): Promise<CatchUpScenario> {
  const [victim, ...peers] = cluster.nodes as [Node, ...Node[]];
  await Promise.all([...cluster.nodes, cluster.adversary].map(each => start(each, 'live')));
  // The fourth validator runs as an honest node while the chain grows without the victim, because three are a quorum.
  const load = startBackgroundLoad(cluster, peers);
  // They vote only some heights after the network has begun without them.
  for (const { name, url } of [...peers, cluster.adversary])
    await eventually(`${name} is ready`, () => isHealthy(url, 'ready'));
  await eventually('a few blocks', async () => (await statusOf(victim)).finalHeight >= 3);
  await stopNode(victim.home);
  dialOnly(victim, `/ip4/127.0.0.1/tcp/${cluster.adversary.listen.split(':')[1]}`);
  const { finalHeight } = await statusOf(peers[0]!);
  const areFarAhead = async () => (await statusOf(peers[0]!)).finalHeight > finalHeight + blocksBehind;
  await eventually('the others are far ahead', areFarAhead).catch(async ({ message }: Error) => {
    const statuses = await Promise.all(peers.map(statusOf));
    throw new Error(`${message}: ${JSON.stringify({ ...load.takeProgress(), statuses })}`);
  });
  await load.stop();
  await stopNode(cluster.adversary.home);

  /** Suspends or resumes the other nodes. */
  const signalOthers = (signal: 'SIGSTOP' | 'SIGCONT') => {
    for (const { home } of peers) process.kill(runningPid(home)!, signal);
  };

  async function run(answer: SyncAttack): Promise<void> {
    await stopNode(victim.home);
    // Delete only the database. Restoring an old copy of everything would also lose votes, and the victim would not
    // vote.
    rmSync(join(victim.home, 'data', 'level'), { recursive: true });
    let requests = 0;
    let chain: readonly CertifiedBlock[] = [];
    const adversary = await startAdversary(cluster, {
      follow: false,
      height: () => 2 ** 50,
      answer(question, from, signal) {
        if (from === victim.nodeKey) requests++;
        return answer({ cluster, chain }, question, signal);
      },
    });
    try {
      await eventually('the adversary is connected to the other nodes', () =>
        peers.every(each => isConnected(adversary, each)),
      );
      // If both sides dial at once, one connection replaces the other and cuts its requests.
      await eventually('the adversary has the chain', async () => {
        chain = await fetchChain(adversary, peers[0]!);
        return chain.length > 0;
      });
      signalOthers('SIGSTOP');
      await start(victim, 'live');
      await eventually('the victim sends a request to the adversary', () => requests > 0).finally(() =>
        signalOthers('SIGCONT'),
      );
      const hasCaughtUp = async () => (await statusOf(victim)).finalHeight >= chain.length - 1;
      await eventually('the victim has caught up', hasCaughtUp);
      const transaction = await currentTransfer(cluster, victim, cluster.senders[7]!);
      const final = await submitUntilFinal(victim.rpc, transaction);
      expect(final).toMatchObject({ ok: true, value: { succeeded: true } });
      await expectHealthy(cluster.nodes);
    } finally {
      await adversary.stop();
    }
  }
  return { run, close: () => cluster.close() };
}

/**
 * Fetches the blocks of an honest node, by height, so that the adversary can send valid blocks as a part of its
 * attacks. Returns none if the request fails.
 */
async function fetchChain(adversary: Adversary, from: Node): Promise<CertifiedBlock[]> {
  const chain: CertifiedBlock[] = [];
  const question = encode(syncQuestion, { type: 'range', from: 1, count: 500 });
  for await (const frame of adversary.network.request(from.nodeKey, question, new AbortController().signal)) {
    if (!frame.ok) return [];
    const block = decodeTrusted(certifiedBlock, frame.value);
    chain[block.block.header.height] = block;
  }
  return chain;
}

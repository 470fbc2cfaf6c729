/** A network of real nodes with an adversary among its validators, a background load and a progress monitor. */
import { afterAll } from 'vitest';
import { start } from '../e2e/network.ts';
import { eventually } from '../support/wait-until.ts';
import { type Adversary, type AdversaryOptions, isConnected, startAdversary } from './adversary.ts';
import { type BackgroundLoad, startBackgroundLoad } from './background-load.ts';
import { type Cluster, createCluster } from './cluster.ts';
import { type ProgressMonitor, startProgressMonitor } from './progress.ts';

export interface AttackHarness {
  readonly cluster: Cluster;
  readonly adversary: Adversary;
  readonly load: BackgroundLoad;
  readonly monitor: ProgressMonitor;
}

/** Call it at the top level of a test file. Everything is stopped after the tests of that file. */
export async function startAttackHarness(chainId: string, options?: AdversaryOptions): Promise<AttackHarness> {
  const cluster = await createCluster(chainId);
  let adversary: Adversary | undefined;
  const close = async () => {
    await adversary?.stop();
    await cluster.close();
  };
  try {
    await Promise.all(cluster.nodes.map(each => start(each, 'live')));
    const running = await startAdversary(cluster, options);
    adversary = running;
    await eventually('the adversary is connected to all nodes', () =>
      cluster.nodes.every(each => isConnected(running, each)),
    );
    const load = startBackgroundLoad(cluster);
    await eventually('the chain grows', () => running.chain.final.header.height >= 8);
    const monitor = await startProgressMonitor(cluster, load);
    afterAll(close);
    return { cluster, adversary, load, monitor };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Checks that a network goes on recording the transactions of honest clients during an attack. */
import { expect } from 'vitest';
import { pause } from '../../client/rpc/timer.ts';
import { percentile } from '../bench/result.ts';
import { sized } from '../support/long.ts';
import type { BackgroundLoad, Progress } from './background-load.ts';
import { type Cluster, expectHealthy, logOf, type Node, residentMb } from './cluster.ts';

const BASELINE_MS = 3_000;
/** An attack is repeated until this many transactions have become final during it, at most REPEATS_MAX times. */
const FINAL_MIN = 15;
const REPEATS_MAX = 20;
/**
 * Smallest accepted ratio of the throughput under attack to the baseline. In the baseline the fourth validator is
 * silent.
 */
const PROGRESS_MIN = 0.5;
/**
 * Rounds of a baseline and an attack, whose median ratio counts. Only the long run compares rates: it has the machine
 * to itself.
 */
const COMPARED_ROUNDS = sized(0, 3);
const GROWTH_MB_MAX = 150;

export interface ProgressMonitor {
  /**
   * Runs `attack` and expects that the network makes progress, that memory use stays bounded and that all nodes stay
   * healthy.
   */
  expectProgressUnder(title: string, attack: () => Promise<void>): Promise<void>;
}

export async function startProgressMonitor(cluster: Cluster, load: BackgroundLoad): Promise<ProgressMonitor> {
  const measureBaseline = (): Promise<Progress> => measure(load, () => pause(BASELINE_MS));
  // The memory of a node grows during its first seconds under load.
  await measureBaseline();
  /** The memory of each node when the current attack began. */
  const initialMb = new Map<Node, number>();
  const growthMb = (node: Node): number => Math.round(residentMb(node) - initialMb.get(node)!);

  async function measureRatio(title: string, attack: () => Promise<void>): Promise<number> {
    const baseline = await measureBaseline();
    const progress = await measure(load, attack);
    const ratio = perSecond(progress) / perSecond(baseline);
    const { p50, max } = progress.latencyMs;
    process.stdout.write(
      `${title}: ${progress.final} of ${progress.sent} final in ${progress.seconds.toFixed(1)} s, ` +
        `${ratio.toFixed(2)} of the baseline, latency ${p50}/${max} ms, memory growth ${cluster.nodes.map(growthMb)} MB\n`,
    );
    return ratio;
  }

  async function expectThroughput(title: string, attack: () => Promise<void>): Promise<void> {
    const ratios: number[] = [];
    while (ratios.length < COMPARED_ROUNDS) ratios.push(await measureRatio(title, attack));
    expect(percentile(ratios, 0.5), `throughput relative to the baseline: ${ratios}`).toBeGreaterThan(PROGRESS_MIN);
  }

  return {
    async expectProgressUnder(title, attack) {
      const since = new Map(cluster.nodes.map(each => [each, logOf(each).length]));
      for (const node of cluster.nodes) initialMb.set(node, residentMb(node));
      if (COMPARED_ROUNDS === 0) await measure(load, attack);
      else await expectThroughput(title, attack);
      for (const node of cluster.nodes) expect(growthMb(node)).toBeLessThan(GROWTH_MB_MAX);
      await expectHealthy(cluster.nodes, since);
    },
  };
}

async function measure(load: BackgroundLoad, act: () => Promise<void>): Promise<Progress> {
  load.takeProgress();
  for (let i = 0; i < REPEATS_MAX && (i === 0 || load.final < FINAL_MIN); i++) await act();
  expect(load.final, 'transactions that became final').toBeGreaterThanOrEqual(FINAL_MIN);
  return load.takeProgress();
}

const perSecond = ({ final, seconds }: Progress): number => final / seconds;

import type { BenchNetwork } from './bench-network.ts';
import { runLoad } from './load.ts';
import { packTransfers } from './packed-transfers.ts';
import type { BenchProgress } from './result.ts';

export interface CapacityOptions {
  /** Transactions with which the capacity is measured, after as many to warm up. */
  readonly capacityTransactions: number;
}

/** Measures the capacity of a network: the transfers per second that it commits on all validators at full load. */
export async function measureCapacity(
  { genesis, nodes, senders }: BenchNetwork,
  count: number,
  progress: BenchProgress,
): Promise<number> {
  const run = async (step: string) => {
    const signed = packTransfers(genesis.chainId, senders, { count });
    return runLoad(nodes, signed, done => progress(step, done, count));
  };
  await run('Warming up');
  return count / (await run('Measuring the capacity')).seconds;
}

export type { Bench, BenchProgress, BenchResult, BenchSizes } from '../../cli/commands/bench.ts';

export const rounded = (value: number, digits = 1): number => Number(value.toFixed(digits));

/** Returns the sample below which a share `p` (0 to 1) of the samples lies; NaN if there are none. */
export function percentile(samples: readonly number[], p: number): number {
  const sorted = samples.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * p))] ?? Number.NaN;
}

/** Summarises times in ms. */
export function timePercentiles(times: readonly number[]) {
  const at = (p: number) => rounded(percentile(times, p), 2);
  return { samples: times.length, p50Ms: at(0.5), p90Ms: at(0.9), p99Ms: at(0.99), maxMs: at(1) };
}

/** Returns the sizes below `largest`, and `largest` itself: the points of a curve. */
export const sizesUpTo = (sizes: readonly number[], largest: number): number[] => [
  ...sizes.filter(each => each < largest),
  largest,
];

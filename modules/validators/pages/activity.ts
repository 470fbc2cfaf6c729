/** Charts of how much the validators decide, and how often. */
import type { Methods } from '../../../client/api.ts';
import { chart, charts, exactDuration, type Part } from '../../../explorer/module.ts';

type Blocks = Methods['validator_getActivity']['result']['blocks'];

const POINTS_MAX = 60;
/** The periods over which transactions are counted. */
const PERIODS_MS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 900, 3_600, 21_600, 86_400].map(each => each * 1_000);

const rounded = (value: number): number => Number(value.toPrecision(3));

/** Periods without a block are there too: a line from block to block would show work where there was none. */
function throughput(blocks: Blocks, times: readonly number[]): Part {
  const first = times[0]!;
  const last = times.at(-1)!;
  const leastMs = (last - first) / POINTS_MAX;
  const periodMs = PERIODS_MS.find(each => each >= leastMs) ?? Math.ceil(leastMs / 86_400_000) * 86_400_000;
  const start = first - (first % periodMs);
  const counts = new Array<number>(Math.floor((last - start) / periodMs) + 1).fill(0);
  for (const [i, { transactions }] of blocks.entries())
    counts[Math.floor((times[i]! - start) / periodMs)]! += transactions;
  const values = counts.map(count => rounded((1_000 * count) / periodMs));
  const summary = `up to ${Math.max(...values)} transactions a second, counted every ${exactDuration(periodMs)}`;
  return chart('Throughput', summary, {
    times: counts.map((_, i) => start + i * periodMs),
    series: [{ name: 'Transactions', values }],
    unit: 'a second',
    isAmount: true,
  });
}

function blockTime(times: readonly number[]): Part {
  const values = times.slice(1).map((time, i) => (time - times[i]!) / 1_000);
  const median = values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
  return chart('Block time', `median ${median} s in the last ${times.length} blocks; longer while nothing is sent`, {
    times: times.slice(1),
    series: [{ name: 'Since the block before', values }],
    unit: 's',
    isAmount: true,
  });
}

export function activityCharts(blocks: Blocks): Part {
  const times = blocks.map(({ time }) => Date.parse(time));
  return blocks.length < 2 ? null : charts([throughput(blocks, times), blockTime(times)]);
}

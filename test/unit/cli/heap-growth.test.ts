import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { GROWTH_MIN, growthAfter } from '../../../cli/heap-growth.ts';

const MIB = 2 ** 20;

it.each([
  // What the node is like; growth so far, seconds of the cycle, MiB live, MiB allowed; the next growth.
  ['calm', 110, 60, 50, 4_096, 110],
  ['busy', 110, 5, 50, 4_096, 220],
  ['as busy as before', 220, 10, 50, 4_096, 220],
  ['calm again', 220, 30, 50, 4_096, 110],
  ['very busy', 110, 1, 50, 4_096, 300],
  ['collecting without a pause', 110, 0, 50, 4_096, 300],
  ['very busy with a large state', 110, 1, 960, 4_096, 130],
  ['very busy in a small container', 110, 1, 64, 256, 160],
])('chooses the growth for a node that is %s', (_, growth, seconds, live, limit, expected) => {
  const cycle = { growth, liveBytes: live * MIB, limitBytes: limit * MIB };
  expect(growthAfter(cycle, 1_000 * seconds)).toBe(expected);
});

/** Replaces 30 MB of live objects again and again. */
const CHURN = `
  const live = new Array(200_000);
  for (let i = 0; i < 40 * live.length; i++) {
    live[i % live.length] = new Array(12).fill(i);
    if (i % 10_000 === 0) await new Promise(setImmediate);
  }`;

function countFullCollections(setUp: string): number {
  const flags = [
    '--max-semi-space-size=4',
    `--heap-growing-percent=${GROWTH_MIN}`,
    '--trace-gc',
    '--input-type=module',
  ];
  const trace = execFileSync(process.execPath, [...flags, '--eval', setUp + CHURN], { encoding: 'utf8' });
  return trace.match(/Mark-Compact/g)!.length;
}

it('makes a busy process collect less often', () => {
  const module = new URL('../../../cli/heap-growth.ts', import.meta.url);
  const adapted = countFullCollections(`(await import('${module}')).adaptHeapGrowth();`);
  const fixed = countFullCollections(`await import('${module}');`);
  expect(adapted / fixed).toBeLessThan(0.75);
});

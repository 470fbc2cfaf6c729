import { expect, test } from 'vitest';
import { longestGap } from '../../bench/blocks.ts';
import { putRequest } from '../../bench/etcd.ts';
import { parseMetrics } from '../../bench/node-metrics.ts';
import { slope } from '../../bench/statistics.ts';

test('slope fits a line by least squares', () => {
  expect(slope([])).toBe(0);
  expect(slope([[3, 9]])).toBe(0);
  expect(
    slope([
      [0, 1],
      [1, 4],
      [2, 4],
      [3, 7],
    ]),
  ).toBeCloseTo(1.8);
});

test('total sums the series that have the given labels', () => {
  const metrics = parseMetrics('# HELP a b\na{kind="x",code="say \\"no\\""} 1.5\na{kind="y"} 2\nab 9\nc 1e3\nd Nan\n');
  expect(metrics.total('a')).toBe(3.5);
  expect(metrics.total('a', { kind: 'x' })).toBe(1.5);
  expect(metrics.total('a', { kind: 'z' })).toBeNull();
  expect(metrics.total('c')).toBe(1_000);
  expect(metrics.total('b')).toBeNull();
});

test('longestGap measures the longest gap that ends after the given time, even if it began before', () => {
  expect(longestGap([0, 10, 500, 520], 100)).toBe(490);
  expect(longestGap([0, 10, 500, 520], 510)).toBe(20);
  expect(longestGap([5], 0)).toBe(0);
});

test('putRequest encodes a put as one gRPC message with key and value', () => {
  const [key, value] = [Buffer.from('k1'), Buffer.alloc(256, 'v')];
  const head = [0, 0, 0, 1, 7, 0x0a, 2, 0x6b, 0x31, 0x12, 0x80, 0x02];
  expect(putRequest(key, value)).toEqual(Buffer.concat([Buffer.from(head), value]));
});

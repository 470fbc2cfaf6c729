import { expect, it } from 'vitest';
import { createWorkTimer } from '../../../../node/proposer/work-timer.ts';
import { LINUX } from '../../../support/needs.ts';

const timer = createWorkTimer({ reads: 0 });

function timed(work: () => void): number {
  timer.start();
  work();
  return timer.usedMs();
}

it('leaves out the time in which the thread does not run', () => {
  const sleep = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  expect(Math.min(timed(sleep), timed(sleep), timed(sleep))).toBeLessThan(100);
});

it('counts work that is shorter than a tick of the kernel', LINUX, () => {
  function spin(): void {
    for (const until = performance.now() + 1.2; performance.now() < until;);
  }
  const times = Array.from({ length: 200 }, () => timed(spin));
  expect(times.filter(each => each === 0).length).toBeLessThan(20);
});

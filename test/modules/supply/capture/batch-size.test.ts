import { expect, it } from 'vitest';
import { adaptiveBatchSize } from '../../../../modules/supply/capture/capture.ts';

it('batches of events grow while they become final soon, and shrink after a slow one', () => {
  let now = 0;
  const next = adaptiveBatchSize(() => now);
  const sizes = [0, 300, 300, 300, 5_000, 5_000, 5_000].map(elapsedMs => {
    now += elapsedMs;
    return next();
  });
  expect(sizes).toEqual([100, 200, 400, 400, 200, 100, 100]);
});

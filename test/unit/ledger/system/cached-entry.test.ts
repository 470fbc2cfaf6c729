import { expect, test } from 'vitest';
import { entry } from '../../../../ledger/module/entry.ts';
import { bool } from '../../../../ledger/types/codec.ts';

test('paths that are used often stay cached among far more that are used once', () => {
  let oftenMade = 0;
  const { path } = entry(
    bool,
    (kind: string, number: number) => {
      if (kind === 'often') oftenMade++;
      return `${kind}/${number}`;
    },
    { cachesPaths: true },
  );
  let wrong = 0;
  for (let i = 0; i < 400_000; i++) {
    if (path('often', i % 100) !== `often/${i % 100}`) wrong++;
    if (path('once', i) !== `once/${i}`) wrong++;
  }
  expect(wrong).toBe(0);
  expect(oftenMade).toBeLessThan(10_000);
  // The cache is bounded, so it has forgotten them in between.
  expect(oftenMade).toBeGreaterThan(2_000);
});

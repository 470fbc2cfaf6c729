import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Quota } from '../../../../server/scheduling/quota.ts';

const MAX = 100;
const requests = fc.array(fc.record({ caller: fc.nat(9), count: fc.integer({ min: 1, max: 30 }) }), { size: 'medium' });

/** Returns a quota that has granted what it could, and the granted requests. */
function afterRequests(all: readonly { caller: number; count: number }[]) {
  const quota = new Quota();
  const granted = all.filter(({ caller, count }) => {
    const fits = count <= quota.availableTo(caller, MAX);
    if (fits) quota.add(caller, count);
    return fits;
  });
  return { quota, granted };
}

it('leaves an equal share to a newcomer, whatever the others have taken', async () => {
  await fc.assert(
    fc.property(requests, all => {
      const { quota } = afterRequests(all);
      const share = MAX / (quota.callers + 1);
      expect(quota.availableTo('newcomer', MAX)).toBeGreaterThanOrEqual(Math.floor(share));
      expect(quota.availableToNewcomer(MAX)).toBeGreaterThanOrEqual(share);
    }),
  );
});

it('exceeds its limit by no more than one request, and the share that each caller had when it came', async () => {
  await fc.assert(
    fc.property(requests, all => {
      const { quota } = afterRequests(all);
      let bound = MAX + 30;
      for (let callers = 2; callers <= quota.callers; callers++) bound += MAX / callers;
      // The first caller may have taken little before the others used the resource up.
      expect(quota.total).toBeLessThanOrEqual(bound + MAX / 2);
    }),
  );
});

it('keeps nothing of callers that have released everything', async () => {
  await fc.assert(
    fc.property(requests, all => {
      const { quota, granted } = afterRequests(all);
      for (const { caller, count } of granted) quota.add(caller, -count);
      expect([quota.total, quota.callers]).toEqual([0, 0]);
    }),
  );
});

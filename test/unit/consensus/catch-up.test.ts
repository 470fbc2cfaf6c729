import { expect, it } from 'vitest';
import { type EarlyDecisions, keepEarlyDecision } from '../../../consensus/catch-up.ts';
import type { VoteCertificate } from '../../../consensus/certificate.ts';

it.each([
  ['those of the next heights and the latest', [2, 3, 4, 5, 6, 7, 8, 9, 10, 11], [2, 3, 4, 5, 8, 9, 10, 11]],
  ['the latest although they overtake each other', [20, 22, 21], [20, 22, 21]],
  ['the latest although old ones are replayed', [50, 51, 2, 20], [50, 51, 2]],
])('of early decisions, a node keeps %s', (_, heights, kept) => {
  const early: EarlyDecisions = new Map();
  for (const height of heights) keepEarlyDecision(early, 1, height, {} as VoteCertificate);
  expect([...early.keys()]).toEqual(kept);
});

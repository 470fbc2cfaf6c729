/** Tests which blocks count as delayed by their proposer. */
import { expect, it } from 'vitest';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import { createFutureBlocks } from '../../../../node/agreement/block-times.ts';
import { createTestLedger, GENESIS_TIME } from '../../ledger/fixtures.ts';

const [BLOCK, OTHER] = ['a', 'b'].map(digit => digit.repeat(64) as BlockId) as [BlockId, BlockId];

it.each([
  ['with the current time causes no wait', 5_000, 5_000, 0],
  ['within the allowed clock drift causes no wait', 5_500, 5_000, 0],
  ['beyond the allowed drift causes a wait until its time is within it', 5_850, 5_000, 350],
  ['whose time had to follow that of its parent is not held against the proposer', 1, -5_000, 0],
])('a block %s', (_what, time, now, waitedMs) => {
  const { chain, start } = createTestLedger();
  let at = GENESIS_TIME + now;
  const futureBlocks = createFutureBlocks(chain, { driftMs: 500 }, () => at);
  futureBlocks.observe(BLOCK, { parent: start.id, time: GENESIS_TIME + time });
  at += 100;
  futureBlocks.observe(BLOCK, { parent: start.id, time: GENESIS_TIME + time });
  expect([futureBlocks.waitedMs(BLOCK), futureBlocks.waitedMs(OTHER)]).toEqual([waitedMs, 0]);
});

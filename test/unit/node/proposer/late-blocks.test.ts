import { expect, test } from 'vitest';
import { sourceOf } from '../../../../ledger/build.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { createLateBlocks } from '../../../../node/proposer/late-blocks.ts';
import { select } from '../../../../node/proposer/selection.ts';
import { untimed } from './untimed.ts';

test('the transactions of a slow block are repeated once on each parent', () => {
  const { ruleFor, isRepeated } = createLateBlocks({ viewTimeoutMs: 0 });
  const transaction = { id: 'slow' } as IdentifiedTransaction;
  const repeated = [...'aaabcc'].map(parent => {
    runToCompletion(select(sourceOf([transaction]), [ruleFor(parent as BlockId)], untimed, () => ({ type: 'taken' })));
    return isRepeated(transaction);
  });
  expect(repeated).toEqual([false, true, false, false, false, true]);
});

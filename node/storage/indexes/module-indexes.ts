import { assert } from '../../../ledger/types/assert.ts';
import { BUCKET, FORMER_BUCKETS } from '../level/database-keys.ts';
import type { PastIndex } from '../past/past-state.ts';
import type { BlockIndex } from './block-index.ts';
import type { HistoryIndex } from './transaction-names.ts';

/** What the store derives from blocks for modules. Whoever commits blocks to a directory must pass the same ones. */
export interface StoredIndexes {
  readonly blocks: readonly BlockIndex[];
  readonly histories: readonly HistoryIndex[];
  readonly past: readonly PastIndex[];
}

export const NO_INDEXES: StoredIndexes = { blocks: [], histories: [], past: [] };

/** Two indexes in one bucket would overwrite each other's entries. */
export function assertDistinctBuckets({ blocks }: StoredIndexes): void {
  const buckets = [...Object.values(BUCKET), ...FORMER_BUCKETS, ...blocks.map(index => index.bucket)];
  assert(new Set(buckets).size === buckets.length, 'the bucket of an index is taken');
}

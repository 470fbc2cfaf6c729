/** What keeps a node from accepting more transactions. Clients see it as `data.bottleneck`, operators as a label. */
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../../server/errors.ts';

/** When a client that was refused with BUSY should retry. */
const RETRY_MS = 250;

const MESSAGES = {
  blocks: 'too many transactions wait for a block',
  signatures: 'this node receives more signatures than it can verify',
  line: 'this node receives more transactions than it can pass on to the validators',
} as const;

export type Bottleneck = keyof typeof MESSAGES;
export const BOTTLENECKS = Object.keys(MESSAGES) as readonly Bottleneck[];

export const busy = (bottleneck: Bottleneck): Fault =>
  fault('BUSY', MESSAGES[bottleneck], { data: { retryAfterMs: RETRY_MS, bottleneck } });

import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { ok } from '../../../ledger/types/errors.ts';
import { countNumber, named, note, nullable, timeText } from '../../../server/schemas.ts';
import { type Method, method } from '../method.ts';
import type { PoolReader } from '../ports.ts';

export function mempoolMethods(pool: PoolReader): Method[] {
  return [
    method({
      name: 'mempool_getStatus',
      summary: 'Returns how many transactions wait on this node for a block, and how many can.',
      params: {},
      result: named(
        'PoolStatus',
        'The transactions that wait on a node.',
        v.object({
          transactions: countNumber,
          bytes: countNumber,
          transactionsMax: countNumber,
          bytesMax: countNumber,
          oldestSince: note(
            'Since when the oldest transaction that could go into a block has waited; null if none waits.',
            nullable(timeText),
          ),
        }),
      ),
      handler() {
        const { transactions, bytes, transactionsMax, bytesMax, oldestSince } = pool.status();
        const since = oldestSince === null ? null : formatTimestamp(oldestSince);
        return ok({ transactions, bytes, transactionsMax, bytesMax, oldestSince: since });
      },
    }),
  ];
}

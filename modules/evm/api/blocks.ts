import * as v from 'valibot';
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Method, method, noBlock, nullable } from '../../../node/module.ts';
import { type BlockReference, type BlockView, heightOf, type PlacedRun } from './block-views.ts';
import type { EvmPorts } from './ports.ts';
import { type BlockBody, presentHeader, presentReceipt, presentTransaction } from './presentation.ts';
import {
  blockObject,
  blockReference,
  blockTag,
  hash,
  quantity,
  quantityOf,
  receiptObject,
  transactionObject,
} from './schemas.ts';

type Answer<T> = Coroutine<Result<T | null, Fault>>;

export function blockMethods({ chain, viewAt }: EvmPorts): Method[] {
  function viewOf(reference: BlockReference): BlockView | null {
    const height = heightOf(chain, reference);
    return height === null ? null : viewAt(height);
  }

  /** Blocks that the node has no longer must not appear empty. */
  const prunedFault = ({ header: { height, transactionsRoot } }: BlockView): Fault | null =>
    height < chain.oldestHeight && transactionsRoot !== EMPTY_ROOT ? noBlock(height, chain) : null;

  function* eachRun<T>(
    view: BlockView | null,
    present: (body: BlockBody, view: BlockView, run: PlacedRun) => Coroutine<T>,
  ): Answer<T[]> {
    if (view === null) return ok(null);
    const pruned = prunedFault(view);
    if (pruned) return err(pruned);
    const body = view.runs.length === 0 ? null : chain.lazyTransactions(view.header.height);
    const all: T[] = [];
    for (const run of view.runs) all.push(yield* present(body!, view, run));
    return ok(all);
  }

  function* transaction(body: BlockBody, view: BlockView, run: PlacedRun) {
    yield;
    return presentTransaction(body, view, run);
  }

  function* block(view: BlockView | null, isFull: boolean) {
    if (view === null) return ok(null);
    const pruned = prunedFault(view);
    if (pruned) return err(pruned);
    const listed = isFull ? yield* eachRun(view, transaction) : ok(view.runs.map(run => run.hash));
    if (!listed.ok) return listed;
    return ok({ ...(yield* presentHeader(view)), size: '0x0', uncles: [], transactions: listed.value! });
  }

  const byNumberAndHash = [
    ['Number', blockTag],
    ['Hash', hash],
  ] as const;

  return [
    method({
      name: 'eth_blockNumber',
      summary: 'Returns the final height.',
      params: {},
      result: quantity,
      handler: () => ok(quantityOf(chain.finalHeight)),
    }),
    ...byNumberAndHash.flatMap(([by, reference]) => [
      method({
        name: `eth_getBlockBy${by}`,
        summary: 'Returns a final block.',
        params: { block: reference, full: v.optional(v.boolean()) },
        result: nullable(blockObject),
        errors: ['PRUNED'],
        work: 'search',
        *handler(params) {
          return yield* block(viewOf(params.block), params.full ?? false);
        },
      }),
      method({
        name: `eth_getBlockTransactionCountBy${by}`,
        summary: 'Returns how many transactions of a block have run a contract.',
        params: { block: reference },
        result: nullable(quantity),
        errors: ['PRUNED'],
        handler(params) {
          const view = viewOf(params.block);
          const pruned = view && prunedFault(view);
          return pruned ? err(pruned) : ok(view && quantityOf(view.runs.length));
        },
      }),
      method({
        name: `eth_getTransactionByBlock${by}AndIndex`,
        summary: 'Returns one of those transactions.',
        params: { block: reference, index: quantity },
        result: nullable(transactionObject),
        errors: ['PRUNED'],
        handler(params) {
          const view = viewOf(params.block);
          const pruned = view && prunedFault(view);
          const run = view?.runs[Number(params.index)];
          return pruned
            ? err(pruned)
            : ok(run ? presentTransaction(chain.lazyTransactions(view!.header.height)!, view!, run) : null);
        },
      }),
    ]),
    method({
      name: 'eth_getBlockReceipts',
      summary: 'Returns the receipts of a block.',
      params: { block: blockReference },
      result: nullable(v.array(receiptObject)),
      errors: ['PRUNED'],
      work: 'search',
      *handler(params) {
        return yield* eachRun(viewOf(params.block), presentReceipt);
      },
    }),
  ];
}
